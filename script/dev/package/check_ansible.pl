# check_ansible.pl ROOT: run by check_deb.sh.
#
# Debian's Ansible runs the role that the package has installed, from a fourth host and over
# SSH, on three hosts that have no PostgreSQL yet.  Meanwhile two clients write.  One keeps its
# connection, and so measures each time without writes.  The other connects anew for each
# row, and so would find a second primary.
#
#	SCENARIOS='...'		only some of those in @scenarios

use strict;
use warnings;

use IPC::Run;
use List::Util qw(first max pairkeys uniq);
use PgLeaderDebian;
use Test::More;

END { PgLeaderDebian::finish() }

# The first two make their own cluster.  The others take any that is there.
my @scenarios = (
	used        => \&start_with_database,
	empty       => \&start_empty,
	again       => \&repeat,
	settings    => \&change_settings,
	rebuild     => \&rebuild_in_turn,
	upgrade     => \&upgrade_package,
	needrestart => \&ask_needrestart,
	turns       => \&stop_in_turn);
my %scenarios = @scenarios;
my @chosen    = split ' ', $ENV{SCENARIOS} || join ' ', pairkeys @scenarios;
die "there is no scenario \"$_\"\n" foreach grep { !$scenarios{$_} } @chosen;

my ($root)  = @ARGV;
my $version = (glob "$root/usr/lib/postgresql/*")[0] =~ s{.*/}{}r;
my $unit    = "postgresql\@$version-main";
my $log     = "/var/log/postgresql/postgresql-$version-main.log";
my $package = "postgresql-$version-pg-leader";

# The commands of the manual
my ($section) = `cat docs/guide/setup.md` =~ /^## Ansible\n(.*)/ms;
my ($copy_example, $run_play, $run_check) =
  $section =~ /^```sh\n(.*?)\n```$/msg;

# The string of docs/guide/clients.md
my $conninfo =
	'host=10.9.0.10,10.9.0.11,10.9.0.12 dbname=shop user=app password=secret'
  . ' target_session_attrs=read-write connect_timeout=2 tcp_user_timeout=5000'
  . ' keepalives_idle=2 keepalives_interval=1 keepalives_count=3';
my $psql = (glob '/usr/lib/postgresql/*/bin/psql')[-1];

# No switchover takes this many seconds, even on a busy machine.  The exact checks are those that
# count the changes of primary and the client's connections.
my $pause_limit = 15;

my ($controller, @hosts, @clients, $secret, $upgrades);

# A play installs PostgreSQL on three hosts.
$PgLeaderDebian::patience *= 4;

sub wait_for
{
	my (@arguments) = @_;
	return PgLeaderDebian::wait_for(@arguments);
}

sub names_of
{
	my (@some) = @_;
	return join ' ', map { $_->{name} } @some;
}

# The hosts

# Its only repository is a directory with both packages.
sub prepare_host
{
	my ($host) = @_;

	$host->run(<<"END", $controller->run('cat ~/.ssh/id_ed25519.pub') . "\n");
useradd --create-home --password '*' dba
install -D --owner=dba --mode=600 /dev/stdin ~dba/.ssh/authorized_keys
echo 'dba ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/dba
systemctl enable --now ssh
dpkg --purge postgresql-$version
rm /etc/postgresql-common/createcluster.d/none.conf /var/lib/apt/lists/*_*
echo 'deb [trusted=yes] file:/packages ./' >/etc/apt/sources.list
END
	publish($host);

	# Ansible would try its connection to the former host.
	$controller->run('rm -rf ~/.ansible/cp');
	return;
}

# Each upgrade is the same package with a higher version.
sub publish
{
	my ($host) = @_;

	$host->run(<<"END") if $upgrades;
cd /packages
dpkg-deb --raw-extract new.deb /tmp/newer
sed -i 's/^Version: .*/Version: 99.$upgrades-1/' /tmp/newer/DEBIAN/control
dpkg-deb -Znone --build /tmp/newer new.deb
rm -r /tmp/newer
END
	$host->run(<<"END");
cd /packages
for file in new.deb postgresql-${version}_*.deb; do
	dpkg-deb --field \$file
	printf 'Filename: ./%s\\nSize: %s\\nSHA256: %s\\n\\n' \\
		\$file \$(stat -c %s \$file) \$(sha256sum <\$file | cut -c -64)
done >Packages
END
	return;
}

