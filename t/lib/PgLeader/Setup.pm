
=head1 NAME

PgLeader::Setup - single servers, for tests of pg_leaderctl's init and join

=head1 SYNOPSIS

  use PgLeader::Setup;

  my ($first, $second) = map { server($_) } qw(first second);
  set_up_ok($first, 'init');
  set_up_ok($second, 'join', join_file($first));

=head1 DESCRIPTION

A test that only needs a cluster uses L<PgLeader::Database>.

=cut

package PgLeader::Setup;

use strict;
use warnings;

use Exporter 'import';
use IO::Socket::INET;
use PgLeader::Ctl;
use PgLeader::Process;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

our @EXPORT = qw(server options_of set_up set_up_ok join_file server_log halt
  wait_until);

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

=back

=cut

sub wait_until
{
	my ($server, $query) = @_;

	# poll_query_until() dies of a broken pipe if psql is refused before it reads.
	my @psql = (qw(psql -XAt -d), $server->connstr('postgres'), '-c', $query);

	PgLeader::Process::poll(sub { (run_command(\@psql))[0] eq 't' })
	  or die "waited in vain for $query";
	return;
}

1;
