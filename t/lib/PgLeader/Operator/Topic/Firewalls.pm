
=head1 NAME

PgLeader::Operator::Topic::Firewalls - a firewall rejects the ports between one host and the others

=head1 DESCRIPTION

A server behind such a firewall looks as if it were stopped.  So the operator who confirms a force there has
given it up, but the promises about rows and about the archive still hold.

=cut

package PgLeader::Operator::Topic::Firewalls;

use strict;
use warnings;

sub events
{
	return 'firewall' => 3, 'opened firewall' => 1;
}

sub complete
{
	my ($plan, $step) = @_;

	return if ($step->{event} // '') ne 'firewall';
	$step->{hosts} = [ $plan->pick(@{ $step->{hosts} }) ];
	$step->{how}   = $plan->pick('the TCP port', 'both ports');
	return;
}

sub actions
{
	return (
		'firewall' =>
		  sub { return $_[0]->site->set_firewall($_[2], $_[1]{how}) },
		'opened firewall' => sub { return $_[0]->site->set_firewall($_[2]) });
}

sub deeds
{
	return 'open' => sub { return $_[0]->site->set_firewall($_[1]) };
}

sub examine
{
	my ($site, $id, $facts) = @_;

	$facts->{firewall} = $site->firewall($id);
	return;
}

1;
