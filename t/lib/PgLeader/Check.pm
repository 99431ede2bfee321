
=head1 NAME

PgLeader::Check - runs "pg_leaderctl check", and waits for its findings

=cut

package PgLeader::Check;

use strict;
use warnings;

use Exporter 'import';
use JSON::PP;
use PgLeader::Ctl;
use PgLeader::Process;
use Test::More;

our @EXPORT = qw(check expect_check);

=over

=item check(@arguments)

Returns the exit status, and a line for each finding: "severity check node_id peer:
finding -- remedy", with "-" for null.

=cut

sub check
{
	my @arguments = @_;
	my ($status, $out) = ctl('check', '--json', @arguments);

	return $status, map {
		join(' ', map { $_ // '-' } @{$_}{qw(severity check node_id peer)})
		  . ": $_->{finding} -- $_->{remedy}"
	} @{ decode_json($out)->{findings} };
}

=item expect_check($about, \@arguments, $status, @patterns)

Waits until a check has that exit status, and each pattern matches one of its findings.
Returns them all.

=back

=cut

sub expect_check
{
	my ($about, $arguments, $expected, @patterns) = @_;
	my ($status, @findings);

	PgLeader::Process::poll(
		sub {
			($status, @findings) = check(@$arguments);
			foreach my $pattern (@patterns)
			{
				return 0 unless grep { /$pattern/ } @findings;
			}
			return $status == $expected;
		})
	  or die join "\n", "$about: exit status $status, not $expected with",
	  @patterns, 'Findings:', @findings, '';
	pass($about);
	return @findings;
}

1;
