# "pg_leaderctl setup" as root and with TLS, and stops by systemd that wait for their turn.
#
# If this broke, hosts that update at the same time would stop the database, or a stop would never end.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Systemd;
use PgLeader::Limits;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my ($version) = `pg_config --version` =~ /(\d+)/;
my @all       = (0 .. 2);
my $folder    = '/tmp/test';

sub as_root { return PgLeader::Systemd::as_root(@_) }
sub port    { return 6000 + 2 * $_[0] }
sub unit    { return "postgresql\@$version-n$_[0]" }
sub turn    { return "pg_leader-turn-postgresql-$version-n$_[0].service" }

sub property { return (PgLeader::Systemd::properties(@_))[1] }
sub is_down  { return property(unit($_[0]), 'ActiveState') eq 'inactive' }

sub value
{
	my ($id, $query) = @_;
	return (
		run_command(
			[ qw(psql -XAt -d postgres -p), port($id), '-c', $query ]))[0];
}

sub await
{
	my ($what, $condition) = @_;

	PgLeader::Process::poll($condition) or die "gave up waiting for $what";
	return;
}

sub systemctl
{
	my ($words, @ids) = @_;
	return as_root('systemctl', split(' ', $words), map { unit($_) } @ids);
}

# Returns the primary, and then the standbys, once these could take over.
sub settle
{
	my $query =
	  'SELECT takes_writes AND 2 = (SELECT count(rank) FROM pg_leader_readiness) FROM pg_leader_status';
	my $primary;

	await(
		'a healthy cluster',
		sub {
			($primary) = grep { value($_, $query) eq 't' } @all;
			defined $primary;
		});
	return ($primary, grep { $_ != $primary } @all);
}

sub waits
{
	my ($id) = @_;
	return PgLeader::Process::poll(
		sub {
			value($id, 'SELECT note FROM pg_leader_status') =~
			  /stop of this node waits/;
		});
}

# Runs the command for these servers at once, and returns what each says of "changed".
sub setup
{
	my ($options, @ids) = @_;
	my $command = join ' ', 'pg_leaderctl setup --json',
	  '--nodes=' . join(',', map { '127.0.0.1:' . port($_) } @all),
	  "--secret-file=$folder/secret --sslmode=verify-full --sslrootcert=$folder/tls.crt",
	  "--set=ssl=on --set=ssl_cert_file=$folder/tls.crt --set=ssl_key_file=$folder/tls.key",
	  '--set=shared_buffers=16MB', PgLeader::Limits::election_options(),
	  $options;
	my $output = as_root(
		'sh', '-c',
		join ' ',
		map({ "$command --cluster=$version/n$_ --address=127.0.0.1:@{[ port($_) ]} &"
			} @ids),
		'wait');

	note $output;
	return $output =~ /"error"/ ? $output : join ' ',
	  $output =~ /"changed":(\w+)/g;
}

# Only root can read the secret.
append_to_file("$folder/draft", 'a' x 32 . "\n");
as_root(qw(install -m 600), "$folder/draft", "$folder/secret");
system_or_bail(
	qw(openssl req -x509 -nodes -subj /CN=node -addext subjectAltName=IP:127.0.0.1),
	qw(-newkey ec -pkeyopt ec_paramgen_curve:prime256v1),
	'-keyout',
	"$folder/tls.key",
	'-out',
	"$folder/tls.crt");
as_root('pg_createcluster', '--port=' . port($_),
	$version, "n$_", qw(-- --no-sync --no-locale --wal-segsize=1))
  foreach @all;
systemctl('start', @all);

# Links of root, as to a certificate, in the data directories that are to be replaced
my @links = map { "/var/lib/postgresql/$version/n$_/own$_.crt" } @all;
as_root(qw(ln -s), "$folder/tls.crt", $_) foreach @links;

# --- needrestart

sub spared_units
{
	return as_root(
		'perl', '-Mstrict',                         '-e',
		<<'END', slurp_file('/t/needrestart.conf'), map { unit($_) . '.service' } @all);
my %nrconf = (override_rc => { qr(^dbus) => 0 });
eval shift @ARGV;
die $@ if $@;
print join ' ', map { my $unit = $_; scalar grep { $unit =~ $_ } keys %{ $nrconf{override_rc} } } @ARGV, 'dbus';
END
}

is(spared_units(),  '0 0 0 1', 'needrestart may restart plain servers');
is(setup('', @all), 'true true true', 'root sets up a cluster with TLS');
my ($primary, $first, $second) = settle();
is(spared_units(),             '1 1 1 1', 'needrestart spares its nodes');
is(scalar(grep { -l } @links), 3, 'each host keeps the links of root');
is( value(
		$first,
		q{SELECT conninfo ~ 'sslmode=verify-full' FROM pg_stat_wal_receiver}),
	't',
	'the nodes verify each other');

# --- A clone, for whose end the start of the unit waits

