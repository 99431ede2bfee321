# pg_leaderctl on servers whose connections are all in use, except for one of the reserved ones.
#
# If this broke, the tool would fail in the very incident that needs it, or would take
# a full server for one that rejects its login.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Configuration;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

use constant LIMIT => 12;
use constant EXHAUSTED =>
  q{SELECT count(*) FROM pg_leader_findings WHERE code = 'connections_exhausted'};

my $database = PgLeader::Cluster->new(
	conf => 'max_connections = ' . LIMIT . "\nmax_wal_senders = 10\n");
my $primary = $database->start_database;
my ($standby, $third) = $database->others($primary);
my %held;

# Opens or closes sessions until that many connections of these nodes are free.
sub leave_free
{
	my ($free, @ids) = @_;

	foreach my $id (@ids)
	{
		my $node = $database->node($id);
		my $held = $held{$id} //= [];

		# The library has a session of its own.
		$database->wait_for_sql($id, 'SELECT true');
		@$held = grep { defined $_->query('SELECT 1') } @$held;
		(pop @$held)->close while @$held > LIMIT - $free - 1;
		$database->wait_for(
			sub {
				while (@$held < LIMIT - $free - 1)
				{
					my $session = PgLeaderSession->new(
						host => $node->host,
						port => $node->port);

					return 0 unless defined $session->query('SELECT 1');
					push @$held, $session;
				}
				return 1;
			},
			"the sessions of node $id");
	}
	return;
}

# The session that asks does not count, and three connections are reserved.
leave_free(3, $primary);
$database->value_is($primary, EXHAUSTED, 0,
	'no finding while a connection is left');
leave_free(2, $primary);
$database->value_is($primary, EXHAUSTED, 1,
	'a finding when only reserved ones are');

leave_free(1, $database->ids);
my $output = typed_ok(
	$database, $standby, ['list'], 0,
	qr/connections are exhausted.*max_connections=N/s,
	'list names the exhausted connections');
unlike($output, qr/could not check/, '... and reaches all nodes');
$output = typed_ok(
	$database, $standby, [qw(check --verbose)], 1,
	qr/connections are exhausted/,
	'so does check');
unlike(
	$output,
	qr/could not check|could not log in|pg_hba\.conf|password/,
	'... which blames no login');

typed_ok($database, $primary,
	[qw(config set idle_in_transaction_session_timeout=600s)],
	0, qr/applied/, 'a change on the host of the primary');
typed_ok(
	$database, $standby, [qw(config set max_connections=20)],
	0,
	qr/restart --pending/,
	'a change on that of a standby');
typed_ok(
	$database,
	$standby,
	[
		'setup', '--secret-file=' . $database->join_file($primary),
		'--dry-run'
	],
	0,
	qr/nothing was changed/,
	'setup examines a full primary');

# A role without REPLICATION cannot be a walsender.
$database->ask($primary, 'CREATE ROLE watcher LOGIN IN ROLE pg_monitor');
$database->wait_for_sql($_, q{SELECT to_regrole('watcher') IS NOT NULL})
  foreach $standby, $third;
ctl_answers(
	[ 'check', $database->connstr($database->ids) . ' user=watcher' ],
	2,
	qr/could not check, as its connections are exhausted/,
	'a role that cannot get in is told why');

# Without a free walsender, the one reserved connection has to serve all sessions of a command.
my $input = '';
my @senders;
$database->wait_for(
	sub {
		push @senders,
		  IPC::Run::start(
			[
				qw(psql -Xq -d),
				$database->node($primary)->connstr('postgres')
				  . ' replication=database application_name=filler'
			],
			'<',
			\$input,
			'2>',
			'/dev/null');
		return $database->value($primary,
			q{SELECT count(*) = 10 FROM pg_stat_replication WHERE application_name ~ '^(filler|pg_leader_)'}
		) eq 't';
	},
	'all walsenders to be in use');
typed_ok(
	$database, $primary, [qw(restart --dry-run)], 0,
	qr/would restart/,
	'one connection is enough without a walsender too');
$_->finish foreach @senders;

typed_ok($database, $third, [ 'switchover', $standby ],
	0, qr/primary/, 'a switchover from the host of a third node');
is($database->wait_for_primary, $standby, '... has moved the primary');

# That node restarts with the higher limit.
$database->wait_for_sql($primary,
	q{SELECT server_state = 'streaming' FROM pg_leader_status});
leave_free(1, $standby, $third);
typed_ok(
	$database, $primary, [qw(restart --pending)], 0,
	qr/2 nodes have restarted/,
	'a rolling restart');
setting_ok($database, 'max_connections', 20, '... has raised the limit');

# A node that is slow to admit, but does so in time, leaves the next one its whole time.
$primary = $database->wait_until_healthy;
$database->reload_with($_, 'post_auth_delay = 1')
  foreach $database->others($primary);
is_now(
	$database->value(
		$primary,
		q{SELECT count(*) FROM pg_leader_check('1.3 s') WHERE finding ~ 'login.*time was up'}
	),
	0,
	'the time for the logins of a check grows with the nodes');

my ($asked, @silent) = ($database->others($primary), $primary);
$database->freeze($_) foreach @silent;
$database->wait_for_sql($asked,
	'SELECT count(*) = 2 FROM pg_leader_peers WHERE NOT reachable');
is_now(
	$database->value(
		$asked,
		q{SELECT count(*) FROM pg_leader_check('0.5 s') WHERE finding ~ 'login.*time was up'}
	),
	1,
	'... but only one of two silent nodes is waited for');
$database->thaw($_) foreach @silent;

done_testing();
