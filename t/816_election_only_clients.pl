# The manual's examples for a cluster without failover: HAProxy, PgBouncer, cron jobs and fencing tokens.
#
# If this broke, who follows docs/other/election_only.md would send clients to a server
# that does not lead, or let a former leader write.

use strict;
use warnings;

use Fcntl      qw(O_NONBLOCK O_WRONLY);
use File::Find qw(find);
use FindBin;
use lib "$FindBin::RealBin/lib";
use IO::Socket::UNIX;
use IPC::Run;
use PgLeader::Cluster;
use PgLeader::HAProxy;
use PgLeader::Ctl;
use PgLeader::Process;
use PgLeader::Runbook;
use PgLeaderSession;
use POSIX ();
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $top     = "$FindBin::RealBin/..";
my $scratch = PostgreSQL::Test::Utils::tempdir();

# Where the path of a Unix socket is short enough
my $sockets = PostgreSQL::Test::Utils::tempdir_short();

# Before a program that must not outlive this test, however that ends
my @until_test_ends = ('setpriv', '--pdeathsig', 'KILL');

# What the document shows, in order, by language.
my %blocks;
push @{ $blocks{ $_->{language} } }, $_->{text}
  foreach PgLeader::Runbook::blocks('election_only.md');
is_deeply(
	{ map { $_ => scalar @{ $blocks{$_} } } grep { $_ ne '' } keys %blocks },
	{ sql => 1, crontab => 1, bash => 1, sh => 4 },
	'what the document shows is tested here, or in 812_runbooks_mistakes.pl');
my $configuration  = slurp_file("$top/config/haproxy_external_check.cfg");
my ($create_fence) = @{ $blocks{sql} };
my ($crontab)      = @{ $blocks{crontab} };
my ($application)  = @{ $blocks{bash} };

#
# Every connection string outside clients.md has the options that t/814_runbooks_clients.pl
# tries with libpq.
#

my ($tried) = PgLeader::Runbook::example('clients.md', 'conninfo') =~
  /\A.*?(connect_timeout.*)/;
my @files = (
	"$top/README.md",
	"$top/t/lib/PgLeader/Runbook/variants.md",
	glob "$top/docs/*/*.md");
