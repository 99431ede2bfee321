# "list", "check", "config" and "restart --pending" agree on which nodes wait for a restart.
#
# If this broke, a change would stay without effect, or nodes would be restarted again and again.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use JSON::PP;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster = PgLeader::Cluster->new;
$cluster->start_database;
$cluster->make_primary(0);
$cluster->wait_until_healthy;
my $node    = $cluster->node(1);
my @servers = map { $cluster->node($_) } $cluster->ids;

sub output_of
{
	my @arguments = @_;
	my (undef, $output, $errors) = ctl(
		'-d' => 'postgres',
		'-h' => join(',', map { $_->host } @servers),
		'-p' => join(',', map { $_->port } @servers),
		@arguments);

	note $errors if $errors;
	return $output;
}

sub listed
{
	return join ' ',
	  map { $_->{pending_restart} // '-' }
	  @{ decode_json(output_of(qw(list --json)))->{nodes} };
}

sub pending_ok
{
	my ($expected, $name) = @_;
	my $restarts = () =
	  output_of(qw(restart --pending --dry-run)) =~ /would restart/g;

	is(listed(),  $expected,           "$name: list");
	is($restarts, $expected =~ tr/1//, "$name: restart");
	is( !!(output_of('check') =~ /restart is pending/),
		!!($expected =~ /1/),
		"$name: check");
	return;
}

output_of(qw(config set max_files_per_process=1000));
$cluster->ask(1, 'ALTER SYSTEM SET max_files_per_process = 800');
$cluster->reload(1);
pending_ok('0 1 0', 'a change that overrides a shared setting');

my $rules = $node->data_dir . '/pg_hba.conf';
chmod 0, $rules or die "could not change $rules: $!";
is(listed(), '0 1 0', 'list does not depend on pg_hba.conf');
chmod oct 600, $rules or die "could not change $rules: $!";

$cluster->ask(1, 'ALTER SYSTEM RESET max_files_per_process');
$cluster->stop('fast', 1);
$node->append_conf('postgresql.conf', 'cluster_name = from_file');
my $main  = $node->data_dir . '/postgresql.conf';
my $lines = slurp_file($main);
truncate $main, 0 or die "could not truncate $main: $!";
append_to_file($main, "wal_buffers = -1\n$lines");
$cluster->start(1);
$cluster->wait_until_healthy;
$cluster->reload(1);
is( $node->safe_psql(
		'postgres',
		q{SELECT source, pending_restart FROM pg_settings WHERE name = 'cluster_name'}
	),
	'command line|t',
	'PostgreSQL flags a line that the command line overrides');
pending_ok('0 0 0', 'such a line');

$cluster->reload_with(1, 'recovery_target_timeline = current');
pending_ok('0 0 0', 'a line that pg_leader overrides at each start');

like(
	output_of(qw(config set wal_buffers=1MB)),
	qr/\A(?!.*overridden).*pending restart/s,
	'a size that PostgreSQL has chosen is no override');
pending_ok('1 1 1', 'such a size');

output_of(qw(config reset wal_buffers));
$cluster->reload_with(1, 'wal_buffers = 1MB');
pending_ok('0 1 0', 'such a size on that node alone');

# --- Versions, and a library that has been replaced

$cluster->reload_with(1, 'wal_buffers = -1');
unlike(output_of('list'), qr/PostgreSQL/, 'equal versions are not listed');

# The server loads the library by a link, which stands for the installed file.
my $folder = PostgreSQL::Test::Utils::tempdir();
my ($installed) = `pg_config --pkglibdir` =~ /(.*)/;
symlink "$installed/pg_leader.so", "$folder/pg_leader.so"
  or die "could not create a link: $!";
$cluster->stop('fast', 1);
$node->append_conf('postgresql.conf',
	"dynamic_library_path = '$folder:\$libdir'");
$cluster->start(1);
$cluster->wait_until_healthy;
pending_ok('0 0 0', 'a library that is as it was loaded');

unlink "$folder/pg_leader.so" or die "could not remove the link: $!";
append_to_file("$folder/pg_leader.so", 'another file');
like(
	output_of('list'),
	qr/^ 1 .* pending\n +pg_leader [\d.]+ \(replaced on disk\), PostgreSQL \d/m,
	'list shows a replaced library');
is( join(' ',
		map { $_->{library_replaced} }
		  @{ decode_json(output_of(qw(list --json)))->{nodes} }),
	'0 1 0',
	'... also in JSON');
like(output_of('check'), qr/has since been replaced/,
	'... and so does check');

unlink "$folder/pg_leader.so" or die "could not remove the file: $!";
like(
	output_of(qw(restart --pending --json)),
	qr/"restarted": ?\[1\]/,
	'restart --pending restarts that node');
unlike(output_of('list'), qr/replaced|pending/,
	'... which is then up to date');

$cluster->ask_primary(
	q{CREATE OR REPLACE FUNCTION pg_leader_version() RETURNS text LANGUAGE sql
	  RETURN CASE WHEN pg_is_in_recovery() THEN '9.9' ELSE '9.8' END});
$cluster->wait_for_standbys(0);
like(
	output_of('list'),
	qr/^ 0 .*\n +pg_leader 9\.8, PostgreSQL .*\n 1 .*\n +pg_leader 9\.9,/m,
	'versions that differ are listed');

done_testing();
