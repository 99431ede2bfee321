# The checks of logins and settings between nodes, and a new primary that admits no standby.
#
# If this broke, a wrong pg_hba.conf or password, or a setting that differs, would
# show first after a failover; and a new primary that admits no standby would keep
# the cluster without writes for a minute.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Symbol qw(gensym);
use Test::More;

my $database = PgLeader::Cluster->new(settings => { stall_timeout => '3s' });
my $primary  = $database->start_database;
my ($one, $other) = grep { $_ != $primary } $database->ids;

my $healthy = qr/\A\z/;
my $at_risk = qr/might not survive the loss of its primary/;

sub set_method
{
	my ($method, @ids) = @_;

	foreach my $id (@ids)
	{
		my $file = $database->node($id)->data_dir . '/pg_hba.conf';
		my $rest = slurp_file($file) =~ s/^host replication all all .*\n//r;

		unlink $file;
		append_to_file($file, "host replication all all $method\n$rest");
		$database->reload($id);
	}
	return;
}

sub streams
{
	return $database->ask($primary,
		q{SELECT pid FROM pg_stat_replication WHERE application_name ~ '^pg_leader_' ORDER BY 1}
	);
}

#
# Refusals that have the same SQLSTATE are told apart
#
{
	my $file     = $database->node($one)->data_dir . '/pg_hba.conf';
	my $rules    = slurp_file($file);
	my ($socket) = split /,/,
	  $database->value($one, 'SHOW unix_socket_directories');

	unlink $file;
	append_to_file($file,
			"local all by_trust trust\nlocal all by_peer peer\n"
		  . "local all by_reject reject\n$rules");
	$database->reload($one);
	foreach my $case (
		[ by_trust  => qr/name a role that is a member/ ],
		[ by_peer   => qr/name a role that is a member/ ],
		[ by_reject => qr/Admit this client/ ])
	{
		my ($role, $remedy) = @$case;
		my (undef, $output) = ctl(qw(check -U),
			$role, '-h', $socket, '-p', $database->node($one)->port);

		like($output =~ s/\s+/ /gr, $remedy, "the remedy for role $role");
	}
}

#
# A standby wants a password, which the other nodes lack
#
my $passfile = $database->node($one)->basedir . '/passwords';

# Other methods than SCRAM need the option that the manual names.
foreach my $id ($database->ids)
{
	my $conninfo =
	  $database->value($id, 'SHOW primary_conninfo') =~ s/'/''/gr;

	$database->node($id)
	  ->append_conf('postgresql.conf',
		"primary_conninfo = '$conninfo channel_binding=disable'");
}
set_method('trust', $database->ids);
$database->wait_for_sql($_,
	"SELECT conninfo ~ 'channel_binding=disable' FROM pg_stat_wal_receiver")
  foreach $one, $other;
system_or_bail('cp', '-p', $database->node_directory($one) . '/pgpass',
	$passfile);
foreach my $file (map { $database->node_directory($_) . '/pgpass' } $primary,
	$other)
{
	$database->write_secret($file,
		slurp_file($file) =~ s/^\*:\*:\*:/*:*:postgres:/mr);
}
$database->wait_until_healthy;
my $streams = streams();

set_method('scram-sha-256', $one);
$database->note_ok(
	$other,
	[
		$at_risk,
		qr/it cannot log in at node $one for replication: .*no password supplied/
	],
	'a login fails');
$database->note_ok(
	$_,
	[ $at_risk, qr/node $other cannot log in at node $one/ ],
	"... as the others know, on node $_") foreach $primary, $one;
$database->note_ok(
	$one,
	qr/node $primary cannot log in at node $one/,
	'... and so does that of the primary');

# A walreceiver may insist on a primary, but its login is tried at standbys.
foreach my $id ($primary, $other)
{
	$database->node($id)->append_conf('postgresql.conf',
		"primary_conninfo = 'user=pgleader passfile=$passfile target_session_attrs=primary channel_binding=disable'"
	);
}
is_deeply(streams(), $streams, 'the attempts leave the streams alone');
$database->reload($_) foreach $primary, $other;
$database->note_ok($_, $healthy, "the password file is used, on node $_")
  foreach $database->ids;
ok( $database->wait_for_log(
		$other,
		qr/WARNING:  node $other cannot log in at node $one.*can log in at node $one for replication again/s
	),
	'the log has both events');
set_method('trust', $one);

#
# The primary has no walsender to spare
#
$database->wait_until_healthy;
my @holders;
my $holder = $database->node($primary)->connstr
  . ' replication=true application_name=holder';
$database->wait_for(
	sub {
		return 1
		  if $database->value($primary,
			q{SELECT current_setting('max_wal_senders')::int - 2 = count(*)}
			  . q{ FROM pg_stat_replication WHERE application_name = 'holder'}
		  ) eq 't';
		push @holders,
		  IPC::Run::start([ 'psql', '-Xd', $holder ],
			'<pipe', gensym, '>&', '/dev/null');
		return 0;
	},
	"all walsenders of the primary to be taken");
my $from = $database->log_size($other);

# One failure alone is never reported.
foreach (1 .. 3)
{
	my $size = $database->log_size($primary);

	$database->reload($other);
	$database->wait_for_log($primary, qr/exceeds "?max_wal_senders/, $size);
}
unlike_now(
	$database->log_of($other, $from),
	qr/cannot log in/,
	'a full primary is no problem for a node that streams');
$_->kill_kill foreach @holders;

#
# Settings that differ
#
sub restart_with
{
	my ($id, $connections, $locks) = @_;

	$database->stop('fast', $id);
	$database->node($id)->append_conf('postgresql.conf',
		"max_connections = $connections\nmax_locks_per_transaction = $locks");
	$database->start($id);
	return;
}

my $rest = join ', ', sort $primary, $one;
restart_with($other, 120, 70);
$database->note_ok(
	$_,
	[
		qr/max_connections is (?=[^;]*120 on node $other)(?=[^;]*100 on nodes $rest)/,
		qr/max_locks_per_transaction is [^;]*70 on node $other/
	],
	"a difference is named, on node $_") foreach $database->ids;
restart_with($other, 100,
	$database->value($primary, 'SHOW max_locks_per_transaction'));
$database->note_ok($_, $healthy, "... and forgotten, on node $_")
  foreach $database->ids;

#
# A new primary admits no standby
#
$database->wait_until_healthy;
set_method('reject', $database->ids);
$database->stop('immediate', $primary);
my $refuser = ${
	$database->wait_for(
		sub {
			my ($id) = grep {
				(($database->try_status($_) // {})->{server_state} // '') eq
				  'awaiting quorum'
			} $one, $other;
			return defined $id ? \$id : undef;
		},
		'a new primary')
};
my $term     = $database->status($refuser)->{term};
my @standbys = grep { $_ != $refuser } $database->ids;
$database->start($primary);
$database->note_ok(
	$refuser,
	[ map { qr/node $_ cannot log in at / } @standbys ],
	'its standbys cannot log in');

# More than stall_timeout passes.
$database->wait_for_heartbeats($refuser, 90);
is_now($database->status($refuser)->{term},
	$term, 'it stays while no other node would admit them either');

set_method('trust', @standbys);
$database->wait_for_log($refuser,
	qr/node $refuser resigns because its standbys cannot log in/);
$database->wait_for_primary(not => $refuser);
$database->ask_primary('INSERT INTO written VALUES (1)');
pass('... and gives way when another one would');

$database->stop_all('immediate');
done_testing();
