
=head1 NAME

PgLeader::Chronicle - records faults and server states for script/dev/test/check_liveness.pl

=head1 SYNOPSIS

  my $chronicle = PgLeader::Chronicle->new($database, $history);
  $chronicle->record('begins power cut');
  $database->power_off($primary);
  $chronicle->set_state($primary, 'down');
  my $next = $chronicle->wait_for_commit(60);

=head1 DESCRIPTION

It reads only files: the servers' logs, which must have C<log_timezone = UTC>, and the
history of the clients.  So it also knows a server that accepts no connections, and
never waits for one that hangs.

=cut

package PgLeader::Chronicle;

use strict;
use warnings;

use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Time::HiRes qw(clock_gettime CLOCK_MONOTONIC CLOCK_REALTIME);
use Time::Local qw(timegm);

# A backend that is terminated while it waits for standbys prints the prompt of single-user mode,
# without a newline, so any line can follow that.
my $log_line =
  qr/^(?:backend> )*(\d+)-(\d+)-(\d+) (\d+):(\d+):(\d+)(\.\d+) UTC [\w ]*\[\d+\] LOG:  /;
my $change =
  qr/server state of node \d+ (?:\(\S+\) )?changes from "[^"]+" to "([^"]+)"/;
my $crash = qr/terminating any other active server processes/;
my $ready = qr/database system is ready to accept connections/;

=head1 METHODS

=over

=item PgLeader::Chronicle->new($database, $history)

=item $chronicle->path

The file of the events.

=item PgLeader::Chronicle::now()

The clock of the events and of the history.

=item $chronicle->record($event, $at)

Adds an event, by default with the present time.

=cut

sub new
{
	my ($class, $database, $history) = @_;

	append_to_file($history, '');
	return bless {
		database       => $database,
		history        => $history,
		path           => "$PostgreSQL::Test::Utils::log_path/events",
		offsets        => [ map { 0 } $database->ids ],
		changes        => [ map { [] } $database->ids ],
		commits        => [],
		history_offset => 0,
	}, $class;
}

sub path
{
	my ($self) = @_;
	return $self->{path};
}

sub now
{
	return clock_gettime(CLOCK_MONOTONIC);
}

sub record
{
	my ($self, $event, $at) = @_;

	append_to_file($self->{path}, sprintf "%.6f %s\n", $at // now(), $event);
	return;
}

=item $chronicle->state_of($id)

The state that the node has entered last.  A witness without data logs none, and is
C<witness> while it accepts connections.

=item $chronicle->set_state($id, $state)

For what a server cannot log: that it is C<down> or C<starting>.

=item $chronicle->count_entries($pattern, $since, @ids)

How often these nodes have entered such a state since that time.

=item $chronicle->primaries

The nodes that have been the primary or were being promoted, in the order of time.  Each
but the first stands for a failover.

=cut

sub state_of
{
	my ($self, $id) = @_;

	$self->_read_log($id);
	return ($self->{changes}[$id][-1] // [ 0, 'starting' ])->[1];
}

sub set_state
{
	my ($self, $id, $state) = @_;

	$self->_read_log($id);
	$self->_add_change($id, now(), $state);
	return;
}

sub count_entries
{
	my ($self, $pattern, $since, @ids) = @_;

	$self->_read_log($_) foreach @ids;
	return scalar grep { $_->[0] >= $since && $_->[1] =~ $pattern }
	  map { @{ $self->{changes}[$_] } } @ids;
}

sub primaries
{
	my ($self) = @_;
	my (@entries, @primaries);

	foreach my $id ($self->{database}->ids)
	{
		$self->_read_log($id);
		push @entries, map { [ $_->[0], $id ] }
		  grep { $_->[1] =~ /^(promoting|primary)$/ }
		  @{ $self->{changes}[$id] };
	}
	foreach my $entry (sort { $a->[0] <=> $b->[0] } @entries)
	{
		push @primaries, $entry->[1] if $entry->[1] != ($primaries[-1] // -1);
	}
	return @primaries;
}

sub _add_change
{
	my ($self, $id, $at, $state) = @_;
	my $changes = $self->{changes}[$id];

	# The log has milliseconds only, and its clock can be set back.
	$at = $changes->[-1][0] + 1e-5 if @$changes && $at <= $changes->[-1][0];
	push @$changes, [ $at, $state ];
	$self->record("state $id $state", $at);
	return;
}

# The whole lines from that offset on, which is advanced.
sub _new_lines
{
	my ($path, $offset) = @_;
	my $text = -e $path ? slurp_file($path, $$offset) : '';

	$text = substr $text, 0, rindex($text, "\n") + 1;
	$$offset += length $text;
	return $text;
}

sub _read_log
{
	my ($self, $id) = @_;
	my $text = _new_lines($self->{database}->node($id)->logfile,
		\$self->{offsets}[$id]);
	my $epoch = clock_gettime(CLOCK_REALTIME) - now();

	# In the whole text, Perl would search from each line on for the next with "LOG:".
	# That takes minutes if a server has refused some ten thousand connections.
	foreach (grep { /LOG:/ } split /\n/, $text)
	{
		/$log_line(?:$change|$crash|($ready))/ or next;
		my $state    = $8 // (defined $9 ? 'witness' : 'restarting');
		my $fraction = $7;
		my @time     = ($6, $5, $4, $3, $2 - 1, $1);

		next if $state eq 'witness' && !$self->{database}->is_witness($id);
		$self->_add_change($id, timegm(@time) + $fraction - $epoch, $state);
	}
	return;
}

=item $chronicle->throughput($seconds)

The acknowledged commits per second, in that many seconds up to now.

=cut

sub throughput
{
	my ($self, $seconds) = @_;
	my $commits = $self->{commits};
	my $since   = now() - $seconds;
	my $first;

	push @$commits,
	  _new_lines($self->{history}, \$self->{history_offset}) =~
	  /^\S+ (\S+) \S+ append \S+ \S+ ok /mg;
	$first = @$commits;
	$first-- while $first > 0 && $commits->[ $first - 1 ] >= $since;
	return (@$commits - $first) / $seconds;
}

=item $chronicle->wait_for_commit($seconds, $former)

Waits until a node other than $former acknowledges a commit that a client begins from
now on.  Returns that node, or undef after that time.

=back

=cut

sub wait_for_commit
{
	my ($self, $seconds, $former) = @_;
	my $since  = now();
	my $offset = -s $self->{history} || 0;
	my $writer;

	PgLeader::Process::within(
		$seconds,
		sub {
			my $text = _new_lines($self->{history}, \$offset);

			while ($text =~ /^([\d.]+) \S+ \S+ append \S+ \S+ ok (\d+) /mg)
			{
				my ($begin, $id) = ($1, $self->{database}->server_of($2));

				$writer = $id if $begin > $since && $id != ($former // -1);
			}
			return defined $writer;
		});
	return $writer;
}

1;
