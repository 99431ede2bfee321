# The remedies of "pg_leaderctl check" for critical faults of one host are carried out.
#
# If this broke, the remedy for a critical fault of one host would not end that fault.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Files;
use PgLeader::Remedies;
use PostgreSQL::Test::Utils;
use Test::More;

BEGIN { allow_mounts() }

# Each server looks for locales in its data directory, too.
$ENV{LOCPATH} = '/proc/self/cwd';

my $database = PgLeader::Cluster->new(
	settings => { stall_timeout => 0, failover_slots => 'on' },
	conf     => "wal_level = logical\n");
my $primary = $database->start_database;
my ($one, $other) = $database->standbys($primary);
my $all = [ '-d', $database->connstr($database->ids) ];

sub file_of { return $database->node($_[0])->data_dir . "/$_[1]" }

sub run_sql
{
	my ($id, @statements) = @_;

	cmp_ok(scalar @statements, '>', 0, 'the remedy has a statement');
	$database->ask($id, $_) foreach @statements;
	return;
}

# Runs the commands of a remedy as on that node's host, after these replacements.
sub run_on
{
	my ($id, $replacements, @commands) = @_;

	foreach my $command (@commands)
	{
		$command =~ s/\Q$_\E/$replacements->{$_}/ foreach keys %$replacements;
		my ($program, @words) = split ' ', $command;

		if ($program eq 'pg_leaderctl')
		{
			is((ctl(@words, '-D', $database->node($id)->data_dir))[0],
				0, "$command works");
		}
		elsif ($program =~ /\A[A-Z]/)
		{
			$database->ask($id, $command);
		}
		else
		{
			local @ENV{qw(PGHOST PGPORT)} =
			  map { $database->node($id)->$_ } qw(host port);
			system_or_bail($program, @words);
		}
	}
	return;
}

# Returns what the file had.
sub replace
{
	my ($path, $text) = @_;
	my $former = slurp_file($path);

	$database->write_secret("$path.new", $text);
	rename "$path.new", $path or die "could not replace $path: $!";
	return $former;
}

#
# Configuration
#
$database->ask($one, 'ALTER SYSTEM SET pg_leader.commit_quorum = off');
$database->reload($one);
remedy_ok(
	'commits_unprotected', $all,
	qr/ALTER SYSTEM/,
	sub { run_sql($one, @_) });
$database->ask($one, 'ALTER SYSTEM RESET pg_leader.commit_quorum');
$database->reload($one);
ctl(qw(config set pg_leader.commit_quorum=off), @$all);
remedy_ok(
	'commits_unprotected',
	$all,
	qr/config reset/,
	sub {
		my (undef, @words) = split ' ', shift;
		is((ctl(@words, @$all))[0], 0, 'a shared value is reset');
	});

