# Two connections of one standby log in at the same time.
#
# If this broke, a standby could go on streaming without ever counting for a commit.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

# Only with a fixed list and no secret can the test log in as a node.
my $database = PgLeader::Cluster->new(
	fixed_list => 1,
	secret     => 0,
	settings   => { stall_timeout => 0 },
	conf       => "log_connections = on\nwal_retrieve_retry_interval = 100ms"
);
my $primary = $database->start_database;
my ($standby, $other) = $database->standbys($primary);
my $conninfo =
  $database->value($standby, 'SHOW primary_conninfo') =~ s/'/''/gr;
my $from = $database->log_size($primary);
my $pid;

END { kill 'CONT', $pid if $pid; }

# The standby's new connection is stopped after its login, before it is a walsender.
$database->reload_with($standby,
	"primary_conninfo = '$conninfo options=-cpost_auth_delay=3'");
$pid = $database->wait_for(
	sub {
		($database->log_of($primary, $from) =~
			  /\[(\d+)\].*connection authorized.*application_name=pg_leader_$standby\b/
		)[0];
	},
	'the standby to log in');
PgLeader::Process::suspend($pid);
run_command(
	[
		qw(psql -Xc IDENTIFY_SYSTEM -d),
		$database->node($primary)->connstr
		  . " replication=true application_name=pg_leader_$standby"
	]);
kill 'CONT', $pid;

$database->stop('fast', $other);
ok($database->session($primary)->query('INSERT INTO written VALUES (1)'),
	'the standby confirms commits');

done_testing();
