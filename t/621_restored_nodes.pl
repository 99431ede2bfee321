# Nodes that were restored or moved come back as a cluster, by one "recover" on any of them.

use strict;
use warnings;

use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster =
  PgLeader::Cluster->new(roles => [qw(voter voter voter witness)]);
my @voters    = $cluster->voters;
my ($witness) = $cluster->witnesses;
my @force     = qw(recover --yes);
my $rows      = 0;
$cluster->start_database;
$cluster->ask_primary('SELECT pg_leader_alter_cluster(min_copies => 2)');

sub data_of { return $cluster->node(shift)->data_dir }

sub volume_of
{
	return map { (data_of($_), $cluster->node_directory($_)) } @_;
}

sub back_up
{
	system_or_bail('cp', '-a', $_, "$_.backup") foreach @_;
	return;
}

sub restore
{
	foreach my $path (@_)
	{
		system_or_bail('rm', '-r', $path);
		rename "$path.backup", $path or die "could not restore $path: $!";
		unlink "$path/postmaster.pid";
	}
	return;
}

# A primary that was frozen may be deposed in the middle of the statement.
sub commit
{
	$rows++;
	$cluster->wait_for(
		sub {
			$cluster->session($cluster->wait_for_primary)
			  ->query("DELETE FROM written w WHERE w = ROW($rows)::written;"
				  . " INSERT INTO written VALUES ($rows)");
		},
		"row $rows to be committed");
	return;
}

sub force
{
	my ($status, $output, $errors) = $cluster->try_set_up(@_);
	return "$status $errors$output";
}

sub is_whole
{
	my ($name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	$cluster->wait_for_roles;
	commit();
	$cluster->wait_for_sql($_, "SELECT count(*) = $rows FROM written")
	  foreach @voters;
	is_deeply_now(
		$cluster->ask_primary(
			'SELECT node_count, min_copies FROM pg_leader_status'),
		[ [ 4, 2 ] ],
		"$name: all nodes have all commits, and min_copies is kept");
	return;
}

# --- Copies of different moments and timelines, of servers that did not stop cleanly

my ($oldest, $older, $newest) = @voters;
$cluster->make_primary($oldest);
commit();
$cluster->freeze($oldest);
back_up(volume_of($oldest));
$cluster->thaw($oldest);
$cluster->make_primary($older);
commit();
$cluster->freeze($older);
back_up(volume_of($older));
$cluster->thaw($older);
commit();
$cluster->wait_for_sql($newest, "SELECT count(*) = $rows FROM written");
$cluster->stop('immediate', $newest, $witness, $older, $oldest);
back_up(volume_of($newest, $witness));
restore(volume_of($cluster->ids));
my @logged = map { $cluster->log_size($_) } $cluster->ids;
$cluster->start($cluster->ids);
$cluster->wait_for_note($_,
	qr/nodes 0.*3.* were restored.*newer data than node $newest/)
  foreach $cluster->ids;

foreach my $command (qw(list check))
{
	like(
		join('', ctl($command, '-d', $cluster->connstr($cluster->ids))),
		qr/no leader.*were restored or moved.*recover --yes/s,
		"\"$command\" names the cause and the command");
}
like(
	force($oldest, 'setup'),
	qr/^1 .*lost its state file.*recover/s,
	'"setup" is refused');
like(
	force($oldest, 'recover'),
	qr/^3 .*not confirmed.*the WAL of node $newest /s,
	'so is a force without --yes');
like(
	force($oldest, @force, '--set=archive_command=true'),
	qr/^1 .*Force node $newest instead/s,
	'another node is not forced without the settings that were given');

like(
	force($witness, @force),
	qr/^0 .*will follow.*node $newest is the primary/s,
	'a command on the witness forces the former standby with the newest data'
);
is_whole('all restored');
unlike_now(join('', map { $cluster->log_of($_, $logged[$_]) } @voters),
	qr/pg_basebackup|pg_rewind/, '... without a clone or a rewind');

# --- The primary is an original, and the standbys keep their state directories

my $primary = $cluster->wait_for_primary;
my @moved   = grep { $_ != $primary } @voters;
$cluster->stop('fast', @moved, $witness, $primary);
back_up(map { data_of($_) } @moved);
restore(map { data_of($_) } @moved);
back_up(volume_of($witness));
restore(volume_of($witness));
$cluster->start($cluster->ids);

my $logged   = $cluster->log_size($primary);
my @commands = map {
	IPC::Run::start(
		[ 'pg_leaderctl', @force, $cluster->setup_options($_) ],
		'<',
		\undef,
		'>&',
		\my $output,
		IPC::Run::timeout($PostgreSQL::Test::Utils::timeout_default))
} $cluster->ids;
is(scalar(grep { $_->finish } @commands),
	4, 'the command succeeds on all nodes at once');
unlike_now(
	$cluster->log_of($primary, $logged),
	qr/outcome of the request/,
	'... and each learns the outcome');
is_whole('one original');

# --- The command is killed, and repeated

$cluster->stop_all('fast');
back_up(volume_of($cluster->ids));
restore(volume_of($cluster->ids));
$cluster->start($cluster->ids);
my @arguments = (@force, $cluster->setup_options($moved[0]));
$cluster->wait_for_note($moved[0], qr/none has newer data/);
foreach my $step (1 .. 3, 'unlink restoring')
{
	is((ctl_interrupted('kill', $step, @arguments))[0],
		'killed', "it is killed at \"$step\"");
}
like(force($moved[0], @force), qr/^0 .*is the primary/s, 'and finishes');
is_whole('killed');
like(force($moved[0], @force), qr/^1 .*has a leader/s, 'but only once');

# --- The data has the extension of 0.4, whose role may not force another node

$cluster->ask_primary(q{ALTER EXTENSION pg_leader UPDATE TO '0.4'});
commit();
$cluster->wait_for_sql($_, "SELECT count(*) = $rows FROM written")
  foreach @voters;
$cluster->stop_all('fast');
back_up(volume_of($cluster->ids));
restore(volume_of($cluster->ids));
$cluster->start($cluster->ids);
my ($named) = force($witness, @force) =~
  /^1 .*may not call.*Run the command on node (\d)/s;
ok(defined $named, 'with SQL of 0.4, the command names the node to force');
like(force($named, @force), qr/^0 .*is the primary/s, '... and works there');
is_whole('SQL of 0.4');

done_testing();
