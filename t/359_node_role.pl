# The role as which the nodes log in at each other: its protection, and "pg_leaderctl repair-login".
#
# If this broke, a restored dump or a careless statement would lock the nodes out at the
# next failover; nothing could repair that; or the repair would let out unconfirmed data.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Configuration;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new;
my $primary  = $database->start_database;

use constant ROLE =>
  q{SELECT r::text FROM pg_authid r WHERE rolname = 'pgleader'};
use constant MARK => 'SET pg_leaderctl.repair_login = on';

# Runs the statements in one session, each in its own message, and returns the messages of the server.
sub messages_of
{
	my ($id, @statements) = @_;

	return (
		$database->node($id)->psql(
			'postgres',
			join("\n", map { "$_;" } @statements),
			on_error_stop => 0))[2];
}

sub repairs_ok
{
	my ($id, $options, @rest) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	return typed_ok($database, $id, [ 'repair-login', @$options ], @rest);
}

# --- What cannot lock the nodes out

$database->ask($primary, q{CREATE ROLE app LOGIN PASSWORD 'first'});
$database->ask($primary,
	q{ALTER ROLE pgleader PASSWORD 'of another cluster'});
my ($dump) = run_command(
	[
		qw(pg_dumpall --roles-only --clean -d),
		$database->node($primary)->connstr('postgres')
	]);
my $changed = $database->value($primary, ROLE);
my $app     = q{SELECT rolpassword FROM pg_authid WHERE rolname = 'app'};
my $dumped  = $database->value($primary, $app);

repairs_ok($primary, ['--dry-run'], 0, qr/nothing was changed/, 'a dry run');
is_now($database->value($primary, ROLE), $changed, '... changes nothing');
repairs_ok(
	$primary, [], 0,
	qr/repair is committed/,
	'a repair while the standbys still stream');

my @files =
  map { $database->node_directory($_) . '/pgpass' }
  $database->standbys($primary);

sub give_newer_password
{
	my ($file) = @_;

	rename $file, "$file.former" or die "could not rename $file: $!";
	append_to_file($file, "*:*:*:pgleader:newer\n");
	chmod 0600, $file;
	return;
}

give_newer_password($files[0]);
repairs_ok(
	$primary, [], 1,
	qr/is streaming, but could not log in here again/,
	'... is no success if one of them has another password');
give_newer_password($files[1]);
$database->ask($primary, q{ALTER ROLE pgleader PASSWORD 'newer'});
$changed = $database->value($primary, ROLE);
repairs_ok(
	$primary, [], 1,
	qr/so the role has its former password again/,
	'... and is undone if all have');
is_now($database->value($primary, ROLE), $changed, '... exactly');
rename "$_.former", $_ or die "could not restore $_: $!" foreach @files;
repairs_ok(
	$primary, [qw(-U missing)], 1,
	qr/role "missing" does not exist/,
	'the command logs in as it is told');
repairs_ok($primary, [], 0, qr/repair is committed/, 'a repair after that');
my $role = $database->value($primary, ROLE);

$database->ask($primary, q{ALTER ROLE app PASSWORD 'second'});
like(
	messages_of($primary, $dump),
	qr/cannot drop role "pgleader".*skipping the definition of role "pgleader"/s,
	'a dump is told that the role stays');
is_now($database->value($primary, $app),
	$dumped, '... while it restores other roles');

foreach my $statement (
	'ALTER ROLE pgleader NOLOGIN',
	'ALTER USER pgleader NOREPLICATION',
	'ALTER ROLE pgleader CONNECTION LIMIT 0',
	'ALTER ROLE pgleader PASSWORD NULL',
	q{ALTER ROLE pgleader PASSWORD ''},
	q{ALTER ROLE pgleader PASSWORD 'md5} . 'a' x 32 . q{'},
	'ALTER ROLE pgleader RENAME TO other',
	'DROP OWNED BY app, pgleader',
	'DROP ROLE IF EXISTS missing, pgleader',
	'DO $$BEGIN ALTER ROLE pgleader NOLOGIN; END$$')
{
	like(
		($database->error($primary, $statement))[0],
		qr/cannot .* role "pgleader"/,
		"refused: $statement");
}
is_now($database->value($primary, ROLE), $role, 'none has changed the role');
like(
	messages_of($primary, q{ALTER ROLE pgleader VALID UNTIL '2001-01-01'}),
	qr/WARNING:  the password of role "pgleader" has now expired/,
	'an expiry causes a warning');

