# Sharing pg_hba.conf by "pg_leaderctl config hba".
#
# The sharing never changes who is admitted without saying so, and keeps a rule's password out of the logs.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Configuration;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster = PgLeader::Cluster->new(conf => <<'END');
shared_preload_libraries = 'pg_leader,pg_stat_statements'
pg_stat_statements.track = all
log_statement = all
log_min_duration_statement = 0
log_parameter_max_length_on_error = -1
END
$cluster->start_database;
$cluster->ask_primary("CREATE ROLE $_ LOGIN") foreach qw(app report former);
$cluster->wait_for_sql($_, q{SELECT to_regrole('former') IS NOT NULL})
  foreach $cluster->ids;
my $file = PostgreSQL::Test::Utils::tempdir() . '/rules';

sub path_of
{
	my ($id) = @_;
	return $cluster->node($id)->data_dir . '/pg_hba.conf';
}

sub save
{
	my ($path, $text) = @_;

	append_to_file("$path.new", $text);
	rename "$path.new", $path or die "could not rename: $!";
	return;
}

# The function changes $_.
sub edit
{
	my ($id, $change) = @_;
	local $_ = slurp_file(path_of($id));

	$change->();
	save(path_of($id), $_);
	$cluster->node($id)->reload;
	return;
}

sub share_ok
{
	my ($rules, $options, @expected) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	save($file, $rules);
	return typed_ok($cluster, 1, [ qw(config hba), @$options, $file ],
		@expected);
}

# The nodes that admit the role.  psql gets no input, which it may never read.
sub admitting
{
	my ($role) = @_;

	return join ' ', grep {
		my $port = $cluster->node($_)->port;
		$cluster->node($_)->psql('postgres', '',
			connstr => "host=127.0.0.1 port=$port dbname=postgres user=$role")
		  == 0;
	} $cluster->running;
}

# The first sharing
my $pair =
  "host all app 127.0.0.1/32 trust\nhost all app,report,former all reject\n";
my $report = "host all report 127.0.0.1/32 trust\n";
edit($_, sub { $_ = $pair . $_ }) foreach $cluster->ids;
edit(2,  sub { $_ = $report . $_ });
$cluster->wait_for(sub { admitting('report') eq '2' }, 'the reload');
my $rules = typed_ok($cluster, 1, [qw(config hba)], 0, qr/app/,
	'the rules are printed');

share_ok(
	$rules, [], 1,
	qr/loses line 1, "host all report .*nothing was changed.*--yes/s,
	'a rule that only a standby has stops the first sharing');
share_ok(
	$rules . $report,
	['--dry-run'],
	1,
	qr/puts line 3, "host all app,report,former all reject", before line 1/,
	'and so does one that would come too late');
share_ok(
	$report . $rules,
	['--dry-run'], 0,
	qr/would start/,
	'but not one that keeps its place');

$cluster->stop('fast', 2);
share_ok(
	$rules, [], 1,
	qr/could not be read.*nothing was changed/s,
	'a node that is down stops it');
share_ok($rules, ['--yes'], 0, qr/applied/, 'unless the author insists');
$cluster->rejoin(2);
$cluster->wait_for_log(2,
	qr/first sharing changes.*\n.*loses line 1, "host all report .*\n.*unshared/
);
$cluster->wait_for(sub { admitting('report') eq '' }, 'the shared rules');
is(admitting('app'), '0 1 2', 'an admission stays before its rejection');

# An edit between the marks
my $shared = slurp_file(path_of(1));
like($shared, qr/reverts any edit.*\n.*config\.edited/, 'the marks warn');

# Version 19 has no RADIUS.  In place of an LDAP server, node 0 itself refuses the request.
my ($method, $options) =
  $cluster->value(0, 'SHOW server_version_num') < 190000
  ? ('radius', 'radiusservers=127.0.0.1 radiussecrets=')
  : (
	'ldap',
	'ldapserver=127.0.0.1 ldapport='
	  . $cluster->node(0)->port
	  . ' ldapbasedn=a ldapbinddn=b ldapbindpasswd=');
my $with_secret = "host all guest all $method $options";
edit(1, sub { s/^(?=host all app )/${with_secret}sesame\n/m });
$cluster->wait_for_log(1,
	qr/reverting an edit.*\n.*loses line \d+, "host all guest all $method \.\.\.".*\n.*config\.edited\.1"/
);
$cluster->wait_for(sub { slurp_file(path_of(1)) eq $shared }, 'the reversal');
like(slurp_file($cluster->state_directory(1) . '/config.edited.1'),
	qr/sesame/, 'a reverted edit is logged and kept');

