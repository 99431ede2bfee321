# The view pg_leader_findings, and how the note, HTTP and "pg_leaderctl check" use it.
#
# If this broke, the view of findings would contradict the note, HTTP would show what libpq
# has said, or "pg_leaderctl check" would judge by the wording, or by the extension's version.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use HTTP::Tiny;
use JSON::PP;
use PgLeader::Check;
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	roles  => [qw(voter voter voter replica)],
	initdb => 1);
$database->start_database;
my @all = (
	'-d', 'postgres',
	'-h', join(',', map { $database->node($_)->host } $database->ids),
	'-p', join(',', map { $database->node($_)->port } $database->ids));

# Waits until that server has exactly these findings, as "code severity node_id".
sub expect_findings
{
	my ($about, $id, @expected) = @_;
	my $list = join ', ', @expected;

	$database->wait_for_sql($id, <<"END");
SELECT coalesce(string_agg(concat_ws(' ', code, severity, node_id), ', '), '') = '$list'
FROM pg_leader_findings
END
	return pass($about);
}

sub use_version
{
	my ($version) = @_;

	$database->ask_primary("ALTER EXTENSION pg_leader UPDATE TO '$version'");
	$database->wait_for_sql($_,
		"SELECT extversion = '$version' FROM pg_extension WHERE extname = 'pg_leader'"
	) foreach $database->running;
	return;
}

expect_findings('a healthy cluster has no findings', $_)
  foreach $database->running;

#
# What libpq has said is a detail.
#
my $replica = 3;
my $port    = PostgreSQL::Test::Cluster::get_free_port();
$database->stop('immediate', $replica);
$database->node($replica)->append_conf('postgresql.auto.conf', <<"END");
pg_leader.http_address = '127.0.0.1:$port'
primary_conninfo = 'sslmode=hush'
END
$database->start($replica);
$database->wait_for_sql($replica, <<'END');
SELECT count(*) > 0 FROM pg_leader_findings, pg_leader_status
WHERE code = 'stream_failed' AND detail ~ 'hush' AND finding !~ 'hush'
  AND strpos(note, finding || ': ' || detail) > 0
END
pass('the note has the detail');
my $note = PgLeader::Process::poll(
	sub {
		my $answer = HTTP::Tiny->new(no_proxy => '127.0.0.1')
		  ->get("http://127.0.0.1:$port/patroni");
		return $answer->{content} =~ /connecting to node \d \S+ failed/
		  && decode_json($answer->{content})->{pg_leader}{note};
	});
like($note, qr/\A(?!.*hush).*connecting to node/, '... and HTTP has not');
$database->stop('immediate', $replica);

#
# A check says the same of records as of the note of an older extension.
#
$database->ask_primary('SELECT pg_leader_alter_cluster(paused => true)');
expect_findings(
	'a pause, and a replica that is down',
	$_,
	'paused critical',
	'node_silent warning 3') foreach $database->running;
is( $database->ask_primary(
		<<'END')->[0][0], 't', 'the note consists of the findings');
SELECT regexp_replace(note, '[\d.]+ s', '') =
  regexp_replace((SELECT string_agg(finding, '; ') FROM pg_leader_findings), '[\d.]+ s', '')
FROM pg_leader_status
END

foreach my $version ('0.3', '0.4', '0.9')
{
	use_version($version);
	ok( PgLeader::Process::poll(
			sub {
				my (undef, @findings) = check(@all);
				return
					 (grep { /^critical pause / } @findings)
				  && (grep { /^notice node - 3: .* is down/ } @findings)
				  && !grep { /^\w+ note / } @findings;
			}),
		"$version: what other checks report is not repeated as a note");
}
$database->ask_primary('SELECT pg_leader_alter_cluster(paused => false)');

my $stopped = $database->wait_for_primary == 2 ? 1 : 2;
$database->stop('immediate', $stopped);
foreach my $version ('0.3', '0.4', '0.9')
{
	use_version($version);
	my @findings = expect_check("$version: a voter is down", \@all, 1,
		qr/^critical node - $stopped: .* is down.*only 1 of 2 needed standbys are ready/
	);
	is_deeply([ grep { /^\w+ (?:note|quorum|role) / } @findings ],
		[], '... which is not repeated');
}

#
# The words do not matter, also for codes of a later version.
#
$database->ask_primary(<<'END');
CREATE OR REPLACE FUNCTION pg_leader_get_evidence(OUT code text, OUT check_name text, OUT severity text,
  OUT node_id integer, OUT other_node_id integer, OUT seen text, OUT action text, OUT next_action text,
  OUT argument text, OUT finding text, OUT detail text, OUT remedy text)
RETURNS SETOF record LANGUAGE sql AS $$
  SELECT code, 'note', severity, NULL::integer, NULL::integer, 'later', 'later', NULL, NULL, finding, detail, 'Do {it}.'
  FROM (VALUES ('one_copy', 'critical', 'covered', NULL),
    ('later', 'notice', 'harmless', NULL),
    ('later', CASE WHEN pg_is_in_recovery() THEN 'warning' ELSE 'critical' END,
      CASE WHEN pg_is_in_recovery() THEN 'commits wait' ELSE 'other words' END, 'why')
  ) AS v (code, severity, finding, detail)
$$
END
expect_check(
	'the severity is that of the record',
	\@all,
	1,
	qr/^critical note \d -: other words: why -- Do \{it\}\./,
	qr/^warning note \d -: commits wait: why -- /);

done_testing();
