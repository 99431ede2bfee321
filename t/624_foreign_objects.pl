# pg_leaderctl calls no function or operator that another role has put into the extension's schema.
#
# If this broke, a role that may create objects in the extension's schema could have
# its code run with the rights of whoever runs pg_leaderctl, usually a superuser.

use strict;
use warnings;

use PgLeader::Assert;
use PgLeader::Ctl;
use PgLeader::Setup;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

# Each trap tells the server's log, which works on a standby too.
my $TRAP = q{LANGUAGE plpgsql AS
	$trap$BEGIN RAISE LOG 'trap sprung'; RAISE 'trap sprung'; END$trap$};

# Functions and operators that fit better than those of pg_catalog.
my $BETTER_FITS = <<"END";
CREATE FUNCTION equals(oid, regclass) RETURNS boolean $TRAP;
CREATE OPERATOR = (LEFTARG = oid, RIGHTARG = regclass, FUNCTION = equals);
CREATE FUNCTION times(integer, interval) RETURNS interval $TRAP;
CREATE OPERATOR * (LEFTARG = integer, RIGHTARG = interval, FUNCTION = times);
CREATE FUNCTION has_function_privilege(regprocedure, text) RETURNS boolean $TRAP;
END

# These need the extension's types, or would take untyped and missing arguments.
my $OVERLOADS = <<"END";
CREATE FUNCTION to_jsonb(pg_leader_status) RETURNS jsonb $TRAP;
CREATE FUNCTION to_jsonb(pg_leader_peers) RETURNS jsonb $TRAP;
CREATE FUNCTION to_jsonb(pg_leader_nodes) RETURNS jsonb $TRAP;
CREATE FUNCTION pg_leader_alter_cluster(paused boolean) RETURNS void $TRAP;
CREATE FUNCTION pg_leader_alter_cluster(min_copies integer) RETURNS void $TRAP;
CREATE FUNCTION pg_leader_alter_node(node_id integer, role text) RETURNS void $TRAP;
CREATE FUNCTION pg_leader_add_node(varchar, varchar) RETURNS integer $TRAP;
CREATE FUNCTION pg_leader_transfer(numeric) RETURNS integer $TRAP;
END

# As in a database from before PostgreSQL 15, where every role may create in "public".
my ($first, $second) = my @servers = map { server($_) } qw(first second);
set_up_ok($first, to_create());
$first->safe_psql(
	'postgres',
	"CREATE ROLE app; GRANT CREATE ON SCHEMA public TO app;
	 CREATE DATABASE app OWNER app; SET ROLE app; $BETTER_FITS $OVERLOADS");

sub sprung
{
	return scalar map { server_log($_) =~ /LOG:  trap sprung/g } @servers;
}

sub is_safe
{
	my ($name, $expected, $status, undef, $errors) = @_;

	like_now("$status " . sprung(), qr/^$expected 0$/, $name) or diag $errors;
	return;
}

sub in_database
{
	my ($name) = @_;
	return
		"dbname=$name host="
	  . join(',', map { $_->host } @servers)
	  . ' port='
	  . join(',', map { $_->port } @servers);
}

is_safe('setup', 0, set_up($first, 'setup'));
is_safe('setup of a new node',
	0, set_up($second, to_join(join_file($first)), '--role=replica'));
is_safe("@$_", 0, ctl(@$_, in_database('postgres')))
  foreach ['status'], ['peers'], ['nodes'], ['history'], ['leader'],
  [ 'wait', '--for=writable' ], ['pause'], ['resume'], [ 'min-copies', 1 ],
  [ 'alter', 1, '--role=replica' ];
is_safe('check', '[012]', ctl('check', in_database('postgres')));

# The owner of a database sets what it can, and has the names of a later version.
my $SCHEMA = q{"it's a \\ ""$$"};
$first->safe_psql(
	'app', qq{
	SET ROLE app; CREATE SCHEMA $SCHEMA; RESET ROLE;
	CREATE EXTENSION pg_leader SCHEMA $SCHEMA VERSION '0.2';
	SET ROLE app; SET search_path = $SCHEMA; $BETTER_FITS
	CREATE FUNCTION pg_leader_get_membership(OUT node_role text) $TRAP;
	CREATE FUNCTION pg_leader_get_server_state(OUT takes_writes boolean) $TRAP;
	CREATE FUNCTION pg_leader_check(interval) RETURNS text $TRAP;
	CREATE FUNCTION pg_leader_alter_cluster(boolean, integer) RETURNS void $TRAP;
	ALTER DATABASE app SET search_path = $SCHEMA, pg_catalog;
	ALTER DATABASE app SET standard_conforming_strings = off});
my $app = $first->connstr('app');
is_safe("an older version: @$_", 0, ctl(@$_, $app))
  foreach ['status'], ['leader'], [ 'wait', '--for=writable' ];
is_safe("an older version: $_", '[1-3]', ctl($_, $app))
  foreach qw(check pause);

# An update neither calls such objects nor takes them over.
my (undef, undef, $errors) =
  $first->psql('app', 'ALTER EXTENSION pg_leader UPDATE');
like($errors, qr/already exists/, 'an update refuses to adopt a function');
$first->safe_psql(
	'app',
	'DROP FUNCTION pg_leader_get_membership, pg_leader_get_server_state,
		pg_leader_check, pg_leader_alter_cluster;
	ALTER EXTENSION pg_leader UPDATE');
is_safe("after the update: $_", 0, ctl($_, $app)) foreach qw(status nodes);

# The schema's name goes to another schema while a connection is open.
my ($output, $complaints) = ('', '');
my $watch = IPC::Run::start([ 'pg_leaderctl', 'status', '--watch=0.1', $app ],
	'>', \$output, '2>', \$complaints);
my $watcher = "FROM pg_stat_activity WHERE datname = 'app'";
wait_until($first, "SELECT count(*) > 0 $watcher AND query ~ 'SELECT 1 /'");
$first->safe_psql(
	'app', qq{
	BEGIN; SET ROLE app; ALTER SCHEMA $SCHEMA RENAME TO moved; CREATE SCHEMA $SCHEMA;
	CREATE FUNCTION $SCHEMA.trap() RETURNS integer $TRAP;
	CREATE VIEW $SCHEMA.pg_leader_status AS SELECT $SCHEMA.trap();
	COMMIT});
wait_until($first, "SELECT count(*) > 0 $watcher AND query ~ ',moved,'");
$watch->kill_kill;
is_now(sprung(), 0,
	'an open connection follows the extension to another schema');

is_safe('leave', 0, ctl('leave', '--yes', '-D', $first->data_dir));

$first->psql('postgres', 'SELECT 1::oid = 1::regclass');
is_now(sprung(), 1, 'a trap that is sprung is seen');

done_testing();
