# The manual's subscriptions, pg_recvlogical, pg_receivewal and outside standbys, through failovers.
#
# If this broke, a consumer that is set up as docs/guide/slots.md says would stop
# at a failover or switchover, miss rows, or keep some that the cluster has lost.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Cluster;
use PgLeader::Consumers;
use PgLeader::Process;
use PgLeader::Runbook;
use PgLeaderSession;
use PostgreSQL::Test::Utils;
use Test::More;

my $page = 'slots.md';

# t/820_database_alerts.pl runs the commands that make these settings.
my @settings =
  map { (PgLeader::Runbook::blocks($page, $_))[0]{text} =~ /(\S+=\S+)/g }
  'Prepare the cluster', 'Limit the WAL of slots';
my $database = PgLeader::Cluster->new(
	settings => { stall_timeout => 0 },
	conf     => join("\n", @settings)
	  . "\nmax_prepared_transactions = 10\nmax_wal_senders = 20");
my $primary    = $database->start_database;
my $consumers  = PgLeader::Consumers->new($database);
my $subscriber = $consumers->subscriber;
my $folder     = PostgreSQL::Test::Utils::tempdir();

sub examples
{
	my ($heading, $other_page) = @_;
	return map { $_->{text} =~ s{/var/lib/postgresql/\S+/main}{"\$PGDATA"}gr }
	  grep     { $_->{language} ne 'text' }
	  PgLeader::Runbook::blocks($other_page // $page, $heading);
}

my ($servers)   = $database->connection =~ /(host=.*)/;
my $definitions = join "\n", 'set -e', "cd '$folder'",
  (examples('Prepare the cluster'))[-1] =~ s/host=db0,db1,db2/$servers/r;

# Runs commands on the host of a server outside the cluster.
sub shell
{
	my ($node, $commands) = @_;

	local @ENV{qw(PGHOST PGPORT PGDATA PGDATABASE)} =
	  ($node->host, $node->port, $node->data_dir, 'postgres');
	system_or_bail('sh', '-c', $definitions . $commands);
	return;
}

# In place of the manual's "systemctl start".
sub start_copy
{
	my ($node) = @_;

	$node->append_conf('postgresql.conf',
		'port = ' . $node->port . "\nwal_retrieve_retry_interval = 200ms");
	$node->start;
	return;
}

sub ids_in
{
	my ($table) = @_;
	return "SELECT string_agg(id, ' ' ORDER BY id) FROM $table";
}

sub visit
{
	my ($id) = @_;
	return "INSERT INTO visit VALUES ('$id')";
}

sub prepare
{
	my ($id) = @_;
	return 'BEGIN; ' . visit($id) . "; PREPARE TRANSACTION '$id'";
}

sub wait_for_subscriber
{
	my ($sql, $what) = @_;
	return $database->wait_for(sub { @{ $consumers->subscribed($sql) } },
		$what);
}

sub wait_for_slots
{
	my ($names) = @_;
	my $sql =
		q{SELECT string_agg(slot_name, ' ' ORDER BY slot_name)}
	  . q{ FROM pg_replication_slots WHERE slot_name !~ '^pg_leader'};

	return $database->wait_for(
		sub {
			!grep { $database->value($_, $sql) ne $names } $database->running;
		},
		"each node to have the slots $names");
}

#
# The examples
#
$database->ask($primary, 'DROP ROLE consumer; CREATE TABLE visit (id text)');
$database->ask($primary, visit('a'));
$database->ask($primary, PgLeader::Runbook::example($page, 'sql'));
$consumers->subscribed('CREATE TABLE visit (id text)');
shell($subscriber, examples('Subscriptions'));

mkdir "$folder/wal";
my %programs = (
	recvlogical => examples('pg_recvlogical and change data capture'),
	receivewal  => (examples('pg_receivewal'))[0]);
foreach my $name (sort keys %programs)
{
	my ($create, $start) = split /\n/, $programs{$name};

	shell($subscriber, $create);
	$consumers->start_service($name, 'sh', '-c', "${definitions}exec $start");
}

my $outside = PostgreSQL::Test::Cluster->new('outside');
shell($outside, examples('Standbys outside the cluster', 'variants.md'));
start_copy($outside);

my $restored = PostgreSQL::Test::Cluster->new('restored');
shell($restored, 'pg_basebackup -d "$CLUSTER" -D "$PGDATA" -c fast -X none');

# A second subscription, of transactions when they are prepared.
my $two_phase = 'two_phase';
$consumers->subscribed("CREATE DATABASE $two_phase");
$subscriber->safe_psql($two_phase, 'CREATE TABLE visit (id text)');
shell($subscriber,
	qq{psql -d $two_phase -c "CREATE SUBSCRIPTION $two_phase CONNECTION '\$CLUSTER'}
	  . ' PUBLICATION visits WITH (two_phase)"');
$consumers->wait_for_copy;
wait_for_subscriber(
	q{SELECT FROM pg_subscription WHERE subtwophasestate = 'e'},
	'two-phase decoding');

#
# A failover that loses a commit and a prepared transaction, and a switchover
#
$database->ask($primary, $_)
  foreach visit('b'), prepare('c'), prepare('undone'), prepare('e');
wait_for_subscriber('SELECT FROM pg_prepared_xacts HAVING count(*) = 3',
	'three prepared transactions');
$database->wait_for(
	sub {
		$database->value($primary,
				q{SELECT count(*) FROM pg_stat_replication}
			  . q{ WHERE state = 'streaming' AND usename = 'consumer'}) == 5;
	},
	'all consumers to stream');
$database->wait_for_standbys($primary);

PgLeader::Process::suspend($_->[0])
  foreach @{
	$database->ask($primary,
		q{SELECT pid FROM pg_stat_replication WHERE usename <> 'consumer'})
  };
my @clients = map {
	IPC::Run::start(
		[
			'psql', '-Xd', $database->node($primary)->connstr('postgres'),
			'-c',   $_
		],
		'<',
		'/dev/null',
		'>&',
		'/dev/null')
} visit('lost'), prepare('lost too');
$database->wait_for(
	sub {
		$database->value($primary,
				q{SELECT count(*) FROM pg_stat_activity}
			  . q{ WHERE wait_event = 'SyncRep' AND query LIKE '%lost%'}) ==
		  @clients;
	},
	'both to wait for the standbys');
my $former = $primary;
$database->power_off($former);
$_->finish foreach @clients;

$database->ask_primary($_)
  foreach "COMMIT PREPARED 'c'", "ROLLBACK PREPARED 'undone'", visit('d');
$database->rejoin($former);
wait_for_subscriber(
	q{SELECT FROM visit WHERE id = 'd'},
	'the subscription to follow the failover');

# Back to the node whose slots the rewind has removed.  It has also given it the state
# file of "e", which is younger than the checkpoint where its recovery began.
$database->wait_until_healthy;
$database->make_primary($former);
$primary = $database->wait_until_healthy;
$database->ask($primary, $_) foreach "COMMIT PREPARED 'e'", visit('f');

my $all = 'a b c d e f';
is($database->value($primary, ids_in('visit')),
	$all, 'the cluster has its rows');
foreach my $case (
	[ $subscriber, 'postgres', 'the subscription' ],
	[ $subscriber, $two_phase, 'the one with two_phase' ],
	[ $outside,    'postgres', 'the standby outside' ])
{
	my ($node, $name, $what) = @$case;

	$node->poll_query_until($name,
		q{SELECT true FROM visit WHERE id = 'f' LIMIT 1});
	is($node->safe_psql($name, ids_in('visit')), $all,
		"... and so has $what");
}
is_deeply($consumers->subscribed('SELECT gid FROM pg_prepared_xacts'),
	[], 'no transaction stays prepared at the subscriber');
$outside->stop('immediate');

$database->wait_for(sub { slurp_file("$folder/changes.txt") =~ /'f'/ },
	'pg_recvlogical to catch up');
my %decoded =
  map { $_ => 1 } slurp_file("$folder/changes.txt") =~ /id\[text\]:'(.*)'/g;
is(join(' ', sort keys %decoded),
	'b c d e f', 'pg_recvlogical has the rows since its slot was created');

my $segment =
  $database->value($primary, 'SELECT pg_walfile_name(pg_switch_wal() - 1)');
$database->wait_for(sub { -e "$folder/wal/$segment" },
	'pg_receivewal to catch up');
$restored->append_conf('postgresql.auto.conf',
	"shared_preload_libraries = ''");
$restored->set_recovery_mode;
shell($restored, (examples('pg_receivewal'))[1]);
start_copy($restored);
$restored->poll_query_until('postgres', 'SELECT NOT pg_is_in_recovery()');
is($restored->safe_psql('postgres', ids_in('visit')),
	$all, 'the files of pg_receivewal restore all rows');
$restored->stop('immediate');

foreach my $name (sort keys %programs)
{
	unlike(
		slurp_file($consumers->log_file($name)),
		qr/exit status/,
		"pg_$name has reconnected by itself");
	$consumers->stop($name);
}
$database->wait_for(
	sub {
		$database->value($primary,
			q{SELECT active FROM pg_replication_slots WHERE slot_name = 'changes'}
		) eq 'f';
	},
	'the slot to be free');
like(
	$database->node($primary)
	  ->safe_psql('postgres', join('', examples('Forgotten slots'))),
	qr/^changes\|f\|reserved\|\d+ \w+$/m,
	'a forgotten slot shows');
ok(wait_for_slots('outside two_phase visits wal'),
	'... and is dropped on all nodes');

#
# A failover while one table is being copied, and another is copied but has not caught
# up.  Each has a slot of its own.  A trigger holds up each row at the subscriber.
#
my @tables = qw(visit copying copied);
my $locks =
  PgLeaderSession->new(host => $subscriber->host, port => $subscriber->port);

sub set_lock
{
	my ($act, $table) = @_;

	$locks->query("SELECT pg_advisory_$act(hashtext('$table'))")
	  // die $locks->error;
	return;
}

sub wait_for_locks
{
	my ($count) = @_;

	return wait_for_subscriber(
		"SELECT FROM pg_locks WHERE NOT granted HAVING count(*) = $count",
		"$count workers to wait");
}

$consumers->subscribed(
	q{CREATE FUNCTION hold_up() RETURNS trigger LANGUAGE plpgsql AS
	  'BEGIN PERFORM pg_advisory_xact_lock(hashtext(TG_TABLE_NAME)); RETURN NEW; END'}
);
$subscriber->safe_psql($two_phase, "DROP SUBSCRIPTION $two_phase");
foreach my $table (@tables)
{
	$consumers->subscribed(
		qq{CREATE TABLE IF NOT EXISTS $table (id text);
		   CREATE TRIGGER hold_up BEFORE INSERT ON $table FOR EACH ROW EXECUTE FUNCTION hold_up();
		   ALTER TABLE $table ENABLE ALWAYS TRIGGER hold_up});
	set_lock('lock', $table);
	$database->ask(
		$primary,
		qq{CREATE TABLE $table AS SELECT 'a' AS id;
		   GRANT SELECT ON $table TO consumer;
		   ALTER PUBLICATION visits ADD TABLE $table}) if $table ne 'visit';
}
$consumers->subscribed('ALTER SUBSCRIPTION visits REFRESH PUBLICATION');
wait_for_locks(2);
$database->ask($primary, visit('g'));
wait_for_locks(3);
set_lock('unlock', 'copied');
wait_for_subscriber(q{SELECT FROM pg_subscription_rel WHERE srsubstate = 'f'},
	'one table to be copied');

$database->ask($primary, "INSERT INTO $_ VALUES ('h')") foreach @tables;
$database->stop('immediate', $primary);
$database->ask_primary("INSERT INTO $_ VALUES ('i')") foreach @tables;
set_lock('unlock', $_) foreach qw(visit copying);
$consumers->wait_for_copy;
foreach my $table (@tables)
{
	wait_for_subscriber("SELECT FROM $table WHERE id = 'i'",
		"table $table to catch up");
	is( $consumers->subscribed(ids_in($table))->[0][0],
		$table eq 'visit' ? "$all g h i" : 'a h i',
		"a failover during initial copies: table $table has each row once");
}
ok(wait_for_slots('outside visits wal'), '... and their slots are gone');

$consumers->stop_all;
$database->stop_all('immediate');
done_testing();
