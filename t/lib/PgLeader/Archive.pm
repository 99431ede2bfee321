
=head1 NAME

PgLeader::Archive - a WAL archive that the nodes of a database share, for tests

=head1 SYNOPSIS

  my $archive = PgLeader::Archive->new($database);
  my $primary = $database->start_database;
  $archive->take_backup($primary);
  $archive->archive_rows($primary);
  $archive->check_restore($primary, 'at first');

=cut

package PgLeader::Archive;

use strict;
use warnings;

use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

=head1 METHODS

=over

=item PgLeader::Archive->new($database, mode => 'on', refusing => 0)

Configures the nodes, which must not run yet.

The archive accepts a file that it has, but no other of that name; with C<refusing>,
neither.  It accepts nothing while it is away.  Its file C<order> lists what has come.

=cut

sub new
{
	my ($class, $database, %params) = @_;
	my $archive = PostgreSQL::Test::Utils::tempdir();
	my $there   = "$archive/%f";
	my $mode    = $params{mode} // 'on';
	my $again   = $params{refusing} ? 'false' : qq{cmp -s "%p" "$there"};

	$database->node($_)
	  ->append_conf('postgresql.conf', <<"END") foreach $database->ids;
archive_mode = $mode
archive_command = '[ ! -e "$archive/away" ] && if [ -e "$there" ]; then $again; else echo %f >>"$archive/order" && cp "%p" "$there.\$\$" && mv "$there.\$\$" "$there"; fi'
END
	return bless { database => $database, archive => $archive, rows => 0 },
	  $class;
}

=item $archive->take_backup($primary)

Takes the base backup for check_restore().

=cut

sub take_backup
{
	my ($self, $primary) = @_;

	$self->{backed_up} = $self->{database}->node($primary);
	$self->{backed_up}->backup('base');
	return;
}

=item $archive->archived($name), $archive->archived_history($timeline)

The path of a file in the archive.

=item $archive->restore_command

=cut

sub archived
{
	my ($self, $name) = @_;
	return "$self->{archive}/$name";
}

sub archived_history
{
	my ($self, $timeline) = @_;
	return $self->archived(sprintf '%08X.history', $timeline);
}

sub restore_command
{
	my ($self) = @_;
	return qq{cp "$self->{archive}/%f" "%p"};
}

=item $archive->begin_outage, $archive->end_outage

=cut

sub begin_outage
{
	my ($self) = @_;

	append_to_file($self->archived('away'), '');
	return;
}

sub end_outage
{
	my ($self) = @_;

	unlink $self->archived('away') or die "could not end the outage: $!";

	# That wakes the archivers.
	$self->{database}->reload($_) foreach $self->{database}->running;
	return;
}

=item $archive->add_rows($primary)

Returns the WAL segment in which they end, which is complete.

=item $archive->archive_rows($primary)

Also waits until that segment is archived.

=item $archive->wait_for_archive(@paths)

=cut

sub add_rows
{
	my ($self, $primary) = @_;

	$self->{database}
	  ->ask_primary('INSERT INTO written SELECT generate_series(1, 100)');
	$self->{rows} += 100;
	my $segment =
	  $self->{database}
	  ->value($primary, 'SELECT pg_walfile_name(pg_switch_wal() - 1)');
	$self->{database}->wait_for_standbys($primary);
	return $segment;
}

sub archive_rows
{
	my ($self, $primary) = @_;
	my $segment = $self->add_rows($primary);

	$self->wait_for_archive($self->archived($segment));
	return $segment;
}

sub wait_for_archive
{
	my ($self, @paths) = @_;

	foreach my $path (@paths)
	{
		$self->{database}->wait_for(sub { -e $path }, "$path to be archived");
	}
	return;
}

=item $archive->check_restore($primary, $about)

Tests what a server without pg_leader makes of base backup and archive.

=cut

my $restores = 0;

sub check_restore
{
	my ($self, $primary, $about) = @_;
	my $newest   = $self->{database}->timeline($primary);
	my $restored = PostgreSQL::Test::Cluster->new('restored_' . $restores++);

	$self->wait_for_archive(map { $self->archived_history($_) } 2 .. $newest);
	$restored->init_from_backup($self->{backed_up}, 'base');
	$restored->append_conf('postgresql.conf', <<"END");
shared_preload_libraries = ''
archive_mode = off
recovery_target_timeline = latest
restore_command = '@{[ $self->restore_command ]}'
END
	$restored->set_recovery_mode;
	$restored->start;
	$restored->poll_query_until('postgres', 'SELECT NOT pg_is_in_recovery()')
	  or die 'recovery does not end';

	is($restored->safe_psql('postgres', 'SELECT count(*) FROM written'),
		$self->{rows}, "$about: a restore has all rows");
	like(
		slurp_file($restored->logfile),
		qr/selected new timeline ID: ${\($newest + 1)}$/m,
		"... and ends on timeline $newest, the newest");
	$restored->stop;
	return;
}

=back

=cut

1;
