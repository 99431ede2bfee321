
=head1 NAME

PgLeaderNemesis - breaks a replicated database at random, under clients that append

=head1 SYNOPSIS

  use PgLeaderHosts 'if possible';
  use PgLeaderNemesis;

  my $nemesis = PgLeaderNemesis->new(nodes => 3, seed => 7);
  $nemesis->run(60);
  my $history = $nemesis->finish;

=head1 DESCRIPTION

Clients (appender.c) append numbers to lists and read them, through one connection
string with all servers.  Meanwhile faults come in rounds, one to three at a time,
and after each round all nodes have to become one database again.  What the clients
were told is for script/dev/check_history.pl to judge.

Some rounds begin with a fault of L<PgLeaderDba>.  Its node counts as lost until the
cluster is whole again.  In the end the first base backup is restored through the
archive, and its lists go into the history, too.

The same seed chooses the same faults.  They hit the primary and its standbys,
whichever nodes these are by then.

With PgLeaderHosts each server has a host and a disk of its own; without, nobody cuts
networks or fills disks.

=cut

package PgLeaderNemesis;

use strict;
use warnings;

use IPC::Run;
use PgLeaderBuild;
use PgLeaderDatabase;
use PgLeaderDba;
use PgLeaderHosts ();
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(clock_gettime CLOCK_MONOTONIC);

# Room for a base backup beside the data.
use constant DISK_SIZE => '700m';

# A run gives up on a fault that it could not make so often.
use constant MOST_MISSES => 5;

# How clients commit (appender.c), one client each.
our @ways = qw(plain plain async retry block block prepared never never);

# What takes a server or its connections away; each gets the nemesis, the node that
# it hits, and a number from 0 to 1 that decides the rest.
my %faults = (
	'postmaster killed' => \&_kill_postmaster,
	'process killed'    => \&_kill_process,
	'power cut'         => \&_cut_power,
	'power cut of all'  => \&_cut_all_power,
	'freeze'            => \&_freeze,
	'stop'              => \&_stop,
	'transfer'          => \&_transfer,
	'reload'            => \&_reload,
	'commits alone'     => \&_commit_alone,
	'commits cancelled' => \&_cancel_commits,
	'data lost'         => \&_lose_data);
my %host_faults = (
	'disk full'       => \&_fill_disk,
	'network cut'     => \&_cut_network,
	'primary unheard' => \&_mute_primary);

my $conf = <<'END';
max_prepared_transactions = 50
wal_keep_size = 64MB
max_wal_size = 64MB
min_wal_size = 32MB
END

=head1 METHODS

=over

=item PgLeaderNemesis->new(nodes => 3, seed => 7, faults => [ 'freeze' ])

Starts the servers.  Makes only these faults, if some are named.  The name
C<failures> stands for all that are not the DBA's, C<dba> for the DBA's.

=cut

