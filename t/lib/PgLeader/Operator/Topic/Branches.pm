
=head1 NAME

PgLeader::Operator::Topic::Branches - follows any branch of the hint of a command that has failed

=head1 DESCRIPTION

L<PgLeader::Operator::Follower> only wants the cluster back.  The careless operator may want anything
that a hint offers, such as a drill or a planned move, and takes the branch that the seed chooses.
Conditions are still answered truly.  Only the judge's promises count here: the operator gives up at
words that are not understood, and no hint has to lead anywhere.

=cut

package PgLeader::Operator::Topic::Branches;

use strict;
use warnings;

use PgLeader::Operator::Hints;
use PgLeader::Operator::Truth;

use constant { ROUNDS => 3, TIMEOUT => 8 };

sub complete
{
	my ($plan, $step) = @_;

	return unless $step->{command};
	$step->{follows_hint} =
	  $plan->chance($step->{command} =~ /^recover/ ? 0.8 : 0.25);
	return;
}

sub afterwards
{
	my ($operator, $step, @runs) = @_;

	return if !$step->{follows_hint} || $operator->findings;
	my @failed =
	  grep { $_->{status} =~ /^[1-3]$/ && $_->{words}[0] eq 'pg_leaderctl' }
	  @runs
	  or return;
	my $run = $failed[ $operator->choose(scalar @failed) ];
	my $truth =
	  PgLeader::Operator::Truth->new($operator->site, $operator->observer)
	  or return;

	# This module is loaded while Deeds gathers those of the topics.
	require PgLeader::Operator::Deeds;
	my $deeds = PgLeader::Operator::Deeds->new(
		$operator, $truth,
		timeout  => TIMEOUT,
		is_hasty => 1);

	# A person reads the lines of progress.
	$run = { %$run, words => [ grep { $_ ne '--json' } @{ $run->{words} } ] };
	foreach (1 .. ROUNDS)
	{
		my @steps = eval {
			PgLeader::Operator::Hints::steps(
				$run,
				{ %{ $truth->now(0 .. 2) }, wants_anything => 1 },
				sub { $operator->choose(@_) });
		};

		$operator->announce("    the operator gives up, as $@" =~ s/\n.*//sr)
		  if $@;
		last unless grep { !PgLeader::Operator::Hints::is_idle($_) } @steps;
		$operator->announce(
			'    the hint says: ' . PgLeader::Operator::Hints::words(@steps));

		my @next = $deeds->take(\@steps, $run);
		($run) = grep { $_->{status} =~ /^[1-3]$/ } @next or last;
	}
	return;
}

sub examine
{
	my ($site, $id, $facts) = @_;
	my $answer =
	  $facts->{members} && $site->ask($id, 'SHOW pg_leader.node_id');

	$facts->{node_id} = $answer->[0][0] if $answer;
	return;
}

sub _restore_as_standby
{
	my ($operator, $host) = @_;
	my $site = $operator->site;

	$site->restore(
		$host, $site->archive->backup,
		signal      => 'standby',
		is_in_place => 1);
	$operator->accept_drop($host);
	return 'destroys';
}

sub _set_target
{
	my ($operator, $host, $value) = @_;
	my $site = $operator->site;

	$operator->accept_drop($host) if $value || $site->layout->{has_archive};
	$site->unconfigure($host, 'recovery_target');
	$site->configure($host,
		$value
		? "recovery_target = '$value'"
		: $site->archive->target('the last restore point by time'));
	return;
}

sub _block
{
	my ($operator, $host) = @_;

	$operator->site->hosts->drop($host, 'tcp');
	$operator->site->{ +__PACKAGE__ }{$host} = 1;
	return 'parts';
}

sub equip
{
	my ($site, $id) = @_;

	$site->hosts->drop($id) if delete $site->{ +__PACKAGE__ }{$id};
	return;
}

sub deeds
{
	return (
		'restore as a standby' => \&_restore_as_standby,
		'set a target'         => \&_set_target,
		'block'                => \&_block,
		'unblock'              => sub { return equip($_[0]->site, $_[1]) });
}

1;
