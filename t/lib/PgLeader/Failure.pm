
=head1 NAME

PgLeader::Failure - how a test file fails

=head1 DESCRIPTION

PostgreSQL::Test bails out when a program fails or a server does not start.  prove then
abandons all other files, and shows this one as "ok".  Once this module is loaded, such a
failure is an exception like any other, and ends only its own file.

An exception that nobody catches is reported in full, with the calls that led to it.  Each
line begins with C<died:>, by which F<run_tests.sh> finds it for its summary.

=cut

package PgLeader::Failure;

use strict;
use warnings;

use Test::More ();

sub _bail_out
{
	my (undef, $reason) = @_;

	# An exception would keep PostgreSQL::Test from stopping the remaining servers.
	return Test::More::fail($reason) if ${^GLOBAL_PHASE} eq 'END';
	die "$reason\n";
}

sub _report
{
	my ($error) = @_;

	# Within an eval, or while a module is compiled.
	return if $^S // 1;

	my @lines = split /\n/, $error;
	for (my $level = 0; my (undef, $file, $line) = caller $level; $level++)
	{
		push @lines, "  from $file line $line";
	}
	Test::More::diag(join "\n", map { "died: $_" } @lines);
	return;
}

no warnings 'redefine';
*Test::Builder::BAIL_OUT = \&_bail_out;
$SIG{__DIE__} = \&_report;

1;
