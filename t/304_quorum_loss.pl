# A primary without a majority, a frozen primary, and standbys that cannot connect.
#
# If this broke, a database would accept writes that it cannot keep, stop for a
# trifle, or not go on when it could; and nobody would be told why.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeaderSession;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new;
my $primary  = $database->start_database;

sub standbys
{
	$primary = $database->wait_for_primary;
	return grep { $_ != $primary } $database->ids;
}

#
# Whether commits wait for a standby
#
foreach my $case ([ off => '' ],
	[ on => 'ANY 1 (pg_leader_0, pg_leader_1, pg_leader_2)' ])
{
	my ($value, $names) = @$case;

	$database->reload($primary, commit_quorum => $value);
	is($database->value($primary, 'SHOW synchronous_standby_names'),
		$names, "pg_leader.commit_quorum = $value takes effect at reload");
}

#
# One standby down: nobody notices.  Two: no writes, and nothing is restarted.
#
{
	my $writer = PgLeader::Writer->start($database);
	my ($one, $other) = standbys();

	# A session that reads or writes would be dismissed if the standby were slow to start.
	my $session = $database->open_session($primary);
	my $pid     = $session->query('SELECT pg_backend_pid()')->[0][0];

	$database->ask($primary, <<'END');
CREATE ROLE plain LOGIN;
CREATE ROLE reader LOGIN;
CREATE ROLE writer LOGIN;
ALTER ROLE reader SET default_transaction_read_only = on;
ALTER ROLE writer SET default_transaction_read_only = off;
END
	$database->stop('immediate', $one);
	$writer->wait_for_rows(20);
	$database->stop('immediate', $other);
	$database->wait_for(sub { !$database->takes_writes($primary) },
		'the primary to accept no writes');
	ok($database->open_session($primary)->query('TABLE written'),
		'without a majority, a new session reads');

	my @newcomers = map {
		PgLeaderSession->new(
			host => $database->node($primary)->host,
			port => $database->node($primary)->port,
			user => $_)
	} qw(plain reader writer);
	my $read_only = sub {
		return join ' ',
		  map { $_->query('SHOW default_transaction_read_only')->[0][0] }
		  @newcomers;
	};
	is($read_only->(), 'on on on', '... and new sessions are read-only');

	$database->start($one);
	$database->wait_for_primary;
	$writer->wait_for_rows(20);
	is( $session->query('CREATE ROLE later; SELECT pg_backend_pid()')->[0][0],
		$pid, 'one is back: a session that was there writes');
	is($read_only->(), 'off on off',
		'... and a read-only role stays read-only');
	$database->start($other);
	$database->wait_for_standbys($primary);
	$writer->check('one and two standbys down');
}

#
# A frozen primary, which wakes up when another one has taken over
#
{
	my $writer = PgLeader::Writer->start($database);
	my ($one, $other) = standbys();
	my $former = $primary;
	my $from   = $database->log_size($former);

	$database->freeze($former);
	delete $database->{running}{$former};
	$database->wait_for_primary;

	# The client waits for the frozen server's answer, and gets none.
	$database->thaw($former);
	$database->{running}{$former} = 1;

	# A stop that is asked for while the server restarts in place is a clean one.
	$database->wait_for_log($former, qr/restarts the server in place/, $from);
	$database->stop('fast', $former);
	$writer->wait_for_rows(20);
	$writer->check('a primary that was frozen');

	$database->rejoin($former);

	# An operator replaces its data, and keeps its state.
	$database->wait_until_healthy;
	$database->stop('fast', $former);
	$from = $database->log_size($former);
	$database->reclone($former);
	$primary = $database->wait_for_primary;
	$database->wait_for_standbys($primary);
	$database->log_ok(
		$former,
		qr/data directory of node $former was replaced/,
		'a replaced data directory is noticed', $from);
	$database->wait_for(
		sub { defined $database->peers($primary)->[$former]{rank} },
		'the node to be fit again');
	$database->stop('fast', $former);
	$database->start($former);
	$database->wait_for_standbys($primary);
	eventually
	{
		is( scalar(() = $database->log_of($former, $from) =~ /was replaced/g),
			1,
			'... and adopted');
	};
}

#
# What keeps a standby from following is told
#
{
	my ($one) = standbys();

	$database->node($one)
	  ->append_conf('postgresql.conf',
		"primary_conninfo = 'user=nobody_of_that_name'");
	$database->stop('fast', $one);
	$database->start($one);
	$database->note_ok(
		$one,
		[
			qr/Connecting|connecting/,
			qr/role "nobody_of_that_name" does not exist/
		],
		'why a standby does not follow');

	my $hba = $database->node($primary)->data_dir . '/pg_hba.conf';
	my $all = slurp_file($hba);
	unlink $hba;
	append_to_file($hba,
		"host replication guarded 127.0.0.1/32 scram-sha-256\n$all");
	$database->reload($primary);
	$database->ask($primary,
		"CREATE ROLE guarded LOGIN REPLICATION PASSWORD 'right'");

	foreach my $password (qw(wrong right))
	{
		$database->node($one)
		  ->append_conf('postgresql.conf',
			"primary_conninfo = 'user=guarded password=$password'");
		$database->reload($one);
		$database->wait_for_note($one, qr/password authentication failed/)
		  if $password eq 'wrong';
	}
	$database->wait_for_standbys($primary);
	pass('... such as a wrong password');
	$database->node($one)
	  ->append_conf('postgresql.conf', "primary_conninfo = ''");
	$database->reload($one);
	like(
		$database->wait_for_note($one, qr/cannot stream while/),
		qr/primary_conninfo is empty/,
		'... or that it is not allowed to');
	$database->node($one)
	  ->append_conf('postgresql.conf',
		"primary_conninfo = 'connect_timeout=9'");
	$database->reload($one);
	$database->wait_for_standbys($primary);
	$database->wait_for(sub { !defined $database->status($one)->{note} },
		'nothing to be left to say');
}

#
# A primary does not tell what kept it from following when it was a standby
#
{
	my $former  = $primary = $database->wait_until_healthy;
	my $hba     = $database->node($former)->data_dir . '/pg_hba.conf';
	my $trouble = qr/connecting|receives no WAL/i;

	unlink $hba;
	append_to_file($hba, "local all all trust\n");
	$database->reload($former);
	foreach my $id (standbys())
	{
		$database->wait_for(
			sub {
				$database->ask($former,
					'SELECT pg_terminate_backend(pid) FROM pg_stat_replication'
				);
				return ($database->status($id)->{note} // '') =~ $trouble;
			},
			"node $id to be turned away");
	}

	# Without a leader, no new attempt to connect replaces the note.
	my ($stays, $leaves) = standbys();
	$database->stop('immediate', $leaves);
	$database->kill9($former);
	$database->wait_for(
		sub { ($database->status($stays)->{note} // '') !~ /connecting to/ },
		"node $stays to forget the former primary's refusal");
	$database->start($leaves);
	my $next = $database->wait_for_primary(not => $former);
	$database->wait_for(
		sub { $database->status($next)->{database_role} eq 'primary' },
		"node $next to be the primary");
	unlike_now($database->status($next)->{note} // '',
		$trouble, 'a promotion ends the troubles of a standby');
}

done_testing();