my $strings = 0;
find(sub { push @files, $File::Find::name if /\.sh$/ }, "$top/script");
foreach my $file (grep { !m{/(?:pg_leaderctl|clients)\.md$} } @files)
{
	my $text = slurp_file($file) =~ s/\\\n//gr;
	my $string =
	  $file =~ /\.sh$/
	  ? qr/target_session_attrs=/
	  : qr{\bhost=(?!/)\S+(?:,| \w+=)|postgres(?:ql)?://};

	# A backup of one given host has no other to turn to.
	$text =~ s/pg_basebackup -d 'host=\w+ //g;

	# pg_leaderctl has its own time limit, and "[databases]" is PgBouncer's syntax.
	foreach
	  my $line (grep { /$string/ && !/pg_leaderctl|\S += +host=/ } split /\n/,
		$text)
	{
		$strings++;
		is( join(' ', grep { index($line, $_) < 0 } split ' ', $tried),
			'',
			'options of a connection string in ' . $file =~ s{^\Q$top\E/}{}r
		) or diag $line;
	}
}
cmp_ok($strings, '>', 5, 'connection strings are found');

# Puts what is true here in place of the document's examples.
sub adapted
{
	my ($text, %here) = @_;
	foreach my $example (sort { length $b <=> length $a } keys %here)
	{
		$text =~ s/\Q$example\E/$here{$example}/g
		  or die "the document has no \"$example\" any more";
	}
	return $text;
}

# Exit status, output and messages of a command of the shell's.
sub shell
{
	my ($command, @redirections) = @_;
	my ($out,     $err)          = ('', '');
	IPC::Run::run([ 'bash', '-c', $command ],
		'<', \undef, '>', \$out, '2>', \$err, @redirections,
		IPC::Run::timeout($PostgreSQL::Test::Utils::timeout_default));
	note "$command\nexit status ", $? >> 8, "\n", $out, $err;
	die "ended by a signal: $command" if $? & 127;
	return ($? >> 8, $out, $err);
}

my $cluster = PgLeader::Cluster->new(
	failover => 0,
	conf     => "listen_addresses = '127.0.0.1'\nmax_connections = 22");
$cluster->start_all;
$cluster->wait_for_leader;

my @directories = map { $cluster->node($_)->host } $cluster->ids;
my @ports       = map { $cluster->node($_)->port } $cluster->ids;

# Makes a node lead.  Another election may come in between, at any time.
sub make_lead
{
	my ($id) = @_;
	my $term;

	$cluster->wait_for(
		sub {
			(my $leader, $term) = $cluster->wait_for_leader;
			return 1 if $leader == $id;
			$cluster->session($leader)
			  ->query("SELECT pg_leader_transfer($id)");
			return 0;
		},
		"node $id to lead");
	return $term;
}

# Does something while a node leads; again, if another has led meanwhile.
sub while_leading
{
	my ($id, $deed) = @_;

	$cluster->wait_for(
		sub {
			my $term = make_lead($id);
			$deed->();
			my ($later_id, $later_term) = $cluster->wait_for_leader;
			return $later_term == $term;
		},
		"node $id to lead for a while");
	return;
}

#
# HAProxy
#

foreach my $id ($cluster->ids)
{
	$cluster->ask($id, 'CREATE ROLE leader_check LOGIN');
}
my $check = "$top/script/health/haproxy_external_check.sh";

# As HAProxy calls it: with its own environment, and PATH.
sub check
{
	my ($id, $script) = @_;
	$script //= $check;
	return shell("env -i PATH='$ENV{PATH}' HAPROXY_SERVER_NAME=node$id"
		  . " PG_LEADER_CHECK_SECONDS=60"
		  . " $script 127.0.0.1 5000 127.0.0.1 $ports[$id]");
}
foreach my $id ($cluster->ids)
{
	my ($status, $out, $err);
	while_leading(1, sub { ($status, $out, $err) = check($id); });
	is("$status$out$err", $id == 1 ? '0' : '1', "check of node $id");
}
my ($status, $out, $err) = shell("$check 127.0.0.1 5000");
is($status, 3, 'check: wrong usage');
like($err, qr/^usage: /, '... is told');

# A server that hangs, one that is not there, and one that cannot tell
$cluster->freeze(0);
($status) = shell("PG_LEADER_CHECK_SECONDS=1 $check - - 127.0.0.1 $ports[0]");
is($status, 2, 'check: a frozen server');
$cluster->thaw(0);
($status) = shell("$check - - 127.0.0.1 1");
is($status, 2, 'check: no server');

# A server whose connections are all taken: the others tell whether it leads.
append_to_file("$scratch/check_by_others.sh",
	slurp_file($check) =~
	  s/^cluster=""$/cluster="host=127.0.0.1,127.0.0.1,127.0.0.1 port=@{[ join ',', @ports ]}"/mr
);
chmod 0755, "$scratch/check_by_others.sh";
foreach my $id (1, 0)
{
	my ($alone, $by_others, @taken);
	while_leading(
		1,
		sub {
			until (@taken && defined $taken[-1]->error)
			{
				push @taken,
				  PgLeaderSession->new(
					host => $directories[$id],
					port => $ports[$id],
					user => 'leader_check');
				$taken[-1]->query('SELECT 1');
			}
			is($taken[-1]->sqlstate, '53300', "node $id is full");
			($alone)     = check($id);
			($by_others) = check($id, "$scratch/check_by_others.sh");
			$_->close foreach splice @taken;
		});
	is($alone, 2, 'check: a server that is full cannot be asked');
	is( $by_others,
		$id == 1 ? 0 : 1,
		"... but the others tell whether node $id leads");
}

my ($haproxy) =
  grep { -x } map { "$_/haproxy" } split(/:/, $ENV{PATH}), '/usr/sbin',
  '/usr/local/sbin';
SKIP:
{
	skip 'haproxy is not installed', 5 unless defined $haproxy;

	my $listen = PostgreSQL::Test::Cluster::get_free_port();

	# HAProxy ends a check that takes longer than "inter".  On a busy machine
	# that has to be long; what has changed is looked at again soon.
	my %here = (
		'bind 127.0.0.1:5000' =>
		  "bind 127.0.0.1:$listen\n    bind unix\@$sockets/.s.PGSQL.$listen",
		'path /usr/bin' => "path $ENV{PATH}",
		'maxconn 85'    => 'maxconn 12',
		'/usr/share/pg_leader/script/health/haproxy_primary_check.sh' =>
		  "$scratch/check.sh",
		'inter 3s fastinter 500ms downinter 1s' =>
		  'inter 4s fastinter 200ms downinter 200ms',
		map { ("db$_:5432" => "127.0.0.1:$ports[$_]") } $cluster->ids);
	my $script = slurp_file($check);
	$script =~ s/PG_LEADER_CHECK_SECONDS-2/PG_LEADER_CHECK_SECONDS-60/
	  or die 'the script has no limit';
	$script =~ s/^status=0$/echo "\$4" >>$scratch\/checks\n$&/m
	  or die 'the script has another form';
	append_to_file("$scratch/check.sh", $script);
	chmod 0755, "$scratch/check.sh";

	my $adapted = PgLeader::HAProxy::for_test(adapted($configuration, %here),
		PostgreSQL::Test::Cluster::get_free_port());
	append_to_file("$scratch/haproxy.cfg", $adapted);
	($status, $out, $err) = shell("$haproxy -c -f $scratch/haproxy.cfg");
	is($status, 0, 'haproxy: the configuration is valid') or diag $out, $err;

	my $log = "$scratch/haproxy.log";
	my $proxy =
	  IPC::Run::start(
		[ @until_test_ends, $haproxy, '-db', '-f', "$scratch/haproxy.cfg" ],
		'<', \undef, '>', $log, '2>&1');
	my $asked = sub {
		my ($port) = @_;
		my (undef, $answer) =
		  shell("psql -XAtq -d 'host=127.0.0.1 port=$port dbname=postgres"
			  . " connect_timeout=5' -c"
			  . " 'SELECT pg_leader_node_id()'");
		chomp $answer;
		return $answer;
	};
	foreach my $id (2, 0)
	{
		my $answer;
		while_leading(
			$id,
			sub {
				$cluster->wait_for(
					sub {
						$answer = $asked->($listen);
						return $answer eq $id
						  || ($cluster->wait_for_leader)[0] != $id;
					},
					"haproxy to lead to node $id");
			});
		is($answer, $id, "haproxy: leads to node $id, the leader");
	}

	# Applications that want more connections than the server has cut nobody off.
	# Not so a check that a busy machine could not do in time: then once more.
	my ($backend, $backend_later);
	my $checks = sub {
		return scalar grep { $_ == $ports[0] } split /\n/,
		  slurp_file("$scratch/checks");
	};
	my $startup = pack 'N (Z*)* x', 196608,
	  user     => 'leader_check',
	  database => 'postgres';
	my $flood = sub {
		my $log_size = -s $log;

		# For a while the former leader counts as up, too, and gets its turn.
		$cluster->wait_for(
			sub {
				return !grep { $asked->($listen) ne '0' } $cluster->ids;
			},
			'haproxy to lead to node 0 alone');
		my $work = PgLeaderSession->new(host => $sockets, port => $listen);
		$backend = $work->query('SELECT pg_backend_pid()') // return 0;

		my @burst = map {
			my $socket = IO::Socket::UNIX->new(
				Type => SOCK_STREAM,
				Peer => "$sockets/.s.PGSQL.$listen"
			) or die "could not connect to haproxy: $!";
			syswrite $socket, pack('N', 4 + length $startup) . $startup;
			$socket;
		} 1 .. 25;
		$cluster->wait_for(
			sub {
				$cluster->value(0,
					q{SELECT count(*) FROM pg_stat_activity WHERE usename = 'leader_check'}
				) >= 10;
			},
			'a burst of connections');
		my $enough = $checks->() + 4;
		$cluster->wait_for(
			sub { $checks->() >= $enough },
			'haproxy to have checked the server');
		$backend_later = $work->query('SELECT pg_backend_pid()');
		close $_ foreach @burst;
		$work->close;
		return slurp_file($log, $log_size) !~ /timeout/i;
	};
	while_leading(0,
		sub { $cluster->wait_for($flood, 'checks that are done in time') });
	is_deeply($backend_later, $backend,
		'haproxy: a session outlives a burst of others');

	# A connection to a leader that is deposed is closed.
	my $kept = IPC::Run::start(
		[
			'psql', '-XAtq',
			'-d',   "host=127.0.0.1 port=$listen dbname=postgres",
			'-c',   'SELECT pg_sleep(3600)'
		],
		'<',
		\undef,
		'>',
		\my $kept_out,
		'2>',
		\my $kept_err);
	my $connected;
	$cluster->wait_for(
		sub {
			($connected) = grep {
				$cluster->value(
					$_,
					q{SELECT count(*) FROM pg_stat_activity
					  WHERE query = 'SELECT pg_sleep(3600)'})
			} $cluster->ids;
			return defined $connected;
		},
		'a connection by the proxy');

	# Only while it leads: the proxy looks several times before it believes.
	$cluster->wait_for(
		sub {
			my ($leader) = $cluster->wait_for_leader;
			$cluster->session($leader)->query('SELECT pg_leader_step_down()')
			  if $leader == $connected && $kept->pumpable;
			return PgLeader::Process::has_ended($kept);
		},
		'the connection to be closed');
	$kept->finish;
	like(
		$kept_err,
		qr/server closed the connection unexpectedly/,
		'haproxy: closes connections to a former leader');
	$proxy->signal('TERM');
	$proxy->finish;
}

#
# PgBouncer
#

my ($pgbouncer) =
  grep { -x } map { "$_/pgbouncer" } split(/:/, $ENV{PATH}), '/usr/sbin',
  '/usr/local/sbin';
SKIP:
{
	skip 'pgbouncer is not installed', 3 unless defined $pgbouncer;

	# One connection to the server, which all have in turn.  A name that the user
	# gives to pg_leaderctl is PgBouncer's matter.
	delete local $ENV{PGAPPNAME};
	my $pooled = PostgreSQL::Test::Cluster::get_free_port();
	my $user   = getpwuid $>;
	append_to_file("$scratch/users", qq("$user" ""\n"leader_check" ""\n));
	append_to_file("$scratch/pgbouncer.ini", <<"END");
[databases]
transaction = host=$directories[0] port=$ports[0] dbname=postgres
statement = host=$directories[0] port=$ports[0] dbname=postgres pool_mode=statement
[pgbouncer]
listen_addr =
unix_socket_dir = $sockets
listen_port = $pooled
auth_type = trust
auth_file = $scratch/users
pool_mode = transaction
default_pool_size = 1
END
	my $pooler =
	  IPC::Run::start(
		[ @until_test_ends, $pgbouncer, "$scratch/pgbouncer.ini" ],
		'<', \undef, '>', "$scratch/pgbouncer.log", '2>&1');

	# What an application that has not even a name finds in its session
	my $session_of = sub {
		my ($database) = @_;
		my (undef, $found) = shell(
			"psql -XAtq -d \"host=$sockets port=$pooled dbname=$database application_name=''\" <<'END'
SELECT 'pid', pg_backend_pid()::text
UNION ALL SELECT name, setting FROM pg_settings
UNION ALL SELECT 'prepared', name FROM pg_prepared_statements
UNION ALL SELECT 'listens', pg_listening_channels()
UNION ALL SELECT 'locks', objid::text FROM pg_locks WHERE locktype = 'advisory'
UNION ALL SELECT 'temporary', relname FROM pg_class WHERE relpersistence = 't'
ORDER BY 1, 2
END");
		return $found;
	};
	foreach my $mode ('transaction', 'statement')
	{
		my $where = "host=$sockets port=$pooled dbname=$mode";
		my $found;
		$cluster->wait_for(
			sub { ($found = $session_of->($mode)) =~ /^search_path/m },
			'pgbouncer');
		my @changed;
		foreach my $command (
			['is-leader'],               ['leader'],
			['status'],                  ['peers'],
			[ 'history', '--limit=1' ],  [ 'wait', '--timeout=0' ],
			[ 'wait', '--timeout=0.3' ], [ 'transfer', '9' ],
			['step-down'],               [ 'status', '-U', 'leader_check' ])
		{
			my ($answered) = ctl(@$command, $where);
			push @changed, "@$command"
			  if $session_of->($mode) ne $found || $answered > 2;
		}
		is("@changed", '',
			"pgbouncer, $mode pooling: nothing is left in a session");
	}

	# One that is killed while the server has its question: it waits for a lock.
	my $found  = $session_of->('transaction') =~ s/^pid.*\n//mr;
	my $locker = PgLeaderSession->new(
		host => $directories[0],
		port => $ports[0]);
	$locker->query(
		'BEGIN; LOCK TABLE pg_catalog.pg_extension IN ACCESS EXCLUSIVE MODE')
	  or die $locker->error;
	my $killed = IPC::Run::start(
		[
			'pg_leaderctl', 'is-leader',
			"host=$sockets port=$pooled dbname=transaction"
		],
		'>',
		\$out,
		'2>',
		\$err);
	$cluster->wait_for(
		sub {
			$cluster->value(
				0,
				q{SELECT count(*) FROM pg_stat_activity
				  WHERE wait_event_type = 'Lock' AND query LIKE '%pg_extension%'}
			);
		},
		'a question that is not answered');
	$killed->signal('KILL');
	$killed->finish;
	$locker->close;
	is($session_of->('transaction') =~ s/^pid.*\n//mr,
		$found, '... nor by a command that was killed');
	$pooler->signal('TERM');
	$pooler->finish;
}

#
# A job on the leader only
#

# As cron calls it: with what the crontab says of the environment, and no more.
my ($environment, $job) = $crontab =~ /\A(.*)^0 \* \* \* \* (.*)$/ms
  or die 'no line of a crontab';
my ($programs) = grep { -x "$_/pg_leaderctl" } split /:/, $ENV{PATH};
foreach my $id ($cluster->ids)
{
	while_leading(
		1,
		sub {
			($status, $out, $err) = shell(
				"PATH=/usr/bin:/bin; export PGPORT=$ports[$id]; "
				  . adapted(
					"$environment$job",
					'PATH=/usr/bin'       => "PATH=$programs:/usr/bin",
					'/var/run/postgresql' => $directories[$id],
					'/usr/local/bin/send-invoices' => 'echo sent'));
		});
	is("$out$err", $id == 1 ? "sent\n" : '', "a job on node $id");
}
($status, $out, $err) = shell(
	'PATH=/usr/bin:/bin; export PGPORT=1; '
	  . adapted(
		"$environment$job",
		'PATH=/usr/bin'                => "PATH=$programs:/usr/bin",
		'/var/run/postgresql'          => $directories[0],
		'/usr/local/bin/send-invoices' => 'echo sent'));
is($out, '', 'no job where nobody can be asked');
like($err, qr/No such file/, '... and cron has something to send');

#
# The fencing token
#

# The place where all leaders meet: a database that is none of theirs by right.
my $invoices = 'invoices';
$cluster->node(0)->safe_psql('postgres', "CREATE DATABASE $invoices");
$cluster->node(0)->safe_psql($invoices,  $create_fence);
my $there = "host=$directories[0] port=$ports[0] dbname=$invoices";

# The application of a node; what comes between question and write may be given.
sub application_of
{
	my ($id, $between) = @_;
	my $pause  = qr/^# \.\.\. what takes a while, .*$/m;
	my $script = adapted(
		$application,
		'/var/run/postgresql' => "$directories[$id] -p $ports[$id]",
		'host=invoices.example.net dbname=invoices' => $there);

	$script =~ s/$pause/$between/
	  or die 'the application does nothing'
	  if defined $between;
	return $script;
}

sub invoices
{
	return $cluster->node(0)
	  ->safe_psql($invoices, 'SELECT count(*) FROM invoices');
}

my $before = 0;
while_leading(
	1,
	sub {
		$before = invoices();
		($status, $out, $err) = shell(application_of(1));
	});
is($status,    0,           'the leader writes') or diag $err;
is(invoices(), $before + 1, '... an invoice');
while_leading(
	1,
	sub {
		$before = invoices();
		($status, $out, $err) = shell(application_of(2));
	});
is("$status$out$err", '0',     'a follower does nothing');
is(invoices(),        $before, '... and writes nothing');

# A leader that takes a while, in which another one is elected and writes: it
# waits for somebody who opens a pipe.
my ($successor_status, $late_status);
POSIX::mkfifo("$scratch/pipe", 0600) or die "could not make a pipe: $!";
$cluster->wait_for(
	sub {
		make_lead(1);
		my $late = IPC::Run::start(
			[
				'bash', '-c',
				application_of(1, "read -r < $scratch/pipe || :")
			],
			'<',
			\undef,
			'>',
			\$out,
			'2>',
			\$err);
		my $pipe;
		$cluster->wait_for(
			sub {
				return PgLeader::Process::has_ended($late)
				  || sysopen $pipe, "$scratch/pipe", O_WRONLY | O_NONBLOCK;
			},
			'the application to begin');
		make_lead(2);
		$before = invoices();
		($successor_status) = shell(application_of(2));
		my $after = invoices();
		close $pipe if defined $pipe;
		$late->finish;
		$late_status = $late->result;
		note $out, $err;

		# Each must have led when it asked.
		return defined $pipe && $after == $before + 1;
	},
	'a leader that was deposed meanwhile');
is($successor_status, 0, 'its successor writes');
is($late_status,      3, 'a former leader is refused');
like(
	$err,
	qr/fencing token \d+ of "invoices" is too old/,
	'... by the resource');
is(invoices(), $before + 1, '... and has written nothing');

# Two questions instead of one: the second answer is of another leadership.
my ($is_leader, $term, $new_term, $token);
$cluster->wait_for(
	sub {
		my $old_term = make_lead(1);
		$is_leader = $cluster->value(1, 'SELECT pg_leader_is_leader()');
		$new_term  = make_lead(2);
		$cluster->wait_for(
			sub { $cluster->value(1, 'SELECT pg_leader_term()') > $old_term },
			'node 1 to know the next term');
		($term, $token) = @{
			$cluster->ask(1,
				'SELECT pg_leader_term(), pg_leader_fencing_token()')->[0]
		};
		return $is_leader eq 't' && $term == $new_term;
	},
	'two answers of two leaderships');
is($term, $new_term,
	'is_leader, then term: a former leader has its successor\'s term');
is($token, undef, '... but not its token');

# Without a token nobody passes; and two of one leader at once do.
my $resource = $cluster->node(0);
isnt($resource->psql($invoices, q{SELECT pass_fence('invoices', NULL)}),
	0, 'no token is refused');
my ($one, $two) = map {
	PgLeaderSession->new(
		host     => $directories[0],
		port     => $ports[0],
		database => $invoices)
} 1, 2;
my $greatest =
  $resource->safe_psql($invoices, 'SELECT max(token) FROM fence') + 1000;
foreach my $transaction ($one, $two)
{
	$transaction->query('BEGIN') or die $transaction->error;
	$transaction->query("SELECT pass_fence('invoices', $greatest)")
	  or die $transaction->error
	  if $transaction == $one;
}
$one->query('COMMIT') or die $one->error;
$one->query('BEGIN')  or die $one->error;
foreach my $transaction ($one, $two)
{
	$transaction->query("SET statement_timeout = '60s'")
	  or die $transaction->error;
	ok($transaction->query("SELECT pass_fence('invoices', $greatest)"),
		'two transactions of one leader pass')
	  or diag $transaction->error;
}

# A new leader waits for what has passed before it.
my $new     = $greatest + 1;
my $waiting = IPC::Run::start(
	[
		'psql', '-XAtq', '-d', $there, '-c',
		"SELECT pass_fence('invoices', $new)"
	],
	'<',
	\undef,
	'>',
	\my $new_out,
	'2>',
	\my $new_err);
$cluster->wait_for(
	sub {
		$cluster->value(
			0,
			q{SELECT count(*) FROM pg_stat_activity
			  WHERE wait_event_type = 'Lock' AND query LIKE '%pass_fence%'});
	},
	'a new leader to wait');
ok($_->query('COMMIT'), 'what has passed is committed') foreach $one, $two;
ok($waiting->finish, '... and then the new leader passes')
  or diag $new_err;
ok(!$one->query("SELECT pass_fence('invoices', $greatest)"),
	'... and the old one does not any more');
is($one->sqlstate, '55000', '... as it can tell by the SQLSTATE');
$_->close foreach $one, $two;

$cluster->stop_all;
done_testing();
