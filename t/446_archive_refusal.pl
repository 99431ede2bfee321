# If this broke, a segment for which a nearly full archive had no room at a change of
# the primary would never be archived, and no earlier backup could be recovered past it.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Ctl;
use PgLeader::Process;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my $archive = PostgreSQL::Test::Utils::tempdir();
my ($former, $heir) = set_up_cluster(
	[qw(voter voter voter)],
	'--set=archive_mode=on',
	"--set=archive_command=test ! -e $archive/%f.too_large && cp %p $archive/%f",
	'--set=autovacuum=off');

sub switch_segment
{
	my ($server) = @_;

	return $server->safe_psql(
		'postgres', q{
		DO $$ BEGIN PERFORM pg_current_xact_id(); END $$;
		SELECT pg_walfile_name(pg_switch_wal() - 1)});
}

sub await_archived
{
	my ($server, $name) = @_;
	my $status = $server->data_dir . "/pg_wal/archive_status/$name.done";

	PgLeader::Process::poll(sub { -e $status })
	  or die "waited in vain for $name to be archived";
	return;
}

await_archived($former, switch_segment($former));
my $large = $former->safe_psql(
	'postgres', q{
	CREATE TABLE filler ();
	SELECT pg_walfile_name(pg_current_wal_insert_lsn())});
append_to_file("$archive/$large.too_large", '');
is(switch_segment($former), $large,
	'the archive has no room for one segment');

# A node that has just joined may not be able to lead yet.
my @switchover = (
	'-h',         join(',', map { $_->host } $former, $heir),
	'-p',         join(',', map { $_->port } $former, $heir),
	'switchover', 1);
PgLeader::Process::poll(sub { (ctl(@switchover))[0] == 0 })
  or die 'waited in vain for the switchover';
primary_among($heir);

my $has_note =
  "SELECT note ~ 'refuses file \"$large\".*set restore_command' FROM pg_leader_status";
wait_until($heir, $has_note);
foreach (1 .. 4)
{
	await_archived($heir, switch_segment($heir));
	$heir->safe_psql('postgres', 'CHECKPOINT');
}
is($heir->safe_psql('postgres', $has_note),
	't', 'later segments pass it, and the note goes on asking for it');
ok(!-e "$archive/$large", '... as the archive still lacks it');

unlink "$archive/$large.too_large" or die "could not unlink: $!";
$heir->safe_psql('postgres', 'SELECT pg_reload_conf()');
await_archived($heir, $large);
ok(-e "$archive/$large", 'it is archived when there is room');
wait_until($heir,
	"SELECT coalesce(note, '') !~ 'archive' FROM pg_leader_status");

done_testing();
