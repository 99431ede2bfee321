# A primary that has run out of transaction IDs or multixact IDs.
#
# If this broke, a primary that has run out of transaction IDs or multixact IDs would look
# healthy, or the manual's repair would not end the stop.

use strict;
use warnings;

use PgLeader::Assert;
use PgLeader::Ctl;
use PgLeader::Remedies;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my @servers = map { server($_) } qw(first second third);
my $primary = $servers[0];
my $data    = $primary->data_dir;
my $all     = 'dbname=postgres host=127.0.0.1 port=' . $primary->port;

sub value_of { return $primary->safe_psql('postgres', $_[0]) }

# Repeats a statement until PostgreSQL refuses it, and returns the error.
sub use_up
{
	my ($statement) = @_;
	my (undef, undef, $error) = $primary->psql('postgres',
		'SET client_min_messages = error; DO $$ BEGIN FOR n IN 1..10000 LOOP '
		  . $statement
		  . '; ROLLBACK; END LOOP; END $$');

	return $error;
}

sub finding_ok
{
	my ($code, $words) = @_;

	wait_until($primary,
		"SELECT count(*) = 1 FROM pg_leader_findings WHERE code = '$code' AND finding LIKE '%$words%'"
	);
	return pass("$code: $words");
}

#
# Both counters are close to where PostgreSQL stops: three million IDs before the wraparound.
#
my $range     = 2**31 - 1 - 3_000_000;
my $multixact = 1 + $range - 10;

# Autovacuum cannot advance the limits while one table has a horizon in the future, and leaves
# that table alone.  (An old prepared transaction would make pg_subtrans take 8 GB.)
plain_server($primary,
	"autovacuum = off\nlog_min_messages = log\nclient_min_messages = error");
$primary->start;
value_of(
	'CREATE TABLE held (id integer); CREATE TABLE shared AS SELECT 1 AS id');
value_of('VACUUM FREEZE shared, held');
value_of("UPDATE pg_class SET relminmxid = '@{[ $multixact + 1000 ]}',"
	  . " relfrozenxid = '@{[ $range + 100_000 ]}' WHERE relname = 'held'");
my $oldest =
  value_of('SELECT min(datfrozenxid::text::bigint) FROM pg_database');
my $xid = $oldest + $range - 3000;

# From version 19 on, the offset of a multixact has 8 bytes.
my $is_wide = value_of('SHOW server_version_num') >= 190000;
$primary->stop;
$primary->append_conf('postgresql.conf',
	"autovacuum = on\nautovacuum_naptime = 1");

system_or_bail('pg_resetwal', '-x', $xid, '-u', $oldest, '-m', "$multixact,1",
	$data);
append_to_file(sprintf('%s/%s/%04X', $data, @$_), "\0" x (256 * 1024))
  foreach [ 'pg_xact', $xid / 2**20 ],
  [ 'pg_multixact/offsets', $multixact / 2**($is_wide ? 15 : 16) ];

set_up_ok($primary, to_create());
set_up_ok($_,       to_join(join_file($primary))) foreach @servers[ 1, 2 ];

my $takes_writes = 'SELECT takes_writes FROM pg_leader_status';
finding_ok('wraparound_near', 'more transaction IDs');
finding_ok('wraparound_near', 'after 10 more multixact IDs');
is(value_of($takes_writes), 't', 'with IDs left, the primary takes writes');

#
# The stop
#
like(
	use_up(
		'PERFORM FROM shared FOR SHARE; BEGIN UPDATE shared SET id = n; EXCEPTION WHEN no_data_found THEN END'
	),
	qr/not accepting commands that .*MultiXactIds/,
	'PostgreSQL refuses multixacts');
finding_ok('wraparound_stop', 'multixact IDs');
is(value_of($takes_writes), 'f', '... and takes_writes is false');

like(
	use_up('PERFORM pg_current_xact_id()'),
	qr/not accepting commands/,
	'PostgreSQL refuses all writes');
finding_ok('wraparound_stop', 'transaction IDs');
like(
	(ctl($_, '-d', $all))[1],
	qr/^The database takes no writes\.\n\z/m,
	"... as the last line of $_ says") foreach qw(list check);

wait_until($primary,
	'SELECT count(*) = 2 FROM pg_leader_peers WHERE rank IS NOT NULL');
ctl_answers([ 'switchover', $all ], 0, qr//, 'a switchover is possible');
($primary) =
  grep { $_->safe_psql('postgres', 'SELECT pg_leader_is_leader()') eq 't' }
  @servers[ 1, 2 ];
is(value_of($takes_writes), 'f', '... but does not help');
eventually
{
	is( value_of(
			'SELECT writes_stopped IS NULL FROM pg_leader_primary_changes ORDER BY term DESC LIMIT 1'
		),
		't',
		'... so the history gives no duration');
};

#
# The repair.  Autovacuum does the templates.
#
remedy_ok(
	'wraparound_stop',
	[ '-d', $primary->connstr('postgres') ],
	qr/vacuumdb/,
	sub {
		system_or_bail(split(' ', $_[0]),
			'-h', $primary->host, '-p', $primary->port);
	});
wait_until($primary,
	q{SELECT takes_writes AND coalesce(note, '') NOT LIKE '%wraparound%' FROM pg_leader_status}
);
is(value_of('INSERT INTO held VALUES (1) RETURNING id'),
	1, 'after VACUUM, writes succeed again');

halt($_) foreach @servers;
done_testing();
