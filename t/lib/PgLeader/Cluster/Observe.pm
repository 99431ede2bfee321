
=head1 NAME

PgLeader::Cluster::Observe - what the nodes of a cluster show

=head1 DESCRIPTION

These functions read views, logs, processes and state files, or wait until they show
something.  A test checks a view, a note or a log with value_is(), status_is(), note_ok() or
log_ok(), which wait; see L<PgLeader::Assert>.

=cut

package PgLeader::Cluster::Observe;

use strict;
use warnings;

use Exporter 'import';
use PgLeader::Assert;
use PgLeader::Failure;
use PgLeader::Names;
use PgLeader::Process;
use PgLeader::StateFile;
use PgLeaderSampler;
use PostgreSQL::Test::Utils;
use Test::More;

our @EXPORT = qw(status try_status peers counters wait_for_leader
  wait_for_no_leader note_of wait_for_note note_ok value_is status_is log_ok
  wait_for_heartbeats datagrams log_of count_in_log log_size wait_for_log
  processes wait_for_process pipeline_pids disk_pid room_pid starts wait_for_restart
  start_sampler stop_sampler check_samples state_of state_slots
  wait_for_both_slots dump_all);

=over

=item $cluster->status($id)

The row of pg_leader_status as a hash.

=item $cluster->peers($id)

The rows of pg_leader_peers as hashes, in a list by node id.

=item $cluster->counters($id)

What pg_stat_leader says, as a hash, and for each reason for which datagrams
are dropped, C<dropped_tag> for example.  NULL is 0.

These three die if the node does not answer.  In a wait_for() that goes over a
restart use try_status(), which returns undef then.

=cut

sub status
{
	my ($cluster, $id) = @_;
	return $cluster->records($id, 'SELECT * FROM pg_leader_status')->[0];
}

sub try_status
{
	my ($cluster, $id) = @_;

	my $records =
	  $cluster->session($id)->records('SELECT * FROM pg_leader_status');
	return defined $records ? $records->[0] : undef;
}

sub peers
{
	my ($cluster, $id) = @_;

	my @peers;
	$peers[ $_->{node_id} ] = $_
	  foreach @{ $cluster->records($id, 'SELECT * FROM pg_leader_peers') };
	return \@peers;
}

