
=head1 NAME

PgLeaderSystems - what fails over in size.pl and sick.pl, and how size.pl causes each fault

=head1 DESCRIPTION

A system is a hash:

=over

=item C<make>

takes settings of PostgreSQL, and returns a running L<PgLeader::Cluster>, or one that
something else manages

=item C<new>

does the same, but does not call start_database(); the floor lacks it

=item C<faults>

by name, a function that causes the fault without waiting for its effect, and one that
brings the node back unless it comes by itself; both take the database and its primary

=item C<settle>

waits until the database can take the next fault, and returns its primary

=item C<end>

stops it

=item C<missing>

if present, returns what this machine lacks for it, or undef

=back

=cut

package PgLeaderSystems;

use strict;
use warnings;

use PgLeaderAutoFailover;
use PgLeaderBench;
use PgLeader::Cluster;
use PgLeaderPatroni;
use PostgreSQL::Test::Utils;
use Time::HiRes qw(sleep);

sub _conf
{
	my (%settings) = @_;
	return join '', map { "$_ = '$settings{$_}'\n" } sort keys %settings;
}

# The fields "new" and "make" of a system, given the former.
sub _makers
{
	my ($new) = @_;

	return (
		new  => $new,
		make => sub {
			my $database = $new->(@_);
			$database->start_database;
			return $database;
		});
}

sub _signal
{
	my ($signal) = @_;

	return sub {
		my ($database, $id) = @_;
		my $file = $database->node($id)->data_dir . '/postmaster.pid';

		kill $signal, slurp_file($file) =~ /\A(\d+)/;
	};
}

sub _kill_backend
{
	my ($database, $id) = @_;

	kill 'KILL', $database->value($id, 'SELECT pg_backend_pid()');
	return;
}

sub _power_off
{
	my ($database, $id) = @_;

	$database->power_off($id);
	return;
}

sub _start
{
	my ($database, $id) = @_;

	$database->start($id);
	return;
}

#
# pg_leader
#

sub _await_end
{
	my ($database, $id) = @_;

	$database->wait_for(sub { !(my @left = $database->processes($id)) },
		"the end of node $id");
	return;
}

sub _start_when_stopped
{
	my ($database, $id) = @_;

	_await_end($database, $id);
	$database->revive($id);
	return;
}

# As a service manager does: a busy backend outlives its postmaster.
sub _kill_remains
{
	my ($database, $id) = @_;

	$database->power_off($id);
	return;
}

sub _start_when_killed
{
	my ($database, $id) = @_;

	_kill_remains($database, $id);
	$database->start($id);
	return;
}

