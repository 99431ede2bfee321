
=head1 NAME

PgLeader::Nemesis::Sickness - faults that leave a host alive, but of little use

=head1 SYNOPSIS

  my $sickness = PgLeader::Nemesis::Sickness->new($nemesis, $database, $outages);
  my $words = $sickness->begin('slow syncs', 0.3, $primary);
  $sickness->undo;

=head1 DESCRIPTION

These are the faults of disks, links and logs for L<PgLeader::Nemesis::Slow>.

The faults of links are rules of the bridge between the hosts, so a sender does not learn
of a loss.  They hit TCP and UDP alike.  The clients are on the bridge itself, and what
they send and receive is not forwarded; only C<lossy host> affects that too.

=cut

package PgLeader::Nemesis::Sickness;

use strict;
use warnings;

use File::Spec;
use PgLeader::DelayLine;
use PostgreSQL::Test::Utils;
use Socket qw(inet_ntoa);

# Each gets a number from 0 to 1 that decides its severity, and the sick nodes.
my %faults = (
	'slow syncs'   => \&_slow_down_syncs,
	'lossy link'   => \&_lose_both_ways,
	'lossy host'   => \&_lose_for_clients_too,
	'one-way loss' => \&_lose_one_way,
	'slow link'    => \&_delay_packets,
	'cut off'      => \&_cut_off,
	'log hangs'    => \&_hang_log,
	'disk filled'  => \&_fill_disks);

=head1 METHODS

=over

=item PgLeader::Nemesis::Sickness->new($nemesis, $database, $outages)

Configures the nodes, which must not run yet.

=item $sickness->begin($fault, $part, @ids)

Makes these nodes sick, and returns what it did.

=item $sickness->undo

Takes back what the nemesis does not take back at the end of each round.

=back

=cut

sub new
{
	my ($class, $nemesis, $database, $outages) = @_;

	# A collector that can be stopped writes the same file as the server would.
	foreach my $node (map { $database->node($_) } $database->ids)
	{
		my ($directory, $name) =
		  File::Spec->rel2abs($node->logfile) =~ m{(.*)/(.*)};

		$node->append_conf('postgresql.conf', <<"END");
logging_collector = on
log_directory = '$directory'
log_filename = '$name'
log_rotation_age = 0
log_rotation_size = 0
END
	}
	return bless {
		nemesis  => $nemesis,
		database => $database,
		outages  => $outages,
		undo     => []
	}, $class;
}

sub begin
{
	my ($self, $fault, $part, @ids) = @_;
	return $faults{$fault}->($self, $part, @ids);
}

sub undo
{
	my ($self) = @_;

	(pop @{ $self->{undo} })->() while @{ $self->{undo} };
	return;
}

#
# Disks and logs
#

sub _slow_down_syncs
{
	my ($self, $part, @ids) = @_;
	my $database = $self->{database};
	my $delay_ms = 100 * (1 + int(7 * $part));

	foreach my $id (@ids)
	{
		$database->begin_fault($id, 'syncs_are_slow', $delay_ms);
		push @{ $self->{undo} },
		  sub { $database->end_fault($id, 'syncs_are_slow') };
	}
	return "each sync takes $delay_ms ms";
}

# Tells the judge of gaps that nobody can be expected to commit on these nodes.
sub _excuse
{
	my ($self, @ids) = @_;

	$self->{nemesis}->set_away($_, 'sick') foreach @ids;
	return;
}

# The statements of the clients soon fill the collector's pipe.
sub _hang_log
{
	my ($self, $part, @ids) = @_;
	my $outages = $self->{outages};

	$self->_excuse(@ids);
	$outages->set_by_reload('log_statement = mod');
	push @{ $self->{undo} }, sub { $outages->set_by_reload };
	foreach my $id (@ids)
	{
		my %titles = $self->{database}->processes($id);
		my ($collector) = grep { $titles{$_} =~ /: logger/ } keys %titles
		  or die "node $id has no logging collector\n";

		kill 'STOP', $collector;
		push @{ $self->{undo} }, sub { $self->{database}->thaw($id) };
	}
	return 'the logging collector is stopped';
}