my $checkpointer = value($primary,
	q{SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'});
my $said = "$folder/reinit.out";

append_to_file($said, '');
PgLeader::Process::suspend($checkpointer);
as_root('sh', '-c',
	"pg_leaderctl reinit --yes --cluster=$version/n$first >>$said 2>&1 &");
ok( PgLeader::Process::poll(
		sub { slurp_file($said) =~ /^waiting for checkpoint/m }),
	'reinit shows its progress');
is(property(unit($first), 'ActiveState'),
	'activating', '... while systemd waits for the server');
kill 'CONT', $checkpointer;
await('the clone', sub { slurp_file($said) =~ /this node is cloned/ });
($primary, $first, $second) = settle();

# --- Without the option

systemctl('stop', $first, $second);
ok(is_down($first) && is_down($second), 'by default, no stop is held up');
systemctl('start', @all);
settle();

# --- All at once

is( setup('--stop-in-turn=1500', @all),
	'true true true',
	'the option is a change');
is(setup('--stop-in-turn=1500', @all), 'false false false', '... once');

as_root('pg_createcluster', '--port=' . port(3),
	$version, 'other', qw(-- --no-sync --no-locale --wal-segsize=1));
like(
	as_root(
		'sh',
		'-c',
		"pg_leaderctl setup --cluster=$version/other --nodes=127.0.0.1 --stop-in-turn=60 2>&1 || true"
	),
	qr{only one cluster on a host.*/etc/postgresql/$version/n0}s,
	'a second cluster cannot have it');

my @left = @all;
systemctl('stop --no-block', @all);
while (@left)
{
	my $down;

	await(
		'a stop',
		sub {
			($down) = grep { is_down($_) } @left;
			defined $down;
		});
	@left = grep { $_ != $down } @left;
	ok(waits($_), "server $_ waits while server $down is down") foreach @left;
	systemctl('start', $down);
}
($primary, $first, $second) = settle();

my $process = property(unit($second), 'MainPID');
systemctl('stop',               $first);
systemctl('restart --no-block', $second);
ok(waits($second), 'a restart waits too');
systemctl('start', $first);
await(
	'the restart',
	sub {
		property(unit($second), 'MainPID') !~ /^(0|$process)$/
		  && property(turn($second), 'ActiveState') eq 'active';
	});
($primary, $first, $second) = settle();

# --- A stop that is no longer wanted

my $finding =
  q{FROM pg_leader_findings WHERE code = 'restart_in_progress' AND finding ~ 'stop of this node waits'};
my $deadline = q{substring(finding FROM 'until (.* UTC)')::timestamptz};
my $before   = value($second, 'SELECT now()');

$process = property(unit($second), 'MainPID');
systemctl('stop',            $first);
systemctl('stop --no-block', $second);
waits($second) or die 'the stop does not wait';
is( value(
		$second,
		"SELECT $deadline - interval '1500 s' BETWEEN timestamptz '$before' - interval '1 min' AND now() $finding"
	),
	't',
	'the finding gives the deadline');

my ($withdrawal) = value($second, "SELECT remedy $finding") =~ /"(.*)"/;
as_root('sh', '-c', $withdrawal =~ s/sudo //gr =~ s/UNIT/unit($second)/er);
await(
	'the withdrawal',
	sub {
		value($second, "SELECT count(*) $finding") eq '0'
		  && property(turn($second), 'ActiveState') eq 'active';
	});
is(as_root(qw(systemctl list-jobs --no-legend)) =~ /stop/ ? 'job' : 'none',
	'none', 'its remedy withdraws the stop');
is(property(unit($second), 'MainPID'), $process,
	'... and the server goes on');
systemctl('start', $first);
($primary, $first, $second) = settle();

# --- A stop always ends

systemctl('stop', $first);
is(setup('--stop-in-turn=1', $second), 'true', 'another limit is a change');
systemctl('stop', $second);
ok(is_down($second), 'a stop ends at its limit if a node does not return');
systemctl('stop', $primary);
ok(is_down($primary), '... and long before that without a majority');
systemctl('start', @all);
($primary, $first, $second) = settle();

# --- Turning it off

systemctl('stop', $first);
is(setup('--stop-in-turn=0', $primary),
	'true', 'the value 0 removes the unit, without a wait');
is(setup('--stop-in-turn=0', $primary),     'false',    '... once');
is(property(turn($primary), 'ActiveState'), 'inactive', '... and stops it');
systemctl('start', $first);
($primary, $first, $second) = settle();

my ($leaver) = grep { -e '/etc/systemd/system/' . turn($_) } $first, $second;
eval { as_root(qw(pg_leaderctl leave --yes), "--cluster=$version/n$leaver") };
is($@ . property(turn($leaver), 'LoadState'),
	'not-found', 'leave removes it too');
systemctl('stop --job-mode=ignore-requirements', @all);
is(scalar(grep { is_down($_) } @all),
	3, 'an option of systemctl skips the wait');

done_testing();
