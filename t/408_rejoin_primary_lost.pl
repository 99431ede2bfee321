# The loss of the primary during a rejoin.
#
# If this broke, two healthy nodes would wait for a dead primary because one of them was
# being rewound or cloned when it died, or would elect one whose data is not consistent.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Hosts;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	wal_segment_mb => 1,
	conf           => <<'END');
listen_addresses = '*'
autovacuum = off
wal_keep_size = 8MB
min_wal_size = 2MB
END
chomp(my $programs = `pg_config --bindir`);
my $hosts  = PgLeader::Hosts->new($database);
my $folder = PostgreSQL::Test::Utils::tempdir();

# The real programs; but after NAME.hold, one that has done its work waits for the exit
# status that the test gives it.
system_or_bail('mkfifo', "$folder/status");
foreach my $tool (qw(pg_rewind pg_basebackup))
{
	system_or_bail('cp', "$programs/$tool", "$folder/$tool");
	append_to_file("$folder/$tool.sh", <<"END");
#!/bin/sh
'$folder/$tool' "\$@" || exit
[ "\$1" != -V ] && rm '$folder/$tool.hold' 2>/dev/null || exit 0
read status <'$folder/status'
exit \$status
END
	chmod 0755, "$folder/$tool.sh";
	$hosts->mount($_, "$folder/$tool.sh", "$programs/$tool")
	  foreach $database->ids;
}
$hosts->introduce($database);
$database->start_database;

my $rows = 0;

sub commit_row
{
	$database->ask_primary('INSERT INTO written VALUES (' . -++$rows . ')');
	return;
}

# Starts a node, and kills the primary at the end of the node's program, which then ends
# with that status.  Returns the node's log up to the time when the two that are left have
# committed a row.  Then the cluster becomes whole again.
sub lose_primary
{
	my ($id, $tool, $status, $about) = @_;
	my $from = $database->log_size($id);

	append_to_file("$folder/$tool.hold", '');
	$database->start_without_waiting($id);
	$database->wait_for(sub { !-e "$folder/$tool.hold" }, "$tool to be done");
	my $lost = $database->wait_for_primary;
	$database->power_off($lost);
	append_to_file("$folder/status", "$status\n");

	commit_row();
	$database->wait_for_standbys($database->wait_for_primary);
	is($database->value($_, 'SELECT count(*) FROM written WHERE id < 0'),
		$rows, "$about: node $_ has all acknowledged rows")
	  foreach $database->running;
	my $log = $database->log_of($id, $from);
	$database->rejoin($lost);
	return $log;
}

#
# pg_rewind has overwritten the old data.
#

my $id = $database->wait_until_healthy;
$database->let_diverge($id);
commit_row();
like(
	lose_primary($id, 'pg_rewind', 1, 'during a rewind'),
	qr/takes a base backup of node \d\n.*No primary answers/,
	'... after a copy of the standby');

#
# pg_rewind has succeeded, but the data is consistent only after a record that the
# primary has not even flushed.
#

$id = $database->wait_until_healthy;
my $primary = $database->let_diverge($id);
commit_row();
$database->ask($primary, 'CHECKPOINT');
PgLeader::Process::suspend($database->wal_writer($primary));
$database->ask($primary, q{SELECT pg_logical_emit_message(false, '', 'x')});
unlike(
	lose_primary($id, 'pg_rewind', 0, 'after a rewind'),
	qr/PANIC|WAL ends before/,
	'... and recovery was not led astray');

#
# The old data of a clone is still there.
#

$id = ($database->wait_until_healthy + 1) % 3;
$database->stop('fast', $id);
commit_row();
$database->remove_wal;
like(
	lose_primary($id, 'pg_basebackup', 1, 'during a clone'),
	qr/starts with the data that it had\n.*No primary answers/,
	'... as the node has voted with its old data');

done_testing();
