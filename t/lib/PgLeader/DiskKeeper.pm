
=head1 NAME

PgLeader::DiskKeeper - asks root for disks, and for their faults

=head1 DESCRIPTION

The test has to run under script/dev/test/with_disks.sh.  script/dev/test/disk_keeper.pl
answers the requests, and lists them.

=cut

package PgLeader::DiskKeeper;

use strict;
use warnings;

use IO::Socket::UNIX;

# The keeper serves only one connection.
my $keeper;

=over

=item PgLeader::DiskKeeper::folder()

Returns the folder in which the disks are mounted.

=item PgLeader::DiskKeeper::ask($request)

Returns what has failed, or an empty string.

=item PgLeader::DiskKeeper::demand($request)

Dies if the request fails.

=back

=cut

sub folder
{
	return $ENV{PG_LEADER_DISKS}
	  // die "the disks of this test need script/dev/test/with_disks.sh\n";
}

sub ask
{
	my ($request) = @_;

	$keeper //= IO::Socket::UNIX->new(Peer => folder() . '/keeper')
	  // die "could not reach the keeper of the disks: $!\n";
	print {$keeper} "$request\n";
	my $answer = readline($keeper) // "the keeper has ended\n";
	return $answer eq "ok\n" ? '' : $answer;
}

sub demand
{
	my ($request) = @_;
	my $error = ask($request);

	die "could not $request: $error" if $error;
	return;
}

1;
