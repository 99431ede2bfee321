# TLS for the HTTP endpoint: certificates, their renewal, those of clients, and a rejoin.
#
# If this broke, the endpoint would answer in plain text or to strangers although it is told
# not to, or a bad certificate would take it away from the proxies without a word.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use JSON::PP;
use PgLeader::Assert;
use PgLeader::Check;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Http;
use PgLeader::Https;
use PostgreSQL::Test::Utils;
use Test::More;

plan
  skip_all => 'curl is not installed'
  unless grep { -x "$_/curl" } split /:/,
  $ENV{PATH};

my $https = PgLeader::Https->new;
$https->issue($_, $PgLeader::Https::for_nodes) foreach qw(first second);
$https->issue('old', $PgLeader::Https::for_nodes, expired => 1);
$https->issue(
	'unsigning',
	"$PgLeader::Https::for_nodes\nkeyUsage = keyEncipherment",
	key => 'rsa:2048');
$https->issue('agreeing',
	"$PgLeader::Https::for_nodes\nkeyUsage = keyAgreement");
$https->issue('middle', $PgLeader::Https::for_authority);
$https->issue('chained', $PgLeader::Https::for_nodes, by => 'middle');
append_to_file($https->path('chained.crt'),
	slurp_file($https->path('middle.crt')));

# The certificate and the key have their default paths, in the data directory.  "ssl" stays off, so that
# PostgreSQL itself does not object to bad files.
my $database = PgLeader::Cluster->new(
	sick_hosts => 1,
	conf       => "wal_keep_size = 1MB\n");
my $http = PgLeader::Http->new($database);
$database->start_database;
my $primary = $database->wait_until_healthy;
my ($id)    = $database->others($primary);
my $data    = $database->node($id)->data_dir;
my @all     = ('-d', $database->connstr($database->ids));

sub ask
{
	return $https->curl($http->address($id), @_);
}

