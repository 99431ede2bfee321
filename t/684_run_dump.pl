# "pg_leaderctl run" restores dumps as initialization scripts, and works under a user ID without a name.
#
# If this broke, a cluster of containers could not be made from its own dump, as for a major upgrade,
# or not under a user ID that has no name.

use strict;
use warnings;

use File::Path qw(remove_tree);
use IPC::Run;
use PgLeader::Process;
use PgLeader::RunNodes;
use PostgreSQL::Test::Utils;
use Test::More;

my $nodes = PgLeader::RunNodes->new;
my ($folder, $scripts) = ($nodes->{folder}, $nodes->{scripts});

# --- An ID without a name

my $id = 54321;
$id++ while getpwuid($id);
my @nameless = (
	qw(unshare --user),
	"--map-user=$id", "--map-group=$id",
	qw(env -u HOME -u USER),
	"TMPDIR=" . PostgreSQL::Test::Utils::tempdir_short());
my $is_nameless =
  eval { IPC::Run::run([ @nameless, 'true' ], '>&', \my $said) };
$nodes->{prefix} = \@nameless if $is_nameless;

# The name and the string look like statements of a prologue.
my $table = qq{"a\nSELECT 1/0;\n-- Name: b"};
my $text  = "it''s\nCREATE ROLE intruder;\n";
append_to_file("$scripts/1.sql", <<"END");
CREATE ROLE pgleader;
CREATE ROLE clerk LOGIN PASSWORD 'clerk';
COMMENT ON ROLE clerk IS '$text';
CREATE SCHEMA own;
CREATE TABLE own.kept (id serial PRIMARY KEY, line text);
INSERT INTO own.kept (line) VALUES ('DROP TABLE own.kept;');
CREATE TABLE $table ();
SELECT lo_create(0);
CREATE DATABASE shop TEMPLATE template0 ENCODING LATIN1;
\\connect shop
CREATE TABLE sold AS SELECT 7 AS id;
END
$nodes->start($_) foreach 0 .. 2;
my $primary = $nodes->await_primary;

SKIP:
{
	skip 'an ordinary user cannot make a user namespace here', 3
	  unless $is_nameless;
	my $standby = ($primary + 1) % 3;

	$nodes->await_ready($_) foreach 0 .. 2;
	is( (   $nodes->command(
				$standby, qw(pg_leaderctl config set work_mem=5MB)))[0],
		0,
		'without a name, a cluster is created, and commands find the superuser'
	);

	# The dynamic linker finds this file before the real library, and cannot load it.
	append_to_file("$folder/libnss_wrapper.so", '');
	like(
		(   run_command(
				[
					@nameless,
					"LD_LIBRARY_PATH=$folder:"
					  . ($ENV{LD_LIBRARY_PATH} // ''),
					qw(pg_leaderctl setup --nodes=127.0.0.1 --dry-run -D),
					"$folder/new"
				]))[1],
		qr/user ID $id has no name.*Install nss_wrapper/s,
		'without nss_wrapper, a command says what is missing');

	# pg_rewind needs a server in single-user mode.  The WAL senders stand still, so the message
	# reaches no other node.
	my @senders = split ' ',
	  $nodes->sql($primary, 'SELECT pid FROM pg_stat_replication');
	my ($postmaster) =
	  slurp_file($nodes->data($primary) . '/postmaster.pid') =~ /\A(\d+)/;
	PgLeader::Process::suspend($_) foreach @senders;
	$nodes->sql($primary,
		"SELECT pg_logical_emit_message(false, 'lost', ''), pg_switch_wal()");
	kill 'QUIT', $postmaster;
	kill 'KILL', @senders;
	$nodes->stop($primary);
	$nodes->await(
		'a new primary',
		sub {
			grep {
				$_ != $primary
				  && $nodes->sql($_,
					'SELECT 1 FROM pg_leader_status WHERE takes_writes')
			} 0 .. 2;
		});
	$nodes->start($primary);
	$nodes->await_ready($primary);
	like(
		$nodes->said($primary),
		qr/pg_rewind: Done/,
		'... and a node is rewound');
	$primary = $nodes->await_primary;
}

# --- Dumps

my %dumps = (
	'plain.sql'        => 'pg_dump postgres',
	'clean.sql.gz'     => 'pg_dump --clean postgres | gzip',
	'create.sql'       => 'pg_dump --create postgres',
	'quoted.sql'       => 'pg_dump --create --quote-all-identifiers postgres',
	'shop.sql'         => 'pg_dump --clean --create shop',
	'all.sql'          => 'pg_dumpall',
	'all_clean.sql.gz' => 'pg_dumpall --clean | gzip');
while (my ($name, $command) = each %dumps)
{
	my ($status, $output) = $nodes->command(
		$primary, 'PGUSER=postgres',
		"PGHOST=$nodes->{sockets}[$primary]",
		qw(bash -o pipefail -c),
		"$command >$folder/$name");
	die $output if $status != 0;
}
$nodes->stop_all;

sub begin_anew
{
	my ($dumps, @variables) = @_;
	my $number = 0;

	$nodes->stop_all;
	remove_tree(glob("$folder/volume? $scripts/*"));
	link "$folder/$_", "$scripts/" . $number++ . $_
	  or die foreach @$dumps;
	$nodes->start($_, @variables) foreach 0 .. 2;
	return;
}

# A last script reports what the dumps have made, and fails, which saves the time for a cluster.
append_to_file("$folder/report.sh", <<'END');
psql -XAt -d postgres -c "SELECT 'kept ' || line FROM own.kept" \
	-c "SELECT 'shop ' || pg_encoding_to_char(encoding) FROM pg_database WHERE datname = 'shop'"
exit 1
END

sub restores
{
	my ($dumps, $expected, @variables) = @_;

	begin_anew([ @$dumps, 'report.sh' ], @variables);
	$nodes->stop(0);
	return like($nodes->said(0), $expected, "restored: @$dumps");
}

my $kept = qr/^kept DROP TABLE own.kept;\n/m;
restores(['clean.sql.gz'],     $kept);
restores(['quoted.sql'],       $kept);
restores(['all_clean.sql.gz'], qr/${kept}shop LATIN1/);
restores(
	[ 'create.sql', 'shop.sql' ],
	qr/${kept}shop LATIN1/,
	'POSTGRES_DB=shop');
restores([ 'plain.sql', 'plain.sql' ],
	qr/already exists.*1plain.sql" failed/s);

unlink "$folder/secret" or die;
append_to_file("$folder/secret", 'b' x 32);
begin_anew(['all.sql'], 'POSTGRES_DB=shop', 'POSTGRES_PASSWORD=new');
$primary = $nodes->await_primary('password=new');
pass(
	'a cluster from pg_dumpall has the new passwords of superuser and nodes');
is( $nodes->sql(
		$primary,
		q{SELECT to_regrole('intruder') IS NULL, shobj_description('clerk'::regrole, 'pg_authid') ~ 'CREATE ROLE',
		  current_setting('work_mem')},
		'user=clerk password=clerk dbname=shop'),
	't|t|4MB',
	'... and the other roles, whose texts stay text, but no shared settings');

done_testing();
