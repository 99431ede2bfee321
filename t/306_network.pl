# A database whose network fails wholly, or only for UDP or TCP.
#
# If this broke, a network that is away for a moment would restart a database, or
# one half of a network would make two servers accept writes, or none.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Hosts;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(conf => "listen_addresses = '*'\n");
my $hosts    = PgLeader::Hosts->new($database);
$hosts->introduce($database);
my $primary = $database->start_database;

# A session that is there before and after, which PgLeader::Cluster's are
sub insert
{
	my ($id) = @_;
	return
	  defined $database->session($id)
	  ->query('INSERT INTO written VALUES (0)');
}

#
# No host hears another one: nobody accepts writes, nobody is restarted.
#
{
	my $starts = $database->starts($primary);
	my $reader = $database->open_session($primary);
	my $pid    = $reader->query('SELECT pg_backend_pid()')->[0][0];

	$hosts->ip($_, 'link set eth0 down') foreach $database->ids;
	$database->wait_for(sub { !$database->takes_writes($primary) },
		'the primary to accept no writes');
	ok(!insert($primary), 'without a network nobody writes');
	$database->wait_for(sub { $database->log_of($_) =~ /no longer hears/ },
		"node $_ to miss the others")
	  foreach grep { $_ != $primary } $database->ids;

	# Two standbys that meet before they hear the primary rightly elect one of theirs.  So
	# the second returns only when the first follows again.
	my ($first, $second) = grep { $_ != $primary } $database->ids;
	$hosts->ip($_, 'link set eth0 up') foreach $primary, $first;
	$database->wait_for(sub { insert($primary) },
		'the same primary to write again');
	$hosts->ip($second, 'link set eth0 up');
	is_now($database->starts($primary),
		$starts, '... its server was not restarted');
	is($reader->query('SELECT pg_backend_pid()')->[0][0],
		$pid, '... its readers are there');
}

#
# Only elections, or only WAL, find no way to the primary.
#
foreach my $protocol (qw(udp tcp))
{
	$primary = $database->wait_for_primary;
	$database->wait_for_standbys($primary);
	my $former = $primary;
	my $starts = $database->starts($former);
	my $from   = $database->log_size($former);
	my $what   = $protocol eq 'udp' ? 'datagrams' : 'streams';

	$hosts->drop($former, $protocol);
	if ($protocol eq 'tcp')
	{
		isnt(
			scalar $database->node($former)->psql(
				'postgres', 'INSERT INTO written VALUES (0)',
				stderr  => \my $error,
				timeout => $PostgreSQL::Test::Utils::timeout_default),
			0,
			'a commit that reaches no standby ends without an answer');
		ok( $database->wait_for_log(
				$former,
				qr/node $former resigns because its standbys receive no WAL/,
				$from),
			'... as the primary gives up');
	}
	my $next = $database->wait_for_primary(not => $former);
	ok(insert($next),    "without $what another server takes over");
	ok(!insert($former), '... and the former one writes nothing');
	$hosts->drop($former);
	$database->wait_for_restart($former, $starts);
	$database->wait_for_standbys($next);
	pass('... and follows when they are back');
}

#
# Only large packets are lost, and the first elections of the standbys fail.
#
{
	my $former = $database->wait_until_healthy;
	my ($one, $other) = grep { $_ != $former } $database->ids;
	my $from = $database->log_size($former);

	$database->reload($former, stall_timeout => '2s');
	$hosts->cut($one, $other, 'udp');
	$hosts->drop($former, 'tcp meta length gt 1400');
	$database->ask($former,
		q{SELECT pg_logical_emit_message(false, '', repeat('x', 20000)), pg_switch_wal()}
	);
	$database->wait_for_log($former, qr/restarts the server in place/, $from);
	$database->note_ok(
		$former,
		qr/should take over because this node's replication has stalled/,
		'a node that has resigned for a stall does not campaign');

	# It forgets the stall when it is stopped.
	$database->stop('fast', $former);
	$from = $database->log_size($former);
	$database->start($former);

	# With the larger keys of OpenSSL 3.5, the handshake of TLS is among the lost packets.
	$database->log_ok(
		$former,
		qr/selected new timeline.*resigns because its standbys (?:receive no WAL|cannot log in)/s,
		'if it is elected again, it detects the stall again',
		$from);
	$hosts->mend;
	ok( insert($database->wait_for_primary(not => $former)),
		'another server takes over as soon as it can');
}

done_testing();