sub prepare_controller
{
	$controller->run(<<'END', <<'CONFIGURATION');
cat >~/.ansible.cfg
dpkg -i /packages/new.deb
ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
END
[defaults]
remote_user = dba
timeout = 180
internal_poll_interval = 0.05
[connection]
pipelining = true
[ssh_connection]
ssh_args = -o ControlMaster=auto -o ControlPersist=600 -o StrictHostKeyChecking=accept-new
usetty = false
CONFIGURATION
	return;
}

# Leaves empty hosts, and the example as the manual has it.
sub begin_anew
{
	check_rows() if @clients;
	$upgrades = 0;
	$_->rebuild foreach @hosts;
	@hosts = map { PgLeaderDebian->new($_) } 0 .. 2 unless @hosts;
	prepare_host($_) foreach @hosts;
	$controller->run(<<"END");
rm -rf /srv/ansible
mkdir -p /srv/ansible/play
cp /packages/new.deb /srv/ansible/${package}_0_all.deb
END
	type($copy_example);
	$secret = type('cat cluster.secret');

	# A busy machine must not cause an election.
	set_variable(pg_leader_setup_options =>
		  '[--set=pg_leader.election_timeout_min=3s, --set=pg_leader.election_timeout_max=4s]'
	);
	return;
}

# Ansible

sub type
{
	my ($commands) = @_;
	return $controller->run("cd /srv/ansible/play\n$commands");
}

sub set_variable
{
	my ($name, $value) = @_;

	type(
		"sed -i '/ $name:/d' inventory.yml; echo '    $name: $value' >>inventory.yml"
	);
	return;
}

# Returns whether the play has succeeded, and its output.
sub attempt_play
{
	my ($command) = @_;
	my ($is_done, $output) = $controller->attempt(
		"cd /srv/ansible/play; export LC_ALL=C.UTF-8; $command");

	note("\$ $command\n$output");
	ok(index($output, $secret) < 0, 'the output does not have the secret');
	return ($is_done, $output);
}

# Returns the command for a play that takes one host at a time.
sub serial_play
{
	type(
		q{sed 's/^  become:/  serial: 1\n  order: reverse_inventory\n&/' site.yml >serial.yml}
	);
	return $run_play =~ s/site\./serial./r;
}

sub changed_hosts
{
	my ($output) = @_;
	return join ' ', $output =~ /^(db\d) +: ok=\d+ +changed=[1-9]/mg;
}

