
=head1 NAME

PgLeader::Slots - a database with replication slots, for tests

=head1 DESCRIPTION

A L<PgLeader::HeldWal> with the functions of F<slot_meddler.c>.

=cut

package PgLeader::Slots;

use strict;
use warnings;

use parent qw(PgLeader::HeldWal);

use PgLeader::Build;

sub start_database
{
	my ($self) = @_;
	my $module = PgLeader::Build::module('slot_meddler');

	$self->SUPER::start_database;
	$self->ask_primary(<<"END");
CREATE FUNCTION stop_logging_slots() RETURNS void LANGUAGE c AS '$module';
CREATE FUNCTION stop_dropping_slots() RETURNS void LANGUAGE c AS '$module';
CREATE FUNCTION log_slot_list(bytea) RETURNS void LANGUAGE c AS '$module'
END
	return $self->wait_until_healthy;
}

=head1 METHODS

=over

=item $database->slots($id, $columns)

The persistent slots of a node as one string, by default their names.

=cut

sub slots
{
	my ($self, $id, $columns) = @_;

	$columns //= 'slot_name';
	return $self->value($id,
		"SELECT coalesce(string_agg(concat_ws(':', $columns), ' ' ORDER BY slot_name), '')"
		  . ' FROM pg_replication_slots WHERE NOT temporary');
}

=item $database->wait_for_copies($primary, @ids)

Waits until these nodes, or all that run, have the primary's slots at its positions.

=cut

sub wait_for_copies
{
	my ($self, $primary, @ids) = @_;
	my $columns =
	  'slot_name, plugin, database, two_phase, catalog_xmin, restart_lsn';

	foreach my $id (@ids ? @ids : $self->running)
	{
		$self->wait_for(
			sub {
				my $copies = eval { $self->slots($id, $columns) };
				return defined $copies
				  && $copies eq $self->slots($primary, $columns);
			},
			"node $id to have the slots of node $primary");
	}
	return 1;
}

=item $database->consume($id, $slot)

Consumes the changes of a slot of test_decoding, and returns the inserted IDs.

=cut

sub consume
{
	my ($self, $id, $slot) = @_;

	return join ' ',
	  map { $_->[0] =~ /INSERT: id\[\w+\]:(\d+)/ } @{
		$self->ask(
			$id,
			"SELECT data FROM pg_logical_slot_get_changes('$slot', NULL, NULL)"
		)
	  };
}

=item $database->crash_primary_in_place($primary)

Crashes all nodes, so that the same one is elected again: it has more WAL than the
only other node that starts with it.

=cut

sub crash_primary_in_place
{
	my ($self, $primary) = @_;
	my @others = grep { $_ != $primary } $self->ids;

	$self->stop('immediate', $others[0]);
	$self->ask_primary('INSERT INTO written VALUES (0)');
	$self->stop('immediate', $primary, $others[1]);
	$self->start($primary, $others[0]);
	$self->wait_for_primary == $primary or die 'another node was elected';
	$self->rejoin($others[1]);
	return;
}

=back

=cut

1;
