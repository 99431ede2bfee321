# check_quick_start.pl ROOT: run by check_deb.sh.
#
# Types the README's quick start on three Debian hosts, as an account that may use sudo.
# Only scp is a stand-in.

use strict;
use warnings;

use PgLeaderDebian;
use Test::More;

END { PgLeaderDebian::finish() }

my ($root)  = @ARGV;
my $version = (glob "$root/usr/lib/postgresql/*")[0] =~ s{.*/}{}r;
my ($text)  = `cat README.md` =~ /^## Quick start\n(.*?)^## /ms;

PgLeaderDebian::prepare($root, 3);
my @hosts = map { PgLeaderDebian->new($_) } 0 .. 2;
$_->run(<<"END") foreach @hosts;
dpkg -i /packages/new.deb
pg_createcluster $version main
systemctl start postgresql\@$version-main
useradd --create-home --shell /bin/bash dba
echo 'dba ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/dba
END

my $as_reader = q{runuser -l dba -c 'bash -e /run/typed'};

sub type
{
	my ($host, $commands) = @_;
	my $input = '';

	if ($commands =~ /^scp -p db(\d):(\S+) \.$/)
	{
		my ($other, $file) = ($hosts[$1], $2);
		$input    = (type($other, "cat $file"))[1] . "\n";
		$commands = "umask 077; cat >$file";
	}

	# Without a terminal, a prompt reads the standard input.
	$input = "typed\ntyped\n" if $commands =~ /--pwprompt/;
	$commands =~ s/^psql /PGPASSWORD=typed psql /;
	$host->run('cat >/run/typed', $commands);
	return $host->attempt($as_reader, $input);
}

# Types commands on all hosts, and only then waits for their end.
sub type_together
{
	my ($commands) = @_;

	$_->run(
		"cat >/run/typed; { set +e; $as_reader; echo \$? >/run/status; }"
		  . ' </dev/null >/run/output 2>&1 &',
		$commands) foreach @hosts;
	foreach my $host (@hosts)
	{
		PgLeaderDebian::wait_for("the end of $commands",
			sub { ($host->attempt('test -s /run/status'))[0] });
		note "$host->{name}\$ $commands" . $host->run('cat /run/output');
		is($host->run('cat /run/status'),
			0, "$host->{name}: " . (split /\n/, $commands)[0]);
	}
	return;
}

# Numbers differ from run to run, and either standby may be elected.
sub shape_of
{
	my ($output) = @_;
	return join "\n", sort split /\n/,
	  $output =~ s/(?<!db)\d[\d.]*( k?B)?|db[12]/N/gr =~ s/ +/ /gr;
}

while ($text =~
	/(On `db[^\n]+)\n\n```sh\n(.*?)^```\n(?:\n```text\n(.*?)^```)?/msg)
{
	my ($where, $commands, $shown) = ($1, $2, $3);

	if ($where =~ /the same time/)
	{
		type_together($commands);
		next;
	}
	foreach my $host (map { $hosts[$_] } $where =~ /`db(\d)`/g)
	{
		my ($is_done, $output);

		# A reader is slower than a failover.
		PgLeaderDebian::wait_for(
			"the output that the README shows for $commands",
			sub {
				($is_done, $output) = type($host, $commands);
				note "$host->{name}\$ $commands$output";
				return !defined $shown
				  || shape_of($output) eq shape_of($shown);
			});
		ok($is_done, "$host->{name}: " . (split /\n/, $commands)[0]);
	}
}
ok( $hosts[0]
	  ->answers('SELECT pg_is_in_recovery() AND count(*) > 0 FROM visit'),
	"the former primary has the new one's row");

done_testing();
