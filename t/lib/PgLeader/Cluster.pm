
=head1 NAME

PgLeader::Cluster - PostgreSQL servers that elect a leader, for tests

=head1 SYNOPSIS

  use FindBin;
  use lib "$FindBin::RealBin/lib";
  use PgLeader::Cluster;

  my $cluster = PgLeader::Cluster->new(nodes => 3);
  $cluster->start_all;
  my ($leader, $term) = $cluster->wait_for_leader;
  $cluster->kill9($leader);
  my ($next) = $cluster->wait_for_leader(above => $term);

=head1 DESCRIPTION

N nodes of PostgreSQL::Test::Cluster with pg_leader on the loopback address,
numbered as pg_leader numbers them.  A test says what it waits for, never for
how long: wait_for() asks again and again, and when it gives up it dies with
the status, the peers, the counters and the last lines of the log of each
node.

Elections may happen at any time on a machine that is busy enough: a test must
not take a leader that it has seen for one that stays.

=cut

package PgLeader::Cluster;

use strict;
use warnings;

use Fcntl qw(LOCK_EX);
use IO::Socket::INET;
use PgLeader::Process;
use PgLeaderSampler;
use PgLeaderSession;
use PgLeader::StateFile;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

# The secret of every cluster that has one.
our $secret = 'a secret for tests, known to everyone';

# Tests count heartbeats to let time pass.  Timeouts keep their defaults.
my %default_settings = (heartbeat_interval => '50ms');

my %steady_settings = (
	heartbeat_interval   => '100ms',
	election_timeout_min => '3s',
	election_timeout_max => '4s');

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

=head1 SETTING UP

=over

=item PgLeader::Cluster->new(%params)

Makes the nodes, but does not start them.

=over

=item nodes => 3

how many

=item settings => { heartbeat_interval => '100ms', ... }

settings of every node, without their prefix; these are added to the default
ones of this module

=item fixed_list => 1

whether pg_leader.cluster lists the nodes; if not, they start without a cluster

=item steady => 0

long election timeouts, for a test whose steps concern one particular leader: a
busy machine then causes no election

=item node_settings => { 2 => { priority => 0 } }

settings of single nodes

=item conf => "work_mem = '64MB'"

lines for every node's postgresql.conf

=item secret => 1

whether datagrams are signed

=item streaming => 0

whether nodes can be the primary of a standby

=item wal_segment_mb => 16

the size of WAL segments; the default is PG_LEADER_WAL_SEGMENT_MB, or else 16

=item install_paths => [ '/path/to/postgres', ... ]

a PostgreSQL of its own for each node, where one is named

=back

=cut

sub new
{
	my ($class, %params) = @_;

	my $self = bless {
		count          => 3,
		settings       => {},
		node_settings  => {},
		conf           => '',
		secret         => 1,
		streaming      => 0,
		install_paths  => [],
		wal_segment_mb => $ENV{PG_LEADER_WAL_SEGMENT_MB} // 16,
		failover       => 0,
		fixed_list     => 1,
		steady         => 0,
		number         => $clusters++,
		nodes          => [],
		udp_ports      => [],
		roles          => [],
		sessions       => [],
		running        => {},
	}, $class;
	$self->{count} = delete $params{nodes} if defined $params{nodes};
	foreach my $name (keys %params)
	{
		die "no such parameter: $name" unless exists $self->{$name};
		$self->{$name} = $params{$name};
	}

	$self->{is_new}    = $self->{fixed_list};
	$self->{udp_ports} = [ map { _free_udp_port() } $self->ids ];
	$self->_make_node($_) foreach $self->ids;
	return $self;
}

