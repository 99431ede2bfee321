# "pg_leaderctl check" compares the settings, rules and certificates of the nodes.
#
# If this broke, "pg_leaderctl check" would miss a setting, a rule or a certificate by which a
# standby differs from the primary, or would raise an alarm about a mere spelling; or nothing
# would warn before a certificate or the nodes' password expires.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use File::Copy qw(copy);
use JSON::PP;
use PgLeader::Assert;
use PgLeader::Certificates;
use PgLeader::Check;
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my ($tls)        = PgLeader::Certificates::make('IP:127.0.0.1');
my ($other_tls)  = PgLeader::Certificates::make('IP:127.0.0.1');
my ($keys)       = $tls       =~ m{ssl_ca_file = '(.*)/};
my ($other_keys) = $other_tls =~ m{ssl_ca_file = '(.*)/};

my $database = PgLeader::Cluster->new;
my $primary  = $database->start_database;
my ($one, $other) = grep { $_ != $primary } $database->ids;
my $all = [
	'-U', 'monitor',
	'-d', 'postgres',
	'-h', join(',', map { $database->node($_)->host } $database->ids),
	'-p', join(',', map { $database->node($_)->port } $database->ids)
];

sub file_of { return $database->node($_[0])->data_dir . "/$_[1]" }

# Puts lines before what that file had at first.
sub prepend
{
	my ($id, $name, @lines) = @_;
	my $path = file_of($id, $name);

	copy($path, "$path.first") unless -e "$path.first";
	$database->write_secret("$path.new", join "\n", @lines,
		slurp_file("$path.first"));
	rename "$path.new", $path or die "$path: $!";
	return;
}

sub configure
{
	my ($id, @lines) = @_;

	prepend($id, 'postgresql.auto.conf', @lines);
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

				# These are the subject of expect_verdict().
				@findings = grep { !/^notice node .* last resort/ } @findings;
				foreach my $pattern (@patterns)
				{
					return 0 unless grep { /$pattern/ } @findings;
				}
				return $found == $status && @findings == @patterns;
			}),
		$about) or die join "\n", "exit status $found", @findings, '';
	return @findings;
}

# Waits until the primary says why that node would be elected last, or that it would not.
sub expect_verdict
{
	my ($about, $id, $reason) = @_;
	my $sql = 'SELECT can_take_over FROM pg_leader_readiness'
	  . " WHERE node_id = $id AND coalesce(take_over_reason, '') ~ '$reason'";

	# Verdict and reason have to be of the same moment.
	is( $database->wait_for(
			sub { $database->ask($primary, $sql)->[0] }, $sql)->[0],
		$reason eq '^$' ? 'yes' : 'last resort',
		$about);
	return;
}

$database->ask_primary('CREATE ROLE monitor LOGIN IN ROLE pg_monitor');
expect_only('a healthy cluster', 0);

#
# Settings
#
configure(
	$primary,
	"search_path = 'Shop,  \"public\"'",
	"DateStyle = 'iso,dmy'",
	"TimeZone = 'Etc/UTC'",
	'statement_timeout = 3600000',
	"default_text_search_config = 'german'",
	"session_preload_libraries = '\$libdir/plpgsql'",
	"App.Region = 'eu'");
configure(
	$_,
	"search_path = 'shop,public'",
	"DateStyle = 'European, ISO'",
	"TimeZone = 'utc'",
	"statement_timeout = '1h'",
	"default_text_search_config = 'pg_catalog.german'",
	"session_preload_libraries = 'plpgsql'",
	'app.region = eu') foreach $one, $other;
expect_only('equal values in other spellings', 0);
expect_verdict('... do not count against a standby', $one, '^$');

configure(
	$_,
	"pg_leader.host_settings = 'app.zone, App.Host'",
	"app.host = 'db$_'",
	"cron.host = '/run/$_'") foreach $database->ids;
expect_only('settings that are said to describe a host', 0);
expect_verdict('... do not count against a standby either', $one, '^$');
like(
	(   $database->error(
			$one, "ALTER SYSTEM SET pg_leader.host_settings = '$_'"))[0],
	qr/invalid value/,
	"$_ cannot be exempted"
) foreach 'app.*', 'pg_leader.stall_timeout', 'a,,b';

