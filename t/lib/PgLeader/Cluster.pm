
=head1 NAME

PgLeader::Cluster - PostgreSQL servers with pg_leader, for tests

=head1 SYNOPSIS

  my $cluster = PgLeader::Cluster->new;
  my $primary = $cluster->start_database;
  $cluster->kill9($primary);
  my $next = $cluster->wait_for_primary(not => $primary);

  my $cluster = PgLeader::Cluster->new(failover => 0);
  $cluster->start_all;
  my ($leader, $term) = $cluster->wait_for_leader;

=head1 DESCRIPTION

Nodes of PostgreSQL::Test::Cluster on the loopback address, numbered as pg_leader
numbers them.  By default they are what users get: a replicated database with a stored
membership, which C<pg_leaderctl setup> has made.

A test says what it waits for, never for how long: wait_for() asks again and again, and
when it gives up it dies with the status, the peers, the counters and the last lines of
the log of each node.  Elections may happen at any time on a machine that is busy enough:
a test must not take a leader that it has seen for one that stays.

This file knows the nodes, and starts, stops and asks them.  The functions of four modules
take a cluster, and are imported here, so that tests call them as methods:

  PgLeader::Cluster::Servers      makes, configures and clones servers
  PgLeader::Cluster::Membership   stores and changes the membership
  PgLeader::Cluster::Observe      reads views, logs, processes and state files
  PgLeader::Cluster::Replication  follows the primary and its standbys

=cut

package PgLeader::Cluster;

use strict;
use warnings;

use Cwd ();
use PgLeader::Build;
use PgLeader::Cluster::Membership;
use PgLeader::Cluster::Observe;
use PgLeader::Cluster::Replication;
use PgLeader::Cluster::Servers;
use PgLeader::Failure;
use PgLeader::Limits;
use PgLeader::Names;
use PgLeader::Process;
use PgLeaderSession;
use PostgreSQL::Test::Utils;

# The secret of every cluster that has one.
our $secret = 'a secret for tests, known to everyone';

my $clusters = 0;

# Whatever ends a test, PostgreSQL::Test::Cluster's END block ends the servers;
# but not one whose processes stand still.  They go on before, as this block is
# the first to run.
my $test = $$;
my @nodes;
my %segments;

END
{
	my $status = $?;
	kill 'CONT', map { PgLeader::Process::in_directory($_) }
	  grep { -d $_ } map { $_->data_dir } @nodes
	  if $$ == $test;
	unlink keys %segments if $$ == $test;
	$? = $status;
}

