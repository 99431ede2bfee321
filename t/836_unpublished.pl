# A recovered cluster acts only on its own hosts until it is published, and former nodes stay down beside it.
#
# If this broke, a drill or a discarded recovery could spoil the archive of production, take changes
# from its subscriptions, or move its address; or the archive would lack what a new cluster wrote first.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Hosts;
use PgLeader::Remedies;
use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

my $site    = PgLeader::Runbook->new('plain', hosts => 4);
my $archive = '/mnt/archive';
my $recover = 'pg_leaderctl recover --yes --address=$(hostname)';
my $join    = 'ssh db1 cat $PGDATA.pg_leader/cluster.join | '
  . 'pg_leaderctl setup --secret-file=- --address=$(hostname)';

sub attempt
{
	my ($status, $output) = $site->finish($site->start(@_));

	note $output;
	return ($status >> 8) . " $output";
}

sub restore
{
	my ($id, $backup) = @_;

	$site->replace_hosts($id);
	$site->run([$id], <<"END");
cp -aT /mnt/$backup "\$PGDATA"
touch "\$PGDATA/recovery.signal"
END
	return;
}

# The arguments by which "check" reaches a host's server.
sub reach
{
	my ($id) = @_;
	my $link = "/mnt/socket$id";

	symlink $site->path($id, '/run/postgresql'), $link;
	return [ '-h', $link, qw(-p 5432 -U postgres -d postgres) ];
}

sub traces
{
	return join ' ', map { s{.*/}{}r } glob '/mnt/trace/*';
}

# The timelines of a recovered cluster are a hundred higher.
sub new_files
{
	return grep { m{/([0-9A-F]{8})[^/]*$} && hex $1 > 10 } glob "$archive/*";
}

$site->create_archive;
mkdir '/mnt/trace' or die "could not create a directory: $!";
$site->create_database(3);
$site->run([0], <<"END");
configure archive_mode on
configure archive_command 'test ! -f $archive/%f && cp %p $archive/%f'
configure restore_command 'cp $archive/%f %p'
configure pg_leader.on_leader_change 'touch /mnt/trace/hook.\$(hostname)'
pg_leaderctl setup --nodes=db0
psql -c "CREATE SUBSCRIPTION feed CONNECTION 'host=/nonexistent' PUBLICATION feed WITH (connect = false)"
pg_basebackup --no-sync --checkpoint=fast -D /mnt/first
END
$site->members(0);
$site->archive_rows;
$site->wait_for(sub { traces() }, 'the hook to run');

# --- A drill with a failover, whose nodes have settings of their own

restore(1, 'first');
append_to_file($site->path(1, '$PGDATA/postgresql.auto.conf'), <<'END');
archive_cleanup_command = 'touch /mnt/trace/cleanup'
recovery_end_command = 'touch /mnt/trace/end'
END
like(
	attempt(1, $recover),
	qr/^0 .*is the primary.*pg_leaderctl publish/s,
	'a backup is recovered beside its cluster');
$site->members(1);
$site->primary;
$site->run([2],
		"$join --set=archive_command= --set=archive_library=basic_archive "
	  . "--set=basic_archive.archive_directory=$archive "
	  . "--set=recovery_end_command='touch /mnt/trace/end'");
$site->run([3], "$join --role=witness");
$site->members(1, 2);
$site->settle;
$site->value(1, $_)
  foreach 'CREATE TABLE drilled AS SELECT 1', 'SELECT pg_switch_wal()',
  'CHECKPOINT';
$site->run([1], 'pg_leaderctl switchover db2');
is($site->settle, 2, 'the primary of the drill changes');
$site->value(2, $_)
  foreach 'INSERT INTO drilled VALUES (2)', 'SELECT pg_switch_wal()',
  'CHECKPOINT', 'ALTER SUBSCRIPTION feed ENABLE';
$site->wait_for(sub { $site->log_of($_) =~ /archiving is not configured/ },
	"the archiver of db$_ to look")
  foreach 1, 2;
$site->wait_for(sub { $site->log_of(2) =~ /publisher: .*not published/ },
	'the subscription to be barred');
like(
	$site->value(2, 'DROP SUBSCRIPTION feed'),
	qr/not published/,
	"the publisher's slot cannot be dropped");
is(join(' ', new_files()), '',         'the drill has archived nothing');
is(traces(),               'hook.db0', '... and has run no other command');
like(
	attempt(2, 'pg_leaderctl publish --yes'),
	qr/^1 .*db0:5432 of the former cluster is still running/s,
	'it cannot be published beside the original');

# --- It takes the original's place, while the witness is down

$site->run([ 0, 3 ], 'server stop');
remedy_ok(
	'unpublished', reach(2),
	qr/on the primary/,
	sub { $site->run([2], $_[0]) });
$site->run([3], 'server start');
$site->wait_for(sub { -e "/mnt/trace/hook.db$_" }, "the hook of db$_")
  foreach 1 .. 3;
pass('all nodes run the hook, without a change of the leader');
$site->wait_for(sub { $site->log_of(2) =~ m{publisher: .*/nonexistent} },
	'the subscription to connect');
$site->wait_for_value(2,
	q{SELECT count(*) FROM pg_ls_archive_statusdir() WHERE name ~ 'ready'},
	0);
$site->run([2], 'pg_basebackup --no-sync --checkpoint=fast -D /mnt/second');

# The other node has learned of it too.
$site->run([2], 'pg_leaderctl switchover db1');
is($site->settle, 1, 'the primary changes again');
$site->value(1, 'INSERT INTO drilled VALUES (3)');
my $segment = $site->value(1, 'SELECT pg_walfile_name(pg_switch_wal() - 1)');
$site->wait_for(sub { -e "$archive/$segment" }, "$segment to be archived");
restore(0, 'first');
$site->run([0], $recover);
is($site->value(0, 'SELECT count(*) FROM drilled'),
	3, 'the archive has all that was written before the publication');
$site->run([0], 'server stop');

# --- A rebuilt host is recovered, and shares no secret with the former nodes

$site->run([$_], 'server stop') foreach 3, 2, 1;
restore(1, 'second');
my ($guard) = $site->run([1], $recover) =~
  /second primary: (?=.*db2:5432).*db3:5432\n.*\n *(touch \S+)/;
ok($guard, 'the former hosts are named, with a command');
$site->members(1);
$site->primary;
like(
	attempt(2, 'pg_leaderctl setup'),
	qr/^1 .*db1:5432 refuses the password.*not started/s,
	'setup does not start a former node');
$site->run([2], "cd \$PGDATA && $guard");
attempt(2, 'server start');
ok(!-e $site->path(2, '$PGDATA/postmaster.pid'),
	'nothing does after that command');
$site->run([2], "rm \$PGDATA/recovery.signal\nserver start");
remedy_ok(
	'former_cluster_sends',
	reach(1),
	qr/Stop the server on 10\.9\.0\.12/,
	sub {
		$site->run([2],
			'ssh db1 cat $PGDATA.pg_leader/cluster.join | '
			  . ($_[0] =~ s/FILE/-/r));
	});

done_testing();
