
=head1 NAME

PgLeader::Cluster::Membership - stores and changes the membership of a cluster

=head1 DESCRIPTION

Changes are made by SQL, on whichever node leads.

=cut

package PgLeader::Cluster::Membership;

use strict;
use warnings;

use Exporter 'import';
use PgLeader::Cluster::Servers ();
use PgLeader::Failure;
use PgLeader::StateFile;

our @EXPORT = qw(create_membership bootstrap store add remove step_down
  switch_away_from change leader nodes wait_for_roles have_roles enter leave
  node_id server_of stored_roles is_only_voter force);

=over

=item $cluster->create_membership

For new(): gives servers without failover a stored membership, as docs/other/election_only.md
says.  They start with a list, store it, and are stopped to go on without it.

=cut

sub create_membership
{
	my ($cluster) = @_;
	my @nodes     = map { $cluster->node($_) } $cluster->ids;
	my $list      = $cluster->membership;

	# The test's hook is not told of this, and its timeouts would only take time.
	$_->append_conf('postgresql.auto.conf', <<"END") foreach @nodes;
pg_leader.cluster = '$list'
pg_leader.on_leader_change = ''
pg_leader.heartbeat_interval = 50ms
pg_leader.election_timeout_min = 400ms
pg_leader.election_timeout_max = 800ms
END
	$cluster->{is_new} = 1;
	$cluster->set($_, initial_state => 'new') foreach $cluster->ids;
	$cluster->start_all;

	my $leader = $cluster->store;
	$cluster->stop('fast', $cluster->others($leader), $leader);
	foreach
	  my $file (map { ($_->logfile, $_->data_dir . '/postgresql.auto.conf') }
		@nodes)
	{
		truncate $file, 0 or die "could not empty \"$file\": $!";
	}
	return;
}

=item $cluster->bootstrap

Starts all nodes, and returns the cluster once all are members.  From then on a node
without a state file is not taken for a new one.

=cut

sub bootstrap
{
	my ($cluster) = @_;

	$cluster->start_all;
	$cluster->wait_for_leader;
	foreach my $id ($cluster->ids)
	{
		$cluster->wait_for(
			sub { $cluster->state_of($id)->{standing} eq 'member' },
			"node $id to be a member");
	}
	return $cluster;
}

=item $cluster->store

Has the membership of a fixed list stored, and returns the leader.

=cut

sub store
{
	my ($cluster) = @_;

	# This removes pg_leader.initial_state.
	$cluster->wait_for_leader;
	$cluster->reload($_) foreach $cluster->running;
	$cluster->wait_for(
		sub {
			my $leader = $cluster->leader;
			return 1
			  if defined $cluster->session($leader)
			  ->query('SELECT pg_leader_store_membership()');

			# The leader hears of a reload with the next acknowledgement.
			die $cluster->session($leader)->error
			  if $cluster->session($leader)->error !~
			  /initial_state|is not the leader|is not known/;
			return 0;
		},
		'the membership to be stored');
	return $cluster->wait_for_roles;
}

=item $cluster->add(role => 'voter', start => 1, settings => {})

Adds a node, makes its server, calls set_up() unless C<start> is 0, and returns its ID.
It need not have its role by then.

=cut

sub add
{
	my ($cluster, %params) = @_;
	my $role = $params{role} // 'voter';
	my $port = PgLeader::Cluster::Servers::free_udp_port();
	local $PgLeader::Failure::is_own_search = 1;

	$cluster->change("SELECT pg_leader_add_node('127.0.0.1:$port', '$role')",
		qr/has that address/);
	my $id = $cluster->value($cluster->leader,
		"SELECT node_id FROM pg_leader_nodes WHERE address = '127.0.0.1:$port'"
	);

	$cluster->{udp_ports}[$id] = $port;
	$cluster->make_server($id, role => $role, settings => $params{settings});
	$cluster->set_up($id) if $params{start} // 1;
	return $id;
}

=item $cluster->remove($id)

Removes a node, after a switchover if it leads.  Its server is left as it is.

=cut

sub remove
{
	my ($cluster, $id) = @_;

	$cluster->switch_away_from($id);
	$cluster->change("SELECT pg_leader_remove_node($id)", qr/no such node/);
	$cluster->leave($id);
	return;
}

=item $cluster->force($id)

Forces that node to become the first node of a new cluster, by calling pg_leader_init() there.

=cut

sub force
{
	my ($cluster, $id) = @_;
	my $address = $cluster->address($id);

	$cluster->ask($id, "SELECT pg_leader_init('$address', force => true)");
	return;
}

=item $cluster->step_down

Lets the leader step down, and returns the term of the next one.

=cut

sub step_down
{
	my ($cluster) = @_;
	my ($leader, $term);

	$cluster->wait_for(
		sub {
			($leader, $term) = $cluster->wait_for_leader;
			return
			  defined $cluster->session($leader)
			  ->query('SELECT pg_leader_step_down()');
		},
		'the leader to step down');
	return ($cluster->wait_for_leader(above => $term))[1];
}

=item $cluster->switch_away_from($id)

Returns the leader, once that is another node.

=cut

sub switch_away_from
{
	my ($cluster, $id) = @_;

	$cluster->wait_for(
		sub {
			return 1 if $cluster->leader != $id;
			my $rows = $cluster->session($id)
			  ->query('SELECT node_id FROM pg_leader_peers WHERE rank = 0');
			$cluster->session($id)
			  ->query("SELECT pg_leader_transfer($rows->[0][0])")
			  if defined $rows && @$rows;
			return 0;
		},
		"a leader other than node $id");
	return $cluster->leader;
}

