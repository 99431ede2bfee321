# The options of "pg_leaderctl run", and TLS, come and go in a rolling update.
#
# If this broke, a change of a container's options could stop a rolling update, or could not be undone.

use strict;
use warnings;

use PgLeader::Assert;
use PgLeader::RunNodes;
use PostgreSQL::Test::Utils;
use Test::More;

my $nodes  = PgLeader::RunNodes->new;
my $folder = $nodes->{folder};

my ($key, $certificate) = ("$folder/tls.key", "$folder/tls.crt");
system_or_bail(
	qw(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=db -addext),
	'subjectAltName=' . join(',', map { 'IP:' . $nodes->host($_) } 0 .. 2),
	'-keyout',
	$key,
	'-out',
	$certificate);
chmod 0600, $key;
my @certificate = (
	'--set=ssl=on', "--set=ssl_cert_file=$certificate",
	"--set=ssl_key_file=$key");
my @tls =
  (@certificate, '--sslmode=verify-full', "--sslrootcert=$certificate");

sub replace
{
	my ($id, @options) = @_;

	$nodes->stop($id, 'INT');
	$nodes->start($id, @options);
	return $nodes->await_ready($id);
}

sub sslmode
{
	return $nodes->sql($_[0], 'SHOW primary_conninfo') =~ /sslmode='?([\w-]+)/
	  ? $1
	  : 'prefer';
}

sub is_pending
{
	return $nodes->sql($_[0],
		"SELECT count(*) FROM pg_leader_findings WHERE code = 'sslmode_pending'"
	);
}

sub admits_without_tls
{
	my ($id) = @_;
	my ($password) =
	  slurp_file($nodes->data($id) . '.pg_leader/pgpass') =~ /(\w+)$/;

	return $nodes->sql($id, 'SELECT 1',
		"user=pgleader password=$password sslmode=disable");
}

sub a_standby { return ($nodes->await_primary + 1) % 3 }

$nodes->start($_) foreach 0 .. 2;
my $standby = a_standby();

# --- Commands in a standby's container

is(($nodes->command($standby, qw(pg_leaderctl wait --for=writable)))[0],
	0, '"wait" finds the primary');
is( (   $nodes->command(
			$standby, qw(pg_leaderctl wait --for=writable --timeout=0)))[0],
	1,
	'... but a health check is about this server');
is( ($nodes->command($standby, qw(pg_leaderctl config set work_mem=5MB)))[0],
	0,
	'a setting is shared');

# --- Options that come and go

my $settings = q{SELECT string_agg(name || '=' || setting, ' ' ORDER BY name)
  FROM pg_settings WHERE name IN ('shared_preload_libraries', 'max_worker_processes', 'work_mem',
	'pg_leader.http_address', 'pg_leader.priority', 'primary_conninfo', 'ssl', 'wal_log_hints')};
my $before = $nodes->sql($standby, $settings);

replace(
	$standby,
	@tls,
	'--set=shared_preload_libraries=plpgsql',
	'--set=max_worker_processes=30',
	'--set=primary_conninfo=connect_timeout=7',
	'--set=wal_log_hints=on',
	'--set=work_mem=9MB',
	'--http-address=' . $nodes->host($standby) . ':' . ($nodes->{port} + 1));
like(
	$nodes->sql($standby, $settings),
	qr/processes=30 \S+http_address=127.*connect_timeout=7.*=plpgsql,pg_leader ssl=on .*work_mem=9216/,
	'the first node with new options follows a primary without TLS');
eventually
{
	is(is_pending($standby), 1,
		'... and reports that its sslmode has to wait')
};
like(
	$nodes->await(
		'the state of work_mem',
		sub {
			$nodes->sql($standby,
				"SELECT detail FROM pg_leader_config WHERE name = 'work_mem' AND state = 'overridden'"
			);
		}),
	qr/^by option --set/,
	'an option overrides a shared setting under its own name');

replace($standby);
is($nodes->sql($standby, $settings),
	$before, 'the former options take it all back');
eventually { is(is_pending($standby), 0, '... and nothing waits any more') };

# As if a start with that option had been killed before it could record it.
my $record = $nodes->data($standby) . '.pg_leader/run.options';
replace($standby, '--set=pg_leader.priority=7');
my $unsure = slurp_file($record) =~ s/^(?=pg_leader.priority)/-? /mr;
unlink $record or die;
append_to_file($record, $unsure);
replace($standby);
is( $nodes->sql(
		$standby,
		"SELECT source FROM pg_settings WHERE name = 'pg_leader.priority'"),
	'default',
	'an interrupted change is taken back too');

# --- TLS, in one rolling update

my $primary = $nodes->await_primary;
my @order   = ((grep { $_ != $primary } 0 .. 2), $primary);

replace($_, @tls) foreach @order[ 0, 1 ];
is_now(
	join(' ', map { sslmode($_) . is_pending($_) } @order[ 0, 1 ]),
	'prefer1 prefer1',
	'no node demands TLS while one lacks it');
replace($order[2], @tls);
foreach my $id (0 .. 2)
{
	$nodes->await("the demand of node $id",
		sub { sslmode($id) eq 'verify-full' });
	is_now(is_pending($id) . admits_without_tls($id),
		'0', "node $id demands TLS once all have it");
}
$nodes->await(
	'two streams with TLS',
	sub {
		$nodes->sql($nodes->await_primary,
			'SELECT count(*) FROM pg_stat_replication JOIN pg_stat_ssl USING (pid) WHERE ssl'
		) eq '2';
	});

$standby = a_standby();
$nodes->stop($standby, 'INT');
$nodes->start($standby, '--sslmode=verify-full');
ok($nodes->stop($standby) == 1 && $nodes->said($standby) =~ /ssl is off/,
	'a demand without a certificate is refused');

# Version 0.4 has kept the demand when its option was removed, and has not recorded that.
$record = $nodes->data($standby) . '.pg_leader/run.options';
my $of_0_4 = slurp_file($record) =~ s/^--tls .*/--tls /mr;
unlink $record or die;
append_to_file($record, $of_0_4);

# --- And off again

$nodes->start($standby);
$nodes->await_ready($standby);
replace($_) foreach grep { $_ != $standby } 2, 1, 0;
foreach my $id (0 .. 2)
{
	$nodes->await_ready($id);
	is( join(
			' ',
			sslmode($id),
			$nodes->sql(
				$id,
				"SELECT current_setting('ssl_cert_file') ~ 'state/certificate',"
				  . " current_setting('primary_conninfo') ~ 'channel_binding=require'"
			),
			admits_without_tls($id)),
		'prefer t|t 1',
		"node $id has its own certificate again, and still binds its logins");
}

done_testing();
