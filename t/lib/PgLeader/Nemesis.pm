
=head1 NAME

PgLeader::Nemesis - breaks a replicated database at random, under clients that append

=head1 SYNOPSIS

  use PgLeader::Hosts 'if possible';
  use PgLeader::Nemesis;

  my $nemesis = PgLeader::Nemesis->new(nodes => 3, seed => 7);
  $nemesis->run(60);
  $nemesis->finish;
  my ($history, $events) = $nemesis->records;

=head1 DESCRIPTION

Clients (appender.c) append numbers to lists and read them, through one connection
string with all servers.  Meanwhile faults come in rounds, one to three at a time,
and after each round all nodes have to become one database again.  What the clients
were told is for script/dev/test/check_history.pl to judge.

Some rounds begin with a fault of L<PgLeader::Nemesis::Dba>.  Its node counts as lost until the
cluster is whole again.  In the end the first base backup is restored through the
archive, and its lists go into the history, too.

Other rounds consist of one fault of L<PgLeader::Nemesis::Outages>.  Whether clients could commit
whenever they should is for script/dev/test/check_liveness.pl to judge.

The nemesis takes back its own faults, and starts the servers that it has stopped.  It
replaces data that it has deleted or made foreign, and removes foreign timelines from the
archive.  Any other help is a finding, after which the run goes on.

The same seed chooses the same faults.  They hit the primary and its standbys,
whichever nodes these are by then.

With PgLeader::Hosts each server has a host and a disk of its own; without, nobody cuts
networks or fills disks.

=cut

package PgLeader::Nemesis;

use strict;
use warnings;

use IPC::Run;
use PgLeader::Build;
use PgLeader::Chronicle;
use PgLeader::Cluster;
use PgLeader::Nemesis::Consumers;
use PgLeader::Nemesis::Dba;
use PgLeader::Hosts ();
use PgLeader::Nemesis::Impatient;
use PgLeader::Nemesis::Lasting;
use PgLeader::Nemesis::Outages;
use PgLeader::Nemesis::Stops;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(clock_gettime CLOCK_MONOTONIC);

# Room for a base backup beside the data.
use constant DISK_SIZE => '700m';

# A run gives up on a fault that it could not make so often.
use constant MOST_MISSES => 5;

# ... and ends early with so many findings.
use constant MOST_FINDINGS => 20;

# Seconds beyond its time after which a run gives up on the faults that it has not made.
use constant MOST_OVERTIME => 1800;

# Seconds.  A round that takes longer has its part of the servers' logs saved.
use constant LONG_ROUND => 30;

# Seconds that a standby's note may delay a fault which needs a whole cluster.
use constant NOTE_PATIENCE => 20;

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
log_timezone = UTC
END

my $ample_wal = <<'END';
wal_keep_size = 64MB
max_wal_size = 64MB
min_wal_size = 32MB
END

my $little_wal = <<'END';
wal_keep_size = 0
pg_leader.member_wal_keep_size = 16MB
max_wal_size = 8MB
min_wal_size = 2MB
END

=head1 METHODS

=over

=item PgLeader::Nemesis->new(nodes => 3, seed => 7, faults => [ 'freeze' ], harsh => 1)

Starts the servers.  Makes only these faults, if some are named.  The name
C<dba> stands for those of L<PgLeader::Nemesis::Dba>, C<outages> for those of L<PgLeader::Nemesis::Outages>,
and C<failures> for the rest.  With C<harsh> the nodes keep little WAL, and summarize it
if they can.  With C<consumers>, those of L<PgLeader::Nemesis::Consumers> run meanwhile.

With C<impatient>, the clients are those of L<PgLeader::Nemesis::Impatient>, which has loaders if
the value is C<unconfirmed>.  The kind C<lasting> then has the faults of
L<PgLeader::Nemesis::Lasting>, and C<stops> those of L<PgLeader::Nemesis::Stops>.

=cut

