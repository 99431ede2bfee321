
=head1 NAME

PgLeader::Database - servers of one replicated database, for tests

=head1 SYNOPSIS

  my $database = PgLeader::Database->new;
  my $primary  = $database->start_database;
  my $writer   = $database->start_writer;
  $database->kill9($primary);
  my $next = $database->wait_for_primary(not => $primary);
  $database->check_writer($writer, 'after a crash');

=head1 DESCRIPTION

A L<PgLeader::Cluster> with pg_leader.failover, whose leader is the primary.  It is
what users get: C<pg_leaderctl init> and C<join> set it up, with a stored membership,
and the nodes log in at each other as the role C<pgleader>.

Until start_database(), each node has a data directory that a test may configure.  What
it has appended to F<postgresql.conf> by then is given to pg_leaderctl with C<--set>.
Later additions to that file override F<pg_leader.conf>.

=cut

package PgLeader::Database;

use strict;
use warnings;

use parent qw(PgLeader::Cluster);

use Cwd qw(abs_path);
use IPC::Run;
use PgLeader::Build;
use PgLeader::Ctl ();
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

# The tests' own servers do without, as no power cut is to be feared; those of a
# replicated database refuse to.
my $conf = <<'END';
fsync = on
full_page_writes = on
wal_log_hints = on
listen_addresses = '127.0.0.1'
max_connections = 100
END

# Each writer has a range of its own, or an earlier one's rows would stand in for
# those that were lost.
use constant ROWS_PER_WRITER => 10_000_000_000;

# A server that hangs could not be stopped after a failure.
my %faults;
END { unlink keys %faults }

=head1 METHODS

=over

=item PgLeader::Database->new(%params)

Takes the parameters of a L<PgLeader::Cluster>, some with other defaults:

=over

=item roles => [qw(voter voter witness)]

the role of each node, in place of C<nodes>, which makes voters

=item steady => 1

=item fixed_list => 0

With 1, the nodes are configured by hand and listed in pg_leader.cluster, as before
version 0.3.  They are copies of one data directory, and any of them may be elected
first.  Only then do C<secret> and C<install_paths> apply.

=item initdb => 0

With 1, C<init> finds no data and runs initdb: there are data checksums, WAL segments of
16 MB, passwords over TCP, and none of PostgreSQL::Test's settings.

=item sick_hosts => 0

whether the servers load "sick_host.c", for begin_fault()

=back

=cut

