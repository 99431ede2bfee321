
=head1 NAME

PgLeader::Pool - servers of which some are the members of a replicated database

=head1 SYNOPSIS

  my $pool = PgLeader::Pool->new(
	nodes => 6,
	roles => [qw(voter voter witness)]);
  $pool->start_database;
  $pool->clone(3, $primary) && $pool->enter(3, $node_id, 'voter');

=head1 DESCRIPTION

The L<PgLeader::Database> of L<PgLeader::Nemesis>, with C<sick_hosts> and the default
election timeouts.  All servers are made at the beginning,
so that they can be given hosts and clients can know them.  Methods take the number of
a server, which need not be its node ID.  From start_database() on, B<ids> lists the
members only.

Unlike L<PgLeader::Database>, it leaves changes of the membership to its caller, who may
be making faults meanwhile.

=cut

package PgLeader::Pool;

use strict;
use warnings;

use parent qw(PgLeader::Database);

use PgLeader::Hosts ();
use PgLeader::StateFile;
use PostgreSQL::Test::Utils;

my @role_names = qw(none replica witness voter);

=head1 METHODS

=over

=item PgLeader::Pool->new(roles => [qw(voter voter voter)], %params)

The roles are those of the first servers.  A witness has no data.  Without roles, all
servers are the voters of a fixed list.

=item $pool->start_database

Creates the cluster on server 0, and adds the others that have a role.  Does not wait
for their roles.

=cut

sub new
{
	my ($class, %params) = @_;
	my $roles = delete $params{roles};
	my $self  = $class->SUPER::new(
		fixed_list => 1,
		steady     => 0,
		sick_hosts => 1,
		%params,
		$roles ? (settings => { cluster => '' }) : ());

	if (!$roles)
	{
		$self->enter($_, $_, 'voter') foreach $self->servers;
		return $self;
	}
	$self->_end_bootstrap;
	$self->{first_roles} = $roles;
	$self->set($_,
		PgLeader::Hosts::is_possible()
		? (port => $PgLeader::Hosts::port)
		: (port => $self->udp_port($_), listen_addresses => '127.0.0.1'))
	  foreach $self->servers;
	return $self;
}