sub new
{
	my ($class, %params) = @_;
	my $has_hosts = PgLeader::Hosts::is_possible();
	my $self      = bless {
		chance    => { map { $_ => $params{seed} } qw(common outages) },
		decks     => { failures => [], dba => [], outages => [] },
		made      => {},
		missed    => {},
		is_harmed => {},
		is_away   => {},
		is_cut    => {},
		may_end   => {},
		must_end  => {},
		in_force  => [],
		findings  => [],
		history   => "$PostgreSQL::Test::Utils::log_path/history",
		clients   => [],
	}, $class;

	$self->{database} = $self->_make_database(
		$params{layout},
		nodes      => $params{nodes},
		steady     => 0,
		sick_hosts => 1,
		conf       => $conf
		  . ($params{consumers} ? PgLeader::Nemesis::Consumers::CONF : '')
		  . ($params{impatient} ? PgLeader::Nemesis::Impatient::CONF : '')
		  . ($has_hosts         ? "listen_addresses = '*'\n"         : ''),

		# Each round adds some segments to the archive.
		wal_segment_mb => 1);
	foreach my $node (map { $self->{database}->node($_) }
		$self->{database}->data_nodes)
	{
		$node->append_conf('postgresql.conf', $self->_wal_conf(%params));
		$node->append_conf('postgresql.conf', 'summarize_wal = on')
		  if $params{harsh} && $node->pg_version >= 17;
	}
	$self->{dba} = PgLeader::Nemesis::Dba->new($self->{database});
	$self->_make_hosts(%params) if $has_hosts;
	$self->{chronicle} =
	  PgLeader::Chronicle->new(@$self{qw(database history)});
	$self->{outages} =
	  PgLeader::Nemesis::Outages->new($self,
		@$self{qw(database hosts chronicle)});
	$self->_make_application(%params) if $params{impatient};
	$self->_choose_faults(@{ $params{faults} // [] });
	$self->{began} = clock_gettime(CLOCK_MONOTONIC);
	$self->_start_database;
	$self->{outages}->include_settings;
	$self->{database}->ask_primary(
		'CREATE TABLE lists (id bigint PRIMARY KEY, content text NOT NULL)');
	$self->{application}->create_objects if $self->{application};
	$self->{consumers} =
	  PgLeader::Nemesis::Consumers->new($self->{database},
		$self->_connection(0))
	  if $params{consumers};
	$self->{dba}->take_first_backup if $self->has_archive;
	return $self;
}

# The layout "fixed" is there because a fixed list releases commits differently.
sub _make_database
{
	my ($self, $layout, %params) = @_;
	my $database = PgLeader::Cluster->new(%params, fixed_list => 1);

	foreach my $id ($database->ids)
	{
		my $place = $database->node_directory($id);

		# If the state is set back with the data, only the peers can notice it.
		mkdir $place or die "could not create \"$place\": $!";
		$database->set($id, state_directory => "$place/state");
		$database->set($id, cluster => PgLeader::Hosts::list($params{nodes}))
		  if PgLeader::Hosts::is_possible();
	}
	return $database;
}

sub _make_application
{
	my ($self, %params) = @_;

	$self->{application} = PgLeader::Nemesis::Impatient->new(
		$self->{database},
		seed    => $params{seed},
		history => $self->{history},
		loaders => $params{impatient} eq 'unconfirmed');
	$self->{lasting} =
	  PgLeader::Nemesis::Lasting->new(@$self{qw(outages application)});
	$self->{stops} =
	  PgLeader::Nemesis::Stops->new(@$self{qw(outages application)});
	$self->{decks}{$_} = [] foreach qw(lasting stops);
	return;
}

sub _wal_conf
{
	my ($self, %params) = @_;
	return $params{harsh} ? $little_wal : $ample_wal;
}

sub _start_database
{
	my ($self) = @_;

	$self->{database}->start_database;
	return;
}

sub _kinds
{
	my ($self) = @_;

	return (
		failures =>
		  [ sort keys %faults, $self->{hosts} ? keys %host_faults : () ],
		dba     => [ $self->{dba}->faults ],
		outages => [ $self->{outages}->faults ],
		map { $_ => [ $self->{$_}->faults ] } $self->_application_kinds);
}

sub _application_kinds
{
	my ($self) = @_;
	return $self->{application} ? qw(lasting stops) : ();
}

sub _choose_faults
{
	my ($self, @names) = @_;
	my %kinds = $self->_kinds;
	my %all   = map { $_ => 1 } map { @$_ } values %kinds;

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
	my ($self, %params) = @_;
	my $database = $self->{database};

	$self->_make_disks(%params);
	append_to_file(
		$database->node($_)->data_dir . '/pg_hba.conf',
		"host all,replication all 10.9.0.0/24 trust\n"
	) foreach $database->ids;
	$self->{hosts} = PgLeader::Hosts->new($database, unprivileged => 1);
	$self->{hosts}->enter;
	$self->{hosts}->name(
		$_,
		'127.0.0.1 localhost',
		map { "10.9.0.1$_ db$_" } $database->ids) foreach $database->ids;
	return;
}

sub _make_disks
{
	my ($self) = @_;
	my $database = $self->{database};

	foreach my $id ($database->ids)
	{
		my $place = $database->node($id)->basedir;

		system_or_bail('mv', $place, "$place.before");
		mkdir $place or die "could not make \"$place\": $!";
		system_or_bail('mount', '-t', 'tmpfs', '-o',
			'mode=0700,size=' . $self->DISK_SIZE,
			'none', $place);
		system_or_bail('sh', '-c',
			"mv '$place.before'/* '$place/' && rmdir '$place.before'");
	}
	return;
}

=item $nemesis->run($seconds)

Starts the clients, and breaks things for so long, but each at least once.  Ends the
clients then.  Returns false if it had to give up.

=cut

sub run
{
	my ($self, $seconds) = @_;
	my $database = $self->{database};

	$self->{clients} = [ $self->_start_clients ];
	$self->{consumers}->start_load if $self->{consumers};
	$self->{began} = clock_gettime(CLOCK_MONOTONIC);
	$self->{chronicle}->record('start ' . $database->ids, $self->{began});
	$self->announce(
		'clients: ' . ($self->{application} ? 'impatient' : join ' ', @ways));
	$self->{end} = $self->{began} + $seconds;

	my $is_whole = 1;
	$is_whole = $self->_play_round
	  while $is_whole
	  && !$self->_has_seen_enough
	  && grep { $self->_wanted($_) } keys %{ $self->{decks} };

	$self->{chronicle}->state_of($_) foreach $database->ids;
	$self->{chronicle}->record('end');
	$_->signal('TERM') foreach @{ $self->{clients} };
	$_->kill_kill(grace => $PostgreSQL::Test::Utils::timeout_default)
	  foreach @{ $self->{clients} };
	$self->{consumers}->stop_load if $self->{consumers};
	return $is_whole;
}

sub _has_seen_enough
{
	my ($self) = @_;

	return @{ $self->{findings} } >= MOST_FINDINGS
	  || clock_gettime(CLOCK_MONOTONIC) > $self->{end} + MOST_OVERTIME;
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

sub _start_clients
{
	my ($self) = @_;

	return $self->{application}
	  ->start(map { $self->_host($_) } $self->{database}->ids)
	  if $self->{application};

	my @program = $self->_client_program;
	return map {
		IPC::Run::start(
			[
				@program, $self->_connection($_),
				$_,       $ways[$_],
				$self->{history}
			])
	} 0 .. $#ways;
}

sub _host
{
	my ($self, $id) = @_;
	return $self->{hosts} ? "10.9.0.1$id" : '127.0.0.1';
}

sub _client_program
{
	return PgLeader::Build::program('appender');
}

# Clients begin their search at different servers.
sub _connection
{
	my ($self, $client) = @_;
	my @ids = $self->{database}->servers;
	push @ids, splice @ids, 0, $client % @ids;

	return join ' ',
	  'dbname=postgres connect_timeout=2 target_session_attrs=read-write',
	  'host=' . join(',', map { $self->_host($_) } @ids),
	  'port=' . join(',', map { $self->{database}->node($_)->port } @ids);
}

=item $nemesis->findings

What has gone wrong in run(), a line each.

=item $nemesis->records

The paths of the history, of the events, and of an impatient application's requests.

=cut

sub findings
{
	my ($self) = @_;
	return @{ $self->{findings} };
}

sub records
{
	my ($self) = @_;
	return (
		$self->{history},
		$self->{chronicle}->path,
		$self->{application} ? $self->{application}->requests : ());
}

=item $nemesis->finish

Notes what the lists are now, on the primary and in a restored
backup.  That takes only a primary, so it also shows
what a run that gave up has lost.

=cut

sub finish
{
	my ($self)   = @_;
	my $database = $self->{database};
	my $sql      = 'SELECT id, content FROM lists';

	$database->ask_primary("ROLLBACK PREPARED '$_->[0]'")
	  foreach @{ $database->ask_primary('SELECT gid FROM pg_prepared_xacts')
	  };
	$self->_add_lists('final', $database->ask_primary($sql));
	$self->{application}->finish if $self->{application};
	return unless $self->has_archive;

	(my $rows, $self->{is_archived}) =
	  $self->{dba}->restore_first_backup($sql);
	$self->_add_lists('restored', $rows // []);
	return;
}

sub _add_lists
{
	my ($self, $act, $rows) = @_;
	my $now = clock_gettime(CLOCK_MONOTONIC);

	append_to_file($self->{history}, join '',
		map { "$now $now nobody $act $_->[0] 0 ok - - $_->[1]\n" } @$rows);
	return;
}

=item $nemesis->finish_consumers

After finish(), ends the consumers.  Returns the folder with what they have.

=cut

sub finish_consumers
{
	my ($self) = @_;
	return $self->{consumers}->finish($self->{dba});
}

=item $nemesis->has_archive

Whether the nodes archive their WAL.  If not, finish() restores no backup.

=item $nemesis->is_archived

Whether the primary has archived all its WAL, after finish().

=item $nemesis->unmet

The faults that were never made.

=item $nemesis->refusals

How often a rejoin has refused to discard committed WAL, which only a leader without
that WAL can cause.

=item $nemesis->failed_assertions

The lines of the logs about these.  A server restarts after one, as it does after many faults.

=cut

sub has_archive
{
	return 1;
}

sub is_archived
{
	my ($self) = @_;
	return $self->{is_archived};
}

sub refusals
{
	my ($self) = @_;

	# A node that keeps foreign data without cause stays out of step, which is a finding.
	return $self->_count_in_logs(
		qr/node \d+ refuses to discard (?!data that the cluster has not)/);
}

sub failed_assertions
{
	my ($self) = @_;
	return
	  map { $self->{database}->log_of($_) =~ /\bTRAP: .*/g }
	  $self->{database}->servers;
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
	my ($first, @others) = $self->{database}->data_nodes;

	$self->{database}->wait_for_standbys($self->{database}->wait_for_primary,
		$first, @others);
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
		map({ "not possible here: $_" } $self->{outages}->impossible_faults),
		$self->{dba}->summary,
		$self->{consumers} ? $self->{consumers}->errors : (),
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
	  $self->{database}->servers;
}

=head1 METHODS FOR FAULTS

=over

=item $nemesis->announce($words)

Prints what happens, with its time.

=item $nemesis->report($words)

Likewise for a finding.

=cut

sub announce
{
	my ($self, $words) = @_;

	$self->_record_groups;
	note sprintf '%8.3f  %s',
	  clock_gettime(CLOCK_MONOTONIC) - $self->{began}, $words;
	return;
}

sub report
{
	my ($self, $words) = @_;
	my $states = join ', ',
	  map { "node $_ is \"" . $self->{chronicle}->state_of($_) . '"' }
	  $self->{database}->ids;

	$self->announce("FINDING: $words; $states");
	push @{ $self->{findings} },
	  sprintf 'round %d (%s), at %.1f: %s; %s', $self->{round}{number},
	  join(', ', @{ $self->{round}{faults} }),
	  clock_gettime(CLOCK_MONOTONIC) - $self->{began}, $words, $states;
	return;
}

=item $nemesis->set_away($id, $how)

The node is no part of a majority, and is not asked, until the round ends or it starts.

=item $nemesis->allow_end($id)

The server may exit once in this round, and is started again at the round's end.

=item $nemesis->request_stop($id, $signal)

Signals the postmaster, which has to exit in this round.

=item $nemesis->switch_off(@ids)

Cuts the power of these nodes.

=item $nemesis->fill_disks(@ids)

Foreign files take all free space of these nodes, side by side, until the round ends.

=item $nemesis->sync(@ids)

What the test has done to the files of these nodes will survive that.

=cut

sub set_away
{
	my ($self, $id, $how) = @_;

	$self->{is_away}{$id} = $how;
	$self->_record_groups;
	return;
}

sub allow_end
{
	my ($self, $id) = @_;

	$self->{may_end}{$id} = 1;
	return;
}

sub request_stop
{
	my ($self, $id, $signal) = @_;

	$self->allow_end($id);
	$self->{must_end}{$id} = 1;
	kill $signal, $self->{database}->node($id)->{_pid}
	  if $self->_has_postmaster($id);
	return;
}

sub switch_off
{
	my ($self, @ids) = @_;

	$self->announce($self->_cut_power($_)) foreach @ids;
	return;
}

sub fill_disks
{
	my ($self, @ids) = @_;

	system 'sh', '-c',
	  'for file; do cat /dev/zero >>"$file" 2>/dev/null & done; wait', 'sh',
	  map { $self->_filler($_) } @ids;
	return;
}

sub sync
{
	return;
}

=item $nemesis->start($id)

Starts a server that is down.  Does not wait until it accepts connections, for which it
may need the other nodes.

=cut

sub start
{
	my ($self, $id) = @_;
	my $database = $self->{database};
	my $node     = $database->node($id);
	my $from     = $database->log_size($id);

	local $ENV{LD_PRELOAD} = PgLeader::Build::module('sick_host');
	$node->{_pid} = undef;
	$database->_forget($id);
	$self->{chronicle}->set_state($id, 'starting');
	system_or_bail('pg_ctl', '-W', '-D', $node->data_dir, '-l',
		$node->logfile, '-o', '--cluster-name=' . $node->name, 'start');
	$database->wait_for(
		sub {
			$self->_has_postmaster($id)
			  || $database->log_of($id, $from) =~
			  /FATAL|^postgres: |database system is shut down/m;
		},
		"node $id to start");
	$database->{running}{$id} = 1 if $database->wanted_role($id);
	delete $self->{$_}{$id} foreach qw(is_away may_end must_end);
	$self->announce("node $id started");
	return;
}

=item $nemesis->cut($from, $to, $protocol)

As in L<PgLeader::Hosts>, until the round ends.

=item $nemesis->allow_tcp_backoff

TCP loses packets from now on, so it may remain silent for a while after the round.

=item $nemesis->commit_alone($primary, $part)

The primary sends nothing more, and is lost a moment later with what it has committed
alone.  Returns these words.

=back

=cut

sub cut
{
	my ($self, $from, $to, $protocol) = @_;

	$self->{is_cut}{"$from $to"} = 1;
	$self->allow_tcp_backoff if $protocol eq 'tcp';
	$self->_record_groups;
	$self->{hosts}->cut($from, $to, $protocol);
	return;
}

sub allow_tcp_backoff
{
	my ($self) = @_;

	$self->{tcp_cut_at} //= clock_gettime(CLOCK_MONOTONIC);
	return;
}

sub commit_alone
{
	my ($self, $primary, $part) = @_;

	$self->_hold_back_wal($primary);
	$self->_wait_a_moment(0.2 + $part / 2);
	return $self->_lose_primary($primary);
}

#
# Chance, and what is known
#

# From 0 to 1.  The outages have a sequence of their own, so that they stay the same if
# timing changes how many numbers the other faults take.
sub _draw
{
	my ($self, $kind) = @_;
	my $state =
	  \$self->{chance}{ ($kind // '') eq 'outages' ? $kind : 'common' };

	$$state = ($$state * 1103515245 + 12345) % 2**31;
	return $$state / 2**31;
}

# Each fault once, in any order, before one comes again.
sub _next_fault
{
	my ($self, $kind) = @_;
	my $deck = $self->{decks}{$kind};

	@$deck = @{ $self->{faults}{$kind} } unless @$deck;
	return splice @$deck, $self->_draw($kind) * @$deck, 1;
}

sub _wait_a_moment
{
	my ($self, $seconds) = @_;
	select undef, undef, undef, $seconds;
	return;
}

# For each node that is there, those that it can talk to by both protocols.
sub _record_groups
{
	my ($self) = @_;
	my @there = grep { !$self->{is_away}{$_} && !$self->{is_harmed}{$_} }
	  $self->{database}->ids;
	my $groups = 'groups';

	@there = () if grep { $_ eq 'silent' } values %{ $self->{is_away} };
	foreach my $id (@there)
	{
		$groups .= ' ' . join ',',
		  grep { !$self->{is_cut}{"$id $_"} && !$self->{is_cut}{"$_ $id"} }
		  @there;
	}
	$self->{chronicle}->record($groups) if $groups ne ($self->{groups} // '');
	$self->{groups} = $groups;
	return;
}

# A server that is starting may not have written its process ID yet.
sub _has_postmaster
{
	my ($self, $id) = @_;
	my $database = $self->{database};
	my $node     = $database->node($id);

	if (!defined $node->{_pid} && open my $file,
		'<', $node->data_dir . '/postmaster.pid')
	{
		($node->{_pid}) = (readline($file) // '') =~ /^(\d+)\n/;
	}
	return $database->_has_postmaster($id);
}

# Twice, as a postmaster has no command line for a moment when it restarts in place.
sub _is_down
{
	my ($self, $id) = @_;

	return
		 !$self->_has_postmaster($id)
	  && !$self->{database}->processes($id)
	  && !$self->_has_postmaster($id);
}

# Whoever accepts writes, if somebody but $former does now.  Any other server might keep
# the question waiting.
sub _find_primary
{
	my ($self, $former) = @_;
	my $database = $self->{database};

	foreach my $id (grep { !$self->{is_away}{$_} && $_ != ($former // -1) }
		$database->ids)
	{
		return $self->{primary} = $id
		  if $self->{chronicle}->state_of($id) eq 'primary'
		  && $database->takes_writes($id);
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
	$self->{chronicle}->set_state($id, 'down');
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

	$self->set_away($id, 'off');
	$self->allow_end($id);
	$self->{database}->power_off($id)
	  if !$self->_is_down($id)
	  && defined $self->{database}->node($id)->{_pid};
	$self->{chronicle}->set_state($id, 'down');
	return "node $id without power";
}

sub _cut_all_power
{
	my ($self)  = @_;
	my $is_away = $self->{is_away};
	my @there   = grep { ($is_away->{$_} // 'frozen') eq 'frozen' }
	  $self->{database}->ids;

	$self->set_away($_, 'off') foreach @there;
	$self->{database}->freeze($_)
	  foreach grep { $self->_has_postmaster($_) } @there;
	$self->_cut_power($_) foreach @there;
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

	$self->request_stop($id, $signal);
	return "node $id: $mode stop";
}

sub _transfer
{
	my ($self, $id, $part) = @_;
	my $call =
	  $part < 0.3 || $id == $self->{primary}
	  ? 'pg_leader_step_down()'
	  : 'pg_leader_transfer(' . $self->{database}->node_id($id) . ')';

	$self->{database}->session($self->{primary})->query("SELECT $call");
	return "node $self->{primary}: $call";
}

sub _reload
{
	my ($self, $id, $part) = @_;
	my $interval = 40 + int(20 * $part) . 'ms';

	$self->{database}->set($id, heartbeat_interval => $interval);

	# A power cut would leave zeros in place of the new line.
	$self->sync($id);
	$self->{database}->session($id)->query('SELECT pg_reload_conf()');
	return "node $id: heartbeats each $interval";
}

sub _lose_data
{
	my ($self, $id) = @_;
	my $data = $self->{database}->node($id)->data_dir;

	$self->_cut_power($id);
	return "node $id is the only voter, and loses only power"
	  if $self->{database}->is_only_voter($id);
	$self->set_away($id, 'lost');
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

	$self->fill_disks($id);

	# A checkpoint without room ends the server.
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
			$self->cut($id,    $other, $protocol) unless $way eq 'to';
			$self->cut($other, $id,    $protocol) unless $way eq 'from';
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
		$self->cut($former, $other,  'udp');
		$self->cut($other,  $former, 'udp') if $part < 0.7;
	}
	$self->_wait_a_moment(0.01)
	  until ($self->_find_primary($former) // $former) != $former
	  || clock_gettime(CLOCK_MONOTONIC) > $end;

	# Longer than a client waits for an answer: then some are here, some there.
	$self->_wait_a_moment(2.5 + $part);
	return "no datagrams from node $former, so node $self->{primary} leads";
}

sub _commit_alone
{
	my ($self, $id, $part) = @_;
	return $self->commit_alone($self->{primary}, $part);
}

# As commit_alone(), but clients do not wait for a standby any more; or the server lives on.
sub _cancel_commits
{
	my ($self, $id, $part) = @_;
	my $session = $self->{database}->session($self->{primary});
	my $way     = $part < 0.5 ? 'cancel' : 'terminate';
	my $waiting = q{FROM pg_stat_activity WHERE wait_event = 'SyncRep'};
	my $end     = clock_gettime(CLOCK_MONOTONIC) + 2;

	$self->_hold_back_wal($self->{primary});
	until (@{ $session->query("SELECT pid $waiting") // [1] }
		  || clock_gettime(CLOCK_MONOTONIC) > $end)
	{
		$self->_wait_a_moment(0.01);
	}
	my $ended =
	  @{ $session->query("SELECT pg_${way}_backend(pid) $waiting") // [] };
	$self->_wait_a_moment(0.1);
	return "node $self->{primary}: $way $ended commits; "
	  . (
		  $part * 10 % 2
		? $self->_lose_primary($self->{primary})
		: 'it sends nothing more');
}

sub _hold_back_wal
{
	my ($self, $primary) = @_;
	my %processes = $self->{database}->processes($primary);

	# Those of consumers go on, and must not send what the standbys lack.
	kill 'STOP',
	  grep { $processes{$_} =~ /walsender (?!consumer )/ } keys %processes;

	# It leads on until stall_timeout, and nobody can commit meanwhile.
	$self->set_away($primary, 'silent');
	return;
}

sub _lose_primary
{
	my ($self, $primary) = @_;

	$self->_cut_power($primary);
	return "node $primary sent nothing more, and lost power";
}

#
# Rounds
#

# Returns whether the cluster is whole again, be it with help.
sub _play_round
{
	my ($self)   = @_;
	my $database = $self->{database};
	my $began    = clock_gettime(CLOCK_MONOTONIC);
	my $findings = $self->findings;
	my @offsets  = map { $database->log_size($_) } $database->servers;
	my $number   = ++$self->{rounds};

	$self->{round} = { number => $number, faults => [] };
	$self->{consumers}->rewrite_catalogs($self->{primary})
	  if $self->{consumers} && defined $self->{primary};
	$self->_try('_break');
	my $is_whole = $self->_try('_heal') || $self->_try('_heal');

	# Of a long log, only the end is kept.
	if ($self->findings > $findings
		|| clock_gettime(CLOCK_MONOTONIC) - $began > LONG_ROUND)
	{
		append_to_file(
			"$PostgreSQL::Test::Utils::log_path/round${number}_node$_.log",
			$database->log_of($_, $offsets[$_]))
		  foreach $database->servers;
		$self->announce("that was round $number");
	}
	return $is_whole;
}

sub _try
{
	my ($self, $step) = @_;

	return 1 if eval { $self->$step; 1 };
	$self->report($@ =~ s/\s+/ /gr =~ s/ $//r);
	return 0;
}

sub _begin_fault
{
	my ($self, $name) = @_;

	push @{ $self->{round}{faults} }, $name;
	push @{ $self->{in_force} },      $name;
	$self->{chronicle}->record("begins $name");
	$self->announce("... $name");
	return;
}

# It comes again in another round.
sub _miss
{
	my ($self, $kind, $name) = @_;

	$self->announce('that did not succeed');
	$self->{missed}{$name}++;
	push @{ $self->{decks}{$kind} }, $name;
	return;
}

sub _break
{
	my ($self) = @_;
	my @kinds = grep { $self->_wanted($_) } $self->_application_kinds;

	return $self->_play_outage($kinds[ $self->_draw('outages') * @kinds ])
	  if @kinds
	  && ($self->_draw('outages') < 0.3
		|| !grep { $self->_wanted($_) } qw(failures dba outages));
	return $self->_play_outage('outages')
	  if $self->_wanted('outages')
	  && ($self->_draw('outages') < 0.25
		|| !$self->_wanted('dba') && !$self->_wanted('failures'));

	my $is_for_dba = $self->_draw < 0.4 || !$self->_wanted('failures');

	$self->_play_dba if $is_for_dba && $self->_wanted('dba');
	$self->_fail     if @{ $self->{faults}{failures} };
	return;
}

sub _play_outage
{
	my ($self, $kind) = @_;
	my $name = $self->_next_fault($kind);
	my ($place, $part) = map { $self->_draw('outages') } 1 .. 2;

	# In overtime, only what is still missing is worth its time.
	return unless grep { $_ eq $name } $self->_wanted($kind);

	my $primary  = $self->_wait_until_all_can_lead;
	my @standbys = grep { $_ != $primary } $self->{database}->voters;

	push @standbys, splice @standbys, 0, $place * @standbys;
	$self->_begin_fault($name);
	return $self->_miss($kind, $name)
	  unless $self->{$kind}->make($name,
		{ primary => $primary, standbys => \@standbys, part => $part });
	$self->{made}{$name}++;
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
	my @others  = grep { $_ != $primary } $database->voters;
	my $hits    = $dba->hits($name);
	my $id =
		$hits eq 'primary' || $hits eq 'any' && $place < 0.3
	  ? $primary
	  : splice @others, $place * 1000 % @others, 1;
	my $case =
	  { fault => $name, id => $id, primary => $primary, part => $part };
	my @lagging =
	  $self->{dba_rounds}++ % 2 == 0
	  ? (
		splice(@others, 0, ($database->voters - 1) / 2),
		$database->witnesses)
	  : ();
	my $done;

	# A frozen node answers no reads, which the judges have to know.
	$case->{set_frozen} = sub {
		delete $self->{is_away}{$id};
		$self->{is_away}{$id} = 'frozen' if $_[0];
		$self->_record_groups;
	};
	$self->_begin_fault($name);
	if ($dba->prepare($case) && $self->_wait_until_all_can_lead == $primary)
	{
		$self->switch_off(@lagging);
		$dba->wait_for_wal($id);
		$self->{is_harmed}{$id} = 1;
		$self->allow_end($id);
		$self->_record_groups;
		$done = $dba->harm($case);
		$self->sync($id);
	}
	if (!defined $done)
	{
		$dba->release($id);
		return $self->_miss('dba', $name);
	}

	$self->announce($done);
	$self->{made}{$name}++;
	$self->switch_off(grep { $_ != $id } $primary, @others) if @lagging;
	foreach my $returning ($id, @lagging)
	{
		$self->_is_down($returning)
		  ? $self->start($returning)
		  : $dba->release($returning);
	}
	delete $self->{may_end}{$id};
	$self->announce('back as members: ' . join ' ', $id, @lagging);

	# Time for an election that must not happen, and for clients to use its winner.
	$self->_wait_a_moment(@lagging ? 4 : 2 * $pause**2);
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
			|| grep { !$self->_has_postmaster($_) } $id,
			$self->{primary})
		{
			push @{ $self->{decks}{failures} }, $name;    # in another round
			next;
		}
		if ($name =~ /killed|stop|full/)
		{
			$self->set_away($id, 'off');
			$self->allow_end($id);
		}
		$self->{made}{$name}++;
		$self->_begin_fault($name);
		$self->announce($make{$name}->($self, $id, $part));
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
	my ($self) = @_;
	my $was_harmed = %{ $self->{is_harmed} };

	$self->_end_faults;
	$self->_help unless PgLeader::Process::poll(sub { $self->_is_healthy });
	$self->announce($_)
	  foreach $self->{dba}->resolve_clash($self->{primary}) // ();
	%$_ = () foreach @$self{qw(is_harmed may_end)};
	$self->_wait_until_all_can_lead if $was_harmed;
	$self->announce("whole: node $self->{primary} is the primary");

	# Each timeline has its own file for the present piece of WAL, and nobody
	# removes those: two dozen would fill the disk.
	$self->{database}->session($self->{primary})
	  ->query('SELECT pg_switch_wal()');
	return;
}

sub _end_faults
{
	my ($self) = @_;
	my ($database, $chronicle, $is_away) =
	  @$self{qw(database chronicle is_away)};

	$self->{outages}->undo;
	if ($self->{hosts})
	{
		$self->{hosts}->mend;
		unlink map { $self->_filler($_) } $database->servers;
	}
	$self->{is_cut} = {};
	$database->thaw($_) foreach $database->servers;
	$self->_start_ended_servers;
	delete $is_away->{$_}
	  foreach grep { $is_away->{$_} ne 'lost' && !$self->{must_end}{$_} }
	  keys %$is_away;

	# TCP doubles its pauses, so it can be silent for as long again as it was cut.
	if (defined(my $cut_at = delete $self->{tcp_cut_at}))
	{
		$chronicle->record('begins TCP backoff');
		$chronicle->record('ends TCP backoff',
			2 * clock_gettime(CLOCK_MONOTONIC) - $cut_at);
	}
	$chronicle->record("ends $_") foreach splice @{ $self->{in_force} };
	$self->announce('healed');
	return;
}

sub _start_ended_servers
{
	my ($self) = @_;
	my $database = $self->{database};

	foreach my $id ($database->ids)
	{
		next
		  if ($self->{is_away}{$id} // '') eq 'lost' || !$self->_is_down($id);
		if (!$self->{may_end}{$id})
		{
			# A server that cannot start is left to _help().
			next if $self->{round}{exits}{$id}++;
			my @errors = $database->log_of($id) =~
			  /((?:FATAL|PANIC):  (?!the database system is|terminating).*)/g;
			$self->report("node $id has exited by itself ("
				  . ($errors[-1] // 'no error')
				  . ')');
		}
		$self->start($id);
	}
	return;
}

# Only an operator can give up what was written outside the cluster.
sub _answer_refusals
{
	my ($self) = @_;

	foreach my $id (grep { !$self->{is_away}{$_} && !$self->_is_down($_) }
		$self->{dba}->refusing_nodes)
	{
		my $primary = $self->_find_primary // return;

		$self->{database}->power_off($id);
		$self->{dba}->request_clone($id, $primary);
		$self->announce("node $id keeps foreign data, and is asked to clone");
		$self->start($id);
	}
	return;
}

sub _out_of_step
{
	my ($self) = @_;

	return grep {
			 $self->{must_end}{$_}
		  || $self->{chronicle}->state_of($_) !~
		  /^(primary|streaming|witness)$/
	} $self->{database}->ids;
}

# So that the run can go on: first a restart, then new data.
sub _help
{
	my ($self) = @_;
	my $database = $self->{database};

	$self->report(
		'the nodes are not back in step after '
		  . $PostgreSQL::Test::Utils::timeout_default . ' s'
		  . join '',
		map({ ", node $_ has not stopped" } keys %{ $self->{must_end} }),
		map { ", $_" } $self->{lag} // ());
	$database->dump_all('before the nemesis helps');
	foreach my $harm (qw(_cut_power _lose_data))
	{
		my @ids = $self->_out_of_step;

		@ids = $database->ids unless @ids;
		last if $harm eq '_lose_data' && !defined $self->_find_primary;
		foreach my $id (grep { ($self->{is_away}{$_} // '') ne 'lost' } @ids)
		{
			next if $harm eq '_lose_data' && $id == $self->{primary};
			$self->announce('to help: ' . $self->$harm($id));
		}
		return if PgLeader::Process::within(60, sub { $self->_is_healthy });
	}
	die "no help makes the cluster whole\n";
}

# Positions alone say nothing about foreign data.  Returns the primary.
sub _wait_until_all_can_lead
{
	my ($self) = @_;
	my $database = $self->{database};
	my $noted_at;

	$database->wait_for(
		sub {
			$self->_is_healthy or return 0;
			my @notes;
			foreach my $id (grep { $_ != $self->{primary} } $database->voters)
			{
				my $status = $database->try_status($id) // return 0;
				return 0
				  if !defined $status->{rank}
				  || !defined $status->{streams_from};
				push @notes, $status->{note} // ();
			}
			@notes = grep { !$self->{lasting_notes}{$_} } @notes or return 1;
			$noted_at //= clock_gettime(CLOCK_MONOTONIC);
			return 0
			  if clock_gettime(CLOCK_MONOTONIC) < $noted_at + NOTE_PATIENCE;
			$self->announce("a standby's note stays: $_") foreach @notes;
			$self->{lasting_notes}{$_} = 1 foreach @notes;
			return 1;
		},
		'standbys that can take over');
	return $self->{primary};
}

# Does everybody stream, and have what the primary has had?
sub _is_healthy
{
	my ($self)   = @_;
	my $database = $self->{database};
	my @lost = grep { ($self->{is_away}{$_} // '') eq 'lost' } $database->ids;
	my %is_lost = map { $_ => 1 } @lost;

	delete $self->{lag};
	$self->_answer_refusals;
	$self->_start_ended_servers;
	return 0 if grep { !$is_lost{$_} } $self->_out_of_step;

	my $primary = $self->_find_primary // return 0;
	my $lsn =
	  $database->session($primary)->query('SELECT pg_current_wal_flush_lsn()')
	  // return 0;
	my $sql = "SELECT pg_last_wal_replay_lsn() >= '$lsn->[0][0]'";
	foreach
	  my $id (grep { $_ != $primary && !$is_lost{$_} } $database->data_nodes)
	{
		my $session      = $database->session($id);
		my $has_replayed = PgLeader::Process::within(
			1,
			sub {
				my $rows = $session->query($sql) // return 0;
				return ($rows->[0][0] // 'f') eq 't';
			});

		$self->{lag} = "node $id: " . ($session->error // 'replay is behind')
		  unless $has_replayed;
		return 0
		  unless $has_replayed
		  && $self->{chronicle}->state_of($id) eq 'streaming';
	}

	# Now there is somebody to copy from, and to go on meanwhile.
	$self->_replace_data($_) foreach @lost;
	return @lost == 0;
}

sub _replace_data
{
	my ($self, $id) = @_;

	# An earlier attempt may have left a server behind.
	$self->_cut_power($id);
	$self->set_away($id, 'lost');
	$self->{database}->node($id)->{_pid} = undef;
	$self->_reclone($id);
	delete $self->{$_}{$id} foreach qw(is_away may_end must_end);
	$self->announce("node $id has a new copy of the data");
	return;
}

sub _reclone
{
	my ($self, $id) = @_;

	$self->{database}->reclone($id);
	return;
}

1;
