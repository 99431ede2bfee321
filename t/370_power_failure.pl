# A power failure during a start, a restart in place or a clone.
#
# If this broke, a node whose power failed at the wrong moment would not start again
# until somebody repaired its files.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Build;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(roles => [qw(voter replica)]);
my ($primary, $standby) = $database->ids;
$database->start_database;
$database->wait_for_roles;
my $data   = $database->node($standby)->data_dir;
my $folder = PostgreSQL::Test::Utils::tempdir();
# file_trace.c records what a server does to files.
my $library = PgLeader::Build::module('file_trace');
my $tables  = 0;

sub starts_and_follows
{
	my ($about) = @_;
	{
		local @ENV{qw(LD_PRELOAD FILE_TRACE)} = ($library, $folder);
		ok($database->try_start($standby), "a node starts $about")
		  or die $database->log_of($standby);
	}
	follows();
	return;
}

sub follows
{
	$tables++;
	$database->ask($primary, "CREATE TABLE t$tables ()");
	$database->wait_for_sql($standby,
		"SELECT to_regclass('t$tables') IS NOT NULL");
	return;
}

sub postmaster
{
	return (slurp_file("$data/postmaster.pid") =~ /\A(\d+)/)[0];
}

sub restart_in_place
{
	my $query = 'SELECT pid FROM pg_stat_wal_receiver';

	$database->wait_for_sql($standby, "SELECT EXISTS ($query)");
	kill 'KILL', $database->value($standby, $query);
	return;
}

#
# Recovery has removed half of a temporary slot
#
PgLeader::Process::poll(sub { -e "$data/pg_replslot/pg_leader/state" })
  or die "waited in vain for the slot that keeps WAL";
$database->ask($standby,
	"SELECT pg_create_physical_replication_slot('kept')");
$database->power_off($standby);
unlink "$data/pg_replslot/pg_leader/state" or die "could not unlink: $!";
starts_and_follows('with half of a slot');
is( $database->value(
		$standby,
		"SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'kept'"),
	1,
	'... and keeps a whole one');

#
# A restart in place has created a lock file, and has yet to write it
#
my $node       = $database->node($standby);
my @lock_files = (
	"$data/postmaster.pid", $node->host . '/.s.PGSQL.' . $node->port . '.lock'
);

# Runs what the drop-in for systemd runs before a start.  Returns the lock files that are left.
sub clean_up
{
	run_command([ 'pg_leaderctl', '--remove-empty-lock-files', $data ]);
	return join ' ', grep { -e } @lock_files;
}

foreach my $path (@lock_files)
{
	my $postmaster = postmaster();
	my ($file) = $path =~ m{([^/]+)$};

	symlink "/$file", "$folder/cut" or die "could not create a link: $!";
	restart_in_place();
	PgLeader::Process::poll(sub { !kill 0, $postmaster })
	  or die "waited in vain for the cut";
	ok(-z $path, "a restart in place ends before it writes $file");
	my ($other) = grep { $_ ne $path } @lock_files;
	ok( PgLeader::Process::poll(sub { clean_up() eq $other }),
		'... which is removed, unlike the lock file that has content');
	starts_and_follows('after that');
}

# A postmaster that is stopped with empty files is like one that has yet to write them.
my $stopped = postmaster();
kill 'STOP', $stopped;
my %content = map { $_ => slurp_file($_) } @lock_files;
truncate $_, 0 or die "could not truncate $_: $!" foreach @lock_files;
is(clean_up(), "@lock_files", 'the empty files of a server that exists stay');
append_to_file($_, $content{$_}) foreach @lock_files;
kill 'CONT', $stopped;

$database->power_off($standby);
unlink @lock_files;
append_to_file($_, "\0" x 64) foreach @lock_files;
ok(PgLeader::Process::poll(sub { clean_up() eq '' }),
	'files of zeros count as empty');
starts_and_follows('after that');

#
# A clone, with pg_wal elsewhere.  Whatever the plan records is on disk before.
#
$database->stop('immediate', $standby);
system_or_bail('mv', "$data/pg_wal", $folder);
symlink "$folder/pg_wal", "$data/pg_wal" or die "could not create a link: $!";
starts_and_follows('with pg_wal elsewhere');
append_to_file("$folder/trace", '');
my ($status, undef, $errors) = do
{
	local @ENV{qw(LD_PRELOAD FILE_TRACE)} = ($library, $folder);
	ctl('-D', $data, 'reinit');
};
is($status, 0, 'it is cloned') or diag $errors;
follows();

my (%unsynced, @at_risk);
my $steps = 0;
foreach (split /\n/, slurp_file("$folder/trace"))
{
	my ($event, $directory, $path) = split / /, $_, 3;

	if ($path eq 'pg_leader.rejoin.tmp')
	{
		# Before the first step, the server still ran.
		push @at_risk, sort values %unsynced if $steps++ > 0;
		%unsynced = ();
	}
	elsif ($event ne 'change')
	{
		delete $unsynced{$directory};
	}
	elsif ($path ne 'pg_leader.rejoin')
	{
		$unsynced{$directory} = $path;
	}
}
cmp_ok($steps, '>=', 4, 'the plan has recorded its steps');
is("@at_risk", '',
	'... each after the directories that it changed were synced');

done_testing();
