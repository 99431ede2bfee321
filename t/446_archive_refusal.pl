# A segment that the archive refuses while it accepts later ones.
#
# If this broke, a segment for which a nearly full archive had no room at a change of
# the primary would never be archived, and no earlier backup could be recovered past it.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

my $archive  = PostgreSQL::Test::Utils::tempdir();
my $database = PgLeader::Cluster->new(conf => <<"END");
archive_mode = on
archive_command = 'test ! -e $archive/%f.too_large && cp %p $archive/%f'
autovacuum = off
END
my $former = $database->start_database;
my ($heir) = $database->standbys($former);

sub switch_segment
{
	my ($id) = @_;

	return $database->node($id)->safe_psql(
		'postgres', q{
		DO $$ BEGIN PERFORM pg_current_xact_id(); END $$;
		SELECT pg_walfile_name(pg_switch_wal() - 1)});
}

sub await_archived
{
	my ($id, $name) = @_;
	my $status =
	  $database->node($id)->data_dir . "/pg_wal/archive_status/$name.done";

	$database->wait_for(sub { -e $status }, "$name to be archived");
	return;
}

await_archived($former, switch_segment($former));
my $large = $database->node($former)->safe_psql(
	'postgres', q{
	CREATE TABLE filler ();
	SELECT pg_walfile_name(pg_current_wal_insert_lsn())});
append_to_file("$archive/$large.too_large", '');
is(switch_segment($former), $large,
	'the archive has no room for one segment');

# A node that has just joined may not be able to lead yet.
my @switchover = (
	'-h',
	join(',', map { $database->node($_)->host } $former, $heir),
	'-p',
	join(',', map { $database->node($_)->port } $former, $heir),
	'switchover',
	$heir);
$database->wait_for(sub { (ctl(@switchover))[0] == 0 }, 'the switchover');
$database->wait_for_sql($heir, 'SELECT takes_writes FROM pg_leader_status');

my $has_note =
  "SELECT note ~ 'refuses file \"$large\".*set restore_command' FROM pg_leader_status";
$database->wait_for_sql($heir, $has_note);
foreach (1 .. 4)
{
	await_archived($heir, switch_segment($heir));
	$database->node($heir)->safe_psql('postgres', 'CHECKPOINT');
}
is($database->node($heir)->safe_psql('postgres', $has_note),
	't', 'later segments pass it, and the note goes on asking for it');
ok(!-e "$archive/$large", '... as the archive still lacks it');

unlink "$archive/$large.too_large" or die "could not unlink: $!";
$database->node($heir)->safe_psql('postgres', 'SELECT pg_reload_conf()');
await_archived($heir, $large);
ok(-e "$archive/$large", 'it is archived when there is room');
$database->wait_for_sql($heir,
	"SELECT coalesce(note, '') !~ 'archive' FROM pg_leader_status");

done_testing();
