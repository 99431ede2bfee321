# The HTTP endpoint during a rewind, a clone and a restart in place.
#
# If this broke, a liveness probe would kill a server during a rewind or clone, a standby
# with lost rows would serve reads, or the HTTP endpoint would repeat libpq's errors.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use JSON::PP;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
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

# Waits until "pg_leaderctl list" on the host of one node has that action for another, which is down.
sub advice_is
{
	my ($host, $id, $action, $name) = @_;
	my $findings;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	delete local @ENV{qw(PGHOST PGPORT PGDATABASE)};
	ok( PgLeader::Process::poll(
			sub {
				$findings = decode_json(
					(   ctl('-D',
							$database->node($host)->data_dir,
							qw(list --json)))[1])->{findings};
				return grep {
						 $_->{code} eq 'node_down'
					  && $_->{peer} == $id
					  && $_->{action} eq $action
				} @$findings;
			}),
		$name) or diag explain $findings;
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
# Its rewind, which waits for a catalog of the source
#

my $locker = $database->open_session($primary);
my $from   = $database->log_size($id);
$locker->query($_) // die $locker->error
  foreach 'BEGIN', 'LOCK TABLE pg_tablespace';
$database->set($id, rejoin => 'on');
$node->reload;
is_busy_with($id, 'rewinding');
$database->value_is(
	$primary,
	q{SELECT max(node_id) FROM pg_leader_findings WHERE code = 'node_rejoining'},
	$id,
	'the source knows which node it is');

# The rewind has a time limit, which must not end it meanwhile.
my ($postmaster) =
  slurp_file($node->data_dir . '/postmaster.pid') =~ /\A(\d+)/;
PgLeader::Process::suspend($postmaster);
$locker->close;
advice_is($_, $id, 'await_rejoin',
	"on host $_, list does not say to start it")
  foreach $primary, $id;
kill 'CONT', $postmaster;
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
advice_is($id, $id, 'start_server', 'now list says to start the server');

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
