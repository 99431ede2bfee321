# "pg_leaderctl setup" on two hosts with databases in use, of which one is given --replace-data.
#
# If this broke, the hosts would wait for each other, or fail at each repetition after an interruption.

use strict;
use warnings;

use IPC::Run;
use PgLeader::Process;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my ($kept, $replaced) = map { server_with_next_port($_) } qw(kept replaced);
my $secret = PostgreSQL::Test::Utils::tempdir() . '/secret';
my $list   = join ',', map { '127.0.0.1:' . $_->port } $replaced, $kept;

sub start_setup
{
	my ($server, @options) = @_;

	return IPC::Run::start(
		[
			PgLeader::Process::limited(
				qw(pg_leaderctl setup),
				"--nodes=$list",
				"--secret-file=$secret",
				'--address=127.0.0.1:' . $server->port,
				@options,
				grep { !/^--(?:pg-port|udp-port|address)=/ }
				  options_of($server))
		]);
}

append_to_file($secret, 'a' x 32 . "\n");
chmod 0600, $secret;
foreach my $server ($kept, $replaced)
{
	plain_server($server, "listen_addresses = '127.0.0.1'\n")->start;
	$server->safe_psql('postgres',
		'CREATE TABLE origin AS SELECT ' . $server->port . ' AS port');
}
$replaced->stop;

# An earlier run was interrupted when only the creator had pledged.
my $node_directory = $kept->data_dir . '.pg_leader';
mkdir $node_directory, 0700 or die "could not create $node_directory: $!";
append_to_file("$node_directory/run.pledge",
	'127.0.0.1:' . $kept->port . '/1');

ok($_->finish, 'setup succeeds')
  foreach start_setup($kept), start_setup($replaced, '--replace-data');
undef $_->{_pid} foreach $kept, $replaced;
is($replaced->safe_psql('postgres', 'SELECT port FROM origin'),
	$kept->port, 'the host with the option has the database of the other');

done_testing();
