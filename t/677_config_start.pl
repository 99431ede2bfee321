# A server whose start with new shared values fails returns to its earlier values.
#
# Such a start is good only if the node takes part in the cluster again.  All hosts restart at once,
# and no administrator helps them.  troublemaker.c spoils their starts.

use strict;
use warnings;

use File::Basename;
use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Build;
use PgLeader::Cluster;
use PgLeader::Configuration;
use PgLeader::Files;
use PostgreSQL::Test::Utils;
use Test::More;

BEGIN { allow_mounts() }

my $folder  = dirname(PgLeader::Build::module('troublemaker'));
my $cluster = PgLeader::Cluster->new;
$cluster->start_database;
my $own_value = $cluster->value(0, 'SHOW max_worker_processes');

# The host gets another library, which no trial has seen.
sub make_trouble
{
	my ($id, %settings) = @_;

	append_to_file(
		$cluster->node($id)->data_dir . '/postgresql.auto.conf',
		join '',
		"dynamic_library_path = '\$libdir:$folder'\n",
		"shared_preload_libraries = 'troublemaker,pg_leader'\n",
		map { "trouble.$_ = $settings{$_}\n" } sort keys %settings);
	return;
}

sub has_returned_ok
{
	my ($id, $value, $cause, $name) = @_;

	$cluster->wait_for_log($id, $cause, 0);
	$cluster->wait_for_sql($id,
		"SELECT current_setting('max_worker_processes') = '$value'");
	$cluster->note_ok($id, qr/did not start with it/, $name);
	return;
}

sub started_with
{
	my ($id) = @_;
	my $path = $cluster->state_directory($id) . '/config.started';

	return -e $path ? slurp_file($path) : '';
}

typed_ok(
	$cluster, 0, [qw(config set max_worker_processes=7)],
	0,
	qr/pending restart/,
	'the slots suffice for pg_leader alone');
$cluster->stop_all('immediate');
make_trouble($_, starve_at => 7) foreach 0, 1;
$cluster->start(2);
$cluster->wait_for_state(2, 'awaiting leader');
my $starts = $cluster->starts(2);
kill 'KILL',
  $cluster->value(2,
	q{SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'})
  // die 'there is no startup process';
$cluster->wait_for_restart(2, $starts);
$cluster->wait_for_state(2, 'awaiting leader');
$cluster->value_is(2, 'SHOW max_worker_processes',
	7, 'one killed process is not blamed on the new value');
$cluster->start(0, 1);
is(started_with($_), '', "the start of node $_ is not good yet")
  foreach $cluster->ids;
has_returned_ok(
	$_, $own_value,
	qr/workers of pg_leader do not run/,
	"node $_, whose ticker did not start, returns to the earlier value"
) foreach 0, 1;
$cluster->wait_for(sub { started_with(2) =~ /'7'/ }, 'a good start');
is_deeply_now(
	[
		$cluster->value(2, 'SHOW max_worker_processes'),
		$cluster->starts(2) - $starts
	],
	[ 7, 1 ],
	'a node that has only waited for the others keeps the new value');
$cluster->commit_row;

make_trouble($_, workers => 2) foreach 0, 1;
typed_ok(
	$cluster,
	0,
	[qw(config set max_worker_processes=8)],
	1,
	qr/other libraries need at least 9.*nothing was changed/s,
	'the trial counts the workers of other libraries');
typed_ok(
	$cluster, 0, [qw(config set max_worker_processes=9)],
	0,
	qr/pending restart/,
	'and accepts the number that it has named');

$cluster->stop_all('immediate');
make_trouble(0, crash_at  => 9);
make_trouble(1, fail_to   => 9);
make_trouble(2, refuse_at => 9);
$cluster->start_without_waiting($_) foreach $cluster->ids;
has_returned_ok(
	0, $own_value,
	qr/troublemaker.* exit code 2/,
	'a server that keeps crashing returns');
has_returned_ok(
	1, $own_value,
	qr/FATAL: .*troublemaker ends the start/,
	'so does one whose postmaster exits');
has_returned_ok(
	2, 7,
	qr/admits no session/,
	'and one that refuses all logins');
$cluster->commit_row;

# The start itself counts the workers of other libraries too.
$cluster->stop('fast', 2);
make_trouble(2, workers => 3);
$cluster->start(2);
$cluster->value_is(
	2,  'SHOW max_worker_processes',
	18, 'a node makes room for all workers');
$cluster->note_ok(
	2,
	qr/other libraries need at least 10/,
	'... and reports that');

# The earlier values are no better.
$cluster->stop('fast', 1);
make_trouble(1, fail_to => $own_value);
$cluster->try_start(1);
like(slurp_file($cluster->node(1)->data_dir . '/pg_leader.shared.conf'),
	qr/'9'/, 'values that are not the cause are put back');

# Likewise if it is the recovery that fails, here at a file that PostgreSQL takes for a tablespace.
my $data = $cluster->node(1)->data_dir;
make_trouble(1, fail_to => 0);
append_to_file("$data/pg_tblspc/notes", '');
my $offset = -s $cluster->node(1)->logfile;
my ($said) = run_command(
	[ 'pg_ctl', 'start', '-D', $data, '-l', $cluster->node(1)->logfile ]);
like(
	$said,
	qr/stopped waiting|server shut down/,
	'a server whose recovery fails does not start');
$cluster->wait_for_log(1, qr/tries earlier values.*Not a directory/s,
	$offset);
eventually
{
	like(slurp_file("$data/pg_leader.shared.conf"),
		qr/'9'/, '... and keeps the shared values');
};
$cluster->wait_for(sub { !-e "$data/postmaster.pid" }, 'the server to end');

# While a disk is full, no earlier values are tried, since there might be room again just then.
my $disk = PostgreSQL::Test::Utils::tempdir();
system_or_bail(qw(mount -t tmpfs -o size=1m none), $disk);
system "cat /dev/zero >'$disk/filler' 2>/dev/null";
symlink $disk, "$data/pg_tblspc/99999" or die "could not create a link: $!";
$offset = -s $cluster->node(1)->logfile;
run_log([ 'pg_ctl', 'start', '-D', $data, '-l', $cluster->node(1)->logfile ]);
$cluster->log_ok(
	1,
	qr/keeps its values .* a disk is full/,
	'a full disk explains a failed start', $offset);
$cluster->wait_for(sub { !-e "$data/postmaster.pid" }, 'the server to end');
unlike_now(
	$cluster->log_of(1, $offset),
	qr/tries earlier values/,
	'... so no earlier values are tried');

# It does not explain a failure before recovery.  Nor does it keep the shared values from being put back.
make_trouble(1, fail_to => 9);
$offset = -s $cluster->node(1)->logfile;
run_log([ 'pg_ctl', 'start', '-D', $data, '-l', $cluster->node(1)->logfile ]);
$cluster->log_ok(
	1,
	qr/tries earlier values.*Not a directory/s,
	'a bad value is undone although a disk is full', $offset);
eventually
{
	like(slurp_file("$data/pg_leader.shared.conf"),
		qr/'9'/, '... and put back if that does not help');
};
$cluster->wait_for(sub { !-e "$data/postmaster.pid" }, 'the server to end');
system_or_bail('umount', $disk);

done_testing();
