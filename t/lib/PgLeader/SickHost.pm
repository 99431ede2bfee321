
=head1 NAME

PgLeader::SickHost - a replicated database whose hosts can be given faults

=head1 SYNOPSIS

  my $database = PgLeader::SickHost->new(steady => 1);
  my $primary  = $database->start_database;
  $database->begin_fault($primary, 'disk_hangs');

=head1 DESCRIPTION

A L<PgLeader::Database> whose servers load "sick_host.c", which lists the faults.

=cut

package PgLeader::SickHost;

use strict;
use warnings;

use parent qw(PgLeader::Database);

use PgLeader::Build;
use PostgreSQL::Test::Utils;

# A server that hangs could not be stopped after a failure.
my %faults;
END { unlink keys %faults }

sub start
{
	my ($self, @ids) = @_;

	local $ENV{LD_PRELOAD} = PgLeader::Build::module('sick_host');
	return $self->SUPER::start(@ids);
}

=head1 METHODS

=over

=item $database->begin_fault($id, $name), $database->end_fault($id, $name)

=cut

sub begin_fault
{
	my ($self, $id, $name) = @_;
	my $flag = $self->node($id)->basedir . "/$name";

	$faults{$flag} = 1;
	append_to_file($flag, '');
	return;
}

sub end_fault
{
	my ($self, $id, $name) = @_;

	unlink $self->node($id)->basedir . "/$name"
	  or die "could not end fault $name: $!";
	return;
}

=item $database->launch($id)

Starts a node without waiting for it to accept connections.

=cut

sub launch
{
	my ($self, $id) = @_;
	my $node = $self->node($id);

	local $ENV{LD_PRELOAD} = PgLeader::Build::module('sick_host');
	system_or_bail('pg_ctl', '-W', '-D', $node->data_dir, '-l',
		$node->logfile, 'start');
	$self->wait_for(sub { -s $node->data_dir . '/postmaster.pid' },
		"the postmaster of node $id");
	$node->_update_pid(1);
	$self->{running}{$id} = 1;
	return;
}

=item $database->wait_for_note($id, $pattern)

=cut

sub wait_for_note
{
	my ($self, $id, $pattern) = @_;

	return $self->wait_for(
		sub { (($self->try_status($id) // {})->{note} // '') =~ $pattern },
		"the note of node $id to match $pattern");
}

=item $database->servers, $database->voters, $database->witnesses, $database->data_nodes

=item $database->is_witness($id), $database->is_only_voter($id)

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

sub data_nodes
{
	my ($self) = @_;
	return grep { !$self->is_witness($_) } $self->ids;
}

sub is_witness
{
	return 0;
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
