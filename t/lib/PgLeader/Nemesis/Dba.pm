
=head1 NAME

PgLeader::Nemesis::Dba - what an administrator, or a disk, can do to the data of one node

=head1 SYNOPSIS

  my $dba = PgLeader::Nemesis::Dba->new($database);
  $database->start_database;
  $dba->take_first_backup;

  my $case = { fault => 'pg_resetwal', id => 1, primary => 0, part => 0.3 };
  $dba->prepare($case) && note $dba->harm($case);
  $dba->release($case->{id});

=head1 DESCRIPTION

These are the faults of L<PgLeader::Nemesis> that leave a node with data that no leader
wrote, or with less than it has confirmed, or that leave a foreign timeline in the
archive.  A case names the fault, the node that it hits, the primary, and a number
from 0 to 1 that decides the rest.

Ordinary servers write lists with negative numbers, which no client uses.

=cut

package PgLeader::Nemesis::Dba;

use strict;
use warnings;

use IPC::Run;
use PgLeader::Archive;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

use constant WAL_PAGE => 8192;

# Seconds to wait for what a fault needs.  After that the attempt does not count.
use constant PATIENCE => 20;

# Ends a fault that would destroy what no other node has to have.
use constant ONLY_COPY => "the node is the only voter\n";

# "hits" restricts a fault to the primary or to standbys.
my %faults = (
	'archive recovery' =>
	  { prepare => \&_choose_backup, harm => \&_recover_from_archive },
	'promotion of a member' => { hits => 'standby', harm => \&_promote },
	'promotion without pg_leader' =>
	  { hits => 'standby', harm => \&_promote_alone },
	'standby without pg_leader' =>
	  { hits => 'standby', harm => \&_write_alone },
	'primary without pg_leader' =>
	  { hits => 'primary', harm => \&_write_alone },
	'pg_resetwal'  => { harm => \&_reset_wal },
	'restore test' =>
	  { prepare => \&_choose_backup, harm => \&_test_restore },
	'backup restored in place' =>
	  { prepare => \&_choose_backup, harm => \&_restore_in_place },
	'snapshot rolled back' =>
	  { prepare => \&_take_snapshot, harm => \&_roll_back },
	'delta restore' =>
	  { prepare => \&_back_up_by_pgbackrest, harm => \&_restore_delta },
	'WAL damaged' => { hits => 'standby', harm => \&_damage_running },
	'WAL damaged with restart' =>
	  { hits => 'standby', harm => \&_damage_and_stop });

=head1 METHODS

=over

=item PgLeader::Nemesis::Dba->new($database)

Configures the nodes, which must not run yet.

=cut

sub new
{
	my ($class, $database) = @_;
	my $self = bless {
		database      => $database,
		archive       => PgLeader::Archive->new($database, restoring => 1),
		recent        => [],
		foreign_lists => 0,
		clashes       => 0,
		clashes_shown => 0,
	}, $class;

	# The WAL summarizer would only delay the promotions of ordinary servers.
	# They need the highest limit that a primary has had.
	$self->{ordinary} = [
		max_locks_per_transaction => 128,
		$database->node(0)->pg_version >= 17
		? (summarize_wal => 'off')
		: ()
	];
	$self->{has_pgbackrest} = $self->_set_up_pgbackrest;
	return $self;
}

=item $dba->faults

The names of the faults that are possible here.

=item $dba->hits($fault)

C<primary>, C<standby> or C<any>.

=cut

sub faults
{
	my ($self) = @_;
	return grep { $self->{has_pgbackrest} || $_ ne 'delta restore' }
	  sort keys %faults;
}

sub hits
{
	my ($self, $fault) = @_;
	return $faults{$fault}{hits} // 'any';
}

=item $dba->take_first_backup

Takes the backup that restore_first_backup() will use.

=cut

sub take_first_backup
{
	my ($self) = @_;
	my $database = $self->{database};

	$self->{first} = $database->wait_for(
		sub { $self->{archive}->take_backup($database->wait_for_primary) },
		'the first base backup');
	return;
}

=item $dba->prepare($case)

Takes the backup that the fault needs, while all nodes run.  Returns false if that
failed.

=item $dba->harm($case)

