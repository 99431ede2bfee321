# A host joins servers that refuse in German, are silent or stall; and a rebuilt host joins.
#
# If this broke, "setup" would hang, blame the wrong cause or add a rebuilt host beside its own
# dead node, or commands would need a server that speaks English and has libxml.

use strict;
use warnings;

use IO::Socket::INET;
use IPC::Run;
use PgLeader::Ctl;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use POSIX ();
use Sys::Hostname;
use Test::More;

my ($first, $second, $third) = map { server($_) } qw(first second third);
my $folder = PostgreSQL::Test::Utils::tempdir();
my (@mocks, @stopped);
my $test = $$;

END
{
	kill 'CONT', @stopped if $$ == $test;
	kill 'KILL', @mocks   if $$ == $test;
}

sub sql { return $first->safe_psql('postgres', shift) }

set_up_ok($first, to_create(), '--name=first');

sub message { return $_[0] . pack('N', 4 + length $_[1]) . $_[1] }

# Returns a join file, and the port, of a server that gives that answer to each login.
sub mock
{
	my ($answer) = @_;
	my $listener =
	  IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 5)
	  or die "could not listen: $!";
	my $port = $listener->sockport;

	push @mocks, fork // die "could not fork: $!";
	if ($mocks[-1] == 0)
	{
		my @clients;

		while (my $client = $listener->accept)
		{
			# A request for encryption has 8 bytes.
			while (sysread $client, my $request, 8192)
			{
				syswrite $client, length $request == 8 ? 'N' : $answer;
				last if length $request > 8;
			}
			push @clients, $client;
		}
		POSIX::_exit(0);
	}

	# It has no TLS, so the file is that of a cluster which does without.
	append_to_file("$folder/$port",
		slurp_file(join_file($first)) =~
		  s/^server=.*/server=127.0.0.1:$port/mr =~
		  s/^tls=.*/tls=sslmode=disable/mr);
	chmod 0600, "$folder/$port";
	return ("$folder/$port", $port);
}

sub refusing
{
	my ($sqlstate, $function, $text) = @_;

	return mock(
		message(
			'E', "SFATAL\0C$sqlstate\0M$text\0Fauth.c\0L1\0R$function\0\0"));
}

sub begin_join
{
	my ($server, $file, $timeout, $errors) = @_;

	return IPC::Run::start(
		[
			'pg_leaderctl', options_of($server),
			to_join($file), "--timeout=$timeout"
		],
		'>',
		\my $output,
		'2>', $errors,
		IPC::Run::timeout($PostgreSQL::Test::Utils::timeout_default));
}

# --- A server that speaks German

my ($file, $port) =
  refusing('28P01', 'auth_failed',
	'Passwort-Authentifizierung fehlgeschlagen');
set_up_fails(
	$second,
	[ to_join($file) ],
	qr/^1 .*does not accept the password.*FATAL:  Passwort[^\n]*\n[^\n]*hint/s,
	'setup names the password, and quotes the server without codes');
like((ctl('check', '-h', '127.0.0.1', '-p', $port))[1],
	qr/password\s+file/, '... and so does check');
($file) =
  refusing('28000', 'ClientAuthentication', 'kein pg_hba.conf-Eintrag');
set_up_fails(
	$second,
	[ to_join($file) ],
	qr/^1 .*does not admit this host/s,
	'setup names pg_hba.conf');

# --- A Debian cluster of another major version

{
	local $ENV{PG_CLUSTER_CONF_ROOT} = my $root = "$folder/debian";
	my $major = sql('SHOW server_version_num') =~ s/\d{4}$//r;

	mkdir $_, 0700
	  or die "could not create $_: $!"
	  foreach $root, "$root/14", "$root/14/main";
	append_to_file("$root/14/main/$_", '')
	  foreach qw(postgresql.conf PG_VERSION);
	ctl_answers(
		[
			to_join(join_file($first)), '--cluster=14/main',
			'--address=127.0.0.1',      '--udp-port=' . $second->port
		],
		1,
		qr/hint: .*postgresql-$major-pg-leader.*pg_createcluster $major main.*--cluster=$major\/main/,
		'setup says how to get a cluster of the right version');
}