sub counters
{
	my ($cluster, $id) = @_;

	my $counters =
	  $cluster->records($id, 'SELECT * FROM pg_stat_leader')->[0];
	foreach my $row (
		@{
			$cluster->ask($id,
				'SELECT reason, dropped FROM pg_stat_leader_drops')
		})
	{
		my ($reason, $dropped) = @$row;
		$counters->{ 'dropped_' . ($reason =~ tr/ /_/r) } = $dropped;
	}
	return { map { $_ => $counters->{$_} // 0 } keys %$counters };
}

=item $cluster->wait_for_leader(%params)

Waits until all nodes agree on a leader which says so itself, and has heard that they
vote: a majority may elect it while another node is still starting.  Returns its id and
term.  The first time, it removes pg_leader.initial_state from all nodes.

=over

=item among => [ 0, 2 ]

the nodes that have to agree; unless given, all members that run

=item above => 7

the term has to be a higher one

=item not => 1

another one has to lead

=cut

sub wait_for_leader
{
	my ($cluster, %params) = @_;
	my @among =
	  @{ $params{among}
		  // [ grep { $cluster->{running}{$_} } $cluster->ids ] };
	my $above = $params{above} // 0;

	my $what = "nodes @among to agree on a leader";
	$what .= " above term $above"       if $above;
	$what .= " other than $params{not}" if defined $params{not};

	my $found = $cluster->wait_for(
		sub {
			my $agreed = _agreed_leader($cluster, @among);
			return
				 $agreed
			  && $agreed->[1] > $above
			  && !(defined $params{not} && $agreed->[0] == $params{not})
			  && _have_started($cluster, $agreed->[0], @among)
			  ? $agreed
			  : undef;
		},
		$what);
	$cluster->end_bootstrap;
	PgLeader::Failure::remember_leader($cluster, $found->[0]);
	return @$found;
}

# Leader and term, or undef.
sub _agreed_leader
{
	my ($cluster, @among) = @_;
	my ($leader, $term, $claimed);

	foreach my $id (@among)
	{
		my $rows =
		  $cluster->session($id)
		  ->query('SELECT pg_leader_leader_id(), pg_leader_term(),'
			  . ' pg_leader_fencing_token()');
		return undef unless defined $rows && defined $rows->[0][0];

		my ($its_leader, $its_term, $token) = @{ $rows->[0] };
		$leader //= $its_leader;
		$term   //= $its_term;
		return undef      if $its_leader != $leader || $its_term != $term;
		$claimed = $token if $its_leader == $id;
	}
	return defined $claimed && $claimed == $term ? [ $leader, $term ] : undef;
}

# By the text of notes, as the test of upgrades has servers without findings.
sub _have_started
{
	my ($cluster, $leader, @among) = @_;
	my $ids = join ', ', grep { $_ != $leader } @among;

	return 0 if grep { $cluster->note_of($_) =~ /will start voting/ } @among;
	my $rows = $cluster->session($leader)->query(
		"SELECT FROM pg_leader_peers WHERE node_id = ANY ('{$ids}')
		 AND note ~ '^(never heard|silent for|not a member yet|restarted)'");
	return defined $rows && !@$rows;
}

=item $cluster->wait_for_no_leader(@ids)

Waits until none of these nodes knows of a leader, or leads.

=cut

sub wait_for_no_leader
{
	my ($cluster, @ids) = @_;

	$cluster->wait_for(
		sub {
			foreach my $id (@ids)
			{
				my $row =
				  $cluster->ask($id,
					'SELECT pg_leader_leader_id(), pg_leader_is_leader()')
				  ->[0];
				return 0 if defined $row->[0] || $row->[1] eq 't';
			}
			return 1;
		},
		"nodes @ids to have no leader");
	return;
}

=item $cluster->note_of($id)

The note of that node's pg_leader_status: empty if there is none, C<down> if the node does
not answer.

=item $cluster->wait_for_note($id, $pattern)

Waits until the node answers with a note that matches, and returns it.  It also accepts a
reference to a list of patterns, all of which the same note must match.

=cut

sub note_of
{
	my ($cluster, $id) = @_;
	return ($cluster->try_status($id) // return 'down')->{note} // '';
}

sub wait_for_note
{
	my ($cluster, $id, $pattern) = @_;
	my @patterns = ref $pattern eq 'ARRAY' ? @$pattern : $pattern;

	return $cluster->wait_for(
		sub {
			my $status = $cluster->try_status($id) // return;
			my $note   = $status->{note}           // '';
			return (grep { $note !~ $_ } @patterns) ? undef : [$note];
		},
		"the note of node $id to match @patterns")->[0];
}

=item $cluster->value_is($id, $sql, $expected, $name)

=item $cluster->status_is($id, $column, $expected, $name)

=item $cluster->note_ok($id, $pattern, $name)

=item $cluster->log_ok($id, $pattern, $name, $from)

Each of these is one test, which waits as eventually() of L<PgLeader::Assert> does.  They check
the first value of a query's result, a column of pg_leader_status, the note, and the log, from an
offset on if one is given.  A node that does not answer passes none of the first three.

note_ok() accepts the same patterns as wait_for_note(), and returns the row of pg_leader_status
that has the note.

=cut

# A failure is reported at the line of the test, and is followed by the state of all nodes.
sub _eventually
{
	my ($cluster, $check) = @_;
	my $depth = _depth() - 2;
	my $level = $Test::Builder::Level;

	return 1 if eval {
		eventually
		{
			local $Test::Builder::Level = $level + 1 + _depth() - $depth;
			$check->();
		};
	};
	my $error = $@;
	$cluster->dump_all($error);
	die $error;
}

# Returns how many calls have led to the caller.
sub _depth
{
	my $depth = 0;
	$depth++ while caller $depth + 1;
	return $depth;
}

sub value_is
{
	my ($cluster, $id, $sql, $expected, $name) = @_;

	return _eventually($cluster,
		sub { is($cluster->value($id, $sql), $expected, $name) });
}

sub status_is
{
	my ($cluster, $id, $column, $expected, $name) = @_;
	my $sql = "SELECT $column FROM pg_leader_status";

	return _eventually($cluster,
		sub { is($cluster->value($id, $sql), $expected, $name) });
}

sub note_ok
{
	my ($cluster, $id, $pattern, $name) = @_;
	my @patterns = ref $pattern eq 'ARRAY' ? @$pattern : $pattern;
	my $status;

	_eventually(
		$cluster,
		sub {
			$status = $cluster->status($id);
			my $note = $status->{note} // '';
			my ($unmatched) = grep { $note !~ $_ } @patterns;

			like(
				$note,
				$unmatched // $patterns[0],
				$name      // "the note of node $id matches @patterns");
		});
	return $status;
}

sub log_ok
{
	my ($cluster, $id, $pattern, $name, $from) = @_;

	return _eventually($cluster,
		sub { like($cluster->log_of($id, $from), $pattern, $name) });
}

=item $cluster->wait_for_heartbeats($id, $count)

Waits until node $id has received so many datagrams more: for what must not
happen while time goes by.

=cut

sub wait_for_heartbeats
{
	my ($cluster, $id, $count) = @_;

	my $start = $cluster->datagrams($id);
	$cluster->wait_for(sub { $cluster->datagrams($id) >= $start + $count },
		"node $id to receive $count datagrams");
	return;
}

sub datagrams
{
	my ($cluster, $id) = @_;
	return $cluster->value($id,
		'SELECT datagrams_received FROM pg_stat_leader');
}

=item $cluster->log_of($id, $from)

The server log of a node, from an offset on if one is given; empty if there
is none.

=item $cluster->count_in_log($id, $pattern, $from)

How often it matches there.

=item $cluster->log_size($id)

The log's size as of now, for use as such an offset.

=cut

sub log_of
{
	my ($cluster, $id, $from) = @_;
	my $file = $cluster->node($id)->logfile;

	return -e $file ? unnamed(slurp_file($file, $from // 0)) : '';
}

sub count_in_log
{
	my ($cluster, $id, $pattern, $from) = @_;
	return scalar(() = $cluster->log_of($id, $from) =~ /$pattern/g);
}

sub log_size
{
	my ($cluster, $id) = @_;
	return -s $cluster->node($id)->logfile // 0;
}

=item $cluster->wait_for_log($id, $pattern, $from)

Waits until the log of a node, from an offset on, matches.

=cut

sub wait_for_log
{
	my ($cluster, $id, $pattern, $from) = @_;

	return $cluster->wait_for(
		sub { $cluster->log_of($id, $from) =~ $pattern },
		"the log of node $id to match $pattern");
}

=item $cluster->processes($id)

Titles of all processes of a node's server, by process id.

=cut

sub processes
{
	my ($cluster, $id) = @_;

	my %titles = map { $_ => PgLeader::Process::title($_) }
	  PgLeader::Process::in_directory($cluster->node($id)->data_dir);

	# For a moment, a child of the failover worker has its parent's title.
	my @workers = grep { $titles{$_} =~ /pg_leader failover/ } keys %titles;
	if (@workers > 1)
	{
		my %children = map { PgLeader::Process::children($_) } @workers;
		delete @titles{ grep { exists $children{$_} } @workers };
	}
	return %titles;
}

=item $cluster->wait_for_process($id, $pattern)

Waits for a process of that node with such a title, and returns its ID.

=cut

sub wait_for_process
{
	my ($cluster, $id, $pattern) = @_;

	return $cluster->wait_for(
		sub {
			my %titles = $cluster->processes($id);
			return (grep { $titles{$_} =~ $pattern } keys %titles)[0];
		},
		"a process of node $id with a title like $pattern");
}

=item $cluster->pipeline_pids($id)

The process IDs of receiver, ticker and sender, as one string.

=cut

sub pipeline_pids
{
	my ($cluster, $id) = @_;
	my $status = $cluster->status($id);

	return join ' ', map { $status->{"${_}_pid"} } qw(receiver ticker sender);
}

=item $cluster->disk_pid($id), $cluster->room_pid($id)

Process id of the ticker's child that keeps the state file, or that measures free space.

=cut

sub disk_pid { return _ticker_child(@_, 'disk') }
sub room_pid { return _ticker_child(@_, 'room') }

sub _ticker_child
{
	my ($cluster, $id, $title) = @_;
	my $ticker   = $cluster->status($id)->{ticker_pid};
	my %children = PgLeader::Process::children($ticker);
	my ($pid) =
	  grep { PgLeader::Process::title($_) =~ /pg_leader $title/ }
	  keys %children;

	return $pid;
}

=item $cluster->starts($id)

How often the node's server has started.  This counts restarts in place, which
keep the process ID.

=item $cluster->wait_for_restart($id, $starts)

Waits until it has started more often than that, and answers.

=cut

sub starts
{
	my ($cluster, $id) = @_;
	return $cluster->count_in_log($id, qr/LOG:  starting PostgreSQL /);
}

sub wait_for_restart
{
	my ($cluster, $id, $starts) = @_;

	$cluster->wait_for(
		sub {
			$cluster->starts($id) > $starts
			  && defined $cluster->session($id)->query('SELECT 1');
		},
		"node $id to restart");
	return;
}

=item $cluster->start_sampler(@ids)

Begins to watch nodes, all unless some are named, for two leaders at a time.
While it runs, it keeps a smart shutdown from completing.

=item $cluster->stop_sampler

Ends that, and returns the samples.  Both are for PgLeaderSampler.

=cut

sub start_sampler
{
	my ($cluster, @ids) = @_;
	@ids = $cluster->ids unless @ids;

	$cluster->{sampler} = PgLeaderSampler->start(
		$PostgreSQL::Test::Utils::log_path,
		map {
			{
				node => $_,
				host => $cluster->{nodes}[$_]->host,
				port => $cluster->{nodes}[$_]->port
			}
		} @ids);
	return $cluster->{sampler};
}

sub stop_sampler
{
	my ($cluster) = @_;
	return (delete $cluster->{sampler})->stop;
}

=item $cluster->check_samples($name)

Ends the sampler too, and makes two tests of what it saw: that there was a
leader at all, and never two.

=cut

sub check_samples
{
	my ($cluster, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	my @samples    = $cluster->stop_sampler;
	my @violations = PgLeaderSampler::violations(@samples);
	my @leaders    = PgLeaderSampler::leaders(@samples);
	note "$name:\n", map { "  $_\n" } @leaders;
	ok(@leaders > 0, "$name: a leader was seen");
	is(join("\n", @violations), '', "$name: never two at a time");
	return @samples;
}

=item $cluster->state_of($id), $cluster->state_slots($id)

A node's durable state as it is on disk, whether the node runs or not: the
record that counts, or all slots; see PgLeader::StateFile.

=cut

sub state_of
{
	my ($cluster, $id) = @_;
	return PgLeader::StateFile::newest(
		$cluster->state_directory($id) . '/state');
}

sub state_slots
{
	my ($cluster, $id) = @_;
	return PgLeader::StateFile::slots(
		$cluster->state_directory($id) . '/state');
}

=item $cluster->wait_for_both_slots($id)

Waits until the second copy of the state, which is written later, is up to date.

=cut

sub wait_for_both_slots
{
	my ($cluster, $id) = @_;

	$cluster->wait_for(
		sub {
			my ($one, $two) =
			  map { $_->{record}{generation} } $cluster->state_slots($id);
			return defined $one && defined $two && $one == $two;
		},
		"both slots of node $id to hold the same record");
	return;
}

=item $cluster->dump_all($title)

Writes all there is to know about each node to the test's output.

=cut

sub dump_all
{
	my ($cluster, $title) = @_;

	diag $title;
	foreach my $id ($cluster->ids)
	{
		diag "--- node $id"
		  . ($cluster->{running}{$id} ? '' : ', not started');
		if ($cluster->{running}{$id})
		{
			_dump_view($cluster, $id, 'SELECT * FROM pg_leader_status');
			_dump_view($cluster, $id,
				'SELECT * FROM pg_leader_peers ORDER BY node_id');
			_dump_view($cluster, $id, 'SELECT * FROM pg_stat_leader');
			_dump_view($cluster, $id,
				'SELECT * FROM pg_stat_leader_drops WHERE dropped > 0');
			_dump_view($cluster, $id, 'SELECT * FROM pg_leader_history');
		}
		my @log = split /\n/, $cluster->log_of($id);
		splice @log, 0, -40 if @log > 40;
		diag join "\n", 'log:', @log;
	}
	return;
}

sub _dump_view
{
	my ($cluster, $id, $sql) = @_;
	my $session = $cluster->session($id);

	my $records = $session->records($sql);
	if (!defined $records)
	{
		diag 'no answer: ' . $session->error;
		return;
	}
	foreach my $record (@$records)
	{
		diag join ' ',
		  map { "$_=" . ($record->{$_} // 'null') } @{ $session->{columns} };
	}
	return;
}

=back

=cut

1;
