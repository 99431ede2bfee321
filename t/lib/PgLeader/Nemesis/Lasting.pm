
=head1 NAME

PgLeader::Nemesis::Lasting - faults that wait for an operator, under an impatient application

=head1 SYNOPSIS

  my $lasting = PgLeader::Nemesis::Lasting->new($outages, $application);
  my $is_made = $lasting->make('no majority', $case);
  $outages->undo;

=head1 DESCRIPTION

These are the faults of the kind C<lasting>.  They are made and undone as those of
L<PgLeader::Nemesis::Outages> are, but the cluster cannot overcome most of them by itself.  Each
lasts for long enough that the clients of L<PgLeader::Nemesis::Impatient> can use up whatever they
can get, and then until the reads that the manual promises have been answered.

=cut

package PgLeader::Nemesis::Lasting;

use strict;
use warnings;

use parent qw(PgLeader::Nemesis::Outages);

use PgLeader::Chronicle;
use PgLeader::Process;
use PostgreSQL::Test::Utils;

# Seconds.  A fault outlasts the six after which a primary without a lease dismisses its
# writers, and the patience exceeds the limits of script/dev/test/check_impatient.pl.
use constant {
	SHORTEST_FAULT => 8,
	PATIENCE       => 25
};

# A lag of so many seconds outlasts an election, and the two seconds after which a client's commit
# is abandoned.  It lasts for long enough that a client can be overtaken by more commits than
# script/dev/test/check_impatient.pl allows.  The rate is in bytes per second.
use constant {
	LAG         => 4,
	LONG_LAG    => 40,
	STREAM_RATE => 250_000
};

my %faults = (
	'standbys slow'           => { make => sub { _delay_standbys(@_, 0.1) } },
	'standbys hesitate'       => { make => sub { _delay_standbys(@_, 0.6) } },
	'standbys lag'            => { make => \&_let_lag, needs_hosts => 1 },
	'standbys stalled'        => { make => \&_stall_standbys },
	'no majority'             => { make => \&_lose_majority },
	'majority needs a rewind' => { make => \&_need_rewind },
	'pause without a primary' => { make => \&_pause_without_primary },
	'leader without standbys' => { make => \&_strand,  needs_hosts => 1 },
	'primary cut off'         => { make => \&_cut_off, needs_hosts => 1 });

=head1 METHODS

=over

=item PgLeader::Nemesis::Lasting->new($outages, $application)

What its faults leave in force is taken back by C<< $outages->undo >>.

=item $lasting->faults

=item $lasting->make($fault, $case)

As in L<PgLeader::Nemesis::Outages>.

=back

=cut

sub new
{
	my ($class, $outages, $application) = @_;
	return bless { %$outages, application => $application }, $class;
}

sub faults
{
	my ($self) = @_;
	my $faults = $self->_table;

	return grep { $self->{hosts} || !$faults->{$_}{needs_hosts} }
	  sort keys %$faults;
}

sub _table
{
	return \%faults;
}

# A reader that has no connection when the fault begins may rightly get none.
sub make
{
	my ($self, $fault, $case) = @_;

	$self->{application}->wait_for_reads(PATIENCE, $self->{database}->ids)
	  or return 0;
	$case->{began} = PgLeader::Chronicle::now();
	return scalar $self->_table->{$fault}{make}->($self, $case);
}

# Tells the judge what the manual promises of these nodes until the round ends.
sub _promise
{
	my ($self, $what, @ids) = @_;

	$self->{chronicle}->record("promise $_ $what") foreach @ids;
	$self->_at_undo(sub { $self->_withdraw(@ids) });
	return;
}

sub _withdraw
{
	my ($self, @ids) = @_;

	$self->{chronicle}->record("promise $_ nothing") foreach @ids;
	return;
}

sub _hold
{
	my ($self, $case) = @_;

	PgLeader::Nemesis::Outages::_pause(SHORTEST_FAULT * (1 + $case->{part}));
	return;
}

sub _hold_for_reads
{
	my ($self, $case, $refusal, @ids) = @_;

	$self->_hold($case);
	return $self->_expect_reads($refusal, @ids);
}

