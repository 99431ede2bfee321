# Forms of archive_command: one that refuses duplicates, and one that takes only %f.
#
# If this broke, one crash would make all nodes keep WAL for ever with the command of
# PostgreSQL's manual, or held segments would never reach the archive, or reach it empty.

use strict;
use warnings;

use File::Copy;
use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Check;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

# The archive is away while its directory has another name.
my $folder  = PostgreSQL::Test::Utils::tempdir();
my $archive = "$folder/archive";
mkdir $archive or die "could not create $archive: $!";

my $database = PgLeader::Cluster->new(wal_segment_mb => 1, conf => <<"END");
archive_mode = on
archive_command = 'test ! -f $archive/%f && cp %p $archive/%f'
wal_keep_size = 3MB
max_slot_wal_keep_size = 3MB
autovacuum = off
END
my $primary = $database->start_database;
my @all     = (
	'-d', 'postgres',
	'-h', join(',', map { $database->node($_)->host } $database->ids),
	'-p', join(',', map { $database->node($_)->port } $database->ids));

sub in_wal { return $database->node($_[0])->data_dir . "/pg_wal/$_[1]" }

sub fingerprint { return unpack '%64Q*', slurp_file(shift) }

sub switch_segment
{
	$database->ask_primary('INSERT INTO written VALUES (1)');
	my $name =
	  $database->value($primary,
		'SELECT pg_walfile_name(pg_switch_wal() - 1)');
	$database->wait_for_standbys($primary);
	return $name;
}

# Waits until the standbys know that all is archived, and takes the archive away.
sub begin_outage
{
	my $number = hex substr switch_segment(), -8;

	foreach my $id ($database->ids)
	{
		my $file = $database->node($id)->data_dir . '/pg_leader.archived';

		$database->wait_for(
			sub { -s $file && unpack('Q', slurp_file($file)) > $number },
			"node $id to learn what is archived");
	}
	rename $archive, "$archive.away" or die "could not rename: $!";
	return;
}

sub end_outage
{
	rename "$archive.away", $archive or die "could not rename: $!";
	$database->reload($_) foreach $database->running;
	return;
}

# Changes the shared configuration, and returns the warnings.
sub configure
{
	my ($status, undef, $errors) = ctl(@all, 'config', @_);

	die "config @_ has failed: $errors" if $status != 0;
	return $errors;
}

sub archive_findings
{
	my ($about, $status) = @_;

	return join "\n",
	  grep { /^\w+ archive / } expect_check($about, \@all, $status);
}

# --- PostgreSQL's example needs no restore_command

$database->wait_until_healthy;
is(archive_findings('the example passes the check', 0),
	'', '... without a notice');

# The primary archives a segment, and crashes in the middle of the next, before it has reported either.
begin_outage();
my ($twice, $partial) = (switch_segment(), switch_segment());
foreach my $name ($twice, $partial)
{
	copy(in_wal($primary, $name), "$archive.away/$name")
	  or die "could not copy $name: $!";
}
my $whole = fingerprint("$archive.away/$partial");
truncate "$archive.away/$partial", 8192 or die "could not truncate: $!";
my $former = $primary;
$database->power_off($former);
end_outage();
$primary = $database->wait_for_primary(not => $former);
$database->wait_for_log($primary, qr/the archive already has file "$twice"/);
$database->wait_for_log($primary,
	qr/the archive already has file "$partial"/);
is(fingerprint("$archive/$partial"), $whole, 'a partial copy is completed');
$database->rejoin($former);
$database->wait_until_healthy;
is(archive_findings('the cluster comes to rest after a crash', 0),
	'', '... without restore_command');

# --- Other commands that refuse duplicates do

like(
	configure(
		'set',
		"archive_command=test ! -f $archive/%f && cat %p > $archive/%f"),
	qr/warning: restore_command is needed because archive_command refuses/,
	'config set asks for restore_command');
like(
	archive_findings('... and so does check', 1),
	qr/\Awarning archive $primary -: restore_command is needed because .*\z/,
	'... once');
unlike(configure('set', "restore_command=cp $archive/%f %p"),
	qr/needed/, 'config set is content with it');
is(archive_findings('... and so is check', 0), '', '... without a notice');

# --- A command that takes only %f
#
# This one succeeds even if pg_wal lacks the file, or if the archive has a different one.
# It does the work of a restartpoint once, by removing a file for which there is a marker.

append_to_file("$folder/push", <<"END");
if [ -e $archive/\$1 ]; then exit 0; fi
if [ -d $archive ] && rm $folder/\$1 2>/dev/null; then rm pg_wal/\$1; fi
cat pg_wal/\$1 | cat > $archive/new\$\$ && mv $archive/new\$\$ $archive/\$1
END
configure('set', "archive_command=sh $folder/push %f");
like(
	configure('reset', 'restore_command'),
	qr/warning: restore_command is needed if archive_command refuses/,
	'config reset cannot tell whether a script needs restore_command');
like(
	archive_findings('... which does not fail the check', 0),
	qr/\Anotice archive $primary -: restore_command is needed if /,
	'... but is a notice');

my %backlog;
begin_outage();
foreach (1 .. 7)
{
	my $name = switch_segment();
	$backlog{$name} = fingerprint(in_wal($primary, $name));
}
my ($first, $second) = sort keys %backlog;
$database->remove_from_standbys($second);
$former  = $primary;
$primary = $database->hand_over($former);
$database->wait_for_note($former, qr/holds \d+ WAL segment/);
$database->wait_for(
	sub {
		switch_segment();
		$database->checkpoint_all;
		return !grep { -e in_wal($_, $first) || -e in_wal($_, $second) }
		  $database->ids;
	},
	'the oldest segments to leave pg_wal');

configure('set', "restore_command=cp $archive/%f %p");
append_to_file("$folder/$second", '');
end_outage();
$database->wait_for_log($former,
	qr/file "pg_wal\/$second" was removed while archive_command was running/);
$database->wait_for(
	sub {
		$database->reload($former);
		return $database->log_of($former, 0) =~
		  /(the archive has a different file "$second".*){2}/s;
	},
	'the next attempt to find the empty file');
ok( -e in_wal($former, "pgsql_tmp.unarchived/$second"),
	'a segment stays held while the archive has a damaged file');
unlink "$archive/$second" or die "could not remove $second: $!";
$database->wait_for(
	sub {
		$database->reload($former);
		return !-e in_wal($former, 'pgsql_tmp.unarchived')
		  && !grep { !-e "$archive/$_" } keys %backlog;
	},
	'the backlog to be archived');
is_deeply({ map { $_ => fingerprint("$archive/$_") } keys %backlog },
	\%backlog, 'a command that takes only %f archives held segments');
ok(!-e in_wal($former, $first), '... whose copies do not stay in pg_wal');

$database->stop_all('immediate');
done_testing();