my $path = file_of($one, 'pg_leader.conf');
my $text =
  replace($path, slurp_file($path) =~ s/^shared_preload_libraries.*//mr);
remedy_ok(
	'parameter_lost configuration_lost',
	$all,
	qr/Restore that parameter/,
	sub { replace($path, $text); run_sql($one, @_) });

$path = $database->node_directory($one) . '/secret';
$text = replace($path, 'x' x 40);
$database->reload($one);
remedy_ok(
	'udp_rejected', $all,
	qr/the same secret/,
	sub { replace($path, $text); run_sql($one, @_) });

$database->wait_until_healthy;
$path = file_of($primary, 'pg_hba.conf');
$text = replace($path,
	"host replication pgleader all reject\n" . slurp_file($path));
$database->reload($primary);
$database->ask($primary,
	'SELECT pg_terminate_backend(pid) FROM pg_stat_replication');
causes_ok(
	[ 'check', @$all ],
	'cannot_stream',
	qr/takes no writes: commits wait/,
	'a rule that rejects the standbys');
causes_ok(
	[ 'list', @$all ],
	'stream_failed',
	qr/takes no writes: commits wait/,
	'... is the only finding of "list"',
	qr/\n\n[A-Z]+ .* to \S+ failed: .* pg_hba\.conf rejects/,
	'... whose first line has the error');
remedy_ok('commits_waiting cannot_stream',
	$all, qr/pg_hba\.conf/,
	sub { replace($path, $text); run_sql($primary, @_) });

$database->wait_until_healthy;
$path = $database->node_directory($one) . '/pgpass';
replace($path, "*:*:*:pgleader:wrong\n");
remedy_ok(
	'cannot_stream', $all,
	qr/password file/,
	sub { run_on($one, { FILE => $database->join_file($primary) }, @_) });

#
# What only a restart changes
#
$database->wait_until_healthy;
$database->ask($one, $_)
  foreach q{ALTER SYSTEM SET listen_addresses = ''},
  'ALTER SYSTEM SET wal_level = replica';
$database->restart($one);
remedy_ok(
	'not_listening',
	$all,
	qr/listen_addresses = 'localhost,127\.0\.0\.1'/,
	sub {
		my (undef, @if_it_runs) = @_;
		run_on($one, {}, @if_it_runs);
	});
$database->ask($primary,
	q{SELECT pg_create_logical_replication_slot('feed', 'pgoutput')});
remedy_ok(
	'slot_not_copied',
	$all,
	qr/Remove the cause/,
	sub {
		run_on($one, { NAME => 'wal_level', VALUE => 'logical' }, @_);
	});
$database->ask($primary, q{SELECT pg_drop_replication_slot('feed')});

#
# What a host lacks.  Relative paths lead into each server's own data directory.
#
sub install_locale
{
	return system_or_bail('cp', '-r', '/usr/lib/locale/C.utf8',
		file_of($_[0], 'own_locale'));
}

append_to_file(file_of($_, 'extra'), 'code') foreach $primary, $other;
install_locale($_)                           foreach $primary, $other;
$database->ask($primary, <<'END');
CREATE FUNCTION handler() RETURNS language_handler LANGUAGE c AS 'plpgsql', 'plpgsql_call_handler';
UPDATE pg_proc SET probin = './extra' WHERE proname = 'handler';
CREATE COLLATION own (locale = 'C');
UPDATE pg_collation SET collctype = 'own_locale' WHERE collname = 'own';
CREATE COLLATION outdated (provider = icu, locale = 'de', version = '1')
END

# A test cannot install a package.
remedy_ok(
	'library_missing', $all,
	qr/Install the package/,
	sub { append_to_file(file_of($one, 'extra'), 'code') });
remedy_ok(
	'locale_missing',
	$all,
	qr/Install that locale/,
	sub {
		return install_locale($one) unless -d '/usr/share/i18n/locales';
		run_on($one, { 'de_DE.UTF-8' => file_of($one, 'own_locale') }, @_);
	});
remedy_ok(
	'collation_version', $all,
	qr/refresh the collation version/,
	sub { run_on($primary, { NAME => 'outdated' }, @_[ 0, 1 ]) });

#
# Disks
#
my @disks = map { PostgreSQL::Test::Utils::tempdir() } $database->ids;
foreach my $id ($database->ids)
{
	system_or_bail(qw(mount -t tmpfs -o),
		'size=20m,mode=700', 'none', $disks[$id]);
	symlink $disks[$id], file_of($id, 'volume')
	  or die "could not create a link: $!";
}
$database->ask($primary,
	q{CREATE TABLESPACE small LOCATION '/proc/self/cwd/volume'});
$database->wait_for_standbys($primary);

rename file_of($one, 'volume'), file_of($one, 'aside')
  or die "could not rename: $!";
remedy_ok(
	'tablespace_unusable',
	$all,
	qr/Mount its volume/,
	sub {
		my $volume = file_of($one, 'volume');

		mkdir $volume, 0700;
		append_to_file("$disks[$one].fstab",
			"$disks[$one] $volume none bind\n");
		run_on($one, { '--all' => "--all --fstab $disks[$one].fstab" }, @_);
		unlink "$disks[$one].fstab";
	});

system "cat /dev/zero >'$disks[$one]/filler' 2>/dev/null";
remedy_ok(
	'disk_full',
	$all,
	qr/Free space/,
	sub {
		my $command = $_[0] =~ s/\bsudo //gr;

		like(
			qx{$command},
			qr/\t\Q$disks[$one]\E$|\/volume$/m,
			'the command for a full disk works as typed');
		unlink "$disks[$one]/filler";
	});

my $session = $database->open_session($primary,
		'SET temp_tablespaces = small; SET temp_buffers = 100;'
	  . ' CREATE TEMPORARY TABLE own AS SELECT repeat(n::text, 100) FROM generate_series(1, 10000) AS n'
);
system "cat /dev/zero >'$disks[$primary]/filler' 2>/dev/null";
remedy_ok(
	'disk_filled_by_sessions', $all,
	qr/End the sessions/,
	sub { run_on($primary, {}, @_) });

$database->stop('immediate', $database->ids);
system_or_bail('umount', '--lazy', $_)
  foreach file_of($one, 'volume'), @disks;
done_testing();