# Returns false if the fault has to be made again, because a node has refused reads as it may.
sub _expect_reads
{
	my ($self, $refusal, @ids) = @_;
	my $application = $self->{application};

	if ($application->wait_for_reads(PATIENCE, @ids))
	{
		$self->_tell("node @ids: each kind of read is answered");
		return 1;
	}
	return 0
	  if $application->wait_for_request(SHORTEST_FAULT,
		sub { $_[0] eq 'read' && $_[2] eq $refusal });
	$self->{nemesis}
	  ->report("node @ids: not each kind of read was answered in "
		  . PATIENCE
		  . ' s');
	return 1;
}

sub _cut_between
{
	my ($self, $id, $others, @protocols) = @_;

	foreach my $other (grep { $_ != $id } @$others)
	{
		$self->{nemesis}->cut($id,    $other, $_) foreach @protocols;
		$self->{nemesis}->cut($other, $id,    $_) foreach @protocols;
	}
	return;
}

sub _suspend_senders
{
	my ($self, $primary) = @_;
	my %processes = $self->{database}->processes($primary);
	my @senders =
	  grep { $processes{$_} =~ /walsender .* streaming/ } keys %processes;

	PgLeader::Process::suspend(@senders);
	return @senders;
}

# Commits take long enough for cancels to meet them, but less than a second.
sub _delay_standbys
{
	my ($self, $case, $seconds) = @_;

	foreach (1 .. SHORTEST_FAULT / $seconds)
	{
		my @senders = $self->_suspend_senders($case->{primary});

		PgLeader::Nemesis::Outages::_pause($seconds);
		kill 'CONT', @senders;

		# Or a busy machine may not let them send anything.
		PgLeader::Nemesis::Outages::_pause($seconds / 10);
	}
	return 1;
}

# Limits the TCP from the primary to each standby.  Heartbeats and clients are not affected.
sub _slow_down_streams
{
	my ($self, $case) = @_;

	foreach my $link (map { "link$_" } @{ $case->{standbys} })
	{
		my $tc = sub { system_or_bail('tc', split ' ', $_[0]) };

		$tc->("qdisc add dev $link root handle 1: htb");
		$self->_at_undo(sub { $tc->("qdisc delete dev $link root") });
		$tc->(  "class add dev $link parent 1: classid 1:1 htb"
			  . " rate @{[ STREAM_RATE ]}bps quantum 1514");
		$tc->(  "filter add dev $link parent 1: protocol ip u32 flowid 1:1"
			  . " match ip protocol 6 0xff match ip src 10.9.0.1$case->{primary}"
		);
	}
	return;
}

