
=head1 NAME

PgLeader::Operator::Topics - lets modules add to what the careless operator draws, does and judges

=head1 DESCRIPTION

A topic is a module in F<Topic/> that has any of the functions below.  Those for the plan and the
judge must be pure.  C<$plan> has the methods of L<PgLeader::Operator::Plan>, and the C<layout>.

=head2 For the plan

  layout($plan)             further keys and values of the layout
  title($layout)            words for them
  situations()              pairs of a name and a function that gets $plan and returns steps
  favorites()               names of situations, each of which then has one more chance
  commands($plan)           pairs of a command and its weight
  events($plan)             pairs of an event and its weight
  procedures($plan)         pairs of a name and a function that returns the steps of a procedure
  complete($plan, $step)    adds details to any step that has been drawn; "note" is printed

=head2 For carrying it out

  equip($site, $id)         changes a host that has just got a new disk, which may have no data
  prepared($operator)       changes the starting situation, before a backup and before the first look
  actions()                 pairs of an event and a function, which gets the operator, the step and
                            one of its hosts, and returns the keys under which the judge hears of it
  spell_out($operator, $step, $arguments, $meaning)
                            changes the arguments of a command, or what the judge knows of them
  options($site, $id, $command)
                            further options for a command, such as "setup", on that host
  command_line($site, $id, $words)
                            rewrites the whole line of a command
  afterwards($operator, $step, @runs)
                            goes on after the last runs of a command
  deeds()                   pairs of a deed that a hint may ask for and a function, which gets the
                            operator, the host and the argument, and returns keys as an action does

=head2 For the judge

  examine($site, $id, $facts, $observer)
                            adds to the facts of a host
  promises($judge, $before, $step, $after)
                            returns a line for each broken promise, and calls $judge->count with the
                            name of each that applies; it may keep notes in $judge->{+__PACKAGE__}

=cut

package PgLeader::Operator::Topics;

use strict;
use warnings;

use File::Basename qw(basename dirname);

my @topics = map { 'PgLeader::Operator::Topic::' . basename($_, '.pm') }
  sort glob dirname(__FILE__) . '/Topic/*.pm';

=over

=item PgLeader::Operator::Topics::gather($function, @arguments)

Calls that function of each topic that has it, and returns all results as one list.

=back

=cut

sub gather
{
	my ($function, @arguments) = @_;

	require(s{::}{/}gr . '.pm') foreach @topics;
	return map { $_->(@arguments) } map { $_->can($function) // () } @topics;
}

1;
