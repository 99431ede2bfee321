
=head1 NAME

PgLeader::EventLog - the algorithm log of PgLeader::Cluster's nodes, for tests

=head1 SYNOPSIS

  my $log = PgLeader::EventLog->new($cluster);
  $log->enable($_, 'on') foreach $cluster->ids;
  $cluster->start_all;
  $log->wait_for(0, event => 'role', role => 'leader');

=cut

package PgLeader::EventLog;

use strict;
use warnings;

use File::Basename;
use lib dirname(__FILE__) . '/../../../script/timeline';
use AlgorithmLog;
use PostgreSQL::Test::Utils;

=over

=item PgLeader::EventLog->new($cluster)

=item $log->file($id)

Where the node logs: below its base directory, so that data directories stay
what they are.

=item $log->enable($id, $mode)

Sets pg_leader.enable_log and log_file; takes effect when the node starts or
reloads.

=cut

sub new
{
	my ($class, $cluster) = @_;
	return bless { cluster => $cluster }, $class;
}

sub file
{
	my ($self, $id) = @_;
	return $self->{cluster}->node($id)->basedir . '/events.log';
}

sub enable
{
	my ($self, $id, $mode) = @_;

	$self->{cluster}
	  ->set($id, enable_log => $mode, log_file => $self->file($id));
	return;
}

=item $log->lines($id), $log->events($id, key => 'value', ...)

The lines of a node's file; those events of it of which the keys have these
values.  A value can be a pattern, too.  Dies of a line that is none.  An event
is a hash with the keys of its line, and the line itself.

=cut

sub lines
{
	my ($self, $id) = @_;
	my $file = $self->file($id);

	return -e $file ? split /\n/, slurp_file($file) : ();
}

sub events
{
	my ($self, $id, %wanted) = @_;
	my $file = $self->file($id);

	# The last line may be on its way.
	my $text = -e $file ? slurp_file($file) : '';
	$text =~ s/[^\n]*\z//;
	my @events = map { _parse($_) } split /\n/, $text;
	return grep { _matches($_, \%wanted) } @events;
}

sub _parse
{
	my ($line) = @_;

	my $event = AlgorithmLog::parse_line($line, 1);
	die "no event: $line" unless ref $event && $line =~ /^time=/;
	return { %{ $event->{of} }, %$event, line => $line };
}

sub _matches
{
	my ($event, $wanted) = @_;

	foreach my $key (keys %$wanted)
	{
		my $value = $event->{$key} // return 0;
		return 0
		  if ref $wanted->{$key}
		  ? $value !~ $wanted->{$key}
		  : $value ne $wanted->{$key};
	}
	return 1;
}

=item $log->wait_for($id, key => 'value', ...)

Waits until the node has logged such an event; returns the last one.

=back

=cut

sub wait_for
{
	my ($self, $id, %wanted) = @_;

	my $what = join ' ', map { "$_=$wanted{$_}" } sort keys %wanted;
	return $self->{cluster}
	  ->wait_for(sub { return ($self->events($id, %wanted))[-1] },
		"node $id to log $what");
}

1;
