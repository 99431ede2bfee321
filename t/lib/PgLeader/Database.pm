# The former names, for tests that are not converted yet.
package PgLeader::Database;

use strict;
use warnings;

use parent qw(PgLeader::Cluster);
use PgLeader::Writer;

sub start_writer  { return PgLeader::Writer->start(@_) }
sub written       { return $_[1]->written }
sub wait_for_rows { return $_[1]->wait_for_rows($_[2]) }
sub check_writer  { return $_[1]->check($_[2]) }
sub archive_rows  { return $_[0]{archive}->archive_rows($_[1]) }

sub with_archive
{
	my ($self) = @_;

	$self->{archive} = PgLeader::Archive->new($self);
	return $self;
}

sub start_database
{
	my ($self) = @_;
	my $primary = $self->SUPER::start_database;

	$self->{archive}->take_backup($primary) if $self->{archive};
	return $primary;
}

sub check_restore
{
	my ($self, @arguments) = @_;

	$self->{archive}{rows} += delete $self->{rows} // 0;
	return $self->{archive}->check_restore(@arguments);
}

1;
