# A node without channel binding does not send the nodes' password in clear, unless the rules of some node ask for that.
#
# If this broke, whoever can listen at the port of a stopped member would learn the password, or
# a login by "password", LDAP or PAM would stop working.

use strict;
use warnings;

use IO::Socket::INET;
use PgLeader::Ctl;
use PgLeader::Process;
use PgLeader::Setup;
use POSIX ();
use PostgreSQL::Test::Utils;
use Test::More;

my ($first, $second) = map { server($_) } qw(first second);
my $heard = PostgreSQL::Test::Utils::tempdir() . '/heard';
my $has_require_auth =
  (run_command([ qw(psql -Xd), 'require_auth=none port=none' ]))[1] !~
  /require_auth/;

sub await_refusal
{
	my ($server, $refuses) = @_;
	my $file = $server->data_dir . '.pg_leader/state/require_auth';

	return PgLeader::Process::poll(
		sub { !-e $file == !($refuses && $has_require_auth) });
}

sub use_method
{
	my ($server, $method) = @_;
	my $path = $server->data_dir . '/pg_hba.conf';
	my $text = slurp_file($path) =~ s/(pgleader +all +)\S+/$1$method/r;

	unlink $path;
	append_to_file($path, $text);
	$server->safe_psql('postgres', 'SELECT pg_reload_conf()');
	return;
}

# Declines TLS, asks for the password in clear, and notes whether it has come.
sub ask_for_password
{
	my ($client) = @_;
	my ($length, $packet, $answer);

	while (read($client, $length, 4) == 4
		&& read($client, $packet, unpack('N', $length) - 4))
	{
		if (length $packet == 4)
		{
			syswrite $client, 'N';
			next;
		}
		syswrite $client, pack('aNN', 'R', 8, 3);
		append_to_file($heard,
			read($client, $answer, 1) && $answer eq 'p'
			? "password\n"
			: "nothing\n");
		last;
	}
	return;
}

set_up_ok($first, to_create(), '--sslmode=disable');
set_up_ok($second, to_join(join_file($first)));
ok(await_refusal($_, 1), 'a node knows that none asks in clear')
  foreach $first, $second;

# --- Something else at the port of a stopped member

halt($second);
my $listener = IO::Socket::INET->new(
	LocalAddr => '127.0.0.1',
	LocalPort => $second->port,
	ReuseAddr => 1,
	Listen    => 5) or die "could not listen: $!";
my $impostor = fork // die "could not fork: $!";
if ($impostor == 0)
{
	alarm $PostgreSQL::Test::Utils::timeout_default;
	local $SIG{PIPE} = 'IGNORE';
	eval {
		while (my $client = $listener->accept) { ask_for_password($client) }
	};
	POSIX::_exit(0);
}
close $listener;

foreach my $case (
	[
		'a node',
		sub { $first->safe_psql('postgres', 'SELECT pg_leader_check()') }
	],
	[ 'pg_leaderctl', sub { ctl('list', '-D', $first->data_dir) } ])
{
	unlink $heard;
	$case->[1]->();
	PgLeader::Process::poll(sub { -s $heard });
	like(
		slurp_file($heard),
		$has_require_auth ? qr/\A(?:nothing\n)+\z/ : qr/password/,
		"$case->[0] keeps the password to itself, if libpq can");
}
kill 'KILL', $impostor;
waitpid $impostor, 0;

# --- A rule of the administrator's, on the other node only

use_method($first, 'password');
set_up_ok($second, to_join(join_file($first)));
ok(await_refusal($second, 0), 'a node learns that another asks in clear');
$first->safe_psql('postgres', 'CREATE TABLE streamed ()');
wait_until($second, "SELECT to_regclass('streamed') IS NOT NULL");
pass('... and streams from it');

use_method($first, 'scram-sha-256');
ok(await_refusal($second, 1), '... and refuses again when that has ended');

use_method($first, 'scram-sha256');
ok(await_refusal($second, 0),
	'a file with an error says nothing about the rules in force');
use_method($first, 'scram-sha-256');

done_testing();
