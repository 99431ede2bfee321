# The HTTP endpoint during a rewind, a clone and a restart in place.
#
# If this broke, a liveness probe would kill a server during a rewind or clone, a standby
# with lost rows would serve reads, or the HTTP endpoint would repeat libpq's errors.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Http;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $manual = slurp_file("$FindBin::RealBin/../docs/reference/http.md");
my ($liveness, $readiness) =
  map { $manual =~ /^${_}Probe:\n\s+httpGet: \{path: (\S+),/m }
  qw(liveness readiness);

my $database = PgLeader::Cluster->new(
	sick_hosts => 1,
	conf       => "wal_keep_size = 1MB\n");
my $http = PgLeader::Http->new($database);
$database->start_database;

sub is_busy_with
{
	my ($id, $state) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	# A worker's document has a note.
	$database->wait_for(
		sub {
			my $document = $http->json($id, '/patroni') // return 0;
			return $document->{state} eq $state
			  && !exists $document->{pg_leader}{note};
		},
		"node $id to be $state");
	is( join(' ',
			map { $http->code($id, $_) } $liveness,
			'/metrics', $readiness,
			qw(/primary /leader /replica /read-only /health /cluster)),
		'200 200' . ' 503' x 7,
		"a server that is $state is alive, and nothing else");
	return;
}

sub stand_ins
{
	my ($id) = @_;

	return grep {
		(eval { slurp_file("/proc/$_/comm") } // '') eq "pg_leader HTTP\n"
	} PgLeader::Process::in_directory($database->node($id)->data_dir);
}

#
# A diverged standby
#

my $id      = $database->wait_until_healthy;
my $node    = $database->node($id);
my $primary = $database->let_diverge($id);
$database->set($id, rejoin => 'off');
$database->start($id);
$database->wait_for_state($id, 'diverged');
$http->wait_for_code($id, '/health', 200);
is( join(' ', map { $http->code($id, $_) } qw(/replica /read-only /primary)),
	'503 503 503',
	'a diverged standby serves no reads');

#
# Its rewind, which waits for a checkpoint of the source
#

my $checkpointer = $database->value($primary,
	q{SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'});
my $from = $database->log_size($id);
PgLeader::Process::suspend($checkpointer);
$database->set($id, rejoin => 'on');
$node->reload;
is_busy_with($id, 'rewinding');
kill 'CONT', $checkpointer;
$http->wait_for_code($id, '/replica', 200);
unlike_now(
	$database->log_of($id, $from),
	qr/could not listen/,
	'the worker takes the port over');
is(scalar stand_ins($id), 0, 'from a process that has ended');

#
# A clone, during which the server is stopped and started
#

$primary = $database->wait_until_healthy;
($id) = grep { $_ != $primary } $database->ids;
$node = $database->node($id);
$database->stop('fast', $id);
$database->remove_wal;
$database->begin_fault($_, 'copy_waits') foreach $database->running;
$database->start_without_waiting($id);
is_busy_with($id, 'cloning');
like(
	$http->get($id, '/metrics')->{content},
	qr/^patroni_primary\{.*\} 0$/m,
	'it has metrics');

is(scalar stand_ins($id), 1, 'a child of the postmaster answers');
$database->stop('fast', $id);
$database->wait_for(sub { !stand_ins($id) }, 'the child to end');
is($http->code($id, $liveness), 599, 'and ends with it');

$database->start_without_waiting($id);
is_busy_with($id, 'cloning');
$database->end_fault($_, 'copy_waits')
  foreach grep { $_ != $id } $database->ids;
$http->wait_for_code($id, '/replica', 200);

#
# A restart in place that waits for a valid configuration
#

my $file = $node->data_dir . '/postgresql.conf';
my $size = -s $file;
my $pid  = $database->value($id, 'SELECT pg_backend_pid()');
append_to_file($file, "work_mem = 'lots'\n");
kill 'KILL', $pid;
is_busy_with($id, 'starting');
truncate $file, $size or die "could not truncate $file: $!";
$http->wait_for_code($id, '/replica', 200);

#
# Notes
#

$node->append_conf('postgresql.conf',
	"primary_conninfo = 'password=two sslmode=swordfish'");
$node->reload;
$database->wait_for_note($id, qr/connecting to node \d failed: .*swordfish/);
$database->wait_for_note($id, qr/for replication: .*swordfish/);
my $note = $database->wait_for(
	sub {
		my $note = $http->json($id, '/patroni')->{pg_leader}{note};
		return $note =~ /connecting to node \d failed/
		  && $note   =~ /cannot log in at node/ ? $note : undef;
	},
	'the note');
unlike($note, qr/swordfish/, 'a note does not quote the connection string');

done_testing();
