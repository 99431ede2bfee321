# If this broke, a user who does what the README says would have no database, or
# none that survives.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Hosts;
use PostgreSQL::Test::Utils;
use Test::More;

# Its data directories are not used: the tutorial makes its own.
my $cluster = PgLeader::Cluster->new;
my $hosts   = PgLeader::Hosts->new($cluster);
$hosts->name(
	$_,
	'127.0.0.1 localhost',
	map { "10.9.0.1$_ db$_" } $cluster->ids) foreach $cluster->ids;

# Stands in for the one use of ssh, as the hosts' homes are side by side.  With
# these timeouts, a busy machine causes no election.
my $functions = <<'END';
pg_leaderctl()
{
	[[ $1 != init && $1 != join ]] || set -- "$@" --set=pg_leader.election_timeout_{min=3s,max=4s}
	command pg_leaderctl "$@"
}
ssh() { local home=${HOME%?}${1#db}; shift; "${@/#$HOME/$home}"; }
END

# A block of commands, and the sentence before it that says where they are run.
# Returns how many there were.
sub run_commands
{
	my ($text) = @_;
	my $count = 0;

	while ($text =~ /([^\n]+)\n\n```\n(.*?)^```$/msg)
	{
		my ($where, $commands) = ($1, $2);
		my @ids =
		  $where =~ /every node/ ? $cluster->ids : $where =~ /`db(\d)`/g;

		@ids = sort keys %{ { map { $_ => 1 } @ids } };
		die "no host is named: $where" unless @ids;
		foreach my $id (@ids)
		{
			my ($status, $output) =
			  $hosts->run($id, "set -e\n$functions$commands");
			is($status, 0, "db$id: " . (split /\n/, $commands)[0])
			  or diag $output;
			$count++;
		}
	}
	return $count;
}

my ($text) = slurp_file("$FindBin::RealBin/../README.md") =~
  /^## Quick start\n(.*?)^## /ms;
my ($first, $rest) = $text =~ /\A(.*?^```\n.*?^```\n)(.*)/ms;
my $count = run_commands($first);

# A firewall is the usual mistake.
my $join = $functions
  . 'ssh db0 cat "$PGDATA.pg_leader/cluster.join" | pg_leaderctl join - --timeout=';
$hosts->cut(1, 0, 'udp');
like(
	($hosts->run(1, $join . 1))[1],
	qr/error: UDP port 10\.9\.0\.10:5433 of the primary is closed\n(?!.*stays in)/s,
	'a closed port of the primary is found before any change');
$hosts->mend;
$hosts->cut(0, 1, 'udp');
like(
	($hosts->run(1, $join . 5))[1],
	qr/error: UDP port 10\.9\.0\.11:5433 of this host is closed\n.*changes of this run were undone/s,
	'and one of the new host before the copy');
$hosts->mend;

is($count + run_commands($rest), 6, 'all commands were run');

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
