# "pg_leaderctl setup" and "leave" as root, with and without a systemd unit.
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
my $of_all    = '/etc/systemd/system/postgresql.service.d';
my @cluster   = ("--cluster=$version/shop");
my @setup =
  qw(pg_leaderctl setup --nodes=127.0.0.1 --set=shared_buffers=16MB);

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

eval {
	as_root(qw(env -u PGUSER pg_leaderctl check -h /run/postgresql -p 6000));
};
like(
	$@,
	qr/Remedy: If this server is not a node yet/,
	'root is not told to use sudo before setup');
eval { as_root(@setup, @cluster, '--unit=missing') };
like($@, qr/cannot use systemd unit/, 'an unknown unit is refused');
eval { as_root(@setup, @cluster, '--set=unix_socket_directories=/missing') };
ok( $@ =~ /were undone/
	  && !-e $drop_in
	  && answers('SELECT NOT pg_is_in_recovery()'),
	'a start that fails is undone, with the unit');

as_root(@setup, @cluster);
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

# The socket's lock file is one that pg_ctlcluster does not remove.
sub starts_with_empty_files
{
	my ($service, $data, $about) = @_;

	as_root('systemctl', 'stop', $service);
	append_to_file($_, '')
	  foreach "$data/postmaster.pid", '/run/postgresql/.s.PGSQL.6000.lock';
	as_root('systemctl', 'start', $service);
	ok( PgLeader::Process::poll(
			sub { answers('SELECT takes_writes FROM pg_leader_status') }),
		"$about starts with empty lock files");
	return;
}

starts_with_empty_files(
	$unit,
	"/var/lib/postgresql/$version/shop",
	"Debian's unit");

# --- Debian's unit for all clusters

# This application needs the server while it stops.  Its proxy has to stop before it, and is slow: it goes on only when
# that unit waits, or has stopped.
PgLeader::Systemd::write_units('proxy.service' => <<"END");
[Unit]
After=application.service
PartOf=application.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStop=/bin/sh -c 'until systemctl status postgresql | grep -qE "[0-9] sleep |inactive"; do sleep 0.1; done'
END
PgLeader::Systemd::write_units('application.service' => <<"END");
[Unit]
After=$unit.service
PartOf=$unit.service
[Service]
User=postgres
Type=oneshot
RemainAfterExit=yes
ExecStop=/usr/bin/psql -X -p 6000 -c SELECT -o /tmp/test/served
END

sub stop_all_clusters
{
	return as_root('sh', '-c',
		"systemctl stop postgresql && systemctl show -P ActiveState $unit");
}

as_root(qw(systemctl start postgresql application proxy));
is(stop_all_clusters(), "inactive\n",
	'"systemctl stop postgresql" returns when the server has stopped');
ok(-s '/tmp/test/served', '... after a unit that has to stop before it');

as_root(qw(systemctl start), $unit);
is(stop_all_clusters(), "inactive\n", '... also if it was started alone');

# Version 0.6 has written nothing for that unit.
as_root(qw(systemctl start postgresql), $unit);
as_root(@setup,    @cluster, '--stop-in-turn=1');
as_root(qw(rm -r), $of_all);
as_root(qw(systemctl daemon-reload));
like(as_root(@setup, @cluster), qr/waits for the server/, 'setup adds that');
is(stop_all_clusters(), "inactive\n", '... also for a stop in turn');
unlike(as_root(qw(systemd-analyze verify --man=no postgresql.service)),
	qr/cycle/, '... without a cycle in the order of the units');

as_root(qw(systemctl start postgresql), $unit);
my $former = property('MainPID');
as_root(qw(systemctl restart postgresql));
unlike(property('MainPID'), qr/^(0|$former)$/, 'a restart remains a restart');
as_root(@setup, @cluster, '--stop-in-turn=0');

# --- The data directory under other names

my $usual = "/var/lib/postgresql/$version/shop";
as_root('systemctl', 'stop', $unit);
as_root('sh', '-c',
	"mv $usual $usual.moved && ln -s $usual.moved $usual && mount --bind $usual.moved /mnt"
);
as_root('systemctl', 'start', $unit);
like(
	as_root(@setup, qw(--json -D), $_),
	qr/"changed":false/,
	"a moved node is recognized as $_") foreach $usual, '/mnt';

# --- Changes of the drop-in

# As version 0.4 wrote it, and with an edit.
as_root(qw(sed -i -e /^ExecStartPre=/d -e s/RestartSec=1/RestartSec=2/),
	$drop_in);
as_root(qw(systemctl daemon-reload));
as_root(@setup, @cluster);
like(
	slurp_file($drop_in),
	qr/^RestartSec=2\nExecStartPre=.*\n\z/m,
	'setup completes an older drop-in, and keeps its other lines');
unlike(as_root(@setup, @cluster), qr/systemd now/, '... once');

as_root(@setup, @cluster, '--auto-restart=off');
as_root(@setup, @cluster);
is(property('Restart'), 'no', 'an option declines that, also for later runs');
as_root(@setup, @cluster, '--auto-restart=on');
is(property('Restart'), 'on-abnormal', '... until it is asked for');
as_root(qw(pg_leaderctl leave), @cluster);
ok(property('Restart') eq 'no' && !-e $drop_in && !-e $of_all,
	'leave undoes it');
as_root('systemctl', 'stop', $unit);

# --- A plain directory, whose name systemd must not expand, and a unit with a Restart= of its own

# systemd does not wait for the server of a simple unit, which here is slow to write postmaster.pid.
my $folder     = PostgreSQL::Test::Utils::tempdir_short();
my $plain      = "$folder/50%n off";
my ($programs) = run_command([qw(pg_config --bindir)]);
symlink $plain, "$folder/link" or die "could not create a link: $!";
append_to_file("$folder/plain.service", <<"END");
[Service]
User=postgres
ExecStart=/bin/sh -c 'sleep 0.3; exec $programs/postgres -D $folder/link'
KillSignal=SIGINT
KillMode=mixed
Restart=on-abort
END
as_root('cp', "$folder/plain.service", '/etc/systemd/system');
system_or_bail(qw(initdb --no-sync -D), $plain);
append_to_file("$plain/postgresql.conf", "port = 6000\n");
as_root(qw(systemctl start plain));
PgLeader::Process::poll(sub { answers('SELECT true') })
  or die 'the unit does not run the server';
eval { as_root(@setup, '--unit=plain', '-D', $plain) };
is($@, '', 'setup works with a unit for a plain directory');
is((PgLeader::Systemd::properties('plain', 'Restart'))[1],
	'on-abort', 'a unit keeps its own Restart=');
starts_with_empty_files('plain', $plain, '... and');
as_root(qw(systemctl stop plain));

# --- Without a unit

as_root('env', 'TOKEN=private', @setup, '--pg-port=6000', '-D',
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
eval { as_root(@setup, '-D', $folder) };
like(
	$@,
	qr/owners of .* do not match/,
	"one user's configuration does not lead to another user");

done_testing();
