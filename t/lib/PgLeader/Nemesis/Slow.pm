
=head1 NAME

PgLeader::Nemesis::Slow - a nemesis whose nodes are sick or overworked, but not dead

=head1 SYNOPSIS

  my $nemesis = PgLeader::Nemesis::Slow->new(
	layout => 'stored', nodes => 3, seed => 7, faults => ['slow']);

=head1 DESCRIPTION

A L<PgLeader::Nemesis::Members> whose rounds are episodes: ten calm seconds, in which the clients
show their throughput, and then one fault.  script/dev/test/check_liveness.pl judges each
episode by that throughput or by its failovers.

The kind C<slow> has the faults of L<PgLeader::Nemesis::Sickness>, on the primary, on a standby or
on all nodes, and those of L<PgLeader::Nemesis::Workloads>.  The kind C<busy> is one episode in
which pgbench saturates the primary for the whole run.

The clients have an ordinary role, keep their connections as a pool does, and use the
connection string of the manual.

=cut

package PgLeader::Nemesis::Slow;

use strict;
use warnings;

use parent qw(PgLeader::Nemesis::Members);

use IPC::Run;
use List::Util qw(max);
use PgLeader::Chronicle;
use PgLeader::Nemesis::Sickness;
use PgLeader::Nemesis::Workloads;
use PgLeader::Process;
use PostgreSQL::Test::Utils;

# Seconds, as in script/dev/test/check_liveness.pl.
use constant {
	BASELINE    => 10,
	WINDOW      => 5,
	SERVE_LIMIT => 30
};

# Seconds that an episode lasts at most.  That is five times stall_timeout.
use constant LONGEST_EPISODE => 50;

my @everywhere =
  ('slow syncs', 'lossy link', 'slow link', 'log hangs', 'disk filled');
my @on_primary = (@everywhere, 'lossy host', 'one-way loss', 'cut off');

# For each name, what it hits and with which fault.
my %episodes = (
	map({ ($_                => [ primary => $_ ]) } @on_primary),
	map({ ("$_ on a standby" => [ standby => $_ ]) } @everywhere),
	map({ ("$_ on all"       => [ all     => $_ ]) } @everywhere),
	map({ ($_ => [ workload => $_ ]) } PgLeader::Nemesis::Workloads->names));

# A primary that is merely slow has to stay, and one with a lossy link may lose its lease.  These
# are the scopes of script/dev/test/check_liveness.pl for such episodes.
my %scopes = (
	map({ ($_ => 'slow', "$_ on all" => 'slow') } 'slow syncs', 'slow link'),
	map({ ($_ => 'lossy') } 'lossy link', 'lossy host', 'one-way loss'));

my $clients = <<'END';
CREATE ROLE hog LOGIN;
CREATE ROLE app LOGIN;
GRANT ALL ON lists TO app;
-- A prepared transaction that a client has given up keeps its row locked.
ALTER ROLE app SET lock_timeout = '5s';
END

=head1 METHODS

=over

=item PgLeader::Nemesis::Slow->has_any(@names)

Whether any of these faults or kinds of faults needs this nemesis.

=cut

sub has_any
{
	my ($class, @names) = @_;
	return scalar grep { $episodes{$_} || /^(slow|busy)$/ } @names;
}

sub new
{
	my ($class, %params) = @_;

	die "these faults need namespaces for an ordinary user\n"
	  unless PgLeader::Hosts::is_possible();
	die
	  "these faults are for the layout \"stored\", without POWER and IMPATIENT\n"
	  if $params{layout} ne 'stored' || $params{power} || $params{impatient};
	die "\"busy\" has a run of its own\n"
	  if _is_busy(%params) && @{ $params{faults} } > 1;

	my $self = $class->SUPER::new(%params);

	$self->{decks}{$_} = [] foreach qw(slow busy);
	$self->{database}->ask_primary($clients);
	return $self;
}

sub _is_busy
{
	my (%params) = @_;
	return scalar grep { $_ eq 'busy' } @{ $params{faults} };
}

# These are the defaults, which other tests change to save time and space.
sub _make_database
{
	my ($self, $layout, %params) = @_;

	return $self->SUPER::_make_database(
		$layout, %params,
		wal_segment_mb => 16,
		settings       => { heartbeat_interval => '100ms' },
		conf           => "$params{conf}shared_buffers = 128MB\n");
}

# The default of wal_keep_size is more than a host's own disk holds.
sub _wal_conf
{
	my ($self, %params) = @_;
	return 'max_wal_size = 1GB' if _is_busy(%params);
	return "max_wal_size = 128MB\nwal_keep_size = 128MB";
}

# pgbench is to saturate a real disk, so its data stays in tmp_check.
sub _make_disks
{
	my ($self, %params) = @_;

	$self->SUPER::_make_disks(%params) unless _is_busy(%params);
	return;
}

sub _start_database
{
	my ($self) = @_;

	$self->{sickness} =
	  PgLeader::Nemesis::Sickness->new($self, @$self{qw(database outages)});
	return $self->SUPER::_start_database;
}

sub _kinds
{
	my ($self) = @_;
	my %others = $self->SUPER::_kinds;

	return (
		map({ $_ => [] } keys %others),
		slow => [ sort keys %episodes ],
		busy => ['busy']);
}