# Returns the hosts for which the play reports a change.
sub play
{
	my ($command) = @_;
	my ($is_done, $output) = attempt_play($command // $run_play);

	die "the play failed\n" unless $is_done;
	return changed_hosts($output);
}

# The clients

sub start_clients
{
	my ($primary) = @_;

	$primary->sql(<<'END');
CREATE ROLE app LOGIN PASSWORD 'secret';
CREATE DATABASE shop OWNER app;
\connect shop
SET ROLE app;
CREATE TABLE orders (id uuid PRIMARY KEY DEFAULT gen_random_uuid());
END

	# A line is an acknowledged row, its time, and its session.
	my $client = <<'END';
insert="INSERT INTO orders DEFAULT VALUES
	RETURNING id, extract(epoch FROM now()), inet_server_addr() || ':' || inet_client_port();"
until [ -e /mnt/enough ]; do
	perl -e '$| = 1; do { print "$ARGV[0]\n"; select undef, undef, undef, $ARGV[1] }
		until $ARGV[2] eq "roaming" || -e "/mnt/enough"' "$insert" "$3" "$2" |
		"$0" -XAtq -v ON_ERROR_STOP=1 "$1" >>"/mnt/$2" 2>>"/mnt/$2.error"
done
END
	unlink map { "/mnt/$_" } qw(enough steady roaming);
	@clients =
	  map {
		IPC::Run::start([ 'bash', '-c', $client, $psql, $conninfo, @$_ ])
	  }[ steady => 0.05 ], [ roaming => 0.5 ];
	await_writes();
	return;
}

sub rows_of
{
	my ($client) = @_;

	open my $file, '<', "/mnt/$client" or return ();
	return map { /^(.*)\|(.*)\|(.*)\n/ ? [ $1, $2, $3 ] : () } readline $file;
}

# The first may have been committed earlier.
sub await_writes
{
	foreach my $client (qw(steady roaming))
	{
		my $goal = 2 + (() = rows_of($client));
		wait_for("writes of the $client client",
			sub { (() = rows_of($client)) >= $goal });
	}
	return;
}

sub check_rows
{
	system('touch', '/mnt/enough');
	$_->finish foreach splice @clients;

	my @ids = map { $_->[0] } map { rows_of($_) } qw(steady roaming);
	my $query =
		"\\connect shop\nSELECT count(*) = "
	  . @ids
	  . " FROM orders WHERE id = ANY ('{"
	  . join(',', @ids) . "}')";
	foreach my $host (@hosts)
	{
		wait_for("all rows on $host->{name}", sub { $host->answers($query) });
		pass("$host->{name} has all " . @ids . ' acknowledged rows');
	}
	return;
}

# What happens to the cluster

# Returns the primary.
sub await_whole
{
	foreach my $host (@hosts)
	{
		wait_for(
			"$host->{name} to be a voter",
			sub {
				$host->answers("SELECT node_role = 'voter' AND"
					  . " (takes_writes OR server_state = 'streaming') FROM pg_leader_status"
				);
			});
	}
	wait_for('the cluster to be ready for a failover',
		sub { ($hosts[0]->attempt('pg_leaderctl check'))[0] });
	return wait_for(
		'a primary',
		sub {
			first { $_->answers('SELECT takes_writes FROM pg_leader_status') }
			  @hosts;
		});
}

sub count_starts
{
	my ($host) = @_;
	return $host->run("grep -c 'LOG:  starting PostgreSQL' $log");
}

# Returns the number of times that the steady client has had to connect again since a row, and
# the longest time between two of its rows.
sub interruptions_since
{
	my ($what, $first) = @_;

	await_writes();
	my @rows = rows_of('steady');
	splice @rows, 0, $first - 1;
	my $count = uniq(map { $_->[2] } @rows) - 1;
	my $pause = max map { $rows[$_][1] - $rows[ $_ - 1 ][1] } 1 .. $#rows;

	diag(sprintf '%s: %d interruptions, at most %.2f s between two rows',
		$what, $count, $pause);
	return ($count, $pause);
}

# Runs "action", and checks what that has cost.  "switchovers" lists the numbers of them that are
# right, and "restarted" the hosts whose servers have to start exactly once.  No other may, except
# for the one that is "rebuilt".
sub observe
{
	my ($what, $action, %expected) = @_;
	my @kept   = grep { $_ != ($expected{rebuilt} // 0) } @hosts;
	my $term   = await_whole()->sql('SELECT term FROM pg_leader_status');
	my %starts = map { $_ => count_starts($_) } @kept;
	my $first  = () = rows_of('steady');

	$action->();

	my $primary = await_whole();
	my ($count, $pause) = interruptions_since($what, $first);
	my @reasons = split /\n/,
	  $primary->sql(
		"SELECT reason FROM pg_leader_primary_changes WHERE term > $term");

	ok( (grep { $_ == @reasons } @{ $expected{switchovers} // [0] }),
		"$what: the primary has changed " . @reasons . ' times');
	is( join(', ',
			grep { !/^(switchover requested|primary shut down)$/ } @reasons),
		'',
		'... never by a failover');
	cmp_ok($count, '<=', scalar @reasons, '... nothing else ended a session');
	cmp_ok($pause, '<',  $pause_limit,    '... writes did not stop for long');
	is( names_of(map { ($_) x (count_starts($_) - $starts{$_}) } @kept),
		names_of(@{ $expected{restarted} // [] }),
		'... the right servers have restarted');
	return;
}

sub all_show
{
	my ($setting, $value) = @_;

	foreach my $host (@hosts)
	{
		wait_for(
			"$setting = $value on $host->{name}",
			sub {
				$host->answers(
					"SELECT current_setting('$setting') = '$value'");
			});
	}
	pass("all nodes have $setting = $value");
	return;
}

sub hosts_where
{
	my ($command) = @_;
	return names_of(grep { ($_->attempt($command))[0] } @hosts);
}

# Compares the inodes, which the role does not.
sub all_run_installed_library
{
	is(hosts_where(<<"END"), 'db0 db1 db2', 'all run the installed library');
pid=\$(head -n 1 /var/lib/postgresql/$version/main/postmaster.pid)
[ \$(awk '/pg_leader.so/ { print \$5; exit }' /proc/\$pid/maps) = \\
	\$(stat -c %i /usr/lib/postgresql/$version/lib/pg_leader.so) ]
END
	return;
}

# The scenarios

# With the commands of the manual, and so with a file.  The database is not on the first host.
sub start_with_database
{
	begin_anew();

	my $used = $hosts[1];
	$used->run(<<"END");
dpkg -i /packages/postgresql-${version}_*.deb
pg_conftool $version main set listen_addresses '*'
echo 'host all app samenet scram-sha-256' >>/etc/postgresql/$version/main/pg_hba.conf
systemctl restart $unit
END
	start_clients($used);

	my $first  = () = rows_of('steady');
	my $starts = count_starts($used);
	is(play(), 'db0 db1 db2', 'a cluster is made from a database in use');
	is(await_whole()->{name}, $used->{name}, '... whose host is the primary');
	my ($count, $pause) = interruptions_since('a database in use', $first);
	is(count_starts($used) - $starts, 1, '... and has restarted once');
	is($count,                        1, '... which alone ended a session');
	cmp_ok($pause, '<', $pause_limit, '... and not for long');
	all_show(work_mem => '8MB');

	observe('the same file again',
		sub { is(play(), '', 'the same file is not installed again') });
	return;
}

# From a repository
sub start_empty
{
	begin_anew();
	set_variable(pg_leader_package => $package);

	is(play($run_check), 'db0 db1 db2', 'check mode works on empty hosts');
	is(hosts_where('test -e /usr/bin/pg_leaderctl'),
		'', '... and installs nothing');

	foreach my $case ([ "$run_play --limit=db0,db1", 'db2' ],
		[ serial_play(), 'db0, db1' ])
	{
		my ($is_done, $output) = attempt_play($case->[0]);
		ok(!$is_done && $output =~ /These take no part now: $case->[1]\./,
			"a new cluster is refused without $case->[1]");
	}
	is(play($run_check), 'db0 db1 db2',
		'check mode works where only some hosts have the package');
	is(hosts_where("test -e /var/lib/postgresql/$version/main.pg_leader"),
		'', 'none of this has made a node');

	is(play("$run_play --forks=1 -vvv --diff"),
		'db0 db1 db2', 'empty hosts become a cluster, even with one fork');
	start_clients(await_whole());
	all_show(work_mem => '8MB');
	is( hosts_where(
			"{ journalctl; cat $log; find /run /tmp ~/.ansible* ~dba -type f -exec cat {} +; } | grep -qaF $secret"
		),
		'',
		'neither a log nor a temporary file has the secret');
	return;
}

sub repeat
{
	observe(
		'no change',
		sub {
			is(play(),           '', 'a second run changes nothing');
			is(play($run_check), '', 'nor would it in check mode');
		});
	return;
}

sub change_settings
{
	type(q{sed -i "s/^work_mem.*/lock_timeout = '1min'/" cluster.conf});
	observe(
		'a setting that reloads',
		sub {
			my (undef, $output) = attempt_play($run_check);
			is(changed_hosts($output), 'db0',
				'check mode announces a setting');
			like($output, qr/would reset work_mem/,
				'... and what it removes');
			all_show(lock_timeout => 0);
			(my $is_done, $output) = attempt_play($run_play);
			is($is_done && changed_hosts($output),
				'db0', 'the play changes it');
			like($output, qr/would reset work_mem/, '... and says so too');
		});
	all_show(lock_timeout => '1min');
	all_show(work_mem     => '4MB');

	type(q{echo 'shared_buffers = 64MB' >>cluster.conf});
	observe(
		'a setting that needs a restart', \&play,
		switchovers => [1],
		restarted   => \@hosts);
	all_show(shared_buffers => '64MB');
	return;
}

# The primary is rebuilt first, so there is at least one switchover.
sub rebuild_in_turn
{
	my $primary  = await_whole();
	my $settings = $primary->sql('SHOW shared_buffers');
	my @options  = ('', ' --limit=HOST', '');

	foreach my $host ($primary, grep { $_ != $primary } @hosts)
	{
		my $option = shift(@options) =~ s/HOST/$host->{name}/r;

		observe(
			"$host->{name} is rebuilt",
			sub {
				$host->rebuild;
				prepare_host($host);
				is(play("$run_play$option"),
					$host->{name}, "the play$option changes only that host");
			},
			rebuilt     => $host,
			switchovers => [ $host == await_whole() ? 1 : 0 ]);
		is($host->sql('SELECT count(*) FROM pg_leader_nodes'),
			3, "$host->{name} has taken its former place");
	}
	all_show(shared_buffers => $settings);
	return;
}

sub release
{
	$upgrades++;
	publish($_) foreach @hosts;
	set_variable(pg_leader_package => "$package=99.$upgrades-1");
	return;
}

sub upgrade_package
{
	release();
	observe(
		'an upgrade on all hosts',
		sub {
			is(play($run_check), 'db0 db1 db2', 'check mode announces it');
			is(play(),           'db0 db1 db2', 'the play upgrades all');
		},
		switchovers => [1],
		restarted   => \@hosts);
	all_run_installed_library();

	my $primary = await_whole();
	my ($standby, $other) = grep { $_ != $primary } @hosts;

	release();
	observe(
		'an upgrade on one standby',
		sub { play("$run_play --limit=$standby->{name}") },
		restarted => [$standby]);
	observe(
		'an upgrade on the rest, one host at a time',
		sub {
			my ($is_done, $output) =
			  attempt_play(serial_play() . ' serial.yml');
			my $rounds = () = $output =~ /^TASK .*Restart the nodes/mg;
			is($is_done && $rounds,
				2, 'the restarts wait for the last host, in both plays');
		},
		switchovers => [1],
		restarted   => [ grep { $_ != $standby } @hosts ]);
	all_run_installed_library();
	return;
}

# Returns the units that needrestart would restart.
sub listed_by_needrestart
{
	my ($host) = @_;
	my $output = $host->run('needrestart -r l -l');

	note($output);
	return ($output =~ /^Services to be restarted:\n(.*?)^$/ms)[0] // '';
}

sub ask_needrestart
{
	my $primary = await_whole();

	observe(
		'the library is replaced',
		sub {
			$_->run('dpkg -i /packages/new.deb') foreach @hosts;
			$primary->run('dpkg -i /packages/needrestart_*.deb');
			unlike(listed_by_needrestart($primary),
				qr/postgresql/, 'needrestart leaves the server alone');
		});

	my $rule =
	  $primary->run("dpkg -L $package | grep 'needrestart/.*\\.conf'");
	$primary->run("mv $rule /tmp/rule");
	like(listed_by_needrestart($primary),
		qr/\Q$unit/, "... but would restart it without the package's rule");
	$primary->run("mv /tmp/rule $rule; dpkg --purge needrestart");

	observe(
		'the play makes up for the restarts', \&play,
		switchovers => [1],
		restarted   => \@hosts);
	all_run_installed_library();
	return;
}

# Runs a command on all hosts at once, and checks that their servers were down one after another.
sub on_all_at_once
{
	my ($command) = @_;
	my %lines = map { $_ => $_->run("wc -l <$log") } @hosts;

	# All go on when their pipes are closed, however slowly they have begun.
	$_->run(<<"END") foreach @hosts;
mkfifo /run/go
systemd-run --quiet --remain-after-exit --unit=at-once sh -c 'cat /run/go; rm /run/go; $command'
END
	my @pipes = map {
		open my $pipe, '>', "/proc/$_->{init}/root/run/go"
		  or die "could not open the pipe of $_->{name}: $!\n";
		$pipe;
	} @hosts;
	close $_ foreach @pipes;

	foreach my $host (@hosts)
	{
		my $state = wait_for(
			"the command on $host->{name}",
			sub {
				$host->run(
					'systemctl show --value --property=SubState at-once') =~
				  s/^running$//r;
			});
		is($state, 'exited', "$host->{name}: $command");
		$host->run('systemctl stop at-once');
	}
	await_whole();

	my @times = map { @$_ } sort { $a->[0] cmp $b->[0] } map {
		[
			$_->run("tail -n +$lines{$_} $log") =~ /
			^(\S+\ \S+) [^\n]* received\ fast\ shutdown\ request .*?
			^(\S+\ \S+) [^\n]* database\ system\ is\ ready\ to\ accept/msx
		]
	} @hosts;
	is(scalar @times, 2 * @hosts, 'each server has stopped and started');
	is("@times",      join(' ', sort @times), '... one after another');
	return;
}

# The primary may hand over to a node whose turn is yet to come.
sub stop_in_turn
{
	set_variable(pg_leader_stop_in_turn => 300);
	observe(
		'stops are to wait for their turn',
		sub {
			is(play(), 'db0 db1 db2', 'the play sets the option');
			is(play(), '',            '... once');
			set_variable(pg_leader_stop_in_turn => '""');
			is(play(), '', '... and leaves it alone unless it is declared');
		});
	observe(
		'all servers are restarted at once',
		sub { on_all_at_once("systemctl restart $unit") },
		switchovers => [ 1 .. 3 ],
		restarted   => \@hosts);
	observe(
		"PostgreSQL's package is upgraded on all hosts at once",
		sub {
			on_all_at_once("dpkg -i /packages/postgresql-${version}_*.deb");
		},
		switchovers => [ 1 .. 3 ],
		restarted   => \@hosts);
	return;
}

my $is_done = eval {
	PgLeaderDebian::prepare($root, 4);
	$controller = PgLeaderDebian->new(3);
	prepare_controller();
	if ($chosen[0] !~ /^(used|empty)$/)
	{
		begin_anew();
		play();
		start_clients(await_whole());
	}
	foreach my $name (@chosen)
	{
		diag("== $name");
		$scenarios{$name}->();
	}
	check_rows();
	1;
};
ok($is_done, 'the role keeps three hosts') or diag($@);
diag("== the clients\n", `tail /mnt/steady.error /mnt/roaming.error 2>&1`)
  unless Test::More->builder->is_passing;
done_testing();
