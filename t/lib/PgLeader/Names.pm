
=head1 NAME

PgLeader::Names - takes this host's name out of what nodes and commands say

=head1 DESCRIPTION

C<setup> calls a node after its host, so a message says "node 2 (myhost-2)".  As tests
cannot know that name, the library removes it from logs, results, errors and the output of
pg_leaderctl.  A name that a test has chosen stays.

=cut

package PgLeader::Names;

use strict;
use warnings;

use Exporter 'import';
use Sys::Hostname;

our @EXPORT = qw(unnamed);

my $host = hostname() =~ s/\..*//r;

sub unnamed
{
	my ($text) = @_;

	return
	  defined $text ? $text =~ s/(?<=\d) \(\Q$host\E(?:-\d+)?\)//gr : undef;
}

package PgLeader::Names::Session;

use parent 'PgLeaderSession';

sub query
{
	my $rows = shift->SUPER::query(@_);

	@$_ = map { PgLeader::Names::unnamed($_) } @$_ foreach @{ $rows // [] };
	return $rows;
}

sub error
{
	return PgLeader::Names::unnamed(shift->SUPER::error);
}

1;
