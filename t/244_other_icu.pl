# Hosts with another version of ICU than the last primary.  t/243 has the rules, with the C library.
#
# If this broke, a host whose ICU sorts differently would serve reads or be promoted, or one would be kept from that
# although no database uses what differs.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Build;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Http;
use PostgreSQL::Test::Utils;
use Test::More;

plan skip_all => 'PostgreSQL is built without ICU'
  if slurp_file(PgLeader::Build::server_headers() . '/pg_config.h') !~
  /^#define USE_ICU 1/m;

my $database = PgLeader::Cluster->new(settings => { stall_timeout => 0 });
my $http     = PgLeader::Http->new($database);
$database->start_database;
my $first = $database->wait_until_healthy;
my ($newer, $tailored) = $database->standbys($first);
my @servers = (
	'-d', 'postgres',
	'-h', join(',', map { $database->node($_)->host } $database->ids),
	'-p', join(',', map { $database->node($_)->port } $database->ids));

# Restarts a node with other_icu.c, compiled with those options.
sub restart_with_other_icu
{
	my ($id, @options) = @_;

	$database->stop('fast', $id);
	local $ENV{LD_PRELOAD} = PgLeader::Build::module('other_icu', @options);
	return $database->rejoin($id);
}

# "check" has each node visit its databases, and waits for that.
sub verdicts_ok
{
	my ($primary, $about, %is_fit) = @_;

	$database->wait_for_standbys($primary);
	ctl('check', @servers);
	foreach my $id (sort keys %is_fit)
	{
		$database->wait_for_sql(
			$primary,
			"SELECT count(*) = 1 FROM pg_leader_readiness WHERE node_id = $id AND "
			  . (
				$is_fit{$id}
				? "can_take_over = 'yes'"
				: "can_take_over = 'no' AND take_over_reason ~ 'other collations'"
			  ));
		$http->wait_for_code($id, '/replica', $is_fit{$id} ? 200 : 503);
	}
	return pass($about);
}

restart_with_other_icu($newer);
restart_with_other_icu($tailored, '-DONLY_TAILORED');
verdicts_ok(
	$first, 'ICU makes no difference while no database uses it',
	$newer    => 1,
	$tailored => 1);

$database->ask($first,
	q{CREATE DATABASE sorted TEMPLATE template0 ENCODING UTF8 LOCALE 'C' LOCALE_PROVIDER icu ICU_LOCALE 'en'}
);
verdicts_ok(
	$first,
	'a database in the common order excludes only the node that has another',
	$newer    => 0,
	$tailored => 1);
like(
	(ctl('check', @servers))[1] =~ s/\s+/ /gr,
	qr/another version of ICU than the last primary/,
	'... whose finding names the library');

$database->node($first)->safe_psql(
	'sorted',
	q{CREATE COLLATION book (provider = icu, locale = 'de-u-co-phonebk');
	CREATE TABLE word (word text COLLATE book PRIMARY KEY)});
verdicts_ok(
	$first, 'a column in a tailored order excludes both',
	$newer    => 0,
	$tailored => 0);

my %from = map { $_ => $database->log_size($_) } $newer, $tailored;
$database->power_off($first);
$database->wait_for(
	sub {
		grep {
			$database->log_of($_, $from{$_}) =~
			  /is not promoted because its collations differ/
		} keys %from;
	},
	'an election in vain');
ctl_answers(
	[ 'switchover', $newer, @servers ],
	0,
	qr/node $newer is the primary\n/,
	'neither is promoted until one is named');
$database->rejoin($first);
verdicts_ok(
	$newer, '... and then the others differ',
	$first    => 0,
	$tailored => 0);

done_testing();
