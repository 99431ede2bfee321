# The secret lies where neither the nodes' role nor a base backup can read it, or is reported and moved.
#
# If this broke, the password of "pgleader" or of a backup role would be enough to run commands
# on all hosts, or a move of the secret would leave a node that cannot start.

use strict;
use warnings;

use File::Path qw(remove_tree);
use PgLeader::Assert;
use PgLeader::Ctl;
use PgLeader::Process;
use PgLeader::Remedies;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my ($first, $second) = map { server($_) } qw(first second);
my $data    = $first->data_dir;
my $beside  = "$data.pg_leader";
my $inner   = "$data/pg_leader.node";
my $folder  = PostgreSQL::Test::Utils::tempdir_short();
my @secrets = qw(secret pgpass cluster.join);

sub sql { return $first->safe_psql('postgres', shift) }

sub edit
{
	my ($server, $from, $to) = @_;
	my $path = $server->data_dir . '/pg_leader.conf';
	my $text = slurp_file($path) =~ s/$from/$to/gr;

	unlink $path;
	append_to_file($path, $text);
	return;
}

# Gives a node the layout that version 0.5 chose if the data directory was a mount point.
sub move_inside
{
	my ($server) = @_;
	my $own = $server->data_dir;

	halt($server);
	rename "$own.pg_leader", "$own/pg_leader.node" or die $!;
	edit($server, qr/\Q$own\E\.pg_leader/, "$own/pg_leader.node");
	system_or_bail(qw(pg_ctl start -s -D), $own, '-l', $server->logfile);
	return;
}

sub use_secret_file
{
	my ($path) = @_;

	sql('SELECT pg_reload_conf()');
	wait_until($first,
		"SELECT current_setting('pg_leader.secret_file') = '$path'");
	return;
}

sub is_moved
{
	my ($server, $place) = @_;
	my $own = $server->data_dir;

	return
		 !(grep { -e "$own/pg_leader.node/$_" || !-f "$place/$_" } @secrets)
	  && !-e "$place/moved_from"
	  && $server->safe_psql(
		'postgres',
		"SELECT current_setting('pg_leader.secret_file') = '$place/secret'"
		  . " AND strpos(current_setting('primary_conninfo'), '$place/pgpass') > 0"
	  ) eq 't';
}

sub finding
{
	return sql(
		"SELECT severity FROM pg_leader_check() WHERE check_name = 'secret'");
}

# --- A new node

plain_server($first, '');
symlink $folder, "$data/linked" or die $!;
refuses_ok(
	$first,
	[ to_create(), "--node-directory=$folder/node" ],
	qr/through the symbolic link.*--node-directory/s,
	'a node directory that the server could read is refused');
unlink "$data/linked";
set_up_ok($first, to_create());
is_now(finding(), '', 'a new node has no finding');
my $secret   = slurp_file("$beside/secret");
my $password = slurp_file("$beside/pgpass");

# --- Nodes that have their secrets in the data directory

move_inside($first);
wait_until($first, 'SELECT takes_writes FROM pg_leader_status');
set_up_ok($second, to_join("$inner/cluster.join"));
ok(!-e $second->data_dir . '/pg_leader.node', 'a clone gets none of them');
move_inside($second);
my @starts =
  map { $_->safe_psql('postgres', 'SELECT pg_postmaster_start_time()') }
  $first, $second;

is_now(
	sql(    "BEGIN; ALTER EXTENSION pg_leader UPDATE TO '0.5';"
		  . " SELECT severity FROM pg_leader_check() WHERE check_name = 'secret'"
	),
	'notice',
	'they raise no alarm before the extension is updated');
refuses_ok(
	$first,
	[ 'setup', "--node-directory=$data/other" ],
	qr/is within the data directory/,
	'they are not moved to another such place');
set_up_ok(
	$second,
	to_join("$inner/cluster.join"),
	"--node-directory=$folder/second");
ok(is_moved($second, "$folder/second"), 'setup moves them where it is told');

my $errors;
remedy_ok(
	'secret_exposed',
	[ '-D', $data ],
	qr/pg_leaderctl setup/,
	sub { $errors = (ctl(split(' ', $_[0] =~ s/^\S+//r), '-D', $data))[2] });
ok(is_moved($first, $beside), 'setup moves them beside the data');
like(
	$errors,
	qr/earlier base backups may contain the secret.*pg_leaderctl secret/s,
	'... and says how to change them');
unlike((set_up($first, 'setup'))[2], qr/secret/, '... once');

# --- A kill at each step of the move

sub expose_again
{
	system_or_bail('cp', '-p',
		(map { "$beside/$_" } @secrets, 'data_directory'), $inner);
	edit($first, qr/\Q$beside\E/, $inner);
	use_secret_file("$inner/secret");
	remove_tree($beside);
	return;
}

expose_again();
my (undef, $steps) = ctl_interrupted('kill', 0, 'setup', '-D', $data);
my ($begin) = grep { $steps->[ $_ - 1 ] =~ /moved_from/ } 1 .. @$steps;
foreach my $step ($begin - 1 .. @$steps)
{
	expose_again();
	my ($killed) = ctl_interrupted('kill', $step, 'setup', '-D', $data);
	my @named = slurp_file("$data/pg_leader.conf") =~
	  m{^[^#\n]*?(/[^' ]+/(?:secret|pgpass))}mg;

	ok($killed eq 'killed' && 2 == grep({ -s } @named),
		"killed before \"$steps->[$step - 1]\", the node has its secrets");
	ok((ctl('setup', '-D', $data))[0] == 0 && is_moved($first, $beside),
		'... and the next run finishes');
}

# --- A secret that was set up by hand

rename "$beside/secret", "$data/by_hand" or die $!;
edit($first, qr/\Q$beside\E\/secret/, 'by_hand');
use_secret_file('by_hand');
like_now(
	sql("SELECT remedy FROM pg_leader_check() WHERE check_name = 'secret'"),
	qr/name the copy in pg_leader.secret_file/,
	'a secret file in the data directory is reported');
set_up_ok($first, 'setup');
ok( is_moved($first, $beside) && !-l "$beside/secret" && !-e "$data/by_hand",
	'... and moved');
is_now(finding(), '', '... which ends the finding');

# --- The cluster has not noticed

is(slurp_file("$beside/secret") . slurp_file("$beside/pgpass"),
	"$secret$password", 'the secrets are the same');
is_deeply(
	[
		map { $_->safe_psql('postgres', 'SELECT pg_postmaster_start_time()') }
		  $first,
		$second
	],
	\@starts,
	'no server was restarted');
halt($_) foreach $second, $first;
set_up_ok($first,  'setup');
set_up_ok($second, to_join("$beside/cluster.join"));
sql('CREATE TABLE afterwards ()');
wait_until($second, "SELECT to_regclass('afterwards') IS NOT NULL");
pass('both start with their former state, and replicate');

done_testing();