sub start_database
{
	my ($self) = @_;
	my $roles = $self->{first_roles} // return $self->SUPER::start_database;

	$self->separate_databases;
	$self->{wanted} = {};
	$self->_create_cluster;
	foreach my $id (1 .. $#$roles)
	{
		my $address = $self->address($id);

		$self->is_witness($id)
		  ? $self->_make_witness($id)
		  : $self->wait_for(
			sub { $self->clone($id, $self->wait_for_primary) },
			'a base backup of the primary');
		my $added = $self->ask_primary(
			"SELECT pg_leader_add_node('$address', '$roles->[$id]')");
		$self->enter($id, $added->[0][0], $roles->[$id]);
		$self->_start_new($id);
	}
	return $self->wait_for_primary;
}

# With failover, a server starts as a standby, in which nothing can be created.
sub _create_cluster
{
	my ($self) = @_;

	$self->set(0, node_id => -1);
	$self->start(0);
	$self->ask(0,
		'CREATE EXTENSION pg_leader; CREATE TABLE written (id bigint)');
	$self->stop('fast', 0);
	$self->enter(0, 0, 'voter');
	$self->start(0);
	$self->wait_for(sub { ($self->try_status(0) // {})->{standing} },
		'the ticker of node 0');
	$self->ask(0, "SELECT pg_leader_init('" . $self->address(0) . "')");
	return;
}

# Its WAL is not the database's, and must stay out of the archive.
sub _make_witness
{
	my ($self, $id) = @_;

	$self->set($id, failover => 'off', witness => 'on');
	$self->node($id)->append_conf('postgresql.conf', 'archive_mode = off');
	return;
}

sub _start_new
{
	my ($self, $id) = @_;

	$self->start($id);
	$self->ask($id, 'CREATE EXTENSION pg_leader') if $self->is_witness($id);
	return;
}

=item $pool->clone($id, $source)

Gives a server that is down a base backup and no state, as C<pg_leaderctl join> does.
Returns false if that failed.

=item $pool->remove_state($id)

=item $pool->reclone($id)

A witness has nothing to keep, so it is replaced as a whole.

=cut

sub clone
{
	my ($self, $id, $source) = @_;
	my $copy = $self->node($id)->basedir . '/anew';

	system_or_bail('rm', '-rf', $copy);
	system_log('timeout', 60, 'pg_basebackup', '--no-sync', '-c', 'fast',
		'-D', $copy, '-d', $self->node($source)->connstr('postgres')) == 0
	  or return 0;
	append_to_file("$copy/pg_leader.join", '');
	$self->_replace_server($id, $copy);
	return 1;
}

sub remove_state
{
	my ($self, $id) = @_;

	system_or_bail('rm', '-rf', $self->state_directory($id));
	return;
}

sub reclone
{
	my ($self, $id) = @_;
	my $copy = $self->node($id)->basedir . '/anew';

	return $self->SUPER::reclone($id) unless $self->is_witness($id);
	system_or_bail('cp', '-a', $self->_template, $copy);
	$self->_replace_server($id, $copy);
	$self->_start_new($id);
	return;
}

# Only postgresql.conf stays.
sub _replace_server
{
	my ($self, $id, $copy) = @_;
	my $data = $self->node($id)->data_dir;

	system_or_bail('mv', "$data/postgresql.conf", $copy);
	system_or_bail('rm', '-rf',                   $data);
	system_or_bail('mv', $copy,                   $data);
	$self->remove_state($id);
	return;
}

=item $pool->enter($id, $node_id, $role), $pool->leave($id)

Notes that the server is a member with that node ID and wanted role, or no longer is.

=item $pool->wanted_role($id), $pool->address($id)

=cut

sub enter
{
	my ($self, $id, $node_id, $role) = @_;

	$self->set($id, node_id => $node_id);
	$self->{node_ids}{$id}       = $node_id;
	$self->{server_of}{$node_id} = $id;
	$self->{wanted}{$id}         = $role;
	return;
}

sub leave
{
	my ($self, $id) = @_;

	delete $self->{wanted}{$id};
	return;
}

sub wanted_role
{
	my ($self, $id) = @_;
	return $self->{wanted}{$id};
}

sub address
{
	my ($self, $id) = @_;

	return PgLeader::Hosts::is_possible()
	  ? "db$id:$PgLeader::Hosts::port"
	  : '127.0.0.1:' . $self->udp_port($id);
}

=item $pool->stored_roles(@ids)

The roles by the newest membership that one of these servers has on disk, as a hash by
server.  A node whose incarnation no server has any more is there as C<gone> and its
node ID.  This needs no server to run.

=cut

sub stored_roles
{
	my ($self, @ids) = @_;
	my %records = map { $_ => $self->_record($_) } $self->servers;
	my ($newest) = sort {
			 $records{$b}{term} <=> $records{$a}{term}
		  || $records{$b}{version} <=> $records{$a}{version}
	  } grep { $records{$_}{version} } @ids
	  or return {};
	my %owners = map { $records{$_}{incarnation} => $_ }
	  grep { $records{$_}{version} } $self->ids;
	my $list = $self->_state_file($newest, "members.$records{$newest}{file}");
	my ($node_id, %roles) = (0);

	# The layout is in src/member_list.h.
	return {} if length $list < 41;
	my @fields = unpack 'x41 (Q< C x3 C/a)' . unpack('x9 C', $list), $list;
	while (my ($incarnation, $role) = splice @fields, 0, 3)
	{
		$roles{ $owners{$incarnation} // "gone$node_id" } = $role_names[$role]
		  if $role;
		$node_id++;
	}
	return \%roles;
}

sub _state_file
{
	my ($self, $id, $name) = @_;
	return eval { slurp_file($self->state_directory($id) . "/$name") } // '';
}

# The layout is in src/state/state_record.h.
sub _record
{
	my ($self, $id) = @_;
	my $bytes  = $self->_state_file($id, 'state');
	my $newest = { generation => 0 };

	foreach my $offset (0, PgLeader::StateFile::SLOT_SPACING)
	{
		my %record;

		next if length $bytes < $offset + PgLeader::StateFile::RECORD_SIZE;
		@record{qw(generation incarnation term version file)} =
		  unpack '@48 Q< @1120 Q< Q< L< @1145 C', substr $bytes, $offset;
		$newest = \%record if $record{generation} > $newest->{generation};
	}
	return $newest;
}

=item $pool->servers, $pool->voters, $pool->witnesses

All servers, also those that are no members; the members with that wanted role.

=item $pool->is_only_voter($id)

Whether a membership that some member has on disk has no other voter.

=item $pool->node_id($id), $pool->server_of($node_id)

=back

=cut

sub servers
{
	my ($self) = @_;
	return $self->SUPER::ids;
}

sub ids
{
	my ($self) = @_;
	my @ids = grep { !$self->{wanted} || $self->{wanted}{$_} } $self->servers;
	return @ids;
}

sub running
{
	my ($self) = @_;
	my @ids = grep { $self->{running}{$_} } $self->ids;
	return @ids;
}

sub voters
{
	my ($self) = @_;
	my @ids = grep { $self->{wanted}{$_} eq 'voter' } $self->ids;
	return @ids;
}

sub witnesses
{
	my ($self) = @_;
	return grep { $self->is_witness($_) } $self->ids;
}

sub is_witness
{
	my ($self, $id) = @_;
	return (($self->{first_roles} // [])->[$id] // '') eq 'witness';
}

sub is_only_voter
{
	my ($self, $id) = @_;

	foreach my $roles (map { $self->stored_roles($_) } $self->ids)
	{
		return 1
		  if $id eq join ' ', grep { $roles->{$_} eq 'voter' } keys %$roles;
	}
	return 0;
}

sub node_id
{
	my ($self, $id) = @_;
	return $self->{node_ids}{$id};
}

sub server_of
{
	my ($self, $node_id) = @_;
	return $self->{server_of}{$node_id};
}

sub state_directory
{
	my ($self, $id) = @_;
	return $self->node($id)->basedir . '/node/state';
}

1;
