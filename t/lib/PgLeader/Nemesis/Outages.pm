
=head1 NAME

PgLeader::Nemesis::Outages - faults that a cluster has to overcome while they last

=head1 SYNOPSIS

  my $outages = PgLeader::Nemesis::Outages->new($nemesis, $database, $hosts, $chronicle);
  $database->start_database;
  $outages->include_settings;

  my $case = { primary => 0, standbys => [ 2, 1 ], part => 0.3 };
  my $is_made = $outages->make('disk hangs', $case);
  $outages->undo;

=head1 DESCRIPTION

These are the faults of L<PgLeader::Nemesis> that could keep a cluster with a healthy
majority down, or without redundancy.  Each begins in a whole cluster, and stays in
force until clients commit again and the node that it concerns has rejoined.  If that
does not happen in time, it is reported to the nemesis.

A case names the primary, the other voters in any order, and a number from 0 to 1 that
decides the rest.

=cut

package PgLeader::Nemesis::Outages;

use strict;
use warnings;

use IPC::Run;
use POSIX qw(mkfifo);
use PgLeader::Chronicle;
use PgLeader::Process;
use PgLeaderSession;
use PostgreSQL::Test::Utils;

# Seconds.  The first two exceed the limits of script/dev/test/check_liveness.pl.
use constant {
	WRITE_PATIENCE  => 45,
	REJOIN_PATIENCE => 150,
	SETUP_PATIENCE  => 30
};

# "needs" is "hosts", a "slow network" between them, or a "witness".  Two voters and a
# witness do not survive a fault that "loses_two" nodes with data.
my %faults = (
	'disk hangs'           => { make => \&_hang_disk },
	'smart shutdown'       => { make => \&_shut_down_smartly },
	'no connections'       => { make => \&_refuse_connections },
	'restart in a TCP cut' => { make => \&_restart_in_cut, needs => 'hosts' },
	'bulk load'            => { make => \&_load, needs => 'slow network' },
	'foreign files'        => { make => \&_leave_foreign_files },
	'history files missing' =>
	  { make => \&_lose_history_files, loses_two => 1 },
	'lock on standbys'  => { make => \&_hold_locks },
	'query on standbys' => { make => \&_run_long_queries },
	'recovery settings' => { make => \&_leave_recovery_settings },
	'cold start'        => { make => \&_start_cold },
	'only voter lost'   => { make => \&_lose_only_voter, needs => 'witness' },
	'source of rewind lost'  => _in_rejoin('rewinding', 'returns'),
	'source of clone lost'   => _in_rejoin('cloning',   'returns'),
	'primary lost in rewind' => _in_rejoin('rewinding', 'stays dead'),
	'primary lost in clone'  => _in_rejoin('cloning',   'stays dead'));

my $rejoins = qr/^(rewinding|cloning)$/;

=head1 METHODS

=over

=item PgLeader::Nemesis::Outages->new($nemesis, $database, $hosts, $chronicle)

Configures the nodes of a L<PgLeader::Cluster>, which must not run yet.  $hosts can be
undef.

=cut

sub new
{
	my ($class, $nemesis, $database, $hosts, $chronicle) = @_;
	my $self = bless {
		nemesis   => $nemesis,
		database  => $database,
		hosts     => $hosts,
		chronicle => $chronicle,
		settings  => PostgreSQL::Test::Utils::tempdir() . '/leftover.conf',
		undo      => [],
	}, $class;

	# Longer than a failover may take.  Without a limit, replay can wait for ever for the
	# snapshot of a session that waits for one of replay's locks.
	$database->node($_)
	  ->append_conf('postgresql.conf', 'max_standby_streaming_delay = 60s')
	  foreach $database->ids;
	append_to_file($self->{settings}, '');
	$self->{has}{witness}        = $database->witnesses;
	$self->{has}{hosts}          = defined $hosts;
	$self->{has}{'slow network'} = $hosts && $self->_slow_down(0, 8);
	$self->undo;
	return $self;
}

=item $outages->include_settings

Once the nodes are set up, lets them read the file in which faults leave settings.

=cut

sub include_settings
{
	my ($self) = @_;
	my $database = $self->{database};

	$database->node($_)
	  ->append_conf('postgresql.conf', "include '$self->{settings}'")
	  foreach $database->servers;
	return;
}

=item $outages->set_by_reload(@lines)

Replaces the content of that file, and reloads all nodes.

=cut

