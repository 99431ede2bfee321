
=head1 NAME

PgLeader::Configuration - changes and observes the shared configuration of a cluster

=cut

package PgLeader::Configuration;

use strict;
use warnings;

use Exporter 'import';
use PgLeader::Ctl;
use Test::More;

our @EXPORT = qw(typed_ok setting_ok);

=over

=item typed_ok($cluster, $id, $arguments, $status, $pattern, $name)

Tests the exit status and the output of pg_leaderctl on the host of that node, and returns
the output.

=cut

sub typed_ok
{
	my ($cluster, $id, $arguments, $expected, $pattern, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	delete local @ENV{qw(PGHOST PGPORT PGDATABASE)};

	# The machine may have a server of its own at the default socket.
	my ($status, $output, $errors) =
	  ctl('-D', $cluster->node($id)->data_dir, @$arguments);
	like("$status: $output$errors", qr/\A$expected: .*$pattern/s, $name);
	return $output;
}

=item setting_ok($cluster, $setting, $value, $name, @ids)

Passes once these nodes, or all with data, have that value.

=back

=cut

sub setting_ok
{
	my ($cluster, $setting, $value, $name, @ids) = @_;

	$cluster->wait_for_sql($_,
		"SELECT current_setting('$setting') = \$value\$$value\$value\$")
	  foreach @ids ? @ids : $cluster->data_nodes;
	return pass($name);
}

1;
