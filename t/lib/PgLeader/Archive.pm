
=head1 NAME

PgLeader::Archive - the shared WAL archive and the backups of a database, for tests

=head1 SYNOPSIS

  my $archive = PgLeader::Archive->new($database);
  my $primary = $database->start_database;
  $archive->take_backup($primary);
  $archive->archive_rows($primary);
  $archive->check_restore($primary, 'at first');

=head1 DESCRIPTION

All nodes archive into one directory.  Backups are restored by ordinary servers, which run
without pg_leader and which no client can reach.

=cut

package PgLeader::Archive;

use strict;
use warnings;

use File::Basename;
use IPC::Run;
use POSIX qw(WNOHANG);
use PgLeader::Process;
use PgLeaderSession;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

=head1 METHODS

=over

=item PgLeader::Archive->new($database, mode => 'on', refusing => 0, restoring => 0)

Configures the nodes, which must not run yet.  With C<restoring>, they get a restore_command.

The archive accepts a file that it has, but no other of that name; with C<refusing>,
neither.  It accepts nothing while it is away.  Its file C<order> lists what has come, and so
does the log of the server that it came from.

=cut

sub new
{
	my ($class, $database, %params) = @_;
	my $folder  = PostgreSQL::Test::Utils::tempdir();
	my $archive = "$folder/archive";
	my $there   = '$there';
	my $mode    = $params{mode} // 'on';
	my $again   = $params{refusing} ? 'false' : qq{cmp -s "%p" "$there"};
	my $self    = bless {
		database => $database,
		folder   => $folder,
		archive  => $archive,
		port     => PostgreSQL::Test::Cluster::get_free_port(),
		log      => "$PostgreSQL::Test::Utils::log_path/"
		  . basename($0, '.pl')
		  . '_ordinary_server.log',
		rows    => 0,
		taken   => 0,
		foreign => {},
	}, $class;

	# PostgreSQL 15 cuts a command off after 1,023 bytes, so it must not repeat long paths.
	my $copy =
		qq{echo %f >>"$archive/order" && echo "archiving %f" >&2}
	  . qq{ && cp --sparse=always "%p" "$there.\$\$" && mv "$there.\$\$" "$there"};
	my $conf = <<"END";
archive_mode = $mode
archive_command = '[ ! -e "$archive/away" ] && there="$archive/%f" && if [ -e "$there" ]; then $again; else $copy; fi'
END

	$conf .=
	  "restore_command = '" . $self->restore_command . " 2>/dev/null'\n"
	  if $params{restoring};
	mkdir $archive or die "could not create \"$archive\": $!";
	$database->node($_)->append_conf('postgresql.conf', $conf)
	  foreach $database->data_nodes;
	return $self;
}

=item $archive->folder

A directory for more copies.

=cut

sub folder
{
	my ($self) = @_;
	return $self->{folder};
}

=item $archive->take_backup($id)

Takes a base backup of a node, and returns its directory; undef if that failed.

=cut

sub take_backup
{
	my ($self, $id) = @_;
	my $node   = $self->{database}->node($id);
	my $backup = "$self->{folder}/backup" . $self->{taken}++;

	return $self->{last_backup} = system_log(
		PgLeader::Process::limited('pg_basebackup'), '--no-sync',
		'--no-manifest',                             '-c',
		'fast',                                      '-D',
		$backup,                                     '-h',
		$node->host,                                 '-p',
		$node->port) == 0 ? $backup : undef;
}

=item $archive->archived($name), $archive->archived_history($timeline)

The path of a file in the archive.

=item $archive->restore_command

=cut

sub archived
{
	my ($self, $name) = @_;
	return "$self->{archive}/$name";
}

sub archived_history
{
	my ($self, $timeline) = @_;
	return $self->archived(sprintf '%08X.history', $timeline);
}

sub restore_command
{
	my ($self) = @_;
	return qq{cp "$self->{archive}/%f" "%p"};
}

=item $archive->begin_outage, $archive->end_outage

=cut

sub begin_outage
{
	my ($self) = @_;

	append_to_file($self->archived('away'), '');
	return;
}

sub end_outage
{
	my ($self) = @_;

	unlink $self->archived('away') or die "could not end the outage: $!";

	# That wakes the archivers.
	$self->{database}->reload($_) foreach $self->{database}->running;
	return;
}

=item $archive->add_rows($primary)