sub status_is
{
	my ($request, $status, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	eventually { is(ask(@$request)->{status}, $status, $name) };
	return;
}

sub serves
{
	my ($server, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	eventually
	{
		is("@{ ask('/liveness') }{qw(status server)}", "200 $server", $name);
	};
	return;
}

# Atomically, as the server may read the file at any time.
sub replace
{
	my ($path, $text) = @_;

	append_to_file("$path.new", $text);
	chmod 0600, "$path.new";
	rename "$path.new", $path or die "could not rename $path.new: $!";
	return;
}

#
# Turning it on
#

my @turn_on = (@all, qw(config set pg_leader.http_ssl=on));
$https->install('first', $database->node($_)->data_dir)
  foreach $database->others($id);
ctl_answers(
	\@turn_on, 1,
	qr/could not set up TLS.*ssl_cert_file "server.crt": No such file/s,
	'config set refuses TLS if a node has no certificate');
$https->install('old', $data);
ctl_answers(\@turn_on, 1, qr/has expired/, '... or an expired one');
$https->install('unsigning', $data);
ctl_answers(
	\@turn_on, 1,
	qr/could not serve/,
	'... or one that cannot be served');
is($http->code($primary, '/primary'), 200, '... and changes nothing');

$https->install('first', $data);
my $worker = $http->worker($id);
ctl_answers(
	\@turn_on, 0,
	qr/applied.*alters how clients must connect/s,
	'it turns TLS on without a restart, and warns');
serves('first', 'curl verifies the certificate');
ctl_answers(
	[ @all, qw(config set ssl_key_file=absent.key) ],
	1,
	qr/could not set up TLS.*"absent.key"/s,
	'a file that the endpoint needs cannot be taken from it');
is($http->code($id, '/liveness'), 599, 'plain text gets no answer');
like(decode_json(ask('/cluster')->{content})->{members}[$id]{api_url},
	qr{^https://}, 'api_url has the scheme');
is(ask('/health?' . 'a&' x 101)->{status},
	414, 'a refusal that bypasses the library is encrypted too');

#
# Versions of the protocol
#

my @old_client = qw(--tlsv1.1 --tls-max 1.1 --ciphers DEFAULT@SECLEVEL=0);
is(ask('/health', @old_client)->{status}, 0, 'TLS 1.1 is refused by default');
is(ask(qw(/health --tls-max 1.2))->{status}, 200, 'TLS 1.2 is accepted');
$database->reload_with($id, "ssl_min_protocol_version = 'TLSv1.3'");
status_is([qw(/health --tls-max 1.2)], 0, '... unless it is below the least');
status_is(['/health'],                 200, '... which is accepted');
$database->reload_with($id,
	"ssl_min_protocol_version = 'TLSv1.2'\nssl_max_protocol_version = 'TLSv1.2'"
);
status_is([qw(/health --tlsv1.3)], 0, 'the greatest version applies too');
$database->reload_with($id, "ssl_max_protocol_version = ''");

#
# Renewals
#

$https->install('chained', $data);
$database->reload($id);
serves('chained', 'a reload takes a new certificate, with its chain');

my %keys = (rsa => 'rsa:2048', pss => 'rsa-pss', edwards => 'ed25519');
foreach my $name (sort keys %keys)
{
	$https->issue(
		$name,
		"$PgLeader::Https::for_nodes\nkeyUsage = digitalSignature",
		key => $keys{$name});
	$https->install($name, $data);
	$database->reload($id);
	serves($name, "... or with a key of the type $keys{$name}");
}
$https->install('chained', $data);
$database->reload($id);
serves('chained', '... or the earlier one again');

sub encrypt
{
	system_or_bail(
		qw(openssl pkey -aes128 -passout pass:word), @_,
		'-in'  => $https->path('second.key'),
		'-out' => "$data/server.key");
	return;
}

my @faults = (
	[ 'a passphrase', qr/passphrase/, sub { encrypt() } ],
	[
		'a certificate that is cut short',
		qr/load ssl_cert_file "server.crt": /,
		sub { truncate "$data/server.crt", 100 }
	],
	[
		'a passphrase in the old format',
		qr/passphrase/,
		sub { encrypt('-traditional') }
	],
	[
		'the key of another certificate',
		qr/do not match/,
		sub {
			replace("$data/server.key",
				slurp_file($https->path('first.key')));
		}
	],
	[
		'a key that others can read',
		qr/mode 0600/,
		sub { chmod 0640, "$data/server.key" }
	],
	[
		'a certificate that serves only a key exchange by RSA',
		qr/could not serve ssl_cert_file "server.crt".*digitalSignature/,
		sub { $https->install('unsigning', $data) }
	],
	[
		'an empty key',
		qr/could not load/,
		sub { truncate "$data/server.key", 0 }
	],
	[
		'a certificate that serves no handshake',
		qr/could not serve/,
		sub { $https->install('agreeing', $data) }
	],
	[
		'an expired certificate',
		qr/has expired/,
		sub { $https->install('old', $data) }
	]);
foreach my $fault (@faults)
{
	my ($about, $reason, $cause) = @$fault;

	$https->install('second', $data);
	$cause->();
	$database->reload($id);
	$database->note_ok(
		$id,
		qr/keeps its previous certificate.*$reason/,
		"$about is reported");
	serves('chained', '... and the old certificate stays');
}
ctl_answers(
	[ @all, 'restart' ],
	1,
	qr/would have no HTTP endpoint after a restart.*has expired/s,
	'restart refuses to take it away');
ctl_answers(
	[ @all, 'restart', '--dry-run', $id ],
	0,
	qr/warning: .* will have no HTTP endpoint after the restart.*has expired/s,
	'... and only warns if the node is named');
unlike(ask('/patroni')->{content},
	qr/server\.crt/, 'the endpoint itself does not tell the details');
$https->install('second', $data);
$database->reload($id);
serves('second', 'a good certificate is taken after that');
eventually
{
	unlike($database->note_of($id) // '', qr/HTTP/,
		'... and ends the report');
};
is($http->worker($id), $worker, 'one process has served all this');

#
# Certificates of clients
#

$https->issue($_, $PgLeader::Https::for_clients) foreach qw(proxy thief spy);
$https->issue('late',        $PgLeader::Https::for_clients, expired => 1);
$https->issue('stranger',    $PgLeader::Https::for_clients, by => 'stranger');
$https->issue('server_only', 'extendedKeyUsage = serverAuth');

my $mode = $https->path('mode.conf');
append_to_file($mode, "pg_leader.http_ssl = 'verify-ca'\n");
$database->reload_with($id, "include '$mode'");
$database->note_ok(
	$id,
	qr/refuses all .*ssl_ca_file is not set/,
	'verify-ca needs an authority');
status_is([ '/health', $https->as('proxy') ],
	403, '... and admits nobody without one');
$database->reload_with($id,
	"ssl_ca_file = '" . $https->path('root.crt') . "'");
status_is([ '/health', $https->as($_) ], 200, "\"$_\" is admitted")
  foreach qw(proxy thief);
is(ask('/health', $https->as($_))->{status}, 403, "\"$_\" is not")
  foreach qw(late stranger server_only);
eventually
{
	is( join(' ',
			map { ask($_)->{status} }
			  qw(/replica /metrics /patroni /cluster /unknown /liveness /readiness)
		),
		'403 403 403 403 403 200 200',
		'without a certificate, only the probes are answered');
};

# This client stays connected while its certificate is revoked.
$https->revoke('thief', $https->path('root.crl'));
my ($requests, $answers) = ('', '');
my $thief = IPC::Run::start(
	[
		qw(openssl s_client -quiet -connect), $http->address($id),
		'-cert' => $https->path('thief.crt'),
		'-key'  => $https->path('thief.key')
	],
	\$requests,
	\$answers,
	'2>',
	'/dev/null',
	IPC::Run::timeout($PostgreSQL::Test::Utils::timeout_default));

# Returns the headers of the answer, or nothing if the connection has ended, as it does when it is idle for long.
sub ask_as_thief
{
	local $SIG{PIPE} = 'IGNORE';
	$answers  = '';
	$requests = "OPTIONS /health HTTP/1.1\r\nHost: x\r\n\r\n";
	$thief->pump while $thief->pumpable && $answers !~ /\r\n\r\n/;
	return $answers;
}

unlike(ask_as_thief(), qr/\A\z|close/i, 'a connection is kept');
$database->reload_with($id,
	"ssl_crl_file = '" . $https->path('root.crl') . "'");
status_is([ '/health', $https->as('thief') ], 403, 'ssl_crl_file revokes');
like(ask_as_thief(), qr/\A\z|Connection: close/i, '... and that one ends');
$thief->kill_kill;

my $lists = $https->path('lists');
mkdir $lists;
$https->revoke('first', "$lists/root.crl");
system_or_bail(qw(openssl rehash), $lists);
is(ask('/health', $https->as('first'))->{status}, 200, 'a node is admitted');
$database->reload_with($id, "ssl_crl_dir = '$lists'");
status_is([ '/health', $https->as('first') ],
	403, 'ssl_crl_dir revokes beside ssl_crl_file');
$https->revoke('spy', $https->path('root.crl'));
$database->reload($id);
status_is([ '/health', $https->as('spy') ], 403, '... which still counts');
$database->reload_with($id, "ssl_crl_file = ''");
status_is([ '/health', $https->as('spy') ], 200, '... until it is unset');
status_is([ '/health', $https->as('first') ],
	403, 'ssl_crl_dir alone revokes');
is(ask('/health', $https->as('proxy'))->{status}, 200, '... but not others');

$https->issue('below', $PgLeader::Https::for_clients, by => 'middle');
append_to_file($https->path('both.crt'),
	join '', map { slurp_file($https->path("$_.crt")) } qw(root middle));
$database->reload_with($id,
	"ssl_ca_file = '" . $https->path('both.crt') . "'");
status_is([ '/health', $https->as('below') ],
	200, 'an intermediate authority counts');
$https->revoke('middle', "$lists/root.crl");
$database->reload($id);
status_is([ '/health', $https->as('below') ], 403, '... until it is revoked');

#
# A start with a bad key
#

encrypt();
my $from = $database->log_size($id);
ctl_answers(
	[ @all, 'restart' ],
	1,
	qr/has returned without its HTTP endpoint.*passphrase/s,
	'restart ends at the first node that loses its endpoint');
is($database->wait_for_primary, $primary, '... and spares the primary');
$database->wait_for_standbys($primary);
expect_check('check reports a key with a passphrase at the start',
	\@all, 1,
	qr/note $id .*not listen for HTTP.*passphrase.* -- Correct the file/);
$database->value_is(
	$id,
	q{SELECT string_agg(code, ' ') FROM pg_leader_findings WHERE code ~ 'http'},
	'http_ssl_failed',
	'... as a finding of a server that runs');
ok(!eval { $http->connection($id) }, 'the port is closed');
$database->value_is(
	$primary,
	"SELECT take_over_reason ~ 'HTTP' FROM pg_leader_readiness WHERE node_id = $id",
	't',
	'a failover would prefer another node');
$database->log_ok(
	$id,
	qr/WARNING:  could not set up TLS.*\n.*does not listen/,
	'the log has the reason', $from);
$https->install('unsigning', $data);
$database->note_ok(
	$id,
	qr/not listen for HTTP.*could not serve/,
	'nor does it begin with a certificate that it cannot serve');
$https->install('second', $data);
serves('second', 'the endpoint comes by itself once the key is good');

#
# A clone that fails, and a restart in place with a mistyped value, which a reload then causes
#

sub is_busy_with
{
	my ($state) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	# A worker's document has a note.
	eventually
	{
		like(
			ask('/patroni', $https->as('proxy'))->{content},
			qr/\A(?!.*"note").*"state": ?"$state"/s,
			"a server that is $state answers by TLS");
	};
	is( join(' ',
			ask('/liveness')->{status}, ask('/patroni')->{status},
			$http->code($id, '/liveness')),
		'200 403 599',
		'... to the same clients');
	return;
}

$database->stop('fast', $id);
$database->remove_wal;
$database->begin_fault($_, 'copy_waits') foreach $database->running;
$database->start_without_waiting($id);
is_busy_with('cloning');
my $source = $database->wait_for(
	sub {
		my @ids = grep {
			$database->value($_,
				'SELECT count(*) FROM pg_stat_progress_basebackup')
		} $database->others($id);
		return @ids && \@ids;
	},
	'the base backup')->[0];
$from = $database->log_size($id);
replace($mode, "pg_leader.http_ssl = 'verify_ca'\n");
$database->node($id)->reload;
$database->ask($source,
	'SELECT pg_terminate_backend(pid) FROM pg_stat_progress_basebackup');
$database->end_fault($_, 'copy_waits') foreach $database->others($id);
$database->wait_for_log($id, qr/FATAL.*"verify_ca"/, $from);
is_busy_with('starting');
replace($mode, "pg_leader.http_ssl = 'verify-ca'\n");
$database->node($id)->reload;
status_is([ '/replica', $https->as('proxy') ], 200, 'the node returns');
serves('second', '... and the node has its own certificate still');

#
# Turning it off
#

replace($mode, "pg_leader.http_ssl = off\n");
$database->reload($id);
ok($http->wait_for_code($id, '/replica', 200), 'a reload turns TLS off');

#
# A start that returns to the shared values of the last good one, which had no TLS
#

my ($other) =
  grep { $_ != $id } $database->others($database->wait_until_healthy);
ctl_answers([ @all, qw(config set ssl=on) ],
	0, qr/applied/, 'the servers use the certificate too');
$database->stop('fast', $other);
unlink $database->node($other)->data_dir . '/server.key'
  or die "could not remove the key: $!";
$database->start_without_waiting($other);
$database->value_is(
	$other, "SELECT count(*) FROM pg_file_settings WHERE name = 'ssl'",
	0,      'one without its key returns to earlier values');
is_now($database->value($other, 'SHOW pg_leader.http_ssl'),
	'on', '... but not to plain text for HTTP');

done_testing();