configure($_) foreach $primary, $other;
configure($one, "work_mem = '5MB'");
append_to_file(file_of($other, 'postgresql.auto.conf'), "search_path = x\n");
expect_only(
	'tuning is a notice; a removed placeholder and an unloaded file do not count',
	0,
	qr/^notice settings - -: work_mem differs/);

# The role of the command, and the command itself, override these in its session.
$database->ask_primary("ALTER ROLE monitor SET TimeZone = 'Asia/Tokyo'");
configure($other);
configure($primary, "app.key = 'hush'");
configure(
	$one,
	"app.key = 'hush2'",
	"TimeZone = 'Europe/Paris'",
	"DateStyle = 'ISO, DMY'",
	'default_transaction_read_only = on');
my @findings = expect_only(
	'what applications get is a warning',
	1,
	map { qr/^warning settings - -: $_/ }
	  'app\.key differs: (?=.*one value)(?=.*another)(?=.*not set)',
	'TimeZone differs: .*"Europe/Paris"',
	'DateStyle differs: .*"ISO, DMY"',
	'default_transaction_read_only differs');
unlike_now(
	"@findings"
	  . $database->value(
		$primary,
		'SELECT json_agg(s) FROM pg_leader_get_settings(60000) AS s'),
	qr/hush/,
	'... without its secrets');
expect_verdict('a standby that lacks a setting is elected last',
	$other, 'settings');
configure($primary);
expect_verdict('... until it agrees with the primary', $other, '^$');
expect_verdict('... and so is one with other values',  $one,   'settings');
configure($one);

#
# Rules
#
append_to_file(file_of($_, 'staff'), "ann\n") foreach $database->ids;
foreach my $id ($database->ids)
{
	prepend($id, 'pg_hba.conf', 'host all @staff 127.0.0.2/32 reject');
	$database->reload($id);
}
expect_only('equal rules', 0);
append_to_file(file_of($_, 'staff'), "bob\n") foreach $database->ids;
$database->reload($_) foreach $primary, $other;
expect_only('an included file that one node has not loaded',
	1, qr/^warning hba $one -: .* has changed since it was loaded/);

#
# Certificates.  Each node has a file of its own.
#
sub issue
{
	my ($id, $days, @chain) = @_;
	my $path = "$keys/$id.crt";

	system_or_bail(
		qw(openssl x509 -req -CAcreateserial),
		-days    => $days,
		-in      => "$keys/server.csr",
		-CA      => "$keys/root.crt",
		-CAkey   => "$keys/root.key",
		-extfile => "$keys/server.ext",
		-out     => $path);
	append_to_file($path, slurp_file($_)) foreach @chain;
	return;
}

foreach my $id ($database->ids)
{
	issue($id, 15);
	copy("$keys/root.crt", "$keys/ca$id.crt");
	prepend($id, 'pg_hba.conf', 'hostssl all app 127.0.0.2/32 cert');
	configure(
		$id, $tls,
		"ssl_cert_file = '$keys/$id.crt'",
		"ssl_ca_file = '$keys/ca$id.crt'");
}
expect_only('certificates that last 15 days', 0);

issue($one,   13);
issue($other, 0);
$database->reload($_) foreach $one, $other;
$database->wait_for_note($one,   qr/certificate that it serves expires on/);
$database->wait_for_note($other, qr/certificate that it serves expired on/);
issue($_, 30) foreach $one, $other;
expect_only(
	'the served certificate counts, not the file',
	1,
	qr/^warning note $one -: the certificate that it serves expires on/,
	qr/^notice certificate $one -: it does not serve the certificate/,
	qr/^warning certificate $other -: .* the one that it serves has expired/);
expect_verdict('an expired one makes its node the last resort',
	$other, 'certificate');
expect_verdict('... but not one that is still valid', $one, '^$');

system_or_bail(
	qw(openssl x509 -days 3),
	-in      => "$keys/root.crt",
	-signkey => "$keys/root.key",
	-out     => "$keys/short.crt");
issue($one, 30, "$keys/short.crt");
$database->reload($_) foreach $one, $other;
copy("$other_keys/root.crt", "$keys/ca$other.crt");
expect_only(
	'the rest of the chain, and the authority of clients',
	1,
	qr/^warning note $one -: the certificate that it serves expires on/,
	qr/^warning certificate $other -: .*ssl_ca_file.* has changed since/,
	qr/^warning certificate $other -: .* by other authorities/);

