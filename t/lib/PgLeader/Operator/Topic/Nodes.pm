
=head1 NAME

PgLeader::Operator::Topic::Nodes - the careless operator adds, replaces and removes nodes

=head1 DESCRIPTION

This topic has those procedures of F<docs/guide/nodes.md> that change the members.  A host that was given up may
come back with its former disk.

=cut

package PgLeader::Operator::Topic::Nodes;

use strict;
use warnings;

use PgLeader::Operator::Plan qw(cluster step);

my @production = (0, 1, 2);

my $join = 'setup --secret-file=FILE';

sub situations
{
	return 'a cluster whose nodes change' => sub {
		my ($plan) = @_;

		$plan->intend(\@production, 'setup');
		$plan->intend_procedure(
			'add a node',
			'replace a host',
			'rebuild a host',
			'remove a node',
			'give up a region');
		return cluster(@production);
	};
}

sub events
{
	return 'former disk' => 1;
}

sub complete
{
	my ($plan, $step) = @_;

	$step->{hosts} = [ $plan->pick(@{ $step->{hosts} }) ]
	  if ($step->{event} // '') eq 'former disk';
	return;
}

sub procedures
{
	my ($plan) = @_;
	my ($host, $other) = $plan->shuffled(@production);
	my $add = sub {
		$plan->command(join(' ', $join, @_[ 1 .. $#_ ]),
			$_[0], other => $other);
	};

	return (
		'add a node' => sub {
			$add->(
				[3],
				$plan->pick([], ['--role=replica'], ['--role=witness'])->@*);
		},
		'replace a host' => sub {
			step('power cut', [$host]), $add->([3], "--replace=db$host"),
			  step('repair and boot', [$host]);
		},
		'rebuild a host' => sub {
			step('rebuilt host', [$host]),
			  $add->([$host], "--replace=db$host"),
			  step('former disk', [$host]);
		},
		'remove a node' => sub {
			$plan->command("remove db$host", [$other]),
			  $plan->command('leave', [$host]);
		},
		'give up a region' => sub {
			$add->([ 3, 4 ], '--role=replica'),
			  step('power cut', \@production),
			  $plan->command('recover --yes', [3]),
			  $plan->command($join, [4], other => 3),
			  $plan->command("$join --role=replica --replace-data",
				[$host], other => 3);
		});
}

sub actions
{
	return 'former disk' => sub {
		my ($operator, undef, $host) = @_;
		return $operator->site->bring_back_disk($host) ? 'destroys' : ();
	};
}

1;
