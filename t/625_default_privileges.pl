# Neither default privileges nor a grant on all objects of a schema give a role more than the extension's scripts grant.
#
# If this broke, an application's role could pause failover, remove a node or read
# passwords, and "pg_leaderctl check" would not say so.

use strict;
use warnings;

use IPC::Run;
use JSON::PP;
use PgLeader::Cluster::Servers;
use PgLeader::Ctl;
use PgLeader::Process;
use PgLeader::RunNodes;
use PgLeader::Setup;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $ODD   = q{"node 0's ""{app}"" [a|b]; %s"};
my $ROLES = "CREATE ROLE app; CREATE ROLE dba; CREATE ROLE $ODD;";

my $DEFAULTS = join '', map { <<"END" } qw(FUNCTIONS TABLES SEQUENCES TYPES);
ALTER DEFAULT PRIVILEGES GRANT ALL ON $_ TO app WITH GRANT OPTION;
ALTER DEFAULT PRIVILEGES GRANT ALL ON $_ TO PUBLIC, pg_monitor;
ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON $_ TO $ODD;
END

# Who has what on the extension's objects, and whom PostgreSQL remembers for a dump.  The
# grants of "pg_leaderctl setup" to the nodes' role are left out.
my $RIGHTS = <<'END';
WITH member AS (
  SELECT classid, objid FROM pg_depend, pg_extension e
  WHERE extname = 'pg_leader' AND refobjid = e.oid AND deptype = 'e'),
object (class, id, name, owner, acl) AS (
  SELECT tableoid, oid, proname, proowner, coalesce(proacl, acldefault('f', proowner)) FROM pg_proc
  UNION ALL SELECT tableoid, oid, relname, relowner, relacl FROM pg_class
  UNION ALL SELECT tableoid, oid, typname, typowner, typacl FROM pg_type
  UNION ALL SELECT tableoid, oid, srvname, srvowner, srvacl FROM pg_foreign_server)
SELECT DISTINCT concat_ws(' ', kind, name, grantee::regrole, privilege_type, is_grantable)
FROM member JOIN object ON (class, id) = (classid, objid)
  LEFT JOIN pg_init_privs i ON (classoid, objoid) = (class, id),
  LATERAL (VALUES ('now', acl), ('initially', initprivs)) AS acls (kind, items), aclexplode(items)
WHERE grantee <> owner AND grantee::regrole::text <> 'pgleader' AND (kind = 'now' OR grantee <> 0)
ORDER BY 1
END

my $server = plain_server(server_with_next_port('first'));

sub sql    { return $server->safe_psql('postgres', join ";\n", @_) }
sub rights { return [ split /\n/, sql($RIGHTS) ] }

# Drops the extension and the default privileges, and runs the statements.
sub anew
{
	return sql(
		'SET client_min_messages = warning',
		'DROP EXTENSION IF EXISTS pg_leader',
		'DROP SCHEMA IF EXISTS other',
		"DROP OWNED BY app, dba, $ODD",
		'DELETE FROM pg_default_acl',
		@_);
}

sub create { return "CREATE EXTENSION pg_leader VERSION '$_[0]'" }
my $CREATE = 'CREATE EXTENSION pg_leader';
my $UPDATE = 'ALTER EXTENSION pg_leader UPDATE';

$server->start;
sql($ROLES);
my @versions = split /\n/, sql(<<'END');
SELECT version FROM pg_available_extension_versions WHERE name = 'pg_leader'
ORDER BY string_to_array(version, '.')::int[]
END
my $present = pop @versions;

# What the scripts grant.
my %granted;
foreach my $version (@versions, $present)
{
	anew(create($version));
	$granted{$version} = rights();
}
ok( (   grep { $_ eq 'now pg_leader_status pg_monitor SELECT f' }
		  @{ $granted{$present} }),
	'the query sees a grant');

#
# The entrances
#

