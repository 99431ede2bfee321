
=head1 NAME

PgLeader::Consumers - a subscription, pg_recvlogical and pg_receivewal, for tests

=head1 SYNOPSIS

  my $database = PgLeader::Cluster->new(conf => 'wal_level = logical');
  $database->start_database;

  my $consumers = PgLeader::Consumers->new($database);
  $consumers->subscribe('written (id bigint)');
  $consumers->start($_) foreach qw(recvlogical receivewal);
  ...
  $database->wait_for(sub { $consumers->decoded =~ /id\[bigint\]:7$/m }, 'row 7');
  my $rows = $consumers->subscribed('SELECT id FROM written');
  $consumers->stop_all;

=head1 DESCRIPTION

The three consumers are named C<subscription>, C<recvlogical> and C<receivewal>, and so
are their slots.  They log in as C<consumer>, with one connection string for all
servers.  A program that exits is started again, as by a service manager, but no slot
is ever created twice.  Their logs are among those of the test.

=cut

package PgLeader::Consumers;

use strict;
use warnings;

use IPC::Run;
use PgLeader::Process;
use PgLeaderSession;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;

# Runs its arguments again and again, until SIGTERM.  It has a process group of its own.
my $service_manager = <<'END';
trap 'trap "" TERM; kill -TERM 0; kill -CONT 0; wait; exit' TERM
while :; do
	"$@" &
	wait $!
	status=$?
	echo "$(date -u '+%F %T.%3N') exit status $status"
	sleep 0.2
done
END

# Before PgLeader::Hosts puts its own pg_ctl first: the subscriber is on none of the hosts.
my $path = $ENV{PATH};

my $test = $$;
my @instances;

END
{
	my $status = $?;
	$_->stop_all foreach $$ == $test ? @instances : ();
	$? = $status;
}

=head1 METHODS

=over

=item PgLeader::Consumers->new($database, $connection)

Creates the role in a database that runs.  The connection string is optional.

=cut