foreach my $signal (qw(HUP INT TERM))
{
	next if ($SIG{$signal} // '') eq 'IGNORE';
	$SIG{$signal} = sub {
		if ($$ != $test)
		{
			$SIG{$signal} = 'DEFAULT';
			kill $signal, $$;
			return;
		}
		print STDERR "ended by SIG$signal\n";
		exit 1;
	};
}

# A server that hangs could not be stopped after a failure.
my %faults;
END { unlink keys %faults }

=head1 SETTING UP

=over

=item PgLeader::Cluster->new(%params)

Makes the nodes, and leaves them stopped.

=over

=item nodes => 3

how many voters

=item roles => [qw(voter voter witness)]

in place of C<nodes>, the role of each node of a database

=item failover => 1

With 0, the servers only elect a leader, and do not replicate.  They have run before, to
store their membership, but their logs are empty.

=item fixed_list => 0

With 1, the nodes are configured by hand and listed in pg_leader.cluster, and have never
run.  They are copies of one data directory, and any of them may be elected first.  A
test says in a comment why it needs this.

=item without_membership => 0

With 1, and without failover, the nodes belong to no cluster yet.

=item steady => 1

long election timeouts, for a test whose steps concern one particular leader: a
busy machine then causes no election; without failover, the default is 0

=item settings => { heartbeat_interval => '100ms', ... }

settings of every node, without their prefix; these are added to the default
ones of this module

=item node_settings => { 2 => { priority => 0 } }

settings of single nodes

=item conf => "work_mem = '64MB'"

lines for every node's postgresql.conf

=item host => '127.0.0.1'

the host in the nodes' addresses

=item secret => 1

whether datagrams are signed; C<setup> always makes a secret

=item streaming => 0

whether nodes without failover can be the primary of a standby

=item wal_segment_mb => 16

the size of WAL segments; the default is PG_LEADER_WAL_SEGMENT_MB, or else 16

=item install_paths => [ '/path/to/postgres', ... ]

a PostgreSQL of its own for each node, where one is named

=item initdb => 0

With 1, C<setup> finds no data and runs initdb: there are data checksums, WAL segments of
16 MB, passwords over TCP, and none of PostgreSQL::Test's settings.

=item sick_hosts => 0

whether the servers load "sick_host.c", for begin_fault()

=item prefix => 'cluster'

how the names of the nodes and of their directories begin

=back

=cut

sub new
{
	my ($class, %params) = @_;
	my $has_failover = $params{failover} // 1;

	my $self = bless {
		count => delete $params{nodes}
		  // ($params{roles} ? scalar @{ $params{roles} } : 3),
		roles              => [],
		failover           => 1,
		fixed_list         => 0,
		without_membership => 0,
		steady             => $has_failover,
		settings           => {},
		node_settings      => {},
		conf               => '',
		host               => '127.0.0.1',
		secret             => 1,
		streaming          => $has_failover,
		wal_segment_mb     => $ENV{PG_LEADER_WAL_SEGMENT_MB} // 16,
		install_paths      => [],
		initdb             => 0,
		sick_hosts         => 0,
		prefix             => 'cluster',
	}, $class;
	foreach my $name (keys %params)
	{
		die "no such parameter: $name" unless exists $self->{$name};
		$self->{$name} = $params{$name};
	}

	$self->{number}                  = $clusters++;
	$self->{is_new}                  = $self->{fixed_list};
	$self->{uses_setup}              = $has_failover && !$self->{fixed_list};
	$self->{udp_ports}               = [ map { free_udp_port() } $self->ids ];
	$self->{environment}{LD_PRELOAD} = PgLeader::Build::module('sick_host')
	  if $self->{sick_hosts};
	$self->make_node($_) foreach $self->ids;
	$self->create_membership
	  unless $has_failover
	  || $self->{fixed_list}
	  || $self->{without_membership};
	return $self;
}

=item $cluster->set($id, name => 'value', ...)

Changes pg_leader's settings of a node in its postgresql.conf.  They take
effect when it starts or reloads.

=cut

sub set
{
	my ($self, $id, %settings) = @_;

	$self->{nodes}[$id]->append_conf('postgresql.conf', join "\n",
		map { "pg_leader.$_ = '$settings{$_}'" } sort keys %settings);
	return;
}

=item $cluster->reload($id, name => 'value', ...)

Changes these settings, if any, reloads the node, and waits until its configuration
files are in force.

=cut

sub reload
{
	my ($self, $id, %settings) = @_;

	$self->set($id, %settings) if %settings;
	PgLeader::Process::reload($self->{nodes}[$id]);
	return;
}

=item $cluster->reload_with($id, $lines)

The same for any lines of postgresql.conf.

=cut

sub reload_with
{
	my ($self, $id, $lines) = @_;

	$self->node($id)->append_conf('postgresql.conf', $lines);
	$self->reload($id);
	return;
}

=item $cluster->adopt($id, $node)

Lets another PostgreSQL::Test::Cluster object be node $id, which must not run.

=cut

sub adopt
{
	my ($self, $id, $node) = @_;

	die "node $id runs" if $self->{running}{$id};
	push @nodes, $node;
	$self->{nodes}[$id]    = $node;
	$self->{sessions}[$id] = undef;
	return;
}

=back

=head1 WHAT THERE IS

=over

=item $cluster->ids, $cluster->running

Ids of all nodes that were not removed; of those that were started and not
stopped.  In scalar context, how many.

=item $cluster->others(@ids)

Ids of all nodes but these.

=item $cluster->node($id)

The PostgreSQL::Test::Cluster object.  To start, stop and kill use the methods
here instead.

=item $cluster->udp_port($id), $cluster->address($id), $cluster->membership

The node's UDP port; its address as pg_leader_nodes shows it; the value of
pg_leader.cluster.

=item $cluster->state_directory($id)

Where the node keeps its durable state, unless a test has moved it.

=item $cluster->node_directory($id)

Where pg_leaderctl keeps the node's secrets and state, if it has set the node up.

=cut

sub ids
{
	my ($self) = @_;
	my @ids = grep { !$self->{removed}{$_} } $self->servers;
	return @ids;
}

sub others
{
	my ($self, @but) = @_;
	my %is_left_out = map  { $_ => 1 } @but;
	my @ids         = grep { !$is_left_out{$_} } $self->ids;
	return @ids;
}

sub running
{
	my ($self) = @_;
	my @ids = sort { $a <=> $b } keys %{ $self->{running} };
	return @ids;
}

sub node
{
	my ($self, $id) = @_;
	return $self->{nodes}[$id];
}

sub udp_port
{
	my ($self, $id) = @_;
	return $self->{udp_ports}[$id];
}

sub address
{
	my ($self, $id) = @_;
	return $self->{addresses}[$id] // "$self->{host}:" . $self->udp_port($id);
}

sub membership
{
	my ($self) = @_;
	return join ', ', map { "$self->{host}:$_" } @{ $self->{udp_ports} };
}

sub state_directory
{
	my ($self, $id) = @_;

	return $self->{uses_setup}
	  ? $self->node_directory($id) . '/state'
	  : $self->node($id)->data_dir . '/pg_leader';
}

sub node_directory
{
	my ($self, $id) = @_;
	return $self->{nodes}[$id]->data_dir . '.pg_leader';
}

=item $cluster->launcher($id)

The words before a command that is to run on the node's host; see L<PgLeader::Hosts>.

=cut

sub launcher
{
	my ($self, $id) = @_;
	return @{ $self->{launchers}[$id] // [] };
}

=item $cluster->servers

As ids(), but with those that were removed.

=item $cluster->wanted_role($id), $cluster->is_witness($id)

The role that the node was made with; undef once it is removed.  A witness has no data.

=item $cluster->voters, $cluster->witnesses, $cluster->data_nodes

The nodes by these roles.

=cut

sub servers
{
	my ($self) = @_;
	return 0 .. $self->{count} - 1;
}

sub wanted_role
{
	my ($self, $id) = @_;
	return $self->{removed}{$id} ? undef : $self->{roles}[$id] // 'voter';
}

sub is_witness
{
	my ($self, $id) = @_;
	return ($self->{roles}[$id] // '') eq 'witness';
}

sub voters
{
	my ($self) = @_;
	return grep { $self->wanted_role($_) eq 'voter' } $self->ids;
}

sub witnesses
{
	my ($self) = @_;
	return grep { $self->is_witness($_) } $self->ids;
}

sub data_nodes
{
	my ($self) = @_;
	return grep { !$self->is_witness($_) } $self->ids;
}

=back

=head1 STARTING AND STOPPING

=over

=item $cluster->start(@ids), $cluster->start_all

Starts nodes.  Without failover, it creates the extension in those that can write.
Their workers may not run yet, and they do not vote at once: wait for what you need.

=cut

sub start
{
	my ($self, @ids) = @_;

	local %ENV = (%ENV, %{ $self->{environment} // {} });
	foreach my $id (@ids)
	{
		# The server may be restarting in place by the time that pg_ctl has ended.
		eval { $self->{nodes}[$id]->start }
		  or $@ =~ /^postmaster\.pid unexpectedly not present/
		  or die "node $id: $@";
		$self->_note_start($id);
		$self->ask($id, 'CREATE EXTENSION IF NOT EXISTS pg_leader')
		  if !$self->{failover}
		  && $self->value($id, 'SELECT pg_is_in_recovery()') eq 'f';
	}
	return;
}

sub start_all
{
	my ($self) = @_;
	$self->start(grep { !$self->{running}{$_} } $self->ids);
	return;
}

=item $cluster->start_without_waiting($id)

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

=item $cluster->try_start($id, @options)

Starts a node with these options of C<postgres>, and returns whether pg_ctl has succeeded.
Lock files are left for the server to deal with.

=cut

sub try_start
{
	my ($self, $id, @options) = @_;
	my $node = $self->node($id);

	local %ENV = (%ENV, %{ $self->{environment} // {} });
	my $said       = '';
	my $has_failed = !run_log(
		[
			'pg_ctl', '-w', '-D', $node->data_dir, '-l', $node->logfile,
			map({ ('-o', $_) } @options), 'start'
		],
		'>',
		\$said);

	# Version 18 takes any failure of a cleanly stopped standby for its arrival at a recovery target.
	$has_failed ||= $said =~ /shut down because of recovery target/;
	print $said;
	$has_failed ? $self->note_whether_running($id) : $self->_note_start($id);
	return !$has_failed;
}

# So that it is stopped in the end, also after a failure.
sub note_whether_running
{
	my ($self, $id) = @_;

	$self->node($id)->_update_pid(-1);
	delete $self->{running}{$id};
	$self->{running}{$id} = 1 if defined $self->node($id)->{_pid};
	return;
}

# A restart in place rewrites the file.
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

=item $cluster->revive($id)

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
	my $command   = readline($file) // '';
	my $directory = $self->node($id)->data_dir;

	# pg_leaderctl starts a server by the path without links.
	return scalar grep { index($command, $_) >= 0 } $directory,
	  Cwd::abs_path($directory) // ();
}

=item $cluster->stop($mode, @ids), $cluster->stop_all($mode)

Stops nodes, by C<fast>, C<smart> or C<immediate> shutdown.

=cut

sub stop
{
	my ($self, $mode, @ids) = @_;

	foreach my $id (@ids)
	{
		$self->_forget_session($id);
		$self->{nodes}[$id]->stop($mode);
		delete $self->{running}{$id};
	}
	return;
}

sub stop_all
{
	my ($self, $mode) = @_;
	$self->stop($mode // 'fast', $self->running);
	return;
}

=item $cluster->restart($id)

Stops a node in fast mode and starts it.  Returns the size of its log in between.

=cut

sub restart
{
	my ($self, $id) = @_;

	$self->stop('fast', $id);
	my $from = $self->log_size($id);
	$self->start($id);
	return $from;
}

=item $cluster->kill9($id)

Kills the postmaster by SIGKILL and returns when all its children have gone
too, so that the node can be started again.

=cut

sub kill9
{
	my ($self, $id) = @_;

	_note_segments($self->{nodes}[$id]);
	$self->{nodes}[$id]->kill9;
	$self->wait_for_end($id);
	return;
}

=item $cluster->kill_postmaster($id)

The same, but returns at once: its children may be there still.

=cut

sub kill_postmaster
{
	my ($self, $id) = @_;

	$self->{nodes}[$id]->kill9;
	$self->_forget($id);
	return;
}

=item $cluster->power_off($id)

Ends all processes of a node by SIGKILL at once, as if its machine had lost
power: none of them finds out about the end of another and says so.

=cut

sub power_off
{
	my ($self, $id) = @_;
	my $node = $self->{nodes}[$id];

	# Stopped first, the postmaster starts no more, and nobody gets to notice.
	kill 'STOP', $node->{_pid};
	my @processes = PgLeader::Process::in_directory($node->data_dir);
	kill 'STOP', @processes;
	_note_segments($node);
	kill 'KILL', grep { $_ != $node->{_pid} } @processes;
	$node->kill9;

	# A fork() may have been under way, and that child would wait for a lock for ever.
	kill 'KILL', PgLeader::Process::in_directory($node->data_dir);
	$self->wait_for_end($id);
	return;
}

=item $cluster->freeze($id), $cluster->thaw($id)

Stops all processes of a node by SIGSTOP, as if its machine hung: it keeps its
connections, and says nothing.  It counts as running; do not ask it.

=cut

sub freeze
{
	my ($self, $id) = @_;
	my $node = $self->{nodes}[$id];

	$self->_forget_session($id);
	kill 'STOP', $node->{_pid};
	kill 'STOP', PgLeader::Process::in_directory($node->data_dir);
	return;
}

sub thaw
{
	my ($self, $id) = @_;

	kill 'CONT',
	  PgLeader::Process::in_directory($self->{nodes}[$id]->data_dir);
	return;
}

# A killed server leaves them behind, unless it is started again.
sub _note_segments
{
	my ($node) = @_;

	$segments{$_} = 1
	  foreach map { PgLeader::Process::segments($_) }
	  PgLeader::Process::in_directory($node->data_dir);
	return;
}

=item $cluster->wait_for_end($id)

Waits until a server that the test has signaled has ended, so that it can be started
again.

=cut

sub wait_for_end
{
	my ($self, $id) = @_;

	delete $self->{running}{$id};
	$self->wait_for(
		sub {
			!PgLeader::Process::in_directory($self->{nodes}[$id]->data_dir);
		},
		"the end of every process of node $id");
	$self->{nodes}[$id]{_pid} = undef;
	$self->_forget($id);
	return;
}

# Its postmaster was killed: it does not run, and may be started again.
sub _forget
{
	my ($self, $id) = @_;
	my $node = $self->{nodes}[$id];

	delete $self->{running}{$id};
	$self->_forget_session($id);

	# Until init collects the postmaster, and once its process id is another's,
	# a new one would take it for alive.
	unlink $node->data_dir . '/postmaster.pid',
	  $node->host . '/.s.PGSQL.' . $node->port . '.lock';
	return;
}

sub _forget_session
{
	my ($self, $id) = @_;

	$self->{sessions}[$id]->close if defined $self->{sessions}[$id];
	return;
}

=item $cluster->begin_fault($id, $name, $value), $cluster->end_fault($id, $name)

With C<sick_hosts>; "sick_host.c" lists the faults, and says which of them take a value.

=cut

sub begin_fault
{
	my ($self, $id, $name, $value) = @_;
	my $flag = $self->node($id)->basedir . "/$name";

	$faults{$flag} = 1;
	append_to_file($flag, $value // '');
	return;
}

sub end_fault
{
	my ($self, $id, $name) = @_;

	unlink $self->node($id)->basedir . "/$name"
	  or die "could not end fault $name: $!";
	return;
}

=item $cluster->broken_tablespace($id)

Makes a location for a tablespace in which the directory of node $id's version of PostgreSQL
cannot be written, and returns its path.

=cut

sub broken_tablespace
{
	my ($self, $id) = @_;
	my $location = PostgreSQL::Test::Utils::tempdir();
	my $own      = $self->value($id,
		q{SELECT format('PG_%s_%s', current_setting('server_version_num')::int / 10000,}
		  . ' catalog_version_no) FROM pg_control_system()');

	mkdir "$location/$own", 0500
	  or die "could not create \"$location/$own\": $!";
	return $location;
}

=back

=head1 ASKING

=over

=item $cluster->session($id)

The PgLeaderSession to node $id.

=item $cluster->open_session($id, $sql)

Another one, which has run that statement, if any.

=item $cluster->ask($id, $sql)

Rows of the answer, as lists.  Dies if there is none.

=item $cluster->records($id, $sql)

The same as hashes.

=item $cluster->value($id, $sql)

First column of the first row.

=item $cluster->error($id, $sql)

What the node says against it, and its SQLSTATE; dies if it has no objection.

=cut

sub session
{
	my ($self, $id) = @_;

	return $self->{sessions}[$id] //= $self->open_session($id);
}

sub open_session
{
	my ($self, $id, $sql) = @_;
	my $session = PgLeader::Names::Session->new(
		host => $self->{nodes}[$id]->host,
		port => $self->{nodes}[$id]->port);

	die "node $id, $sql: " . $session->error
	  if defined $sql && !defined $session->query($sql);
	return $session;
}

sub ask
{
	my ($self, $id, $sql) = @_;

	my $rows = $self->session($id)->query($sql);
	die "node $id, $sql: " . $self->session($id)->error
	  unless defined $rows;
	return $rows;
}

sub records
{
	my ($self, $id, $sql) = @_;

	my $records = $self->session($id)->records($sql);
	die "node $id, $sql: " . $self->session($id)->error
	  unless defined $records;
	return $records;
}

sub value
{
	my ($self, $id, $sql) = @_;
	return $self->ask($id, $sql)->[0][0];
}

sub error
{
	my ($self, $id, $sql) = @_;

	my $session = $self->session($id);
	die "node $id has nothing against: $sql" if defined $session->query($sql);
	return ($session->error, $session->sqlstate);
}

=item $cluster->connection(@ids)

A connection string that finds the primary among all nodes, or these.  It passes over a node
after two seconds, which suits a client that tries again and again.

=item $cluster->patient_connection(@ids)

The same with the limit of L<PgLeader::Limits>, for a command that runs once.

=cut

sub connection
{
	my ($self, @ids) = @_;
	return 'connect_timeout=2 ' . $self->patient_connection(@ids);
}

sub patient_connection
{
	my ($self, @ids) = @_;

	@ids = $self->ids unless @ids;
	return join ' ', 'dbname=postgres target_session_attrs=read-write',
	  'host=' . join(',', map { '127.0.0.1' } @ids),
	  'port=' . join(',', map { $self->node($_)->port } @ids);
}

=item $cluster->connstr(@ids)

Returns a connection string that lists the Unix sockets of exactly these nodes.  Unlike that
of connection(), it does not ask for the primary.

=cut

sub connstr
{
	my ($self, @ids) = @_;

	return join ' ', 'dbname=postgres',
	  'host=' . join(',', map { $self->node($_)->host } @ids),
	  'port=' . join(',', map { $self->node($_)->port } @ids);
}

=item $cluster->wait_for($condition, $what)

Calls the condition until it returns something true, and returns that.  Gives
up after PostgreSQL::Test's usual time.

=cut

sub wait_for
{
	my ($self, $condition, $what) = @_;

	my $result = PgLeader::Process::poll($condition);
	return $result if $result;
	$self->dump_all("waited in vain for $what");
	die "waited in vain for $what\n";
}

=item $cluster->wait_for_sql($id, $sql)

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

=back

=cut

1;
