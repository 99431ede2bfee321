# A standby that has learned of a timeline that no leader continues.
#
# If this broke, a standby that has heard of a primary which died at once would wait
# for it for ever, and a database of three would be one of two.
#
# PostgreSQL's recovery goes for the newest timeline that grows from its own, and does
# not turn back.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $witness = 2;
my $database =
  PgLeader::Cluster->new(node_settings => { $witness => { priority => 0 } });
$database->start_database;

# If the witness is elected, it hands over.
my $first = $database->wait_for_primary(not => $witness);
$database->wait_for_standbys($first);
my ($second) = grep { $_ != $first && $_ != $witness } $database->ids;
my $data = $database->node($witness)->data_dir;

# The witness votes, and receives nothing.
my $receiver =
  $database->value($witness, 'SELECT pid FROM pg_stat_wal_receiver');
PgLeader::Process::suspend($receiver);
my (undef, $term) = $database->wait_for_leader;
$database->power_off($first);
my $history = $database->wait_for(
	sub {
		my ($newest) =
		  sort { $b cmp $a }
		  glob $database->node($second)->data_dir . '/pg_wal/*.history';
		return
			 defined $newest
		  && $newest =~ m{/([0-9A-F]{8})\.history$}
		  && hex $1 > $term ? $newest : undef;
	},
	'the next primary to have a timeline of its own');
$database->power_off($second);

# What the witness would have got a moment later.
system_or_bail('cp', $history, "$data/pg_wal/");
my $from = $database->log_size($witness);
kill 'CONT', $receiver;
kill 'TERM', $receiver;
$database->wait_for_log($witness, qr/new target timeline is/, $from);

$database->start($first);
$database->wait_for_log($witness,
	qr/cannot follow node $first before this server has restarted/, $from);
$database->wait_for_log($witness, qr/a timeline that no leader continues/,
	$from);
my $primary = $database->wait_for_primary;
$database->ask_primary('INSERT INTO written VALUES (1)');
$database->wait_for_standbys($primary);
is($database->value($witness, 'SELECT count(*) FROM written'),
	1, 'a standby that has heard of a timeline without records follows');

$database->start($second);
$database->wait_for_standbys($primary);
pass('and so does the server that has begun it');
$database->stop_all;
done_testing();
