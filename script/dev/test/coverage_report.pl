# coverage_report.pl FOLDER RESULT...
# coverage_report.pl --goals SOURCES LINES BRANCHES RESULT...
#
# Merges results of coverage.sh, at the top of the tree that was measured.  A line is reached if
# it is in any result, so these may come from different builds.  What a result says about a file
# that has changed since is ignored.
#
# The first form writes folders.txt, files.txt and unreached.txt into FOLDER.  The second fails
# unless more than these percentages of the lines and branches in the folder SOURCES are reached.

use strict;
use warnings;

use Digest::SHA;
use File::Basename qw(dirname);

# Whether it was reached, by file and then by line or branch.
my (%lines, %branches);

sub read_result
{
	my ($path) = @_;
	my (%is_current, $file, $changed);

	open my $in, '<', $path or die "could not open \"$path\": $!\n";
	while (<$in>)
	{
		if (my ($checksum, $source) = /^([0-9a-f]{40})  (.*)/)
		{
			$is_current{$source} = -f $source
			  && Digest::SHA->new(1)->addfile($source)->hexdigest eq
			  $checksum;
			$changed++ unless $is_current{$source};
		}
		elsif (/^SF:(.*)/)
		{
			$file = $is_current{$1} ? $1 : undef;
		}
		elsif (defined $file && /^DA:(\d+),(\d+)/)
		{
			$lines{$file}{$1} ||= $2 > 0;
		}
		elsif (defined $file && /^BRDA:(\d+,\d+,\d+),(\d*)/)
		{
			$branches{$file}{$1} ||= ($2 || 0) > 0;
		}
	}
	warn "$path: ignored for $changed files that have changed since\n"
	  if $changed;
	return;
}

# Returns the number of the lines or branches of these files, how many of them were not reached,
# and the percentage that was.
sub count
{
	my ($items, @files) = @_;
	my @reached = map  { values %{ $items->{$_} // {} } } @files;
	my $missed  = grep { !$_ } @reached;

	return (scalar @reached,
		$missed, @reached ? 100 - 100 * $missed / @reached : 0);
}

# Returns a table with a row for each name that $group gives to a file.
sub table
{
	my ($title, $group) = @_;
	my $row = "%-48s %7d %10d %7.1f %%\n";
	my %files;

	push @{ $files{ $group->($_) } }, $_ foreach keys %lines;
	return
	  sprintf("%-48s %7s %10s %9s\n", $title, qw(lines unreached reached)),
	  map({ sprintf $row, $_, count(\%lines, @{ $files{$_} }) }
		sort keys %files),
	  sprintf($row, 'all', count(\%lines, keys %lines));
}

# Returns the lines of a file that were not reached, as grep would print them.
sub unreached
{
	my ($file) = @_;

	open my $in, '<', $file or die "could not open \"$file\": $!\n";
	my @text = ('', <$in>);
	return map { "$file:$_:$text[$_]" }
	  sort { $a <=> $b } grep { !$lines{$file}{$_} } keys %{ $lines{$file} };
}

sub write_file
{
	my ($path, @text) = @_;

	open my $out, '>', $path or die "could not create \"$path\": $!\n";
	print $out @text;
	close $out or die "could not write \"$path\": $!\n";
	return;
}

if ($ARGV[0] eq '--goals')
{
	my (undef, $sources, $line_goal, $branch_goal, @results) = @ARGV;

	read_result($_) foreach @results;
	my @files = grep { dirname($_) eq $sources } keys %lines;
	my ($line_share, $branch_share) =
	  map { (count($_, @files))[2] } \%lines, \%branches;

	printf
	  "%s: %.1f %% of the lines (goal: %d), %.1f %% of the branches (goal: %d)\n",
	  $sources, $line_share, $line_goal, $branch_share, $branch_goal;
	exit($line_share > $line_goal && $branch_share > $branch_goal ? 0 : 1);
}

my ($folder, @results) = @ARGV;

read_result($_) foreach @results;
write_file("$folder/folders.txt",   table('folder', \&dirname));
write_file("$folder/files.txt",     table('file',   sub { $_[0] }));
write_file("$folder/unreached.txt", map { unreached($_) } sort keys %lines);
