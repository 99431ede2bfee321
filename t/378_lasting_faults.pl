# Faults that wait for an operator, each held for RETRIES of the cluster's attempts to end it.
#
# If this broke, an outage would fill the disks while nobody is there, or the manual's remedy
# would not end it.

use strict;
use warnings;
use feature 'state';

use File::Find qw(find);
use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use List::Util qw(sum);
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Files;
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(time);

BEGIN { allow_mounts() }

# A leader reconsiders its promotion at this interval, and all else is retried more often.
use constant RETRY_S => 2;
local $ENV{PG_LEADER_TEST_PROMOTION_TIMEOUT} = RETRY_S;

# A server may still create its next WAL segment, of 1 MB, and small files change their sizes.
use constant SLACK_BYTES => 1280 * 1024;

# This makes less than 10 MB a day at the real interval of a minute.
use constant LOG_BYTES_PER_RETRY => 6000;

my $retries  = $ENV{RETRIES} // 2;
my $archive  = PostgreSQL::Test::Utils::tempdir();
my $database = PgLeader::Cluster->new(
	wal_segment_mb => 1,
	settings       => { stall_timeout => '3s' },
	conf           => <<"END");
max_wal_size = 8MB
min_wal_size = 2MB
wal_keep_size = 0
log_statement = none
archive_mode = on
archive_command = 'test ! -e $archive/broken && cp %p $archive/%f'
END
my @disks = map { PostgreSQL::Test::Utils::tempdir() } $database->ids;

foreach my $id ($database->ids)
{
	my $base = $database->node($id)->basedir;

	system_or_bail('mount', '-t', 'tmpfs', '-o', 'size=200m', 'none',
		$disks[$id]);
	system_or_bail('mv', $base, "$disks[$id]/node");
	symlink "$disks[$id]/node", $base
	  or die "could not make a link \"$base\": $!";
}
my $primary = $database->start_database;
my %from;

sub count_in_logs
{
	my ($pattern) = @_;

	return sum map { $database->count_in_log($_, $pattern, $from{$_}) }
	  $database->ids;
}

sub size_of
{
	my ($directory) = @_;
	my $bytes = 0;

	local $SIG{__WARN__} = sub { };    # for files that vanish

	# A standby writes its one spare segment up to a minute after it has begun to stream.
	my $add = sub { $bytes += -s $_ || 0 unless /pg_leader_spare/ };
	find({ no_chdir => 1, wanted => $add }, $directory);
	return $bytes;
}

sub is_alive
{
	my ($id) = @_;
	return -e $database->node($id)->data_dir . '/postmaster.pid';
}