sub set_by_reload
{
	my ($self, @lines) = @_;
	my $database = $self->{database};

	append_to_file("$self->{settings}.new", join '', map { "$_\n" } @lines);
	rename "$self->{settings}.new", $self->{settings}
	  or die "could not replace \"$self->{settings}\": $!";
	$database->session($_)->query('SELECT pg_reload_conf()')
	  foreach $database->ids;
	return;
}

=item $outages->faults

The names of the faults that are possible here.

=item $outages->impossible_faults

The others.

=item $outages->make($fault, $case)

Returns when the cluster has overcome the fault, or has had its time.  Returns false if
the fault did not come about.

=item $outages->undo

Takes back what make() has left in force, but starts no server.

=back

=cut

sub faults
{
	my ($self) = @_;
	my %is_impossible = map { $_ => 1 } $self->impossible_faults;

	return grep { !$is_impossible{$_} } sort keys %faults;
}

sub impossible_faults
{
	my ($self) = @_;
	return grep {
			 $faults{$_}{needs} && !$self->{has}{ $faults{$_}{needs} }
		  || $faults{$_}{loses_two} && $self->{database}->witnesses
	} sort keys %faults;
}

sub make
{
	my ($self, $fault, $case) = @_;

	$case->{began} = PgLeader::Chronicle::now();
	return scalar $faults{$fault}{make}->($self, $case);
}

sub undo
{
	my ($self) = @_;

	(pop @{ $self->{undo} })->() while @{ $self->{undo} };
	return;
}

#
# Steps that several faults share
#

sub _at_undo
{
	my ($self, $step) = @_;

	push @{ $self->{undo} }, $step;
	return;
}

sub _tell
{
	my ($self, $words) = @_;

	$self->{nemesis}->announce($words);
	return;
}

sub _pause
{
	my ($seconds) = @_;

	select undef, undef, undef, $seconds;
	return;
}

# Several choices from the case's one number: each takes another of its digits.
sub _digit
{
	my ($case, $place) = @_;
	return $case->{part} * 10**$place % 10;
}

# A session that stays open until the fault ends.
sub _open_session
{
	my ($self, $id) = @_;
	my $node    = $self->{database}->node($id);
	my $session = PgLeaderSession->new(
		host    => $node->host,
		port    => $node->port,
		timeout => SETUP_PATIENCE);

	$self->_at_undo(sub { $session->close });
	$session->query('SELECT');
	return $session;
}

# A fault of sick_host.c.
sub _sicken
{
	my ($self, $id, $fault) = @_;

	$self->{database}->begin_fault($id, $fault);
	$self->{nemesis}->sync($id);
	$self->_at_undo(
		sub {
			$self->{database}->end_fault($id, $fault);
			$self->{nemesis}->sync($id);
		});
	return;
}

# Limits what the node receives, in megabits per second.
sub _slow_down
{
	my ($self, $id, $rate) = @_;

	system_log(
		qw(tc qdisc add dev),                      "link$id",
		qw(root tbf burst 64kb latency 30ms rate), "${rate}mbit") == 0
	  or return 0;
	$self->{is_slow}{$id} = 1;
	$self->_at_undo(sub { $self->_speed_up($id) });
	return 1;
}

sub _speed_up
{
	my ($self, $id) = @_;

	system_or_bail(qw(tc qdisc delete dev), "link$id", 'root')
	  if delete $self->{is_slow}{$id};
	return;
}

sub _bytes_sent_to
{
	my ($id) = @_;
	return (slurp_file('/proc/self/net/dev') =~
		  /^ *link$id:(?: *\d+\b){8} +(\d+)/m)[0];
}

sub _wait_for_state
{
	my ($self, $seconds, $id, $pattern) = @_;

	return PgLeader::Process::within($seconds,
		sub { $self->{chronicle}->state_of($id) =~ $pattern });
}

