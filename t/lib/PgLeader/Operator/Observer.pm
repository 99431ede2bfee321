
=head1 NAME

PgLeader::Operator::Observer - writes rows, and gathers the facts for L<PgLeader::Operator::Judge>

=head1 DESCRIPTION

Each row has a table of its own, and a text that can be found in the files of tables and of WAL.  So
its copies can be counted in a database that is stopped, renamed, unreadable or not mounted, and no
verdict depends on how soon a server answers.  The WAL that a rejoin has saved is no copy, because no
server can replay it.

=cut

package PgLeader::Operator::Observer;

use strict;
use warnings;

use Cwd         qw(realpath);
use Digest::MD5 qw(md5_hex);
use List::Util  qw(all any uniq);
use PgLeader::Operator::Site;
use PgLeader::Operator::Topics;
use PgLeader::Process;

=over

=item PgLeader::Operator::Observer->new($site)

Returns an observer for one episode.

=item $observer->commit($id, $seconds)

Writes a new row on a host, and returns its number if it is acknowledged within that time.

=item $observer->drop($id, $row)

Drops the table of a row.

=item $observer->acknowledged, $observer->dropped

The rows that these two have written and dropped.

=item $observer->last_row

The last row that was tried, whether it was acknowledged or not.

=cut

sub new
{
	my ($class, $site) = @_;

	return bless { site => $site, acknowledged => [], dropped => {} }, $class;
}

sub commit
{
	my ($self, $id, $seconds) = @_;
	my $row = ++$self->{last_row};

	# The header of a WAL page may split one of the two.
	$self->{site}->ask(
		$id,
		"CREATE TABLE row_$row AS SELECT repeat('precious row $row.', 2)::name",
		$seconds) or return;
	push @{ $self->{acknowledged} }, $row;
	return $row;
}

sub drop
{
	my ($self, $id, $row) = @_;

	$self->{dropped}{$row} = 1;
	$self->{site}->ask($id, "DROP TABLE row_$row");
	return;
}

sub acknowledged
{
	my ($self) = @_;
	return @{ $self->{acknowledged} };
}

sub last_row
{
	my ($self) = @_;
	return $self->{last_row};
}

sub dropped
{
	my ($self) = @_;
	return keys %{ $self->{dropped} };
}

=item $observer->answer($id)

Returns those facts that the server of a host tells, which are none if it does not answer.

=cut

