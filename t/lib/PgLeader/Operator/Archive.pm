
=head1 NAME

PgLeader::Operator::Archive - the WAL archive of an episode, with its base backup and restore points

=head1 DESCRIPTION

All hosts can reach the archive.  It keeps the first file of each name and refuses none, so that two
copies of a database can spoil it in silence.  It notes which host has sent each file.

=cut

package PgLeader::Operator::Archive;

use strict;
use warnings;

use List::Util qw(min uniq);
use PostgreSQL::Test::Utils;

=over

=item PgLeader::Operator::Archive->new($directory)

Returns an empty archive, in place of whatever was in that directory.

=item $archive->settings

The names and values of the settings with which a server uses the archive, as a hash.

=item $archive->lines(@names)

These settings, or else all, as lines of a configuration file.

=item $archive->backup

The directory for the base backup.

=cut

sub new
{
	my ($class, $top) = @_;

	system_or_bail('rm', '-rf', $top);
	system_or_bail('mkdir', '-p', "$top/wal", "$top/senders");
	append_to_file("$top/push", <<"END");
set -e
[ -e "$top/wal/\$2" ] || { cp "\$1" $top/wal/.\$\$; mv $top/wal/.\$\$ "$top/wal/\$2"; }
echo "\$2" >>$top/senders/\$(hostname)
END
	return bless { top => $top, points => [] }, $class;
}

sub settings
{
	my ($self) = @_;

	return (
		archive_mode    => 'on',
		archive_command => "sh $self->{top}/push %p %f",
		restore_command => "cp $self->{top}/wal/%f %p");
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

=item $archive->has($file), $archive->sent_by($id)

Whether it has a file; and a number that grows whenever that host sends one.

=item $archive->rows

The rows in those segments that a recovery can reach, which are those before any gap.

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

sub rows
{
	my ($self) = @_;
	my $timeline = 1;
	my (%segments, @rows);

	$timeline++ while $self->has(sprintf '%08X.history', $timeline + 1);
	foreach my $path (glob "$self->{top}/wal/*")
	{
		push @{ $segments{ hex $2 } }, $path
		  if $path =~ m{/(\w{8})(\w{16})$} && hex $1 <= $timeline;
	}
	for (my $next = min(keys %segments) // 0; $segments{$next}; $next++)
	{
		push @rows, map {
			@{ $self->{rows}{$_} //=
				  [ slurp_file($_) =~ /precious row (\d+)\./g ] }
		} @{ $segments{$next} };
	}
	return uniq @rows;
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
