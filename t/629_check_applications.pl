# "pg_leaderctl check" finds what applications would lack after a failover: rules, certificates, libraries and locales.
#
# If this broke, "pg_leaderctl check" would say "ready" although applications would fail after
# a failover, a broken replica would raise an alarm, or the owner of a database could disturb
# the sessions that the servers open.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use File::Copy qw(copy);
use PgLeader::Assert;
use PgLeader::Certificates;
use PgLeader::Check;
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Sys::Hostname;
use Test::More;

my ($own_certificate)   = PgLeader::Certificates::make('IP:127.0.0.1');
my ($other_certificate) = PgLeader::Certificates::make('DNS:db.example.com');

# Standbys that have copies of the slots check their plugins themselves; t/510 tests that.
my $database = PgLeader::Cluster->new(
	settings => { failover_slots => 'off' },
	roles    => [qw(voter voter voter replica)],
	conf     => "wal_level = logical\nallow_in_place_tablespaces = on\n");
my $primary = $database->start_database;
my ($one, $other) = grep { $_ != $primary } 0 .. 2;
my $replica = 3;
my $all     = [
	'-U', 'monitor',
	'-d', 'postgres',
	'-h', join(',', map { $database->node($_)->host } $database->ids),
	'-p', join(',', map { $database->node($_)->port } $database->ids)
];

sub file_of { return $database->node($_[0])->data_dir . "/$_[1]" }
sub in_shop { return $database->node($primary)->safe_psql('shop', $_[0]) }

# Puts lines before what that file had at first, and reloads.
sub prepend
{
	my ($id, $name, @lines) = @_;
	my $path = file_of($id, $name);

	copy($path, "$path.first") unless -e "$path.first";
	$database->write_secret("$path.new", join "\n", @lines,
		slurp_file("$path.first"));
	rename "$path.new", $path or die "$path: $!";
	$database->reload($id);
	return;
}

# Waits until there are no other findings than one for each pattern.
sub expect_only
{
	my ($about, $status, @patterns) = @_;
	my ($found, @findings);

	ok( PgLeader::Process::poll(
			sub {
				($found, @findings) = check(@$all);
				@findings =
				  grep { !/^notice settings |^notice node .* last resort/ }
				  @findings;
				foreach my $pattern (@patterns)
				{
					return 0 unless grep { /$pattern/ } @findings;
				}
				return $found == $status && @findings == @patterns;
			}),
		$about) or die join "\n", "exit status $found", @findings, '';
	return @findings;
}

$database->ask_primary($_)
  foreach 'CREATE ROLE monitor LOGIN IN ROLE pg_monitor',
  'CREATE DATABASE shop',
  'REVOKE CONNECT ON DATABASE shop FROM PUBLIC';
expect_only('a healthy cluster', 0);

#
# pg_hba.conf and pg_ident.conf
#
my $ldap =
  'host shop app 127.0.0.2/32 ldap ldapserver=localhost ldapbasedn=x ldapbinddn=y ldapbindpasswd=hush';
my $staff = 'host shop @staff 127.0.0.2/32 reject';
append_to_file(file_of($_, 'staff'), "ann\n") foreach $database->ids;
prepend($primary, 'pg_hba.conf',   $ldap,      $staff);
prepend($one,     'pg_hba.conf',   "${ldap}2", $staff);
prepend($other,   'pg_hba.conf',   $staff,     $ldap);
prepend($other,   'pg_ident.conf', 'staff ann app');
my @findings = expect_only(
	'rules that differ',
	1,
	qr/^warning hba $one -: its pg_hba\.conf .* lacks the rule in line 1 of .* -- .*config hba/,
	qr/^warning hba $other -: .* order of the rules/,
	qr/^warning hba $other -: its pg_ident\.conf .* additional rule in line 1 /,
	qr/^notice hba $replica /);
unlike_now(
	"@findings"
	  . $database->value(
		$primary, 'SELECT json_agg(a) FROM pg_leader_get_access() AS a'),
	qr/hush/,
	'... without their secrets');

prepend($other, 'pg_ident.conf');
prepend(
	$_, 'pg_hba.conf', '# A comment',
	"host postgres pgleader 127.0.1.$_/32 reject",
	$ldap =~ s/ /\t/gr,
	$staff, $ldap) foreach $one, $other, $replica;
expect_only('layout, repetitions and the lines of pgleader do not count', 0);

