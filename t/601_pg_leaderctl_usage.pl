# The command line of pg_leaderctl: help, abbreviations, errors as JSON, and the completion for bash.
#
# The abbreviations are those that releases have accepted.  No server is needed.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use JSON::PP;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

my (undef, $help) = ctl('--help=all');
my @groups   = $help             =~ /^Commands .*:\n((?:  .*\n)+)/mg;
my @commands = join('', @groups) =~ /^  ([\w-]+)/mg;
is( join(' ', map { /^  ([\w-]+)/ } @groups),
	'list switchover setup nodes status store-membership',
	'the help groups the commands');
is($commands[0], 'list', 'the help begins with list');

my (%options, %is_taken);
foreach my $command (@commands)
{
	my ($status, $text) = ctl($command, '--help');

	ok( $status == 0
		  && $text =~ /^  pg_leaderctl $command /m
		  && $text !~ /^Commands.*:\n|^.{81}/m,
		"$command --help is about that command, within 80 columns");
	$options{$command} = [ $text =~ /^  (?:-.,|   ) (--[\w-]+=?)/mg ];
	$is_taken{$_}      = 1 foreach @{ $options{$command} };
}
is_deeply(
	[ grep { !$is_taken{$_} } $help =~ /^  (?:-.,|   ) (--[\w-]+=?)/mg ],
	[], 'each option belongs to a command');
is( join(' ', grep { /unlogged|replace|json/ } @{ $options{recover} }),
	'--discard-unlogged --json',
	'the help of recover has no options of others');

# "run" has no result, and the others only show something.
is( join(' ',
		grep { "@{ $options{$_} }" !~ /--dry-run.*--json/ }
		sort keys %options),
	'check history is-leader leader list nodes peers run status wait',
	'each command that changes something has --dry-run and --json');

# --- One screen

my (undef, $summary) = ctl('--help');
ok( $summary =~ tr/\n// < 24 && $summary !~ /^.{81}/m,
	'--help fits on one screen, together with the prompt');
is( join(' ', $summary =~ /^  ([a-z-]+)  /mg),
	'list check history switchover config restart pause resume setup recover reinit remove upgrade',
	'... has the commands of daily work');
like($summary, qr/help COMMAND.*--help=all/s, '... and leads to the rest');

my (undef, $of_config) = ctl(qw(config --help));
foreach my $case (
	[ $summary,   '-?' ],
	[ $summary,   'help' ],
	[ $summary,   qw(help help) ],
	[ $summary,   qw(--help nonsense) ],
	[ $help,      qw(help all) ],
	[ $of_config, qw(help config) ],
	[ $of_config, qw(help config set --json) ],
	[ $of_config, qw(--help config) ],
	[ $of_config, qw(config --help=all) ])
{
	my ($expected, @arguments) = @$case;

	is_deeply([ ctl(@arguments) ], [ 0, $expected, '' ], "@arguments");
}
foreach my $case (
	[ qr/invalid value "list" for option --help/,       '--help=list' ],
	[ qr/no command "lst".*Try "pg_leaderctl --help"/s, qw(help lst) ],
	[ qr/no command "dsn".*"pg_leaderctl leader"/s,     qw(help dsn) ])
{
	my ($pattern, @arguments) = @$case;
	my ($status, $output, $errors) = ctl(@arguments);

	like("$status: $output$errors", qr/\A3: .*$pattern/, "@arguments");
}

# --- The commands of patronictl

my %is_command = map { $_ => 1 } @commands, '--version';
foreach my $name (
	qw(demote-cluster dsn edit-config failover flush history list pause promote-cluster query
	reinit reload remove restart resume show-config switchover topology version)
  )
{
	next if $is_command{$name};
	my ($status, $output) = ctl($name, '--json');
	my @named = decode_json($output)->{hint} =~ /"pg_leaderctl ([\w-]+)/g;

	ok($status == 3 && @named && !grep({ !$is_command{$_} } @named),
		"$name points to what exists: @named");
}

# --- Abbreviations

my @of_0_1 =
  qw(config dbname for help host json limit node node-timeout port quiet timeout username version watch yes);
my @of_0_3 = (
	@of_0_1,
	qw(address allow cluster discard-unlogged dry-run http-address node-directory
	  pause-timeout pg-port pgbouncer pgbouncer-command pgbouncer-file pgdata replace
	  replace-data role set tablespace-mapping udp-port unit));

