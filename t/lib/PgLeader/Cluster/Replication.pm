
=head1 NAME

PgLeader::Cluster::Replication - the primary and the standbys of a cluster with failover

=head1 DESCRIPTION

These functions find the primary, wait for its standbys, and bring about what makes a
node rejoin.

=cut

package PgLeader::Cluster::Replication;

use strict;
use warnings;

use Exporter 'import';
use IPC::Run;
use PgLeader::Failure;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

our @EXPORT = qw(standbys ask_primary commit_row committed_rows
  wait_for_primary wait_for_state takes_writes wal_writer wait_for_standbys
  reinit rejoin make_primary hand_over timeline current_segment wal_file
  checkpoint_all remove_from_standbys remove_wal wait_until_healthy let_diverge);

=over

=item $cluster->standbys($primary)

The nodes with data other than that one, or than the present primary.

=cut

sub standbys
{
	my ($cluster, $primary) = @_;

	$primary //= $cluster->wait_for_primary;
	return grep { $_ != $primary } $cluster->data_nodes;
}

=item $cluster->ask_primary($sql)

Runs one transaction on whichever node is the primary, and returns its rows.  A
server that has just become read-only has done nothing, so the search goes on; any
other error is fatal.

=cut

sub ask_primary
{
	my ($cluster, $sql) = @_;
	local $PgLeader::Failure::is_own_search = 1;

	return $cluster->wait_for(
		sub {
			my $id      = $cluster->wait_for_primary;
			my $session = $cluster->session($id);
			my $rows    = $session->query($sql);

			die "node $id, $sql: " . $session->error
			  if !defined $rows && ($session->sqlstate // '') ne '25006';
			return $rows;
		},
		"a primary to run $sql");
}

=item $cluster->commit_row

Inserts a row into the table C<written> on the primary.  These rows are numbered from 1.

=item $cluster->committed_rows

Returns the number of rows that commit_row() has inserted.

=cut

sub commit_row
{
	my ($cluster) = @_;
	my $row = ++$cluster->{committed_rows};

	$cluster->ask_primary("INSERT INTO written VALUES ($row)");
	return;
}

sub committed_rows
{
	my ($cluster) = @_;
	return $cluster->{committed_rows} // 0;
}

=item $cluster->wait_for_primary(not => $id)

Waits until a node accepts writes, other than that one, and returns it.

=cut

sub wait_for_primary
{
	my ($cluster, %but) = @_;

	my $primary = ${
		$cluster->wait_for(
			sub {
				foreach my $id ($cluster->running)
				{
					next        if defined $but{not} && $id == $but{not};
					return \$id if $cluster->takes_writes($id);
				}
				return;
			},
			'a primary')
	};
	$cluster->end_bootstrap;
	return PgLeader::Failure::remember_leader($cluster, $primary);
}

=item $cluster->wait_for_state($id, @states)

Waits until the C<server_state> of that node is one of these, and returns its status.
Only for states that last: for others, read the server log.

=cut

sub wait_for_state
{
	my ($cluster, $id, @states) = @_;

	return $cluster->wait_for(
		sub {
			my $status = $cluster->try_status($id) // return undef;
			return (grep { $_ eq $status->{server_state} } @states)
			  ? $status
			  : undef;
		},
		"node $id to be in state " . join(' or ', @states));
}

=item $cluster->takes_writes($id)

Does it open for one now?  Writes nothing.

=cut

sub takes_writes
{
	my ($cluster, $id) = @_;

	my $session = $cluster->session($id);
	my $rows    = $session->query(
		q{SELECT pg_is_in_recovery(), current_setting('transaction_read_only'),}
		  . q{ to_regproc('pg_leader_is_leader') IS NOT NULL});

	# Its transaction may have been cancelled, and would answer nothing any more.
	$session->query('ROLLBACK') if !defined $rows;
	return !!0 unless defined $rows && "@{$rows->[0]}[0, 1]" eq 'f off';
	return 1   unless $cluster->{failover} && $rows->[0][2] eq 't';

	# An open session does not become read-only when the lease lapses.  Without the
	# library, the function fails.
	$rows = $session->query('SELECT pg_leader_is_leader()');
	return defined $rows
	  ? $rows->[0][0] eq 't'
	  : ($session->sqlstate // '') !~ /^(57P|$)/;
}

=item $cluster->wal_writer($id)

The process id of a primary's WAL writer, which starts a moment after the first
write can.

=cut

sub wal_writer
{
	my ($cluster, $id) = @_;

	return $cluster->wait_for(
		sub {
			my $rows =
			  $cluster->session($id)
			  ->query("SELECT pid FROM pg_stat_activity"
				  . " WHERE backend_type = 'walwriter'");
			return defined $rows && @$rows ? $rows->[0] : undef;
		},
		"the WAL writer of node $id")->[0];
}

=item $cluster->wait_for_standbys($primary, @ids)

Waits until these, or all that run, have replayed what the primary has
written by now, and returns the primary.  If that node has been replaced, its
successor counts.

=cut

sub wait_for_standbys
{
	my ($cluster, $primary, @ids) = @_;
	my $target;

	@ids = grep { $cluster->{running}{$_} } $cluster->data_nodes unless @ids;
	$cluster->wait_for(
		sub {
			my $end = _end_of_wal($cluster, $primary);
			if (!defined $end)
			{
				$primary = $cluster->wait_for_primary;
				return 0;
			}
			$target = $end
			  if !defined $target || $target->{timeline} != $end->{timeline};
			return _have_replayed($cluster, $target,
				grep { $_ != $primary } @ids);
		},
		"nodes @ids to have the WAL of the primary");
	return $primary;
}

# Undef if the node is no primary.
sub _end_of_wal
{
	my ($cluster, $id) = @_;
	my $rows =
	  $cluster->session($id)
	  ->query(
		'SELECT lsn, left(pg_walfile_name(lsn), 8) FROM pg_current_wal_flush_lsn() AS lsn'
	  ) // return undef;

	return { lsn => $rows->[0][0], timeline => hex $rows->[0][1] };
}

# The position alone would not do: a diverged node is ahead until it is rewound.
sub _have_replayed
{
	my ($cluster, $end, @ids) = @_;
	my $sql =
		"SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'"
	  . " AND received_tli = $end->{timeline}"
	  . " AND pg_last_wal_replay_lsn() >= '$end->{lsn}'";

	return !grep { !@{ $cluster->session($_)->query($sql) // [] } } @ids;
}

=item $cluster->reinit($id)

Has a running node cloned by C<pg_leaderctl reinit>, which starts another postmaster.

=cut

sub reinit
{
	my ($cluster, $id) = @_;

	system_or_bail(qw(pg_leaderctl reinit -D), $cluster->node($id)->data_dir);
	$cluster->_forget_session($id);
	$cluster->_note_start($id);
	return;
}

=item $cluster->rejoin($id)

Starts a node that is down, and waits until it follows: pg_leader rewinds or clones
it if need be.  Returns the primary.

=cut

sub rejoin
{
	my ($cluster, $id) = @_;

	$cluster->start($id);
	return $cluster->wait_for_standbys($cluster->wait_for_primary);
}

# A new primary admits writers, which then wait, before its first record is committed.  Until
# then it resigns without a switchover, and may have to be rewound.
sub _awaits_first_commit
{
	my ($cluster, $id) = @_;
	my $status = $cluster->try_status($id) // return 1;

	return
	  scalar(
		($status->{server_state} // '') =~ /^(?:promoting|awaiting quorum)$/);
}

=item $cluster->make_primary($id)

Switches over to that node, as soon as it can take over.  The former primary may still be
restarting afterwards.

=cut

sub make_primary
{
	my ($cluster, $id) = @_;

	$cluster->wait_for(
		sub {
			my $primary = $cluster->wait_for_primary;

			return 0 if _awaits_first_commit($cluster, $primary);
			$cluster->session($primary)
			  ->query("SELECT pg_leader_transfer($id)")
			  if $primary != $id;
			return $primary == $id;
		},
		"node $id to be the primary");
	return;
}

=item $cluster->hand_over($primary, $successor)

Returns the next primary.  Without C<$successor>, the cluster chooses one.

=cut

sub hand_over
{
	my ($cluster, $former, $successor) = @_;

	my $next = $former;
	my $call = defined $successor ? "transfer($successor)" : 'step_down()';

	while ($next == $former)
	{
		my $starts  = $cluster->starts($former);
		my $session = $cluster->session($former);

		# A successor that has just started is refused, and so is one that is late with an
		# acknowledgement.  A refusal changes nothing.
		$cluster->wait_for(
			sub {
				return 0 if _awaits_first_commit($cluster, $former);
				return 0 if !grep {
					defined $_->{rank}
					  && $_->{node_id} ==
					  ($successor // $_->{node_id})
				} @{ $cluster->peers($former) };
				return defined $session->query("SELECT pg_leader_$call")
				  || $session->error !~ /can(not)? take over leadership/;
			},
			'a successor');
		$cluster->wait_for_restart($former, $starts);
		$next = $cluster->wait_for_primary;
	}
	return $next;
}

=item $cluster->timeline($id)

The timeline that the node is on.

=cut

sub timeline
{
	my ($cluster, $id) = @_;
	return $cluster->value($id, 'SELECT timeline FROM pg_leader_status');
}

=item $cluster->current_segment

The WAL segment in which the primary's next record begins.  Its file may not exist yet.

=cut

# At a segment's boundary, pg_walfile_name() names the previous one before
# PostgreSQL 17.  The insert position is never there: it is past the page header.
sub current_segment
{
	my ($cluster) = @_;

	return $cluster->ask_primary(
		'SELECT pg_walfile_name(pg_current_wal_insert_lsn())')->[0][0];
}

=item $cluster->wal_file($id, $name)

The path of a file in that node's pg_wal.

=cut

sub wal_file
{
	my ($cluster, $id, $name) = @_;
	return $cluster->node($id)->data_dir . "/pg_wal/$name";
}

=item $cluster->checkpoint_all

Makes a checkpoint, and a restartpoint on each standby, so that old WAL is removed.

=cut

sub checkpoint_all
{
	my ($cluster) = @_;
	local $PgLeader::Failure::is_own_search = 1;

	$cluster->ask_primary('CHECKPOINT');
	my $primary = $cluster->wait_for_standbys($cluster->wait_for_primary);
	$cluster->ask($_, 'CHECKPOINT')
	  foreach grep { $_ != $primary } $cluster->running;
	return;
}

=item $cluster->remove_from_standbys($segment)

Repeats that until no running standby has the segment.  A standby exceeds its limits
until it has learned that the others have received the segment too.

=cut

sub remove_from_standbys
{
	my ($cluster, $segment) = @_;
	local $PgLeader::Failure::is_own_search = 1;

	$cluster->wait_for(
		sub {
			$cluster->checkpoint_all;
			my $primary = $cluster->wait_for_primary;
			return !
			  grep { $_ != $primary && -e $cluster->wal_file($_, $segment) }
			  $cluster->running;
		},
		"the standbys to remove $segment");
	return;
}

=item $cluster->remove_wal

Writes WAL until no node that runs has the current segment or an earlier one, so that
a node that is down cannot catch up.  The standbys that run are not left behind.  From
then on, no node keeps WAL for members.

=cut

sub remove_wal
{
	my ($cluster) = @_;
	my $segment = $cluster->current_segment;
	local $PgLeader::Failure::is_own_search = 1;

	$cluster->set($_, member_wal_keep_size => 0) foreach $cluster->ids;
	$cluster->reload($_) foreach $cluster->running;
	$cluster->wait_for(
		sub {
			$cluster->ask_primary($_)
			  foreach 'SELECT pg_switch_wal()', 'CHECKPOINT';
			$cluster->wait_for_standbys($cluster->wait_for_primary);
			$cluster->session($_)->query('CHECKPOINT')
			  foreach $cluster->running;
			return !grep {
				/^[0-9A-F]{24}$/ && substr($_, 8) le substr($segment, 8)
			} map { slurp_dir($cluster->node($_)->data_dir . '/pg_wal') }
			  $cluster->running;
		},
		"$segment to be removed");
	return;
}

=item $cluster->wait_until_healthy

Waits until every node has its role, every running standby has what the primary has, and
every voter could take over, and returns the primary.  Only while no client writes.

=cut

sub wait_until_healthy
{
	my ($cluster) = @_;

	return ${
		$cluster->wait_for(
			sub {
				my $primary = $cluster->wait_for_primary;
				return _is_healthy($cluster, $primary) ? \$primary : undef;
			},
			'a healthy cluster')
	};
}

# An archive that is down shows after some seconds, and keeps no node from taking over.
# Nor does a fixed list that the stored membership has outgrown.
sub _has_obstacle
{
	my ($cluster, $id) = @_;
	my $rows =
	  $cluster->session($id)
	  ->query("SELECT FROM pg_leader_findings WHERE severity <> 'notice'"
		  . " AND code NOT IN ('archive_problem', 'state_problem')");

	return !defined $rows || @$rows > 0;
}

# How many voters there are; undef while a node lacks its role.
sub _voters_in_place
{
	my ($cluster, $primary) = @_;
	my $status = $cluster->try_status($primary) // return undef;

	return scalar $cluster->ids if !$status->{membership_version};
	return undef                if !$cluster->have_roles($primary, {});
	my $rows =
	  $cluster->session($primary)
	  ->query("SELECT FROM pg_leader_nodes WHERE role = 'voter'")
	  // return undef;
	return scalar @$rows;
}

sub _is_healthy
{
	my ($cluster, $primary) = @_;
	my @standbys =
	  grep { $cluster->{running}{$_} } $cluster->standbys($primary);
	my $voters = _voters_in_place($cluster, $primary) // return 0;

	foreach my $id (@standbys)
	{
		my $status = $cluster->try_status($id);
		return 0
		  if !defined $status
		  || !defined $status->{streams_from}
		  || (defined $status->{note} && _has_obstacle($cluster, $id));
	}
	my $end  = _end_of_wal($cluster, $primary) // return 0;
	my $rows = $cluster->session($primary)
	  ->query('SELECT count(rank) FROM pg_leader_peers');
	return
		 defined $rows
	  && $rows->[0][0] == $voters - 1
	  && _have_replayed($cluster, $end, @standbys);
}

=item $cluster->let_diverge($primary)

Ends a primary with rows that nobody else has, and that nobody was told of, and
returns its successor.

=cut

sub let_diverge
{
	my ($cluster, $former) = @_;
	my ($answer,  $error)  = ('', '');

	PgLeader::Process::suspend(map { $_->[0] }
		  @{ $cluster->ask($former, 'SELECT pid FROM pg_stat_replication') });
	my $client = IPC::Run::start(
		[
			'psql',                                       '-d',
			$cluster->node($former)->connstr('postgres'), '-c',
			'INSERT INTO written SELECT generate_series(1, 1000)'
		],
		'<',
		\undef,
		'>',
		\$answer,
		'2>',
		\$error);
	$cluster->wait_for(
		sub {
			return $cluster->value($former,
					q{SELECT count(*) FROM pg_stat_activity}
				  . q{ WHERE wait_event = 'SyncRep' AND query LIKE '%generate_series%'}
			);
		},
		'its commit to wait');
	$cluster->power_off($former);
	$client->finish;
	unlike($answer, qr/INSERT/, 'nobody was told of the last rows');
	return $cluster->wait_for_primary(not => $former);
}

=back

=cut

1;