# For that long, a bulk load keeps the standbys LAG seconds behind, while they go on receiving.
# The statement, if any, is sent once a second.  Returns false if the primary has not stayed.
sub _keep_behind
{
	my ($self, $case, $seconds, $sql) = @_;
	my $session = $self->_open_session($case->{primary});
	my $end     = PgLeader::Chronicle::now() + $seconds;

	$self->_slow_down_streams($case);
	for (my $turn = 1; PgLeader::Chronicle::now() < $end; $turn++)
	{
		$session->query($sql) if defined $sql && $turn % 10 == 0;
		PgLeader::Nemesis::Outages::_pause(0.1);
		my $lag =
		  $session->query(
				'SELECT pg_current_wal_insert_lsn() - max(flush_lsn)'
			  . ' FROM pg_stat_replication') // return 0;
		my $bytes = LAG * STREAM_RATE - ($lag->[0][0] // return 0);

		next if $bytes <= 0;
		$self->{application}->load_bulk($session, $case->{primary}, $bytes)
		  or return 0;
	}
	$session->close;
	$self->_tell('the standbys are ' . LAG . ' s behind');
	return 1;
}

# The commits of the patient clients succeed, and the others are given up.  These would not always
# overlap, so a watchdog ends the latest of them again and again.
sub _let_lag
{
	my ($self, $case) = @_;

	return $self->_keep_behind($case, LONG_LAG, <<'END');
SELECT pg_terminate_backend(pid) FROM (
	SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND application_name = 'impatient'
	ORDER BY query_start DESC LIMIT 1) AS latest
END
}

# The primary keeps its lease, and its commits wait until their clients cancel them or leave.
sub _stall_standbys
{
	my ($self, $case) = @_;
	my $primary = $case->{primary};

	$self->_at_undo(sub { $self->set_by_reload });
	$self->set_by_reload('pg_leader.stall_timeout = 0');
	$self->{nemesis}->set_away($primary, 'silent');
	$self->_suspend_senders($primary);
	$self->_promise('reads', $self->{database}->ids);
	my $is_made =
	  $self->_hold_for_reads($case, 'full', $self->{database}->ids);

	# The stall has to be over when the timeout returns.
	$self->{database}->thaw($primary);
	$self->_expect_writes;
	return $is_made;
}

sub _lose_majority
{
	my ($self, $case) = @_;

	$self->{nemesis}->switch_off(@{ $case->{standbys} });
	return $self->_hold_for_reads($case, 'full', $case->{primary});
}

# The new primary loses its majority, and the application goes on trying to write there.  Only
# the former primary can restore the majority, and needs connections for its rewind.
sub _need_rewind
{
	my ($self,    $case)      = @_;
	my ($nemesis, $chronicle) = @$self{qw(nemesis chronicle)};
	my $former = $case->{primary};

	$self->_let_diverge($case) or return 1;
	my $primary = ($chronicle->primaries)[-1];
	my @others  = grep { $_ != $primary } @{ $case->{standbys} };

	$self->{application}->wait_for_request(PATIENCE, sub { $_[2] eq 'full' })
	  or return 0;
	$nemesis->switch_off(splice @others, 0, @{ $case->{standbys} } / 2);
	$self->_hold($case);
	$nemesis->start($former);
	$self->_expect_writes(undef, $self->REJOIN_PATIENCE);
	return $chronicle->count_entries(qr/^(rewinding|cloning)$/,
		$case->{began}, $former);
}

sub _pause_without_primary
{
	my ($self,    $case)     = @_;
	my ($nemesis, $database) = @$self{qw(nemesis database)};
	my $change = sub {
		my $sql = "SELECT pg_leader_alter_cluster(paused => $_[0])";

		$database->wait_for(
			sub {
				$database->session($database->wait_for_primary)->query($sql);
			},
			$sql);
	};

	$nemesis->_begin_fault('pause');
	$change->('true');
	$database->wait_for_sql($_, 'SELECT paused FROM pg_leader_status')
	  foreach $database->ids;
	$nemesis->switch_off($case->{primary});
	$self->_promise('reads', @{ $case->{standbys} });
	my $is_made =
	  $self->_hold_for_reads($case, 'full', @{ $case->{standbys} });

	$self->_withdraw(@{ $case->{standbys} });
	$nemesis->start($case->{primary});
	$change->('false');
	return $is_made;
}

# The standbys can elect one of them, but cannot stream from it.  That leader serves reads
# only if it has no commit in doubt, so the primary is lost at a quiet moment.
sub _strand
{
	my ($self, $case)        = @_;
	my ($nemesis, $database) = @$self{qw(nemesis database)};
	my @standbys = @{ $case->{standbys} };
	my %from     = map { $_ => $database->log_size($_) } @standbys;
	my $leader;

	$self->_cut_between($_, \@standbys, 'tcp') foreach @standbys;
	$self->{application}->rest_during(
		sub {
			$database->wait_for_standbys($case->{primary});
			$database->wait_for_heartbeats($_, 5) foreach $database->ids;
			$nemesis->switch_off($case->{primary});
		});
	PgLeader::Process::within(
		$self->WRITE_PATIENCE,
		sub {
			($leader) = grep {
				$database->log_of($_, $from{$_}) =~
				  /accepts no writes until enough standbys/
			} @standbys;
			return defined $leader;
		}) or return 0;
	$self->_tell("node $leader leads without standbys");
	$self->_promise('reads',    grep { $_ != $leader } @standbys);
	$self->_promise('refusals', $leader);
	return $self->_hold_for_reads($case, '55000', @standbys);
}

# The clients still reach the former primary, where the scheduler has its lock.
sub _cut_off
{
	my ($self, $case) = @_;
	my $application = $self->{application};
	my $former      = $case->{primary};

	$application->wait_for_request(PATIENCE,
		sub { "@_[0 .. 2]" eq "hold $former ok" })
	  or return 0;
	$self->_cut_between($former, $case->{standbys}, qw(udp tcp));
	defined $self->_expect_writes($former) or return 1;
	$self->_tell('the scheduler has its lock on the new primary')
	  if $application->wait_for_request(PATIENCE,
		sub { $_[0] eq 'hold' && $_[1] != $former });
	return $self->_expect_reads('full', $former);
}

1;
