# The change of the cluster's secret and password, by "pg_leaderctl secret" or by restarts.
#
# If this broke, an operator who changes the secret as docs/guide/security.md says would cause an
# election or a pause of writes, or the old secret would still give a login or the new secret.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use Digest::SHA qw(hmac_sha256_hex);
use IO::Select;
use IO::Socket::INET;
use IPC::Run;
use List::Util qw(uniq);
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Configuration;
use PgLeader::Playbook;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

my $folder = PostgreSQL::Test::Utils::tempdir();
my $database;

sub file_of { return $database->node_directory($_[0]) . "/$_[1]" }

sub contents
{
	my ($name) = @_;
	return [ uniq map { slurp_file(file_of($_, $name)) } $database->ids ];
}

# Returns a new secret, its password, and the option that gives it to a command.
sub make_secret
{
	my ($name) = @_;
	my $secret = hmac_sha256_hex($name, 'a test');

	append_to_file("$folder/$name", "$secret\n");
	return $secret, hmac_sha256_hex('password', $secret),
	  "--secret-file=$folder/$name";
}

sub password_of
{
	return slurp_file(file_of($_[0], 'pgpass')) =~ s/.*:|\n//gr;
}

sub login
{
	my ($id, $password) = @_;
	my $port = $database->node($id)->port;

	return
	  "host=127.0.0.1 port=$port dbname=postgres user=pgleader password=$password";
}

# Returns the running nodes that admit the password.
sub admitting
{
	my ($password) = @_;

	return join ' ', grep {
		(run_command([ qw(psql -XAtwc), 'SELECT 1', login($_, $password) ]))
		  [0]
	} $database->running;
}

sub step_ok
{
	my ($id, $arguments, @expected) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	return typed_ok($database, $id, [ 'secret', @$arguments ], @expected);
}

sub all_take_ok
{
	my ($ids, @arguments) = @_;
	my $play =
	  PgLeader::Playbook->start($database, $ids, 'secret', @arguments)
	  ->finish;

	is( $play->statuses . $play->outages,
		join(' ', map { 0 } @$ids),
		"$arguments[0] on nodes @$ids at once") or diag $play->output;
	return $play->output;
}

#
# On all hosts at once, under a writing client: no node notices
#
$database = PgLeader::Cluster->new(conf => "log_statement = ddl\n");
my $primary = $database->start_database;
my @files   = map { file_of($_, 'secret') } $database->ids;
my @all     = $database->ids;
my ($one, $other) = $database->standbys($primary);
my $old          = contents('secret');
my $old_password = password_of($primary);
my $before       = $database->status($primary);
my $writer       = PgLeader::Writer->start($database);
my ($secret, $password, $given) = make_secret('first');

# Without a given secret, each host draws its own.
all_take_ok(\@all, 'add', sub { file_of($_[0], 'secret') });
is(scalar @{ contents('secret') },
	3, 'no new secret follows from the old one');
step_ok(
	$primary, ['use'], 1,
	qr/does not have the same secrets/,
	'... and none of them can be used');
like(all_take_ok(\@all, 'drop'), qr/never used/, '... but be taken back');
is_deeply(contents('secret'), $old, '... which leaves the old one');

append_to_file("$folder/short", "too short\n");
step_ok(
	$one, [ 'add', "--secret-file=$folder/short" ],
	1,
	qr/is not one line/,
	'a weak secret is refused');
step_ok($one, [ 'add', $given, qw(--dry-run --json) ],
	0, qr/"changed":true/, 'a dry run');
is_deeply(contents('secret'), $old, 'neither changes anything');

my @sessions = map {
	IPC::Run::start(
		[ qw(psql -Xwc), 'SELECT pg_sleep(3600)', login($_, $old_password) ],
		'<', \undef, '>&', \my $output)
} @all;
my $sleepers =
  q{SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND usename = 'pgleader'};
$database->wait_for_sql($_, "SELECT ($sleepers) = 1") foreach @all;
my $streams =
  'SELECT array_agg(pid ORDER BY pid) FROM pg_stat_replication WHERE flush_lsn IS NOT NULL';
my $streams_before = $database->value($primary, $streams);

foreach my $step ([ 'add', $given ], ['use'], ['drop'])
{
	all_take_ok(\@all, @$step);
	step_ok($one, [ @$step, '--json' ], 0, qr/"changed":/, '... and again');
	is(scalar @{ contents('secret') }, 1, '... leaves the same file on all');
	$database->wait_for_heartbeats($_, 10) foreach $one, $other;
	$writer->wait_for_rows(10);
}
is_deeply(contents('secret'), ["$secret\n"],
	'the new secret is the only one');