sub answer
{
	my ($self, $id) = @_;
	my $site = $self->{site};
	my %facts;

	# If the recovery has ended before the tables are listed, the list is complete.
	my $server = $site->ask($id, <<'END') or return {};
SELECT pg_is_in_recovery(), current_setting('data_directory'),
  current_setting('shared_preload_libraries') ~ 'pg_leader'
END
	my $tables = $site->ask($id,
		q{SELECT substr(relname, 5) FROM pg_class WHERE relname ~ '^row_\d+$'}
	) or return {};
	my ($in_recovery, $directory, $is_loaded) = @{ $server->[0] };

	$facts{tables}     = [ map { $_->[0] } @$tables ];
	$facts{is_standby} = $in_recovery eq 't';
	$facts{directory} =
	  realpath($site->disk($id) . substr $directory, length $site->HOME);
	return { %facts, state => 'plain', epoch => 'plain' }
	  if $is_loaded eq 'f';

	# A witness has no server state.
	my $status = $site->ask($id, <<'END') or return \%facts;
SELECT CASE node_role WHEN 'witness' THEN node_role ELSE server_state END, concat(term, ' ', server_state_since),
  (SELECT string_agg(address || '=' || wanted_role, ' ') FROM pg_leader_nodes),
  (SELECT address FROM pg_leader_nodes n WHERE n.node_id::text = current_setting('pg_leader.node_id'))
FROM pg_leader_status
END
	(@facts{qw(state epoch)}, my $members, my $own) = @{ $status->[0] };
	$facts{members} = { ($members // '') =~ /10\.9\.0\.1(\d):\d+=(\w+)/g };
	$facts{is_copy} = ($own // '') =~ /^10\.9\.0\.1(\d):/ && $1 != $id;
	return \%facts;
}

=item $observer->settle($seconds)

Gives elections and rejoins that long to end.  If they take longer, a later step sees their results.
It does not wait again for servers that are as they were when it last gave up.

=cut

sub settle
{
	my ($self, $seconds) = @_;
	my @running = grep { $self->{site}->processes($_) } $self->{site}->ids;
	my $unrest;

	PgLeader::Process::within(
		$seconds,
		sub {
			my @answers = map { $self->answer($_) } @running;

			$unrest = join ' ', @running, map { $_->{epoch} // '' } @answers;
			return $unrest eq ($self->{lasting_unrest} // '') || all
			{
				($_->{state} // '') =~ /^(plain|primary|streaming|witness)$/
			} @answers;
		}) or $self->{lasting_unrest} = $unrest;
	return;
}

sub _read
{
	my ($path) = @_;

	open my $file, '<:raw', $path or do
	{
		return '' if $!{ENOENT} || $!{ENOTDIR} || $!{ESRCH};
		die "could not open \"$path\": $!";
	};
	local $/;
	return readline($file) // '';
}

sub _rows_in
{
	my (@paths) = @_;
	return uniq map { _read($_) =~ /precious row (\d+)\./g } @paths;
}

# The directories at or below this one that hold tables or WAL.
sub _databases
{
	my ($top) = @_;

	return if -l $top || !-d _ || $top =~ m{/(base|global|pg_leader\.saved)$};
	return ((-d "$top/base" || -d "$top/pg_wal" ? $top : ()),
		map { _databases($_) } glob "$top/*");
}

# A server can run on a whole data directory that is in its place, or on a volume that only has to be mounted.
sub _is_usable
{
	my ($self, $id, $place) = @_;

	return -e "$place/global/pg_control"
	  && ( $place =~ m{/disk/srv/(data|moved)$}
		|| $place =~ m{/hidden(/data|/moved)?$}
		&& $self->{site}->is_missing($id));
}

# If a primary has a later row, but not an earlier one that its files show, a recovery has given that up.  It does not
# come back in any stopped copy that has the later row.
sub _note_abandoned
{
	my ($self, $is_listed, @rows) = @_;

	foreach my $row (grep { !$is_listed->{$_} } @rows)
	{
		$self->{excludes}{$_}{$row} = 1
		  foreach grep { $_ > $row } keys %$is_listed;
	}
	return;
}

sub _without_abandoned
{
	my ($self, @rows) = @_;
	my %is_abandoned = map { %{ $self->{excludes}{$_} // {} } } @rows;

	return grep { !$is_abandoned{$_} } @rows;
}

sub _find_rows
{
	my ($self, $id, $facts) = @_;
	my $site      = $self->{site};
	my $data      = realpath($site->disk($id) . '/srv/data') // '';
	my %is_listed = map { $_ => 1 } @{ $facts->{tables} // [] };

	$facts->{copies}   = [];
	$facts->{usable}   = [];
	$facts->{in_sight} = [ keys %is_listed ];
	foreach my $place (map { _databases($_) } $site->disk($id) . '/srv',
		$site->hidden($id))
	{
		my @stored = _rows_in(grep { m{/(\d+)$} && $1 >= 16384 }
			  glob "$place/base/5/?????*");
		my @rows = uniq @stored,
		  grep { !$self->{dropped}{$_} } _rows_in(glob "$place/pg_wal/0*");

		# The files may still have rows of an abandoned timeline.  Whatever a streaming node has yet to
		# replay is on its primary too.
		my $is_running = $place eq ($facts->{directory} // '');
		my $is_listing = $is_running
		  && (!$facts->{is_standby}
			|| ($facts->{state} // '') eq 'streaming');

		$self->_note_abandoned(\%is_listed, @rows)
		  if $is_running && !$facts->{is_standby};
		@rows = grep { $is_listed{$_} } @rows if $is_listing;
		push @{ $facts->{copies} }, @rows;
		$facts->{usable} =
		  [ $is_listing ? @rows : $self->_without_abandoned(@rows) ]
		  if @rows && $self->_is_usable($id, $place);
		next if $place ne $data;
		push @{ $facts->{in_sight} }, @rows;
		$facts->{tables} //= \@stored;
	}
	return;
}

sub _examine_files
{
	my ($self, $id, $facts) = @_;
	my $disk = $self->{site}->disk($id);
	my %files =
	  map  { $_ => md5_hex(_read($_)) }
	  grep { -f }
	  map  { glob "$disk/$_" }
	  '{etc,srv/*}/{postgresql,pg_leader,pg_hba,pg_ident}.conf',
	  'srv/*/{secret,pgpass,cluster.join,postgresql.auto.conf,*.signal}';

	# The system identifier, and whether it is still the same file.
	$files{$_} = (stat)[1] . ' ' . unpack 'H16', _read($_)
	  foreach grep { -f } glob "$disk/srv/*/global/pg_control";
	$facts->{files} =
	  { map { substr($_, 1 + length $disk) => $files{$_} } keys %files };
	$facts->{has_data} =
	  any { -e "$disk/srv/$_/PG_VERSION" } qw(data moved);
	$facts->{is_node} =
	  any { _read("$disk/$_/pg_leader.conf") =~ /^pg_leader\.node_id\b/m }
	  qw(etc srv/data);

	# The server of a node writes this file by itself, also some time after a promotion.
	delete @{ $facts->{files} }{ map { "srv/$_/standby.signal" }
		  qw(data moved) }
	  if $facts->{server} && ($facts->{state} // '') ne 'plain';
	return;
}

# The host stands still meanwhile, or a row could escape the search from the WAL into a table, or by a rename.
sub _examine_host
{
	my ($self, $id, $facts) = @_;
	my %is_stopped;

	while (
		my @new =
		grep { !$is_stopped{$_}++ } $self->{site}->processes($id))
	{
		kill 'STOP', @new;
	}
	$self->_find_rows($id, $facts);
	$facts->{server} = join ' ', grep {
		_read("/proc/$_/status") =~ /^PPid:\s*(\d+)/m && !$is_stopped{$1}
	} sort keys %is_stopped;
	$self->_examine_files($id, $facts);
	kill 'CONT', keys %is_stopped;
	return;
}

=item $observer->has_clients($id)

Whether a host is a primary that gets rows.  An unused database gets none, or it would be a used one.

=cut

sub has_clients
{
	my ($self, $id) = @_;
	my $facts = $self->answer($id);
	my $state = $facts->{state} // '';

	return $state eq 'primary'
	  || $state eq 'plain' && !$facts->{is_standby} && @{ $facts->{tables} };
}

=item $observer->examine($id)

Returns the facts of one host, and writes nothing.  Among them, C<usable> has the rows of the copy from
which its server runs, or would run with its volume.

=cut

sub examine
{
	my ($self, $id) = @_;
	my $facts = $self->answer($id);

	$self->_examine_host($id, $facts);
	PgLeader::Operator::Topics::gather('examine', $self->{site}, $id, $facts,
		$self);
	return $facts;
}

=item $observer->look

Writes on every primary, and returns the facts of all hosts.

=back

=cut

sub look
{
	my ($self)    = @_;
	my @ids       = $self->{site}->ids;
	my @primaries = grep { $self->has_clients($_) } @ids;
	my @hosts     = map  { { commits => [], attempts => [] } } @ids;

	foreach my $id (@primaries, @primaries > 1 ? @primaries : ())
	{
		push @{ $hosts[$id]{commits} },  $self->commit($id, 2);
		push @{ $hosts[$id]{attempts} }, $self->{last_row};
	}
	foreach my $id (@ids)
	{
		my $facts = $hosts[$id] =
		  { %{ $hosts[$id] }, %{ $self->examine($id) } };

		print "# rows on host $id: @{ $facts->{copies} }\n";

		# The files belong to an epoch only if they were read within it.
		delete $facts->{epoch}
		  if $facts->{epoch}
		  && $facts->{epoch} ne ($self->answer($id)->{epoch} // '');
	}
	return \@hosts;
}

1;