sub _client_program
{
	my ($self) = @_;
	return ($self->SUPER::_client_program, '--pooled');
}

sub _connection
{
	my ($self, $client) = @_;

	return
		$self->SUPER::_connection($client)
	  . ' user=app tcp_user_timeout=5000'
	  . ' keepalives_idle=2 keepalives_interval=1 keepalives_count=3';
}

sub run
{
	my ($self, $seconds) = @_;

	$self->{seconds} = $seconds;
	return $self->SUPER::run($seconds);
}

=item $nemesis->make($name, $case)

Plays an episode, for a case as in L<PgLeader::Nemesis::Outages>.  Returns false if the fault
did not come about.

=back

=cut

sub make
{
	my ($self, $name, $case) = @_;

	return $self->_saturate if $name eq 'busy';

	my ($target, $fault) = @{ $episodes{$name} };
	return $self->_exhaust($name) if $target eq 'workload';

	my @ids =
		$target eq 'all'     ? $self->{database}->ids
	  : $target eq 'primary' ? $case->{primary}
	  :                        $case->{standbys}[0];
	my $baseline = $self->{chronicle}->throughput(BASELINE);
	my $scope    = $scopes{$name} // ($target eq 'all' ? 'all' : 'one');

	$self->_begin_episode($scope, $name, @ids);
	$self->announce("node @ids: "
		  . $self->{sickness}->begin($fault, $case->{part}, @ids));
	PgLeader::Process::within(
		LONGEST_EPISODE,
		sub {
			$scope eq 'one'
			  ? $self->_has_recovered($baseline, @ids)
			  : $self->_failovers > ($scope eq 'slow' ? 0 : 1);
		});
	return 1;
}

#
# Episodes
#

sub _break
{
	my ($self) = @_;
	my $kind = $self->_wanted('busy') ? 'busy' : 'slow';

	$self->_wait_until_all_can_lead;
	$self->_wait_a_moment(BASELINE);

	# _play_outage() asks the maker of that kind.
	local $self->{$kind} = $self;
	return $self->_play_outage($kind);
}

sub _begin_episode
{
	my ($self, $scope, $name, @ids) = @_;
	my @primaries = $self->{chronicle}->primaries;

	$self->{episode} =
	  { began => PgLeader::Chronicle::now(), primaries => scalar @primaries };
	$self->{chronicle}
	  ->record("episode $scope " . (@ids ? join ',', @ids : '-') . " $name");
	return;
}

sub _failovers
{
	my ($self) = @_;
	my @primaries = $self->{chronicle}->primaries;

	return @primaries - $self->{episode}{primaries};
}

# Whether the verdict on one sick node is certain.  The clients have to have well over
# half of their throughput.  As a fault can take its time, that counts before the limit
# only if the sick node has given way.
sub _has_recovered
{
	my ($self, $baseline, $sick) = @_;
	my $chronicle = $self->{chronicle};
	my $episode   = $self->{episode};
	my $now       = PgLeader::Chronicle::now();

	$episode->{settled} = $now
	  if $chronicle->throughput(WINDOW) < 0.6 * $baseline
	  || ($chronicle->primaries)[-1] == $sick;
	my $since = max($episode->{settled} // 0,
		$episode->{began} + ($self->_failovers ? 0 : SERVE_LIMIT));

	return $now > $since + WINDOW + 2;
}

# The workload follows the primary.  PostgreSQL exits if it has no room for its recovery.
sub _exhaust
{
	my ($self, $name) = @_;
	my $workload = $self->{workload} =
	  PgLeader::Nemesis::Workloads->new($self->{database}, $name);

	$self->allow_end($_)
	  foreach $name eq 'temporary files' ? $self->{database}->ids : ();
	$self->_begin_episode('workload', $name);
	PgLeader::Process::within(
		LONGEST_EPISODE,
		sub {
			$workload->press(($self->{chronicle}->primaries)[-1]);
			$self->_wait_a_moment(0.5);
			return $self->_failovers > 1;
		});
	return $workload->has_exhausted;
}

# Most transactions leave out the branches, whose locks would keep the clients idle.
sub _saturate
{
	my ($self)     = @_;
	my $connection = $self->SUPER::_connection(0);
	my @load       = (
		qw(--client=64 --jobs=4 --builtin=tpcb-like@1 --builtin=simple-update@9),
		"--time=$self->{seconds}");

	$self->_begin_episode('busy', 'busy');
	foreach my $options ([qw(--initialize --scale=10 --quiet)], \@load)
	{
		my $output;

		local $PostgreSQL::Test::Utils::timeout_default =
		  $PostgreSQL::Test::Utils::timeout_default + $self->{seconds};
		IPC::Run::run(
			[ PgLeader::Process::limited('pgbench', @$options, $connection) ],
			'>&',
			\$output)
		  or $self->report('pgbench has failed: '
			  . ($output =~ /^pgbench: error: (.*)/m ? $1 : "status $?"));
		$self->announce("pgbench: $_")
		  foreach $output =~ /^((?:tps|latency average) = .*)/mg;
	}
	return 1;
}

sub _end_faults
{
	my ($self) = @_;

	$self->{chronicle}->record('relief') if delete $self->{episode};
	$self->{sickness}->undo;
	$_->end foreach delete $self->{workload} // ();
	return $self->SUPER::_end_faults;
}

1;