# --- A server that admits the client and says no more, and a clone that stalls

my ($silent) = mock(message('R', pack 'N', 0) . message('Z', 'I'));
my $silence;
my $unanswered = do
{
	# The server never answers.
	local $ENV{PGCONNECT_TIMEOUT} = 10;
	begin_join($third, $silent, 1, \$silence);
};

# The clone waits for its checkpoint, until pg_basebackup has been stopped.
my $checkpointer =
  sql("SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'");
kill 'STOP', @stopped = $checkpointer;
my $stalled = begin_join($second, join_file($first), 10, \my $stall);
wait_until($first,
	"SELECT phase LIKE 'waiting for checkpoint%' FROM pg_stat_progress_basebackup"
);
my $target = '--pgdata=' . $second->data_dir . '/';
push @stopped, grep {
	index(eval { slurp_file("/proc/$_/cmdline") } // '', $target) >= 0
  }
  map { m{(\d+)$} } glob '/proc/[0-9]*';
kill 'STOP', @stopped;
kill 'CONT', $checkpointer;

$_->finish foreach $unanswered, $stalled;
@stopped = ();
like(
	$silence,
	qr/does not answer.*no answer within [\d.]+ s.*MTU/s,
	'setup gives up on a silent server');
like(
	$stall,
	qr/could not clone.*has sent nothing for 10 s/s,
	'... and on a clone without progress');

# --- A server without XML

set_up_ok($second, to_join(join_file($first)), '--name=second');
sql(q{SELECT format('ALTER FUNCTION %s RENAME TO hidden_%s', oid::regprocedure, oid)}
	  . q{ FROM pg_proc WHERE proname LIKE '%to\_xml%' \gexec});
is((ctl('-D', $first->data_dir, @$_))[0], 0, "@$_ needs no XML")
  foreach ['list'], ['status'], ['nodes'], [qw(config show)];

# --- A rebuilt host

halt($second);
rename $second->data_dir, $second->data_dir . '.kept'
  or die "could not rename: $!";
refuses_ok(
	$second,
	[ to_join(join_file($first)), '--address=localhost' ],
	qr/node 1 \(second\) is down, and has the address of this host.*--replace=second/s,
	'another spelling of a dead node\'s address');

my @beside = (to_join(join_file($first)), '--dry-run');
set_up_fails(
	$third,
	[ @beside, '--name=SECOND' ],
	qr/^1 .*has the name of this host.*--replace/s,
	'its name');
is((set_up($third, @beside))[0],
	0, 'a further server of a host with several nodes may join');
SKIP:
{
	my $host = hostname() =~ s/\..*//r;

	skip 'this host has no name that a node can have', 2
	  if $host eq 'localhost'
	  || (ctl('-D', $first->data_dir, qw(alter 1), "--name=$host"))[0] != 0;
	set_up_fails(
		$third,
		[ @beside, '--address=127.0.0.2' ],
		qr/^1 .*has the name of this host.*--name/s,
		'the name of the host, at another address');
	is((set_up($third, @beside, '--address=127.0.0.2', '--name=third'))[0],
		0, '... unless the node gets another');
}

# --- An emptied data directory

mkdir $second->data_dir, 0700 or die "could not create the directory: $!";
append_to_file($second->data_dir . "/$_", "\n")
  foreach qw(standby.signal pg_leader.owner pg_leader.timeline notes.txt);
my @replace =
  (to_join(join_file($first)), '--address=localhost', '--replace=1');
set_up_fails(
	$second, \@replace,
	qr/^1 .*neither empty.*notes\.txt.*hint: /s,
	'setup refuses a directory with other files, and says what to do');
unlink $second->data_dir . '/notes.txt';
like(
	set_up_ok($second, @replace),
	qr/node 1 has joined/,
	'the leftovers of a dying server are no obstacle');

done_testing();
