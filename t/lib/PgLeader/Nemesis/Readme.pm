
=head1 NAME

PgLeader::Nemesis::Readme - a nemesis for the cluster of the README's quick start

=head1 SYNOPSIS

  my $nemesis =
	PgLeader::Nemesis::Readme->new(layout => 'readme', nodes => 3, seed => 7);
  $nemesis->run(60);
  $nemesis->finish;
  my ($requests, $decoded) = $nemesis->shop->records;

=head1 DESCRIPTION

A L<PgLeader::Nemesis::Members> on a cluster that C<pg_leaderctl setup> has made from a plain server,
with the list of hosts, the secret, and no other option.  The settings that tests otherwise give to
their servers could hide a default that is unsafe.  So there is no archive either, and no client
prepares transactions.

L<PgLeader::Nemesis::Shop> runs beside the usual clients, and the kind C<routines> has the faults of
L<PgLeader::Nemesis::Routines>.

C<PgLeader::Nemesis::Readme::Power> is also a L<PgLeader::Nemesis::Power>.  For its sake, methods call
C<next::method> instead of C<SUPER>.

=cut

package PgLeader::Nemesis::Readme;

use strict;
use warnings;

use parent qw(PgLeader::Nemesis::Members);

use Cwd qw(abs_path);
use IPC::Run;
use List::Util qw(sum0);
use PgLeader::Nemesis::Power;
use PgLeader::Nemesis::Routines;
use PgLeader::Nemesis::Shop;
use PgLeader::Process;
use PostgreSQL::Test::Utils;

# "setup" lets each node keep 1 GB of WAL.
use constant DISK_SIZE => '1600m';

# The first three need an archive.  A reload would leave a setting behind.
my %is_left_out =
  map { $_ => 1 } 'archive recovery', 'delta restore', 'restore test',
  'reload';

sub new
{
	my ($class, %params) = @_;

	die "the layout \"readme\" needs namespaces for an ordinary user\n"
	  unless PgLeader::Hosts::is_possible();
	@PgLeader::Nemesis::ways =
	  grep { $_ ne 'prepared' } @PgLeader::Nemesis::ways;
	my $self = $class->next::method(%params, layout => 'stored');

	$self->{shop} =
	  PgLeader::Nemesis::Shop->new($self->{database}, $self->_connection(0));
	$self->{routines} =
	  PgLeader::Nemesis::Routines->new($self,
		@$self{qw(database chronicle shop)});
	$self->{decks}{routines} = [];
	return $self;
}

=head1 METHODS

=over

=item $nemesis->shop

=item $nemesis->clean_restarts

How often the primary was restarted in a way that has to keep its unlogged rows.

=back

=cut

sub shop
{
	my ($self) = @_;
	return $self->{shop};
}

sub clean_restarts
{
	my ($self) = @_;

	return sum0(map { $self->{made}{$_} // 0 }
		  PgLeader::Nemesis::Routines::CLEAN_RESTARTS);
}

sub has_archive
{
	return 0;
}

sub finish
{
	my ($self) = @_;

	$self->{shop}->finish;
	return $self->next::method;
}

#
# The cluster
#

# Whatever has been written into the nodes' directories so far is discarded.
sub _set_up_nodes
{
	my ($self) = @_;
	my $database = $self->{database};

	foreach my $id ($database->ids)
	{
		my $node = $database->node($id);

		$database->empty_data($id);
		$database->{addresses}[$id] = "db$id:" . ($node->port + 1);

		# One log for all starts.
		mkdir $database->node_directory($id), 0700;
		append_to_file($node->logfile, '');
		symlink abs_path($node->logfile),
		  $database->node_directory($id) . '/server.log'
		  or die "could not link the log of node $id: $!";
	}
	$self->_start_plain_server(0);
	$self->_run_setup;
	$database->wait_for_roles;
	$database->ask_primary('CREATE TABLE written (id bigint)');
	return;
}

sub _start_plain_server
{
	my ($self, $id) = @_;
	my $node = $self->{database}->node($id);

	# Each round begins a new segment, and the disks are small.
	system_or_bail(
		qw(initdb --no-sync --no-locale --auth-local=trust --auth-host=scram-sha-256),
		'--wal-segsize=1', '-D', $node->data_dir);

	# The test has to find the servers and to read their logs.  Only the last line changes what they do.
	$node->append_conf('postgresql.conf', <<"END");
port = @{[ $node->port ]}
unix_socket_directories = '@{[ $node->host ]}'
log_timezone = UTC
wal_level = logical
END
	$node->append_conf('pg_hba.conf', 'host all all 10.9.0.1/32 trust');
	$self->{database}->start($id);
	return;
}

sub _run_setup
{
	my ($self)   = @_;
	my $database = $self->{database};
	my $secret   = PostgreSQL::Test::Utils::tempdir() . '/cluster.secret';
	my $list     = join ',',
	  map { "db$_:" . $database->node($_)->port } $database->ids;
	my (%runs, %output, @errors);

	$database->write_secret($secret, $PgLeader::Cluster::secret);
	local %ENV = (%ENV, %{ $database->{environment} });
	foreach my $id ($database->ids)
	{
		local $ENV{PGDATA} = $database->node($id)->data_dir;
		$runs{$id} = IPC::Run::start(
			[
				PgLeader::Process::limited($database->launcher($id)),
				qw(pg_leaderctl setup),
				"--nodes=$list", "--secret-file=$secret"
			],
			'<',
			'/dev/null',
			'>&',
			\$output{$id});
	}
	foreach my $id ($database->ids)
	{
		push @errors, "node $id: $output{$id}" unless $runs{$id}->finish;
		print "# pg_leaderctl setup on node $id:\n$output{$id}";
		$database->note_whether_running($id);
	}
	die join '', "pg_leaderctl setup has failed\n", @errors if @errors;
	return;
}

#
# Rounds
#

sub _kinds
{
	my ($self) = @_;
	my %kinds = $self->next::method;

	@$_ = grep { !$is_left_out{$_} } @$_ foreach values %kinds;
	return (%kinds, routines => [ PgLeader::Nemesis::Routines->faults ]);
}

sub _start_clients
{
	my ($self) = @_;

	$self->{shop}->start;
	return $self->next::method;
}

sub _break
{
	my ($self) = @_;
	my $has_others =
	  grep { $_ ne 'routines' && $self->_wanted($_) }
	  keys %{ $self->{decks} };

	$self->{shop}->start;
	return $self->_play_outage('routines')
	  if $self->_wanted('routines') && ($self->_draw < 0.2 || !$has_others);
	return $self->next::method;
}

sub _end_faults
{
	my ($self) = @_;

	$self->next::method;
	$self->{routines}->undo;
	return;
}

# These rolling restarts have to succeed, but unlogged rows are a reason to refuse one.
sub _configure
{
	my ($self) = @_;

	$self->{shop}->empty_stage;
	return $self->next::method;
}

sub configuration_differences
{
	my ($self) = @_;

	$self->{shop}->empty_stage;
	return $self->next::method;
}

package PgLeader::Nemesis::Readme::Power;

use mro 'c3';
use parent -norequire, qw(PgLeader::Nemesis::Readme PgLeader::Nemesis::Power);

1;
