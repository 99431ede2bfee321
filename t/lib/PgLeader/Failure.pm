
=head1 NAME

PgLeader::Failure - how a test file fails

=head1 DESCRIPTION

PostgreSQL::Test bails out when a program fails or a server does not start.  prove then
abandons all other files, and shows this one as "ok".  Once this module is loaded, such a
failure is an exception like any other, and ends only its own file.

An exception that nobody catches is reported in full, with the calls that led to it.  Each
line begins with C<died:>, by which F<run_tests.sh> finds it for its summary.

A busy machine can cause an election that a test has not planned.  Therefore an exception or a
failed check is followed by the elections that were won since the test last asked for the leader.

=over

=item PgLeader::Failure::remember_leader($cluster, $id)

Records that the test takes this node for the leader from now on, and returns C<$id>.  Later
elections are read from the server logs, so no server has to answer after a failure.

=back

=cut

package PgLeader::Failure;

use strict;
use warnings;

use Test2::API ();
use Test::More ();

# A function sets this while it finds the leader for its own use, without telling the test.
our $is_own_search = 0;

# By the number of the cluster.
my %known_leaders;
my $listener;

sub remember_leader
{
	my ($cluster, $id) = @_;

	# The benchmarks' clusters of other products have no number.
	return $id if $is_own_search || !defined $cluster->{number};
	my %log_sizes = map { $_ => -s $_ || 0 }
	  map { $_->logfile } grep { defined } @{ $cluster->{nodes} };

	$known_leaders{ $cluster->{number} } =
	  { id => $id, log_sizes => \%log_sizes };
	$listener //= Test2::API::test2_stack()->top->listen(\&_explain_check);
	return $id;
}

sub _elections
{
	my @lines;

	# They become the exit status of a test that dies.
	local ($!, $?);
	foreach my $number (sort keys %known_leaders)
	{
		my ($id, $sizes) = @{ $known_leaders{$number} }{qw(id log_sizes)};

		foreach my $path (sort keys %$sizes)
		{
			open my $log, '<', $path or next;
			seek $log, $sizes->{$path}, 0;
			push @lines, map {
				"election in cluster $number since the test saw node $id lead: $_"
			  }
			  map { /(node \d+ became leader in term \d+)/ } readline $log;
		}
	}
	return @lines;
}

# The summary of run_tests.sh shows what follows this message.
sub _explain_check
{
	my (undef, $event) = @_;

	return
	  unless $event->isa('Test2::Event::Diag')
	  && $event->message =~ /^\s*Failed test/;
	Test::More::diag($_) foreach _elections();
	return;
}

sub _bail_out
{
	my (undef, $reason) = @_;

	# An exception would keep PostgreSQL::Test from stopping the remaining servers.
	return Test::More::fail($reason) if ${^GLOBAL_PHASE} eq 'END';
	die "$reason\n";
}

sub _report
{
	my ($error) = @_;

	# Within an eval, or while a module is compiled.
	return if $^S // 1;

	my @lines = split /\n/, $error;
	for (my $level = 0; my (undef, $file, $line) = caller $level; $level++)
	{
		push @lines, "  from $file line $line";
	}
	Test::More::diag(join "\n", map { "died: $_" } @lines, _elections());
	return;
}

no warnings 'redefine';
*Test::Builder::BAIL_OUT = \&_bail_out;
$SIG{__DIE__} = \&_report;

1;
