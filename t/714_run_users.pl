# "pg_leaderctl run" as root, and on a volume of another user ID.
#
# If this broke, containers could not be started as root, or not go on under another user ID.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::RunNodes;
use PgLeader::Stand;
use PostgreSQL::Test::Utils;
use Test::More;

my $reason = PgLeader::Stand::reason_to_skip();
plan skip_all => $reason if defined $reason;

my $nodes  = PgLeader::RunNodes->new;
my $folder = $nodes->{folder};
my ($user, $group) = (54321, 54322);
$user++ while getpwuid($user);

chmod 0755, $folder, "$folder/secret", $nodes->{scripts};
chmod 0777, @{ $nodes->{sockets} };
foreach my $id (0 .. 2)
{
	mkdir "$folder/volume$id" or die;
	chmod 0755, "$folder/volume$id";
	$nodes->start($id);
}
my $standby = ($nodes->await_primary + 1) % 3;
isnt((stat $nodes->data(0))[4], 0, 'root gives a new volume to another user');

my $volume = "$folder/volume$standby";
my $state  = $nodes->data($standby) . '.pg_leader/state';

sub inodes
{
	return join ' ', map { (stat)[1] } $nodes->data($standby) . '/PG_VERSION',
	  glob "$state/*lock";
}

$nodes->await_ready($standby);
$nodes->stop($standby, 'INT');
my $inodes = inodes();
$nodes->{prefix} =
  [ 'setpriv', "--reuid=$user", '--regid=0', "--groups=$group" ];
$nodes->start($standby);
ok( $nodes->stop($standby) == 1 && $nodes->said($standby) =~ /chown -R/,
	'a user ID that cannot use the files is told what to do');

# As by fsGroup.  An earlier start was killed when it had moved one entry.
my $successor = $nodes->data($standby) . '.new_owner';
mkdir $successor or die;
rename $nodes->data($standby) . '/base', "$successor/base" or die;
system_or_bail('chgrp', '-R', $group,  $volume);
system_or_bail('chmod', '-R', 'g+rwX', $volume);
$nodes->start($standby);
$nodes->await_ready($standby);
is(inodes(), $inodes, 'with the group, it goes on with the same files');
is_now($nodes->sql($standby, 'SELECT node_role FROM pg_leader_status'),
	'voter', '... and with its vote');

system_or_bail('chown', '-R', $user, $volume);
$nodes->{prefix} = [];
like(
	(   $nodes->command(
			$standby,
			qw(pg_leaderctl list -D),
			$nodes->data($standby)))[1],
	qr/primary/,
	'root can use the login of an owner without a name');

done_testing();