# PostgreSQL exits if it has no room for its recovery.
sub _fill_disks
{
	my ($self, $part, @ids) = @_;

	$self->_excuse(@ids);
	$self->{nemesis}->allow_end($_) foreach @ids;
	$self->{nemesis}->fill_disks(@ids);
	return 'a foreign file has filled the disk';
}

#
# Links
#

# Each rule is a hook of the bridge and a condition.  ARP goes on working.
sub _drop
{
	my ($self, @rules) = @_;
	my $commands = 'add table bridge sick;';

	$commands .=
	  " add chain bridge sick $_ { type filter hook $_ priority 0; };"
	  foreach qw(input forward output);
	$commands .= " add rule bridge sick $_->[0] ether type ip $_->[1] drop;"
	  foreach @rules;
	system_or_bail('nft', $commands);
	push @{ $self->{undo} },
	  sub { system_or_bail('nft', 'delete table bridge sick') };
	return;
}

# The rules that select what these nodes send to the others, and what the others send to
# them.  No packet meets both.
sub _between_nodes
{
	my (@ids) = @_;
	my $links = '{ ' . join(', ', map { "link$_" } @ids) . ' }';

	return ([ forward => "iifname $links" ],
		[ forward => "iifname != $links oifname $links" ]);
}

sub _lose
{
	my ($self, $part, @rules) = @_;
	my $percent = 30 + int(11 * $part);

	$self->{nemesis}->allow_tcp_backoff;
	$self->_drop(
		map { [ $_->[0], "$_->[1] numgen random mod 100 < $percent" ] }
		  @rules);
	return "$percent % of the packets are lost";
}

# If all links lose so much, TCP can be silent on all of them for minutes.
sub _lose_both_ways
{
	my ($self, $part, @ids) = @_;

	$self->_excuse(@ids);
	return $self->_lose($part, _between_nodes(@ids)) . ' between nodes';
}

sub _lose_for_clients_too
{
	my ($self, $part, $id) = @_;

	return $self->_lose(
		$part, _between_nodes($id),
		[ input  => "iifname link$id" ],
		[ output => "oifname link$id" ]) . ', also those of clients';
}

sub _lose_one_way
{
	my ($self, $part, $id) = @_;
	my $way = 1000 * $part % 2;

	return $self->_lose($part, (_between_nodes($id))[$way])
	  . ($way ? ' on the way to it' : ' on the way from it');
}

# The bridge drops the packets, and a delay line carries them instead.
sub _delay_packets
{
	my ($self, $part, @ids) = @_;
	my $delay_ms = 50 + int(100 * $part);
	my %links    = map { ("10.9.0.1$_" => "link$_") } $self->{database}->ids;
	my %is_slow  = map { ("link$_"     => 1) } @ids;
	my $route    = sub {
		my ($from, $frame) = @_;
		my ($type, $destination) = unpack 'x12 n x16 a4', $frame;
		my $to = $type == 0x0800 ? $links{ inet_ntoa($destination) } : undef;

		return $to && ($is_slow{$from} || $is_slow{$to}) ? $to : undef;
	};
	my $line =
	  PgLeader::DelayLine::start($delay_ms / 1000, $route, values %links);

	push @{ $self->{undo} }, sub { PgLeader::DelayLine::stop($line) };
	$self->_drop(_between_nodes(@ids));
	return "packets between nodes take $delay_ms ms each way";
}

sub _cut_off
{
	my ($self, $part, $id) = @_;

	$self->_excuse($id);
	$self->{nemesis}->allow_tcp_backoff;
	$self->_drop(_between_nodes($id));
	return 'only the clients can reach it';
}

1;
