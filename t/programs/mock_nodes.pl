# mock_nodes.pl FOLDER: stands in for any number of nodes behind a proxy, one at each address of this host.
#
# Port 8008 answers as the file FOLDER/ADDRESS says, which has a status for all paths, or the word "hang",
# "standby" or "lagging".  Without that file, the status is 503.  Port 5432 answers each line with the node's
# address, and ends the session at the line "quit".
# When the proxy ends a session, the last line of that session is appended to FOLDER/ended.

use strict;
use warnings;

use IO::Select;
use IO::Socket::INET;

my ($folder) = @ARGV;
my @listeners = map {
	IO::Socket::INET->new(LocalPort => $_, Listen => 1000)
	  or die "could not listen on port $_: $!"
} 8008, 5432;
my $select = IO::Select->new(@listeners);
my %last_line;
my %passes = (standby => qr{^GET /replica}, lagging => qr{^GET /replica });

local $SIG{PIPE} = 'IGNORE';

# These two return whether the connection stays.
sub answer_check
{
	my ($socket, $request) = @_;
	my $status = 503;

	if (open my $file, '<', "$folder/" . $socket->sockhost)
	{
		$status = readline $file;
	}
	return 1                                           if $status eq 'hang';
	$status = $request =~ $passes{$status} ? 200 : 503 if $passes{$status};
	syswrite $socket, "HTTP/1.0 $status Mock\r\n\r\n";
	return 0;
}

sub answer_client
{
	my ($socket, $line) = @_;

	return 0 if $line eq "quit\n";
	$last_line{$socket} = $line;
	syswrite $socket, $socket->sockhost . "\n";
	return 1;
}

open my $ended, '>>', "$folder/ended" or die "could not open a file: $!";
while (1)
{
	foreach my $socket ($select->can_read)
	{
		if (grep { $_ == $socket } @listeners)
		{
			$select->add($socket->accept // ());
			next;
		}
		if (sysread $socket, my $text, 4096)
		{
			next
			  if $socket->sockport == 8008
			  ? answer_check($socket, $text)
			  : answer_client($socket, $text);
		}
		elsif (defined $last_line{$socket})
		{
			syswrite $ended, $last_line{$socket};
		}
		delete $last_line{$socket};
		$select->remove($socket);
		close $socket;
	}
}
