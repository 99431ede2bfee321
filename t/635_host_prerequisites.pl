# Findings about the programs, files and libraries that a host lacks.
#
# If this broke, a host that lacks its archiving program, a file or a library would count as ready,
# only "pg_leaderctl check" would know of it, a check would give up on many databases, or an
# ordinary role could choose the next primary.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Check;
use PgLeader::Process;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new;
my $primary  = $database->start_database;
my ($one, $other) = grep { $_ != $primary } $database->ids;
my @all = (
	'-d', 'postgres',
	'-h', join(',', map { $database->node($_)->host } $database->ids),
	'-p', join(',', map { $database->node($_)->port } $database->ids));

# A relative path is another file on each node, although the settings are equal.
sub file_of { return $database->node($_[0])->data_dir . "/$_[1]" }

sub install
{
	my ($id, $interpreter, $mode) = @_;
	my $path = file_of($id, 'tell');

	unlink $path;
	append_to_file($path, "#!$interpreter\ntouch told\n");
	chmod $mode // 0700, $path;
	return;
}

# The findings of one check, without notices and remedies.
sub findings
{
	my (undef, @findings) = check(@all);
	return join "\n", map { s/ -- .*//r } grep { !/^notice/ } @findings;
}

# A busy machine adds transient findings, such as one about a slow disk.
sub only_finding_ok
{
	my ($pattern, $about) = @_;
	my $findings;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	PgLeader::Process::poll(sub { ($findings = findings()) !~ /\n/ });
	return like($findings, qr/\A$pattern[^\n]*\z/, $about);
}

sub wait_for_codes
{
	my ($id, $codes, $about) = @_;

	$database->wait_for_sql($id,
		"SELECT coalesce(string_agg(code, ' ' ORDER BY code), '') = '$codes'"
		  . " FROM pg_leader_findings WHERE node_id = $id");
	return pass($about);
}

#
# Programs and files
#
install($_, '/bin/sh') foreach $primary, $other;
$database->reload_with($_, <<'END') foreach $database->ids;
archive_cleanup_command = 'test ! -f %r && env KEY=hush "./tell" %r | cat'
archive_command = 'absent %p'
END
$database->note_ok(
	$one,
	qr{lacks a program: archive_cleanup_command needs program "\./tell", which does not exist},
	'a node finds a missing program after a reload');
expect_check('... and so does a check',
	\@all, 1, qr{^warning files $one -: .* "\./tell", which does not exist});
only_finding_ok(qr/warning files $one -: /,
	'... once, and not that of an archive that is off');

install($one, '/bin/sh', 0600);
like(
	findings(),
	qr/cannot be used: Permission denied/,
	'a program that cannot be run');
install($one, '/usr/bin/env absent');
like(
	findings(),
	qr/is a script for "absent", which is not in the server's PATH/,
	'a script without its interpreter');
install($one, '/bin/sh');
expect_check('a check ends the finding at once', \@all, 0);
wait_for_codes($one, '', '... also in the note');
ok(!-e file_of($one, 'told'), 'the command was never run');

$database->reload_with($_, "krb_server_keyfile = 'FILE:keytab'")
  foreach $database->ids;
only_finding_ok(
	qr/warning files $primary -: krb_server_keyfile needs file "keytab"/,
	'what all hosts lack is reported once');
append_to_file(file_of($_, 'keytab'), 'key') foreach $database->ids;

#
# Values that name objects of a database
#
$database->reload_with($_,
	"default_text_search_config = 'public.products'\ntemp_tablespaces = 'later'"
) foreach $database->ids;
expect_check('an object of another database is no error in the file',
	\@all, 0);
$database->node($one)
  ->append_conf('postgresql.conf', "temp_tablespaces = '\"open'");
like(
	findings(),
	qr/^warning configuration $one -: line \d+ .* has an error/m,
	'... but a value that a start refuses is');
$database->reload_with($_,
	"default_text_search_config = 'pg_catalog.english'\ntemp_tablespaces = ''"
) foreach $database->ids;

# A change that needs a restart
$database->reload_with($one, 'max_files_per_process = 900');
unlike(
	findings(),
	qr/has an error/,
	'a change that awaits a restart is no error in the file');
$database->node($one)
  ->append_conf('postgresql.conf', 'max_files_per_process = many');
like(
	findings(),
	qr/^warning configuration $one -: line \d+ .* has an error/m,
	'... but an invalid value of the same setting is');
$database->reload_with($one, 'max_files_per_process = 1000');

#
# What counts in a node's rank.  All nodes lack the same here, so only the log shows that.
#
$database->ask_primary($_)
  foreach 'CREATE ROLE tenant', 'CREATE DATABASE rented OWNER tenant';

# Runs each of the commands in the database "rented", and has the primary assess itself.
sub weight_ok
{
	my ($commands, $expected, $about) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	$database->node($primary)->safe_psql('rented', $commands);
	$database->ask($primary, q{SELECT FROM pg_leader_probe('60 s', '')});
	return eventually
	{
		my $codes = $database->value($primary,
			q{SELECT coalesce(string_agg(code, ' ' ORDER BY code), 'nothing')}
			  . q{ FROM pg_leader_findings WHERE code ~ '^(library|locale|collation|database)_'}
		);
		my $change = ($database->log_of($primary) =~
			  /this server (lacks|has all) .*a primary needs/g)[-1];

		is($codes . ($change eq 'lacks' ? ', ranked' : ''), $expected,
			$about);
	};
}

# PostgreSQL 18 refuses to create a collation of the locale C with a version.
my $forge = q{RESET ROLE; UPDATE pg_collation SET collversion = '1'
	WHERE collname IN ('forged', 'given', 'imported')};

weight_ok(
	"SET ROLE tenant; CREATE COLLATION forged (locale = 'C'); $forge",
	'nothing',
	"an ordinary role's unused collation is ignored");
weight_ok(
	'SET ROLE tenant; CREATE TABLE own (name text COLLATE forged)',
	'collation_version',
	'... and a used one is only reported');
weight_ok(
	q{UPDATE pg_collation SET collprovider = 'i' WHERE collname = 'forged';
	CREATE COLLATION given (locale = 'C');} . $forge,
	'collation_version locale_missing, ranked',
	"a superuser's collation counts, also beside one that raises an error");
weight_ok(
	q{DROP COLLATION forged, given CASCADE;
	CREATE COLLATION pg_catalog.imported (locale = 'C');
	ALTER TABLE own ADD name text COLLATE imported;} . $forge,
	'collation_version',
	"a predefined collation does not count for an ordinary role's table");
weight_ok(
	'ALTER TABLE own OWNER TO CURRENT_USER',
	'collation_version, ranked',
	"... but for a superuser's");

weight_ok(
	q{DROP COLLATION imported CASCADE; DROP EXTENSION plpgsql;
	SET ROLE tenant; CREATE EXTENSION plpgsql; RESET ROLE;
	UPDATE pg_proc SET probin = 'absent' WHERE proname = 'plpgsql_validator'},
	'library_missing',
	"the library of an ordinary role's extension is only reported");
weight_ok(
	q{UPDATE pg_extension SET extowner = current_user::regrole;
	SET ROLE tenant; ALTER DATABASE rented IS_TEMPLATE true;
	\c postgres
	SET ROLE tenant; ALTER DATABASE rented ALLOW_CONNECTIONS false;},
	'library_missing, ranked',
	"that of a superuser's counts, also if the owner has closed the database"
);
$database->ask_primary(
	'ALTER DATABASE rented ALLOW_CONNECTIONS true IS_TEMPLATE false');
$database->node($primary)->safe_psql('rented', 'DROP EXTENSION plpgsql');

my $set_version =
  "UPDATE pg_database SET datcollversion = %s WHERE datname = '%s';";
weight_ok(
	'UPDATE pg_database SET datcollversion = NULL;'
	  . sprintf($set_version, "'1'", 'rented'),
	'collation_version, ranked',
	'the version of a database that a superuser must have created counts');
weight_ok(
	'ALTER ROLE tenant CREATEDB',
	'collation_version',
	'... but not if its owner could have');
$database->ask_primary($_)
  foreach 'ALTER ROLE tenant NOCREATEDB',
  "CREATE DATABASE measure TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C'"
  . " LOCALE_PROVIDER icu ICU_LOCALE 'de'",
  "CREATE DATABASE stale TEMPLATE measure OWNER tenant";
weight_ok(
	sprintf($set_version, 'NULL', 'rented')
	  . sprintf($set_version, "'1'", 'stale'),
	'collation_version',
	"... nor if a superuser's database has a version");

weight_ok(
	'DROP DATABASE stale; DROP DATABASE measure; ALTER FUNCTION string_to_table(text, text) RENAME TO aside',
	'database_unusable, ranked',
	'an error in a query counts against the host');
weight_ok(q{ALTER FUNCTION aside RENAME TO string_to_table},
	'nothing', '... until it is repaired');
weight_ok(
	q{\c postgres
	SET ROLE tenant; ALTER DATABASE rented SET default_text_search_config = 'postgres.pg_catalog.english'},
	'database_not_checked', "an error in an owner's setting is only reported"
);
$database->ask_primary('DROP DATABASE rented');

#
# Databases
#
my $needs_extra = <<'END';
CREATE FUNCTION handler() RETURNS language_handler LANGUAGE c AS 'plpgsql', 'plpgsql_call_handler';
UPDATE pg_proc SET probin = './extra' WHERE proname = 'handler';
END
append_to_file(file_of($_, 'extra'), 'code') foreach $primary, $other;
$database->node($primary)->safe_psql('template1', $needs_extra);
$database->wait_for_standbys($primary);
like(
	findings(),
	qr{database "template1" needs library "\./extra"},
	'a check reads the templates');
$database->node($primary)->safe_psql('template1', 'DROP FUNCTION handler');
$database->ask_primary('CREATE DATABASE shop');
$database->wait_for_standbys($primary);
expect_check('... and the finding ends with the function', \@all, 0);

# The change has its transaction ID before the nodes read the catalogs, and is committed after that.
my $status = $database->node($primary)->safe_psql('shop', <<"END");
BEGIN;
$needs_extra
\\! pg_leaderctl check @all >/dev/null; echo \$?
COMMIT;
END
is($status, 0, 'a change that is not committed needs nothing');
$database->note_ok(
	$one,
	qr{lacks a library: database "shop" needs library "\./extra"},
	'a node notices by itself what a new database needs');
wait_for_codes($other, '', '... and one that has it says nothing');

my $files = $database->value($other,
	"SELECT 'base/' || oid FROM pg_database WHERE datname = 'shop'");
rename file_of($other, "$files/PG_VERSION"), file_of($other, 'aside');
like(
	findings(),
	qr/^warning library $other -: the database with OID \d+ cannot be used/m,
	'a database in which no session can start');
rename file_of($other, 'aside'), file_of($other, "$files/PG_VERSION");
unlike_now(
	slurp_file($database->node($other)->logfile),
	qr/"pg_leader database check" \(PID \d+\) exited|FATAL: .* valid data directory/,
	'... adds nothing to the log');

# The visit has read pg_proc, and waits for pg_collation as long as the check lasts.
my $connstr = $database->node($primary)->connstr('postgres');
my $until_shop =
  "SELECT c.* FROM generate_series(1, 10) AS n, pg_leader_check(n * interval '0.6 s') AS c"
  . " WHERE finding ~ 'shop.*time was up' LIMIT 1";
my (undef, $answer, $errors) =
  $database->node($primary)->psql('shop', <<"END");
BEGIN;
SET deadlock_timeout = '5 s';
LOCK pg_collation;
\\! psql -XAt "$connstr" -c "$until_shop"
LOCK pg_proc;
COMMIT;
END
like($answer, qr/as the time was up/, 'a visit waits for a locked catalog');
is($errors, '', '... but makes no session the victim of a deadlock');

my @copies = map { "copy$_" } 1 .. 7;
$database->ask_primary("CREATE DATABASE $_ TEMPLATE shop") foreach @copies;

# Each visit now takes a second, and one call with that timeout ends after seven.
$database->wait_for_standbys($primary);
$database->reload_with($one, 'post_auth_delay = 1');
my @findings = expect_check(
	'a check waits for as long as a server advances',
	[ '-t', '3', @all ],
	1,
	qr/^critical library $one -: database "copy4" .* \(and 3 more of this kind\)/
);
is(scalar(grep { /^\w+ library / } @findings),
	5, '... and names five databases for one cause');

done_testing();