# Statements that run in a new session, with the version that they lead to.  Each row
# begins with what the session before it has done.
my @statements = (
	[ 'CREATE EXTENSION', $DEFAULTS, $CREATE ],
	[
		'CREATE EXTENSION in another schema',
		"CREATE SCHEMA other; $DEFAULTS" =~ s/SCHEMA public/SCHEMA other/gr,
		"$CREATE SCHEMA other"
	],
	[
		'CREATE EXTENSION in a subtransaction, after a failed one',
		"$DEFAULTS CREATE VIEW pg_leader_config AS SELECT",
		"DO \$\$BEGIN $CREATE; EXCEPTION WHEN duplicate_table THEN END\$\$;
		 BEGIN ISOLATION LEVEL REPEATABLE READ;
		 DROP VIEW pg_leader_config; SAVEPOINT s; $CREATE; COMMIT"
	],
	(map { [ "VERSION '$_'", $DEFAULTS, create($_), $_ ] } @versions),
	(   map { [ "UPDATE from $_", create($_) . "; $DEFAULTS", $UPDATE ] }
		  @versions),
	[
		'a downgrade that creates a view',
		create('0.3') . "; $DEFAULTS",
		"LOAD 'pg_leader'; $UPDATE TO '0.2'",
		'0.2'
	]);

