# A witness whose disk is full.
#
# If this broke, such a witness would keep a standby from taking over, and no note would warn of that.

use strict;
use warnings;

use PgLeader::Files;
use PgLeader::Remedies;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes ();

# The witness gets a small file system of its own.
BEGIN { allow_mounts() }

my ($first, $second, $witness) = map { server($_) } qw(first second witness);
my $disk = $witness->data_dir . '.pg_leader';

set_up_ok($first,  to_create());
set_up_ok($second, to_join(join_file($first)));
mkdir $disk or die "could not create $disk: $!";
system_or_bail(qw(mount -t tmpfs -o), 'size=1m,mode=700', 'none', $disk);
set_up_ok($witness, to_join(join_file($first)), '--role=witness');
wait_until($_, 'SELECT copies = 2 AND note IS NULL FROM pg_leader_status')
  foreach $first, $second, $witness;

# A second name keeps a deleted list from giving room back, as on a disk that root has
# filled.
link $_, "$_.kept"
  or die "could not link $_: $!"
  foreach glob "$disk/state/members.?";
system_log('sh', '-c', "cat /dev/zero > '$disk/filler'");

halt($first);
ok( $second->poll_query_until(
		'postgres', 'SELECT takes_writes FROM pg_leader_status'),
	'a full witness lets a standby take over');

# The spare file is the one that was written earlier.
wait_until($witness,
	q{SELECT role = 'witness' FROM pg_leader_nodes WHERE node_id = 0});
my ($spare) =
  sort { (Time::HiRes::stat($a))[9] <=> (Time::HiRes::stat($b))[9] }
  glob "$disk/state/members.?";
unlink $spare or die "could not remove $spare: $!";
my $is_noted =
  q{SELECT coalesce(note, '') LIKE '%could not reserve room%' FROM pg_leader_status};
ok( $witness->poll_query_until('postgres', $is_noted),
	'without reserved room, its note warns');

remedy_ok(
	'state_disk_full',
	[ '-d', $witness->connstr('postgres') ],
	qr/Free space(?!.*DIRECTORY)/,
	sub {
		my $command = $_[0] =~ s/\bsudo //gr;

		like(qx{$command}, qr/\t\Q$disk\E$/m,
			'its command measures that disk');
		unlink "$disk/filler" or die "could not remove the filler: $!";
	});
ok($witness->poll_query_until('postgres', $is_noted, 'f'),
	'... until there is room again');
ok(-s $spare, '... which it reserves');

halt($witness);
system_or_bail('umount', '--lazy', $disk);
done_testing();