is( messages_of(
		$primary,
		'ALTER ROLE app NOLOGIN NOREPLICATION CONNECTION LIMIT 0 PASSWORD NULL',
		q{ALTER ROLE pgleader CONNECTION LIMIT 20 VALID UNTIL '2999-01-01'},
		'SET password_encryption = md5',
		q{ALTER ROLE pgleader NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN REPLICATION PASSWORD 'new'}
	),
	'',
	'other roles, limits that leave room and a new password are accepted');
like_now($database->value($primary, ROLE),
	qr/,20,SCRAM-SHA-256/, '... and the password is stored for SCRAM');

# --- The nodes are locked out all the same, and the primary crashes

$database->ask($primary, 'INSERT INTO written VALUES (1)');

# From PostgreSQL 17 on, a login may have to write.
$database->ask($primary,
	<<'END') if $database->value($primary, q{SELECT current_setting('event_triggers', true)});
CREATE TABLE visit ();
CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN
	IF NOT pg_is_in_recovery() AND current_setting('application_name') = 'pg_leaderctl' THEN
		INSERT INTO public.visit SELECT;
	END IF;
END$$;
CREATE EVENT TRIGGER audit ON login EXECUTE FUNCTION audit();
END
$database->ask($primary,
	q{UPDATE pg_authid SET rolvaliduntil = '2001-01-01', rolconnlimit = 0, rolreplication = false}
	  . q{ WHERE rolname = 'pgleader'});
$database->stop('immediate', $primary);
$database->start($primary);

my ($leader) = @{
	$database->wait_for(
		sub {
			my @ids = grep {
				(($database->try_status($_) // {})->{server_state} // '') eq
				  'awaiting quorum'
			} $database->ids;
			return @ids ? \@ids : undef;
		},
		'a leader that waits for its standbys')
};
my @standbys = $database->others($leader);

$database->wait_for_sql($standbys[0],
	q{SELECT bool_or(remedy ~ 'repair-login') FROM pg_leader_findings WHERE code = 'stream_failed'}
);
repairs_ok(
	$standbys[0],
	[],
	1,
	qr/not the leader, and cannot log in at node $leader.*Run the command on host/s,
	'on a standby, the command names the leader');

# The standbys stay away for another reason, so that the leader remains without a quorum.
foreach my $id (@standbys)
{
	$database->node($id)
	  ->append_conf('postgresql.auto.conf',
		"primary_conninfo = 'user=nobody'");
	$database->reload($id);
}

# An administrator comes late enough to get a session that is read-only.
$database->wait_for_log($leader, qr/accepts no writes until enough standbys/);
repairs_ok(
	$leader, ['--timeout=1'], 1,
	qr/no quorum has confirmed it/,
	'a repair that no standby has confirmed is no success');

like(
	messages_of(
		$leader,                       MARK,
		'SET statement_timeout = 200', q{SELECT pg_xact_status('3')}),
	qr/statement timeout/,
	'the outcome of a transaction still waits for a quorum');
foreach my $statement (
	'INSERT INTO written VALUES (2)',
	'ALTER ROLE app LOGIN',
	'ALTER ROLE pgleader LOGIN SUPERUSER')
{
	like(
		messages_of($leader, MARK, $statement),
		qr/cannot write because too few standbys/,
		"still needs a quorum: $statement");
}
like(
	messages_of($leader, 'ALTER ROLE pgleader LOGIN'),
	qr/cannot write because too few standbys/,
	'... and so does a change of the role that is not marked');
like(
	messages_of($leader, MARK, 'BEGIN', 'ALTER ROLE pgleader LOGIN'),
	qr/cannot run inside a transaction block/,
	'a repair cannot share a transaction');
like(
	messages_of(
		$leader,             MARK,
		'SET ROLE pgleader', q{ALTER ROLE pgleader PASSWORD 'own'}),
	qr/must be superuser/,
	'... and takes a superuser');
is( messages_of($leader, MARK, q{ALTER ROLE pgleader PASSWORD 'wrong again'}),
	'',
	'the nodes are locked out once more');

foreach my $id (@standbys)
{
	$database->node($id)
	  ->adjust_conf('postgresql.auto.conf', 'primary_conninfo', undef);
	$database->reload($id);
}
repairs_ok(
	$leader, [], 0,
	qr/repair is committed/,
	'one command repairs a cluster that cannot commit');
$database->ask($leader, 'INSERT INTO written VALUES (3)');
is($database->value($leader, 'SELECT count(*) FROM written'),
	2, '... which then has the acknowledged rows, and no other');
repairs_ok(
	$standbys[0], [], 0,
	qr/can log in at the leader.*nothing was changed/,
	'a standby has nothing left to repair');

done_testing();
