#!/bin/bash
# internals_tests.sh
#
# Prints the TAP files that would notice a change of PostgreSQL's internals, as the tables of
# src/internals/README.md name them in their last column.  Continuous integration runs these files
# on PostgreSQL 18, so those in t/newest are left out.  Fails if an internal has no test, or names one
# that does not exist.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

perl -we '
	my (%files, $is_in_table);
	my $status = 0;

	while (<>)
	{
		$is_in_table = 0 unless /^\|/;
		$is_in_table = 1, next if /^\|.*\| tests? \|$/;
		next if !$is_in_table || /^\|[-| :]+$/;
		next if m!\| .(t/newest/\w+\.pl). \|$! && -f $1;

		my @numbers = (/([^|]*)\|$/)[0] =~ m!\bt/(\d{3})!g;
		my @found = map { glob "t/${_}_*.pl" } @numbers;

		$files{$_} = 1 for @found;
		next if @numbers && @found == @numbers;
		warn "$ARGV:$.: this internal has no test, or names one that does not exist\n";
		$status = 1;
	}
	die "no table of internals was found\n" unless %files;
	print "$_\n" for sort keys %files;
	exit $status;' src/internals/README.md
