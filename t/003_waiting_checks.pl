# The checks that wait, the lint that demands them, and the time limits of tests.
#
# If this broke, tests would fail now and then on a busy machine, or would pass
# whatever the nodes show.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Limits;
use PostgreSQL::Test::Utils;
use Test2::API qw(intercept);
use Test::More;

# A cluster whose node gives these answers in turn, and the last for ever.  With undef it is down.
package Scripted
{
	use PgLeader::Cluster::Observe qw(value_is status_is note_ok log_ok);

	sub new { return bless { answers => [ @_[ 1 .. $#_ ] ] }, $_[0] }

	sub value
	{
		my $answers = $_[0]{answers};
		my $answer  = @$answers > 1 ? shift @$answers : $answers->[0];

		return $answer // die "the node is down\n";
	}

	sub status   { return { note => $_[0]->value } }
	sub log_of   { return substr($_[0]->value, $_[2] // 0) }
	sub dump_all { return Test::More::diag('the state of all nodes') }
}

# Returns the outcomes of the checks of a function, and all that it has said.
sub outcome_of
{
	my ($function) = @_;
	my $error      = '';
	my $events     = intercept
	{
		eval { $function->(); 1 } or $error = "died: $@"
	};
	my @facets = map { $_->facet_data } @$events;

	return (
		join(' ',
			map  { $_->{assert}{pass} ? 'passed' : 'failed' }
			grep { $_->{assert} } @facets),
		join("\n",
			(map { $_->{details} } map { @{ $_->{info} // [] } } @facets),
			$error));
}

#
# Checks that wait
#

my $line   = __LINE__;
my %checks = (
	value_is   => sub { $_[0]->value_is(0, 'SELECT 1', 'new', 'check') },
	status_is  => sub { $_[0]->status_is(0, 'role', 'new', 'check') },
	note_ok    => sub { $_[0]->note_ok(0, [ qr/^/, qr/new/ ], 'check') },
	log_ok     => sub { $_[0]->log_ok(0, qr/new/, 'check') },
	eventually => sub {
		my ($cluster) = @_;
		eventually { is($cluster->value, 'new', 'check') };
	});
my $lines = join '|', $line .. __LINE__;

foreach my $name (sort keys %checks)
{
	my $try = sub {
		my $cluster = Scripted->new(@_);
		return outcome_of(sub { $checks{$name}->($cluster) });
	};

	is_deeply(
		[ $try->('old', undef, 'old', 'new', 'old') ],
		[ 'passed', '' ],
		"$name waits, also while the node is down, and counts once");

	local $PostgreSQL::Test::Utils::timeout_default = 0.1;
	my ($outcome, $said) = $try->('old');
	is($outcome, 'failed', "$name can fail");
	like(
		$said,
		qr/at \Q$0\E line (?:$lines)\..*'old'.*new.*died: waited in vain/s,
		'... names the line, what it got and what it expected, and ends the file'
	);
	like(
		($try->(undef))[1],
		qr/died: the node is down/,
		'... or says why it could not read');
}

is(Scripted->new('old', 'new')->note_ok(0, qr/new/, 'a note')->{note},
	'new', 'note_ok returns the row that has the note');
foreach ('kept')
{
	eventually { is($_, 'kept', 'a block sees the variable of a loop') };
}

{
	local $PostgreSQL::Test::Utils::timeout_default = 0.1;
	my $runs = 0;

	my ($outcome) =
	  outcome_of(sub { Scripted->new('new old')->log_ok(0, qr/new/, '', 3) });
	is($outcome, 'failed', 'log_ok ignores what precedes the offset');

	($outcome) = outcome_of(
		sub {
			eventually { ok($runs++ % 2); ok($runs % 2) };
		});
	like($outcome, qr/failed/, 'the checks of a block have to pass together');
}

my (undef, $said) = outcome_of(
	sub {
		eventually { 1 == 2 };
	});
like($said, qr/died: .* has no check/, 'a block without a check is an error');

my ($outcome) =
  outcome_of(sub { is_now(Scripted->new('old', 'new')->value, 'new') });
is($outcome, 'failed', 'is_now does not wait');

#
# The lint
#

my $folder = PostgreSQL::Test::Utils::tempdir();
my $sample = <<'END';
is($cluster->status(0)->{role}, 'leader');                  # refused
like($cluster->log_of(0), qr/\) '/);                        # refused
unlike(slurp_file($node->logfile), qr/PANIC/);              # refused
ok(!$cluster->note_of(0));                                  # refused
is( $site->value(                                           # refused
		0, 'SELECT term FROM pg_leader_status'), 1);
sub term { return $cluster->status(0)->{term} }
cmp_ok(term(), '>', 1);                                     # refused
my $peers = $cluster->peers(0);
is($peers->[1]{reachable}, 't');                            # refused
is($other, $peers->[1]{port});
$peers = $cluster->wait_for(sub { my $peers = $cluster->peers(0) });
is($peers->[1]{reachable}, 't');
eventually { like($cluster->log_of(0), qr/}/); is(term(), 1) };
is(term(), 2);                                              # refused
is_now($cluster->status(0)->{role}, 'leader');
ok($cluster->wait_for(sub { $cluster->note_of(0) }));
is($cluster->value(0, 'SELECT count(*) FROM written'), 1);
# is($cluster->status(0)->{role}, 'leader');
END
append_to_file("$folder/sample.pl", $sample);

my @sample     = split /\n/, $sample;
my ($findings) = run_command(
	[
		$^X, "$FindBin::RealBin/../script/dev/lint/waiting_assertions.pl",
		"$folder/sample.pl"
	]);
is( join(' ', $findings =~ /^\S+sample\.pl:(\d+): /mg),
	join(' ', grep { $sample[ $_ - 1 ] =~ /# refused/ } 1 .. @sample),
	'the lint refuses the checks that read once and do not say so');

#
# The limits
#

# PostgreSQL::Test::Utils, which removes the variable, was loaded after PgLeader::Limits.
is( (run_command([qw(printenv PGCONNECT_TIMEOUT)]))[0],
	$PgLeader::Limits::answer_seconds,
	'commands get the long time limit');

done_testing();
