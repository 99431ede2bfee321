# check_major.pl ROOT: three Debian hosts go to a new major version by the commands of the manual.
#
# check_major.sh runs it.  Each host has the package of pg_leader, and the new version with pg_leader in
# /usr/lib/postgresql.  Debian has only one version in a release, so the new one is a copy of another
# installation.  NEW_PREFIX is the path at which that one was built.

use strict;
use warnings;

use File::Basename;
use PgLeaderDebian;
use Test::More;

END { PgLeaderDebian::finish() }

my ($root) = @ARGV;
my $manual = do
{
	local (@ARGV, $/) = dirname(__FILE__) . '/../../../docs/guide/upgrade.md';
	<>;
};
my ($section) =
  $manual =~ /^## A major version of PostgreSQL\n(.*?)(?=^## |\z)/ms;
my ($rehearse, $upgrade, $undo) = $section =~ /^```sh\n(.*?)\n```/gms;

PgLeaderDebian::prepare($root, 3);
my @hosts = map { PgLeaderDebian->new($_) } 0 .. 2;
my ($from, $to) = sort { $a <=> $b } split ' ',
  $hosts[0]->run('ls /usr/lib/postgresql');

# Starts commands, and returns at once.
sub begin
{
	my ($host, $commands) = @_;

	$host->run(
		'cat >/run/commands; rm -f /run/status; : >/run/output;'
		  . q{ setsid -f bash -c 'bash -e /run/commands; echo $? >/run/status' </dev/null >/run/output 2>&1},
		$commands);
	return;
}

sub await
{
	my ($host, $pattern) = @_;

	PgLeaderDebian::wait_for(
		"$pattern on $host->{name}",
		sub {
			$host->run('cat /run/output; [ ! -s /run/status ] || echo ended')
			  =~ /$pattern|^ended/m;
		});
	return;
}

# Waits for the end of what begin() has started, and returns its status and output.
sub result
{
	my ($host) = @_;

	await($host, qr/^ended/m);
	my $result = $host->run('cat /run/status /run/output');
	note "$host->{name}: $result";
	return $result;
}