append_to_file(file_of($one, 'staff'), "bob\n");
prepend($replica, 'pg_hba.conf', $ldap, $staff, 'host hush');
$database->wait_for_sql($other,
	"SELECT now() > pg_conf_load_time() + '1.1 s'");
append_to_file(file_of($other, 'pg_hba.conf'), "\n");
expect_only(
	'an included file, an error, and a missing reload',
	1,
	qr/^warning hba $one -: .* lacks the rule in line 2 /,
	qr/^warning hba $one -: .* a file that they include has changed/,
	qr/^warning hba $replica -: line 3 of \S+ has an error/,
	qr/^warning note $replica -: .* not survive a restart: .* pg_hba\.conf/,
	qr/^warning hba $other -: .* has changed since it was loaded/);
prepend($_, 'pg_hba.conf') foreach $database->ids;

#
# A replica that refuses the other nodes
#
prepend($replica, 'pg_hba.conf',
	'host replication,postgres pgleader all reject');
$database->wait_for_note($_, qr/it cannot log in at node $replica/)
  foreach 0 .. 2;
expect_only('a broken replica is one warning',
	1, qr/^warning note .* cannot log in at node $replica/);
prepend($replica, 'pg_hba.conf');

#
# Certificates
#
my ($path) = $other_certificate =~ /ssl_cert_file = '(.*)'/;
my $snakeoil = $path =~ s/server\.crt/ssl-cert-snakeoil.pem/r;
copy($path, $snakeoil);
prepend($_, 'postgresql.auto.conf', $other_certificate,
	"ssl_cert_file = '$snakeoil'")
  foreach $database->ids;
expect_only("Debian's default certificate on all nodes", 0);

prepend($_, 'postgresql.auto.conf', $other_certificate)
  foreach $primary, $one;
expect_only(
	'... or on some, while others have a common name',
	1,
	qr/^warning certificate $other -: .* is a self-signed default/,
	map { qr/^notice certificate $_ / } $primary,
	$one,
	$replica);

prepend($_, 'postgresql.auto.conf', $own_certificate)
  foreach $primary, $replica;
prepend($other, 'postgresql.auto.conf', $own_certificate,
	"ssl_cert_file = 'PG_VERSION'");
expect_only(
	'a certificate for another name',
	1,
	qr/^warning certificate $one -: .* neither for its address/,
	qr/^warning certificate $other -: .* unreadable/);

my $key = $path =~ s/crt$/key/r;
system_or_bail(
	qw(openssl x509 -days 0),
	-in      => $path,
	-signkey => $key,
	-out     => "$path.$one");
system_or_bail(
	qw(openssl req -x509 -subj /CN=server),
	-key    => $key,
	-out    => "$path.$other",
	-addext => 'subjectAltName = DNS:' . hostname() . '.example.com');
prepend($_, 'postgresql.auto.conf', $other_certificate,
	"ssl_cert_file = '$path.$_'")
  foreach $one, $other;
expect_only("an expired one, and one for the host's name in a domain",
	1, qr/^warning certificate $one -: .* expired/);
prepend($_, 'postgresql.auto.conf') foreach $database->ids;

#
# Libraries and tablespaces.  One node looks for libraries in another directory.
#
in_shop(<<'END');
CREATE FUNCTION handler() RETURNS language_handler LANGUAGE c AS 'plpgsql', 'plpgsql_call_handler';
SELECT pg_create_logical_replication_slot('orders', 'pgoutput');
CREATE TABLESPACE fast LOCATION '';
END
my ($library) = slurp_file(
	'/proc/' . $database->value($one, 'SELECT pg_backend_pid()') . '/maps')
  =~ m{(/\S+/pg_leader\.so)$}m;
my $libraries = PostgreSQL::Test::Utils::tempdir();
symlink $_, $libraries . s{.*/}{/}r
  foreach grep { !/plpgsql|pgoutput/ }
  glob $library =~ s/pg_leader\.so$/*.so/r;
prepend($one, 'postgresql.auto.conf', "dynamic_library_path = '$libraries'");
$database->wait_for_sql($other,
	"SELECT count(*) = 1 FROM pg_tablespace WHERE spcname = 'fast'");
my ($tablespace) = glob file_of($other, 'pg_tblspc/*/*');
chmod 0500, $tablespace;
expect_check(
	'what one host lacks',
	$all,
	1,
	qr/^critical library $one -: database "shop" needs library "plpgsql"/,
	qr/^warning library $one -: .* plugin "pgoutput" is not installed/,
	qr/^critical tablespace $other -: .* "fast" cannot be used: Permission denied/
);
chmod 0700, $tablespace;
prepend($one, 'postgresql.auto.conf');
in_shop("SELECT pg_drop_replication_slot('orders')");

