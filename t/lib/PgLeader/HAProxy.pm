
=head1 NAME

PgLeader::HAProxy - the shipped files of HAProxy, in a form that a test can start

=head1 SYNOPSIS

  my $text = PgLeader::HAProxy::for_test(slurp_file('config/haproxy.cfg'), $port);

=cut

package PgLeader::HAProxy;

use strict;
use warnings;

=over

=item for_test($text, $port)

Returns the text of a shipped file without its user and group, which only root could assume.
If $port is given, the arbiter gets that port.

=back

=cut

sub for_test
{
	my ($text, $port) = @_;
	my ($shipped) = $text =~ /agent-port (\d+)/;

	$text =~ s/^    (?:user|group) haproxy\n//mg;
	$text =~ s/\b$shipped\b/$port/g if $port && $shipped;
	return $text;
}

1;
