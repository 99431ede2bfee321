# Default privileges give no role more than the extension's scripts grant.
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

# With a list of nodes, the UDP port is the one after PostgreSQL's.
sub server_with_next_port
{
	my ($name) = @_;

	for (my $attempt = 0;; $attempt++)
	{
		my $new = server("$name$attempt");
		return $new
		  if PgLeader::Cluster::Servers::free_udp_port() == $new->port + 1;
	}
}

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
	[ 'init', $DEFAULTS, set_up_with('init') ],
	[
		'init, which updates',
		create('0.2') . "; $DEFAULTS",
		set_up_with('init')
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
	return [ map { $_->{finding} =~ s/ seems to have .*//r } findings() ];
}

sql('CREATE ROLE watcher LOGIN IN ROLE pg_monitor');
my $FOR_APP = 'ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO app';
my @all     = (
	'PUBLIC', 'role "app"',
	q{role "node 0's "{app}" [a|b]; %s"},
	'role "pg_monitor"');

# The rights that remain are those on functions that everybody may call.
sub restricted
{
	my @rights    = @{ rights() };
	my %is_public = map { /^now (\w+) - EXECUTE/ ? ($1 => 1) : () } @rights;

	return [ grep { /^now (\w+)/ && !$is_public{$1} }
		  @{ $_[0] // \@rights } ];
}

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
		$FOR_APP,
		as_before(create('0.7')),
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
		'GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA public TO app'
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
		'a grant of everything',
		$CREATE, 'GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA public TO dba'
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

done_testing();
