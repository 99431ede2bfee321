
=head1 NAME

PgLeader::Archive - a replicated database with a WAL archive, for tests

=head1 SYNOPSIS

  my $database = PgLeader::Archive->new(mode => 'on');
  my $primary  = $database->start_database;
  $database->archive_rows($primary);
  $database->check_restore($primary, 'at first');

=head1 DESCRIPTION

A L<PgLeader::Database> whose nodes share an archive, with a base backup from its start.

=cut

package PgLeader::Archive;

use strict;
use warnings;

use parent qw(PgLeader::Database);

use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

=head1 METHODS

=over

=item PgLeader::Archive->new(mode => 'on', refusing => 0, %params)

The archive accepts a file that it has, but no other of that name; with C<refusing>,
neither.  It accepts nothing while it is away.  Its file C<order> lists what has come.

=cut

sub new
{
	my ($class, %params) = @_;
	my $archive = PostgreSQL::Test::Utils::tempdir();
	my $there   = "$archive/%f";
	my $mode    = delete $params{mode} // 'on';
	my $again = delete $params{refusing} ? 'false' : qq{cmp -s "%p" "$there"};

	$params{conf} = <<"END" . ($params{conf} // '');
archive_mode = $mode
archive_command = '[ ! -e "$archive/away" ] && if [ -e "$there" ]; then $again; else echo %f >>"$archive/order" && cp "%p" "$there.\$\$" && mv "$there.\$\$" "$there"; fi'
END
	my $self = $class->SUPER::new(%params);
	$self->{archive} = $archive;
	$self->{rows}    = 0;
	return $self;
}

=item $database->start_database

Also takes the base backup.

=cut

sub start_database
{
	my ($self) = @_;
	my $primary = $self->SUPER::start_database;

	$self->{backed_up} = $self->node($primary);
	$self->{backed_up}->backup('base');
	return $primary;
}

=item $database->archived($name), $database->archived_history($timeline)

The path of a file in the archive.

=item $database->restore_command

=item $database->timeline($id)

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

sub timeline
{
	my ($self, $id) = @_;
	return $self->value($id, 'SELECT timeline FROM pg_leader_status');
}

=item $database->begin_outage, $database->end_outage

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
	$self->reload($_) foreach $self->running;
	return;
}

=item $database->add_rows($primary)

Returns the WAL segment in which they end, which is complete.

=item $database->archive_rows($primary)

Also waits until that segment is archived.

=item $database->wait_for_archive(@paths)

=cut

sub add_rows
{
	my ($self, $primary) = @_;

	$self->ask_primary('INSERT INTO written SELECT generate_series(1, 100)');
	$self->{rows} += 100;
	my $segment =
	  $self->value($primary, 'SELECT pg_walfile_name(pg_switch_wal() - 1)');
	$self->wait_for_standbys($primary);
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
		$self->wait_for(sub { -e $path }, "$path to be archived");
	}
	return;
}

=item $database->hand_over($primary, $successor)

Returns the next primary.  Without C<$successor>, the cluster chooses one.

=cut

sub hand_over
{
	my ($self, $former, $successor) = @_;

	my $next = $former;
	my $call = defined $successor ? "transfer($successor)" : 'step_down()';

	# A successor that has just started does not campaign yet.
	while ($next == $former)
	{
		$self->wait_for(
			sub {
				grep {
					defined $_->{rank}
					  && $_->{node_id} ==
					  ($successor // $_->{node_id})
				} @{ $self->peers($former) };
			},
			'a successor');
		my $starts = $self->starts($former);
		$self->session($former)->query("SELECT pg_leader_$call");
		$self->wait_for_restart($former, $starts);
		$next = $self->wait_for_primary;
	}
	return $next;
}

=item $database->check_restore($primary, $about)

Tests what a server without pg_leader makes of base backup and archive.

=cut

my $restores = 0;

sub check_restore
{
	my ($self, $primary, $about) = @_;
	my $newest   = $self->timeline($primary);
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
