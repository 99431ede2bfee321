# check_recovery.pl ROOT: run by check_deb.sh.
#
# Types the manual's page on pgBackRest on three Debian hosts, from its configuration to a
# point-in-time recovery, as an account that may use sudo.  Only ssh is a stand-in.

use strict;
use warnings;

use PgLeaderDebian;
use Test::More;

END { PgLeaderDebian::finish() }

my ($root)  = @ARGV;
my $version = (glob "$root/usr/lib/postgresql/*")[0] =~ s{.*/}{}r;
my $unit    = "postgresql\@$version-main";
my $lock    = "/var/lib/postgresql/$version/main/postmaster.pid";

# The page on the setup tells the reader to set this variable.
my ($definition) = `cat docs/guide/setup.md` =~ /`(PG_MAJOR=.*?)`/;

my @hosts;

sub type
{
	my ($host, $commands) = @_;
	my $input = '';

	if ($commands =~ s/^ssh db(\d) (.*?) \|\s+//m)
	{
		my ($other, $remote) = ($hosts[$1], $2);
		$input = type($other, $remote) . "\n";
	}
	$host->run('cat >/run/typed', "$definition\n$commands");
	return $host->run(q{runuser -l dba -c 'bash -e /run/typed'}, $input);
}

# Waits until all hosts are voters whose servers their units run, and returns the primary.
sub await_cluster
{
	foreach my $host (@hosts)
	{
		PgLeaderDebian::wait_for(
			"$host->{name} to be a voter",
			sub {
				$host->answers("SELECT node_role = 'voter' AND"
					  . " (takes_writes OR server_state = 'streaming') FROM pg_leader_status"
				);
			});
		$host->run(
			"[ \$(systemctl show --value --property=MainPID $unit) = \$(head -n 1 $lock) ]"
		);
	}
	return PgLeaderDebian::wait_for(
		'a primary',
		sub {
			(   grep {
					$_->answers('SELECT takes_writes FROM pg_leader_status')
				} @hosts)[0];
		});
}

# Returns the hosts that the sentence before a block of commands names.
sub hosts_of
{
	my ($where) = @_;

	return @hosts          if $where =~ /every node/;
	return $hosts[1]       if $where =~ /any node/;
	return await_cluster() if $where =~ /the primary/;
	if ($where =~ /that node/)
	{
		my $primary = await_cluster();
		return (grep { $_ != $primary } @hosts[ 1, 2 ])[0];
	}
	my @named = map { $hosts[$_] } $where =~ /`db(\d)`/g
	  or die "no host is named: $where\n";
	return @named;
}

# Types the commands of a section, with $time in place of its example, and returns their output.
sub follow
{
	my ($page, $heading, $time) = @_;
	my ($section) = `cat $page` =~ /^## \Q$heading\E\n(.*?)(?:^## |\z)/ms
	  or die "$page has no section \"$heading\"\n";
	my @blocks = $section =~ /([^.]*?):\n\n```sh\n(.*?)^```$/msg
	  or die "\"$heading\" has no commands\n";
	my $output = '';

	while (my ($where, $commands) = splice @blocks, 0, 2)
	{
		$commands =~ s/2026-12-27 12:00:00\+00/$time/ if defined $time;
		foreach my $host (hosts_of($where))
		{
			my $printed = type($host, $commands);

			note "$host->{name}\$ $commands$printed";
			$output .= "$printed\n";
		}
	}
	return $output;
}

sub recover
{
	my $primary = await_cluster();

	$primary->sql('CREATE TABLE orders AS SELECT 42 AS id');
	my $time = $primary->sql('SELECT now()');
	$primary->sql('DROP TABLE orders');
	type($hosts[0], 'sudo pg_leaderctl switchover');

	unlike(follow('docs/guide/backup.md', 'Point-in-time recovery', $time),
		qr/warning/i, 'the recovery warns of nothing');
	await_cluster();
	foreach my $host (@hosts)
	{
		PgLeaderDebian::wait_for("$host->{name} to have the table",
			sub { $host->answers('SELECT id = 42 FROM orders') });
		pass("$host->{name} has the table again");
	}
	PgLeaderDebian::wait_for('check to pass',
		sub { ($hosts[0]->attempt('pg_leaderctl check'))[0] });
	like(
		follow('docs/guide/backup.md', 'Take backups'),
		qr/full backup.*full backup/s,
		'the new cluster takes backups');
	return;
}

my $is_done = eval {
	PgLeaderDebian::prepare($root, 3);
	local $ENV{SHARED} = '/mnt/shared';
	mkdir $ENV{SHARED} or die "could not create $ENV{SHARED}: $!\n";
	@hosts = map { PgLeaderDebian->new($_) } 0 .. 2;
	$_->run(<<"END") foreach @hosts;
dpkg -i /packages/new.deb
pg_createcluster $version main
systemctl start $unit
useradd --create-home --shell /bin/bash dba
echo 'dba ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/dba
chown postgres: /srv/shared
ln -s /srv/shared /mnt/archive
mkdir -p /etc/cron.d
END
	follow(
		't/lib/PgLeader/Runbook/variants.md',
		'Create a cluster host by host');

	# As in the manual's cluster for production
	type($_, 'sudo pg_leaderctl setup --stop-in-turn=900') foreach @hosts;
	follow('docs/guide/backup.md', $_)
	  foreach 'Configure pgBackRest', 'Turn on archiving', 'Take backups',
	  'Restore one node';
	recover();
	1;
};
ok($is_done, 'three hosts are backed up and recovered with pgBackRest')
  or diag($@);
done_testing();
