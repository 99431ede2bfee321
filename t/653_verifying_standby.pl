# "pg_leaderctl setup" on a primary whose plain standby verifies its certificate.
#
# If this broke, the primary would accept any certificate once it is a standby, and so would the nodes that join later.

use strict;
use warnings;

use IPC::Run;
use PgLeader::Certificates;
use PgLeader::Process;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my ($conf)      = PgLeader::Certificates::make('IP:127.0.0.1');
my ($authority) = $conf =~ /^ssl_ca_file = '(.*)'/m;
my ($primary, $standby) =
  map { server_with_next_port($_) } qw(primary standby);
my $secret = PostgreSQL::Test::Utils::tempdir() . '/secret';

append_to_file($secret, 'a' x 32 . "\n");
chmod 0600, $secret;
plain_server($primary, "listen_addresses = '127.0.0.1'\n$conf")->start;
$primary->safe_psql('postgres', 'CREATE TABLE used ()');
system_or_bail(
	qw(pg_basebackup -N -c fast -R -d),
	"host=127.0.0.1 sslmode=verify-full sslrootcert=$authority port="
	  . $primary->port,
	'-D',
	$standby->data_dir);
$standby->append_conf('postgresql.conf', 'port = ' . $standby->port);
$standby->start;
wait_until($standby, "SELECT status = 'streaming' FROM pg_stat_wal_receiver");

my @both = ($primary, $standby);
my $list = join ',', map { '127.0.0.1:' . $_->port } @both;
my @runs = map {
	IPC::Run::start(
		[
			PgLeader::Process::limited(
				qw(pg_leaderctl setup),
				"--nodes=$list",
				"--secret-file=$secret",
				'--address=127.0.0.1:' . $_->port,
				grep { !/^--(?:pg-port|udp-port|address)=/ } options_of($_))
		])
} @both;
ok($_->finish, 'setup needs no option for TLS') foreach @runs;
undef $_->{_pid} foreach @both;

my $verifies = qr/sslmode=\S*verify-full.*sslrootcert=\S*\Q$authority\E/;
foreach my $server (@both)
{
	like($server->safe_psql('postgres', 'SHOW primary_conninfo'),
		$verifies, $server->name . ' verifies the other nodes');
	like(slurp_file(join_file($server)),
		$verifies, '... and so does a host that joins by its file');
}

done_testing();