Returns the WAL segment in which they end, which is complete.

=item $archive->archive_rows($primary)

Also waits until that segment is archived.

=item $archive->wait_for_archive(@paths)

=cut

sub add_rows
{
	my ($self, $primary) = @_;

	$self->{database}
	  ->ask_primary('INSERT INTO written SELECT generate_series(1, 100)');
	$self->{rows} += 100;
	my $segment =
	  $self->{database}
	  ->value($primary, 'SELECT pg_walfile_name(pg_switch_wal() - 1)');
	$self->{database}->wait_for_standbys($primary);
	return $segment;
}

sub archive_rows
{
	my ($self, $primary) = @_;
	my $segment = $self->add_rows($primary);

	$self->wait_for_archive($self->archived($segment));
	return $segment;
}

sub wait_for_archive
{
	my ($self, @paths) = @_;

	foreach my $path (@paths)
	{
		$self->{database}->wait_for(sub { -e $path }, "$path to be archived");
	}
	return;
}

=item $archive->check_restore($primary, $about)

Tests what an ordinary server makes of the last base backup and the archive.

=cut

sub check_restore
{
	my ($self, $primary, $about) = @_;
	my $newest = $self->{database}->timeline($primary);

	$self->wait_for_archive(map { $self->archived_history($_) } 2 .. $newest);
	my ($rows, $log) = $self->restore(
		$self->{last_backup} // die('there is no base backup'),
		'SELECT count(*) FROM written',
		recovery_target_timeline => 'latest',
		restore_command          => $self->restore_command);

	is($rows->[0][0], $self->{rows}, "$about: a restore has all rows");
	like(
		$log,
		qr/selected new timeline ID: ${\($newest + 1)}$/m,
		"... and ends on timeline $newest, the newest");
	return;
}

=item $archive->wait_until_archived($seconds)

Waits until the primary has archived what it has written by now, and has no other
file left to archive.  Returns whether that happened in time.  Gaps are not noticed.

=cut

sub wait_until_archived
{
	my ($self, $seconds) = @_;
	my $database = $self->{database};
	my $segment;

	return PgLeader::Process::within(
		$seconds,
		sub {
			my $session = $database->session($database->wait_for_primary);
			my $rows =
			  $session->query('SELECT pg_walfile_name(pg_current_wal_lsn()),'
				  . ' count(*) FROM pg_ls_archive_statusdir()'
				  . q{ WHERE name LIKE '%.ready'}) // return 0;
			my ($current, $waiting) = @{ $rows->[0] };

			return
				 $waiting == 0
			  && -e "$self->{archive}/$segment"
			  && $self->_has_history_files(_timeline_of($segment))
			  if defined $segment
			  && _timeline_of($segment) == _timeline_of($current);
			$rows =
			  $session->query('SELECT pg_walfile_name(pg_switch_wal() - 1)')
			  // return 0;
			$segment = $rows->[0][0];
			return 0;
		});
}

sub _timeline_of
{
	my ($name) = @_;
	return hex substr $name, 0, 8;
}

=item $archive->run_alone($data, $sql, name => 'value', ...)

Runs an ordinary server with these settings on a data directory, promotes it if it
is a standby, runs the statements, and stops it.  It archives only with
C<< archive_mode => 'on' >>.  Returns the rows, or undef if it never accepted writes, and
what the server has logged.

=cut

