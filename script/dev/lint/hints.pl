#!/usr/bin/perl
# hints.pl: prints each hint of pg_leaderctl that is not a row of the table of actions, and each row that is not used.

use strict;
use warnings;

sub slurp
{
	local (@ARGV, $/) = @_;
	return readline;
}

my $literal  = qr/"(?:[^"\\]|\\.)*+"/;
my $nested   = qr/(\((?:[^()"]++|$literal|(?-1))*+\))/;
my $argument = qr/(?:[^(),;"]++|$literal|$nested)*+/;
my $before   = qr/ctl_fail\($argument,$argument,|_hint\((?:"%s",)?+|\bhint =/;
my %unused =
  map { $_ => 1 } slurp('src/common/hint_list.h') =~ /^HINT\((\w+)/mg;

foreach my $path (glob 'src/bin/*.[ch] src/bin/*/*.[ch]')
{
	my $source = slurp($path);

	delete @unused{ $source =~ /\bHINT_\w+/g };
	while ($source =~ /$before(?<hint>$argument)/g)
	{
		my $line = 1 + substr($source, 0, pos $source) =~ tr/\n//;
		my $hint = $+{hint};

		# The argument of a row may be any text.
		print "$path:$line: this hint belongs in src/common/hint_list.h\n"
		  if $hint =~ s/ctl_hint_with$nested//gr =~ /\.(?:\\n)?"/;
	}
}
print "src/common/hint_list.h: $_ is not used\n" foreach sort keys %unused;