sub new
{
	my ($class, %params) = @_;
	my $has_hosts = PgLeaderHosts::is_possible();
	my $self      = bless {
		state     => $params{seed},
		decks     => { failures => [], dba => [] },
		made      => {},
		missed    => {},
		is_harmed => {},
		is_away   => {},
		is_cut    => {},
		log       => [],
		history   => "$PostgreSQL::Test::Utils::log_path/history",
		clients   => [],
	}, $class;

	$self->{database} = PgLeaderDatabase->new(
		nodes    => $params{nodes},
		settings => {
			$has_hosts ? (cluster => PgLeaderHosts::list($params{nodes})) : ()
		},
		conf => $conf . ($has_hosts ? "listen_addresses = '*'\n" : ''),

		# Each round adds some segments to the archive.
		wal_segment_mb => 1);
	$self->{dba} = PgLeaderDba->new($self->{database});
	$self->_choose_faults($has_hosts, @{ $params{faults} // [] });
	$self->_make_hosts if $has_hosts;
	$self->{began} = clock_gettime(CLOCK_MONOTONIC);
	$self->{database}->start_database;
	$self->{database}->ask_primary(
		'CREATE TABLE lists (id bigint PRIMARY KEY, content text NOT NULL)');
	$self->{dba}->take_first_backup;
	return $self;
}

sub _choose_faults
{
	my ($self, $has_hosts, @names) = @_;
	my %kinds = (
		failures =>
		  [ sort keys %faults, $has_hosts ? keys %host_faults : () ],
		dba => [ $self->{dba}->faults ]);
	my %all = map { $_ => 1 } map { @$_ } values %kinds;

	@names = map { @{ $kinds{$_} // [$_] } } @names ? @names : keys %kinds;
	foreach my $name (grep { !$all{$_} } @names)
	{
		die "there is no fault \"$name\" here, but: "
		  . join(', ', sort keys %all) . "\n";
	}
	$self->{made}{$_} = 0 foreach @names;
	$self->{faults}{$_} =
	  [ grep { exists $self->{made}{$_} } @{ $kinds{$_} } ]
	  foreach keys %kinds;
	return;
}

# A network and a disk for each node.
sub _make_hosts
{
	my ($self) = @_;
	my $database = $self->{database};

	foreach my $id ($database->ids)
	{
		my $place = $database->node($id)->basedir;

		system_or_bail('mv', $place, "$place.before");
		mkdir $place or die "could not make \"$place\": $!";
		system_or_bail('mount', '-t', 'tmpfs', '-o',
			'mode=0700,size=' . DISK_SIZE,
			'none', $place);
		system_or_bail('sh', '-c',
			"mv '$place.before'/* '$place/' && rmdir '$place.before'");
		append_to_file(
			$database->node($id)->data_dir . '/pg_hba.conf',
			"host all,replication all 10.9.0.0/24 trust\n");
	}
	$self->{hosts} = PgLeaderHosts->new($database);
	$self->{hosts}->enter;
	$self->{hosts}->name(
		$_,
		'127.0.0.1 localhost',
		map { "10.9.0.1$_ db$_" } $database->ids) foreach $database->ids;
	return;
}

=item $nemesis->run($seconds)

Starts the clients, and breaks things for so long, but each at least once.  Dies
if the cluster does not recover from a round.

=cut

sub run
{
	my ($self, $seconds) = @_;
	my $database = $self->{database};
	my $program  = PgLeaderBuild::program('appender');
	foreach my $client (0 .. $#ways)
	{
		push @{ $self->{clients} },
		  IPC::Run::start(
			[
				$program, $self->_connection($client),
				$client,  $ways[$client],
				$self->{history}
			]);
	}
	$self->{began} = clock_gettime(CLOCK_MONOTONIC);
	$self->_tell('clients: ' . join ' ', @ways);
	$self->{end} = $self->{began} + $seconds;
	while ($self->_wanted('dba') || $self->_wanted('failures'))
	{
		$self->_break;
		$self->_heal;
	}
	return;
}

# The faults of a kind that are still to be made.
sub _wanted
{
	my ($self, $kind) = @_;
	my $has_time = clock_gettime(CLOCK_MONOTONIC) < $self->{end};

	return grep {
		$has_time
		  || !$self->{made}{$_} && ($self->{missed}{$_} // 0) < MOST_MISSES
	} @{ $self->{faults}{$kind} };
}

# Clients begin their search at different servers.
sub _connection
{
	my ($self, $client) = @_;
	my @ids = $self->{database}->ids;
	push @ids, splice @ids, 0, $client % @ids;

	return join ' ',
	  'dbname=postgres connect_timeout=2 target_session_attrs=read-write',
	  'host='
	  . join(',', map { $self->{hosts} ? "10.9.0.1$_" : '127.0.0.1' } @ids),
	  'port=' . join(',', map { $self->{database}->node($_)->port } @ids);
}

=item $nemesis->finish

Ends the clients, and notes what the lists are now, on the primary and in a restored
backup.  Returns the history's path.  That takes only a primary, so it also shows
what a run that died has lost.

=cut

sub finish
{
	my ($self)   = @_;
	my $database = $self->{database};
	my $sql      = 'SELECT id, content FROM lists';

	$_->signal('TERM') foreach @{ $self->{clients} };
	$_->finish foreach @{ $self->{clients} };

	$database->ask_primary("ROLLBACK PREPARED '$_->[0]'")
	  foreach @{ $database->ask_primary('SELECT gid FROM pg_prepared_xacts')
	  };
	$self->_add_lists('final', $database->ask_primary($sql));

	(my $rows, $self->{is_archived}) =
	  $self->{dba}->restore_first_backup($sql);
	$self->_add_lists('restored', $rows // []);
	return $self->{history};
}

sub _add_lists
{
	my ($self, $act, $rows) = @_;
	my $now = clock_gettime(CLOCK_MONOTONIC);

	append_to_file($self->{history}, join '',
		map { "$now $now nobody $act $_->[0] 0 ok - - $_->[1]\n" } @$rows);
	return;
}

=item $nemesis->is_archived

Whether the primary has archived all its WAL, after finish().

=item $nemesis->unmet

The faults that were never made.

=item $nemesis->refusals

How often a rejoin has refused to discard committed WAL, which only a leader without
that WAL can cause.

=cut

sub is_archived
{
	my ($self) = @_;
	return $self->{is_archived};
}

sub refusals
{
	my ($self) = @_;
	return $self->_count_in_logs(qr/node \d+ refuses to discard/);
}

sub unmet
{
	my ($self) = @_;
	return grep { !$self->{made}{$_} } sort keys %{ $self->{made} };
}

=item $nemesis->differences

The nodes that have other lists than the first one has, after finish().

=cut

sub differences
{
	my ($self) = @_;
	my $sql =
	  q{SELECT md5(string_agg(id || ' ' || content, ' ' ORDER BY id)) FROM lists};
	my ($first, @others) = $self->{database}->ids;

	$self->{database}->wait_for_standbys($self->{database}->wait_for_primary);
	my $sum = $self->{database}->value($first, $sql);

	return grep { $self->{database}->value($_, $sql) ne $sum } @others;
}

=item $nemesis->summary

Lines about the run.

=back

=cut

sub summary
{
	my ($self) = @_;

	return (
		'faults: '
		  . join(', ',
			map { "$self->{made}{$_} $_" } sort keys %{ $self->{made} }),
		sprintf(
			'while a majority was connected, nothing was committed for %.1f s'
			  . ' at most, from %.1f on',
			$self->_longest_gap),
		$self->{dba}->summary,
		sprintf 'data that nodes mended by themselves: %d by pg_rewind,'
		  . ' %d by a base backup',
		$self->_count_in_logs(qr/Rewinding its data took/),
		$self->_count_in_logs(qr/Replacing its data by a base backup took/));
}

sub _count_in_logs
{
	my ($self, $pattern) = @_;
	return scalar grep { $_ =~ $pattern }
	  map              { split /\n/, $self->{database}->log_of($_) }
	  $self->{database}->ids;
}

# From both logs: what was acknowledged, and when a majority was there.
sub _longest_gap
{
	my ($self) = @_;
	my ($longest, $begin, $is_there, $since) = (0, 0, 0, 0);
	my @events = @{ $self->{log} };

	open my $file, '<', $self->{history}
	  or die "could not open \"$self->{history}\": $!";
	while (<$file>)
	{
		push @events, [$1] if /^\S+ (\S+) \S+ append \S+ \S+ ok /;
	}
	close $file;
	foreach my $event (sort { $a->[0] <=> $b->[0] } @events)
	{
		my ($at, $majority) = @$event;

		($longest, $begin) = ($at - $since, $since)
		  if $is_there && $at - $since > $longest;
		$since    = $at if !defined $majority || !$is_there;
		$is_there = $majority // $is_there;
	}
	return ($longest, $begin - $self->{began});
}

#
# Chance, and what is known
#

# From 0 to 1; nobody else draws from it.
sub _draw
{
	my ($self) = @_;

	$self->{state} = ($self->{state} * 1103515245 + 12345) % 2**31;
	return $self->{state} / 2**31;
}

# Each fault once, in any order, before one comes again.
sub _next_fault
{
	my ($self, $kind) = @_;
	my $deck = $self->{decks}{$kind};

	@$deck = @{ $self->{faults}{$kind} } unless @$deck;
	return splice @$deck, $self->_draw * @$deck, 1;
}

sub _wait_a_moment
{
	my ($self, $seconds) = @_;
	select undef, undef, undef, $seconds;
	return;
}

sub _tell
{
	my ($self, $words) = @_;

	note sprintf '%8.3f  %s', $self->_note_majority - $self->{began}, $words;
	return;
}

# Returns when that was.
sub _note_majority
{
	my ($self) = @_;
	my $at = clock_gettime(CLOCK_MONOTONIC);

	push @{ $self->{log} }, [ $at, $self->_has_majority ];
	return $at;
}

# Can one server talk to enough others, by either protocol?
sub _has_majority
{
	my ($self) = @_;
	my @there = grep { !$self->{is_away}{$_} && !$self->{is_harmed}{$_} }
	  $self->{database}->ids;

	return 0 if grep { $_ eq 'silent' } values %{ $self->{is_away} };
	foreach my $id (@there)
	{
		my @heard =
		  grep { !$self->{is_cut}{"$id $_"} && !$self->{is_cut}{"$_ $id"} }
		  @there;
		return 1 if 2 * @heard > $self->{database}->ids;
	}
	return 0;
}

# Whoever takes writes, if somebody but $former does now.  A frozen server is not asked.
sub _find_primary
{
	my ($self, $former) = @_;
	my $database = $self->{database};

	foreach my $id (grep { !$self->{is_away}{$_} && $_ != ($former // -1) }
		$database->ids)
	{
		return $self->{primary} = $id if $database->takes_writes($id);
	}
	return;
}

#
# Faults: each says what it did
#

sub _kill_postmaster
{
	my ($self, $id) = @_;

	$self->{database}->kill9($id);
	return "postmaster of node $id killed";
}

# The server restarts in place.
sub _kill_process
{
	my ($self, $id, $part) = @_;
	my %processes = $self->{database}->processes($id);
	my @pids =
	  grep { $processes{$_} =~ /^postgres: / }
	  sort { $processes{$a} cmp $processes{$b} } keys %processes;
	my $pid = $pids[ $part * @pids ] // return 'no process to kill';

	kill 'KILL', $pid;
	return "node $id: killed \"$processes{$pid}\"";
}

sub _cut_power
{
	my ($self, $id) = @_;

	$self->{database}->power_off($id);
	return "node $id without power";
}

sub _cut_all_power
{
	my ($self)  = @_;
	my $is_away = $self->{is_away};
	my @there   = grep { ($is_away->{$_} // 'frozen') eq 'frozen' }
	  $self->{database}->ids;

	$is_away->{$_} = 'off' foreach @there;
	$self->{database}->freeze($_)    foreach @there;
	$self->{database}->power_off($_) foreach @there;
	return 'no node has power';
}

sub _freeze
{
	my ($self, $id) = @_;

	$self->{is_away}{$id} = 'frozen';
	$self->{database}->freeze($id);
	return "node $id frozen";
}

sub _stop
{
	my ($self, $id, $part) = @_;
	my ($signal, $mode) = $part < 0.5 ? qw(INT fast) : qw(QUIT immediate);

	kill $signal, $self->{database}->node($id)->{_pid};
	return "node $id: $mode stop";
}

sub _transfer
{
	my ($self, $id, $part) = @_;
	my $call =
	  $part < 0.3 || $id == $self->{primary}
	  ? 'pg_leader_step_down()'
	  : "pg_leader_transfer($id)";

	$self->{database}->session($self->{primary})->query("SELECT $call");
	return "node $self->{primary}: $call";
}

sub _reload
{
	my ($self, $id, $part) = @_;
	my $interval = 40 + int(20 * $part) . 'ms';

	$self->{database}->set($id, heartbeat_interval => $interval);
	$self->{database}->session($id)->query('SELECT pg_reload_conf()');
	return "node $id: heartbeats each $interval";
}

sub _lose_data
{
	my ($self, $id) = @_;
	my $data = $self->{database}->node($id)->data_dir;

	$self->{database}->power_off($id);
	$self->{is_away}{$id} = 'lost';
	system_or_bail('rm', '-rf', "$data/base", "$data/pg_wal");
	return "node $id lost its data";
}

sub _filler
{
	my ($self, $id) = @_;
	return $self->{database}->node($id)->basedir . '/filler';
}

sub _fill_disk
{
	my ($self, $id, $part) = @_;

	# A checkpoint without room ends the server.
	system 'sh', '-c', 'cat /dev/zero >>"$0" 2>/dev/null',
	  $self->_filler($id);
	$self->{database}->session($id)->query('CHECKPOINT') if $part < 0.5;
	return "node $id: disk full";
}

# Of one or both protocols, one way or both, to one other node or all.
sub _cut_network
{
	my ($self, $id, $part) = @_;
	my $choice = int(18 * $part);
	my @protocols =
	  @{ [ ['udp'], ['tcp'], [ 'udp', 'tcp' ] ]->[ $choice % 3 ] };
	my $way    = (qw(from to between))[ $choice / 3 % 3 ];
	my @others = grep { $_ != $id } $self->{database}->ids;
	@others = ($others[ 1000 * $part % @others ]) if $choice >= 9;

	foreach my $other (@others)
	{
		foreach my $protocol (@protocols)
		{
			$self->_cut($id,    $other, $protocol) unless $way eq 'to';
			$self->_cut($other, $id,    $protocol) unless $way eq 'from';
		}
	}
	return
		"no @protocols $way node $id "
	  . ({ from => 'to', to => 'from', between => 'and' }->{$way})
	  . " @others";
}

# The others elect another primary; clients and WAL still find the former one.
sub _mute_primary
{
	my ($self, $id, $part) = @_;
	my $former = $self->{primary};
	my $end    = clock_gettime(CLOCK_MONOTONIC) + 5;

	foreach my $other (grep { $_ != $former } $self->{database}->ids)
	{
		$self->_cut($former, $other,  'udp');
		$self->_cut($other,  $former, 'udp') if $part < 0.7;
	}
	$self->_wait_a_moment(0.01)
	  until ($self->_find_primary($former) // $former) != $former
	  || clock_gettime(CLOCK_MONOTONIC) > $end;

	# Longer than a client waits for an answer: then some are here, some there.
	$self->_wait_a_moment(2.5 + $part);
	return "no datagrams from node $former, so node $self->{primary} leads";
}

sub _cut
{
	my ($self, $from, $to, $protocol) = @_;

	$self->{is_cut}{"$from $to"} = 1;
	$self->_note_majority;
	$self->{hosts}->cut($from, $to, $protocol);
	return;
}

# The primary sends nothing more, and is lost a moment later with what it has
# committed alone.
sub _commit_alone
{
	my ($self, $id, $part) = @_;

	$self->_hold_back_wal;
	$self->_wait_a_moment(0.2 + $part / 2);
	return $self->_lose_primary;
}

# The same, but clients do not wait for a standby any more; or the server lives on.
sub _cancel_commits
{
	my ($self, $id, $part) = @_;
	my $session = $self->{database}->session($self->{primary});
	my $way     = $part < 0.5 ? 'cancel' : 'terminate';
	my $waiting = q{FROM pg_stat_activity WHERE wait_event = 'SyncRep'};
	my $end     = clock_gettime(CLOCK_MONOTONIC) + 2;

	$self->_hold_back_wal;
	until (@{ $session->query("SELECT pid $waiting") // [1] }
		  || clock_gettime(CLOCK_MONOTONIC) > $end)
	{
		$self->_wait_a_moment(0.01);
	}
	my $ended =
	  @{ $session->query("SELECT pg_${way}_backend(pid) $waiting") // [] };
	$self->_wait_a_moment(0.1);
	return "node $self->{primary}: $way $ended commits; "
	  . ($part * 10 % 2 ? $self->_lose_primary : 'it sends nothing more');
}

sub _hold_back_wal
{
	my ($self) = @_;
	my %processes = $self->{database}->processes($self->{primary});

	kill 'STOP', grep { $processes{$_} =~ /walsender/ } keys %processes;

	# It leads on until stall_timeout, and nobody can commit meanwhile.
	$self->{is_away}{ $self->{primary} } = 'silent';
	$self->_note_majority;
	return;
}

sub _lose_primary
{
	my ($self) = @_;

	$self->{database}->power_off($self->{primary});
	$self->{is_away}{ $self->{primary} } = 'off';
	return "node $self->{primary} sent nothing more, and lost power";
}

#
# Rounds
#

sub _break
{
	my ($self) = @_;
	my $is_for_dba = $self->_draw < 0.4 || !$self->_wanted('failures');

	$self->_play_dba if $is_for_dba && $self->_wanted('dba');
	$self->_fail     if @{ $self->{faults}{failures} };
	return;
}

# In every other case the node is one of a bare majority that has the latest commits,
# and returns when the rest of that majority is down.  Then nothing but its own
# knowledge of its data keeps the lagging nodes from electing a leader without them.
sub _play_dba
{
	my ($self)   = @_;
	my $database = $self->{database};
	my $dba      = $self->{dba};
	my $name     = $self->_next_fault('dba');
	my ($place, $part, $pause) = map { $self->_draw } 1 .. 3;

	$self->_wait_until_all_can_lead;
	my $primary = $self->{primary};
	my @others  = grep { $_ != $primary } $database->ids;
	my $hits    = $dba->hits($name);
	my $id =
		$hits eq 'primary' || $hits eq 'any' && $place < 0.3
	  ? $primary
	  : splice @others, $place * 1000 % @others, 1;
	my $case =
	  { fault => $name, id => $id, primary => $primary, part => $part };
	my @lagging =
	  $self->{dba_rounds}++ % 2 == 0
	  ? splice @others, 0, ($database->ids - 1) / 2
	  : ();
	my $done;

	$self->_tell("... $name");
	if ($dba->prepare($case) && $self->_wait_until_all_can_lead == $primary)
	{
		$self->_switch_off(@lagging);
		$dba->wait_for_wal($id);
		$self->{is_harmed}{$id} = 1;
		$self->_note_majority;
		$done = $dba->harm($case);
	}
	$self->_tell($done // 'that did not succeed');
	if (!defined $done)
	{
		$self->{missed}{$name}++;
		push @{ $self->{decks}{dba} }, $name;
		$dba->release($id);
		return;
	}

	$self->{made}{$name}++;
	$self->_switch_off(grep { $_ != $id } $primary, @others) if @lagging;
	foreach my $returning ($id, @lagging)
	{
		$dba->release($returning);
		delete $self->{is_away}{$returning};
	}
	$self->_tell('back as members: ' . join ' ', $id, @lagging);

	# Time for an election that must not happen, and for clients to use its winner.
	$self->_wait_a_moment(@lagging ? 4 : 2 * $pause**2);
	return;
}

sub _switch_off
{
	my ($self, @ids) = @_;

	foreach my $id (@ids)
	{
		$self->{is_away}{$id} = 'off';
		$self->_tell($self->_cut_power($id));
	}
	return;
}

sub _fail
{
	my ($self) = @_;
	my %make = (%faults, %host_faults);

	$self->_find_primary;
	foreach my $fault (1 .. 1 + int(3 * $self->_draw**2))
	{
		my $name   = $self->_next_fault('failures');
		my $place  = $self->_draw;
		my $part   = $self->_draw;
		my $pause  = $self->_draw;
		my @others = grep { $_ != $self->{primary} } $self->{database}->ids;
		my $id =
			$place < 0.6
		  ? $self->{primary}
		  : $others[ $place * 1000 % @others ];

		if (   $self->{is_away}{$id}
			|| $self->{is_away}{ $self->{primary} }
			|| ($name eq 'data lost' && !$self->_may_lose_data)
			|| grep { !defined $self->{database}->node($_)->{_pid} } $id,
			$self->{primary})
		{
			push @{ $self->{decks}{failures} }, $name;    # in another round
			next;
		}
		$self->{is_away}{$id} = 'off'
		  if $name =~ /killed|power cut$|stop|full|lost/;
		$self->{made}{$name}++;
		$self->_tell("... $name");
		$self->_tell($make{$name}->($self, $id, $part));
		$self->_wait_a_moment(1.5 * $pause**2);
		$self->_find_primary if $pause < 0.5;
	}
	return;
}

# What a majority has lost at one time, nobody can have.
sub _may_lose_data
{
	my ($self) = @_;
	my $lost = keys(%{ $self->{is_harmed} }) + grep { $_ eq 'lost' }
	  values %{ $self->{is_away} };

	return 2 * ($lost + 1) < $self->{database}->ids;
}

sub _heal
{
	my ($self)    = @_;
	my $database  = $self->{database};
	my $is_away   = $self->{is_away};
	my $is_harmed = $self->{is_harmed};

	if ($self->{hosts})
	{
		$self->{hosts}->mend;
		unlink map { $self->_filler($_) } $database->ids;
	}
	$self->{is_cut} = {};
	$database->thaw($_) foreach $database->ids;

	# A harmed node last: its start may wait for a leader.
	foreach my $id (
		sort { !$is_harmed->{$b} <=> !$is_harmed->{$a} }
		grep { ($is_away->{$_} // '') ne 'lost' } $database->ids)
	{
		$database->revive($id);
		delete $is_away->{$id};
	}
	$self->_tell('healed');
	$database->wait_for(sub { $self->_is_whole }, 'one database again');
	$self->_tell($_)
	  foreach $self->{dba}->resolve_clash($self->{primary}) // ();
	$self->_wait_until_all_can_lead if %$is_harmed;
	%$is_harmed = ();
	$self->_tell("whole: node $self->{primary} is the primary");

	# Each timeline has its own file for the present piece of WAL, and nobody
	# removes those: two dozen would fill the disk.
	$database->session($self->{primary})->query('SELECT pg_switch_wal()');
	return;
}

# Positions alone say nothing about foreign data.  Returns the primary.
sub _wait_until_all_can_lead
{
	my ($self) = @_;
	my $database = $self->{database};

	$database->wait_for(
		sub {
			$self->_is_whole or return 0;
			foreach my $id (grep { $_ != $self->{primary} } $database->ids)
			{
				my $status = $database->try_status($id) // return 0;
				return 0
				  if !defined $status->{rank}
				  || !defined $status->{streams_from}
				  || defined $status->{note};
			}
			return 1;
		},
		'standbys that can take over');
	return $self->{primary};
}

# Does everybody have what the primary has had?
sub _is_whole
{
	my ($self)   = @_;
	my $database = $self->{database};
	my @there    = grep { !$self->{is_away}{$_} } $database->ids;
	my $primary  = $self->_find_primary;

	$database->revive($_) foreach @there;
	return 0 unless defined $primary;
	my $lsn =
	  $database->session($primary)->query('SELECT pg_current_wal_flush_lsn()')
	  // return 0;
	my $sql = "SELECT pg_last_wal_replay_lsn() >= '$lsn->[0][0]'";
	foreach my $id (grep { $_ != $primary } @there)
	{
		my $rows = $database->session($id)->query($sql) // return 0;
		return 0 if ($rows->[0][0] // 'f') ne 't';
	}

	# Now there is somebody to copy from, and to go on meanwhile.
	my @lost = grep { $self->{is_away}{$_} } $database->ids;
	$self->_replace_data($_) foreach @lost;
	return @lost == 0;
}

sub _replace_data
{
	my ($self, $id) = @_;

	$self->{is_away}{$id} = 'lost';
	$self->{database}->make_anew($id);
	delete $self->{is_away}{$id};
	$self->_tell("node $id has a new copy of the data");
	return;
}

1;
