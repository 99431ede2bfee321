
=head1 NAME

PgLeader::Operator::Archive - the WAL archive of an episode, with its base backup and restore points

=head1 DESCRIPTION

Each host reaches the archive through a mount point, which is an empty directory that takes no files while the
archive is not mounted.  The archive keeps the first file of each name and refuses none, so that two copies of a
database can spoil it in silence.  It notes which host has sent each file.

=cut

package PgLeader::Operator::Archive;

use strict;
use warnings;

use List::Util qw(min uniq);
use PostgreSQL::Test::Utils;

=over

=item PgLeader::Operator::Archive->new($directory, $mount_point)

Returns an empty archive, in place of whatever was in that directory.  The hosts have it at the second path.

=item $archive->settings

The names and values of the settings with which a server uses the archive, as a hash.

=item $archive->lines(@names)

These settings, or else all, as lines of a configuration file.

=item $archive->separate_settings

The commands with which a server uses another archive, which is empty at first, as a hash.

=item $archive->backup

The directory for the base backup.

=cut

sub new
{
	my ($class, $top, $mount_point) = @_;

	system_or_bail('rm', '-rf', $top);
	system_or_bail('mkdir', '-p',
		map { "$top/$_" } qw(wal gap separate senders));
	append_to_file("$top/push", <<"END");
set -e
[ -L $mount_point ]
[ -e "$top/wal/\$2" ] || { cp "\$1" $top/wal/.\$\$; mv $top/wal/.\$\$ "$top/wal/\$2"; }
echo "\$2" >>$top/senders/\$(hostname)
END
	return bless { top => $top, mount_point => $mount_point, points => [] },
	  $class;
}

sub settings
{
	my ($self) = @_;

	return (
		archive_mode    => 'on',
		archive_command => "sh $self->{top}/push %p %f",
		restore_command => "cp $self->{mount_point}/%f %p");
}

sub separate_settings
{
	my ($self) = @_;

	return (
		archive_command => "cp %p $self->{top}/separate/%f",
		restore_command => "cp $self->{top}/separate/%f %p");
}

sub lines
{
	my ($self, @names) = @_;
	my %settings = $self->settings;

	return
	  map { "$_ = '$settings{$_}'" } @names ? @names : sort keys %settings;
}

sub backup
{
	my ($self) = @_;
	return "$self->{top}/backup";
}

=item $archive->mount($path), $archive->unmount($path), $archive->is_mounted($path)

These get the mount point of a host, as the test sees it.

=cut

sub mount
{
	my ($self, $path) = @_;

	rmdir $path;
	symlink "$self->{top}/wal", $path;
	return;
}

sub unmount
{
	my ($self, $path) = @_;

	unlink $path;
	mkdir $path;
	return;
}

sub is_mounted
{
	my ($self, $path) = @_;
	return -l $path;
}

=item $archive->open_gap, $archive->close_gap, $archive->has_gap

Takes the last segment but one away, as while a copy of the archive is incomplete; brings back all such segments;
and tells whether there are any.

=cut

sub open_gap
{
	my ($self) = @_;
	my $segments = $self->_segments('wal');
	my (undef, $number) = sort { $b <=> $a } keys %$segments;

	system_or_bail('mv', @{ $segments->{$number} }, "$self->{top}/gap")
	  if defined $number;
	return;
}

sub close_gap
{
	my ($self) = @_;

	rename $_, s{/gap/}{/wal/}r foreach glob "$self->{top}/gap/*";
	return;
}

sub has_gap
{
	my ($self) = @_;
	return !!%{ $self->_segments('gap') };
}

=item $archive->has($file), $archive->sent_by($id)

Whether it has a file; and a number that grows whenever that host sends one.

=item $archive->rows($configuration)

The rows that a server with that text of a configuration file has to recover, if the archive is repaired.  These are
in the segments before any that was never archived.

=item $archive->end_at_gap($lsn)

Notes that a server with this recovery target gives up the rows that it cannot reach at present.

=cut

sub has
{
	my ($self, $file) = @_;
	return -e "$self->{top}/wal/$file";
}

sub sent_by
{
	my ($self, $id) = @_;
	return -s "$self->{top}/senders/db$id" || 0;
}

# Returns the paths of the segments in these directories by their numbers, for the timelines that a recovery finds.
sub _segments
{
	my ($self, @directories) = @_;
	my $timeline = 1;
	my %segments;

	$timeline++ while $self->has(sprintf '%08X.history', $timeline + 1);
	foreach my $path (map { glob "$self->{top}/$_/*" } @directories)
	{
		push @{ $segments{ hex $2 } }, $path
		  if $path =~ m{/(\w{8})(\w{16})$} && hex $1 <= $timeline;
	}
	return \%segments;
}

sub _rows_in
{
	my ($self, @directories) = @_;
	my %segments = %{ $self->_segments(@directories) };
	my @rows;

	for (my $next = min(keys %segments) // 0; $segments{$next}; $next++)
	{
		push @rows, map {
			@{ $self->{rows}{$_} //=
				  [ slurp_file($_) =~ /precious row (\d+)\./g ] }
		} @{ $segments{$next} };
	}
	return uniq @rows;
}

sub rows
{
	my ($self, $configuration) = @_;
	my ($lsn) = $configuration =~ /^recovery_target_lsn = '(.*)'/m;

	return @{ $self->{ends}{ $lsn // '' }
		  // [ $self->_rows_in(qw(wal gap)) ] };
}

sub end_at_gap
{
	my ($self, $lsn) = @_;

	$self->{ends}{$lsn} = [ $self->_rows_in('wal') ];
	return;
}

=item $archive->add_point(time => ..., lsn => ..., name => ..., rows => [...], last_row => ...)

Notes a restore point, with the rows that the database has there, and the last row that anybody has tried to write.

=item $archive->target($words)

Returns the setting for a target such as C<the last restore point by time>, if there is such a point.

=item $archive->point_of($configuration)

Returns the restore point that the text of a configuration file has as its target, if any.

=back

=cut

sub add_point
{
	my ($self, %point) = @_;

	push @{ $self->{points} }, \%point;
	return;
}

sub target
{
	my ($self, $words) = @_;

	return "recovery_target_time = '2100-01-01 00:00:00+00'"
	  if $words eq 'the future';
	my ($which, $kind) = $words =~ /^the (\w+) restore point by (\w+)$/;
	my @points = @{ $self->{points} } or return;

	return
	  "recovery_target_$kind = '$points[ $which eq 'first' ? 0 : -1 ]{$kind}'";
}

sub point_of
{
	my ($self, $configuration) = @_;
	my ($kind, $value) =
	  $configuration =~ /^recovery_target_(time|lsn|name) = '(.*)'/m
	  or return;

	return grep { $_->{$kind} eq $value } @{ $self->{points} };
}

1;