=item $cluster->change($sql, $done)

Runs a statement on whichever node leads.  If an election comes between, it is run
again, and an error that matches C<$done> then means that it had taken effect.  If
it is refused for concerning the leader, a switchover is made.

=cut

sub change
{
	my ($cluster, $sql, $done) = @_;
	my $may_be_done = 0;
	local $PgLeader::Failure::is_own_search = 1;

	$cluster->wait_for(
		sub {
			my $leader  = $cluster->leader;
			my $session = $cluster->session($leader);

			return 1 if defined $session->query($sql);
			return 1
			  if $may_be_done && defined $done && $session->error =~ $done;
			return 0
			  if $session->error =~
			  /is not the leader|Too few of the remaining/;
			if ($session->error =~ /The node is the leader/)
			{
				$cluster->switch_away_from($leader);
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

=item $cluster->leader

Waits until a running node holds the lease, and returns it.

=item $cluster->nodes($id)

The rows of that node's pg_leader_nodes, as a hash by node ID.

=cut

sub leader
{
	my ($cluster) = @_;

	my $leader = $cluster->wait_for(
		sub {
			foreach my $id ($cluster->running)
			{
				my $rows =
				  $cluster->session($id)
				  ->query('SELECT pg_leader_is_leader()');
				return [$id] if defined $rows && $rows->[0][0] eq 't';
			}
			return;
		},
		'a leader')->[0];
	return PgLeader::Failure::remember_leader($cluster, $leader);
}

sub nodes
{
	my ($cluster, $id) = @_;

	return { map { $_->{node_id} => $_ }
		  @{ $cluster->records($id, 'SELECT * FROM pg_leader_nodes') } };
}

=item $cluster->wait_for_roles($id => 'role', ...)

Waits until these nodes have these roles, all others their wanted ones, and all running
members know that.  Returns the leader.

=cut

sub wait_for_roles
{
	my ($cluster, %roles) = @_;

	return $cluster->wait_for(
		sub {
			my $leader = $cluster->leader;
			return $cluster->have_roles($leader, \%roles) ? [$leader] : undef;
		},
		join(' ', 'the roles', map { "$_=$roles{$_}" } sort keys %roles)
	)->[0];
}

sub have_roles
{
	my ($cluster, $leader, $roles) = @_;
	my $rows =
	  $cluster->session($leader)->records('SELECT * FROM pg_leader_nodes')
	  // return 0;
	my ($own) = grep { $_->{is_self} eq 't' } @$rows;

	foreach my $row (@$rows)
	{
		my $id = $row->{node_id};

		return 0 if $row->{role} ne ($roles->{$id} // $row->{wanted_role});
		next     if !$cluster->{running}{$id};
		my $status = $cluster->try_status($id) // return 0;
		return 0
		  if ($status->{node_role} // '') ne $row->{role}
		  || $status->{membership_version} != $own->{membership_version};
	}
	return !$cluster->{failover} || $cluster->takes_writes($leader);
}

=item $cluster->enter($id, $node_id, $role), $cluster->leave($id)

For a test that changes the membership by itself: notes that the server is a member with
that node ID and wanted role, or no longer is.

=item $cluster->node_id($id), $cluster->server_of($node_id)

All methods take the number of a server.  Only enter() makes its node ID another.

=cut

sub enter
{
	my ($cluster, $id, $node_id, $role) = @_;

	$cluster->set($id, node_id => $node_id);
	$cluster->{node_ids}{$id}       = $node_id;
	$cluster->{server_of}{$node_id} = $id;
	$cluster->{roles}[$id]          = $role;
	delete $cluster->{removed}{$id};
	return;
}

sub leave
{
	my ($cluster, $id) = @_;

	$cluster->{removed}{$id} = 1;
	return;
}

sub node_id
{
	my ($cluster, $id) = @_;
	return $cluster->{node_ids}{$id} // $id;
}

sub server_of
{
	my ($cluster, $node_id) = @_;
	return $cluster->{server_of}{$node_id} // $node_id;
}

=item $cluster->stored_roles(@ids)

The roles by the newest membership that one of these servers has on disk, as a hash by
server.  A node whose incarnation no server has any more is there as C<gone> and its
node ID.  This needs no server to run.

=item $cluster->is_only_voter($id)

Whether a membership that some member has on disk has no other voter.

=cut

sub stored_roles
{
	my ($cluster, @ids) = @_;
	my %records = map {
		$_ => eval { $cluster->state_of($_) }
		  // {}
	} $cluster->ids;
	my ($newest) = sort {
			 $records{$b}{members_term} <=> $records{$a}{members_term}
		  || $records{$b}{members_version} <=> $records{$a}{members_version}
	  } grep { $records{$_}{members_version} } @ids
	  or return {};
	my %owners = map { $records{$_}{incarnation} => $_ }
	  grep { $records{$_}{members_version} } $cluster->ids;
	my @members =
	  PgLeader::StateFile::members($cluster->state_directory($newest)
		  . "/members.$records{$newest}{members_file}");

	return {
		map {
			($owners{ $_->{incarnation} } // "gone$_->{node_id}") =>
			  $_->{role}
		} @members
	};
}

sub is_only_voter
{
	my ($cluster, $id) = @_;

	foreach my $roles (map { $cluster->stored_roles($_) } $cluster->ids)
	{
		return 1
		  if $id eq join ' ', grep { $roles->{$_} eq 'voter' } keys %$roles;
	}
	return 0;
}

=back

=cut

1;