# Returns whether a running primary has segments that it can archive.
sub is_archiving
{
	return !-e "$archive/broken" && grep {
		my $session = $database->open_session($_);
		my $rows    = $session->query(
			q{SELECT 1 FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready' AND NOT pg_is_in_recovery()}
		);
		$rows && @$rows;
	} grep { is_alive($_) } $database->ids;
}

sub pass_retries
{
	my ($count) = @_;

	foreach (1 .. $count)
	{
		my $began = time;
		$database->wait_for(sub { time - $began > RETRY_S }, 'a retry');
	}
	return;
}

# Waits for so many promotions, and then until the leader has given up hope of a quick quorum.
# Returns that leader.
sub wait_until_stranded
{
	my ($promotions) = @_;

	$database->wait_for(
		sub { count_in_logs(qr/selected new timeline/) >= $promotions },
		"$promotions promotions");
	return ${
		$database->wait_for(
			sub {
				my ($id) = grep {
					$database->log_of($_, $from{$_}) =~
					  /accepts no writes until enough standbys(?!.*(?:stepped down|restarting this server))/s
				} $database->ids;
				return defined $id ? \$id : undef;
			},
			'a leader to stay')
	};
}

# Sets the method by which the nodes log in at these nodes.
sub set_method
{
	my ($method, @ids) = @_;

	foreach my $id (@ids)
	{
		my $path  = $database->node($id)->data_dir . '/pg_hba.conf';
		my $rules = slurp_file($path) =~ s/^.* # lasting\n//mr;

		unlink $path;
		append_to_file($path,
			"host replication,postgres pgleader all $method # lasting\n$rules"
		);
		$database->reload($id);
	}
	return;
}

sub reads
{
	my ($id) = @_;
	my $session = $database->open_session($id);

	return defined $session->query('SELECT count(*) FROM written');
}

# "begin" returns when the cluster has done what it does at once.  "retry" waits for so many
# retries.  "in_doubt" is for a node that cannot show its data.
sub hold
{
	my ($name, %fault) = @_;

	$primary = $database->wait_until_healthy;
	%from    = map { $_ => $database->log_size($_) } $database->ids;
	$fault{begin}->();
	$database->wait_for(sub { !is_archiving() }, 'the archive to catch up');

	my @alive      = grep { is_alive($_) } $database->ids;
	my %sizes      = map  { $_ => size_of($_) } @disks, $archive;
	my $promotions = count_in_logs(qr/selected new timeline/);
	my %logged     = map { $_ => $database->log_size($_) } @alive;

	($fault{retry} // \&pass_retries)->($retries);
	is_deeply([ grep { size_of($_) > $sizes{$_} + SLACK_BYTES } keys %sizes ],
		[], "$name: no directory grows");
	is_now(count_in_logs(qr/selected new timeline/),
		$promotions, '... no timeline begins');
	is_deeply([ grep { is_alive($_) } $database->ids ],
		\@alive, '... no node dies');
	%logged = map { $_ => $database->log_size($_) - $logged{$_} } @alive;
	note 'bytes logged: ', join ', ', @logged{@alive};
	is_deeply(
		[
			grep { $logged{$_} > ($retries + 2) * LOG_BYTES_PER_RETRY }
			  @alive
		],
		[],
		'... the logs grow slowly');
	eventually
	{
		is_deeply(
			[ grep { !reads($_) } @alive ],
			$fault{in_doubt} // [],
			'... the nodes serve reads');
	};

	$fault{remedy}->();
	$database->wait_for(
		sub {
			$database->open_session($database->wait_for_primary)
			  ->query('INSERT INTO written VALUES (0)');
		},
		'a commit');
	$database->wait_until_healthy;

	my $clones = count_in_logs(qr/takes a base backup of/);
	$clones = 0 if $fault{may_lose_one} && $clones == 1;
	is_now(
		$clones,
		$fault{clones} // 0,
		'... and the remedy ends it without a needless clone');
	return;
}

# Waits until all nodes have recorded that all commits are on a majority.
sub let_commits_be_known
{
	$database->wait_for_standbys($primary);
	$database->wait_for_heartbeats($_, 5) foreach $database->ids;
	return;
}

my $leader;

hold(
	'a wrong password',
	begin => sub {
		set_method('scram-sha-256', $database->ids);
		$database->ask($primary,
			q{SELECT lo_create(42); ALTER ROLE pgleader PASSWORD 'other'});
		let_commits_be_known();
		$database->restart($primary);
		$leader = wait_until_stranded(2);

		my $session = $database->open_session($leader);
		is($session->query('SHOW transaction_read_only')->[0][0],
			'on', 'clients that write pass over a leader without standbys');
		foreach my $write (
			'VACUUM written',
			'INSERT INTO written VALUES (0)',
			'SELECT lo_creat(-1)')
		{
			$session->query("SET default_transaction_read_only = off");
			$session->query($write);
			is($session->sqlstate, '25006', "... which refuses $write");
		}
		ok($session->query($_), "... and answers $_")
		  foreach 'SELECT count(*) FROM written', 'SELECT lo_get(42)',
		  'BEGIN; DECLARE c CURSOR FOR TABLE written; FETCH c; END';
	},
	remedy => sub {
		$leader = wait_until_stranded(2);
		ctl_answers(
			[ 'repair-login', '-D', $database->node($leader)->data_dir ],
			0, qr//, 'repair-login');
	});

# The former primary is elected again, as the second standby is down.
my @in_doubt;
hold(
	'a commit that no standby has',
	in_doubt => \@in_doubt,
	begin    => sub {
		my ($other, $down) = $database->standbys($primary);

		@in_doubt = ($primary);
		set_method('reject', $database->ids);
		$database->stop('immediate', $down);
		$database->ask($primary,
			'SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_replication'
		);
		my $client = IPC::Run::start(
			[
				'psql',                                         '-d',
				$database->node($primary)->connstr('postgres'), '-c',
				'INSERT INTO written VALUES (0)'
			],
			'<',
			\undef,
			'>&',
			\my $output);
		$database->wait_for_sql($primary,
			q{SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'SyncRep'}
		);
		$database->stop('immediate', $primary);
		$client->finish;
		$database->start($primary);
		wait_until_stranded(1);
		like(
			($database->error($primary, 'TABLE written'))[0],
			qr/cannot read data because too few standbys follow/,
			'a leader does not show what a failover might lose');
	},
	remedy => sub {
		set_method('scram-sha-256', $database->running);
		$database->start_all;
		set_method('scram-sha-256', $database->ids);
	});

# The third node is never elected, as it lacks the others' timelines.
hold(
	'two nodes that refuse all standbys',
	begin => sub {
		let_commits_be_known();
		set_method('reject', $database->standbys($primary));
		$database->set($primary, priority => 0);
		$database->stop('fast', $primary);
		$database->start($primary);
		wait_until_stranded(2);
	},
	remedy => sub {
		set_method('scram-sha-256', $database->ids);
		$database->reload($primary, priority => 100);
	});

hold(
	'no majority',
	begin => sub {
		$database->stop('immediate', $database->standbys($primary));
		$database->wait_for_note($primary, qr/does not hold the lease/);
	},
	remedy => sub { $database->start_all });

hold(
	'a paused cluster without its primary',
	begin => sub {
		$database->ask($primary,
			'SELECT pg_leader_alter_cluster(paused => true)');
		$database->wait_for_sql($_, 'SELECT paused FROM pg_leader_status')
		  foreach $database->ids;
		$database->stop('fast', $primary);
	},
	remedy => sub {
		$database->start_all;
		$database->ask($database->wait_for_primary,
			'SELECT pg_leader_alter_cluster(paused => false)');
	});

hold(
	'a failing archive',
	begin => sub {
		append_to_file("$archive/broken", '');
		$database->commit_row;
		$database->ask($primary, 'SELECT pg_switch_wal()');
		$primary = $database->hand_over($primary);
		$database->wait_until_healthy;
		$database->ask($primary, 'CHECKPOINT');
		$database->wait_for_log($primary, qr/archive command failed/,
			$from{$primary});
	},
	remedy => sub { unlink "$archive/broken" });

# Without its plan, the node does not pause before the next attempt.
my ($behind, $unreadable);
my $fails = sub {
	my ($size) = @_;

	$database->wait_for_log($behind, qr/starts with the data that it had/,
		$size);
	$database->wait_for_note($behind, qr/"unreadable" cannot be read/);
};
my $retry = sub {
	my $size = $database->log_size($behind);

	unlink $database->node($behind)->data_dir . '/pg_leader.rejoin';
	return $size;
};
hold(
	'a clone that cannot be made',
	clones => 1,
	begin  => sub {
		($behind) = $database->standbys($primary);
		$database->stop('fast', $behind);
		$database->remove_wal;
		$unreadable = $database->node($primary)->data_dir . '/unreadable';
		append_to_file($unreadable, '');
		chmod 0, $unreadable;
		$database->start($behind);
		$fails->($from{$behind});
	},
	retry  => sub { $fails->($retry->()) foreach 1 .. ($_[0] + 1) / 2 },
	remedy => sub {
		unlink $unreadable;
		$database->reload($_, member_wal_keep_size => '1GB')
		  foreach $database->running;
		$retry->();
	});

my %capacity;

sub resize
{
	my ($id, $bytes) = @_;

	$capacity{$id} = $bytes;
	system_or_bail('mount', '-o', "remount,size=$bytes", $disks[$id]);
	return;
}

# PostgreSQL ends a standby that has no room for replay.  One that lacks room for the next segment
# would wait, and end at any later time, so it gets that room.
sub has_ended
{
	my ($id) = @_;
	state %given;

	return 1 unless is_alive($id);
	my $failures =
	  $database->count_in_log($id, qr/xlogtemp\S* No space left/, $from{$id});
	resize($id, $capacity{$id} + 2**20)
	  if $failures > ($given{$id} // 0);
	$given{$id} = $failures;
	return 0;
}

# The primary has more room, and stays.  One standby may get segments further than the other.  The primary then
# keeps only the WAL that a majority lacks, so the other may need a clone, but no commit waits for that.
my $loader;
hold(
	'disks that rows have filled',
	may_lose_one => 1,
	begin        => sub {
		$database->reload($primary, stall_timeout => 0);
		$database->ask($primary, 'CREATE TABLE bulk (filler text)');
		$database->wait_for_standbys($primary);
		resize($_, size_of($disks[$_]) + ($_ == $primary ? 70 : 6) * 2**20)
		  foreach $database->ids;
		$loader = IPC::Run::start(
			[
				'psql',
				'-d',
				$database->node($primary)->connstr('postgres'),
				'-c',
				q{INSERT INTO bulk SELECT repeat('x', 1000) FROM generate_series(1, 24000)}
			],
			'<',
			\undef,
			'>&',
			\my $output);
		$database->wait_for(
			sub {
				!grep { !has_ended($_) } $database->standbys($primary);
			},
			'the standbys to run out of room');
		$database->wait_for_sql($primary,
				q{SELECT count(*) = 0 FROM pg_stat_activity}
			  . q{ WHERE query LIKE 'INSERT INTO bulk%' AND wait_event IS DISTINCT FROM 'SyncRep'}
		);
		$database->open_session($primary, 'CHECKPOINT');
	},
	remedy => sub {
		resize($_, 200 * 2**20) foreach $database->ids;
		$database->revive($_)   foreach $database->ids;
		$loader->finish;
	});

done_testing();
