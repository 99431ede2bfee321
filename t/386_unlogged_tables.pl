# Unlogged tables and sequences across restarts, crashes and changes of the primary.
#
# If this broke, a clean restart would empty unlogged tables, or rows that another primary
# has deleted would come back.

use strict;
use warnings;

use File::Find;
use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Configuration;
use PostgreSQL::Test::Utils;
use Test::More;

my $database =
  PgLeader::Cluster->new(conf => 'allow_in_place_tablespaces = on');
my $first    = $database->start_database;
my @standbys = $database->others($first);
my $data     = $database->node($first)->data_dir;
my $list     = "$data/pgsql_tmp.pg_leader.unlogged";
my $kept     = '3000 3000 3000 3000';
my $empty    = '0 0 0 1';

sub fill
{
	my $rows =
	  'INSERT INTO stage (at) SELECT point(random(), random()) FROM generate_series(1, 3000)';

	$database->ask_primary(
		"TRUNCATE stage, far RESTART IDENTITY; $rows; INSERT INTO far SELECT id FROM stage"
	);
	return;
}

# The rows of both tables, those that the GiST index finds, and the state of the sequence.
sub contents
{
	my $rows = $database->ask_primary(
		q{SET LOCAL enable_seqscan = off;
		SELECT (SELECT count(id) FROM stage), (SELECT count(*) FROM far),
			(SELECT count(*) FROM stage WHERE at <@ box '0,0,1,1'), (SELECT last_value FROM stage_id_seq)}
	);
	return "@{$rows->[0]}";
}

sub links
{
	my @found;

	find(sub { push @found, $File::Find::name if /^pgsql_tmp\.kept\./ },
		"$data/base", "$data/pg_tblspc");
	return @found;
}

# Returns the counter for the positions in unlogged pages, as of the last checkpoint.
sub counter
{
	my ($output) = run_command([ 'pg_controldata', $data ]);

	return hex(($output =~ m{^Fake LSN counter.*/(\w+)$}m)[0]);
}

# Stops the cluster as the manual says, and starts only the primary, which cannot be elected.
sub restart_alone
{
	$database->stop('fast', @standbys, $first);
	$database->start($first);
	return;
}

sub start_standbys
{
	$database->start(@standbys);
	$database->wait_for_standbys($first);
	return;
}

sub set_paused
{
	$database->change("SELECT pg_leader_alter_cluster(paused => $_[0])");
	return;
}

$database->ask($first, $_)
  foreach q{CREATE TABLESPACE space LOCATION ''},
  'CREATE UNLOGGED TABLE stage (id serial PRIMARY KEY, at point)',
  'CREATE INDEX ON stage USING gist (at)',
  'CREATE UNLOGGED TABLE far (id integer) TABLESPACE space';
$database->wait_for_standbys($first);
$database->wait_until_healthy;

#
# A restart in place is no clean stop
#
my $refusal = qr/would reset its unlogged tables.*pg_leaderctl pause/s;
typed_ok(
	$database, $first, [qw(restart --dry-run)], 0,
	qr/by a switchover/,
	'"restart" accepts unlogged tables that are empty');
$database->ask($first, q{SELECT nextval('stage_id_seq')});
typed_ok($database, $first, [qw(restart --dry-run)], 1, $refusal,
	'... but no sequence that has been used');

# This stand-in writes a row when the primary has passed its first test.
$database->ask(
	$first, q{TRUNCATE stage RESTART IDENTITY;
	ALTER FUNCTION pg_leader_restart RENAME TO real_restart;
	CREATE FUNCTION pg_leader_restart(boolean DEFAULT false) RETURNS void LANGUAGE plpgsql AS $$
	BEGIN
		PERFORM public.real_restart($1);
		IF NOT pg_is_in_recovery() THEN INSERT INTO public.far VALUES (1); END IF;
	END $$});
$database->wait_for_standbys($first);
typed_ok(
	$database, $first, ['restart'], 1,
	qr/restarting .*$refusal/s,
	'... and no row, even if it arrives while the standbys restart');
set_paused('true');
like(join(' ', $database->error($first, 'SELECT pg_leader_restart()')),
	$refusal, '... nor does the function, in a pause');

#
# The same primary
#
fill();
$database->stop('fast', $first);
my $counted = counter();
$database->start($first);
is(contents(), $kept, 'a restart in a pause keeps the contents');
$database->ask($first, 'CHECKPOINT');
cmp_ok(counter(), '>=', $counted, '... and the counter that GiST needs');
is_deeply([ links(), grep { -e } $list ], [], '... and leaves no file');

restart_alone();
ok(scalar links(), 'a primary that waits for its election has links');
$database->restart($first);
$database->power_off($first);
$database->start($first);
start_standbys();
is(contents(), $kept,
	'the contents outlast a stop of the cluster, and a stop and a crash before the election'
);

#
# Crashes
#
restart_alone();
$database->power_off($first);
my ($link) = grep { /pg_tblspc/ } links();
rename $link, $link =~ s/pgsql_tmp\.kept\.//r
  or die "could not rename $link: $!";
$database->start($first);
start_standbys();
is(contents(), $empty, 'a crash among the renames empties all relations');
is_deeply([ links(), grep { -e } $list ], [], '... and leaves no file');

fill();
$database->ask($first, 'CHECKPOINT');
$database->power_off($first);
$database->start($first);
is(contents(), $empty, 'so does a crash of the primary');

#
# Another primary
#
fill();
$database->wait_for_standbys($first);
set_paused('false');
$database->wait_until_healthy;
$database->stop('fast', $first);
my $second = $database->wait_for_primary(not => $first);
is(contents(), $empty, 'another primary has no contents');
my $offset = $database->log_size($first);
$database->start($first);
$database->log_ok(
	$first,
	qr/unlogged tables and sequences are reset/,
	'the former primary gives up its own', $offset);
$database->wait_for_standbys($second);
is_deeply([ links(), grep { -e } $list ], [], '... and frees their space');
$database->make_primary($first);
is(contents(), $empty, '... so they do not come back');

done_testing();
