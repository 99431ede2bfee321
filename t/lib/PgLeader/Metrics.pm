
=head1 NAME

PgLeader::Metrics - what a node answers to /metrics, for tests

=head1 SYNOPSIS

  my $series = PgLeader::Metrics::wait_for($cluster, $address,
	pg_leader_takes_writes => 1);
  is($series->{'pg_leader_rejoins_total{method="clone"}'}, 0, 'no clone');

=cut

package PgLeader::Metrics;

use strict;
use warnings;

use IPC::Run;
use PgLeader::Http;
use PgLeader::Process;
use Test::More;

=head1 FUNCTIONS

=over

=item PgLeader::Metrics::scrape($address)

The value of each series, named without the labels C<scope> and C<name>.  None if the
node does not answer.

=cut

sub scrape
{
	my ($address) = @_;
	my $response = PgLeader::Http::request($address, '/metrics');
	my %series;

	return {} if $response->{status} != 200;
	foreach my $line (grep { !/^#/ } split /\n/, $response->{content})
	{
		$line =~ /^(\w+)\{scope="[^"]+",name="[^"]+"(?:,(.*))?\} (\S+)$/
		  or die "unexpected line in the metrics: $line";
		$series{ defined $2 ? "$1\{$2}" : $1 } = $3;
	}
	return \%series;
}

=item PgLeader::Metrics::wait_for($cluster, $address, %wanted)

Waits until these series have these values, or, for undef, are absent.  Returns all.

=cut

sub wait_for
{
	my ($cluster, $address, %wanted) = @_;

	return $cluster->wait_for(
		sub {
			my $series = scrape($address);
			my @other =
			  grep { ($series->{$_} // '') ne ($wanted{$_} // '') }
			  keys %wanted;
			return %$series && !@other ? $series : undef;
		},
		"$address to have "
		  . join(', ',
			map { "$_ " . ($wanted{$_} // 'absent') } sort keys %wanted));
}

=item PgLeader::Metrics::promtool($input, @arguments)

What C<promtool> says if it fails, and otherwise an empty string.

=item PgLeader::Metrics::check_format($address, $name)

Tests that C<promtool check metrics> finds nothing.

=item PgLeader::Metrics::require_prometheus()

Skips the whole test unless Prometheus is installed.

=back

=cut

sub promtool
{
	my ($input, @arguments) = @_;
	my $output;

	return IPC::Run::run([ 'promtool', @arguments ], '<', \$input, '>&',
		\$output)
	  ? ''
	  : "failed: $output";
}

sub check_format
{
	my ($address, $name) = @_;
	my $response;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	PgLeader::Process::poll(
		sub {
			($response = PgLeader::Http::request($address, '/metrics'))
			  ->{success};
		}) or die "$address does not answer";
	return is(promtool($response->{content}, 'check', 'metrics'),
		'', "promtool accepts the metrics of $name");
}

sub require_prometheus
{
	plan
	  skip_all => 'Prometheus is not installed'
	  unless grep { -x "$_/promtool" } split /:/,
	  $ENV{PATH};
	return;
}

1;