sub run_alone
{
	my ($self, $data, $sql, %settings) = @_;
	my $host    = $self->{database}->node(0)->host;
	my $session = PgLeaderSession->new(host => $host, port => $self->{port});
	my $from    = -s $self->{log} || 0;
	my $needs_promotion = -e "$data/standby.signal";

	%settings = (
		shared_preload_libraries => '',
		listen_addresses         => '',
		unix_socket_directories  => $host,
		port                     => $self->{port},
		archive_mode             => 'off',
		logging_collector        => 'off',
		restart_after_crash      => 'off',
		recovery_target_timeline => 'current',
		%settings);
	append_to_file($self->{log}, "--- $data\n");

	my $pid = fork // die "could not fork: $!";
	if ($pid == 0)
	{
		open(STDOUT, '>>', $self->{log})
		  && open(STDERR, '>&', \*STDOUT)
		  && exec 'postgres', '-D', $data,
		  map { ('-c', "$_=$settings{$_}") } sort keys %settings;
		POSIX::_exit(1);
	}

	# No session is used until recovery has ended: it might wait for the lock on a catalog
	# of a transaction whose end this server never gets.  A recovery may take any time, as
	# long as it gets further WAL.
	my ($has_ended, $is_open, $restored) = (0, 0, -1);
	until ($has_ended || $is_open)
	{
		my %files = map { $_ => 1 }
		  slurp_file($self->{log}, $from) =~ /restored log file "(\S+)"/g;

		last if keys %files == $restored;
		$restored = keys %files;
		PgLeader::Process::poll(
			sub {
				return 1 if $has_ended = waitpid $pid, WNOHANG;
				my $log = slurp_file($self->{log}, $from);

				# As pg_ctl does, which refuses while crash recovery comes first.
				if ($needs_promotion && $log =~ /entering standby mode/)
				{
					append_to_file("$data/promote", '');
					kill 'USR1', $pid;
					$needs_promotion = 0;
				}
				return $is_open = $log =~ /is ready to accept connections/;
			});
	}
	my $rows = $is_open ? $session->query($sql) : undef;
	append_to_file($self->{log}, $session->error . "\n")
	  if !defined $rows && defined $session->error;
	$session->close;
	if (!$has_ended)
	{
		kill defined $rows ? 'INT' : 'QUIT', $pid;
		_await_end($pid, $data);
	}
	return ($rows, slurp_file($self->{log}, $from));
}

sub _await_end
{
	my ($pid, $data) = @_;

	return if PgLeader::Process::poll(sub { waitpid $pid, WNOHANG });
	kill 'KILL', $pid, keys %{ { PgLeader::Process::children($pid) } };
	waitpid $pid, 0;
	die "the server without pg_leader in \"$data\" did not stop\n";
}

=item $archive->restore($backup, $sql, name => 'value', ...)

The same with a copy of a base backup, which recovers from the archive.

=cut

sub restore
{
	my ($self, $backup, $sql, %settings) = @_;
	my $data = "$self->{folder}/restored";

	system_or_bail('cp', '-a', $backup, $data);
	unlink "$data/standby.signal";
	append_to_file("$data/recovery.signal", '');
	my @result = $self->run_alone($data, $sql, %settings);
	system_or_bail('rm', '-rf', $data);
	return @result;
}

=item $archive->note_foreign($log)

Takes the log of a server that began a timeline without being elected, and remembers
which files it has added to the archive for that timeline.  Returns their number.

=item $archive->foreign_timelines

The timelines of these files, in ascending order.

=item $archive->remove_foreign

Removes these files and no others, so a gap that a member has left stays.

=cut

sub note_foreign
{
	my ($self, $log) = @_;
	my ($timeline) = $log =~ /selected new timeline ID: (\d+)/ or return 0;
	my @files =
	  grep { -e "$self->{archive}/$_" }
	  grep { _timeline_of($_) == $timeline || /\.partial$/ }
	  $log =~ /^archiving (\S+)$/mg;

	$self->{foreign}{$_} = $timeline foreach @files;
	return scalar @files;
}

sub foreign_timelines
{
	my ($self)    = @_;
	my %timelines = reverse %{ $self->{foreign} };
	my @sorted    = sort { $a <=> $b } keys %timelines;

	return @sorted;
}

sub remove_foreign
{
	my ($self) = @_;

	# History files last: until then, they keep the members' WAL from following.
	unlink "$self->{archive}/$_"
	  or die "could not remove \"$self->{archive}/$_\": $!"
	  foreach sort { ($a =~ /history/) <=> ($b =~ /history/) }
	  keys %{ $self->{foreign} };
	$self->{foreign} = {};

	# As the manual says: the cluster's own files are then offered again at once.
	my $database = $self->{database};
	$database->session($database->wait_for_primary)
	  ->query('SELECT pg_reload_conf()');
	return;
}

sub _has_history_files
{
	my ($self, $timeline) = @_;

	return !grep { !-e $self->archived_history($_) } 2 .. $timeline;
}

=item $archive->list_archive

Writes the names of the archive's files to F<archive> among the test's logs.

=back

=cut

sub list_archive
{
	my ($self) = @_;

	IPC::Run::run([ 'ls', '-l', '--full-time', $self->{archive} ],
		'>', "$PostgreSQL::Test::Utils::log_path/archive");
	return;
}

1;
