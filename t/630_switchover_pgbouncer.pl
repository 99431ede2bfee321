# "pg_leaderctl switchover" with two PgBouncers under load, by the manual's command.
#
# If this broke, a switchover by the manual would cost the clients of PgBouncer an
# error, the former primary a rewind, or the archive some WAL.
#
# SWITCHOVERS in the environment says how many there are.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Archive;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Limits;
use PgLeader::Pooler;
use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

plan skip_all => 'pgbouncer is not installed'
  unless PgLeader::Pooler::program();

my $count    = $ENV{SWITCHOVERS} || 3;
my $top      = "$FindBin::RealBin/..";
my $scratch  = PostgreSQL::Test::Utils::tempdir();
my $database = PgLeader::Cluster->new;
my $archive  = PgLeader::Archive->new($database);
my $primary  = $database->start_database;
$archive->take_backup($primary);
my @poolers = map { PgLeader::Pooler->new($database, $primary) } 1, 2;

# The hook keeps the first one's file too, from all nodes at once.
$database->reload($_,
		on_leader_change => "$top/script/hooks/proxy_target.sh pgbouncer "
	  . $poolers[0]->file
	  . ' psql -X -U postgres -p 6432 -h '
	  . $poolers[0]->directory
	  . ' pgbouncer -c RELOAD')
  foreach $database->ids;

# The manual's command.  Like the real ssh, this one passes on no environment.
my ($example) = map { $_->{text} }
  grep { $_->{language} eq 'sh' }
  PgLeader::Runbook::blocks('clients.md', 'PgBouncer');
my $servers =
  'host=127.0.0.1,127.0.0.1,127.0.0.1 port='
  . join(',', map { $database->node($_)->port } $database->ids);
my @directories = map { $_->directory } @poolers;
$example =~ s/host=db0,db1,db2/$servers/;
$example =~ s/host=pool(\d)/host=$directories[$1 - 1]/g;
$example =~ s{/etc/pgbouncer}{$_} foreach @directories;
$example =~ s{/usr/share/pg_leader}{$top};
append_to_file("$scratch/ssh",
	qq{#!/bin/sh\nshift\nexec env -i PATH="\$PATH" sh -c "\$*"\n});
chmod 0755, "$scratch/ssh" or die "could not make ssh executable: $!";
local $ENV{PATH} = "$scratch:$ENV{PATH}";

# One uses an entry of its own, the other "*".
append_to_file("$scratch/script.sql", <<'END');
BEGIN;
INSERT INTO written VALUES (:pooler);
SELECT 1;
COMMIT;
END
my @loads = ({ database => 'app' }, { database => 'postgres' });
foreach my $i (0, 1)
{
	$loads[$i]{run} = IPC::Run::start(
		[
			qw(setpriv --pdeathsig KILL pgbench -n -c 4 -T 86400 -R 100),
			"--define=pooler=$i",
			"--file=$scratch/script.sql",
			$poolers[$i]->address . " dbname=$loads[$i]{database}"
		],
		'<',
		\undef,
		'>',
		"$scratch/pgbench$i",
		'2>&1');
}

sub rows_of_pooler
{
	my ($i) = @_;
	return $database->value($primary,
		"SELECT count(*) FROM written WHERE id = $i");
}

sub wait_for_clients
{
	foreach my $i (0, 1)
	{
		my $wanted = rows_of_pooler($i) + 20;
		$database->wait_for(sub { rows_of_pooler($i) >= $wanted },
			"rows through pooler $i");
	}
	return;
}

$example =~ s/switchover/switchover $PgLeader::Limits::pause_option/;
foreach my $round (1 .. $count)
{
	my $former = $primary;
	my $said   = '';

	wait_for_clients();
	$database->wait_for_standbys($primary);
	$database->wait_for(
		sub {
			2 == grep { defined $_->{rank} } @{ $database->peers($primary) };
		},
		'both standbys to be able to take over');

	my $done = IPC::Run::run([ 'sh', '-c', $example ], '>', \$said, '2>&1');
	note $said;
	($primary) = $said =~
	  /^node (\d) \(\S+\) is the primary; writes stopped for at most \d+\.\d{3} s$/m;
	ok($done && $primary != $former && $database->takes_writes($primary),
		"switchover $round")
	  or die $said;
}
wait_for_clients();

foreach my $i (0, 1)
{
	# To pgbench that is the end of its time.
	$loads[$i]{run}->signal('ALRM');
	ok($loads[$i]{run}->finish, "pooler $i: no client has failed");

	my $report = slurp_file("$scratch/pgbench$i");
	my ($committed) = $report =~ /actually processed: (\d+)/;
	note $report;
	unlike($report, qr/error|abort|fatal/i, '... or seen an error');
	is(rows_of_pooler($i), $committed, '... and each commit is there once');
	$archive->{rows} += $committed;
}
is( slurp_file($poolers[1]->file) =~ s/\A;.*\n//r,
	"[databases]\n" . <<"END" =~ s/PORT/$database->node($primary)->port/ger,
app = host=127.0.0.1 port=PORT dbname=postgres pool_size=10
* = host=127.0.0.1 port=PORT
END
	'the script changes only the target of each entry');

$database->wait_until_healthy;
unlike_now(
	$database->log_of($_),
	qr/to "(?:diverged|rewinding|cloning)"/,
	"node $_ was never rewound") foreach $database->ids;
$archive->archive_rows($primary);
$database->wait_for(
	sub {
		!grep { /\.ready$/ }
		  map {
			slurp_dir(
				$database->node($_)->data_dir . '/pg_wal/archive_status')
		  } $primary;
	},
	'the archiver to catch up');
$archive->check_restore($primary, "after $count switchovers");

$_->stop foreach @poolers;
$database->stop_all('immediate');
done_testing();
