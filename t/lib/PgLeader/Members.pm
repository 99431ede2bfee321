
=head1 NAME

PgLeader::Members - a cluster with a stored membership, for tests

=head1 SYNOPSIS

  my $cluster = PgLeader::Members->found(failover => 1);
  my $second  = $cluster->add;
  my $witness = $cluster->add(role => 'witness');
  my $leader  = $cluster->wait_for_roles;
  my $writer  = $cluster->start_writer;
  $cluster->kill9($second);
  $cluster->wait_for_roles($second => 'witness');

=head1 DESCRIPTION

A L<PgLeader::Database> whose nodes come and go.  Without C<failover>, only the methods
of L<PgLeader::Cluster> apply.  B<ids> lists the members, and may have gaps.

=cut

package PgLeader::Members;

use strict;
use warnings;

use parent qw(PgLeader::Database);

use PostgreSQL::Test::Utils;

=head1 SETTING UP

The constructors take the parameters of a L<PgLeader::Cluster>, and C<< failover => 1 >>.

=over

=item PgLeader::Members->new(%params)

Nodes that are listed in pg_leader.cluster, not started.  See B<store>.

=cut

sub new
{
	my ($class, %params) = @_;

	return delete $params{failover}
	  ? $class->PgLeader::Database::new(%params)
	  : $class->PgLeader::Cluster::new(%params);
}

=item PgLeader::Members->unattached(%params)

Node 0 alone, not started, and without a cluster.

=cut

sub unattached
{
	my ($class, %params) = @_;

	my $self = $class->new(%params, nodes => 0, is_new => 0);
	$self->make_server(0);
	return $self;
}

=item PgLeader::Members->found(%params)

Node 0 alone, which leads after pg_leader_init().  With failover it takes writes, and
has the table C<written>.

=cut