sub statements_ok
{
	my ($where) = @_;

	foreach (@statements)
	{
		my ($name, $before, $statement, $version) = @$_;

		anew($before);
		sql($statement);
		is_deeply(rights(), $granted{ $version // $present },
			"$where: $name");
	}
	return;
}

statements_ok('not preloaded');

sub single_user
{
	$server->stop;
	IPC::Run::run([ qw(postgres --single -D), $server->data_dir, 'postgres' ],
		'<', \"$CREATE\n", '>&', \my $output)
	  or die "the single-user server has failed";
	$server->start;
	return;
}

# The target of the restore has default privileges before the dump creates the extension.
sub restore
{
	my $dump = PostgreSQL::Test::Utils::tempdir() . '/dump.sql';

	system_or_bail('pg_dump', '-f', $dump, $server->connstr('postgres'));
	anew($DEFAULTS);
	sql(slurp_file($dump));
	return;
}

sub set_up_with
{
	my @arguments = @_;

	return sub {
		$server->stop;
		set_up_ok($server, @arguments);
	};
}

sub set_up_by_list
{
	my $joiner = shift // 'second';
	my $secret = PostgreSQL::Test::Utils::tempdir() . '/secret';

	append_to_file($secret, 'a' x 32 . "\n");
	chmod 0600, $secret;
	$server->stop;

	my @both = ($server, server_with_next_port($joiner));
	my $list = join ',', map { '127.0.0.1:' . $_->port } @both;
	my @runs = map {
		IPC::Run::start(
			[
				PgLeader::Process::limited(
					qw(pg_leaderctl setup),
					"--nodes=$list",
					"--secret-file=$secret",
					'--address=127.0.0.1:' . $_->port,
					grep { !/^--(?:pg-port|udp-port|address)=/ }
					  options_of($_))
			])
	} @both;
	$_->finish or die 'setup has failed' foreach @runs;
	wipe($both[1]);
	return;
}

# "upgrade" needs two versions of PostgreSQL, so its row is in t/major/interrupted_others.pl.
foreach (
	[ 'single-user mode', $DEFAULTS,           \&single_user ],
	[ 'a restored dump',  "$DEFAULTS $CREATE", \&restore ],
	[ 'setup',            $DEFAULTS,           \&set_up_by_list ],
	[
		'recover', "$DEFAULTS CREATE TABLE used ()",
		set_up_with(qw(recover --yes))
	],
	[ 'setup of one host', $DEFAULTS, set_up_with(to_create()) ],
	[
		'setup of one host, which updates',
		create('0.2') . "; $DEFAULTS",
		set_up_with(to_create())
	])
{
	my ($name, $before, $enter) = @$_;

	plain_server($server)->start;
	sql($ROLES, $before);
	$enter->();
	is_deeply(rights(), $granted{$present}, $name);
}

statements_ok('on a node');

# The nodes' role needs what everybody may call, also where default privileges withhold that.
my $WITHHOLD =
  'ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC';
my @public = map { /^now (\w+) - EXECUTE/ } @{ $granted{$present} };

plain_server($server)->start;
sql($ROLES, $WITHHOLD);
set_up_by_list('third');
is_deeply(
	rights(),
	[ grep { !/ - EXECUTE/ } @{ $granted{$present} } ],
	'setup works where PUBLIC may call nothing, and leaves it so');
is(sql(<<"END"), '', "... and the nodes' role may call what PUBLIC would");
SELECT proname FROM pg_proc
WHERE proname = ANY (string_to_array('@public', ' ')) AND NOT has_function_privilege('pgleader', oid, 'EXECUTE')
END

sql('CREATE ROLE watcher LOGIN IN ROLE pg_monitor',
	'GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA public TO watcher');
is_deeply(named(), [], "check does not name the nodes' role");
sql('GRANT pgleader TO app');
is_deeply(named(), ['role "app"'], '... but a member of it');
sql('REVOKE pgleader FROM app');

my $nodes = PgLeader::RunNodes->new;
append_to_file("$nodes->{scripts}/1.sql", $ROLES . $DEFAULTS);
$nodes->start($_) foreach 0 .. 2;
is_deeply([ split /\n/, $nodes->sql($nodes->await_primary, $RIGHTS) ],
	$granted{$present}, 'run');
$nodes->stop_all;

#
# What stays
#
sub beyond_scripts
{
	my %is_granted = map { $_ => 1 } @{ $granted{$present} };
	return [ grep { /^now/ && !$is_granted{$_} } @{ rights() } ];
}

my $GRANTS = <<'END';
GRANT EXECUTE ON FUNCTION pg_leader_transfer, pg_leader_is_leader TO app;
GRANT SELECT ON pg_leader_status TO app
END
my @grants = (
	'now pg_leader_is_leader app EXECUTE f',
	'now pg_leader_status app SELECT f',
	'now pg_leader_transfer app EXECUTE f');

anew($DEFAULTS, create('0.1'), $GRANTS, $UPDATE);
is_deeply(beyond_scripts(), \@grants, 'an update keeps deliberate grants');
anew($DEFAULTS, 'BEGIN', create('0.1'), $GRANTS, $UPDATE, 'COMMIT');
is_deeply(beyond_scripts(), \@grants, '... also of its own transaction');
restore();
is_deeply(beyond_scripts(), \@grants, '... and so does a dump');

is( anew(
		$DEFAULTS, 'BEGIN', $CREATE,
		'CREATE EXTENSION pg_buffercache',
		'CREATE TABLE visit ()',
		<<'END', 'ROLLBACK'),
SELECT has_table_privilege('app', 'visit', 'INSERT'),
  has_function_privilege('app', 'pg_buffercache_pages()', 'EXECUTE')
END
	't|t',
	'default privileges still apply to all else');
is( anew(
		$WITHHOLD,
		$CREATE,
		"SELECT has_function_privilege('app', 'pg_leader_term()', 'EXECUTE')"
	),
	'f',
	'what they withhold is not granted');

#
# Grants on all objects of a schema
#

# The rights that remain are those on functions that everybody may call.
sub restricted
{
	my %is_public = map { $_ => 1 } @public;

	return [ grep { /^now (\w+)/ && !$is_public{$1} }
		  @{ $_[0] // rights() } ];
}

my $OWN = 'CREATE TABLE own (); CREATE FUNCTION own() RETURNS int RETURN 1;
	REVOKE ALL ON FUNCTION own FROM PUBLIC';
my $DROP_OWN = 'DROP TABLE own; DROP FUNCTION own';

sub blanket
{
	my ($roles, $schemas) = @_;

	$schemas //= 'public';
	return join ";\n",
	  map { "GRANT ALL ON ALL $_ IN SCHEMA $schemas TO $roles" }
	  qw(FUNCTIONS TABLES);
}

foreach (
	[ 'functions and tables', $CREATE, blanket('app') ],
	[ 'routines',      $CREATE, blanket('app') =~ s/FUNCTIONS/ROUTINES/r ],
	[ 'several roles', $CREATE, blanket("PUBLIC, pg_monitor, $ODD") ],
	[
		'grant options', $CREATE, blanket('app, pg_monitor WITH GRANT OPTION')
	],
	[
		'several schemas',
		"CREATE SCHEMA other; $CREATE SCHEMA other",
		blanket('app', 'public, other')
	],
	[
		'a function that is called twice',
		$CREATE,
		'CREATE PROCEDURE pg_temp.migrate() LANGUAGE plpgsql AS $$BEGIN '
		  . blanket('app')
		  . '; END$$; CALL pg_temp.migrate(); CALL pg_temp.migrate()'
	],
	[
		'a part of CREATE SCHEMA',
		$CREATE, 'CREATE SCHEMA other ' . blanket('app') =~ s/;//r
	],
	[
		'an extension that is not updated', create('0.3'),
		blanket('app'),                     '0.3'
	])
{
	my ($name, $before, $statement, $version) = @$_;

	anew($before, $OWN);
	is( sql($statement,
			"SELECT has_table_privilege('app', 'own', 'INSERT'), has_function_privilege('app', 'own()', 'EXECUTE')",
			$DROP_OWN),
		't|t',
		"a grant on all objects covers the application's: $name");
	is_deeply(
		restricted(),
		restricted($granted{ $version // $present }),
		'... and no restricted one');
}

anew(
	'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT;'
	  . "\n\\! psql -Xq -c '$CREATE' \"@{[ $server->connstr('postgres') ]}\"\n"
	  . blanket('app'),
	'COMMIT');
is_deeply(
	restricted(),
	restricted($granted{$present}),
	'... even if the snapshot is older than the extension');

anew($CREATE, $GRANTS, 'GRANT SELECT (node_id) ON pg_leader_nodes TO app');
my $deliberate = restricted();
like(
	($server->psql('postgres', blanket('app WITH GRANT OPTION')))[2],
	qr/NOTICE:  skipping the restricted functions and views/,
	'such a grant says what it leaves out');
is_deeply(restricted(), $deliberate, '... and keeps deliberate grants');
is( sql("SELECT has_column_privilege('app', 'pg_leader_nodes', 'node_id', 'SELECT')"
	),
	't',
	'... also of a column');

anew($CREATE,
	'GRANT EXECUTE ON FUNCTION pg_leader_init TO dba WITH GRANT OPTION');
sql(<<'END');
DO $$BEGIN EXECUTE (SELECT 'GRANT EXECUTE ON FUNCTION ' || string_agg(oid::regprocedure::text, ', ') || ' TO dba'
  FROM pg_proc WHERE pronamespace = 'public'::regnamespace); END$$;
BEGIN; REVOKE SELECT ON pg_depend FROM PUBLIC;
SET LOCAL client_min_messages = error; SET LOCAL ROLE dba;
GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA public TO app;
RESET ROLE; GRANT SELECT ON pg_depend TO PUBLIC; COMMIT
END
is_deeply([ grep { / app / } @{ restricted() } ],
	[], 'a role with a grant option does not pass it on in this way');

is( anew(
		$WITHHOLD,
		$CREATE,
		blanket('app'),
		"SELECT count(*) FROM pg_proc WHERE proname ~ '^pg_leader' AND has_function_privilege('app', oid, 'EXECUTE')"
	),
	scalar @public,
	'it does cover the functions that are meant for everybody');

# The library goes by the extension's name, so a grant has its former effect under another.
sub unguarded
{
	return (
		"UPDATE pg_extension SET extname = 'former' WHERE extname = 'pg_leader'",
		@_,
		"UPDATE pg_extension SET extname = 'pg_leader' WHERE extname = 'former'"
	);
}

my $former = $versions[-1];
foreach (
	[ $former, 'app',                   'app' ],
	[ '0.1',   'app WITH GRANT OPTION', 'app' ],
	[ '0.5',   "PUBLIC, $ODD",          'PUBLIC' ],
	[ $former, 'pg_monitor',            'pg_monitor' ])
{
	my ($version, $roles, $named) = @$_;

	anew(create($version),
		unguarded(blanket($roles) =~ s/ALL(?= ON ALL T)/SELECT/r));
	like(
		($server->psql('postgres', $UPDATE))[2],
		qr/WARNING:  revoked the restricted functions .* from $named$/m,
		"an update names $named, which had all objects of $version");
	is_deeply(
		restricted(),
		restricted($granted{$present}),
		'... and leaves what the scripts grant');
}

my $MONITOR = join '; ',
  map { "GRANT $_ TO dba" }
  'EXECUTE ON FUNCTION pg_leader_get_status, pg_leader_transfer',
  'SELECT ON ALL TABLES IN SCHEMA public';
anew(create($former), unguarded($MONITOR));
$deliberate = restricted();
sql(unguarded(blanket('app')), $UPDATE);
is_deeply(restricted(), $deliberate, "it keeps another role's rights");
restore();
is_deeply(restricted(), $deliberate, '... and so does a later dump');

#
# What "check" says of an installation that an earlier version has made
#

# The library goes by the extension's name, so the scripts have their former effect under another.
sub as_before
{
	return (
		<<'END', @_,
CREATE FUNCTION disguise() RETURNS event_trigger LANGUAGE plpgsql
  AS $$BEGIN UPDATE pg_extension SET extname = 'former' WHERE extname = 'pg_leader'; END$$;
CREATE EVENT TRIGGER disguise ON ddl_command_start WHEN TAG IN ('CREATE FUNCTION') EXECUTE FUNCTION disguise()
END
		'DROP FUNCTION disguise CASCADE',
		"UPDATE pg_extension SET extname = 'pg_leader' WHERE extname = 'former'"
	);
}

sub findings
{
	my (undef, $output) =
	  ctl('check', '--json', $server->connstr('postgres') . ' user=watcher');

	return
	  grep { $_->{check} eq 'privileges' }
	  @{ decode_json($output)->{findings} };
}

sub named
{
	return [ map { $_->{finding} =~ s/ (?:seems to have|can call) .*//r }
		  findings() ];
}

my $FOR_APP = 'ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO app';
my @all     = (
	'PUBLIC', 'role "app"',
	q{role "node 0's "{app}" [a|b]; %s"},
	'role "pg_monitor"');

foreach (
	[
		'all kinds of default privileges', \@all,
		'0.7',                             $DEFAULTS,
		as_before(create('0.7'))
	],
	[ 'an older version', \@all, '0.3', $DEFAULTS, as_before(create('0.3')) ],
	[
		'an update, after the default was dropped',
		['role "app"'],
		$present,
		create('0.2'),
		$FOR_APP,
		as_before("$UPDATE TO '0.7'"),
		$FOR_APP =~ s/GRANT(.*)TO/REVOKE$1FROM/r,
		$UPDATE
	],
	[
		'rights that the role has passed on',
		['role "app"'],
		'0.7',
		"$FOR_APP WITH GRANT OPTION",
		as_before(create('0.7')),
		'SET ROLE app; GRANT EXECUTE ON FUNCTION pg_leader_remove_node TO dba'
	],
	[
		'rights of which some were revoked',
		['role "app"'],
		'0.7',
		$FOR_APP,
		as_before(create('0.7')),
		'REVOKE ALL ON FUNCTION pg_leader_init FROM app'
	],
	[
		'rights that only the default explains',
		['role "app"'],
		$present,
		$FOR_APP,
		$CREATE,
		unguarded('GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA public TO app')
	])
{
	my ($name, $roles, $version, @history) = @$_;

	anew(@history);
	is_deeply([ sort @{ named() } ], $roles, "check names the roles: $name");
	sql($_->{remedy} =~ s/.*?run: //r) foreach findings();
	is_deeply(
		restricted(),
		restricted($granted{$version}),
		'... and its statements leave what the scripts grant');
	sql('GRANT EXECUTE ON FUNCTION pg_leader_transfer TO app');
	is_deeply(named(), [],
		'... after which a deliberate grant is not reported');
}

anew(create('0.5'), $GRANTS, $FOR_APP, as_before("$UPDATE TO '0.7'"));
sql($_->{remedy} =~ s/.*?run: //r) foreach findings();
is_deeply(
	[ grep { / app / } @{ restricted() } ],
	[ @grants[ 1, 2 ] ],
	'the statement spares what was granted on older objects');

foreach (
	[ 'default privileges that had no effect', $DEFAULTS, $CREATE, $GRANTS ],
	[
		'the role of the manual',
		$CREATE,
		'GRANT EXECUTE ON FUNCTION pg_leader_transfer, pg_leader_prepare_switchover TO dba'
	],
	[
		'a grant on all objects, which had no effect', $CREATE, blanket('dba')
	],
	[
		'default privileges that an update has revoked',
		$FOR_APP,
		as_before(create('0.7')),

		# The disguise comes too late for the first function.
		'GRANT EXECUTE ON FUNCTION pg_leader_node_id TO app',
		$UPDATE
	],
	[
		'a grant that a script has recorded as its own',
		create('0.4'),
		'GRANT EXECUTE ON FUNCTION pg_leader_init TO dba',
		'GRANT EXECUTE ON FUNCTION pg_leader_remove_node TO pgleader',
		$UPDATE
	])
{
	my ($name, @history) = @$_;

	anew(@history);
	is_deeply(named(), [], "check names nobody for $name");
}

#
# What "check" says of a role that can do nearly everything
#
sub all_functions_to
{
	return unguarded(
		"GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA public TO $_[0]");
}

my $superuser = sql('SELECT quote_ident(current_user)');
sql('CREATE ROLE chief SUPERUSER; CREATE ROLE deputy NOINHERIT');
foreach (
	[
		'its own grants',
		qr/^role "node 0's.* (\d+) of the \1 /,
		all_functions_to($ODD)
	],
	[
		'PUBLIC', qr/^PUBLIC can call .* cluster$/, all_functions_to('PUBLIC')
	],
	[
		'pg_monitor',
		qr/^role "pg_monitor" .* member\(s\) "watcher"$/,
		all_functions_to('pg_monitor')
	],
	[
		'a group',
		qr/^role "dba" .* member\(s\) "app", "deputy"$/,
		all_functions_to('dba'),
		'REVOKE ALL ON FUNCTION pg_leader_init FROM dba; GRANT dba TO app; GRANT app TO deputy'
	],
	[ 'a member of the owner', qr/^role "app" /, "GRANT $superuser TO app" ],
	[
		'a role that can become a superuser',
		qr/^role "deputy" /,
		'GRANT chief TO deputy'
	],
	[
		'rights from two sources',
		qr/^role "app" /,
		all_functions_to('app, dba'), 'GRANT dba TO app', <<'END'
DO $$DECLARE f oid; BEGIN FOR f IN SELECT oid FROM pg_proc WHERE proname ~ '^pg_leader' LOOP
  EXECUTE format('REVOKE ALL ON FUNCTION %s FROM %s', f::regprocedure,
    CASE WHEN f::regproc::text < 'pg_leader_pro' THEN 'app' ELSE 'dba' END);
END LOOP; END$$
END
	])
{
	my ($name, $expected, @history) = @$_;

	anew($CREATE, @history);
	my @found = findings();
	is_deeply(
		[ map { $_->{code} } @found ],
		['broad_privileges'],
		"check has one finding: $name");
	like($found[0]{finding}, $expected, '... which names the role');
	sql($found[0]{remedy} =~ s/.*?run: //r);
	is_deeply(named(), [], '... and none after its statements');
	sql('SET client_min_messages = error; REVOKE dba FROM app; REVOKE app FROM deputy'
	);
}

done_testing();