# Returns the node other than $former that commits; if none does, that is a finding,
# unless $former was the only voter when its fault began.
sub _expect_writes
{
	my ($self, $former, $seconds) = @_;

	if (defined $former && $self->{database}->is_only_voter($former))
	{
		$self->_tell("node $former is the only voter");
		return undef;
	}

	my $writer =
	  $self->{chronicle}
	  ->wait_for_commit($seconds //= WRITE_PATIENCE, $former);

	if (defined $writer)
	{
		$self->_tell("node $writer commits");
		return $writer;
	}
	$self->{nemesis}->report('no '
		  . (defined $former ? "node but $former" : 'node')
		  . " has committed for $seconds s");
	return undef;
}

sub _expect_rejoin
{
	my ($self, $id) = @_;

	return 1
	  if $self->_wait_for_state(REJOIN_PATIENCE, $id,
		qr/^(streaming|primary|witness)$/);
	$self->{nemesis}
	  ->report("node $id has not rejoined in " . REJOIN_PATIENCE . ' s');
	return 0;
}

sub _transfer
{
	my ($self, $primary, $successor) = @_;
	my $node_id = $self->{database}->node_id($successor);

	$self->{database}->session($primary)
	  ->query("SELECT pg_leader_transfer($node_id)");
	return;
}

sub _fail_over
{
	my ($self, $case) = @_;

	$self->{nemesis}->switch_off($case->{primary});
	$self->_expect_writes($case->{primary});
	return 1;
}

# The primary is lost with WAL that nobody else has.  True if another one commits.
sub _let_diverge
{
	my ($self, $case) = @_;

	$self->_tell($self->{nemesis}->commit_alone($case->{primary}, 0.5));
	return defined $self->_expect_writes($case->{primary});
}

#
# A primary that cannot serve
#

sub _hang_disk
{
	my ($self, $case) = @_;
	my $fault = _digit($case, 1) < 5 ? 'disk_hangs' : 'wal_hangs';

	$self->{nemesis}->set_away($case->{primary}, 'sick');
	$self->_sicken($case->{primary}, $fault);
	$self->_tell("node $case->{primary}: $fault");
	$self->_expect_writes($case->{primary});
	return 1;
}

# Clients that stay connected would not notice that nobody else gets in.
sub _shut_out_clients
{
	my ($self, $case, $what, $begin) = @_;
	my $session = $self->_open_session($case->{primary});

	$self->{nemesis}->set_away($case->{primary}, 'sick');
	$begin->();
	$self->_tell("node $case->{primary}: $what");
	$session->query('SELECT pg_terminate_backend(pid) FROM pg_stat_activity'
		  . q{ WHERE backend_type = 'client backend' AND client_addr IS NOT NULL}
	);
	$self->_expect_writes($case->{primary});
	return 1;
}

sub _shut_down_smartly
{
	my ($self, $case) = @_;

	return $self->_shut_out_clients(
		$case,
		'smart shutdown with an idle session',
		sub { $self->{nemesis}->request_stop($case->{primary}, 'TERM') });
}

sub _refuse_connections
{
	my ($self, $case) = @_;
	my $id = $case->{primary};

	return $self->_shut_out_clients(
		$case,
		'the postmaster hangs',
		sub { kill 'STOP', $self->{database}->node($id)->{_pid} }
	) if _digit($case, 1) < 5;

	# PostgreSQL exits if it cannot fork its startup process.
	$self->{nemesis}->allow_end($id);
	return $self->_shut_out_clients(
		$case,
		'the postmaster cannot fork',
		sub { $self->_sicken($id, 'fork_fails') });
}

# The restarts follow each other within stall_timeout.
sub _restart_in_cut
{
	my ($self,    $case) = @_;
	my ($primary, $id)   = ($case->{primary}, $case->{standbys}[0]);
	my $pause = 3 + 4 * $case->{part};

	foreach my $standby (@{ $case->{standbys} })
	{
		$self->{nemesis}->cut($primary, $standby, 'tcp');
		$self->{nemesis}->cut($standby, $primary, 'tcp');
	}
	$self->_tell("no tcp between node $primary and the others");
	foreach (1 .. 6)
	{
		last if $self->_wait_for_state($pause, $primary, qr/^(?!primary$)/);

		my %processes = $self->{database}->processes($id);
		kill 'KILL',
		  grep { $processes{$_} =~ /checkpointer/ } keys %processes;
		$self->_tell("node $id: checkpointer killed");
		$pause = 8;
		last if $self->{database}->is_only_voter($primary);
	}

	# With a witness, the primary may go on without its standby.
	$self->_expect_writes($self->{database}->witnesses ? undef : $primary);
	return 1;
}

# The standby returns after the primary is lost, or just before, when it may be about to
# become a voter again.
sub _lose_only_voter
{
	my ($self, $case)  = @_;
	my ($primary, $id) = ($case->{primary}, $case->{standbys}[0]);
	my $nemesis  = $self->{nemesis};
	my $is_early = _digit($case, 1) < 4;

	$nemesis->switch_off($id);
	defined $self->_expect_writes($id) or return 1;
	_pause($case->{part});
	if ($is_early)
	{
		$nemesis->start($id);
		$self->_wait_for_state(SETUP_PATIENCE, $id,
			qr/^(catching up|streaming)$/);
		_pause(_digit($case, 2) / 50);
	}
	$nemesis->switch_off($primary);
	$nemesis->start($id) unless $is_early;
	if (!$self->{database}->is_only_voter($primary))
	{
		$self->_expect_writes($primary);
		return 0;
	}

	# Time for an election that must not happen, and for clients to use its winner.
	$self->_wait_for_state(SETUP_PATIENCE, $id,
		qr/^(awaiting leader|catching up|streaming|primary)$/);
	$self->{chronicle}->wait_for_commit(6, $primary);
	$nemesis->start($primary);
	$self->_expect_writes;
	return 1;
}

#
# WAL that a member needs
#

# More than any setting keeps, and faster than the network carries it.
sub _load
{
	my ($self, $case) = @_;
	my $session  = $self->_open_session($case->{primary});
	my @standbys = @{ $case->{standbys} };
	my $from     = $self->{database}->log_size($case->{primary});

	$self->_slow_down($_, 32) or return 0 foreach @standbys;
	foreach (1 .. 3)
	{
		$session->query(
			q{SELECT count(pg_logical_emit_message(false, '', repeat('x', 100000)))}
			  . ' FROM generate_series(1, 80)')
		  && $session->query('CHECKPOINT')
		  || return 0;
	}
	$self->_tell("node $case->{primary} has written 24 MB of WAL");
	$self->_expect_writes;

	# After an election, a standby may rightly have diverged.
	return 1
	  if $self->{chronicle}
	  ->count_entries(qr/^draining$/, $case->{began}, $self->{database}->ids);
	$self->{nemesis}
	  ->report('the primary has removed WAL that a standby needs')
	  if $self->{database}->log_of($case->{primary}, $from) =~
	  /has already been removed/
	  || $self->{chronicle}
	  ->count_entries($rejoins, $case->{began}, @standbys);
	return 1;
}

# One standby misses two timelines.  The others then have only the history file that a
# base backup brings, and the primary is lost.
sub _lose_history_files
{
	my ($self,    $case)     = @_;
	my ($nemesis, $database) = @$self{qw(nemesis database)};
	my ($absent,  @others)   = @{ $case->{standbys} };
	my $primary = $case->{primary};

	$nemesis->switch_off($absent);
	foreach (1 .. 2)
	{
		$self->_wait_for_state(SETUP_PATIENCE, $others[0], qr/^streaming$/)
		  or return 0;
		$self->_transfer($primary, $others[0]);
		my $next =
		  $self->{chronicle}->wait_for_commit(WRITE_PATIENCE, $primary)
		  // return 0;
		@others  = ((grep { $_ != $next } @others), $primary);
		$primary = $next;
	}
	foreach my $id (@others)
	{
		$self->_expect_rejoin($id) or return 1;
		$nemesis->switch_off($id);

		my @files =
		  sort glob $database->node($id)->data_dir . '/pg_wal/*.history';
		pop @files;
		unlink @files;
		$self->_tell("node $id lost " . @files . ' history files');
		$nemesis->start($id);
		$self->_expect_rejoin($id) or return 1;
	}
	$primary = $self->_expect_writes // return 1;
	$nemesis->switch_off($primary);
	$nemesis->start($absent);
	$self->_expect_writes($primary, REJOIN_PATIENCE);
	return 1;
}

#
# Obstacles to a rejoin
#

# A rejoin may copy the file, so it is removed from all nodes.
sub _put_file
{
	my ($self, $id, $name) = @_;
	my $database = $self->{database};
	my $path     = $database->node($id)->data_dir . "/$name";

	$self->_at_undo(
		sub {
			rmdir
			  or unlink
			  foreach map { $database->node($_)->data_dir . "/$name" }
			  $database->ids;
			$self->{nemesis}->sync($database->ids);
		});
	return mkdir $path, 0 if $name =~ /lost\+found$/;
	return mkfifo($path, 0600) if $name =~ /\.fifo$/;
	return symlink 'nowhere', $path if $name =~ /\.link$/;
	append_to_file($path, "not the database's\n");
	return chmod $name =~ /unreadable/ ? 0 : 0600, $path;
}

# No node can be cloned while it has an unreadable file outside of pg_wal, so only the
# node that rejoins gets one.
sub _leave_foreign_files
{
	my ($self, $case) = @_;
	my $id = $case->{primary};
	my @anywhere =
	  qw(pg_wal/lost+found pg_wal/notes.txt notes.txt agent.fifo old.link);
	my @own = qw(unreadable.txt pg_wal/unreadable.txt lost+found);

	my $choice     = int($case->{part} * 2**16);
	my @at_sources = grep { ($choice >>= 1) & 1 } @anywhere;
	my @at_target  = grep { ($choice >>= 1) & 1 } @anywhere, @own;

	$self->_let_diverge($case) or return 1;
	foreach my $standby (@{ $case->{standbys} })
	{
		$self->_put_file($standby, $_) foreach @at_sources;
	}
	$self->_put_file($id, $_) foreach @at_target;
	$self->_tell("node $id has: @at_target; the others have: @at_sources");
	$self->{nemesis}->start($id);
	$self->_expect_rejoin($id) or return 1;

	my $data = $self->{database}->node($id)->data_dir;
	$self->{nemesis}->report("the rejoin of node $id has removed \"$_\"")
	  foreach grep { !m{^pg_wal/} && !lstat "$data/$_" } @at_target;
	return $self->{chronicle}->count_entries($rejoins, $case->{began}, $id);
}

sub _in_rejoin
{
	my ($state, $fate) = @_;

	return {
		needs     => 'slow network',
		loses_two => $fate ne 'returns',
		make      => sub { _lose_source(@_, $state, $fate eq 'returns') }
	};
}

# Starts the node, and waits until it has received some data in that state.
sub _start_until_copying
{
	my ($self, $case, $state) = @_;
	my $id = $case->{primary};

	$self->{nemesis}->start($id);
	$self->_wait_for_state(WRITE_PATIENCE, $id, qr/^($state|streaming)$/);

	my $bytes = _bytes_sent_to($id) + 200_000 + 500_000 * $case->{part};
	PgLeader::Process::within(
		SETUP_PATIENCE,
		sub {
			_bytes_sent_to($id) > $bytes
			  || $self->{chronicle}->state_of($id) ne $state;
		});
	return $self->{chronicle}->state_of($id) eq $state;
}

# A host without power closes no connection, and has forgotten them when it is back.
sub _vanish
{
	my ($self, $source, $id) = @_;
	my $port = $self->{database}->node($source)->port;

	$self->{database}->freeze($source);
	my $ports = join ', ',
	  `ip netns exec host$id ss -Htn dst 10.9.0.1$source:$port` =~
	  /10\.9\.0\.1$id:(\d+)/g;
	system_or_bail('ip', 'netns', 'exec', "host$id", 'nft',
			'add table inet gone;'
		  . ' add chain inet gone input { type filter hook input priority 0; };'
		  . " add rule inet gone input tcp sport $port tcp dport { $ports } drop"
	) if $ports;
	$self->{nemesis}->switch_off($source);
	return;
}

# A node is cloned with its old data at hand, if pg_rewind cannot work; or without, if
# pg_rewind was interrupted.
sub _lose_source
{
	my ($self, $case, $state, $does_return) = @_;
	my $id = $case->{primary};

	$self->_let_diverge($case) or return 1;
	$self->_slow_down($id, 4)  or return 0;
	if ($state eq 'cloning' && _digit($case, 2) < 5)
	{
		$self->_put_file($id, 'pg_wal/lost+found');
	}
	elsif ($state eq 'cloning')
	{
		$self->_start_until_copying($case, 'rewinding') or return 0;
		$self->{nemesis}->switch_off($id);
	}
	$self->_start_until_copying($case, $state) or return 0;

	my ($source) =
	  grep { $self->{chronicle}->state_of($_) eq 'primary' }
	  @{ $case->{standbys} }
	  or return 0;
	$self->_tell("node $id is $state");
	$self->_vanish($source, $id);
	$self->_speed_up($id);
	if ($does_return)
	{
		_pause(1 + _digit($case, 3) / 2);
		$self->{nemesis}->start($source);
	}
	$self->_expect_rejoin($id)
	  if defined $self->_expect_writes(undef, REJOIN_PATIENCE);
	return 1;
}

#
# Obstacles to a promotion
#

sub _wait_for_sessions
{
	my ($self, $case, $condition) = @_;
	my $sql = "SELECT FROM pg_stat_activity WHERE $condition";

	return PgLeader::Process::within(
		SETUP_PATIENCE,
		sub {
			!grep { !@{ $self->{database}->session($_)->query($sql) // [] } }
			  @{ $case->{standbys} };
		});
}

sub _hold_locks
{
	my ($self, $case) = @_;

	$self->_open_session($_)->query('BEGIN; SELECT FROM written') // return 0
	  foreach @{ $case->{standbys} };
	$self->_open_session($case->{primary})->query('TRUNCATE written')
	  // return 0;
	$self->_wait_for_sessions($case,
		q{backend_type = 'startup' AND wait_event_type = 'Lock'})
	  or return 0;
	$self->_tell('replay waits for idle transactions');
	_pause(2 * $case->{part});
	return $self->_fail_over($case);
}

# The clients' updates soon remove rows that the queries' snapshots can see, unless a
# prepared transaction that its client has given up keeps them.
sub _run_long_queries
{
	my ($self, $case) = @_;
	my $session = $self->_open_session($case->{primary});
	my $abandoned =
	  $session->query('SELECT gid FROM pg_prepared_xacts'
		  . q{ WHERE prepared < now() - interval '2 s'}) // return 0;

	$session->query("ROLLBACK PREPARED '$_->[0]'") foreach @$abandoned;
	foreach my $id (@{ $case->{standbys} })
	{
		my $node = $self->{database}->node($id);
		my $psql = IPC::Run::start(
			[
				'psql', '-X',
				'-d',   $node->connstr('postgres'),
				'-c',   'SET client_connection_check_interval = 200',
				'-c',   'SELECT pg_sleep(3600)'
			],
			'<',
			'/dev/null',
			'>&',
			'/dev/null');

		$self->_at_undo(sub { $psql->kill_kill });
	}
	$self->_wait_for_sessions($case,
		q{backend_type = 'startup' AND wait_event LIKE 'RecoveryConflict%'})
	  or return 0;
	$self->_tell('replay waits for queries');
	_pause(2 * $case->{part});
	return $self->_fail_over($case);
}

# After a switchover, the former primary restarts in place with these settings.
sub _leave_recovery_settings
{
	my ($self, $case) = @_;
	my @all = (
		"recovery_min_apply_delay = '1h'",
		"primary_slot_name = 'gone'",
		"recovery_target_timeline = 'current'",
		"recovery_target = 'immediate'",
		'wal_receiver_status_interval = 0');
	my $choice = 2 * (1 + int($case->{part} * (2**@all - 1)));
	my @lines  = grep { ($choice >>= 1) & 1 } @all;

	$self->_at_undo(sub { $self->set_by_reload });
	$self->set_by_reload(@lines);
	$self->_tell('all nodes have ' . join ', ', @lines);
	_pause(1);
	return $self->_fail_over($case) if _digit($case, 3) < 5;

	# No switchover risks the restart of the only other node with data.
	return $self->_fail_over($case)
	  if $self->{database}->witnesses && grep { /^recovery_target =/ } @lines;

	$self->_transfer($case->{primary}, $case->{standbys}[0]);
	$self->_expect_rejoin($case->{primary})
	  if defined $self->_expect_writes($case->{primary});
	return 1;
}

# The primary is the last to lose power, and the last to finish its recovery.
sub _start_cold
{
	my ($self, $case)         = @_;
	my ($nemesis, $chronicle) = @$self{qw(nemesis chronicle)};
	my $newest = $case->{primary};
	my @ids    = $self->{database}->ids;
	my @others = (@{ $case->{standbys} }, $self->{database}->witnesses);

	$nemesis->switch_off(@others, $newest);
	$self->_sicken($newest, 'recovery_waits');
	$nemesis->start($newest);
	$self->_wait_for_state(SETUP_PATIENCE, $newest, qr/^recovering$/)
	  or return 0;
	$nemesis->start($_) foreach @others;
	_pause(3 * $case->{part});
	$self->undo;
	defined $self->_expect_writes or return 1;
	$self->_expect_rejoin($_)     or return 1 foreach @ids;

	$nemesis->report('a node has had to rejoin after a cold start')
	  if $chronicle->count_entries($rejoins,        $case->{began}, @ids)
	  && $chronicle->count_entries(qr/^promoting$/, $case->{began}, @ids) ==
	  1;
	return 1;
}

1;