# Returns a host's clusters, directories, drop-ins and active units, without the data that join has set aside.
sub state_of
{
	my ($host) = @_;

	return $host->run(<<'END');
pg_lsclusters --no-header | awk '{ print $1, $2, $6 }'
LC_ALL=C ls -d /etc/postgresql/*/* /var/lib/postgresql/*/main* /etc/systemd/system/postgresql[.@]*/* |
	grep -v -F main.old.
systemctl list-units --state=active --plain --no-legend 'postgresql@*' | cut -d ' ' -f 1
END
}

sub expected_state
{
	my ($version) = @_;
	my $unit = "postgresql\@$version-main.service";

	return join "\n", "$version main /var/lib/postgresql/$version/main",
	  "/etc/postgresql/$version/main",
	  "/etc/systemd/system/postgresql.service.d/pg_leader-$unit.conf",
	  map({ "/etc/systemd/system/$unit.d/$_.conf" }
		qw(own pg_leader pg_leader_group)),
	  map({ "/var/lib/postgresql/$version/main$_" } '', '.pg_leader'), $unit;
}

sub await_rows
{
	my ($count) = @_;

	PgLeaderDebian::wait_for(
		'a commit',
		sub {
			grep { $_->answers('INSERT INTO kept VALUES (0) RETURNING true') }
			  @hosts;
		});
	foreach my $host (@hosts)
	{
		PgLeaderDebian::wait_for("$count rows on $host->{name}",
			sub { $host->answers("SELECT count(*) = $count FROM kept") });
	}
	return;
}

foreach my $host (@hosts)
{
	$host->run(<<"END");
[ -e /usr/lib/postgresql/$from/bin/pg_leaderctl ] || dpkg -i /packages/new.deb
[ -d /etc/postgresql/$from/main ] || pg_createcluster $from main
mkdir -p /etc/systemd/system/postgresql\@$from-main.service.d
printf '[Service]\\nLimitNOFILE=4321\\n' >/etc/systemd/system/postgresql\@$from-main.service.d/own.conf
systemctl daemon-reload
systemctl restart postgresql\@$from-main
END
	my $options =
	  '--address=$(hostname) --set=pg_leader.election_timeout_min=3s --set=pg_leader.election_timeout_max=4s';
	$host == $hosts[0]
	  ? $host->run("pg_leaderctl setup --nodes=\$(hostname) $options")
	  : $host->run(
		"pg_leaderctl setup $options --secret-file=-",
		$hosts[0]
		  ->run("cat /var/lib/postgresql/$from/main.pg_leader/cluster.join")
		  . "\n");
}

# From November 2026 on, minor releases give each column an option that earlier ones refuse.
$hosts[0]->sql('CREATE TABLE kept AS SELECT generate_series(1, 1000) AS id');
$hosts[0]->sql(
	q{UPDATE pg_attribute SET attoptions = NULL WHERE attoptions::text ~ 'pg_attver' AND attrelid >= 16384}
  )
  unless ($hosts[0]
	->attempt("grep -q pg_attver /usr/lib/postgresql/$to/bin/postgres"))[0];

# This is what the packages of the new version would do.
$_->run(<<"END") foreach @hosts;
echo 'L $ENV{NEW_PREFIX} - - - - /usr/lib/postgresql/$to' >/etc/tmpfiles.d/new_prefix.conf
systemd-tmpfiles --create /etc/tmpfiles.d/new_prefix.conf
update-alternatives --quiet --force --install /usr/bin/pg_leaderctl pg_leaderctl \\
	/usr/lib/postgresql/$to/bin/pg_leaderctl ${to}0
END

like(
	$hosts[0]->run($rehearse),
	qr/can go from PostgreSQL $from to $to$/,
	'the rehearsal succeeds');

# The standbys' commands are interrupted, so that the primary's waits for the election.
begin($_, $upgrade) foreach @hosts;
await($hosts[0], qr/^running pg_upgrade/m);
$_->run(
	q{kill $(cat /proc/*/stat 2>/dev/null | awk '$2 == "(pg_leaderctl)" { print $1 }')}
) foreach @hosts[ 1, 2 ];
await($hosts[0], qr/^waiting for the new version to elect/m);
$hosts[0]->lose_power;
$hosts[0]->boot;
is(state_of($hosts[0]),
	expected_state($to),
	'after a power failure, the former primary boots with the new version');
$_->run($undo) foreach @hosts;
is(state_of($_), expected_state($from),
	"$_->{name} is back at the old version")
  foreach @hosts;
await_rows(1001);

begin($_, $upgrade) foreach @hosts;
like(result($_), qr/\A0\n.*runs PostgreSQL $to$/s, "$_->{name} is upgraded")
  foreach @hosts;
is(state_of($_), expected_state($to),
	"$_->{name} has one cluster, of the new version")
  foreach @hosts;
is( $hosts[1]->run(
		"grep -r -l '/${from}[/-]main' /etc/postgresql /etc/systemd/system /var/lib/postgresql/$to/main/*.conf || true"
	),
	'',
	'no configuration file has an old path');
like(
	$hosts[1]->run("pg_leaderctl upgrade --cluster=$from/main"),
	qr/has PostgreSQL $to already/,
	'the command can be repeated with the old name');
await_rows(1002);

$hosts[0]->lose_power;
PgLeaderDebian::wait_for(
	'a failover',
	sub {
		grep { $_->answers('SELECT takes_writes FROM pg_leader_status') }
		  @hosts[ 1, 2 ];
	});
$hosts[0]->boot;
await_rows(1003);
pass(
	'the new version fails over, and the former primary returns at its boot');

done_testing();
