
=head1 NAME

PgLeader::RunNodes - three nodes of "pg_leaderctl run" on loopback addresses

=head1 SYNOPSIS

  my $nodes = PgLeader::RunNodes->new;
  $nodes->start($_, 'POSTGRES_DB=shop', '--set=work_mem=8MB') foreach 0 .. 2;
  $nodes->sql($nodes->await_primary, 'SELECT 1');

=head1 DESCRIPTION

A node's options and variables are given at each start, as by a manifest.  The
superuser's password is "secret", unless a variable says otherwise.  The nodes
are stopped when the test ends.  Their election timeouts are so long that a busy
machine causes no election.

=over

=cut

package PgLeader::RunNodes;

use strict;
use warnings;

use File::Path qw(make_path);
use File::Spec;
use IPC::Run;
use PgLeader::Cluster::Servers ();
use PgLeader::Limits;
use PgLeader::Process;
use PostgreSQL::Test::Utils;

my @all;

END
{
	local $? = $?;
	$_->stop_all foreach @all;
}

=item PgLeader::RunNodes->new

The field "folder" is for the test's files, and "scripts" is the directory of
the initialization scripts.  "prefix" may be set to a command that runs each
program of the nodes.

=cut

sub new
{
	my ($class) = @_;
	my $folder = File::Spec->rel2abs(PostgreSQL::Test::Utils::tempdir());
	my ($port, $udp_port) = (0, 0);

	($port, $udp_port) =
	  ($udp_port, PgLeader::Cluster::Servers::free_udp_port())
	  until $udp_port == $port + 1;
	make_path("$folder/scripts");
	append_to_file("$folder/secret", 'a' x 32 . "\n");
	push @all,
	  bless {
		folder  => $folder,
		scripts => "$folder/scripts",
		port    => $port,
		number  => scalar @all,
		prefix  => [],
		sockets => [ map { PostgreSQL::Test::Utils::tempdir_short() } 0 .. 2 ]
	  }, $class;
	return $all[-1];
}

sub host { return '127.0.0.' . ($_[1] + 1) }
sub data { return "$_[0]{folder}/volume$_[1]/data" }

sub _log_file
{
	my ($self, $id) = @_;
	return ($PostgreSQL::Test::Utils::test_logfile =~ s/regress_log_//r)
	  . "_$self->{number}_$id.log";
}

# The beginning of a command in the node's container.
sub _inside
{
	my ($self, $id) = @_;
	return (
		@{ $self->{prefix} },
		qw(env -u PGHOST -u PGDATABASE -u PGUSER),
		"PGPORT=$self->{port}",
		'PGDATA=' . $self->data($id),
		'PG_LEADER_NODES=' . join(',', map { $self->host($_) } 0 .. 2),
		'PG_LEADER_ADDRESS=' . $self->host($id),
		"PG_LEADER_SECRET_FILE=$self->{folder}/secret",
		"PG_LEADER_INITDB_DIRECTORY=$self->{scripts}",
		'POSTGRES_PASSWORD=secret',
		'POSTGRES_INITDB_ARGS=--wal-segsize=1 --locale=C --encoding=UTF8',
		@{ $self->{variables}[$id] });
}

=item $nodes->start($id, @variables_and_options)

=item $nodes->stop($id, $signal)

Returns the exit status.  Without a signal, it waits for the end.

=item $nodes->stop_all

=cut

sub start
{
	my ($self, $id, @words) = @_;
	my ($host, $log) = ($self->host($id), $self->_log_file($id));

	append_to_file($log, "\n--- run @words\n");
	$self->{offsets}[$id]   = -s $log;
	$self->{variables}[$id] = [ grep { !/^-/ } @words ];
	$self->{runs}[$id]      = IPC::Run::start(
		[
			$self->_inside($id),
			qw(pg_leaderctl run --set=shared_buffers=16MB),
			"--set=unix_socket_directories=$self->{sockets}[$id]",
			"--set=listen_addresses=$host",
			"--set=pg_leader.listen_addresses=$host",
			PgLeader::Limits::election_options(),
			grep { /^-/ } @words
		],
		'<',
		'/dev/null',
		'>>', $log, '2>&1');
	return;
}

sub stop
{
	my ($self, $id, $signal) = @_;
	my $run = $self->{runs}[$id];

	$run->signal($signal) if $signal;
	$self->await("node $id ends", sub { !$run->pumpable });
	$self->{runs}[$id] = undef;
	$run->finish;
	return $? >> 8;
}

sub stop_all
{
	my ($self) = @_;
	$self->stop($_, 'QUIT') foreach grep { $self->{runs}[$_] } 0 .. 2;
	return;
}

=item $nodes->said($id)

The node's output since its last start.

=item $nodes->command($id, @variables_and_command)

Runs it as by "docker exec".  Returns the exit status and all output.

=item $nodes->begin_command($id, \$output, @variables_and_command)

Starts it likewise, and returns the harness of IPC::Run.

=item $nodes->sql($id, $query, $connection_string)

Asks by TCP, as the superuser in the database "postgres" unless the string says
otherwise.  The answer is empty after an error.

=cut

sub said
{
	my ($self, $id) = @_;
	return slurp_file($self->_log_file($id), $self->{offsets}[$id]);
}

sub begin_command
{
	my ($self, $id, $output, @command) = @_;

	return IPC::Run::start(
		[ PgLeader::Process::limited($self->_inside($id), @command) ],
		'<', '/dev/null', '>&', $output);
}

sub command
{
	my ($self, $id, @command) = @_;
	my $output = '';

	$self->begin_command($id, \$output, @command)->finish;
	return ($? >> 8, $output);
}

sub sql
{
	my ($self, $id, $query, $more) = @_;
	my $server = 'host=' . $self->host($id) . " port=$self->{port}";

	return (
		run_command(
			[
				PgLeader::Process::limited(
					qw(psql -XAtqw -d),
					"$server dbname=postgres user=postgres password=secret "
					  . ($more // ''),
					'-c',
					$query)
			]))[0];
}

=item $nodes->await($what, $condition)

=item $nodes->await_ready($id)

Until the node streams, or is the primary.  Dies if it has ended.

=item $nodes->await_primary($connection_string)

Until there is a primary with three voters, whose ID it returns.

=back

=cut

sub await
{
	my ($self, $what, $condition) = @_;
	return PgLeader::Process::poll($condition) || die "waited in vain: $what";
}

sub _check_running
{
	my ($self, $id) = @_;
	die "node $id has ended:\n" . $self->said($id)
	  unless $self->{runs}[$id]->pumpable;
	return;
}

sub await_ready
{
	my ($self, $id) = @_;
	return $self->await(
		"node $id is ready",
		sub {
			$self->_check_running($id);
			$self->sql($id,
				"SELECT 1 FROM pg_leader_status WHERE takes_writes OR server_state = 'streaming'"
			);
		});
}

sub await_primary
{
	my ($self, $more) = @_;
	my $primary;

	$self->await(
		'a primary with three voters',
		sub {
			$self->_check_running($_) foreach 0 .. 2;
			($primary) = grep {
				$self->sql(
					$_, q{SELECT 1 FROM pg_leader_status WHERE takes_writes
					  AND (SELECT count(*) FROM pg_leader_nodes WHERE role = 'voter') = 3},
					$more)
			} 0 .. 2;
			defined $primary;
		});
	return $primary;
}

1;
