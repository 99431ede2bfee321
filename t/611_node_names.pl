# Logs, findings, errors and pg_leaderctl's messages have the names of nodes beside their IDs.
#
# That holds on every kind of node, after a rename, and after a start without a leader.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::HeldWal;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster   = PgLeader::Cluster->new(roles => [qw(voter voter witness)]);
my $primary   = $cluster->start_database;
my ($standby) = grep { $_ != $primary } $cluster->voters;
my $witness   = 2;
my @servers   = ('-d', $cluster->connstr($primary));
my @names;
@names[ $primary, $standby, $witness ] = qw(anna bert carl);

# A second session asks for the same name before the first one commits.
my $open = $cluster->open_session($primary,
	"BEGIN; SELECT pg_leader_rename_node($primary, 'anna')");
my $rival = start_client($cluster, $primary, 'rival',
	"SELECT pg_leader_rename_node($standby, 'anna')");
$cluster->wait_for_sql($primary,
	q{SELECT count(*) > 0 FROM pg_locks WHERE NOT granted});
$open->query('COMMIT') // die $open->error;
$open->close;
$rival->{run}->finish;
like(
	$rival->{output},
	qr/is named "anna" already/,
	'of two sessions that take a name at once, only the first gets it');

$cluster->ask($primary, "SELECT pg_leader_rename_node($_, '$names[$_]')")
  foreach $cluster->ids;
foreach my $id ($standby, $witness)
{
	$cluster->wait_for(
		sub {
			my ($error) =
			  $cluster->error($id, 'SELECT pg_leader_step_down()');
			$error =~ /node $id \($names[$id]\) is not the leader/
			  && $error =~ /Connect to node $primary \(anna\) /;
		},
		"names in an error of $names[$id]");
	pass("$names[$id] learns the names, and has them in an error and its hint"
	);
}

my ($error) =
  $cluster->error($primary,
	"DO \$\$BEGIN RAISE 'node $standby failed'; END\$\$");
like(
	$error,
	qr/node $standby failed/,
	"an application's message stays as it is");
($error) =
  $cluster->error($primary,
	"SELECT pg_leader_rename_node($standby, 'node $standby')");
like($error, qr/name "node $standby"/, "and so does a user's text in quotes");

ctl_answers(
	[ @servers, qw(alter bert --role=voter) ],
	0,
	qr/node $standby \(bert\) has these values already/,
	'a message of pg_leaderctl');
ctl_answers(
	[ @servers, qw(transfer carl) ],
	1,
	qr/node $witness \(carl\)(?! \(carl)/,
	'an error has the name once');

$cluster->stop('immediate', $standby);
$cluster->note_ok($primary, qr/node $standby \(bert\) /, 'a note');
$cluster->wait_for_log($witness,
	qr/node $witness \(carl\) .* node $standby \(bert\)/);
pass('the log of a witness');

$cluster->stop('immediate', $primary);
$cluster->stop('immediate', $witness);
my $from = $cluster->log_size($standby);
$cluster->start($standby);
$cluster->wait_for_log($standby,
	qr/node $standby \(bert\).*node $primary \(anna\)/, $from);
pass('a node that starts alone still knows the names');

done_testing();
