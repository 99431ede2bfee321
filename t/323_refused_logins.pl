# Clients whose list of hosts begins with a server that refuses them, but is not the primary.
#
# If this broke, a former primary that is full, or whose login trigger fails, would keep an
# application from the new one for as long as a partition lasts.
#
# DRIVERS=all adds pgx to libpq and JDBC.  Login triggers need PostgreSQL 17.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $programs = "$FindBin::RealBin/programs/drivers";
my $scratch  = PostgreSQL::Test::Utils::tempdir();
my @jars = map { "/usr/share/java/$_.jar" } qw(postgresql HikariCP slf4j-api);
my $class_path = join ':', @jars, $scratch;
my $has_all    = ($ENV{DRIVERS} // '') eq 'all';
my $has_java   = $has_all
  || grep({ -x "$_/javac" } split /:/, $ENV{PATH}) && !grep { !-e } @jars;
my @stopped;

END { kill 'CONT', @stopped; }

system_or_bail('javac', '-J-XX:TieredStopAtLevel=1', '-cp', $class_path, '-d',
	$scratch, "$programs/PoolWriter.java")
  if $has_java;
system_or_bail(
	qw(env GO111MODULE=off GOPATH=/usr/share/gocode), "GOCACHE=$scratch/go",
	qw(go build -o),                                  "$scratch/pgx",
	"$programs/pool_writer.go") if $has_all;

my $database = PgLeader::Cluster->new(conf => 'max_connections = 30');
my $former   = $database->start_database;
my $has_triggers =
  $database->value($former,
	q{SELECT current_setting('event_triggers', true)});

$database->ask($former, <<'END');
CREATE ROLE app LOGIN;
CREATE ROLE limited LOGIN CONNECTION LIMIT 0;
CREATE ROLE audited LOGIN;
CREATE TABLE login (at timestamptz);
GRANT INSERT ON written, login TO PUBLIC;
END
$database->ask($former, <<'END') if $has_triggers;
CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
	IF session_user = 'audited' THEN
		RAISE NOTICE 'this login is recorded';
		INSERT INTO login VALUES (now());
	END IF;
END $$;
CREATE EVENT TRIGGER audit ON login EXECUTE FUNCTION audit();
END
$database->wait_until_healthy;

# Returns the error of one attempt of libpq to write a row, or an empty string.
sub refusal
{
	my ($user, @ids) = @_;

	IPC::Run::run(
		[
			qw(psql -Xq -c),
			'INSERT INTO written VALUES (0)',
			$database->patient_connection(@ids) . " user=$user"
		],
		'>&',
		\my $output) and return '';
	return $output;
}

# The pools try again and again, and print each row that they have written.
sub pool_writes
{
	my ($user, @command) = @_;
	my ($rows, $errors)  = ('', '');

	local $ENV{PGUSER} = $user;
	delete local @ENV{qw(PGHOST PGPORT)};
	my $run = IPC::Run::start([ qw(setpriv --pdeathsig KILL), @command, 1 ],
		'<', \undef, '>', \$rows, '2>', \$errors);
	my $has_written = eval {
		$database->wait_for(
			sub { PgLeader::Process::read_output($run); $rows ne '' },
			"$command[0] to write");
	};
	$run->kill_kill(coup_d_grace => 'KILL');
	diag substr $errors, -1000 unless $has_written;
	return $has_written;
}

sub passes_over
{
	my ($about, $user, $cause, @ids) = @_;
	my $hosts = join ',',
	  map { '127.0.0.1:' . $database->node($_)->port } @ids;

	like(refusal($user, $ids[0]), $cause, "$about refuses a login");
	is(refusal($user, @ids), '', '... but libpq reaches the primary');
	ok( pool_writes(
			$user,
			qw(java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData),
			'-cp',
			$class_path,
			'PoolWriter',
			"jdbcUrl=jdbc:postgresql://$hosts/postgres?targetServerType=primary&hostRecheckSeconds=0\n"
			  . 'maximumPoolSize=1'),
		'... and so does JDBC') if $has_java;
	ok( pool_writes(
			$user, "$scratch/pgx",
			$database->patient_connection(@ids) . ' pool_max_conns=1'),
		'... and so does pgx') if $has_all;
	return;
}

sub sqlstate_of
{
	my ($id, $user) = @_;
	my $session = PgLeaderSession->new(
		host => $database->node($id)->host,
		port => $database->node($id)->port,
		user => $user);

	$session->query('SELECT');
	return $session->sqlstate // 'admitted';
}

# Returns sessions of that role that take all connections which it can get.
sub fill
{
	my ($id, @login) = @_;
	my @sessions;

	do
	{
		push @sessions,
		  PgLeaderSession->new(
			host => $database->node($id)->host,
			port => $database->node($id)->port,
			@login);
	} while ($sessions[-1]->query('SELECT'));
	return @sessions;
}

#
# A healthy cluster
#
my ($standby) = $database->others($former);
$database->wait_for_sql($standby,
	q{SELECT to_regrole('audited') IS NOT NULL});
is(sqlstate_of($former, 'limited'), '53300',
	"the primary's refusal is final");
is(sqlstate_of($standby, 'stranger'),
	'28000', "... as is a standby's, if the primary would make it too");
is(sqlstate_of($standby, 'limited'),
	'57P03', '... but not if it only lacks a connection');
is(refusal('audited', $standby, $former),
	'', '... or cannot run a login trigger')
  if $has_triggers;

#
# A primary that hears nothing of its successor
#
$database->session($former)->close;
@stopped = map { $database->wait_for_process($former, $_) } qr/receiver/,
  qr/(?<!wal)sender/;
PgLeader::Process::suspend(@stopped);
my $next = $database->wait_for_primary(not => $former);
my @ids  = ($former, $next);

$database->ask($next,
	'CREATE ROLE newcomer LOGIN; ALTER ROLE limited CONNECTION LIMIT -1');
is(sqlstate_of($former, 'app'), 'admitted',
	'a former primary admits readers');
passes_over('one that lacks the role',
	'newcomer', qr/role "newcomer" does not exist/, @ids);
is(refusal('limited', @ids), '', 'the limit of a role does not stop libpq');
passes_over('one whose login trigger fails',
	'audited', qr/does not hold the lease|read-only transaction/, @ids)
  if $has_triggers;

my @taken = fill($former, user => 'app');
passes_over(
	'one that has only reserved connections', 'app',
	qr/connection slots are reserved/,        @ids);
push @taken, fill($former);
passes_over('one that is full', 'app', qr/too many clients/, @ids);
$_->close foreach @taken;

done_testing();
