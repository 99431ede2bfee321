# The quick start of the README, command by command.
#
# If this broke, a user who does what the README says would have no database, or
# none that survives.  This is for the plain layout; "make check-deb" types the same
# commands on Debian, unchanged.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Hosts;
use PgLeader::Limits;
use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

# Its data directories are not used: the tutorial makes its own.
my $cluster = PgLeader::Cluster->new;
my $hosts   = PgLeader::Hosts->new($cluster);
$hosts->name(
	$_,
	'127.0.0.1 localhost',
	map { "10.9.0.1$_ db$_" } $cluster->ids) foreach $cluster->ids;

# These stand in for the programs of a Debian host; the hosts' homes are side by side.
# Builds other than Debian's put their sockets into /tmp, which the hosts share.
my @steady    = PgLeader::Limits::election_options();
my $limit     = $PostgreSQL::Test::Utils::timeout_default;
my $functions = "steady=(@steady) limit=$limit\n" . <<'END';
pg_leaderctl()
{
	[[ $1 != setup ]] ||
		set -- --timeout=$limit "$@" "${steady[@]}" --set=unix_socket_directories=$PGHOST
	command pg_leaderctl "$@"
}
scp() { cp "$1" "${HOME%?}${2:2:1}/${2#*:}" "$3"; }
sudo() { [ "$1" != -iu ] || shift 2; PGDATABASE=postgres "$@"; }
createuser() { printf 'typed\ntyped\n' | setsid -w createuser "$@"; }
psql() { PGPASSWORD=typed command psql "$@"; }
systemctl() { kill -KILL "$(head -n 1 "$PGDATA/postmaster.pid")"; }
END

my @blocks = grep { $_->{language} eq 'sh' }
  PgLeader::Runbook::blocks('README.md', 'Quick start');
is( scalar(grep { $_->{where} =~ /On `db/ } @blocks),
	scalar @blocks,
	'each block says where it runs');

# Runs commands on all hosts at the same time.
sub follow_together
{
	my ($commands) = @_;

	$hosts->run($_,
			"cd\n$functions\n{ (set -e\n$commands); echo \$? >status; }"
		  . ' </dev/null >printed 2>&1 &')
	  foreach $cluster->ids;
	foreach my $id ($cluster->ids)
	{
		my $output;

		$cluster->wait_for(
			sub {
				(undef, $output) = $hosts->run($id, 'cd; cat status printed');
				return $output =~ /\A\d+\n/;
			},
			"the end of $commands");
		note $output;
		like($output, qr/\A0\n/, "db$id: " . (split /\n/, $commands)[0]);
	}
	return;
}

# Runs the next block on the hosts that it names.  With a pattern, it is repeated until its
# output matches, as a reader would be slower than a failover.
sub follow
{
	my ($awaited) = @_;
	my $block     = shift @blocks;
	my $commands  = $block->{text};

	return follow_together($commands) if $block->{where} =~ /the same time/;
	foreach my $id ($block->{where} =~ /`db(\d)`/g)
	{
		my ($status, $output);

		$cluster->wait_for(
			sub {
				($status, $output) =
				  $hosts->run($id, "set -e\ncd\n$functions$commands");
				note $output;
				return !defined $awaited || $output =~ $awaited;
			},
			"the output of $commands");
		is($status, 0, "db$id: " . (split /\n/, $commands)[0])
		  or diag $output;
	}
	return;
}

# A firewall is the usual mistake of those who take one host at a time.
is(($hosts->run(0, $functions . 'pg_leaderctl setup --nodes=db0'))[0],
	0, 'a first node');
my $join = $functions
  . 'pg_leaderctl setup --secret-file="${PGDATA/home1/home0}.pg_leader/cluster.join" --timeout=';
$hosts->cut(1, 0, 'udp');
like(
	($hosts->run(1, $join . 1))[1],
	qr/error: UDP port db0:5433 of the primary is closed\n(?!.*stays in)/s,
	'a closed port of the primary is found before any change');
$hosts->mend;
$hosts->cut(0, 1, 'udp');
like(
	($hosts->run(1, $join . 5))[1],
	qr/error: UDP port 10\.9\.0\.11:5433 of this host is closed\n.*changes of this run were undone/s,
	'and one of the new host before the copy');
$hosts->mend;

# The quick start begins with empty hosts.
$hosts->run($_,
	'pg_ctl -m immediate stop; rm -rf "$PGDATA" "$PGDATA.pg_leader"')
  foreach 0, 1;

follow() while @blocks > 2;
follow(qr/^INSERT 0 1$/m);

# As systemd does, when the last process of the former server has ended.
$cluster->wait_for(
	sub {
		($hosts->run(0, 'pg_ctl -l "$PGDATA.pg_leader/server.log" start'))[0]
		  == 0;
	},
	'the former primary to start');
follow(qr/^ 0 .* standby +streaming .*\n(?:.+\n){2}\nA failover would take/m);

my $rows;
$cluster->wait_for(
	sub {
		(undef, $rows) = $hosts->run(
			0,
			q{psql -XAtq -d postgres -c "SELECT count(*) FROM visit, pg_leader_status
										 WHERE server_state = 'streaming'"});
		return $rows =~ /^[1-9]/;
	},
	'the old primary to follow');
like($rows, qr/^[1-9]\d*$/, "the old primary gets the new one's row");

END
{
	my $status = $?;
	foreach my $id (defined $hosts ? $cluster->ids : ())
	{
		$hosts->run($id, 'pg_ctl -D "$PGDATA" -m immediate stop');
	}
	$? = $status;
}

done_testing();