sub _make_node
{
	my ($self, $id) = @_;

	my $install_path = $self->{install_paths}[$id];
	my $node         = $self->{nodes}[$id]
	  // PostgreSQL::Test::Cluster->new("cluster$self->{number}_node$id",
		defined $install_path ? (install_path => $install_path) : ());
	my $template = $self->_template;

	mkdir $node->backup_dir;
	mkdir $node->archive_dir;
	system_or_bail('cp', '-a', $template, $node->data_dir);
	$node->append_conf('postgresql.conf',
		sprintf "port = %d\nunix_socket_directories = '%s'",
		$node->port, $node->host);

	push @nodes, $node;
	$self->{nodes}[$id] = $node;
	$self->configure($id);
	return;
}

# The data directory that nodes are copied from.  The first test that needs it runs
# initdb, for all tests of the run.
sub _template
{
	my ($self) = @_;
	my $name   = "template_$self->{streaming}_$self->{wal_segment_mb}";
	my $path   = "$PostgreSQL::Test::Utils::tmp_check/$name";

	open my $lock, '>>', "$path.lock"
	  or die "could not open \"$path.lock\": $!";
	flock $lock, LOCK_EX or die "could not lock \"$path.lock\": $!";
	if (!-d $path)
	{
		my $node = PostgreSQL::Test::Cluster->new($name);

		$self->initdb($node, allows_streaming => $self->{streaming});
		rename $node->data_dir, $path or die "could not create \"$path\": $!";
	}
	close $lock;
	return $path;
}

=item $cluster->initdb($node, %params)

Initializes a PostgreSQL::Test::Cluster with this cluster's size of WAL segments.

=cut

sub initdb
{
	my ($self, $node, %params) = @_;

	$node->init(%params, extra => ["--wal-segsize=$self->{wal_segment_mb}"]);

	# PostgreSQL::Test shortens it, which would hide a standby that waits it out.
	_remove_setting($node, 'wal_retrieve_retry_interval');
	return;
}

