# Rejoins with tablespaces and certificates, and rejoins that are interrupted or fail.
#
# If this broke, a server with tablespaces or certificates could not mend itself, or
# one that lost power while it did would come back with data that cannot follow.
#
# Each host has its own disk for tablespaces, at the same path.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Hosts;
use PgLeader::Certificates;
use PostgreSQL::Test::Utils;
use Test::More;

my ($tls, $conninfo) =
  PgLeader::Certificates::make(map { "DNS:db$_" } 0 .. 2);

# The nodes log in as the role that "setup" makes.
$conninfo =~ s/^user=\w+ //;

# Their key has a password.
my ($key) = $conninfo =~ /sslkey=(\S+)/;
system_or_bail(qw(openssl pkey -aes128 -passout pass:hush -in),
	$key, '-out', "$key.new");
chmod 0600, "$key.new";
rename "$key.new", $key or die "could not replace the key: $!";
$conninfo .= ' sslpassword=hush';

my $database = PgLeader::Cluster->new(conf => $tls . <<"END");
listen_addresses = '*'
wal_keep_size = 32MB
max_wal_size = 32MB
min_wal_size = 32MB
primary_conninfo = '$conninfo'
END
chomp(my $programs = `pg_config --bindir`);
my $hosts  = PgLeader::Hosts->new($database);
my $folder = PostgreSQL::Test::Utils::tempdir();
my $disk   = "$folder/disk";

# The real programs; but while NAME.hold is there, one that has done its work stays,
# and has a child, as pg_basebackup has for WAL.
# With NAME.skip it finds nothing to do, with NAME.fail it fails.  NAME.control
# becomes the control file of the copy.
my @tools = qw(pg_rewind pg_basebackup);
foreach my $tool (@tools)
{
	system_or_bail('cp', "$programs/$tool", "$folder/$tool");
	append_to_file("$folder/$tool.sh", <<"END");
#!/bin/sh
[ "\$1" != -V ] || exec '$folder/$tool' -V
echo "\$*" >>'$folder/$tool.arguments'
[ ! -e '$folder/$tool.fail' ] || exit
rm '$folder/$tool.skip' 2>/dev/null && exit 0
'$folder/$tool' "\$@" || exit
[ ! -e '$folder/$tool.control' ] || mv '$folder/$tool.control' pg_leader.copy/global/pg_control
[ -e '$folder/$tool.hold' ] || exit 0
tail -f /dev/null &
rm '$folder/$tool.hold'
kill -STOP \$\$
END
	chmod 0755, "$folder/$tool.sh";
}

mkdir $disk;
foreach my $id ($database->ids)
{
	mkdir "$disk$id$_" foreach '', '/first', '/second';
	$hosts->mount($id, "$disk$id",      $disk);
	$hosts->mount($id, "$folder/$_.sh", "$programs/$_") foreach @tools;
	$hosts->name($id, map { "10.9.0.1$_ db$_" } $database->ids);

	# As by ALTER SYSTEM: pg_rewind needs it, wherever it is set.
	$database->node($id)
	  ->append_conf('postgresql.auto.conf', 'wal_log_hints = on');
}

my $primary = $database->start_database;

sub move_table
{
	my ($space) = @_;

	$database->ask_primary(
		"CREATE TABLESPACE $space LOCATION '$disk/$space'");
	$database->ask_primary("ALTER TABLE written SET TABLESPACE $space");
	$database->ask_primary('INSERT INTO written VALUES (7)');
	$database->ask($primary, 'CHECKPOINT');
	$database->wait_for_standbys($primary);
	return;
}

# Starts a node that has to be mended, and waits until the tool has done its work.
sub start_and_hold
{
	my ($id, $tool) = @_;

	append_to_file("$folder/$tool.hold", '');
	$database->start($id);
	$database->wait_for(sub { !-e "$folder/$tool.hold" }, "$tool to be done");
	return;
}

