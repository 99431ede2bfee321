# instructions.pl: how many instructions does a backend run for a commit, beside that of the commit BASE?
#
# Times vary by more than a change of the commit's path may cost, so Valgrind counts instead.  One client
# inserts single rows by a prepared statement, and each commit waits for a standby.  The difference between
# a longer and a shorter session leaves out the start and the end.  It fails if the ratio is above 1.01.

use strict;
use warnings;

use PgLeaderBench qw(report);
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

use constant COMMITS    => 1000;
use constant MOST_RATIO => 1.01;

if (!$ENV{BASE_BINDIR} || system('valgrind --version >/dev/null 2>&1') != 0)
{
	report 'Nothing is measured without a BASE, or without valgrind.';
	exit;
}

my $counts = PostgreSQL::Test::Utils::tempdir();

sub start_under_valgrind
{
	my ($database, $id) = @_;
	my $bindir = $database->node($id)->config_data('--bindir');
	my $folder = PostgreSQL::Test::Utils::tempdir();

	append_to_file("$folder/postgres", <<"END");
#!/bin/sh
exec valgrind --quiet --tool=cachegrind --cache-sim=no '--cachegrind-out-file=$counts/%p' '$bindir/postgres' "\$@"
END
	append_to_file("$folder/pg_ctl", <<"END");
#!/bin/sh
exec '$bindir/pg_ctl' -p '$folder/postgres' "\$@"
END
	chmod 0755, "$folder/postgres", "$folder/pg_ctl";
	local $ENV{PATH} = "$folder:$ENV{PATH}";
	$database->start_without_waiting($id);
	return;
}

# Returns the instructions of a backend that has made so many commits.
sub count_session
{
	my ($database, $id, $commits) = @_;
	my $pid = $database->node($id)->safe_psql('postgres',
		'SELECT pg_backend_pid(); PREPARE tick AS INSERT INTO tick VALUES (1);'
		  . "EXECUTE tick;\n" x $commits);

	return $database->wait_for(
		sub {
			-e "$counts/$pid"
			  && slurp_file("$counts/$pid") =~ /^summary: (\d+)\n/m
			  && $1;
		},
		"the count of process $pid");
}

sub count_commit
{
	my ($database) = @_;
	my $primary    = $database->start_database;
	my $id         = ($primary + 1) % 3;

	$database->ask($primary, 'CREATE TABLE tick (id int)');
	$database->stop('fast', $id);
	start_under_valgrind($database, $id);
	$database->wait_until_healthy;
	$database->hand_over($primary, $id);
	$database->wait_until_healthy;

	# The first session also fills the caches.
	my (undef, $short, $long) =
	  map { count_session($database, $id, $_ * COMMITS) } 1, 1, 2;
	$database->stop_all('immediate');
	return ($long - $short) / COMMITS;
}

my %params = (conf => "log_statement = none\nautovacuum = off\n");
my $own    = count_commit(PgLeader::Cluster->new(%params));
my $base   = count_commit(PgLeaderBench::base_cluster(%params));

report sprintf 'instructions for a commit: %.0f, base %.0f, ratio %.3f',
  $own, $base, $own / $base;
cmp_ok($own / $base, '<=', MOST_RATIO, 'a commit costs no more than before');
done_testing();
