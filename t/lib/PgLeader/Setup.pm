
=head1 NAME

PgLeader::Setup - servers on loopback that pg_leaderctl's init and join set up

=head1 SYNOPSIS

  use PgLeader::Setup;

  my ($first, $second) = map { server($_) } qw(first second);
  set_up_ok($first, 'init');
  set_up_ok($second, 'join', join_file($first));

=cut

package PgLeader::Setup;

use strict;
use warnings;

use Exporter 'import';
use IO::Socket::INET;
use PgLeader::Ctl;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(usleep);

our @EXPORT = qw(server options_of set_up set_up_ok join_file server_log halt
  wait_until set_up_cluster start_server crash_server primary_among);

my @servers;
my $test = $$;

END
{
	local $? = $?;
	halt($_) foreach $$ == $test ? @servers : ();
}

=over

=item server($name)

A PostgreSQL::Test::Cluster without a data directory.  Its UDP port has the number
of its TCP port.

=cut

sub server
{
	my ($name) = @_;
	my $port;

	do { $port = PostgreSQL::Test::Cluster::get_free_port() }
	  until IO::Socket::INET->new(
		Proto     => 'udp',
		LocalAddr => '127.0.0.1',
		LocalPort => $port);
	push @servers, PostgreSQL::Test::Cluster->new($name, port => $port);
	return $servers[-1];
}

=item options_of($server)

The options that name it.  With their timeouts, a busy machine causes no election.

=item set_up($server, @arguments)

Runs pg_leaderctl with these options; returns exit status, output and error messages.

=item set_up_ok($server, @arguments)

The same, but dies unless it succeeds, and returns the output.

=cut

sub options_of
{
	my ($server) = @_;

	return (
		'-D',
		$server->data_dir,
		'--address=127.0.0.1',
		'--pg-port=' . $server->port,
		'--udp-port=' . $server->port,
		map { "--set=$_" } 'unix_socket_directories=' . $server->host,
		'shared_buffers=16MB',
		'pg_leader.election_timeout_min=3s',
		'pg_leader.election_timeout_max=4s');
}

sub set_up
{
	my ($server, @arguments) = @_;
	my @result = ctl(options_of($server), @arguments);

	# PostgreSQL::Test must not try to stop a server that is gone.
	undef $server->{_pid};
	return @result;
}

sub set_up_ok
{
	my ($server, @arguments) = @_;
	my ($status, $output, $errors) = set_up($server, @arguments);

	die "pg_leaderctl @arguments failed: $errors" if $status != 0;
	return $output;
}

=item join_file($server)

The path of its copy.

=item server_log($server)

=item halt($server)

Stops it in immediate mode, if it runs, and keeps its log.

=cut

sub join_file
{
	my ($server) = @_;
	return $server->data_dir . '.pg_leader/cluster.join';
}

sub server_log
{
	my ($server) = @_;
	my $own = $server->data_dir . '.pg_leader/server.log';

	return join '', map { slurp_file($_) } grep { -e } $server->logfile, $own;
}

sub halt
{
	my ($server) = @_;
	my $own = $server->data_dir . '.pg_leader/server.log';

	system_log(qw(pg_ctl stop -s -m immediate -D), $server->data_dir)
	  if -e $server->data_dir . '/postmaster.pid';
	undef $server->{_pid};
	return unless -e $own;
	append_to_file($server->logfile, slurp_file($own));
	unlink $own;
	return;
}

=item wait_until($server, $query)

Waits until the query returns true.

=cut

sub wait_until
{
	my ($server, $query) = @_;

	# poll_query_until() dies of a broken pipe if psql is refused before it reads.
	my @psql = (qw(psql -XAt -d), $server->connstr('postgres'), '-c', $query);

	_wait_for($query, sub { (run_command(\@psql))[0] eq 't' });
	return;
}

=item set_up_cluster(\@roles, @options)

Makes a server for each role, the first by C<init> with these options, the others by
C<join>.  Returns them, in the order of their node IDs, when each has its role.

=cut

sub set_up_cluster
{
	my ($roles, @options) = @_;
	my @nodes = map { server('node' . scalar @servers) } @$roles;

	set_up_ok($nodes[0], 'init', @options);
	set_up_ok($nodes[$_], 'join', join_file($nodes[0]), "--role=$roles->[$_]")
	  foreach 1 .. $#nodes;
	wait_until($_,
		"SELECT string_agg(role, ' ' ORDER BY node_id) = '@$roles' FROM pg_leader_nodes"
	) foreach @nodes;
	return @nodes;
}

=item start_server($server, @options)

Runs C<pg_ctl start> with these options, and returns whether it has succeeded.

=cut

sub start_server
{
	my ($server, @options) = @_;
	my $log = $server->data_dir . '.pg_leader/server.log';

	return system_log(qw(pg_ctl start -s -w -l),
		$log, '-D', $server->data_dir, @options) == 0;
}

=item crash_server($server)

Kills the postmaster and its children, and waits until they are gone.

=cut

sub crash_server
{
	my ($server)     = @_;
	my $lock_file    = $server->data_dir . '/postmaster.pid';
	my ($postmaster) = slurp_file($lock_file) =~ /\A(\d+)/;

	kill 'STOP', $postmaster;
	my @children = split ' ',
	  slurp_file("/proc/$postmaster/task/$postmaster/children");
	kill 'KILL', $postmaster, @children;
	_wait_for('the end of a server', sub { !kill 0, $postmaster, @children });
	return;
}

=item primary_among(@servers)

Waits until one of these accepts writes, and returns it.

=back

=cut

sub primary_among
{
	my @candidates   = @_;
	my $takes_writes = sub {
		my (undef, $answer) =
		  shift->psql('postgres',
			'SELECT takes_writes FROM pg_leader_status');
		return $answer eq 't';
	};

	return _wait_for(
		'a primary',
		sub {
			(grep { $takes_writes->($_) } @candidates)[0];
		});
}

sub _wait_for
{
	my ($what, $condition) = @_;
	my $deadline = time + $PostgreSQL::Test::Utils::timeout_default;

	while (time < $deadline)
	{
		my $result = $condition->();
		return $result if $result;
		usleep(100_000);
	}
	die "waited in vain for $what";
}

1;
