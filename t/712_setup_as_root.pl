# "pg_leaderctl init" and "leave" as root, with and without a systemd unit.
#
# If this broke, a killed server would stay down under systemd, or "pg_leaderctl" would
# pass the rights or the environment of root on to a server.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Systemd;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my ($version) = `pg_config --version` =~ /(\d+)/;
my $unit      = "postgresql\@$version-shop";
my $drop_in   = "/etc/systemd/system/$unit.service.d/pg_leader.conf";
my @cluster   = ("--cluster=$version/shop");
my @init =
  qw(pg_leaderctl init --address=127.0.0.1 --set=shared_buffers=16MB);

sub as_root  { return PgLeader::Systemd::as_root(@_) }
sub property { return (PgLeader::Systemd::properties($unit, shift))[1] }

sub answers
{
	my ($query) = @_;
	return (run_command([ qw(psql -XAt -p 6000 -d postgres -c), $query ]))[0]
	  eq 't';
}

as_root('pg_createcluster', '--port=6000', $version, 'shop',
	qw(-- --no-sync));
as_root('systemctl', 'start', $unit);

eval { as_root(@init, @cluster, '--unit=missing') };
like($@, qr/cannot use systemd unit/, 'an unknown unit is refused');
eval { as_root(@init, @cluster, '--set=unix_socket_directories=/missing') };
ok( $@ =~ /were undone/
	  && !-e $drop_in
	  && answers('SELECT NOT pg_is_in_recovery()'),
	'a start that fails is undone, with the unit');

as_root(@init, @cluster);
my $killed = property('MainPID') || die 'the unit does not run the server';
kill 'KILL', $killed;
ok( PgLeader::Process::poll(
		sub {
			property('NRestarts') == 1
			  && property('ActiveState') eq 'active'
			  && answers('SELECT takes_writes FROM pg_leader_status');
		}),
	'a server that was killed returns');
system_or_bail(qw(pg_ctl stop -D), "/var/lib/postgresql/$version/shop");
ok( PgLeader::Process::poll(
		sub { property('ActiveState') =~ /^(inactive|failed)$/ }),
	'one that was stopped does not');

as_root(@init, @cluster, '--auto-restart=off');
as_root(@init, @cluster);
is(property('Restart'), 'no', 'an option declines that, also for later runs');
as_root(@init, @cluster, '--auto-restart=on');
is(property('Restart'), 'on-abnormal', '... until it is asked for');
as_root(qw(pg_leaderctl leave), @cluster);
ok(property('Restart') eq 'no' && !-e $drop_in, 'leave undoes it');
as_root('systemctl', 'stop', $unit);

# --- Without a unit

my $folder = PostgreSQL::Test::Utils::tempdir_short();
as_root('env', 'TOKEN=private', @init, '--pg-port=6000', '-D',
	"$folder/data");
my ($pid) = slurp_file("$folder/data/postmaster.pid") =~ /(\d+)/;
like(
	as_root('cat', "/proc/$pid/environ"),
	qr/\A(?!.*TOKEN).*USER=postgres/s,
	"the server lacks root's environment");
system_or_bail(qw(pg_ctl stop -m immediate -D), "$folder/data");

as_root(qw(install -d -o daemon), "$folder/other");
append_to_file("$folder/postgresql.conf",
	"data_directory = '$folder/other'\n");
eval { as_root(@init, '-D', $folder) };
like(
	$@,
	qr/owners of .* do not match/,
	"one user's configuration does not lead to another user");

done_testing();