sub start_and_check
{
	my ($id, $how, $about) = @_;
	my $from = $database->log_size($id);
	my $end =
	  qr/can follow its leader again\n.*|starts with the data that it had/;
	my $content = 'SELECT (count(*), sum(id)) FROM written';
	my $places =
		"SELECT bool_and(pg_tablespace_location(oid) = '$disk/' || spcname)"
	  . " FROM pg_tablespace WHERE spcname !~ '^pg_'";

	$database->start($id);
	$database->wait_for_log($id, $end, $from);
	eventually
	{
		like(($database->log_of($id, $from) =~ /($end)/)[0],
			qr/$how/, "$about: $how");
	};
	$database->ask_primary('INSERT INTO written VALUES (1)');
	$primary = $database->wait_until_healthy;
	is( $database->value($id,      $content),
		$database->value($primary, $content),
		'... it has the rows of the primary');
	is($database->value($id, $places),
		't', '... tablespaces are in their places');
	my $data = $database->node($id)->data_dir;
	is(join(' ', glob "$disk$id/*/pg_leader* $data/*service*"),
		'', '... and nothing is left behind');
	return;
}

#
# A former primary, whose last rows are in a tablespace
#
move_table('first');
my $former = $primary;
$database->let_diverge($former);
start_and_check($former, 'Rewinding', 'a former primary');

#
# It loses power at the end of pg_rewind.  Recovery of what that has left would write
# records of its own into the leader's timeline.
#
$former = $primary;
$database->let_diverge($former);
start_and_hold($former, 'pg_rewind');
command_fails_like(
	[ 'postgres', '-D', $database->node($former)->data_dir ],
	qr/lock file "postmaster.pid" already exists/,
	'no second server starts meanwhile');
$database->power_off($former);
start_and_check($former, 'base backup', 'pg_rewind was interrupted');

#
# pg_rewind takes the records that recovery has written for the leader's.  So the old
# data is spoiled; and no base backup works for a while.
#
$former = $primary;
$database->let_diverge($former);
append_to_file("$folder/$_", '')
  foreach qw(pg_rewind.skip pg_basebackup.fail);
my $from = $database->log_size($former);
$database->start_without_waiting($former);
$database->wait_for_log($former,
	qr/has no data with which it could start\n.*begins in 4 s/, $from);
$database->stop('fast', $former);
unlink "$folder/pg_basebackup.fail";
start_and_check($former, 'base backup', 'pg_rewind has done nothing');

#
# A standby has missed a new tablespace, and its postmaster is killed at the end of its
# base backup.  No process may be left.
#
my $standby = ($primary + 1) % 3;
$database->stop('fast', $standby);
move_table('second');
$database->remove_wal;
start_and_hold($standby, 'pg_basebackup');
$database->kill9($standby);
start_and_check($standby, 'base backup', 'pg_basebackup was interrupted');

#
# The first base backup is of another database.
#
$standby = ($primary + 1) % 3;
$database->stop('fast', $standby);
$database->remove_wal;
system_or_bail('initdb', '--no-sync', "$folder/other");
system_or_bail(
	'cp',
	"$folder/other/global/pg_control",
	"$folder/pg_basebackup.control");
start_and_check($standby, 'base backup', 'a copy of another database');
$database->log_ok(
	$standby,
	qr/discarding the base backup because it is not of this database system/,
	'... that copy was not used');

#
# Nothing works: it keeps its data, says so, and tries again.
#
$standby = ($primary + 1) % 3;
$database->stop('fast', $standby);
$database->remove_wal;
append_to_file("$folder/pg_basebackup.fail", '');
$database->start($standby);
$database->wait_for_log($standby, qr/starts with the data that it had/);
my $server = $database->node($standby)->connstr('postgres');
my $status = $database->wait_for(
	sub {
		my ($text) = run_command([ qw(pg_leaderctl status -d), $server ]);
		$text =~ s/\s+/ /g;
		return $text =~ /rejoin has failed/ ? $text : undef;
	},
	'pg_leaderctl to tell what is wrong');
like(
	$status,
	qr/retried: pg_basebackup has failed/,
	'pg_leaderctl says what has failed');
$from = $database->log_size($standby);
unlink "$folder/pg_basebackup.fail";
$database->wait_for_log($standby, qr/can follow its leader again/, $from);

like(slurp_file("$folder/$_.arguments"),
	qr/\A(?!.*hush).*sslkey/s,
	"no command line of $_ has the password of the key")
  foreach @tools;

done_testing();
