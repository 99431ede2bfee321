# How a test file reports its failure.
#
# If this broke, one server that does not start would end a whole run of tests,
# and the output would not say where or why.

use strict;
use warnings;

use IPC::Run;
use PostgreSQL::Test::Utils;
use Test::More;

my $folder = PostgreSQL::Test::Utils::tempdir();
my %files  = (
	'1_start' => q{$node = PostgreSQL::Test::Cluster->new('without_data');}
	  . q{append_to_file($node->logfile, ''); $node->start},
	'2_program' => q{system_or_bail('false')},
	'3_error'   => q{die "ERROR: first\nHINT: second\n"},
	'4_end'     => q{END { local $?; system_or_bail('false') }},
	'5_caught'  => q{eval { die "expected\n" }});

append_to_file("$folder/$_.pl", <<"END") foreach keys %files;
use PostgreSQL::Test::Cluster; use PostgreSQL::Test::Utils; use Test::More;
pass; $files{$_}; done_testing;
END

# These files get PgLeader::Failure as this one does, by the environment.
local @ENV{qw(TESTDIR TESTDATADIR TESTLOGDIR)} = ($folder) x 3;
IPC::Run::run([ 'prove', map { "$folder/$_.pl" } sort keys %files ],
	'>', \my $output, '2>', \my $errors);

is( join(' ', $output =~ /(\w+)\.pl +\(Wstat/g),
	'1_start 2_program 3_error 4_end',
	'each failure is that of its file');
like($output, qr/5_caught\.pl \.+ ok/, 'the run goes on');
like(
	$errors,
	qr/^# died: pg_ctl start failed\n(# died:   from .*\n)+.*1_start\.pl line 2$/m,
	'a failure in the library names the line of the test');
like(
	$errors,
	qr/^# died: ERROR: first\n# died: HINT: second$/m,
	'an error is shown in full');
unlike($errors, qr/expected/, 'one that is caught is not shown');

# The restart stands for an election that the test has not planned.
append_to_file("$folder/election.pl", <<'END');
use PgLeader::Cluster; use Test::More;
my $cluster = PgLeader::Cluster->new(failover => 0, nodes => 1, steady => 1);
$cluster->start_all; $cluster->wait_for_leader;
fail 'before';
$cluster->restart(0); $cluster->change('SELECT 1');
fail 'after';
$cluster->leader;
fail 'known';
$cluster->restart(0); $cluster->change('SELECT 1');
die "the end\n";
END
IPC::Run::run([ 'prove', "$folder/election.pl" ],
	'>', \$output, '2>', \$errors);

my $election =
  qr/(election) in cluster 0 since the test saw node 0 lead: node 0 became leader in term \d+$/m;
is( join(' ',
		grep { defined }
		  $errors =~ /Failed test '(\w+)'|(?:(died): )?$election/g),
	'before after election known died election',
	'a failure names the elections that the test has not seen'
) or diag $errors;

done_testing();
