# What setup, recover and a server's start refuse to do with a member of a cluster.

use strict;
use warnings;

use PgLeader::Assert;
use PgLeader::Ctl;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my $first = server('first');
set_up_ok($first, to_create());

# --- Settings of a repair are not inherited

# One comes from the primary's list of settings, the other also with the base backup.
$first->append_conf('postgresql.auto.conf', 'pg_leader.commit_quorum = off');
$first->append_conf('postgresql.conf',
	"zero_damaged_pages = on\nwork_mem = 5MB");
$first->safe_psql('postgres', 'SELECT pg_reload_conf()');

my $second = server('second');
my ($status, undef, $errors) = set_up($second, to_join(join_file($first)));
like(
	"$status $errors",
	qr/^0 .*commit_quorum = 'off' is not copied/s,
	'setup tells what it leaves out');
is( $second->safe_psql(
		'postgres',
		'SHOW pg_leader.commit_quorum; SHOW zero_damaged_pages; SHOW work_mem'
	),
	"on\noff\n5MB",
	'... and copies only the lasting settings');

# --- Settings with which the server could not be a primary

halt($second);
my $automatic = $second->data_dir . '/postgresql.auto.conf';
my $length    = -s $automatic;

sub start_corrects
{
	my ($settings, $message, $name) = @_;

	append_to_file($automatic, "$settings\n");
	ok($second->start(fail_ok => 1), $name);
	eventually { like(server_log($second), $message, '... with the reason') };
	halt($second);
	truncate $automatic, $length or die "could not truncate $automatic: $!";
	return;
}

start_corrects(
	'max_wal_senders = 1',
	qr/ignoring setting "max_wal_senders".*at least 2/s,
	'a member starts in spite of too few WAL senders');
start_corrects(
	"wal_level = minimal\nmax_wal_senders = 0",
	qr/ignoring setting "wal_level"/,
	'and of minimal WAL');

# --- The data directory is not mounted

my $data   = $second->data_dir;
my $secret = slurp_file("$data.pg_leader/secret");
rename $data, "$data.away" or die "could not rename $data: $!";
mkdir $data, 0700 or die "could not create $data: $!";

sub second_fails
{
	my ($arguments, $message, $name)   = @_;
	my ($status,    undef,    $errors) = set_up($second, @$arguments);

	like("$status $errors", qr/^1 .*$message/s, $name);
	return;
}

second_fails(
	[ to_create() ],
	'this host has been part of a cluster',
	'setup creates no second cluster on a member without data');
second_fails(
	[qw(recover --yes)],
	'no database to recover',
	'nor does recover');
is_deeply([ glob "$data/*" ], [], '... and creates nothing');

system_or_bail(qw(initdb --no-sync -A trust -D), $data);
system_or_bail(
	qw(pg_ctl start -D), $data,
	'-l' => $second->logfile,
	'-o' => '-h "" -k ' . $second->host . ' -p ' . $second->port);
$second->safe_psql('postgres', 'CREATE TABLE used ()');
system_or_bail(qw(pg_ctl stop -D), $data);
second_fails([ to_create() ], 'is not set up as one', 'nor with other data');
second_fails(
	[qw(recover --yes)],
	'runs, but this node cannot reach it',
	'nor does recover, while a server of its cluster runs');
$first->safe_psql('postgres',
	q{UPDATE pg_authid SET rolcanlogin = false WHERE rolname = 'pgleader'});
second_fails(
	[qw(recover --yes)],
	'runs, but this node cannot reach it',
	'... even if that refuses the login');
$first->safe_psql('postgres', 'ALTER ROLE pgleader LOGIN');
is(slurp_file("$data.pg_leader/secret"), $secret, 'the secret is kept');

system_or_bail('rm', '-r', $data);
rename "$data.away", $data or die "could not restore $data: $!";
$second->start;
wait_until($second,
	q{SELECT server_state = 'streaming' FROM pg_leader_status});
unlike_now(
	server_log($second),
	qr/has lost its state/,
	'with its data, the member goes on');

# --- A rotation of the secret has reached only this member

append_to_file("$data.pg_leader/secret", 'a' x 64 . "\n");
foreach my $options (
	[
		'--nodes='
		  . join(',', map { '127.0.0.1:' . $_->port } $first, $second),
		'--address=127.0.0.1:' . $second->port,
		'--secret-file=' . join_file($first)
	],
	[qw(--replace-data --dry-run)])
{
	like(
		join(' ', ctl('setup', '-D', $data, @$options)),
		qr/^1 .*secret of this node is not.*give both nodes the same secret/s,
		'no join file is blamed for the secret that a member uses');
}
truncate "$data.pg_leader/secret", length $secret
  or die "could not truncate: $!";

# --- A node that has lost its membership cannot tell who needs WAL

halt($_) foreach $second, $first;
system_or_bail('rm', '-r', "$data.pg_leader/state");
$second->start;
wait_until($second,
	'SELECT count(*) = 1 FROM pg_replication_slots WHERE temporary');
is_now($second->safe_psql('postgres', 'SELECT count(*) FROM pg_leader_nodes'),
	0, 'a node keeps WAL while it has no membership');

done_testing();
