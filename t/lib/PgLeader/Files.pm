
=head1 NAME

PgLeader::Files - changes files in place, and lets a test mount file systems

=cut

package PgLeader::Files;

use strict;
use warnings;

use Exporter 'import';
use Test::More;

our @EXPORT = qw(overwrite allow_mounts);

=over

=item overwrite($path, $offset, $bytes)

Writes the bytes into an existing file at that offset.  It remains the same file, so a process
that has it open sees the change.

=cut

sub overwrite
{
	my ($path, $offset, $bytes) = @_;

	open my $file, '+<:raw', $path or die "could not open $path: $!";
	seek $file, $offset, 0 or die "could not seek in $path: $!";
	print {$file} $bytes;
	close $file or die "could not write $path: $!";
	return;
}

=item allow_mounts()

Executes the test again in a namespace in which an ordinary user may mount file systems.  They
go away when the test ends.  If there can be no such namespace, the test is skipped.  This
function must be called in a C<BEGIN> block, before PostgreSQL::Test redirects the output.

=back

=cut

sub allow_mounts
{
	my @unshare = qw(unshare --user --map-current-user --keep-caps --mount);

	return if $ENV{PG_LEADER_DISKS};
	my $problem = `@unshare mount -t tmpfs none /run 2>&1`;
	plan skip_all => "an ordinary user cannot mount here: $problem"
	  if $? != 0;
	$ENV{PG_LEADER_DISKS} = 1;
	exec @unshare, $^X, map({ "-I$_" } @INC), $0
	  or die "could not run $unshare[0]: $!";
}

1;
