# "pg_leaderctl reinit", and "leave" with the primary first.
#
# When the primary leaves, the former primary is down with WAL that no other node has.

use strict;
use warnings;

use File::Find;
use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new;
my $primary  = $database->start_database;
my ($standby, $other) = grep { $_ != $primary } $database->ids;

sub data { return $database->node(shift)->data_dir; }

sub at { return '-h', '127.0.0.1', '-p', $database->node(shift)->port; }

# The command stops and starts the server behind the back of the test library.
sub answers
{
	my ($id, $arguments, $expected, $pattern, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	ctl_answers([ '-D', data($id), @$arguments ], $expected, $pattern, $name);
	notice_server($id);
	return;
}

sub notice_server
{
	my ($id) = @_;
	my ($pid) =
	  (eval { slurp_file(data($id) . '/postmaster.pid') } // '') =~ /\A(\d+)/;

	$database->_forget_session($id);
	$database->node($id)->{_pid} = $pid;
	$pid ? $database->{running}{$id} = 1 : delete $database->{running}{$id};
	return;
}

sub wait_for_replicas
{
	foreach my $id (@_)
	{
		$database->wait_for(
			sub {
				(($database->try_status($id) // {})->{node_role} // '') eq
				  'replica';
			},
			"node $id to be a replica");
	}
	return;
}

sub rows_at
{
	return $database->value(shift, 'SELECT count(*) FROM written');
}

# Returns the files of pg_leader's that a node has, except for those that "leave" keeps by common/own_files.c.
sub unkept_files
{
	my ($id)  = @_;
	my $kept  = qr/^(pg_leader\.saved|(pg_leader|pgsql_tmp)\.unarchived)$/;
	my @found = grep { !/^(\.\.?|data_directory|pgpass|server\.log)$/ }
	  slurp_dir(data($id) . '.pg_leader');

	find(
		sub {
			return $File::Find::prune = 1 if /$kept/;
			push @found, $File::Find::name if /pg_leader|^pgsql_tmp\./;
		},
		data($id) . '/.');
	return "@found";
}

$database->ask_primary('INSERT INTO written SELECT generate_series(1, 100)');
my $table =
  $database->value($primary, q{SELECT pg_relation_filepath('written')});
$database->wait_for_standbys($primary);

# --- reinit refuses

answers(
	$primary, ['reinit'], 1,
	qr/is the primary.*switchover/s,
	'reinit refuses the primary');
my $starts = $database->starts($standby);
answers($standby, [qw(reinit --dry-run)], 0,
	qr/would replace the data by a clone of server 127/,
	'a dry run');
answers($standby, [ $_, qw(--dry-run --json) ],
	0, qr/"changed":true/, "says that $_ would change the node")
  foreach qw(reinit leave);
{
	local $ENV{PGPASSWORD} = 'of the superuser';
	answers(
		$standby, [qw(reinit --dry-run)], 0,
		qr/would replace/,
		"PGPASSWORD is not taken for the nodes' role");
}
answers($standby, [qw(upgrade --json)], 0, qr/"changed":false/,
	'an upgrade to the same version changes nothing');
is_now($database->starts($standby), $starts, 'leaves the server alone');

$database->stop('fast', $standby);
append_to_file(data($standby) . "/$_", '') foreach "$table.9", 'notes';
answers(
	$standby, [ 'reinit', '--timeout=0', at($other) ],
	1,
	qr/could not find a primary.*only copy.*it is a standby/s,
	'reinit needs a primary');
ok(-e data($standby) . "/$table.9", 'and keeps the data without one');

my $control = data($standby) . '/global/pg_control';
rename $control, "$control.lost" or die "could not rename $control: $!";
answers(
	$standby,
	[ 'reinit', at($primary) ],
	1,
	qr/could not read the control file.*hint: .*setup .*--replace-data/s,
	'without a control file, it names the command that works');
rename "$control.lost", $control or die "could not restore $control: $!";

$database->wait_for(
	sub { $database->peers($other)->[$standby]{reachable} eq 'f' },
	"node $other to miss node $standby");
answers(
	$other, ['reinit'], 1,
	qr/primary needs this node.*--yes/s,
	'reinit does not stop writes unasked');

my $unreadable = data($primary) . '/unreadable';
append_to_file($unreadable, '');
chmod 0, $unreadable or die;
answers(
	$standby, [ 'reinit', at($primary) ],
	1,
	qr/could not clone the primary.*unreadable.*keeps its data/s,
	'a clone that fails says why');
unlink $unreadable or die;
ok(-e data($standby) . "/$table.9", 'and the server keeps its data');
$database->wait_for_standbys($primary);
$database->stop('fast', $standby);

# --- A standby that cannot start is cloned, across an interruption

unlink glob data($standby) . '/pg_wal/0*';
my $configuration = slurp_file(data($standby) . '/postgresql.conf');
my $checkpointer  = $database->value($primary,
	q{SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'});

PgLeader::Process::suspend($checkpointer);
my $output = '';
my $run    = IPC::Run::start(
	[ 'pg_leaderctl', 'reinit', '-D', data($standby), at($primary) ],
	'<', \undef, '>&', \$output);
$database->wait_for(
	sub {
		$run->pump_nb;
		$output =~ /^waiting for checkpoint/m;
	},
	'the progress of the clone');
$run->signal('TERM');
$run->finish;
like(
	$output,
	qr/\A(?!.*again).*The server goes on with the clone/s,
	'an interrupted reinit does not ask to be repeated');
notice_server($standby);
$database->stop('immediate', $standby);

my $since = $database->value($primary, 'SELECT now()');
$output = '';
$run    = IPC::Run::start([ 'pg_leaderctl', 'reinit', '-D', data($standby) ],
	'<', \undef, '>&', \$output);
$database->wait_for_sql($primary,
		q{SELECT count(*) > 0 FROM pg_stat_progress_basebackup}
	  . " JOIN pg_stat_activity USING (pid) WHERE backend_start > '$since'");
notice_server($standby);
$database->stop('immediate', $standby);
ok(!$run->finish, 'reinit fails if the server ends during the clone');
unlike($output, qr/were undone/, 'and does not call the clone undone');
like($output, qr/again to finish/, 'but asks to be repeated');
kill 'CONT', $checkpointer;
ok(-e data($standby) . "/$table.9", 'an interrupted clone destroys nothing');

answers($standby, ['reinit'], 0, qr/is cloned/, 'another run finishes it');
ok(!-e data($standby) . "/$table.9", 'the data is replaced');
ok(-e data($standby) . '/notes',     'other files stay');
is(slurp_file(data($standby) . '/postgresql.conf'),
	$configuration, 'and so does the configuration');
is(rows_at($standby), 100, 'the standby has all rows');
$primary = $database->wait_until_healthy;

# --- The primary leaves first

# A failover and a rewind make most of the files that a node can have.
my $former = $primary;
my $from   = $database->log_size($former);
$database->let_diverge($former);
$database->rejoin($former);
$database->wait_for_log($former, qr/Rewinding its data took/, $from);

$former  = $database->wait_until_healthy;
$primary = $database->let_diverge($former);
($standby) = grep { $_ != $primary && $_ != $former } $database->ids;
$database->wait_for_standbys($primary);

$database->wait_for(
	sub { -e data($standby) . '/pg_wal/pgsql_tmp.pg_leader_spare' },
	'a spare WAL segment');

my $version = $database->status($primary)->{membership_version};
answers(
	$primary, ['leave'], 1,
	qr/ends automatic failover.*--yes/s,
	'leave asks before it ends failover');
answers($primary, [qw(leave --dry-run)], 0,
	qr/would end failover.*nothing was changed/s,
	'a dry run');
is_now($database->status($primary)->{membership_version},
	$version, 'changes nothing');

$database->node($primary)
  ->append_conf('postgresql.conf', "synchronous_standby_names = 'nobody'");
is( (   ctl_interrupted(
			'kill',             'unlink standby.signal',
			qw(leave --yes -D), data($primary)))[0],
	'killed',
	'leave is interrupted while the primary is down');
notice_server($primary);

# These two would be a majority of the former voters.
$database->start($former);
wait_for_replicas($standby, $former);
pass('no other node can be elected, not even one that was down');
answers(
	$standby, [ 'leave', '--timeout=0', at($primary) ],
	1,
	qr/no other primary was found/,
	'a standby does not leave without a primary');

answers(
	$primary, ['leave'], 0,
	qr/is a plain primary/,
	'another run finishes');
$database->ask($primary, 'INSERT INTO written VALUES (101)');
answers(
	$standby, [ 'leave', at($primary) ],
	0,
	qr/is a plain standby/,
	'a standby follows');

# --- The former primary looks like one after its crash

$database->stop('immediate', $former);
unlink data($former) . '/standby.signal';
answers(
	$former, [ 'leave', at($primary) ],
	1,
	qr/could not stream.*reinit/s,
	'a diverged node is told to clone');
answers($former, [ 'reinit', at($primary) ],
	0, qr/is cloned/, 'which works with a plain primary');
answers(
	$former, [ 'leave', at($primary) ],
	0,
	qr/is a plain standby/,
	'then it follows too');

foreach my $id ($database->ids)
{
	$database->wait_for(sub { rows_at($id) == 101 },
		"the last row on node $id");
	is( $database->value(
			$id,
			q{SELECT concat_ws('|', pg_is_in_recovery(), current_setting('shared_preload_libraries'),}
			  . q{ (SELECT count(*) FROM pg_file_settings WHERE name ~ 'pg_leader'), to_regclass('pg_leader_status'))}
		),
		($id == $primary ? 'f' : 't') . '||0',
		"node $id is a plain " . ($id == $primary ? 'primary' : 'standby'));
	is(unkept_files($id), '', 'without files of pg_leader');
}
answers($primary, ['leave'], 0, qr/nothing to do/, 'leave can be repeated');
answers($primary, [qw(leave --json)], 0, qr/"changed":false/,
	'... which is no change');
answers($standby, ['reinit'], 1, qr/is not a node/, 'reinit needs a node');
$database->stop_all('immediate');

# --- A fixed list, which "leave" has to upgrade to a stored membership

$database = PgLeader::Cluster->new(fixed_list => 1);
$database->start_database;
$database->reload($_) foreach $database->ids;
$primary = $database->wait_until_healthy;
answers(
	$primary, [qw(leave --yes)], 0,
	qr/is a plain primary/,
	'the primary of a fixed list leaves');
wait_for_replicas($database->standbys($primary));
pass('and no other node can be elected');

done_testing();
