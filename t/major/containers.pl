# Nodes of "pg_leaderctl run" go to a new major version, and their containers keep running.
#
# If this broke, the upgrade would end a container when it stops the server, or a container that
# is restarted in the middle would never come up again.

use strict;
use warnings;

use IPC::Run;
use PgLeader::Build;
use PgLeader::Major;
use PgLeader::RunNodes;
use PostgreSQL::Test::Utils;
use Test::More;

my ($from, $to) = ($PgLeader::Major::from, $PgLeader::Major::to);
my $version = q{SELECT current_setting('server_version_num')::int / 10000};
my $nodes   = PgLeader::RunNodes->new;

$nodes->start($_) foreach 0 .. 2;
$nodes->sql($nodes->await_primary,
	'CREATE TABLE kept AS SELECT generate_series(1, 1000) AS id; '
	  . PgLeader::Major::adapt_catalog());

# The image with both versions has the new one first in PATH.
$ENV{PATH} = "$PgLeader::Major::bindir:$ENV{PATH}";
$nodes->stop($_, 'INT') foreach reverse 0 .. 2;
$nodes->start($_) foreach 0 .. 2;
my $primary = $nodes->await_primary;
is($nodes->sql($primary, $version),
	$from, 'the new image runs the old version');

my ($killed, $other) = grep { $_ != $primary } 0 .. 2;
my @outputs = ('') x 3;
my @runs    = map {
	my @interrupter = (
		'LD_PRELOAD=' . PgLeader::Build::module('interrupter'),
		'INTERRUPT_BY=kill',
		'INTERRUPT_AT=rename PG_VERSION');

	$nodes->begin_command(
		$_, \$outputs[$_],
		$_ == $killed ? @interrupter : (),
		qw(pg_leaderctl upgrade));
} 0 .. 2;
$runs[$killed]->finish;
like(
	$outputs[$killed],
	qr/step: rename PG_VERSION$/,
	'one command is killed while the files are exchanged');

$nodes->stop($killed, 'INT');
$nodes->start($killed);
$nodes->await('the container to wait',
	sub { $nodes->said($killed) =~ /waiting for "pg_leaderctl upgrade"/ });
like(
	join(': ', $nodes->command($killed, qw(pg_leaderctl upgrade))),
	qr/\A0: .*runs PostgreSQL $to$/s,
	'its container can be restarted, and the command finishes there');
foreach my $id ($primary, $other)
{
	$runs[$id]->finish;
	like(
		($? >> 8) . ": $outputs[$id]",
		qr/\A0: .*runs PostgreSQL $to$/s,
		"node $id is upgraded");
}

# This dies if any container has ended.
$primary = $nodes->await_primary;
is($nodes->sql($_, "$version, count(*) FROM kept"),
	"$to|1000", "node $_ has the new version, and the rows")
  foreach 0 .. 2;

$nodes->command($killed, qw(pg_ctl stop));
is($nodes->stop($killed),
	0, 'afterwards, a container ends with its server again');
$nodes->start($killed);
ok($nodes->await_ready($killed), '... and starts with the new version');

done_testing();
