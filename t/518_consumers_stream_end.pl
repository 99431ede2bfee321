# A replication client ends its stream while the next record waits for a majority.
#
# If this broke, the initial copy of a subscription would fail now and then under load, as
# it ends its stream while the next record waits for a majority.

use strict;
use warnings;

use FindBin;
use IO::Socket::UNIX;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::HeldWal;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(conf => held_wal_conf());
my $primary  = $database->start_database;
my $socket;

sub sql { return $database->node($primary)->safe_psql('postgres', shift) }

sub send_message
{
	my ($type, $body) = @_;

	print {$socket} $type, pack('N', 4 + length $body), $body;
	return;
}

sub read_bytes
{
	my ($length) = @_;

	local $SIG{ALRM} = sub { die 'the walsender does not answer' };
	alarm $PostgreSQL::Test::Utils::timeout_default;
	read($socket, my $bytes, $length) == $length
	  or die 'the walsender has ended';
	alarm 0;
	return $bytes;
}

# The messages up to one that matches, each as its type and its body.
sub read_until
{
	my ($pattern) = @_;
	my @messages;

	do
	{
		my ($type, $length) = unpack 'aN', read_bytes(5);
		push @messages, $type . read_bytes($length - 4);
	} until $messages[-1] =~ $pattern;
	return @messages;
}

# PostgreSQL serves only one logical stream in a connection.
sub open_stream
{
	$socket =
	  IO::Socket::UNIX->new(Peer => $database->node($primary)->host
		  . '/.s.PGSQL.'
		  . $database->node($primary)->port)
	  or die "could not connect: $!";
	send_message(
		'',
		pack 'N(Z*)*', 3 << 16,
		user             => sql('SELECT current_user'),
		database         => 'postgres',
		replication      => 'database',
		application_name => 'consumer',

		# The end must not have to wait for the next regular look at replies.
		options => '-c wal_sender_timeout=1h',
		'');
	read_until(qr/\AZ/);
	send_message('Q', "START_REPLICATION SLOT changes LOGICAL 0/0\0");
	read_until(qr/\AW/);
	return;
}

sql(    q{CREATE TABLE said (word text);}
	  . q{ SELECT pg_create_logical_replication_slot('changes', 'test_decoding')}
);
open_stream();
sql(q{INSERT INTO said VALUES ('early')});
ok(read_until(qr/'early'/), 'a commit is sent');

# The next commit is flushed, but the standbys do not get it.

hold_wal($database, $primary);
my $commit =
  start_commit($database, $primary, q{INSERT INTO said VALUES ('late')});
wait_until_held($database, $primary, 'consumer');

send_message('c', '');
my @messages = read_until(qr/\AZ/);
like(join('', map { substr $_, 0, 1 } @messages),
	qr/\Ad*cC+Z\z/,
	'a stream that waits for a majority ends without an error');
is(scalar(grep { /'late'/ } @messages), 0, '... and without that commit');

release_wal();
$commit->{run}->finish;
close $socket;
open_stream();
ok(read_until(qr/'late'/), 'the next stream has it');
close $socket;

done_testing();