sub new
{
	my ($class, %params) = @_;

	$params{nodes} //= @{ $params{roles} } if $params{roles};
	my $has_sick_hosts = delete $params{sick_hosts};
	my $runs_initdb    = delete $params{initdb};
	my $self           = $class->SUPER::new(
		steady     => 1,
		fixed_list => 0,
		%params,
		streaming => 1,
		conf      => $conf
		  . ($runs_initdb ? "shared_buffers = 16MB\n" : '')
		  . ($params{conf} // ''));

	$self->{runs_initdb} = $runs_initdb;
	$self->{environment}{LD_PRELOAD} = PgLeader::Build::module('sick_host')
	  if $has_sick_hosts;
	return $self;
}

sub _identity
{
	my ($self, $id) = @_;

	return if !$self->{fixed_list};
	return ($self->SUPER::_identity($id),
		($self->is_witness($id) ? 'witness' : 'failover') => 'on');
}

sub state_directory
{
	my ($self, $id) = @_;

	return $self->{fixed_list}
	  ? $self->SUPER::state_directory($id)
	  : $self->node_directory($id) . '/state';
}

=item $database->is_witness($id), $database->data_nodes

Whether that node was made as a witness, without data; all the others.

=item $database->standbys($primary)

The nodes with data other than that one, or than the present primary.

=cut

sub is_witness
{
	my ($self, $id) = @_;
	return ($self->{roles}[$id] // '') eq 'witness';
}

sub data_nodes
{
	my ($self) = @_;
	return grep { !$self->is_witness($_) } $self->ids;
}

sub standbys
{
	my ($self, $primary) = @_;

	$primary //= $self->wait_for_primary;
	return grep { $_ != $primary } $self->data_nodes;
}

=item $database->start(@ids)

Starts nodes: as standbys, so that nothing can be created in them.

=cut

sub start
{
	my ($self, @ids) = @_;

	local %ENV = (%ENV, %{ $self->{environment} // {} });
	foreach my $id (@ids)
	{
		$self->node($id)->start;
		$self->{running}{$id} = 1;
	}
	return;
}

=item $database->start_without_waiting($id)

Starts a node that may accept no connections for long, as during a rejoin.

=cut

sub start_without_waiting
{
	my ($self, $id) = @_;
	my $node = $self->node($id);

	# That of a server that was killed.
	unlink $node->data_dir . '/postmaster.pid';
	local %ENV = (%ENV, %{ $self->{environment} // {} });
	system_or_bail('pg_ctl', '-W', '-D', $node->data_dir, '-l',
		$node->logfile, 'start');
	$self->_note_start($id);
	return;
}

=item $database->try_start($id, @options)

Starts a node with these options of C<postgres>, and returns whether pg_ctl has succeeded.
Lock files are left for the server to deal with.

=cut

sub try_start
{
	my ($self, $id, @options) = @_;
	my $node = $self->node($id);

	local %ENV = (%ENV, %{ $self->{environment} // {} });
	my $has_failed = system_log('pg_ctl', '-w', '-D', $node->data_dir, '-l',
		$node->logfile, map({ ('-o', $_) } @options), 'start');
	$has_failed ? $self->_note_whether_running($id) : $self->_note_start($id);
	return !$has_failed;
}

# So that it is stopped in the end, also after a failure.
sub _note_whether_running
{
	my ($self, $id) = @_;

	$self->node($id)->_update_pid(-1);
	delete $self->{running}{$id};
	$self->{running}{$id} = 1 if defined $self->node($id)->{_pid};
	return;
}

# A restart in place writes the file anew.
sub _note_start
{
	my ($self, $id) = @_;
	my $node = $self->node($id);
	my $file = $node->data_dir . '/postmaster.pid';

	$node->{_pid} = $self->wait_for(
		sub {
			(eval { slurp_file($file) } // '') =~ /\A(\d+)\n/ && $1;
		},
		"the process ID of node $id");
	$self->{running}{$id} = 1;
	return;
}

=item $database->start_database

Sets all nodes up and starts them, makes the table C<written>, and returns the primary
when every node has its role, and every standby has the table.  A second node remains a
replica as long as there is no third.

=cut

sub start_database
{
	my ($self) = @_;
	my ($first, @others) = $self->ids;

	if ($self->{fixed_list})
	{
		$self->start_all;
		$self->ask_primary('CREATE EXTENSION pg_leader');
	}
	else
	{
		$self->_run_ctl($first, 'init');
		$self->set_up($_) foreach @others;
		$self->wait_for_roles if @others > 1;
	}
	$self->ask_primary('CREATE TABLE written (id bigint)');
	return $self->wait_for_standbys($self->wait_for_primary);
}

=item $database->set_up($id)

Runs C<pg_leaderctl join> for a server that has never run, which clones the primary and
starts it.  A cluster that began with a fixed list has no join file, so there this
is done by hand.

=cut

sub set_up
{
	my ($self, $id) = @_;

	if (!$self->{fixed_list})
	{
		$self->_run_ctl(
			$id, 'join',
			$self->join_file($self->wait_for_primary),
			'--role=' . ($self->{roles}[$id] // 'voter'));
	}
	elsif ($self->is_witness($id))
	{
		# This creates the extension.
		$self->SUPER::start($id);
	}
	else
	{
		$self->_clone($id);
		append_to_file($self->node($id)->data_dir . '/pg_leader.join', '');
		$self->start($id);
	}
	return;
}

sub _run_ctl
{
	my ($self, $id, $command, @arguments) = @_;

	# init adopts the data, which saves an initdb.
	$self->{given}[$id] = [ $self->_appended_settings($id) ];
	$self->empty_data($id) if $command eq 'join' || $self->{runs_initdb};
	$self->_link_log($id);

	local %ENV = (%ENV, %{ $self->{environment} // {} });
	my $has_failed = system_log(
		@{ $self->{launchers}[$id] // [] },
		PgLeader::Process::limited('pg_leaderctl', $command, @arguments),
		$self->_options_of($id));

	$self->_note_whether_running($id);
	return unless $has_failed;
	$self->dump_all("pg_leaderctl $command failed for node $id");
	die "pg_leaderctl $command failed for node $id\n";
}

=item $database->try_set_up($id, @arguments)

Runs C<pg_leaderctl init> or C<join> with these arguments, and with the node's address and
first settings, on whatever its data directory holds.  Returns exit status, output and error
messages.

=item $database->empty_data($id)

Empties the data directory of a node that has never run, as C<join> expects it.

=item $database->join_file($id)

The path of that node's copy.

=cut

sub try_set_up
{
	my ($self, $id, @arguments) = @_;

	$self->_link_log($id)
	  unless -l $self->node_directory($id) . '/server.log';
	local %ENV = (%ENV, %{ $self->{environment} // {} });
	my @result = PgLeader::Ctl::ctl(@arguments, $self->_options_of($id));

	$self->_note_whether_running($id);
	return @result;
}

sub empty_data
{
	my ($self, $id) = @_;

	$self->{given}[$id] = [ $self->_appended_settings($id) ];

	# The directory may be a mount point.
	system_or_bail('find', $self->node($id)->data_dir . '/',
		'-mindepth', 1, '-delete');
	return;
}

sub join_file
{
	my ($self, $id) = @_;
	return $self->node_directory($id) . '/cluster.join';
}

# One log for all starts.
sub _link_log
{
	my ($self, $id) = @_;
	my $log = $self->node($id)->logfile;

	mkdir $self->node_directory($id), 0700;
	append_to_file($log, '');
	symlink abs_path($log), $self->node_directory($id) . '/server.log'
	  or die "could not link the log of node $id: $!";
	return;
}

sub _options_of
{
	my ($self, $id) = @_;
	my ($host, $udp_port) = split /:/, $self->address($id);

	return (
		'-D',
		$self->node($id)->data_dir,
		'--node-directory=' . $self->node_directory($id),
		"--address=$host",
		"--udp-port=$udp_port",
		map { "--set=$_" } @{ $self->{given}[$id] });
}

# As NAME=VALUE.
sub _appended_settings
{
	my ($self, $id) = @_;
	my $text = slurp_file(
		$self->node($id)->data_dir . '/postgresql.conf',
		-s $self->_template . '/postgresql.conf');

	return map {
		my ($name, $quoted, $bare) =
		  /^\s*([\w.]+)\s*=\s*(?:'(.*)'|(\S+))\s*(?:#.*)?$/
		  or die "this line cannot be given to pg_leaderctl: $_";
		"$name=" . ($bare // $quoted =~ s/['\\](.)/$1/gr)
	} grep { /^\s*[^\s#]/ } split /\n/, $text;
}

sub _have_roles
{
	my ($self, $leader, $roles) = @_;

	return $self->SUPER::_have_roles($leader, $roles)
	  && $self->takes_writes($leader);
}

=item $database->ask_primary($sql)

Runs one transaction on whichever node is the primary, and returns its rows.  A
server that has just become read-only has done nothing, so the search goes on; any
other error is fatal.

=cut

sub ask_primary
{
	my ($self, $sql) = @_;

	return $self->wait_for(
		sub {
			my $id      = $self->wait_for_primary;
			my $session = $self->session($id);
			my $rows    = $session->query($sql);

			die "node $id, $sql: " . $session->error
			  if !defined $rows && ($session->sqlstate // '') ne '25006';
			return $rows;
		},
		"a primary to run $sql");
}

=item $database->wait_for_primary(not => $id)

Waits until a node accepts writes, other than that one, and returns it.

=cut

sub wait_for_primary
{
	my ($self, %but) = @_;

	my $primary = ${
		$self->wait_for(
			sub {
				foreach my $id ($self->running)
				{
					next        if defined $but{not} && $id == $but{not};
					return \$id if $self->takes_writes($id);
				}
				return;
			},
			'a primary')
	};
	$self->_end_bootstrap;
	return $primary;
}

=item $database->wait_for_state($id, @states)

Waits until the C<server_state> of that node is one of these, and returns its status.
Only for states that last: for others, read the server log.

=cut

sub wait_for_state
{
	my ($self, $id, @states) = @_;

	return $self->wait_for(
		sub {
			my $status = $self->try_status($id) // return undef;
			return (grep { $_ eq $status->{server_state} } @states)
			  ? $status
			  : undef;
		},
		"node $id to be in state " . join(' or ', @states));
}

=item $database->wait_for_sql($id, $sql)

Waits until a query gives true.  Until then it may fail, and the node may be down.

=cut

sub wait_for_sql
{
	my ($self, $id, $sql) = @_;

	$self->wait_for(
		sub {
			my $rows = $self->session($id)->query($sql);
			return $rows && @$rows && ($rows->[0][0] // '') eq 't';
		},
		"node $id: $sql");
	return;
}

=item $database->takes_writes($id)

Does it open for one now?  Writes nothing.

=cut

sub takes_writes
{
	my ($self, $id) = @_;

	my $rows =
	  $self->session($id)
	  ->query(
		"SELECT pg_is_in_recovery(), current_setting('transaction_read_only')"
	  );

	# Its transaction may have been cancelled, and would answer nothing any more.
	$self->session($id)->query('ROLLBACK') if !defined $rows;
	return defined $rows && "@{$rows->[0]}" eq 'f off';
}

=item $database->wal_writer($id)

The process id of a primary's WAL writer, which starts a moment after the first
write can.

=cut

sub wal_writer
{
	my ($self, $id) = @_;

	return $self->wait_for(
		sub {
			my $rows =
			  $self->session($id)
			  ->query("SELECT pid FROM pg_stat_activity"
				  . " WHERE backend_type = 'walwriter'");
			return defined $rows && @$rows ? $rows->[0] : undef;
		},
		"the WAL writer of node $id")->[0];
}

=item $database->wait_for_standbys($primary, @ids)

Waits until these, or all that run, have replayed what the primary has
written by now, and returns the primary.  If that node has been replaced, its
successor counts.

=cut

sub wait_for_standbys
{
	my ($self, $primary, @ids) = @_;
	my $target;

	@ids = grep { $self->{running}{$_} } $self->data_nodes unless @ids;
	$self->wait_for(
		sub {
			my $end = $self->_end_of_wal($primary);
			if (!defined $end)
			{
				$primary = $self->wait_for_primary;
				return 0;
			}
			$target = $end
			  if !defined $target || $target->{timeline} != $end->{timeline};
			return $self->_have_replayed($target,
				grep { $_ != $primary } @ids);
		},
		"nodes @ids to have the WAL of the primary");
	return $primary;
}

# Undef if the node is no primary.
sub _end_of_wal
{
	my ($self, $id) = @_;
	my $rows =
	  $self->session($id)
	  ->query(
		'SELECT lsn, left(pg_walfile_name(lsn), 8) FROM pg_current_wal_flush_lsn() AS lsn'
	  ) // return undef;

	return { lsn => $rows->[0][0], timeline => hex $rows->[0][1] };
}

# The position alone would not do: a diverged node is ahead until it is rewound.
sub _have_replayed
{
	my ($self, $end, @ids) = @_;
	my $sql =
		"SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'"
	  . " AND received_tli = $end->{timeline}"
	  . " AND pg_last_wal_replay_lsn() >= '$end->{lsn}'";

	return !grep { !@{ $self->session($_)->query($sql) // [] } } @ids;
}

=item $database->rejoin($id)

Starts a node that is down, and waits until it follows: pg_leader rewinds or clones
it if need be.  Returns the primary.

=cut

sub rejoin
{
	my ($self, $id) = @_;

	$self->start($id);
	return $self->wait_for_standbys($self->wait_for_primary);
}

=item $database->make_primary($id)

Switches over to that node, as soon as it can take over.  The former primary may still be
restarting afterwards.

=cut

sub make_primary
{
	my ($self, $id) = @_;

	$self->wait_for(
		sub {
			my $primary = $self->wait_for_primary;

			$self->session($primary)->query("SELECT pg_leader_transfer($id)")
			  if $primary != $id;
			return $primary == $id;
		},
		"node $id to be the primary");
	return;
}

=item $database->current_segment

The WAL segment in which the primary's next record begins.  Its file may not exist yet.

=cut

# At a segment's boundary, pg_walfile_name() names the previous one before
# PostgreSQL 17.  The insert position is never there: it is past the page header.
sub current_segment
{
	my ($self) = @_;

	return $self->ask_primary(
		'SELECT pg_walfile_name(pg_current_wal_insert_lsn())')->[0][0];
}

=item $database->remove_wal

Writes WAL until no node that runs has the current segment or an earlier one, so that
a node that is down cannot catch up.  The standbys that run are not left behind.  From
then on, no node keeps WAL for members.

=cut

sub remove_wal
{
	my ($self) = @_;
	my $segment = $self->current_segment;

	$self->set($_, member_wal_keep_size => 0) foreach $self->ids;
	$self->reload($_) foreach $self->running;
	$self->wait_for(
		sub {
			$self->ask_primary($_)
			  foreach 'SELECT pg_switch_wal()', 'CHECKPOINT';
			$self->wait_for_standbys($self->wait_for_primary);
			$self->session($_)->query('CHECKPOINT') foreach $self->running;
			return !grep {
				/^[0-9A-F]{24}$/ && substr($_, 8) le substr($segment, 8)
			} map { slurp_dir($self->node($_)->data_dir . '/pg_wal') }
			  $self->running;
		},
		"$segment to be removed");
	return;
}

=item $database->wait_until_healthy

Waits until every node has its role, every running standby has what the primary has, and
every voter could take over, and returns the primary.  Only while no client writes.

=cut

sub wait_until_healthy
{
	my ($self) = @_;

	return ${
		$self->wait_for(
			sub {
				my $primary = $self->wait_for_primary;
				return $self->_is_healthy($primary) ? \$primary : undef;
			},
			'a healthy cluster')
	};
}

# An archive that is down shows after some seconds, and keeps no node from taking over.
# Nor does a fixed list that the stored membership has outgrown.
sub _has_obstacle
{
	my ($self, $id) = @_;
	my $rows =
	  $self->session($id)
	  ->query("SELECT FROM pg_leader_findings WHERE severity <> 'notice'"
		  . " AND code NOT IN ('archive_problem', 'state_problem')");

	return !defined $rows || @$rows > 0;
}

# How many voters there are; undef while a node lacks its role.
sub _voters_in_place
{
	my ($self, $primary) = @_;
	my $status = $self->try_status($primary) // return undef;

	return scalar $self->ids if !$status->{membership_version};
	return undef             if !$self->_have_roles($primary, {});
	my $rows =
	  $self->session($primary)
	  ->query("SELECT FROM pg_leader_nodes WHERE role = 'voter'")
	  // return undef;
	return scalar @$rows;
}

sub _is_healthy
{
	my ($self, $primary) = @_;
	my @standbys = grep { $self->{running}{$_} } $self->standbys($primary);
	my $voters   = $self->_voters_in_place($primary) // return 0;

	foreach my $id (@standbys)
	{
		my $status = $self->try_status($id);
		return 0
		  if !defined $status
		  || !defined $status->{streams_from}
		  || (defined $status->{note} && $self->_has_obstacle($id));
	}
	my $end  = $self->_end_of_wal($primary) // return 0;
	my $rows = $self->session($primary)
	  ->query('SELECT count(rank) FROM pg_leader_peers');
	return
		 defined $rows
	  && $rows->[0][0] == $voters - 1
	  && $self->_have_replayed($end, @standbys);
}

=item $database->let_diverge($primary)

Ends a primary with rows that nobody else has, and that nobody was told of, and
returns its successor.

=cut

sub let_diverge
{
	my ($self,   $former) = @_;
	my ($answer, $error)  = ('', '');

	kill 'STOP',
	  map { $_->[0] }
	  @{ $self->ask($former, 'SELECT pid FROM pg_stat_replication') };
	my $client = IPC::Run::start(
		[
			'psql',                                    '-d',
			$self->node($former)->connstr('postgres'), '-c',
			'INSERT INTO written SELECT generate_series(1, 1000)'
		],
		'<',
		\undef,
		'>',
		\$answer,
		'2>',
		\$error);
	$self->wait_for(
		sub {
			return $self->value($former,
					q{SELECT count(*) FROM pg_stat_activity}
				  . q{ WHERE wait_event = 'SyncRep' AND query LIKE '%generate_series%'}
			);
		},
		'its commit to wait');
	$self->power_off($former);
	$client->finish;
	unlike($answer, qr/INSERT/, 'nobody was told of the last rows');
	return $self->wait_for_primary(not => $former);
}

=item $database->reclone($id)

Replaces the data of a node that is down by a base backup of the primary, and
starts it, as an operator does after the loss of a disk.  After a crash use rejoin().

=cut

sub reclone
{
	my ($self, $id) = @_;

	$self->_clone($id);
	$self->start($id);
	return;
}

sub _clone
{
	my ($self, $id) = @_;

	my $backup = $self->node($id)->basedir . '/anew';
	$self->wait_for(
		sub {
			my $primary = $self->wait_for_primary;
			system_log('rm', '-rf', $backup);
			return system_log(
				PgLeader::Process::limited('pg_basebackup'), '-D',
				$backup,                                     '-c',
				'fast',                                      '-h',
				$self->node($primary)->host,                 '-p',
				$self->node($primary)->port) == 0;
		},
		'a base backup of the primary');
	$self->replace_data($id, $backup);
	return;
}

=item $database->replace_data($id, $directory)

Moves that directory into the place of the data of a node that is down.  The node keeps
its configuration and its state.

=cut

sub replace_data
{
	my ($self, $id, $backup) = @_;
	my $data = $self->node($id)->data_dir;

	foreach my $own (
		qw(postgresql.conf postgresql.auto.conf pg_leader.conf pg_leader))
	{
		system_or_bail('rm', '-rf',        "$backup/$own");
		system_or_bail('mv', "$data/$own", "$backup/$own") if -e "$data/$own";
	}
	system_or_bail('rm', '-rf',   $data);
	system_or_bail('mv', $backup, $data);
	return;
}

=item $database->revive($id)

Starts a node whose server has ended by itself, or was ended.

=cut

sub revive
{
	my ($self, $id) = @_;

	return if $self->processes($id) || $self->_has_postmaster($id);
	$self->node($id)->{_pid} = undef;
	$self->_forget($id);
	$self->node($id)->start(fail_ok => 1);

	# pg_ctl may give up on a server that goes on starting.
	$self->{running}{$id} = 1 if defined $self->node($id)->{_pid};
	return;
}

# Processes are known by their directory, which a postmaster that restarts in place
# leaves for a moment.
sub _has_postmaster
{
	my ($self, $id) = @_;
	my $pid = $self->node($id)->{_pid} // return 0;

	open my $file, '<', "/proc/$pid/cmdline" or return 0;
	return index(readline($file) // '', $self->node($id)->data_dir) >= 0;
}

=item $database->begin_fault($id, $name), $database->end_fault($id, $name)

With C<sick_hosts>; "sick_host.c" lists the faults.

=cut

sub begin_fault
{
	my ($self, $id, $name) = @_;
	my $flag = $self->node($id)->basedir . "/$name";

	$faults{$flag} = 1;
	append_to_file($flag, '');
	return;
}

sub end_fault
{
	my ($self, $id, $name) = @_;

	unlink $self->node($id)->basedir . "/$name"
	  or die "could not end fault $name: $!";
	return;
}

=item $database->connection(@ids)

A connection string that finds the primary among all nodes, or these.

=cut

sub connection
{
	my ($self, @ids) = @_;

	@ids = $self->ids unless @ids;
	return join ' ', 'dbname=postgres target_session_attrs=read-write',
	  'connect_timeout=2',
	  'host=' . join(',', map { '127.0.0.1' } @ids),
	  'port=' . join(',', map { $self->node($_)->port } @ids);
}

=item $database->start_writer(@arguments)

A client that inserts rows one after the other, whatever happens (writer.c, whose
arguments it takes; it finds the primary by itself if there are none).

=cut

sub start_writer
{
	my ($self, @arguments) = @_;

	my $program = PgLeader::Build::program('writer');
	@arguments = ($self->connection, ++$self->{writers} * ROWS_PER_WRITER)
	  unless @arguments;
	my $writer = { acknowledged => '', refused => '' };
	$writer->{run} = IPC::Run::start(
		[ $program, @arguments ],
		'<',  \undef, '>', \$writer->{acknowledged},
		'2>', \$writer->{refused});
	$self->wait_for(sub { $self->written($writer) > 0 }, 'the first row');
	return $writer;
}

=item $database->written($writer)

How many rows it was told to be committed, up to now.

=cut

sub written
{
	my ($self, $writer) = @_;

	$writer->{run}->pump_nb;
	return $writer->{acknowledged} =~ tr/\n//;
}

=item $database->wait_for_rows($writer, $count)

Waits until so many more rows were acknowledged.

=cut

sub wait_for_rows
{
	my ($self, $writer, $count) = @_;

	my $wanted = $self->written($writer) + $count;
	$self->wait_for(sub { $self->written($writer) >= $wanted },
		"$count more rows");
	return;
}

=item $database->check_writer($writer, $about)

Ends the writer, and tests that the primary has each row that it was told of.
Returns how many these are.

=cut

sub check_writer
{
	my ($self, $writer, $about) = @_;

	$writer->{run}->signal('TERM');
	$writer->{run}->finish;
	my %there =
	  map { $_->[0] => 1 } @{ $self->ask_primary('SELECT id FROM written') };
	my @acknowledged = map  { [split] } split /\n/, $writer->{acknowledged};
	my @lost         = grep { !$there{ $_->[0] } } @acknowledged;

	is(scalar @lost, 0,
		"$about: " . @acknowledged . ' rows acknowledged, none lost')
	  or diag "row $lost[0][0] of the server at port $lost[0][1]";
	return scalar @acknowledged;
}

=back

=cut

1;