Makes the fault, and says what it did; undef if it could not.  Either way the node
may be down afterwards.

=item $dba->release($id)

Resumes the node's replay, if harm() has paused it.

=cut

sub prepare
{
	my ($self, $case) = @_;
	my $prepare = $faults{ $case->{fault} }{prepare} // return 1;

	return $self->$prepare($case);
}

sub harm
{
	my ($self, $case) = @_;
	my $done = eval { $faults{ $case->{fault} }{harm}->($self, $case) };

	die $@ if $@ && $@ ne ONLY_COPY;
	return $done;
}

sub release
{
	my ($self, $id) = @_;

	$self->{database}->session($id)->query('SELECT pg_wal_replay_resume()');
	return;
}

=item $dba->refusing_nodes

The nodes that keep what a fault has written outside the cluster, and wait for C<reinit>.

=item $dba->request_clone($id, $primary)

Leaves the request of C<pg_leaderctl reinit> with such a node, which has to be down.  The
command itself would start a server that the nemesis does not control.

=cut

sub refusing_nodes
{
	my ($self) = @_;
	my $from   = $self->{may_refuse_from} //= {};
	my @ids;

	foreach my $id (sort keys %$from)
	{
		my $log = $self->{database}->log_of($id, $from->{$id});

		if ($log =~ /Replacing its data by a base backup took/)
		{
			delete $from->{$id};
		}
		elsif ($log =~ /refuses to discard data .*with the data that it had/s)
		{
			push @ids, $id;
		}
	}
	return @ids;
}

sub request_clone
{
	my ($self, $id, $primary) = @_;
	my $database = $self->{database};

	append_to_file(
		$database->node($id)->data_dir . '/pg_leader.reinit',
		sprintf("%d 1 %d\n",
			$database->node_id($primary),
			$database->node($primary)->port));

	# If the clone fails, the node refuses again.
	$self->_expect_refusal({ id => $id });
	return;
}

=item $dba->wait_for_wal($id)

Waits until the node has some pages of WAL more than it has now.  Returns where its
WAL ended before, in bytes; undef if none came.

=cut

sub wait_for_wal
{
	my ($self, $id) = @_;
	my $begin;

	return PgLeader::Process::within(
		PATIENCE,
		sub {
			my $rows =
			  $self->{database}->session($id)
			  ->query(q{SELECT lsn - '0/0' FROM pg_leader_status})
			  // return 0;
			my $end = $rows->[0][0] // return 0;

			$begin //= $end;
			return $end >= $begin + 4 * WAL_PAGE ? $begin : 0;
		});
}

=item $dba->resolve_clash($primary)

A foreign timeline stays in the archive until the cluster's own timelines reach its
number.  If they have, this waits for the C<note> that reports the clash, applies the
remedy, and says so.

=cut