# The key does not match.
copy("$other_keys/server.crt", "$keys/$other.crt");
copy("$keys/root.crt",         "$keys/ca$other.crt");
$database->reload($other);
append_to_file("$keys/index", '');
append_to_file("$keys/ca.conf",
	"[ca]\ndefault_ca = ca\ndatabase = $keys/index\ndefault_md = sha256\n");
system_or_bail(
	qw(openssl ca -gencrl -crlsec 1),
	-config  => "$keys/ca.conf",
	-cert    => "$keys/root.crt",
	-keyfile => "$keys/root.key",
	-out     => "$keys/root.crl");
my $conninfo = $database->value($one, 'SHOW primary_conninfo') =~ s/'/''/gr;
my $short    = "$keys/short.crt";
append_to_file(file_of($one, 'postgresql.auto.conf'), <<"END");
ssl_cert_file = '$keys/server.crt'
ssl_crl_file = '$keys/root.crl'
primary_conninfo = '$conninfo sslmode=disable channel_binding=disable sslcert=$short sslrootcert=$short'
END
$database->reload($one);
expect_only(
	'a failed reload, revocation lists, and the files of the nodes',
	1,
	qr/^warning certificate $other -: .* the last reload has failed/,
	qr/^critical note $other -: .* not survive a restart: .* private key/,
	qr/^warning certificate $one -: .* by other revocation lists/,
	qr/^notice note $one -: its logins .* no channel binding/,
	qr/^warning note $one -: the revocation list .* expired on/,
	qr/^warning note $one -: the certificate with which it logs in .* expires on/,
	qr/^warning note $one -: the authority by which it verifies .* expires on/
);

foreach my $id ($database->ids)
{
	prepend($id, 'pg_hba.conf');
	configure($id);
}

#
# The nodes' password
#
sub let_password_last
{
	my ($days) = @_;
	my $end = $database->value($primary, "SELECT now() + '$days days'");

	$database->ask_primary("ALTER ROLE pgleader VALID UNTIL '$end'");
	return;
}

let_password_last(15);
expect_only('a password that lasts 15 days', 0);
let_password_last(13);
@findings = expect_only('... and one that lasts 13',
	1, qr/^warning note \d -: the password .* expires on/);
$database->ask_primary($findings[0] =~ /(ALTER ROLE .*)/);
expect_only('... until the remedy is applied', 0);

#
# All of pg_settings
#
my $manual = slurp_file("$FindBin::RealBin/../docs/reference/findings.md");
my %of_host =
  map { $_ => 1 }
  ($manual =~ /These describe a host, and are not compared:\n(.*?)\n\n/s)[0]
  =~ /`([\w.]+)`/g;
my $settings = decode_json($database->value($one, <<'END'));
SELECT jsonb_agg(s) FROM (
	SELECT name, setting, unit, vartype, context, source, max_val, min_val, enumvals, kind, comparand
	FROM pg_settings LEFT JOIN pg_leader_get_settings(60000) USING (name)) AS s
END
is_deeply(
	[ map { $_->{name} } grep { !defined $_->{comparand} } @$settings ],
	[ map { $_->{name} } grep { $of_host{ $_->{name} } } @$settings ],
	'the server compares all settings but those that the manual lists');

# A member cannot run with another value of these, or no file can set them.
my %is_fixed = map { $_ => 1 } qw(
  db_user_namespace fsync full_page_writes hot_standby primary_slot_name
  recovery_min_apply_delay recovery_target recovery_target_lsn
  recovery_target_name recovery_target_time recovery_target_xid
  transaction_deferrable transaction_isolation transaction_read_only
  wal_log_hints pg_leader.cluster pg_leader.cluster_name pg_leader.failover
  pg_leader.witness);