# The answers tell the options apart.  Each call fails before it does anything.
sub answers_to
{
	my ($name) = @_;
	my $answers =
	  qx{exec 2>&1; pg_leaderctl forget-state --$name=1; pg_leaderctl forget-state -h a,b --$name
		pg_leaderctl leave --$name=1 -D /nonexistent --cluster=0/none};

	return $answers =~ s/option '--[\w-]+'/option/gr;
}

my (%meaning, %expected);
foreach my $release (\@of_0_1, \@of_0_3)
{
	foreach my $name (@$release)
	{
		foreach my $prefix (map { substr $name, 0, $_ } 1 .. length $name)
		{
			$meaning{$prefix} = $name
			  if $prefix eq $name || 1 == grep { /^$prefix/ } @$release;
		}
	}
}
$expected{$_} = answers_to($_) foreach @of_0_3;
is_deeply([ grep { $expected{$_} =~ /unrecognized|ambiguous/ } @of_0_3 ],
	[], 'the released options exist');
is_deeply(
	[
		grep { answers_to($_) ne $expected{ $meaning{$_} } }
		sort keys %meaning
	],
	[],
	'all ' .
	  keys(%meaning) . ' spellings of 0.1, 0.2 and 0.3 keep their meaning');

# --- Errors as JSON

my $nobody = '--host=' . PostgreSQL::Test::Utils::tempdir_short();
foreach my $case (
	[ 3, qr/no command "lst"/,     qw(lst --json) ],
	[ 3, qr/no command "init"/,    qw(init --json) ],
	[ 3, qr/no command "init"/,    qw(init --force --yes --json) ],
	[ 3, qr/no command "join"/,    qw(join file --json) ],
	[ 3, qr/"--wrong" is unknown/, qw(list --wrong --json) ],
	[ 3, qr/"-x" is unknown/,      qw(list -xq --json) ],
	[ 3, qr/invalid value "\\"/,   'pause', '--timeout=\\', '--js' ],
	[ 3, qr/needs a node/,         qw(remove --json) ],
	[ 3, qr/has no option/,        qw(run --json) ],
	[ 2, qr/which node is "anna"/, qw(switchover anna --json) ],
	[ 2, qr/primary/,              qw(restart --json) ],
	[ 2, qr/./,                    qw(config show --json) ])
{
	my ($expected, $pattern, @arguments) = @$case;
	my ($status,   $output,  $errors)    = ctl($nobody, @arguments);

	like(decode_json($output)->{error}, $pattern, "@arguments prints JSON");
	ok($status == $expected && $errors ne '', '... besides its message');
}
like(
	decode_json((ctl(qw(remove --json)))[1])->{hint},
	qr/remove --help/,
	'the JSON has the hint');
like(
	(ctl(qw(list --json --cluster=0/none)))[1],
	qr/"error":"there is no Debian cluster.*"hint":"Name a data/,
	'... and the error of a child process');
is((ctl('remove'))[1], '', 'without --json, an error prints none');
ok(exists decode_json((ctl($nobody, qw(leader --json)))[1])->{leader},
	'a negative result stays the only object');

# --- Completion

my ($bindir) = grep { -x "$_/pg_leaderctl" } split /:/, $ENV{PATH};

sub completions
{
	my ($output) = run_command(
		[
			'bash', '-c',
			<<'END', "$bindir/../share/bash-completion/completions/pg_leaderctl", @_ ]);
. "$0"
COMP_WORDS=(pg_leaderctl "$@") COMP_CWORD=$#
_pg_leaderctl pg_leaderctl "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"
echo "${COMPREPLY[*]}"
END
	return $output;
}

is(completions(''),         "@commands help", 'bash completes the commands');
is(completions('help', ''), "@commands",      '... also after help');
is(completions('--dry'),    '--dry-run', '... any option before a command');
is(completions('-q', $_, '--'), "@{ $options{$_} }", "... the options of $_")
  foreach qw(list setup);
is(completions(qw(setup --role = w)), 'witness',
	'... the value of an option');
is(completions(qw(config e)), 'edit export', '... the actions of config');
is(completions('secret', ''),
	'add use drop', '... and the words of a command');

done_testing();
