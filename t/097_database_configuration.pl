# If this broke, a restart in place would end a server for a typo in its configuration,
# or a greater max_connections on one node would keep the others from taking over.

use strict;
use warnings;

use FindBin;
use lib $FindBin::RealBin;
use PgLeaderDatabase;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeaderDatabase->new(nodes => 3, steady => 1);
$database->start_database;
my $primary = $database->wait_until_whole;
my ($id)    = grep { $_ != $primary } $database->ids;
my $node    = $database->node($id);
my $file    = $node->data_dir . '/postgresql.conf';
my $size    = -s $file;

append_to_file($file, "work_mem = 'lots'\n");
$node->reload;
$database->wait_for(
	sub {
		($database->status($id)->{note} // '') =~
		  /configuration contains errors/;
	},
	'the note to tell of the typo');
my $starts = $database->starts($id);
kill 'KILL', $database->value($id, 'SELECT pg_backend_pid()');
$database->wait_for_log($id,
	qr/cannot restart the server because its configuration/, 0);
is($database->starts($id),
	$starts, 'a restart in place waits for a valid configuration');

# The correction also raises a setting, on this node alone.
truncate $file, $size or die "could not truncate $file: $!";
append_to_file($file, "max_connections = 123\n");
$database->wait_for_restart($id, $starts);
$database->stop('fast', $id);
$database->rejoin($id);
$database->wait_for(
	sub {
		$primary = $database->wait_until_whole;
		return 1 if $primary == $id;
		$starts = $database->starts($primary);
		$database->session($primary)->query("SELECT pg_leader_transfer($id)");
		$database->wait_for(sub { $database->starts($primary) > $starts },
			'a switchover');
		return 0;
	},
	"node $id to be the primary");
foreach my $other (grep { $_ != $id } $database->ids)
{
	is($database->value($other, 'SHOW max_connections'),
		123, "node $other has restarted with the primary's max_connections");
	like(
		$database->log_of($other),
		qr/raising max_connections from 100 to 123/,
		'... and says so');
}
$database->power_off($id);
$database->ask_primary('INSERT INTO written VALUES (1)');
isnt($database->wait_for_primary,
	$id, '... so that one of them can take over');

done_testing();