# The values that the rules of other_value() would not find.
my %others = (
	archive_mode                     => 'on',
	client_encoding                  => 'LATIN1',
	client_min_messages              => 'warning',
	createrole_self_grant            => 'inherit',
	DateStyle                        => 'SQL, DMY',
	debug_io_direct                  => 'wal_init',
	default_text_search_config       => 'german',
	default_transaction_isolation    => 'repeatable read',
	dynamic_shared_memory_type       => 'mmap',
	huge_pages                       => 'off',
	io_method                        => 'sync',
	log_connections                  => 'on',
	log_destination                  => 'stderr,csvlog',
	log_min_messages                 => 'notice',
	log_timezone                     => 'Asia/Kabul',
	restrict_nonsystem_relation_kind => 'foreign-table',
	shared_preload_libraries         => 'plpgsql,pg_leader',
	ssl_ciphers                      => 'HIGH',
	ssl_ecdh_curve                   => 'secp384r1',
	ssl_groups                       => 'secp384r1',
	ssl_max_protocol_version         => 'TLSv1.3',
	ssl_tls13_ciphers                => 'TLS_AES_256_GCM_SHA384',
	TimeZone                         => 'Asia/Kabul',
	timezone_abbreviations           => 'India',
	trace_recovery_messages          => 'notice',
	wal_consistency_checking         => 'heap',
	wal_level                        => 'logical',
	'pg_leader.clone_max_rate'       => '100MB',
	'pg_leader.http_address'         => '127.0.0.1:'
	  . PostgreSQL::Test::Cluster::get_free_port());

sub other_value
{
	my ($name, $value, $type, $unit) =
	  @{ $_[0] }{qw(name setting vartype unit)};

	return $others{$name}                if exists $others{$name};
	return $value eq 'on' ? 'off' : 'on' if $type eq 'bool';
	return (grep { $_ ne $value } @{ $_[0]{enumvals} })[0] if $type eq 'enum';
	return $value =~ /^C\./ ? 'C' : 'C.UTF-8' if $name =~ /^lc_/;
	return $name =~ /_libraries$/ ? 'plpgsql' : 'true' if $type eq 'string';

	$value = oct $value if $name eq 'log_file_mode';
	return $value + 16  if $name =~ /_buffers$/;
	return '20min'
	  if $value <= 0 && ($unit // '') =~ /^(ms|s)$/ && $name =~ /timeout|lag/;
	my $step = $type eq 'real' ? $value / 100 || 0.01 : 1;
	return $value + $step <= $_[0]{max_val} ? $value + $step : $value - $step;
}

my %changes = map { $_->{name} => other_value($_) } grep {
		 !$of_host{ $_->{name} }
	  && !$is_fixed{ $_->{name} }
	  && $_->{context} ne 'internal'
	  && $_->{source} ne 'override'
	  && !(defined $_->{min_val}   && $_->{min_val} eq $_->{max_val})
	  && !($_->{vartype} eq 'enum' && @{ $_->{enumvals} } == 1)
} @$settings;

# A build for an old C library allows no size of huge pages but the default.
delete $changes{huge_page_size}
  unless run_log(
	[
		qw(postgres -C huge_page_size -c huge_page_size=1 -D),
		$database->node($one)->data_dir
	]);

# From version 19 on, this setting cannot be turned off.
delete $changes{standard_conforming_strings}
  if $database->value($primary, 'SHOW server_version_num') >= 190000;
cmp_ok(scalar keys %changes, '>', 280, 'nearly all settings are changed');

# These conflict with others, or slow everything down.  A reload changes them for new sessions.
my %late = map { $_ => delete $changes{$_} }
  qw(archive_command local_preload_libraries log_statement_stats post_auth_delay pre_auth_delay);

sub expect_reported
{
	my ($about, %values) = @_;
	my (undef,  @found)  = check(@$all);
	my %is_reported = map { /: (\S+) differs: / ? ($1 => 1) : () } @found;

	is_deeply([ grep { !$is_reported{$_} } sort keys %values ], [], $about)
	  or diag join "\n", grep { !/ differs: / } @found;
	is_deeply([ grep { $of_host{$_} } keys %is_reported ],
		[], '... and none that describes the host');
	return;
}

sub lines_of
{
	my (%values) = @_;

	return map { "$_ = '$values{$_}'" } sort keys %values;
}

configure($one, lines_of(%late));
expect_reported('each setting that is changed by a reload is reported',
	%late);

$database->stop('fast', $one);
prepend($one, 'postgresql.auto.conf', $tls, lines_of(%changes));
$database->start($one);

# A check compares a server only when its ticker runs.  The library's session cannot ask a server with
# such settings, but the primary reports the new limits once it has heard that node again.
$database->wait_for_note($primary, qr/max_connections is/);
expect_reported('... and so is each of the others', %changes);

done_testing();
