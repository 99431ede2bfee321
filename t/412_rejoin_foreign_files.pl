# Files that are not the database's as obstacles to a rejoin.
#
# If this broke, a file that is not the database's would keep a node from rejoining, or
# would be destroyed by that, and nobody would be warned in time.
#
# A directory without permissions stands for another user's.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use POSIX qw(mkfifo);
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(wal_segment_mb => 1);
$database->start_database;

sub make_foreign
{
	my ($path) = @_;

	mkdir $path or die "could not create $path: $!";
	append_to_file("$path/file", 'foreign');
	chmod 0, $path;
	return;
}

sub remove_foreign
{
	my ($path) = @_;

	chmod 0700, $path;
	is(slurp_file("$path/file"), 'foreign', '... the foreign file is kept');
	system_or_bail('rm', '-r', $path);
	return;
}

# A reload makes the primary look at once.
sub check_note
{
	my ($id, $pattern, $about) = @_;

	$database->reload($id);
	$database->note_ok($id, $pattern, $about);
	return;
}

#
# Warnings
#

my $id   = $database->wait_until_healthy;
my $data = $database->node($id)->data_dir;

$database->ask_primary('CREATE ROLE rep REPLICATION LOGIN');
$database->ask($id, q{ALTER SYSTEM SET primary_conninfo = 'user=rep'});
check_note(
	$id,
	qr/instead of a rewind, as role "rep" may not execute pg_ls_dir/,
	'the primary warns of a missing privilege');
$database->ask_primary('ALTER ROLE rep NOLOGIN');
check_note(
	$id,
	qr/role "rep" cannot log in/,
	'... of a role that cannot log in');
$database->ask($id, 'ALTER SYSTEM RESET primary_conninfo');

mkfifo("$data/pipe", 0600) or die "could not create a pipe: $!";
check_note(
	$id,
	qr/instead of a rewind, as "pipe" is not a regular file/,
	'... of a special file');
unlink "$data/pipe";
check_note($id, qr/^$/, '... but only while it is there');

make_foreign("$data/pg_wal/lost+found");
check_note(
	$id,
	qr/instead of a rewind, as "pg_wal\/lost\+found" cannot be read/,
	'... and of a directory that only pg_rewind reads');
$database->wait_for_log($id, qr/WARNING: .* obstacle to a rejoin\n.*lost\+f/);

#
# That primary diverges.  Its successor has a file that neither program can read.
#

my $primary = $database->let_diverge($id);
my $blocker = $database->node($primary)->data_dir . '/old.conf';
append_to_file($blocker, '');
chmod 0, $blocker;
check_note(
	$primary,
	qr/no node could be cloned or rewound from it, as "old.conf" cannot be read/,
	'the next primary warns of a file that it cannot read');

make_foreign("$data/pg_snapshots/other");
append_to_file("$data/base/1/notes", 'foreign');
chmod 0, "$data/pg_serial";
append_to_file("$data/pg_twophase/notes", 'foreign');
chmod 0500, "$data/pg_twophase";
my $from = $database->log_size($id);
$database->start_without_waiting($id);
$database->wait_for_log($id, qr/starts with the data that it had/, $from);
$database->wait_for(
	sub {
		my $status = $database->try_status($id) // return;
		return ($status->{note} // '') =~ /will be retried: .*old\.conf/;
	},
	'its note to name the file');
unlink $blocker;
$database->wait_for_log($id, qr/can follow its leader again/, $from);
$database->log_ok(
	$id,
	qr/cannot be rewound\n.*lost\+found" is not part of the database/,
	'a node rejoins by a clone once that file is gone', $from);
remove_foreign("$data/pg_wal/lost+found");
remove_foreign("$data/pg_snapshots/other");
is(slurp_file("$data/base/1/notes"),
	'foreign', '... and so is one among the tables');
unlink "$data/base/1/notes";
my @left = glob "$data/pgsql_tmp.left.pg_serial.*";
is(scalar @left, 1, '... and a directory that cannot be read is renamed');
rmdir $left[0] or die "could not remove $left[0]: $!";
my ($read_only) = glob "$data/pgsql_tmp.left.pg_twophase.*";
is(slurp_file("$read_only/notes"),
	'foreign', '... as is one that cannot be written, with its files');
chmod 0700, $read_only;

#
# Only the source has a directory that pg_rewind cannot read.
#

$id      = $database->wait_until_healthy;
$primary = $database->let_diverge($id);
$blocker = $database->node($primary)->data_dir . '/pg_wal/lost+found';
make_foreign($blocker);
$from = $database->log_size($id);
$database->start_without_waiting($id);
$database->wait_for_log($id, qr/can follow its leader again/, $from);
$database->log_ok(
	$id,
	qr/cannot be rewound\n.*lost\+found.*by a base backup took/s,
	'a source that pg_rewind cannot read is cloned', $from);
unlike_now(
	$database->log_of($id, $from),
	qr/LOG:  (pg_rewind|postgres):/,
	'... and the old data is not touched before');
remove_foreign($blocker);

done_testing();