sub new
{
	my ($class, $database, $connection) = @_;
	my $self = bless {
		database   => $database,
		connection => ($connection // $database->connection)
		  . ' user=consumer',
		folder   => PostgreSQL::Test::Utils::tempdir(),
		services => {},
		has_slot => {},
	}, $class;

	mkdir $self->wal_folder or die "could not create a directory: $!";
	append_to_file($self->decoded_file, '');
	$database->ask_primary(
		'CREATE ROLE consumer LOGIN REPLICATION IN ROLE pg_read_all_data');
	push @instances, $self;
	return $self;
}

=item $consumers->subscriber

The subscriber's server, a PostgreSQL::Test::Cluster without pg_leader.  The first call
starts it.

=item $consumers->subscribed($sql)

The rows of a query there.

=cut

sub subscriber
{
	my ($self) = @_;

	return $self->{subscriber} if defined $self->{subscriber};
	local $ENV{PATH} = $path;
	my $node = PostgreSQL::Test::Cluster->new('subscriber' . @instances);
	$node->init;
	$node->append_conf('postgresql.conf', <<'END');
log_statement = none
log_timezone = UTC
max_prepared_transactions = 10
wal_retrieve_retry_interval = 200ms
wal_receiver_status_interval = 1s
END
	$node->start;
	$self->{session} = PgLeaderSession->new(
		host    => $node->host,
		port    => $node->port,
		timeout => $PostgreSQL::Test::Utils::timeout_default);
	return $self->{subscriber} = $node;
}

sub subscribed
{
	my ($self, $sql) = @_;

	$self->subscriber;
	return $self->{session}->query($sql)
	  // die "subscriber, $sql: " . $self->{session}->error;
}

=item $consumers->subscribe('written (id bigint)', ...)

Publishes these tables, creates them on the subscriber, subscribes, and waits for the
initial copy.

=cut

sub subscribe
{
	my ($self, @tables) = @_;

	$self->{database}
	  ->ask_primary('CREATE PUBLICATION publication FOR TABLE ' . join ', ',
		map { s/ .*//sr } @tables);
	$self->subscribed("CREATE TABLE $_") foreach @tables;
	$self->subscribed('CREATE SUBSCRIPTION subscription'
		  . " CONNECTION '$self->{connection}' PUBLICATION publication");
	$self->wait_for_copy;
	return;
}

=item $consumers->wait_for_copy

Waits until no table of a subscription is in its initial copy.

=cut

sub wait_for_copy
{
	my ($self) = @_;
	my $sql = q{SELECT FROM pg_subscription_rel WHERE srsubstate <> 'r'};

	$self->{database}
	  ->wait_for(sub { !@{ $self->subscribed($sql) } }, 'the initial copy');
	return;
}

=item $consumers->start($name, @options)

Starts C<recvlogical>, with test_decoding, or C<receivewal>.  The first start creates
the slot.

=cut

sub start
{
	my ($self, $name, @options) = @_;
	my %create = (
		recvlogical =>
		  "pg_create_logical_replication_slot('$name', 'test_decoding')",
		receivewal => "pg_create_physical_replication_slot('$name', true)");
	my %arguments = (
		recvlogical => [
			qw(--start --fsync-interval=1 --option=skip-empty-xacts),
			'--file=' . $self->decoded_file
		],
		receivewal => [ '--directory=' . $self->wal_folder ]);

	$self->{database}->ask_primary("SELECT $create{$name}")
	  unless $self->{has_slot}{$name}++;
	$self->start_service($name, "pg_$name",
		"--slot=$name", "--dbname=$self->{connection}",
		'--no-loop', '--status-interval=1', @{ $arguments{$name} }, @options);
	return;
}

=item $consumers->start_service($name, @command)

Runs any program in the same way.

=item $consumers->stop($name)

=item $consumers->stop_all

Ends one program; or all, and the subscriber.

=cut

sub start_service
{
	my ($self, $name, @command) = @_;

	$self->{services}{$name} = IPC::Run::start(
		[
			qw(setpriv --pdeathsig TERM setsid bash -c),
			$service_manager, $name, @command
		],
		'<',
		'/dev/null',
		'>>',
		$self->log_file($name),
		'2>&1');
	return;
}

sub stop
{
	my ($self, $name) = @_;
	my $service = delete $self->{services}{$name};
	my $group   = $service->{KIDS}[0]{PID};

	# A program may wait for the last word of a server that is gone.
	$service->signal('TERM');
	kill 'KILL', -$group
	  unless PgLeader::Process::poll(
		sub { PgLeader::Process::title($group) eq '' });
	$service->finish;
	return;
}

sub stop_all
{
	my ($self) = @_;

	$self->stop($_) foreach keys %{ $self->{services} };
	local $ENV{PATH} = $path;
	$self->{subscriber}->stop('immediate') if defined $self->{subscriber};
	return;
}

=item $consumers->log_file($name)

Where a consumer or another program writes its messages.

=item $consumers->decoded_file, $consumers->decoded

The output of pg_recvlogical: its path, and its text.

=item $consumers->wal_folder

The directory of pg_receivewal.

=item $consumers->recovery_settings

For a restore from the files that pg_receivewal has completed; see L<PgLeader::Archive>.

=back

=cut

sub log_file
{
	my ($self, $name) = @_;
	my ($test_name) = $0 =~ m{([^/]*?)(?:\.pl)?$};

	return $name eq 'subscription'
	  ? $self->subscriber->logfile
	  : "$PostgreSQL::Test::Utils::log_path/${test_name}_$name.log";
}

sub decoded_file
{
	my ($self) = @_;
	return "$self->{folder}/decoded";
}

sub decoded
{
	my ($self) = @_;
	return slurp_file($self->decoded_file);
}

sub wal_folder
{
	my ($self) = @_;
	return "$self->{folder}/wal";
}

# "latest" would end before the first term that has no timeline.
sub recovery_settings
{
	my ($self)   = @_;
	my $folder   = $self->wal_folder;
	my ($newest) = reverse sort grep { /\.history$/ } slurp_dir($folder);

	return (
		restore_command          => "cp '$folder/%f' '%p' 2>/dev/null",
		recovery_target_timeline => hex substr $newest,
		0, 8);
}

1;
