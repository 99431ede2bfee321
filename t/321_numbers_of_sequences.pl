# The numbers that sessions draw from a sequence whose record no standby has.
#
# If this broke, a new primary would give out a number again that a client has used for an
# invoice; or each nextval() on a busy server would wait for the standbys.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Clients;
use PgLeader::Cluster;
use Test::More;

my $database = PgLeader::Cluster->new(
	settings => { stall_timeout => 0 },
	conf     => 'autovacuum = off');
my $primary = $database->start_database;
my $clients = PgLeader::Clients->new($database, $primary);

# More locks than the fast path has room for
my @tables = map { "filler$_" } 1 .. 300;

$database->ask($primary, join '', map { "CREATE TABLE $_ ();" } @tables);
$database->ask($primary, <<'END');
CREATE SEQUENCE invoice;
CREATE SEQUENCE confirmed;
CREATE UNLOGGED TABLE ticket (id int GENERATED ALWAYS AS IDENTITY);
ALTER SEQUENCE ticket_id_seq SET LOGGED;
CREATE FUNCTION draw_and_fail() RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
	number bigint;
BEGIN
	number := nextval('invoice');
	RAISE division_by_zero;
EXCEPTION WHEN division_by_zero THEN
	RETURN number;
END $$;
END

# The first call after the beginning of a checkpoint writes a record of its own.
$database->ask($primary, 'CHECKPOINT');
$database->ask($primary, q{SELECT nextval('confirmed')});

# Reserves the next numbers by records that nobody waits for.
sub reserve_unconfirmed
{
	$clients->hold_standbys;
	$database->ask($primary, <<'END');
BEGIN;
SELECT nextval('invoice'), nextval('ticket_id_seq') FROM generate_series(1, 34);
ROLLBACK;
END
	return;
}

reserve_unconfirmed();
my %draws = (
	'nextval()'                 => [q{SELECT nextval('invoice')}],
	'a name that is computed'   => [q{SELECT nextval(lower('INVOICE'))}],
	'a failed subtransaction'   => ['SELECT draw_and_fail()'],
	'an identity column'        => ['INSERT INTO ticket DEFAULT VALUES'],
	'a number among many locks' => [
		'BEGIN',
		'LOCK ' . join(', ', @tables) . ' IN ACCESS SHARE MODE',
		q{SELECT nextval('invoice')}, 'COMMIT'
	]);
my %waiting = map { $_ => $clients->start(@{ $draws{$_} }) } keys %draws;

is($clients->outcome($waiting{$_}), 'waits', "$_ waits for the record")
  foreach sort keys %draws;
is($clients->outcome($clients->start(q{SELECT nextval('confirmed')})),
	2, 'a number whose record a quorum has does not wait for other WAL');
$clients->release_standbys;
like($clients->finish($waiting{$_}),
	qr/\A\d*\z/, "with a quorum, $_ succeeds")
  foreach sort keys %draws;

reserve_unconfirmed();
my $interrupted = $clients->start(q{SELECT nextval('invoice')});
is($clients->outcome($interrupted), 'waits', 'another number waits');
$clients->of_process($interrupted, 'pg_terminate_backend(pid)');
unlike($clients->finish($interrupted),
	qr/^\d+$/m, '... and its client does not get it if the wait is ended');
$clients->release_standbys;

done_testing();
