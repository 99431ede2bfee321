# check_quick_start.pl ROOT: run by check_deb.sh.
#
# Types the README's quick start on three Debian hosts, as an account that may use sudo.
# Only ssh is a stand-in.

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

sub type
{
	my ($host, $commands) = @_;
	my $input = '';

	if ($commands =~ s/^ssh db(\d) (.*?) \|\s+//)
	{
		my ($other, $remote) = ($hosts[$1], $2);
		$input = (type($other, $remote))[1] . "\n";
	}
	$host->run('cat >/run/typed', $commands);
	return $host->attempt(q{runuser -l dba -c 'bash -e /run/typed'}, $input);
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
