# instructions.pl: how many instructions does a backend run for a statement, beside that of the commit BASE?
#
# Times vary by more than a change of a statement's path may cost, so Valgrind counts instead.  One client
# inserts single rows by a prepared statement, and each commit waits for a standby.  Others read a row by its key, as
# "pgbench -S" does, or call nextval().  The difference between a longer and a shorter session leaves out the start and
# the end.  It fails if the ratio for a commit is above 1.01.

use strict;
use warnings;

use PgLeaderBench qw(report);
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

use constant REPETITIONS => 1000;
use constant MOST_RATIO  => 1.01;

my %statements = (
	commit => 'EXECUTE tick',
	number => q{SELECT nextval('numbers')},
	query  => 'SELECT balance FROM account WHERE id = 7');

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

# Returns the instructions of a backend that has run a statement so many times.
sub count_session
{
	my ($database, $id, $statement, $times) = @_;
	my ($pid) = split /\n/,
	  $database->node($id)->safe_psql('postgres',
		'SELECT pg_backend_pid(); PREPARE tick AS INSERT INTO tick VALUES (1);'
		  . "$statement;\n" x $times);

	return $database->wait_for(
		sub {
			-e "$counts/$pid"
			  && slurp_file("$counts/$pid") =~ /^summary: (\d+)\n/m
			  && $1;
		},
		"the count of process $pid");
}

# Returns the instructions for each of the statements, by its name.
sub count_statements
{
	my ($database) = @_;
	my $primary    = $database->start_database;
	my $id         = ($primary + 1) % 3;
	my %instructions;

	$database->ask(
		$primary, q{
		CREATE TABLE tick (id int);
		CREATE SEQUENCE numbers;
		CREATE TABLE account (id int PRIMARY KEY, balance int);
		INSERT INTO account SELECT generate_series(1, 10000), 0});
	$database->stop('fast', $id);
	start_under_valgrind($database, $id);
	$database->wait_until_healthy;
	$database->hand_over($primary, $id);
	$database->wait_until_healthy;

	foreach my $name (sort keys %statements)
	{
		# The first session also fills the caches.
		my (undef, $short, $long) = map {
			count_session($database, $id, $statements{$name},
				$_ * REPETITIONS)
		} 1, 1, 2;

		$instructions{$name} = ($long - $short) / REPETITIONS;
	}
	$database->stop_all('immediate');
	return %instructions;
}

my %params = (conf => "log_statement = none\nautovacuum = off\n");
my %own    = count_statements(PgLeader::Cluster->new(%params));
my %base   = count_statements(PgLeaderBench::base_cluster(%params));

report sprintf 'instructions for a %s: %.0f, base %.0f, ratio %.3f', $_,
  $own{$_}, $base{$_}, $own{$_} / $base{$_}
  foreach sort keys %statements;
cmp_ok($own{commit} / $base{commit},
	'<=', MOST_RATIO, 'a commit costs no more than before');
done_testing();