is(admitting($old_password), '',        'the old password gives no login');
is(admitting($password),     "@all",    'that of the new secret does');
is(password_of($_),          $password, "node $_ has it") foreach @all;
like(
	slurp_file(file_of($other, 'cluster.join')),
	qr/^secret=@{[ unpack 'H*', "$secret\n" ]}\npassword=$password$/m,
	'the join file has both');
$database->value_is($_, $sleepers, 0, "node $_ has ended the old session")
  foreach @all;
$_->kill_kill foreach @sessions;
is_now($database->value($primary, $streams),
	$streams_before, 'no stream was interrupted');
is_deeply_now(
	[
		map {
			@{
				$database->records($_,
					q{SELECT * FROM pg_stat_leader_drops WHERE reason = 'tag' AND dropped > 0}
				)
			}
		} @all
	],
	[],
	'every datagram was accepted');
is_deeply_now(
	[ @{ $database->status($primary) }{qw(term leader_id since)} ],
	[ @{$before}{qw(term leader_id since)} ],
	'the leader has led all the time');
unlike_now(
	join('', map { $database->log_of($_) } @all),
	qr/$secret|$password|SCRAM-SHA-256\$/,
	'no log has the secret, the password or its verifier');

#
# The primary fails when only it has taken the second step, and is down for the rest
#
$old_password = $password;
($secret, $password, $given) = make_secret('second');
all_take_ok(\@all, 'add', $given);
$writer->check('a new secret');

# A reload would make the standbys test their logins before the failover does.
$database->ask($primary, "ALTER ROLE pgleader PASSWORD '$password'");
my $former = $primary;
$primary = $database->let_diverge($former);
my ($standby) = grep { $_ != $former && $_ != $primary } @all;
$database->commit_row;
is(password_of($standby), $password,
	'after a failover, a standby finds the new password by itself');
$database->rejoin($former);
$database->wait_for_state($former, 'streaming');
is(password_of($former), $password, '... and so does a node that is rewound');

