# A restart in place while the configuration files have errors.
#
# If this broke, a restart in place would end a server for an error in its configuration.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new;
$database->start_database;
my $primary = $database->wait_until_healthy;
my ($id)    = grep { $_ != $primary } $database->ids;
my $node    = $database->node($id);
my $pid     = $node->{_pid};

my $waits   = qr/cannot restart the server because its configuration/;
my $retries = qr/could not restart the server, will retry/;

# Returns the size of the log before the crash.
sub crash
{
	my $from = $database->log_size($id);

	kill 'KILL', $database->value($id, 'SELECT pg_backend_pid()');
	return $from;
}

foreach my $case (
	[ 'postgresql.auto.conf', "pg_leader.priority = 'high'", $waits ],
	[ 'postgresql.conf',      "work_mem = 'lots'",           $waits ],
	[ 'postgresql.conf',      'pg_leader.witness = on',      $retries ],
	[ 'pg_hba.conf',          'no such line',                $retries ])
{
	my ($name, $line, $message) = @$case;
	my $file = $node->data_dir . "/$name";
	my $size = -s $file;

	append_to_file($file, "$line\n");
	if ($name eq 'postgresql.auto.conf')
	{
		$node->reload;
		$database->wait_for_note($id, qr/not survive a restart.*priority/);
	}
	my $starts = $database->starts($id);
	$database->wait_for_log($id, $message, crash());
	truncate $file, $size or die "could not truncate $file: $!";
	kill 'HUP', $pid;
	$database->wait_for_restart($id, $starts);
	like(slurp_file($node->data_dir . '/postmaster.pid'),
		qr/\A$pid\n/, "a restart in place outlasts \"$line\" in $name");
}

# A start accepts these, so the restart must not wait.
my $starts = $database->starts($id);
$node->append_conf('postgresql.conf',
	"pg_leader.priority = 'high'\npg_leader.priority = 100\npg_leader.typo = 1"
);
my $from = crash();
$database->wait_for_restart($id, $starts);
unlike_now($database->log_of($id, $from),
	qr/$waits|$retries/, 'an overridden value or unknown name is no error');

# Each attempt that gets as far as pg_hba.conf starts a logging collector.
{
	my ($conf, $rules) =
	  map { $node->data_dir . "/$_" } qw(postgresql.conf pg_hba.conf);
	my %sizes = map { $_ => -s $_ } $conf, $rules;
	my $log   = $node->data_dir . '/log/retries';

	$node->append_conf('postgresql.conf',
		"logging_collector = on\nlog_filename = 'retries'");
	$node->append_conf('pg_hba.conf', 'no such line');
	crash();
	$database->wait_for(
		sub {
			my $count = () = (-e $log ? slurp_file($log) : '') =~ /$retries/g;
			kill 'HUP', $pid if $count > 0;
			return $count >= 6;
		},
		'several attempts');
	my %children = PgLeader::Process::children($pid);
	cmp_ok(scalar(grep { $_ eq 'Z' } values %children),
		'<=', 2, 'retries leave no zombies behind');

	$from   = $database->log_size($id);
	$starts = $database->starts($id);
	truncate $conf, $sizes{$conf} or die "could not truncate $conf: $!";
	$database->wait_for_log($id, $retries, $from);
	truncate $rules, $sizes{$rules} or die "could not truncate $rules: $!";
	kill 'HUP', $pid;
	$database->wait_for_restart($id, $starts);
}

$node->append_conf('postgresql.conf', 'pg_leader.witness = on');
$database->wait_for_log($id, $retries, crash());
$database->stop('fast', $id);
ok(!-e $node->data_dir . '/postmaster.pid',
	'a server that retries its restart can be stopped');

done_testing();