# By a rename, as the server may read the file at any time.
sub _remove_setting
{
	my ($node, $name) = @_;
	my $path = $node->data_dir . '/postgresql.conf';

	append_to_file("$path.new",
		slurp_file($path) =~ s/^\Q$name\E = .*\n//mgr);
	rename "$path.new", $path or die "could not replace \"$path\": $!";
	return;
}

# As the manual says, initial_state is removed once there is a leader.
sub _end_bootstrap
{
	my ($self) = @_;

	return unless delete $self->{is_new};
	_remove_setting($_, 'pg_leader.initial_state')
	  foreach @{ $self->{nodes} };
	return;
}

=item $cluster->configure($id)

Appends the configuration of node $id to its postgresql.conf.  For data
directories that a test has made itself, and put into place by adopt().

=cut

sub configure
{
	my ($self, $id) = @_;
	my %settings = $self->_settings($id);

	my @lines = (
		defined $settings{node_id}
		? "shared_preload_libraries = 'pg_leader'"
		: (),
		'restart_after_crash = on',
		'log_statement = none',
		map { "pg_leader.$_ = '$settings{$_}'" } sort keys %settings);
	$self->{nodes}[$id]
	  ->append_conf('postgresql.conf', join "\n", @lines, $self->{conf});
	return;
}

sub _settings
{
	my ($self, $id) = @_;

	return (
		%default_settings,
		$self->{steady} ? %steady_settings : (),
		$self->_identity($id),
		%{ $self->{settings} },
		%{ $self->{node_settings}{$id} // {} });
}

# The settings that make a server this node of this cluster.
sub _identity
{
	my ($self, $id) = @_;
	my %settings = (node_id => $id);

	if ($self->{fixed_list} && !$self->{added}{$id})
	{
		$settings{cluster}       = $self->membership;
		$settings{initial_state} = 'new' if $self->{is_new};
	}
	else
	{
		$settings{port}             = $self->udp_port($id);
		$settings{listen_addresses} = '127.0.0.1';
	}
	if ($self->{secret})
	{
		$settings{secret_file} = $self->{node_settings}{$id}{secret_file}
		  // $self->{settings}{secret_file}
		  // $self->{nodes}[$id]->basedir . '/secret';
		$self->write_secret($settings{secret_file}, $secret);
	}
	return %settings;
}

=item $cluster->separate_databases

Gives each node a system identifier of its own, as initdb does: by default all
are copies of one data directory, that is, servers of one database.  Only before
the first start.

=cut

sub separate_databases
{
	my ($self) = @_;

	foreach my $id (grep { $_ > 0 } $self->ids)
	{
		my $data    = $self->{nodes}[$id]->data_dir;
		my $control = slurp_file("$data/global/pg_control");
		my $old     = unpack 'Q', $control;
		my $new     = pack 'Q', $old + $id;

		# The CRC-32C follows what it is of.
		my $length = 0;
		my $crc    = 0xFFFFFFFF;
		until ($length > 0
			  && pack('L', $crc ^ 0xFFFFFFFF) eq substr($control, $length, 4))
		{
			die 'pg_control has no checksum' if $length >= 512;
			$crc = _crc32c($crc, substr $control, $length++, 1);
		}
		substr $control, 0, 8, $new;
		$crc = _crc32c(0xFFFFFFFF, substr $control, 0, $length);
		substr $control, $length, 4, pack 'L', $crc ^ 0xFFFFFFFF;
		_overwrite("$data/global/pg_control", 0, $control);

		# The header of each segment's first page
		_overwrite($_, 24, $new) foreach glob "$data/pg_wal/" . '?' x 24;
	}
	return;
}

sub _crc32c
{
	my ($crc, $bytes) = @_;

	foreach my $byte (unpack 'C*', $bytes)
	{
		$crc ^= $byte;
		$crc = $crc >> 1 ^ ($crc & 1 ? 0x82F63B78 : 0) foreach 1 .. 8;
	}
	return $crc;
}

sub _overwrite
{
	my ($path, $offset, $bytes) = @_;

	open my $file, '+<:raw', $path or die "could not open $path: $!";
	seek $file, $offset, 0 or die "could not seek in $path: $!";
	print {$file} $bytes;
	close $file or die "could not write $path: $!";
	return;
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

=item $cluster->write_secret($path, $secret)

Writes a file that only its owner can read.

=cut

sub write_secret
{
	my ($self, $path, $text) = @_;

	open my $file, '>', $path or die "could not write \"$path\": $!";
	chmod 0600, $file or die "could not protect \"$path\": $!";
	print $file "$text\n";
	close $file or die "could not write \"$path\": $!";
	return;
}

# A port that is free for TCP (PostgreSQL reserves that for this test) and UDP.
sub _free_udp_port
{
	while (1)
	{
		my $port = PostgreSQL::Test::Cluster::get_free_port();
		return $port
		  if defined IO::Socket::INET->new(
			Proto     => 'udp',
			LocalAddr => '127.0.0.1',
			LocalPort => $port);
	}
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
	my @ids = grep { !$self->{removed}{$_} } 0 .. $self->{count} - 1;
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
	return $self->{addresses}[$id] // '127.0.0.1:' . $self->udp_port($id);
}

sub membership
{
	my ($self) = @_;
	return join ', ', map { "127.0.0.1:$_" } @{ $self->{udp_ports} };
}

sub state_directory
{
	my ($self, $id) = @_;
	return $self->{nodes}[$id]->data_dir . '/pg_leader';
}

sub node_directory
{
	my ($self, $id) = @_;
	return $self->{nodes}[$id]->data_dir . '.pg_leader';
}

=back

=head1 STARTING AND STOPPING

=over

=item $cluster->start(@ids), $cluster->start_all

Starts nodes, and creates the extension in those that can write.

=cut

sub start
{
	my ($self, @ids) = @_;

	foreach my $id (@ids)
	{
		$self->{nodes}[$id]->start;
		$self->{running}{$id} = 1;
		$self->ask($id, 'CREATE EXTENSION IF NOT EXISTS pg_leader')
		  if $self->value($id, 'SELECT pg_is_in_recovery()') eq 'f';
	}
	return;
}

sub start_all
{
	my ($self) = @_;
	$self->start(grep { !$self->{running}{$_} } $self->ids);
	return;
}

=item $cluster->bootstrap

Starts all nodes, and returns the cluster once all are members.  From then on a node
without a state file is not taken for a new one.

=cut

sub bootstrap
{
	my ($self) = @_;

	$self->start_all;
	$self->wait_for_leader;
	foreach my $id ($self->ids)
	{
		$self->wait_for(sub { $self->state_of($id)->{standing} eq 'member' },
			"node $id to be a member");
	}
	return $self;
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
	my $session = PgLeaderSession->new(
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

=item $cluster->status($id)

The row of pg_leader_status as a hash.

=item $cluster->peers($id)

The rows of pg_leader_peers as hashes, in a list by node id.

=item $cluster->disk_pid($id)

Process id of the ticker's child that keeps the state file.

=cut

sub disk_pid
{
	my ($self, $id) = @_;
	my $ticker   = $self->status($id)->{ticker_pid};
	my %children = PgLeader::Process::children($ticker);
	my ($pid) =
	  grep { PgLeader::Process::title($_) =~ /pg_leader disk/ }
	  keys %children;

	return $pid;
}

=item $cluster->counters($id)

What pg_stat_leader says, as a hash, and for each reason for which datagrams
are dropped, C<dropped_tag> for example.  NULL is 0.

=back

These three die if the node does not answer.  In a wait_for() that goes over a
restart use try_status(), which returns undef then.

=cut

sub records
{
	my ($self, $id, $sql) = @_;

	my $records = $self->session($id)->records($sql);
	die "node $id, $sql: " . $self->session($id)->error
	  unless defined $records;
	return $records;
}

sub status
{
	my ($self, $id) = @_;
	return $self->records($id, 'SELECT * FROM pg_leader_status')->[0];
}

sub try_status
{
	my ($self, $id) = @_;

	my $records =
	  $self->session($id)->records('SELECT * FROM pg_leader_status');
	return defined $records ? $records->[0] : undef;
}

sub peers
{
	my ($self, $id) = @_;

	my @peers;
	$peers[ $_->{node_id} ] = $_
	  foreach @{ $self->records($id, 'SELECT * FROM pg_leader_peers') };
	return \@peers;
}

sub counters
{
	my ($self, $id) = @_;

	my $counters = $self->records($id, 'SELECT * FROM pg_stat_leader')->[0];
	foreach my $row (
		@{
			$self->ask($id,
				'SELECT reason, dropped FROM pg_stat_leader_drops')
		})
	{
		my ($reason, $dropped) = @$row;
		$counters->{ 'dropped_' . ($reason =~ tr/ /_/r) } = $dropped;
	}
	return { map { $_ => $counters->{$_} // 0 } keys %$counters };
}

=head1 WAITING

=over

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

=item $cluster->wait_for_leader(%params)

Waits until all nodes agree on a leader which says so itself; returns its id
and term.  The first time, it removes pg_leader.initial_state from all nodes.

=over

=item among => [ 0, 2 ]

the nodes that have to agree; unless given, all members that run

=item above => 7

the term has to be a higher one

=item not => 1

another one has to lead

=back

=cut

sub wait_for_leader
{
	my ($self, %params) = @_;
	my @among =
	  @{ $params{among} // [ grep { $self->{running}{$_} } $self->ids ] };
	my $above = $params{above} // 0;

	my $what = "nodes @among to agree on a leader";
	$what .= " above term $above"       if $above;
	$what .= " other than $params{not}" if defined $params{not};

	my $found = $self->wait_for(
		sub {
			my $agreed = $self->_agreed_leader(@among);
			return
				 $agreed
			  && $agreed->[1] > $above
			  && !(defined $params{not} && $agreed->[0] == $params{not})
			  ? $agreed
			  : undef;
		},
		$what);
	$self->_end_bootstrap;
	return @$found;
}

# Leader and term, or undef.
sub _agreed_leader
{
	my ($self, @among) = @_;
	my ($leader, $term, $claimed);

	foreach my $id (@among)
	{
		my $rows =
		  $self->session($id)
		  ->query('SELECT pg_leader_leader_id(), pg_leader_term(),'
			  . ' pg_leader_fencing_token()');
		return undef unless defined $rows && defined $rows->[0][0];

		my ($its_leader, $its_term, $token) = @{ $rows->[0] };
		$leader //= $its_leader;
		$term   //= $its_term;
		return undef      if $its_leader != $leader || $its_term != $term;
		$claimed = $token if $its_leader == $id;
	}
	return defined $claimed && $claimed == $term ? [ $leader, $term ] : undef;
}

=item $cluster->wait_for_no_leader(@ids)

Waits until none of these nodes knows of a leader, or leads.

=cut

sub wait_for_no_leader
{
	my ($self, @ids) = @_;

	$self->wait_for(
		sub {
			foreach my $id (@ids)
			{
				my $row =
				  $self->ask($id,
					'SELECT pg_leader_leader_id(), pg_leader_is_leader()')
				  ->[0];
				return 0 if defined $row->[0] || $row->[1] eq 't';
			}
			return 1;
		},
		"nodes @ids to have no leader");
	return;
}

=item $cluster->note_of($id)

The note of that node's pg_leader_status: empty if there is none, C<down> if the node does
not answer.

=item $cluster->wait_for_note($id, $pattern)

Waits until the node answers with a note that matches, and returns it.

=item $cluster->note_ok($id, $pattern, $name)

The same, as a test.

=cut

sub note_of
{
	my ($self, $id) = @_;
	return ($self->try_status($id) // return 'down')->{note} // '';
}

sub wait_for_note
{
	my ($self, $id, $pattern) = @_;

	return $self->wait_for(
		sub {
			my $note = ($self->try_status($id) // return)->{note} // '';
			return $note =~ $pattern ? [$note] : undef;
		},
		"the note of node $id to match $pattern")->[0];
}

sub note_ok
{
	my ($self, $id, $pattern, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	return like($self->wait_for_note($id, $pattern),
		$pattern, $name // "the note of node $id matches $pattern");
}

=item $cluster->wait_for_heartbeats($id, $count)

Waits until node $id has received so many datagrams more: for what must not
happen while time goes by.

=back

=cut

sub wait_for_heartbeats
{
	my ($self, $id, $count) = @_;

	my $start = $self->datagrams($id);
	$self->wait_for(
		sub { $self->datagrams($id) >= $start + $count },
		"node $id to receive $count datagrams");
	return;
}

sub datagrams
{
	my ($self, $id) = @_;
	return $self->value($id, 'SELECT datagrams_received FROM pg_stat_leader');
}

=head1 A STORED MEMBERSHIP

=over

=item $cluster->store

Has the membership of a fixed list stored, and returns the leader.

=cut

sub store
{
	my ($self) = @_;

	# This removes pg_leader.initial_state.
	$self->wait_for_leader;
	$self->reload($_) foreach $self->running;
	$self->wait_for(
		sub {
			my $leader = $self->leader;
			return 1
			  if defined $self->session($leader)
			  ->query('SELECT pg_leader_store_membership()');

			# The leader hears of a reload with the next acknowledgement.
			die $self->session($leader)->error
			  if $self->session($leader)->error !~
			  /initial_state|is not the leader|is not known/;
			return 0;
		},
		'the membership to be stored');
	return $self->wait_for_roles;
}

=item $cluster->add(role => 'voter', start => 1, settings => {})

Adds a node, makes its server, calls set_up() unless C<start> is 0, and returns its ID.
It need not have its role by then.

=cut

sub add
{
	my ($self, %params) = @_;
	my $role = $params{role} // 'voter';
	my $port = _free_udp_port();

	$self->change("SELECT pg_leader_add_node('127.0.0.1:$port', '$role')",
		qr/has that address/);
	my $id = $self->value($self->leader,
		"SELECT node_id FROM pg_leader_nodes WHERE address = '127.0.0.1:$port'"
	);

	$self->{udp_ports}[$id] = $port;
	$self->make_server($id, role => $role, settings => $params{settings});
	$self->set_up($id) if $params{start} // 1;
	return $id;
}

=item $cluster->set_up($id)

Starts a server that make_server() has made for the first time.

=cut

sub set_up
{
	my ($self, $id) = @_;

	$self->start($id);
	return;
}

=item $cluster->make_server($id, role => 'voter', settings => {})

Makes a server without state for that ID, in place of one that is down, if there is
one.  The cluster is not told.

=cut

sub make_server
{
	my ($self, $id, %params) = @_;

	die "node $id runs" if $self->{running}{$id};
	$self->{udp_ports}[$id] //= _free_udp_port();
	$self->{node_settings}{$id} =
	  { %{ $self->{node_settings}{$id} // {} },
		%{ $params{settings} // {} } };
	$self->{count}      = $id + 1 if $id >= $self->{count};
	$self->{roles}[$id] = $params{role};
	$self->{added}{$id} = 1;
	delete $self->{removed}{$id};

	if (defined(my $node = $self->node($id)))
	{
		system_or_bail('rm', '-rf', $node->data_dir,
			$self->node_directory($id));
	}
	$self->_make_node($id);
	return;
}

=item $cluster->remove($id)

Removes a node, after a switchover if it leads.  Its server is left as it is.

=cut

sub remove
{
	my ($self, $id) = @_;

	$self->switch_away_from($id);
	$self->change("SELECT pg_leader_remove_node($id)", qr/no such node/);
	$self->{removed}{$id} = 1;
	return;
}

=item $cluster->switch_away_from($id)

Returns the leader, once that is another node.

=cut

sub switch_away_from
{
	my ($self, $id) = @_;

	$self->wait_for(
		sub {
			return 1 if $self->leader != $id;
			my $rows = $self->session($id)
			  ->query('SELECT node_id FROM pg_leader_peers WHERE rank = 0');
			$self->session($id)
			  ->query("SELECT pg_leader_transfer($rows->[0][0])")
			  if defined $rows && @$rows;
			return 0;
		},
		"a leader other than node $id");
	return $self->leader;
}

=item $cluster->change($sql, $done)

Runs a statement on whichever node leads.  If an election comes between, it is run
again, and an error that matches C<$done> then means that it had taken effect.  If
it is refused for concerning the leader, a switchover is made.

=cut

sub change
{
	my ($self, $sql, $done) = @_;
	my $may_be_done = 0;

	$self->wait_for(
		sub {
			my $leader  = $self->leader;
			my $session = $self->session($leader);

			return 1 if defined $session->query($sql);
			return 1
			  if $may_be_done && defined $done && $session->error =~ $done;
			return 0
			  if $session->error =~
			  /is not the leader|Too few of the remaining/;
			if ($session->error =~ /The node is the leader/)
			{
				$self->switch_away_from($leader);
				return 0;
			}
			die "$sql: " . $session->error
			  if ($session->sqlstate // '') !~ /^(40003|57P0.|08...|)$/;
			$may_be_done = 1;
			return 0;
		},
		"a leader to run $sql");
	return;
}

=item $cluster->leader

Waits until a running node holds the lease, and returns it.

=item $cluster->nodes($id)

The rows of that node's pg_leader_nodes, as a hash by node ID.

=cut

sub leader
{
	my ($self) = @_;

	return $self->wait_for(
		sub {
			foreach my $id ($self->running)
			{
				my $rows =
				  $self->session($id)->query('SELECT pg_leader_is_leader()');
				return [$id] if defined $rows && $rows->[0][0] eq 't';
			}
			return;
		},
		'a leader')->[0];
}

sub nodes
{
	my ($self, $id) = @_;

	return { map { $_->{node_id} => $_ }
		  @{ $self->records($id, 'SELECT * FROM pg_leader_nodes') } };
}

=item $cluster->wait_for_roles($id => 'role', ...)

Waits until these nodes have these roles, all others their wanted ones, and all running
members know that.  Returns the leader.

=back

=cut

sub wait_for_roles
{
	my ($self, %roles) = @_;

	return $self->wait_for(
		sub {
			my $leader = $self->leader;
			return $self->_have_roles($leader, \%roles) ? [$leader] : undef;
		},
		join(' ', 'the roles', map { "$_=$roles{$_}" } sort keys %roles)
	)->[0];
}

sub _have_roles
{
	my ($self, $leader, $roles) = @_;
	my $rows =
	  $self->session($leader)->records('SELECT * FROM pg_leader_nodes')
	  // return 0;
	my ($own) = grep { $_->{is_self} eq 't' } @$rows;

	foreach my $row (@$rows)
	{
		my $id = $row->{node_id};

		return 0 if $row->{role} ne ($roles->{$id} // $row->{wanted_role});
		next     if !$self->{running}{$id};
		my $status = $self->try_status($id) // return 0;
		return 0
		  if ($status->{node_role} // '') ne $row->{role}
		  || $status->{membership_version} != $own->{membership_version};
	}
	return 1;
}

=head1 LOOKING CLOSER

=over

=item $cluster->log_of($id, $from)

The server log of a node, from an offset on if one is given; empty if there
is none.

=item $cluster->count_in_log($id, $pattern, $from)

How often it matches there.

=item $cluster->log_size($id)

The log's size as of now, for use as such an offset.

=cut

sub log_of
{
	my ($self, $id, $from) = @_;
	my $file = $self->{nodes}[$id]->logfile;

	return -e $file ? slurp_file($file, $from // 0) : '';
}

sub count_in_log
{
	my ($self, $id, $pattern, $from) = @_;
	return scalar(() = $self->log_of($id, $from) =~ /$pattern/g);
}

sub log_size
{
	my ($self, $id) = @_;
	return -s $self->{nodes}[$id]->logfile // 0;
}

=item $cluster->wait_for_log($id, $pattern, $from)

Waits until the log of a node, from an offset on, matches.

=cut

sub wait_for_log
{
	my ($self, $id, $pattern, $from) = @_;

	return $self->wait_for(
		sub { $self->log_of($id, $from) =~ $pattern },
		"the log of node $id to match $pattern");
}

=item $cluster->processes($id)

Titles of all processes of a node's server, by process id.

=cut

sub processes
{
	my ($self, $id) = @_;

	my %titles = map { $_ => PgLeader::Process::title($_) }
	  PgLeader::Process::in_directory($self->{nodes}[$id]->data_dir);

	# For a moment, a child of the failover worker has its parent's title.
	my @workers = grep { $titles{$_} =~ /pg_leader failover/ } keys %titles;
	if (@workers > 1)
	{
		my %children = map { PgLeader::Process::children($_) } @workers;
		delete @titles{ grep { exists $children{$_} } @workers };
	}
	return %titles;
}

=item $cluster->starts($id)

How often the node's server has started.  This counts restarts in place, which
keep the process ID.

=item $cluster->wait_for_restart($id, $starts)

Waits until it has started more often than that, and answers.

=cut

sub starts
{
	my ($self, $id) = @_;
	return $self->count_in_log($id, qr/LOG:  starting PostgreSQL /);
}

sub wait_for_restart
{
	my ($self, $id, $starts) = @_;

	$self->wait_for(
		sub {
			$self->starts($id) > $starts
			  && defined $self->session($id)->query('SELECT 1');
		},
		"node $id to restart");
	return;
}

=item $cluster->start_sampler(@ids)

Begins to watch nodes, all unless some are named, for two leaders at a time.
While it runs, it keeps a smart shutdown from completing.

=item $cluster->stop_sampler

Ends that, and returns the samples.  Both are for PgLeaderSampler.

=cut

sub start_sampler
{
	my ($self, @ids) = @_;
	@ids = $self->ids unless @ids;

	$self->{sampler} = PgLeaderSampler->start(
		$PostgreSQL::Test::Utils::log_path,
		map {
			{
				node => $_,
				host => $self->{nodes}[$_]->host,
				port => $self->{nodes}[$_]->port
			}
		} @ids);
	return $self->{sampler};
}

sub stop_sampler
{
	my ($self) = @_;
	return (delete $self->{sampler})->stop;
}

=item $cluster->check_samples($name)

Ends the sampler too, and makes two tests of what it saw: that there was a
leader at all, and never two.

=cut

sub check_samples
{
	my ($self, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	my @samples    = $self->stop_sampler;
	my @violations = PgLeaderSampler::violations(@samples);
	my @leaders    = PgLeaderSampler::leaders(@samples);
	note "$name:\n", map { "  $_\n" } @leaders;
	ok(@leaders > 0, "$name: a leader was seen");
	is(join("\n", @violations), '', "$name: never two at a time");
	return @samples;
}

=item $cluster->state_of($id), $cluster->state_slots($id)

A node's durable state as it is on disk, whether the node runs or not: the
record that counts, or all slots; see PgLeader::StateFile.

=cut

sub state_of
{
	my ($self, $id) = @_;
	return PgLeader::StateFile::newest(
		$self->state_directory($id) . '/state');
}

sub state_slots
{
	my ($self, $id) = @_;
	return PgLeader::StateFile::slots($self->state_directory($id) . '/state');
}

=item $cluster->wait_for_both_slots($id)

Waits until the second copy of the state, which is written later, is up to date.

=cut

sub wait_for_both_slots
{
	my ($self, $id) = @_;

	$self->wait_for(
		sub {
			my ($one, $two) =
			  map { $_->{record}{generation} } $self->state_slots($id);
			return defined $one && defined $two && $one == $two;
		},
		"both slots of node $id to hold the same record");
	return;
}

=item $cluster->dump_all($title)

Writes all there is to know about each node to the test's output.

=back

=cut

sub dump_all
{
	my ($self, $title) = @_;

	diag $title;
	foreach my $id ($self->ids)
	{
		diag "--- node $id" . ($self->{running}{$id} ? '' : ', not started');
		if ($self->{running}{$id})
		{
			$self->_dump_view($id, 'SELECT * FROM pg_leader_status');
			$self->_dump_view($id,
				'SELECT * FROM pg_leader_peers ORDER BY node_id');
			$self->_dump_view($id, 'SELECT * FROM pg_stat_leader');
			$self->_dump_view($id,
				'SELECT * FROM pg_stat_leader_drops WHERE dropped > 0');
			$self->_dump_view($id, 'SELECT * FROM pg_leader_history');
		}
		my @log = split /\n/, $self->log_of($id);
		splice @log, 0, -40 if @log > 40;
		diag join "\n", 'log:', @log;
	}
	return;
}

sub _dump_view
{
	my ($self, $id, $sql) = @_;
	my $session = $self->session($id);

	my $records = $session->records($sql);
	if (!defined $records)
	{
		diag 'no answer: ' . $session->error;
		return;
	}
	foreach my $record (@$records)
	{
		diag join ' ',
		  map { "$_=" . ($record->{$_} // 'null') } @{ $session->{columns} };
	}
	return;
}

1;