# A tool puts the comments first, adds a rule, and on node 0 shuts out the nodes.
my $former = "host all former 127.0.0.1/32 trust\n";
my $close  = "host all all all reject\n";
share_ok($former . $rules . $close, [], 0, qr/applied/, 'a further change');
foreach ($cluster->ids)
{
	eventually
	{
		is( $cluster->count_in_log($_, qr/reverting an edit/),
			$_ == 1 ? 1 : 0,
			"is no edit on node $_");
	};
}
foreach my $id ($cluster->ids)
{
	edit(
		$id,
		sub {
			my @lines = split /^/;
			my @late  = grep { $id == 0 && /^host.* pgleader / } @lines;
			my %moved = map  { $_ => 1 } @late, grep { /^#/ } @lines;
			$_ = join '', (grep { /^#/ } @lines), $report,
			  map { s/ +/\t/gr } (grep { !$moved{$_} } @lines), @late;
		});
}
share_ok(
	$rules . $close,
	[], 0,
	qr/removed: host all former/,
	'a rule is removed after a tool has sorted the files');
is(admitting('former'), '',      'and no longer admits its role');
is(admitting('report'), '0 1 2', 'the rule that the tool has added stays');
share_ok($report . $rules . $close, [], 0, qr/overridden/,
	'it is shared too');
share_ok(
	$rules . $close,
	[], 0,
	qr/keeps its own rule "host all report/,
	'a removal that an own rule defeats draws a warning');

# Passwords
foreach my $id ($cluster->ids)
{
	$cluster->reload_with($id, <<'END');
session_preload_libraries = 'auto_explain'
auto_explain.log_min_duration = 0
auto_explain.log_nested_statements = on
auto_explain.log_verbose = on
END
}
share_ok(
	"$rules${with_secret}open sesame\n",
	[], 1,
	qr/name=value format: \*+;/,
	'an error does not quote a password');
share_ok(
	"${with_secret}sesame\n$rules",
	[], 0,
	qr/pg_hba\.conf .* overridden/,
	'a rule with a password can be shared');
like(slurp_file(path_of($_)), qr/=sesame$/m, "node $_ has the rule")
  foreach $cluster->ids;

# RADIUS takes no password of this length, so no server is asked.
admitting('guest password=' . 'x' x 200);
$cluster->wait_for_log(0, qr/Connection matched .*${method}servers?=127/);
share_ok(
	$rules, [], 0,
	qr/removed: host all guest all $method \.\.\.\n/,
	'its removal does not print it');
my $hex = unpack 'H*', 'sesame';

$cluster->ask_primary('CREATE EXTENSION pg_stat_statements');
foreach my $id ($cluster->ids)
{
	$cluster->wait_for_sql($id,
		q{SELECT to_regclass('pg_stat_statements') IS NOT NULL});
	my $statements = $cluster->value($id,
		q{SELECT string_agg(query, '') FROM pg_stat_statements});
	ok( $statements =~ /pg_leader_alter_config/
		  && $statements !~ /sesame|$hex/,
		"pg_stat_statements of node $id has the calls, without the password");

	$cluster->log_ok(
		$id,
		qr/statement: .*pg_leader_alter_config.*Query Text/s,
		"node $id has logged the statements and their plans");
	is_now(join('', grep { /sesame|$hex/ } split /^/, $cluster->log_of($id)),
		'', 'but not the password');
}

# Mistakes
share_ok(
	"${rules}host all app 10.0.0.0/33 md5\nlocal all app trsut\n",
	[],
	1,
	qr{detail:\ invalid\ CIDR\ mask\ [^;]*;\ in\ rule\ "host\ all\ app\ 10\.0\.0\.0/33\ md5"\ of\ pg_hba\.conf;
	  \ invalid\ [^;]*"trsut";\ in\ rule\ "local\ all\ app\ trsut"\ of\ pg_hba\.conf\n[^\n]*nothing\ was\ changed}x,
	'an error has each reason with its rule, and nothing else');
share_ok(
	"${rules}hots all app all md5\n",
	[],
	1,
	qr/detail: invalid connection type "hots"; in pg_hba\.conf\n/,
	'a line that may be the rest of a password is not quoted');

# Files that are not in UTF-8
share_ok(
	"# caf\xE9\n$rules",
	['--dry-run'], 0,
	qr/would start/,
	'a comment may be in any encoding');
share_ok(
	"${rules}local all caf\xE9 peer\n",
	[], 1,
	qr/line \d+ .* is not in UTF-8/,
	'but a name is not changed');

# A host that joins later
my $late = $cluster->add(role => 'replica', start => 0);
$cluster->{given}[$late] = [];
append_to_file(path_of($late), "host all backup 192.0.2.0/24 md5\n");
like(
	(   $cluster->try_set_up(
			$late,
			'setup',
			'--secret-file='
			  . $cluster->join_file($cluster->wait_for_primary),
			qw(--role=replica --dry-run)))[2],
	qr/loses line \d+, "host all backup/,
	'setup names the rules that it replaces');

typed_ok(
	$cluster, 1, [qw(config reset pg_hba.conf)],
	0,
	qr/loses line \d+, "host all report/,
	'the end of the sharing says what it changes');
is(admitting('report'), '2', 'and each node has its former rules');

done_testing();