sub found
{
	my ($class, %params) = @_;
	my $self = $class->unattached(%params);

	# With failover, the server starts as a standby.
	if ($self->_has_failover)
	{
		$self->set(0, node_id => -1);
		$self->PgLeader::Cluster::start(0);
		$self->ask(0, 'CREATE TABLE written (id bigint)');
		$self->stop('fast', 0);
		$self->set(0, node_id => 0);
	}
	$self->start(0);
	$self->wait_for(sub { ($self->try_status(0) // {})->{standing} },
		'the ticker of node 0');
	$self->ask(0, "SELECT pg_leader_init('" . $self->address(0) . "')");
	$self->wait_for_roles;
	return $self;
}

=item $cluster->store

Starts the nodes of B<new> unless some run, has their membership stored, and returns
the leader.

=cut

sub store
{
	my ($self) = @_;

	if (!$self->running)
	{
		$self->_has_failover ? $self->start_database : $self->start_all;
	}

	# This removes pg_leader.initial_state.
	$self->wait_for_leader;
	$self->reload($_) foreach $self->running;
	$self->wait_for(
		sub {
			my $leader = $self->leader;
			return 1
			  if defined $self->session($leader)
			  ->query('SELECT pg_leader_store_membership()');

			# The leader hears of a reload with the next acknowledgement.
			die $self->session($leader)->error
			  if $self->session($leader)->error !~
			  /initial_state|is not the leader|is not known/;
			return 0;
		},
		'the membership to be stored');
	return $self->wait_for_roles;
}

=item $cluster->add(role => 'voter', has_data => 1, start => 1, settings => {})

Adds a node, makes its server, starts it, and returns its ID.  It does not wait for
the role.  A witness has no data unless C<has_data> says so.

=cut

sub add
{
	my ($self, %params) = @_;
	my $role = $params{role} // 'voter';
	my $port = PgLeader::Cluster::_free_udp_port();

	$self->change("SELECT pg_leader_add_node('127.0.0.1:$port', '$role')",
		qr/has that address/);
	my $id = $self->value($self->leader,
		"SELECT node_id FROM pg_leader_nodes WHERE address = '127.0.0.1:$port'"
	);

	$self->{udp_ports}[$id] = $port;
	$self->make_server(
		$id,
		witness  => !($params{has_data} // $role ne 'witness'),
		clone    => 1,
		settings => $params{settings});
	$self->start($id) if $params{start} // 1;
	return $id;
}

=item $cluster->make_server($id, witness => 0, clone => 0, settings => {})

Makes a server without state for that ID, in place of one that is down, if there is
one.  The cluster is not told.  With failover, C<witness> makes one without data, and
C<clone> takes a base backup of the primary, as C<pg_leaderctl join> does.

=cut

sub make_server
{
	my ($self, $id, %params) = @_;
	my $is_witness = $params{witness} && $self->_has_failover;

	$self->{udp_ports}[$id] //= PgLeader::Cluster::_free_udp_port();
	$self->{node_settings}{$id} = {
		listen_addresses => '127.0.0.1',
		%{ $self->{node_settings}{$id} // {} },
		cluster => '',
		port    => $self->udp_port($id),
		witness => $is_witness ? 'on' : 'off',
		$self->_has_failover ? (failover => $is_witness ? 'off' : 'on') : (),
		%{ $params{settings} // {} }
	};
	$self->{count} = $id + 1 if $id >= $self->{count};
	$self->{witnesses}{$id} = $is_witness;
	delete $self->{removed}{$id};

	if (defined(my $node = $self->node($id)))
	{
		die "node $id runs" if $self->{running}{$id};
		$self->_replace_data($id,
			sub { system_or_bail('cp', '-a', $self->_template, shift) });
		$self->configure($id);
	}
	else
	{
		$self->_make_node($id);
	}
	$self->_clone($id)
	  if $params{clone} && $self->_has_failover && !$is_witness;
	return;
}

# Only postgresql.conf stays.
sub _replace_data
{
	my ($self, $id, $make) = @_;
	my $data = $self->node($id)->data_dir;

	$make->("$data.new");
	system_or_bail('mv', "$data/postgresql.conf", "$data.new");
	system_or_bail('rm', '-rf',       $data, "$data.new/pg_leader");
	system_or_bail('mv', "$data.new", $data);
	return;
}

sub _clone
{
	my ($self, $id) = @_;

	$self->_replace_data(
		$id,
		sub {
			my ($copy) = @_;

			$self->wait_for(
				sub {
					my $primary = $self->node($self->wait_for_primary);
					system_log('rm', '-rf', $copy);
					return system_log('pg_basebackup', '--no-sync', '-c',
						'fast', '-D', $copy, '-d',
						$primary->connstr('postgres')) == 0;
				},
				'a base backup of the primary');
			append_to_file("$copy/pg_leader.join", '');
		});
	return;
}

=item $cluster->remove($id)

Removes a node, after a switchover if it leads.  Its server is left as it is.

=cut

sub remove
{
	my ($self, $id) = @_;

	$self->switch_away_from($id);
	$self->change("SELECT pg_leader_remove_node($id)", qr/no such node/);
	$self->{removed}{$id} = 1;
	return;
}

=item $cluster->switch_away_from($id)

Returns the leader, once that is another node.

=cut

sub switch_away_from
{
	my ($self, $id) = @_;

	$self->wait_for(
		sub {
			return 1 if $self->leader != $id;
			my $rows = $self->session($id)
			  ->query('SELECT node_id FROM pg_leader_peers WHERE rank = 0');
			$self->session($id)
			  ->query("SELECT pg_leader_transfer($rows->[0][0])")
			  if defined $rows && @$rows;
			return 0;
		},
		"a leader other than node $id");
	return $self->leader;
}

=item $cluster->change($sql, $done)

Runs a statement on whichever node leads.  If an election comes between, it is run
again, and an error that matches C<$done> then means that it had taken effect.  If
it is refused for concerning the leader, a switchover is made.

=back

=cut

sub change
{
	my ($self, $sql, $done) = @_;
	my $may_be_done = 0;

	$self->wait_for(
		sub {
			my $leader  = $self->leader;
			my $session = $self->session($leader);

			return 1 if defined $session->query($sql);
			return 1
			  if $may_be_done && defined $done && $session->error =~ $done;
			return 0
			  if $session->error =~
			  /is not the leader|Too few of the remaining/;
			if ($session->error =~ /The node is the leader/)
			{
				$self->switch_away_from($leader);
				return 0;
			}
			die "$sql: " . $session->error
			  if ($session->sqlstate // '') !~ /^(40003|57P0.|08...|)$/;
			$may_be_done = 1;
			return 0;
		},
		"a leader to run $sql");
	return;
}

=head1 ASKING AND WAITING

=over

=item $cluster->address($id)

As pg_leader_nodes shows it.

=item $cluster->leader

Waits until a running node holds the lease, and returns it.

=item $cluster->nodes($id)

The rows of that node's pg_leader_nodes, as a hash by node ID.

=cut

sub address
{
	my ($self, $id) = @_;
	return '127.0.0.1:' . $self->udp_port($id);
}

sub leader
{
	my ($self) = @_;

	return $self->wait_for(
		sub {
			foreach my $id ($self->running)
			{
				my $rows =
				  $self->session($id)->query('SELECT pg_leader_is_leader()');
				return [$id] if defined $rows && $rows->[0][0] eq 't';
			}
			return;
		},
		'a leader')->[0];
}

sub nodes
{
	my ($self, $id) = @_;

	return { map { $_->{node_id} => $_ }
		  @{ $self->records($id, 'SELECT * FROM pg_leader_nodes') } };
}

=item $cluster->wait_for_roles($id => 'role', ...)

Waits until these nodes have these roles, all others their wanted ones, and all running
members know that.  Returns the leader, which with failover takes writes.

=cut

sub wait_for_roles
{
	my ($self, %roles) = @_;

	return $self->wait_for(
		sub {
			my $leader = $self->leader;
			return $self->_have_roles($leader, \%roles) ? [$leader] : undef;
		},
		join(' ', 'the roles', map { "$_=$roles{$_}" } sort keys %roles)
	)->[0];
}

sub _have_roles
{
	my ($self, $leader, $roles) = @_;
	my $rows =
	  $self->session($leader)->records('SELECT * FROM pg_leader_nodes')
	  // return 0;
	my ($own) = grep { $_->{is_self} eq 't' } @$rows;

	foreach my $row (@$rows)
	{
		my $id = $row->{node_id};

		return 0 if $row->{role} ne ($roles->{$id} // $row->{wanted_role});
		next     if !$self->{running}{$id};
		my $status = $self->try_status($id) // return 0;
		return 0
		  if ($status->{node_role} // '') ne $row->{role}
		  || $status->{membership_version} != $own->{membership_version};
	}
	return !$self->_has_failover || $self->takes_writes($leader);
}

=item $cluster->wait_for_note($id, $pattern)

Waits until the note of that node's pg_leader_status matches, and returns it.

=back

=cut

sub wait_for_note
{
	my ($self, $id, $pattern) = @_;

	return $self->wait_for(
		sub {
			my $note = ($self->try_status($id) // return)->{note} // '';
			return $note =~ $pattern ? [$note] : undef;
		},
		"the note of node $id to match $pattern")->[0];
}

# The inherited methods leave out removed nodes, and where WAL matters, witnesses.

sub _has_failover
{
	my ($self) = @_;
	return ($self->{settings}{failover} // '') eq 'on';
}

sub _is_member
{
	my ($self, $id) = @_;
	return !$self->{removed}{$id};
}

sub ids
{
	my ($self) = @_;
	my @ids = grep { $self->_is_member($_) } $self->SUPER::ids;
	return @ids;
}

sub membership
{
	my ($self) = @_;
	return $self->{is_new} ? $self->SUPER::membership : '';
}

sub start
{
	my ($self, @ids) = @_;

	foreach my $id (@ids)
	{
		$self->_has_failover && !$self->{witnesses}{$id}
		  ? $self->PgLeader::Database::start($id)
		  : $self->PgLeader::Cluster::start($id);
	}
	return;
}

sub wait_for_leader
{
	my ($self, %params) = @_;

	return $self->SUPER::wait_for_leader(
		among => [ grep { $self->_is_member($_) } $self->running ],
		%params);
}

sub wait_for_standbys
{
	my ($self, $primary, @ids) = @_;

	@ids =
	  grep { $self->_is_member($_) && !$self->{witnesses}{$_} }
	  $self->running
	  unless @ids;
	return $self->SUPER::wait_for_standbys($primary, @ids);
}

sub wait_until_healthy
{
	my ($self) = @_;

	return $self->wait_for(
		sub {
			my $primary = $self->wait_for_standbys($self->wait_for_roles);
			my $rows =
			  $self->session($primary)
			  ->query(
				'SELECT FROM pg_leader_nodes AS n JOIN pg_leader_peers AS p USING (node_id)'
				  . " WHERE n.role = 'voter' AND NOT n.is_self AND p.rank IS NULL"
			  );
			return defined $rows && !@$rows ? [$primary] : undef;
		},
		'a whole cluster')->[0];
}

1;
