
=head1 NAME

PgLeader::Backups - the archive and the backups of a replicated database, for tests

=head1 SYNOPSIS

  my $backups = PgLeader::Backups->new($database);
  $database->start_database;
  my $backup = $backups->take($database->wait_for_primary);
  ...
  $backups->wait_until_archived(60);
  my ($rows) = $backups->restore($backup, 'SELECT * FROM written');

=head1 DESCRIPTION

All nodes archive into one directory, and have a restore_command that reads it.
Backups are restored by ordinary servers, which run without pg_leader and which no
client can reach.

=cut

package PgLeader::Backups;

use strict;
use warnings;

use IPC::Run;
use POSIX qw(WNOHANG);
use PgLeader::Process;
use PgLeaderSession;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

=head1 METHODS

=over

=item PgLeader::Backups->new($database)

Configures the nodes, which must not run yet.

=cut

sub new
{
	my ($class, $database) = @_;
	my $folder  = PostgreSQL::Test::Utils::tempdir();
	my $archive = "$folder/archive";
	my $self    = bless {
		database => $database,
		folder   => $folder,
		archive  => $archive,
		port     => PostgreSQL::Test::Cluster::get_free_port(),
		log      => "$PostgreSQL::Test::Utils::log_path/ordinary_server.log",
		taken    => 0,
		foreign  => {},
	}, $class;

	# The manual's archive_command, which also logs each file that it adds.
	mkdir $archive or die "could not create \"$archive\": $!";
	$database->node($_)
	  ->append_conf('postgresql.conf', <<"END") foreach $database->data_nodes;
archive_mode = on
archive_command = 'if [ -e "$archive/%f" ]; then cmp -s "%p" "$archive/%f"; else echo "archiving %f" >&2; cp "%p" "$archive/%f.\$\$" && mv "$archive/%f.\$\$" "$archive/%f"; fi'
restore_command = 'cp "$archive/%f" "%p" 2>/dev/null'
END
	return $self;
}

=item $backups->folder

A directory for more copies.

=cut

sub folder
{
	my ($self) = @_;
	return $self->{folder};
}

=item $backups->take($id)

Takes a base backup of a node, and returns its directory; undef if that failed.

=cut

sub take
{
	my ($self, $id) = @_;
	my $node   = $self->{database}->node($id);
	my $backup = "$self->{folder}/backup" . $self->{taken}++;

	return system_log(
		PgLeader::Process::limited('pg_basebackup'), '--no-sync',
		'--no-manifest',                             '-c',
		'fast',                                      '-D',
		$backup,                                     '-h',
		$node->host,                                 '-p',
		$node->port) == 0 ? $backup : undef;
}

=item $backups->wait_until_archived($seconds)

Waits until the primary has archived what it has written by now, and has no other
file left to archive.  Returns whether that happened in time.  Gaps are not noticed.

=cut

sub wait_until_archived
{
	my ($self, $seconds) = @_;
	my $database = $self->{database};
	my $segment;

	return within(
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

=item PgLeader::Backups::within($seconds, $condition)

Polls the condition for that long at most, and returns its value.

=cut

sub within
{
	my ($seconds, $condition) = @_;

	local $PostgreSQL::Test::Utils::timeout_default = $seconds;
	return PgLeader::Process::poll($condition);
}

=item $backups->run_alone($data, $sql, name => 'value', ...)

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

=item $backups->restore($backup, $sql, name => 'value', ...)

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

=item $backups->note_foreign($log)

Takes the log of a server that began a timeline without being elected, and remembers
which files it has added to the archive for that timeline.  Returns their number.

=item $backups->foreign_timelines

The timelines of these files, in ascending order.

=item $backups->remove_foreign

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

	return !grep { !-e sprintf('%s/%08X.history', $self->{archive}, $_) }
	  2 .. $timeline;
}

=item $backups->list_archive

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
