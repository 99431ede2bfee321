
=head1 NAME

PgLeader::Slots - the replication slots of a database, for tests

=cut

package PgLeader::Slots;

use strict;
use warnings;

use Exporter 'import';
use PgLeader::Build;

our @EXPORT = qw(install_meddler slots wait_for_copies give_own_slot consume
  crash_primary_in_place);

=head1 FUNCTIONS

=over

=item install_meddler($database)

Creates the functions of F<slot_meddler.c>, and returns the primary once all nodes have
them.

=cut

sub install_meddler
{
	my ($database) = @_;
	my $module = PgLeader::Build::module('slot_meddler');

	$database->ask_primary(<<"END");
CREATE FUNCTION stop_logging_slots() RETURNS void LANGUAGE c AS '$module';
CREATE FUNCTION stop_dropping_slots() RETURNS void LANGUAGE c AS '$module';
CREATE FUNCTION log_slot_list(bytea) RETURNS void LANGUAGE c AS '$module'
END
	return $database->wait_until_healthy;
}

=item slots($database, $id, $columns)

The persistent slots of a node as one string, by default their names.

=cut

sub slots
{
	my ($database, $id, $columns) = @_;

	$columns //= 'slot_name';
	return $database->value($id,
		"SELECT coalesce(string_agg(concat_ws(':', $columns), ' ' ORDER BY slot_name), '')"
		  . ' FROM pg_replication_slots WHERE NOT temporary');
}

=item wait_for_copies($database, $primary, @ids)

Waits until these nodes, or all that run, have the primary's slots at its positions.

=cut

sub wait_for_copies
{
	my ($database, $primary, @ids) = @_;
	my $columns =
	  'slot_name, plugin, database, two_phase, catalog_xmin, restart_lsn';

	foreach my $id (@ids ? @ids : $database->running)
	{
		my $originals;
		my $copies;

		eval {
			$database->wait_for(
				sub {
					$copies = eval { slots($database, $id, $columns) } // '?';
					$originals = slots($database, $primary, $columns);
					return $copies eq $originals;
				},
				"node $id to have the slots of node $primary");
		} or die "$@node $id has \"$copies\", and not \"$originals\"\n";
	}
	return 1;
}

=item give_own_slot($database, $primary, $standby, $name)

Gives a standby a logical slot of its own, as it may have from before it became a member.

=cut

sub give_own_slot
{
	my ($database, $primary, $standby, $name) = @_;

	$database->ask($primary,
		"SELECT pg_create_logical_replication_slot('$name', 'test_decoding')"
	);
	wait_for_copies($database, $primary, $standby);
	unlink $database->node($standby)->data_dir
	  . "/pg_replslot/$name/pg_leader"
	  or die "could not remove the label: $!";
	$database->ask($primary, "SELECT pg_drop_replication_slot('$name')");
	return;
}

=item consume($database, $id, $slot)

Consumes the changes of a slot of test_decoding, and returns the inserted IDs.

=cut

sub consume
{
	my ($database, $id, $slot) = @_;

	return join ' ',
	  map { $_->[0] =~ /INSERT: id\[\w+\]:(\d+)/ } @{
		$database->ask(
			$id,
			"SELECT data FROM pg_logical_slot_get_changes('$slot', NULL, NULL)"
		)
	  };
}

=item crash_primary_in_place($database, $primary)

Crashes all nodes, so that the same one is elected again: it has more WAL than the
only other node that starts with it.

=cut

sub crash_primary_in_place
{
	my ($database, $primary) = @_;
	my @others = grep { $_ != $primary } $database->ids;

	$database->stop('immediate', $others[0]);
	$database->ask_primary('INSERT INTO written VALUES (0)');
	$database->stop('immediate', $primary, $others[1]);
	$database->start($primary, $others[0]);
	$database->wait_for_primary == $primary or die 'another node was elected';
	$database->rejoin($others[1]);
	return;
}

=back

=cut

1;