sub resolve_clash
{
	my ($self, $primary) = @_;
	my $database = $self->{database};
	my $archive  = $self->{archive};
	my ($lowest) = $archive->foreign_timelines or return undef;
	my $status   = $database->try_status($primary) // return undef;

	return undef if ($status->{timeline} // 0) < $lowest;
	my $is_shown = PgLeader::Process::within(
		PATIENCE,
		sub {
			grep { ($_->{note} // '') =~ /\.history"/ }
			  map { $database->try_status($_) // () } $database->ids;
		});
	$self->{clashes}++;
	$self->{clashes_shown}++ if $is_shown;
	$archive->remove_foreign;
	$archive->wait_until_archived(PATIENCE);
	return "foreign timeline $lowest removed from the archive"
	  . ($is_shown ? '' : ', though no note asked for that');
}

=item $dba->restore_first_backup($sql)

Restores the first backup through the archive, as the manual says.  Returns the rows
of the query, or undef; and whether the primary had archived all its WAL.

=item $dba->restore_first_backup_with($sql, name => 'value', ...)

Restores it with these settings, and returns the rows, or undef.

=cut

sub restore_first_backup
{
	my ($self, $sql) = @_;
	my $archive = $self->{archive};

	$archive->remove_foreign;
	my $is_archived =
	  $archive->wait_until_archived(
		$PostgreSQL::Test::Utils::timeout_default);
	$archive->list_archive;
	my $rows =
	  $self->restore_first_backup_with($sql,
		recovery_target_timeline => 'latest');
	return ($rows, $is_archived);
}

sub restore_first_backup_with
{
	my ($self, $sql, %settings) = @_;
	my ($rows) = $self->{archive}
	  ->restore($self->{first}, $sql, @{ $self->{ordinary} }, %settings);

	return $rows;
}

=item $dba->summary

Lines about the run.

=back

=cut

sub summary
{
	my ($self) = @_;

	return (
		"clashes of history files: $self->{clashes},"
		  . " of which note showed $self->{clashes_shown}",
		$self->{has_pgbackrest}
		? ()
		: 'no delta restore: there is no pgbackrest for this PostgreSQL');
}

#
# Steps that several faults share
#

sub _data
{
	my ($self, $case) = @_;
	return $self->{database}->node($case->{id})->data_dir;
}

sub _expect_refusal
{
	my ($self, $case) = @_;

	$self->{may_refuse_from}{ $case->{id} } =
	  $self->{database}->log_size($case->{id});
	return;
}

# Several choices from the case's one number: each takes another of its digits.
sub _chooses
{
	my ($case, $digit, $tenths) = @_;
	return $case->{part} * 10**$digit % 10 < $tenths;
}

sub _stop
{
	my ($self,     $case) = @_;
	my ($database, $id)   = ($self->{database}, $case->{id});
	my $is_clean = _chooses($case, 2, 5);

	# A primary waits wal_sender_timeout for a standby whose host is silent.
	local $ENV{PGCTLTIMEOUT} = 60 + $PostgreSQL::Test::Utils::timeout_default;
	$is_clean ? $database->stop('fast', $id) : $database->power_off($id);
	die ONLY_COPY if $database->is_only_voter($id);
	return "node $id " . ($is_clean ? 'stopped' : 'without power');
}

# Sometimes with so much WAL that the server gets ahead of the cluster.
sub _foreign_writes
{
	my ($self, $case) = @_;
	my $list  = -++$self->{foreign_lists};
	my $bytes = _chooses($case, 3, 6) ? 3_000_000 : 1;

	return "INSERT INTO lists VALUES ($list, '$list,');"
	  . " SELECT pg_logical_emit_message(true, '', repeat('x', $bytes))";
}

sub _write
{
	my ($self, $case) = @_;

	$self->_expect_refusal($case);
	my ($rows) = $self->{archive}->run_alone(
		$self->_data($case),
		$self->_foreign_writes($case),
		@{ $self->{ordinary} });

	return defined $rows;
}

# A fresh backup is mostly of the present term; the one before has to cross timelines.
sub _choose_backup
{
	my ($self, $case) = @_;
	my $recent = $self->{recent};

	push @$recent,
	  $self->{archive}->take_backup($case->{primary}) // return 0;
	system_or_bail('rm', '-rf', shift @$recent) if @$recent > 2;
	$case->{backup} = $recent->[ _chooses($case, 4, 7) ? -1 : 0 ];
	return 1;
}

# Backups have the configuration of the node that they were taken from.
sub _keep_configuration
{
	my ($self, $case, $restore) = @_;
	my %own = map { $_ => slurp_file($_) }
	  grep { -e }
	  map  { $self->_data($case) . "/$_.conf" }
	  qw(postgresql postgresql.auto pg_leader);

	$restore->();
	unlink keys %own;
	append_to_file($_, $own{$_}) foreach keys %own;
	return;
}

# Files that exist on both sides keep their inodes, as when a volume is rolled back.
sub _overwrite_data
{
	my ($self, $case, $source) = @_;
	my $data = $self->_data($case);

	$self->_keep_configuration(
		$case,
		sub {
			my $paths;
			unlink "$data/pg_wal" if -l "$data/pg_wal";
			IPC::Run::run([ 'find', $data, '-depth', '-printf', '%P\n' ],
				'>', \$paths)
			  or die "could not list \"$data\"";
			-d "$data/$_" ? rmdir "$data/$_" : unlink "$data/$_"
			  foreach grep { !-e "$source/$_" } split /\n/, $paths;
			system_or_bail('cp', '-a', "$source/.", $data);
		});
	return;
}

#
# Data that no leader wrote
#

sub _recover_from_archive
{
	my ($self, $case) = @_;
	my $data    = $self->_data($case);
	my $stopped = $self->_stop($case);

	$self->_keep_configuration(
		$case,
		sub {
			system_or_bail('rm', '-rf', $data);
			system_or_bail('cp', '-a', $case->{backup}, $data);
		});
	unlink "$data/standby.signal";
	append_to_file("$data/recovery.signal", '');
	$self->_write($case) or return;
	return "$stopped, and restored by archive recovery";
}

# The server restarts by itself, and may archive its timeline before that.
sub _promote
{
	my ($self, $case) = @_;
	my $database = $self->{database};
	my $id       = $case->{id};
	my $from     = $database->log_size($id);
	my $restart  = qr/LOG:  starting PostgreSQL /;

	# Its WAL may end beyond the fork of the next election.
	$self->_expect_refusal($case);
	$database->session($id)->query('SELECT pg_promote(false)') // return;
	PgLeader::Process::within(PATIENCE,
		sub { $database->log_of($id, $from) =~ $restart });
	my ($log) = split $restart, $database->log_of($id, $from);
	return
	  if ($log // '') !~ /received promote request/
	  || $log =~ /node \d+ became leader/;
	my $files = $self->{archive}->note_foreign($log);
	return "node $id promoted by pg_promote(); it archived $files files";
}

sub _promote_alone
{
	my ($self, $case) = @_;
	my $stopped = $self->_stop($case);

	$self->_write($case) or return;
	return "$stopped, promoted without pg_leader, and written to";
}

# This begins no timeline.
sub _write_alone
{
	my ($self, $case) = @_;
	my $stopped = $self->_stop($case);

	unlink $self->_data($case) . '/standby.signal';
	$self->_write($case) or return;
	return "$stopped, started without pg_leader, and written to";
}

sub _reset_wal
{
	my ($self, $case) = @_;
	my $data    = $self->_data($case);
	my $stopped = $self->_stop($case);

	$self->_expect_refusal($case);
	system_log('pg_resetwal', '-f', $data) == 0 or return;
	return "$stopped, and its WAL reset" if _chooses($case, 1, 4);

	# Without its WAL the table may be corrupt, so the write may fail.
	unlink "$data/standby.signal";
	$self->_write($case);
	return "$stopped, its WAL reset, and started without pg_leader";
}

# The node's data is not touched, but it finds the timeline when it starts.
sub _test_restore
{
	my ($self, $case) = @_;
	my $archive = $self->{archive};
	my $stopped = $self->_stop($case);
	my (undef, $log) = $archive->restore(
		$case->{backup},        $self->_foreign_writes($case),
		@{ $self->{ordinary} }, archive_mode => 'on');
	my $files = $archive->note_foreign($log) or return;

	return "$stopped, while a restore test archived $files files";
}

#
# Less than the node has confirmed
#

sub _restore_in_place
{
	my ($self, $case) = @_;
	my $stopped = $self->_stop($case);

	$self->_overwrite_data($case, $case->{backup});
	return "$stopped, and a base backup copied over its data";
}

sub _take_snapshot
{
	my ($self, $case) = @_;
	my $snapshot = $case->{backup} = $self->{archive}->folder . '/snapshot';

	system_or_bail('rm', '-rf', $snapshot);
	$case->{set_frozen}->(1);
	$self->{database}->freeze($case->{id});

	# A system call that was under way may still remove a file.
	my $status = system_log('cp', '-a', $self->_data($case), $snapshot);
	$status ||= system_log('cp', '-a', $self->_data($case) . '/pg_wal/.',
		"$snapshot/pg_wal")
	  if -l "$snapshot/pg_wal" && unlink "$snapshot/pg_wal";
	$self->{database}->thaw($case->{id});
	$case->{set_frozen}->(0);
	unlink "$snapshot/postmaster.pid";
	return $status == 0;
}

sub _roll_back
{
	my ($self, $case) = @_;

	$self->wait_for_wal($case->{id}) or return;
	my $stopped = $self->_stop($case);
	$self->_overwrite_data($case, $case->{backup});
	return "$stopped, and rolled back to a snapshot";
}

# Returns whether it succeeded, and its messages.
sub _pgbackrest
{
	my ($self, $id, @arguments) = @_;
	my $folder = $self->{archive}->folder;
	my $is_ok  = IPC::Run::run(
		[
			PgLeader::Process::limited('pgbackrest'),
			'--no-config',
			'--stanza=main',
			"--repo1-path=$folder/repository",
			"--lock-path=$folder/lock",
			'--log-level-file=off',
			'--pg1-path=' . $self->{database}->node($id)->data_dir,
			@arguments
		],
		'>&',
		\my $output);

	print $output;
	return ($is_ok, $output);
}

# Each release of pgBackRest refuses later releases of PostgreSQL.
sub _set_up_pgbackrest
{
	my ($self) = @_;

	return 0 unless grep { -x "$_/pgbackrest" } split /:/, $ENV{PATH};
	my ($is_ok, $output) =
	  $self->_pgbackrest(0, '--no-online', 'stanza-create');
	die "pgbackrest failed: $output"
	  unless $is_ok || $output =~ /unexpected control version/;
	return $is_ok;
}

# Its WAL is in the cluster's archive, not in the repository.
sub _back_up_by_pgbackrest
{
	my ($self, $case) = @_;
	my $node = $self->{database}->node($case->{primary});
	my ($is_ok) = $self->_pgbackrest(
		$case->{primary},
		'--pg1-socket-path=' . $node->host,
		'--pg1-port=' . $node->port,
		qw(--type=full --start-fast --no-archive-check --compress-type=none),
		'--repo1-retention-full=1',
		'backup');

	return $is_ok && $self->{archive}->wait_until_archived(PATIENCE);
}

sub _restore_delta
{
	my ($self, $case) = @_;
	my $stopped = $self->_stop($case);

	$self->_keep_configuration(
		$case,
		sub {
			my ($is_ok, $output) = $self->_pgbackrest($case->{id},
				qw(--delta --type=standby restore));
			die "pgbackrest failed: $output" unless $is_ok;
		});
	return "$stopped, and restored by pgbackrest --delta";
}

# In WAL that the standby has confirmed and not read yet.  Replay stays paused.
sub _damage_wal
{
	my ($self, $case) = @_;
	my $database = $self->{database};
	my $session  = $database->session($case->{id});

	$session->query('SELECT pg_wal_replay_pause()') // return;
	PgLeader::Process::within(
		PATIENCE,
		sub {
			@{
				$session->query(
					q{SELECT WHERE pg_get_wal_replay_pause_state() = 'paused'}
				) // []
			};
		}) or return;

	# Recovery has read ahead, as far as the page that was the last one.
	my $end   = $self->wait_for_wal($case->{id}) or return;
	my $place = $end - $end % WAL_PAGE + 2 * WAL_PAGE + 100;
	my $rows =
	  $database->session($case->{primary})
	  ->query("SELECT * FROM pg_walfile_name_offset('0/0'::pg_lsn + $place)")
	  // return;
	my ($segment, $offset) = @{ $rows->[0] };

	# More bytes than the padding between two records.
	open my $file, '+<:raw', $self->_data($case) . "/pg_wal/$segment"
	  or return;
	sysseek($file, $offset, 0) && sysread($file, my $bytes, 16) == 16
	  || die "could not read $segment: $!";
	sysseek($file, $offset, 0) && syswrite($file, ~$bytes) == 16
	  || die "could not write $segment: $!";
	close $file;
	return "WAL damaged in $segment at $offset";
}

sub _damage_running
{
	my ($self, $case) = @_;
	my $damaged = $self->_damage_wal($case) // return;

	return "node $case->{id}: $damaged" if _chooses($case, 1, 5);
	$self->{database}->session($case->{primary})
	  ->query('SELECT pg_leader_transfer('
		  . $self->{database}->node_id($case->{id})
		  . ')');
	return "node $case->{id}: $damaged; leadership transferred to it";
}

sub _damage_and_stop
{
	my ($self, $case) = @_;
	my $damaged = $self->_damage_wal($case) // return;

	return $self->_stop($case) . ", with $damaged";
}

1;
