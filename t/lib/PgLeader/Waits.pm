
=head1 NAME

PgLeader::Waits - the waits of pg_leaderctl that obey --timeout, and the test that blocks each

=head1 DESCRIPTION

Each call of ctl_wait_begin() in the source, or of a function that only wraps it, has a row
here.  The row names the calling function, the test that blocks the wait, and a pattern for what
the command then says that it has waited for.  t/603 and C<make lint> compare the rows with the
source.

=over

=item PgLeader::Waits::gaps()

Returns a line for each function whose waits differ from its rows, for each row whose unit
test does not expect its words, and for each function that gives no reason for a wait.

=item PgLeader::Waits::of_tap()

Returns the patterns of the waits that t/603 has to block.

=back

=cut

package PgLeader::Waits;

use strict;
use warnings;

use File::Basename qw(dirname);

my $source = dirname(__FILE__) . '/../../../src';

# The tests other than "603" are unit tests, which have a simulated clock.  Those of the upgrade need no second
# version of PostgreSQL.
my @rows = map { [ split ' ', $_, 3 ] } split /\n/, <<'END';
ask_voters                      603                        a voter to be elected
await_answer                    603                        the local server to answer
await_dispensable               603                        the cluster to be able to do without \S+
await_dispensable               603                        the cluster to be able to do without \S+
await_input                     603                        an answer from the server at .+
await_login                     603                        this node to join its cluster
await_missing                   603                        \S+ to answer
await_missing                   603                        a node that is restarting
await_return                    603                        \S+ to return
await_stop                      603                        the primary to grant the stop
await_successor                 603                        the successor to answer
await_verdict                   603                        the leader to answer, or the other nodes to miss it
call_restart                    603                        the primary to grant the restart of \S+
change_primary                  603                        a primary for PgBouncer
change_primary                  603                        the successor to become the primary
clean_up                        603                        the outcome of the switchover
ctl_commands_change_config      603                        all nodes to apply the change
ctl_commands_repair_login       603                        a leader
ctl_former_servers_ask          603                        an answer from \S+:.+
ctl_leave_choose_role           603                        a primary
ctl_primary_find_for_join       603                        a primary
ctl_request_await               603                        the leader to make the change
ctl_setup_await                 603                        the node to accept writes
ctl_survey_await_verdicts       603                        all nodes to fetch the shared configuration
ctl_survey_begin                603                        a primary
ctl_switchover_find_primary     603                        a primary
ctl_switchover_prepare          603                        the primary to check its successor
ctl_switchover_resume_poolers   603                        PgBouncer to resume
ctl_udp_check_receiving         603                        a datagram of the primary
ctl_udp_check_sending           603                        a datagram of this host to arrive at the primary
ctl_zone_move_lower             603                        the other nodes to lose their votes
ctl_zone_move_plan              603                        the nodes to be ready for the move
ctl_zone_move_raise             603                        the nodes of the zone to get their votes
find_primary                    603                        a primary
hand_over                       603                        the leader to hand over
send_change                     603                        \S+ to take the change
try_start                       603                        \S+ to test its configuration
verify_and_commit               603                        other changes of the configuration
wait_for_goal                   603                        a leader
await_cluster                   ctl/test_force_restored    the new cluster to accept writes
await_comparison                ctl/test_force_restored    all nodes to replay their WAL
await_newest                    ctl/test_force_restored    node 2 to hear from this node
await_other_force               ctl/test_force_restored    another node to finish its force
await_held_wal_archived         ctl/test_leave             the WAL that this node holds
await_stream                    ctl/test_leave             this server to stream
await_hearing_primary           ctl/test_leave             this server to hear the primary
connect_to_current_primary      ctl/test_leave             a primary
ctl_leave_end_failover          ctl/test_leave             the primary
restore_failover                ctl/test_leave             enough voters for min_copies
ctl_standby_source_await        ctl/test_init              the source of this standby to shut down
ctl_recovery_await              ctl/test_recovery          the recovery to go on
fetch                           ctl/test_restore_command   an answer of the archive
ctl_commands_reinit             ctl/test_reinit            another node to return
ctl_commands_reinit             ctl/test_reinit            another node to return
connect_despite_replay          ctl/test_reinit            this node to replay
request_grant                   ctl/test_reinit            this node to replay
decide                          ctl/test_setup             h2:5432 to create
ask_own_server                  ctl/test_upgrade_steps     this node to know its cluster
await_election                  ctl/test_upgrade_steps     the new version to elect a primary
ctl_upgrade_lead_witness        ctl/test_upgrade_steps     the cluster to be able to do without this witness
ctl_upgrade_slots_await         ctl/test_upgrade_steps     the consumer of slot
finish_after_election           ctl/test_upgrade_steps     this node to stream from the primary
prepare_exchange                ctl/test_upgrade_steps     node 1 to stream
resume_old_version              ctl/test_upgrade_steps     the old version to elect a primary
verify_archive                  ctl/test_upgrade_steps     the WAL to be archived
verify_same_database            ctl/test_upgrade_steps     the system identifiers
END

