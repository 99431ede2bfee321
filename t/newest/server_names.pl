# pg_hosts.conf, by which a server chooses its certificate for the name that a client asks for.
#
# If this broke, a node would get another host's certificate, or lose its own,
# and clients would refuse it after a failover.

use strict;
use warnings;

use File::Basename;
use File::Copy;
use FindBin;
use lib "$FindBin::RealBin/../lib";
use PgLeader::Assert;
use PgLeader::Certificates;
use PgLeader::Check;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my ($conf)   = PgLeader::Certificates::make('IP:127.0.0.1');
my $usual    = dirname(($conf =~ /ssl_ca_file = '(.*)'/)[0]);
my $database = PgLeader::Cluster->new(conf => $conf);
my $primary  = $database->start_database;
my %authority;

# Gives a node a certificate for the name "service", from an authority of its own.
sub give_certificate
{
	my ($id)    = @_;
	my $data    = $database->node($id)->data_dir;
	my ($lines) = PgLeader::Certificates::make('DNS:service');

	($authority{$id}) = $lines =~ /ssl_ca_file = '(.*)'/;
	foreach my $kind (qw(crt key))
	{
		copy(dirname($authority{$id}) . "/server.$kind",
			"$data/service.$kind")
		  or die "could not copy a file: $!";
		chmod 0600, "$data/service.$kind";
	}
	append_to_file("$data/pg_hosts.conf",
		"* $usual/server.crt $usual/server.key\ninclude names.conf\n");
	append_to_file("$data/names.conf",
		"global,service service.crt \\\n service.key\n");
	return;
}

sub certificate_ok
{
	my ($id, $title) = @_;
	my $port = $database->node($id)->port;

	eventually
	{
		my (undef, $errors) = run_command(
			[
				'psql',
				"host=service hostaddr=127.0.0.1 port=$port dbname=postgres"
				  . " sslmode=verify-full sslrootcert=$authority{$id}",
				'-Xc',
				'SELECT'
			]);
		is($errors, '', $title);
	};
	return;
}

foreach my $id ($database->ids)
{
	give_certificate($id);
	$database->prepend_hba(
		$id,
		'hostssl postgres pgleader all scram-sha-256',
		'hostssl postgres all 127.0.0.1/32 trust');
	$database->reload_with($id, "ssl_sni = on\nwork_mem = " . (100 + $id));
}
my @findings;
eventually
{
	(undef, @findings) = check('-d', $database->connstr($database->ids));
	like("@findings", qr/work_mem differs/, 'check compares the settings');
};
is_now(join("\n", grep { /hosts_file/ } @findings),
	'', 'each node may have a file of its own');

$database->wait_until_healthy;
my $former = $primary;
$primary = $database->let_diverge($former);
certificate_ok($primary, 'a new primary has its certificate');
$primary = $database->rejoin($former);
certificate_ok($former, 'a rewound node keeps its own');
$database->reinit($former);
$primary = $database->wait_until_healthy;
certificate_ok($former, '... and so does a cloned one');

my $id = $database->add(start => 0);
$database->empty_data($id);
my ($status, undef, $errors) =
  $database->try_set_up($id, 'setup',
	'--secret-file=' . $database->join_file($primary));
is($status, 0, 'a host without the file joins') or diag $errors;
like($errors, qr/setting ssl_sni = 'on' is not copied/, '... with a warning');
ok( !-e $database->node($id)->data_dir . "/$_",
	"... and without the primary's $_"
) foreach qw(pg_hosts.conf names.conf service.key);

$id = $database->add(start => 0);
give_certificate($id);
($status, undef, $errors) =
  $database->try_set_up($id, 'setup',
	'--secret-file=' . $database->join_file($primary),
	'--replace-data');
is($status, 0, 'a host with the file joins') or diag $errors;
certificate_ok($id, '... and keeps its certificate');

done_testing();