#
# Locales.  All nodes share a host, so the catalogs are changed instead.
#
in_shop(<<'END');
CREATE COLLATION gone (locale = 'C');
CREATE COLLATION old_libc (locale = 'C');
UPDATE pg_collation SET collctype = 'xx_XX' WHERE collname = 'gone';
UPDATE pg_database SET datctype = 'yy_YY' WHERE datname = 'template0';
CREATE COLLATION pg_catalog.unused (locale = 'C');
UPDATE pg_collation SET collversion = '1' WHERE collname IN ('old_libc', 'unused');
ALTER ROLE monitor IN DATABASE shop SET session_preload_libraries = plpgsql, absent;
END
$database->ask_primary(
		"CREATE DATABASE icu TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C'"
	  . " LOCALE_PROVIDER icu ICU_LOCALE 'de' COLLATION_VERSION '1'");
expect_only(
	'what all hosts lack is reported once',
	1,
	map { qr/^warning \w+ $primary -: $_/ }
	  'collation "gone" of database "shop" needs locale "xx_XX"',
	'collation "old_libc" .* version 1,',
	'database "template0" needs locale "yy_YY"',
	'database "icu" has collation version 1, but this host provides \d',
	'database "shop" needs library "absent"');
in_shop(<<'END');
DROP DATABASE icu;
DROP COLLATION gone, old_libc;
UPDATE pg_database SET datctype = 'C' WHERE datname = 'template0';
ALTER ROLE monitor IN DATABASE shop RESET ALL;
END

# A slow server needs more time to get as far as that database.
my $until_shop =
  "SELECT c.* FROM generate_series(1, 20) AS n, pg_leader_check(n * interval '0.2 s') AS c"
  . " WHERE finding ~ 'shop.*time was up' LIMIT 1";
like(
	in_shop(
			"BEGIN; LOCK pg_collation;\n\\! psql -XAt \""
		  . $database->node($primary)->connstr('postgres')
		  . "\" -c \"$until_shop\"\nCOMMIT"),
	qr/^library\|unknown\|.* database "shop", as the time was up/m,
	'a database that cannot be read is unknown');

#
# Room for a clone
#
$database->ask_primary(<<'END');
SELECT pg_create_physical_replication_slot('s' || n) FROM generate_series(1,
	current_setting('max_replication_slots')::integer - (SELECT count(*) FROM pg_replication_slots)) AS n
END
expect_only('no slot is left',
	1, qr/^warning clone $primary -: .* replication slots is free/);
$database->note_ok(
	$primary,
	qr/no node could be cloned/,
	'... as the note says too');
$database->ask_primary("SELECT pg_drop_replication_slot('s1')");

my $consumers = $database->value($primary, 'SHOW max_wal_senders') - 3;
my @consumers = map {
	IPC::Run::start(
		[
			'pg_receivewal', '--no-sync',
			'-D',            PostgreSQL::Test::Utils::tempdir(),
			'-d',            $database->node($primary)->connstr
		])
} 1 .. $consumers;
expect_check('no walsender is left',
	$all, 1, qr/^warning clone $primary -: .* walsenders/);
$_->kill_kill foreach @consumers;

#
# What the owner of a database may set.  The session that calls the function is open already.
#
in_shop(<<'END');
CREATE FUNCTION public.current_database() RETURNS name LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE 'trap'; END$$
END
expect_only('all is well again', 0);
$database->ask_primary(
	join ';',
	'CREATE ROLE powerless ROLE pgleader',
	map { ("ALTER DATABASE shop SET $_", "ALTER DATABASE postgres SET $_") }
	  'search_path = public, pg_catalog',
	'role = powerless',
	'local_preload_libraries = absent',
	'default_transaction_isolation = serializable',
	'idle_session_timeout = 1',
	'statement_timeout = 1');
$database->wait_for_sql($_, "SELECT to_regrole('powerless') IS NOT NULL")
  foreach $one, $other;
is_now(
	$database->value(
		$one,
		"SELECT count(*) || coalesce(string_agg(finding, '; '), '') FROM pg_leader_check('1 min')"
	),
	0,
	"settings of databases do not disturb the servers' own sessions");

done_testing();
