
=head1 NAME

PgLeader::SickHost - the replicated database of L<PgLeader::Nemesis>, with a fixed list

=head1 DESCRIPTION

A L<PgLeader::Database> with C<sick_hosts> and the default election timeouts.

=cut

package PgLeader::SickHost;

use strict;
use warnings;

use parent qw(PgLeader::Database);

sub new
{
	my ($class, %params) = @_;

	return $class->SUPER::new(
		fixed_list => 1,
		steady     => 0,
		sick_hosts => 1,
		%params);
}

=head1 METHODS

=over

=item $database->servers, $database->voters, $database->witnesses

=item $database->is_only_voter($id)

=item $database->node_id($id), $database->server_of($node_id)

Here every server is a voter, and its number is its node ID; but see L<PgLeader::Pool>.

=back

=cut

sub servers
{
	my ($self) = @_;
	return $self->SUPER::ids;
}

sub voters
{
	my ($self) = @_;
	return $self->ids;
}

sub witnesses
{
	my ($self) = @_;
	return grep { $self->is_witness($_) } $self->ids;
}

sub is_only_voter
{
	return 0;
}

sub node_id
{
	my ($self, $id) = @_;
	return $id;
}

sub server_of
{
	my ($self, $node_id) = @_;
	return $node_id;
}

1;