sub _read
{
	my ($path) = @_;

	open my $file, '<', $path or die "could not read \"$path\": $!";
	local $/;
	return scalar <$file>;
}

sub _functions
{
	my @functions;

	foreach my $path (glob "'$source'/bin/*.c '$source'/bin/*/*.c")
	{
		my $text = _read($path);

		next if $path =~ m{/lib/wait\.c$};
		while (
			$text =~ /^(static )?([^\n]*)\n(\w+)\([^{};]*\n\{\n(.*?)^\}/gms)
		{
			push @functions,
			  {
				file      => $path,
				is_static => $1,
				type      => $2,
				name      => $3,
				body      => $4
			  };
		}
	}
	return @functions;
}

# Returns a line for each function that says what it waits for, but sets no reason.  A callback gets that
# with its wait.
sub _without_reasons
{
	return map { "$_->{name}() gives no reason for its wait\n" } grep {
			 $_->{body} =~ /\bctl_wait_(?:for|announce)\([^,]*,\s*+(?!NULL\))/
		  && $_->{body} !~ /(?:\.|->)detail =|\*wait = argument;/
	} @_;
}

# Returns the name of the calling function for each call that begins a wait.  A function that returns a CtlWait is a
# wrapper, and its callers count in its place.
sub _callers
{
	my @functions = @_;
	my @wrappers =
	  grep { $_->{type} eq 'CtlWait' && $_->{body} =~ /\bctl_wait_begin\(/ }
	  @functions;

	return map {
		my $caller = $_;
		my $names  = join '|', 'ctl_wait_begin', map { $_->{name} }
		  grep { !$_->{is_static} || $_->{file} eq $caller->{file} }
		  @wrappers;

		map { $caller->{name} } $caller->{body} =~ /\b(?:$names)\(/g;
	} grep { $_->{type} ne 'CtlWait' } @functions;
}

sub gaps
{
	my @functions = _functions();
	my @gaps      = _without_reasons(@functions);
	my %surplus;

	$surplus{$_}++ foreach _callers(@functions);
	foreach my $row (@rows)
	{
		my ($function, $test, $awaited) = @$row;

		$surplus{$function}--;
		push @gaps, "src/test/$test.c does not block the wait for $awaited\n"
		  if $test ne '603'
		  && _read("$source/test/$test.c") !~ /waited [0-9.]+ s for $awaited/;
	}
	return @gaps, map {
			"$_() has "
		  . ($surplus{$_} > 0 ? 'more' : 'fewer')
		  . " waits than rows in t/lib/PgLeader/Waits.pm\n"
	} grep { $surplus{$_} != 0 } sort keys %surplus;
}

sub of_tap
{
	return map { $_->[2] } grep { $_->[1] eq '603' } @rows;
}

1;
