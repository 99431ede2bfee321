
=head1 NAME

PgLeaderAutoFailover - a peer of pg_leader: pg_auto_failover

=head1 DESCRIPTION

A L<PgLeaderManaged> with a monitor, a fourth server that decides.  With three
servers a commit waits for one standby by default.

The fastest timings are its monitor's.  Agents report once a second, so a server that
was not heard of for two may be lost.

=cut

package PgLeaderAutoFailover;

use strict;
use warnings;

use parent qw(PgLeaderManaged);

use PgLeaderBench qw(run_or_die);
use PgLeaderSession;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;

# The monitor is the node after the three.
use constant MONITOR => 3;

my %timings = (
	default => {},
	fastest => {
		health_check_period               => 500,
		health_check_timeout              => 500,
		health_check_max_retries          => 1,
		health_check_retry_delay          => 100,
		node_considered_unhealthy_timeout => 2000,
		primary_demote_timeout            => 1000
	});

=head1 METHODS

=over

=item PgLeaderAutoFailover->missing

=cut

sub missing
{
	chomp(my $modules = `'$ENV{STAGE_BINDIR}/pg_config' --pkglibdir`);
	return PgLeaderManaged::find_missing('pg_autoctl')
	  // (-e "$modules/pgautofailover.so" ? undef : 'pgautofailover.so');
}

=item PgLeaderAutoFailover->new($timings)

C<default> or C<fastest>.

=back

=cut

sub new
{
	my ($class, $timings) = @_;
	my $self    = $class->SUPER::new(timings => $timings{$timings});
	my $monitor = $self->{nodes}[MONITOR] =
	  PostgreSQL::Test::Cluster->new("$self->{name}_monitor");

	$self->{sessions}[MONITOR] = PgLeaderSession->new(
		host     => $monitor->host,
		port     => $monitor->port,
		database => 'pg_auto_failover');
	return $self;
}

# A command of pg_autoctl, which keeps all its files below our folder.
sub _command
{
	my ($self, $id, $command, @options) = @_;
	my $node   = $self->node($id);
	my $folder = $self->{folder};

	return (
		'env',
		"HOME=$folder",
		"XDG_CONFIG_HOME=$folder/config",
		"XDG_DATA_HOME=$folder/data",
		"XDG_RUNTIME_DIR=$folder",
		'PG_REGRESS_SOCK_DIR=' . $node->host,
		"PG_CONFIG=$ENV{STAGE_BINDIR}/pg_config",
		'pg_autoctl',
		split(/ /, $command),
		'--pgdata',
		$node->data_dir,
		@options);
}

# Options that make a server which only this machine can reach.
sub _create_options
{
	my ($self, $id) = @_;
	return (
		'--pgport',
		$self->node($id)->port,
		qw(--hostname 127.0.0.1 --auth trust --no-ssl));
}

sub start_agent
{
	my ($self, $id) = @_;

	return $self->launch("agent$id", $self->_command($id, 'run'))
	  if -d $self->node($id)->data_dir;
	return $self->launch(
		"agent$id",
		$self->_command(
			$id,
			'create postgres',
			$self->_create_options($id),
			'--run',
			'--name',
			"node$id",
			'--listen',
			'127.0.0.1',
			'--monitor',
			'postgres://autoctl_node@127.0.0.1:'
			  . $self->node(MONITOR)->port
			  . '/pg_auto_failover'));
}

# While the monitor is made it listens everywhere, but lets only this machine in.
sub start_database
{
	my ($self) = @_;

	run_or_die(
		$self->_command(
			MONITOR,
			'create monitor',
			$self->_create_options(MONITOR)));
	run_or_die(
		$self->_command(
			MONITOR,                       'config set',
			'postgresql.listen_addresses', '127.0.0.1'));
	push @{ $self->{others} },
	  $self->launch('monitor', $self->_command(MONITOR, 'run'));
	$self->wait_for(
		sub { defined $self->session(MONITOR)->query('SELECT 1') },
		'the monitor');
	$self->ask(MONITOR,
		"ALTER SYSTEM SET pgautofailover.$_ = $self->{timings}{$_}")
	  foreach sort keys %{ $self->{timings} };
	$self->ask(MONITOR, 'SELECT pg_reload_conf()');

	# The first that asks for a place is the primary.
	$self->start(0);
	$self->wait_for_primary;
	return $self->SUPER::start_database;
}

sub _count_standbys
{
	my ($self, $primary) = @_;
	my $rows =
	  $self->session($primary)
	  ->query(
		"SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'");

	return defined $rows ? $rows->[0][0] : 0;
}

# The monitor has heard from all that they are what it wants them to be.
sub wait_until_healthy
{
	my ($self) = @_;
	my $primary;

	$self->wait_for(
		sub {
			my $rows =
			  $self->session(MONITOR)
			  ->query('SELECT nodename, goalstate FROM pgautofailover.node'
				  . ' WHERE reportedstate = goalstate AND health = 1');
			my %states = map { $_->[0] => $_->[1] } @{ $rows // [] };
			my @primaries =
			  grep { ($states{"node$_"} // '') eq 'primary' } $self->ids;

			return unless @primaries == 1;
			$primary = $primaries[0];
			return
				 2 == grep({ $_ eq 'secondary' } values %states)
			  && $self->takes_writes($primary)
			  && $self->_count_standbys($primary) == 2;
		},
		'pg_auto_failover to have three nodes in step');
	return $primary;
}

1;