# The session may end with the server, before or instead of its answer.
sub _step_down
{
	my ($database, $id) = @_;
	my $session = $database->session($id);

	die "node $id refuses a switchover: " . $session->error
	  if !defined $session->query('SELECT pg_leader_step_down()')
	  && ($session->sqlstate // '57P') !~ /^57P/;
	return;
}

sub _pg_leader
{
	my ($timings, %params) = @_;
	my $new = sub {
		return PgLeader::Cluster->new(
			# The commit to compare with may have only the fixed list.
			fixed_list => defined $ENV{BASE_BINDIR},
			steady     => 0,
			%params,
			settings => $timings,
			conf     => _conf(@_, log_timezone => 'UTC'));
	};

	return {
		_makers($new),
		faults => {
			kill       => [ _signal('KILL'), \&_start_when_killed ],
			stop       => [ _signal('INT'),  \&_start_when_stopped ],
			switchover => [ \&_step_down ],
			backend    => [ \&_kill_backend ],
			immediate  => [ _signal('QUIT'), \&_start_when_stopped ],
			host       => [ \&_power_off,    \&_start ]
		},
		settle => sub { $_[0]->wait_until_healthy },
		end    => sub { $_[0]->stop_all('immediate') }
	};
}

#
# The floor: two plain servers, and pg_promote() at the moment of the fault
#

sub _make_floor
{
	# Servers without pg_leader are configured by hand.
	# Recovery can sleep for that interval although it was asked for promotion.
	my $database = PgLeader::Cluster->new(
		fixed_list => 1,
		steady     => 0,
		nodes      => 2,
		conf       => _conf(
			@_,
			shared_preload_libraries    => '',
			wal_retrieve_retry_interval => '5ms'));

	$database->start(0);
	$database->ask(0, 'CREATE TABLE written (id bigint)');
	return $database;
}

# Its standby is made when it is needed.  Commits wait for it, as in the others.
sub _settle_floor
{
	my ($database) = @_;
	my $primary = $database->wait_for_primary;

	return $database->wait_for_standbys($primary) if $database->running == 2;
	PgLeaderBench::make_plain_standby($database, $primary, 1 - $primary);
	$database->node($primary)
	  ->append_conf('postgresql.conf', "synchronous_standby_names = '*'");
	$database->reload($primary);
	return $primary;
}

# Reports that hold up replay are ended, or they would decide the time.
sub _promote
{
	my ($database, $primary) = @_;

	_signal('KILL')->($database, $primary);
	$database->ask(1 - $primary, <<'END');
SELECT pg_promote(false);
SELECT pg_terminate_backend(pid) FROM pg_stat_activity
WHERE state = 'idle in transaction'
END
	return;
}

# The standby is promoted when the shutdown has ended, as it then has all WAL.
sub _stop_and_promote
{
	my ($database, $primary) = @_;
	my $file    = $database->node($primary)->data_dir . '/postmaster.pid';
	my $standby = $database->open_session(1 - $primary, 'SELECT');

	_signal('INT')->($database, $primary);
	sleep 0.001 while -e $file;
	$standby->query('SELECT pg_promote(false)') // die $standby->error;
	return;
}

#
# Peers
#

sub _peer
{
	my ($class, $timings, %faults) = @_;

	return {
		_makers(sub { $class->new($timings, @_) }),
		faults => {
			kill      => [ _signal('KILL') ],
			backend   => [ \&_kill_backend ],
			immediate => [ _signal('QUIT') ],
			host      => [ \&_power_off, \&_start ],
			%faults
		},
		settle => sub { $_[0]->wait_for_standbys($_[0]->wait_until_healthy) },
		end    => sub { $_[0]->end },
		missing => sub { $class->missing }
	};
}

sub _patroni
{
	return _peer(
		'PgLeaderPatroni',
		$_[0],
		stop => [
			sub { $_[0]->stop_agent($_[1]) },
			sub { $_[0]->await_agent($_[1]); $_[0]->start($_[1]) }
		],
		switchover => [ sub { $_[0]->switch_over($_[1]) } ]);
}

=head1 FUNCTIONS

=over

=item all()

The systems, as pairs of name and hash.  C<base> is pg_leader as of another commit.

=back

=cut

sub all
{
	my %default = PgLeaderBench::default_timings();
	my %fastest = (
		heartbeat_interval   => '30ms',
		election_timeout_min => '300ms',
		election_timeout_max => '450ms');

	return (
		pg_leader => _pg_leader(\%default),
		base      => {
			%{ _pg_leader(\%default, PgLeaderBench::base_installation()) },
			missing => sub { $ENV{BASE_BINDIR} ? undef : 'BASE' }
		},
		pg_leader_bounded =>
		  _pg_leader({ %default, max_replay_lag => '500ms' }),
		pg_leader_seven   => _pg_leader(\%default, nodes => 7),
		pg_leader_nine    => _pg_leader(\%default, nodes => 9),
		pg_leader_fastest => _pg_leader(\%fastest),
		floor             => {
			make   => \&_make_floor,
			faults => {
				kill => [ \&_promote, \&_kill_remains ],
				stop =>
				  [ \&_stop_and_promote, sub { $_[0]->wait_for_end($_[1]) } ]
			},
			settle => \&_settle_floor,
			end    => sub { $_[0]->stop_all('immediate') }
		},
		patroni                  => _patroni('fastest'),
		patroni_default          => _patroni('default'),
		pg_auto_failover         => _peer('PgLeaderAutoFailover', 'fastest'),
		pg_auto_failover_default => _peer('PgLeaderAutoFailover', 'default'));
}

1;