step_ok($standby, ['use'], 0, qr//, 'one node uses the secret');
step_ok(
	$standby, ['drop'], 1,
	qr/does not use the new secret yet/,
	'... but cannot drop the old one');
step_ok(
	$primary, ['drop'], 1,
	qr/signs with the new secret already/,
	'... nor can another take the new one back');
all_take_ok(\@all, $_) foreach qw(use drop);

#
# A node that is down during the whole rotation
#
$old_password = $password;
($secret, $password, $given) = make_secret('third');
$database->stop('fast', $former);
all_take_ok([ $primary, $standby ], 'add', $given);
all_take_ok([ $primary, $standby ], 'use');
like(
	all_take_ok([ $primary, $standby ], 'drop'),
	qr/without the nodes that are down: $former/,
	'a node that is down is named');
$database->start($former);
$database->wait_for_sql($primary,
	q{SELECT sum(dropped) > 0 FROM pg_stat_leader_drops WHERE reason = 'tag'}
);
pass('the datagrams of the old secret are dropped');
step_ok($former, $_, 0, qr//, "the node takes step $_->[0] later")
  foreach [ 'add', $given ], ['use'], ['drop'];
$primary = $database->wait_until_healthy;
is_deeply(contents('secret'), ["$secret\n"], '... and has the new secret');
is(admitting($old_password), '', '... and no longer admits the old password');

# Who starts now has read no other, nor have workers that start again.  Those of the
# primary would take their server with them.
($one, $other) = $database->standbys($primary);
$database->stop('fast', $one);
$database->start($one);
$database->wait_for_state($one, 'streaming');
my $receiver = $database->status($other)->{receiver_pid};
kill 'TERM', $receiver;
$database->wait_for(
	sub {
		my $status = $database->try_status($other) // return 0;
		return ($status->{receiver_pid} // $receiver) != $receiver
		  && defined $status->{leader_id};
	},
	"the new workers of node $other to hear the leader");

# What nobody means changes nothing.
my $log = $database->log_size($primary);
append_to_file($files[$primary], "one more\n");
$database->reload($primary);
$database->wait_for_log(
	$primary,
	qr/contains a line that is not a valid secret.*keeps its previous secrets/s,
	$log);
$database->wait_for_heartbeats($_, 20) foreach $database->standbys($primary);
$database->stop_all;

#
# A witness has a role of its own
#
$database     = PgLeader::Cluster->new(roles => [qw(voter voter witness)]);
$primary      = $database->start_database;
$old_password = password_of($primary);
all_take_ok(\@all, 'add', $given);
($standby) = grep { $_ != $primary } 0, 1;

# A rewind or a clone is known by the name of its session.
sub spares_copy_ok
{
	my ($id, $step, $name, $its_password) = @_;
	my $session = IPC::Run::start(
		[
			qw(psql -Xwc),
			'SELECT pg_sleep(3600)',
			login($id, $its_password) . " application_name='$name'"
		],
		'<',
		\undef,
		'>&',
		\my $output);

	$database->wait_for_sql($id, "SELECT ($sleepers) = 1");
	step_ok(
		$id, [ $step, $_ ],
		1,
		qr/is being rewound or cloned.*from 127\.0\.0\.1/s,
		"$step $_ refuses beside \"$name\""
	) foreach qw(--timeout=0 --dry-run);
	is_now($database->value($id, $sleepers), 1, '... and leaves it alone');
	is(admitting($its_password), "@all", '... and the password');
	step_ok($id, [ $step, '--yes' ], 0, qr//, '... unless it is confirmed');
	$database->value_is($id, $sleepers, 0, '... which ends it');
	$session->kill_kill;
	return;
}

# A playbook may go on to replace the standby's file, after which it could not find the password.
spares_copy_ok($primary, 'use', 'pg_leader rejoin', $old_password);
is(password_of($standby), $password,
	'when the primary has used the secret, its standby has the password');
step_ok($_, ['use'], 0, qr//, "node $_ uses the secret") foreach $standby, 2;

# A login that has begun with the old password could be finished at any time.
$database->prepend_hba(2, 'host postgres slow 127.0.0.1/32 scram-sha-256');
$database->reload_with(2, "authentication_timeout = 600s\n");
my $slow = IO::Socket::INET->new('127.0.0.1:' . $database->node(2)->port)
  or die "could not connect: $!";
my $startup = pack('N', 3 << 16) . "user\0slow\0database\0postgres\0\0";
syswrite $slow, pack('N', 4 + length $startup) . $startup;
sysread $slow, my $request, 1000;
like($request, qr/SCRAM/, 'a client delays its answer');
step_ok(2, ['drop'], 0, qr//, 'the witness drops the old one');
spares_copy_ok($standby, 'drop', 'pg_basebackup of node 3',    $password);
spares_copy_ok($primary, 'drop', 'pg_leader rejoin of node 3', $password);
ok(IO::Select->new($slow)->can_read(0), '... which ends that login');
is(admitting($old_password), '',     'no server admits the old password');
is(admitting($password),     "@all", 'all admit the new one');

# The secret alone is enough for a host that comes later.
$database->stop('fast', $standby);
unlink map { file_of($standby, $_) } qw(secret pgpass cluster.join);
typed_ok(
	$database,
	$standby,
	[
		'setup',
		$given,
		'--nodes='
		  . join(',', map { '127.0.0.1:' . $database->node($_)->port } @all),
		'--address=127.0.0.1:' . $database->node($standby)->port
	],
	0, qr//,
	'setup takes the new secret');
$database->note_whether_running($standby);
$database->wait_for_state($standby, 'streaming');
$database->stop_all;

# One more line would make three secrets of this one, none of which other nodes know.
my $wrapped = PostgreSQL::Test::Utils::tempdir() . '/wrapped';
my $lines   = ('Zm9v' x 16 . "\n") x 2;
append_to_file($wrapped, $lines);
command_fails_like(
	[ qw(pg_leaderctl secret add), $wrapped ],
	qr/a single secret that spans several lines/,
	'a secret that openssl has wrapped');
is(slurp_file($wrapped), $lines, '... stays as it is');

#
# As a whole, by a restart of each node
#
my $cluster = PgLeader::Cluster->new(failover => 0, steady => 1);
$cluster->start_all;
my ($leader, $term)   = $cluster->wait_for_leader;
my ($first,  $second) = grep { $_ != $leader } $cluster->ids;

$cluster->write_secret(
	$cluster->node($_)->basedir . '/secret',
	'a new secret, long enough to be one') foreach $cluster->ids;

# The others go on with the old one.
$cluster->stop('fast', $first);
$cluster->start($first);
is_deeply(
	[ $cluster->wait_for_leader(among => [ $leader, $second ]) ],
	[ $leader, $term ],
	'the first node is restarted: the leader stays');

# Now those with the new one are a majority.
$cluster->stop('fast', $second);
$cluster->start($second);
my ($next, $next_term) =
  $cluster->wait_for_leader(among => [ $first, $second ], above => $term);
isnt($next, $leader, 'the second node is restarted: one of the two leads');

$cluster->stop('fast', $leader);
$cluster->start($leader);
is_deeply(
	[ $cluster->wait_for_leader ],
	[ $next, $next_term ],
	'the former leader is restarted: it follows');

$cluster->stop_all;
done_testing();
