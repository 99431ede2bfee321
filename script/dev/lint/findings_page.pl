# findings_page.pl: prints docs/monitoring.md, with its tables of findings generated from
# src/common/finding_list.h.  Run it at the top of the tree.
#
# A row keeps its example from the page, and also the links and code spans of a remedy whose
# words have not changed.

use strict;
use warnings;

sub read_file
{
	my ($path) = @_;

	open my $file, '<', $path or die "could not open $path: $!\n";
	local $/ = undef;
	return readline $file;
}

my $page = read_file('docs/monitoring.md');
my (undef, %groups) = split m{^/\* (.*) \*/$}m,
  read_file('src/common/finding_list.h');

sub row_of
{
	my ($definition) = @_;
	my ($code, $severity, $remedy) =
	  $definition =~ /\A\w+, "(\w+)", SEVERITY_(\w+),\s+"(.*)"\)$/m
	  or die "cannot read the finding $definition\n";
	my ($example, $marked) =
	  $page =~ /^\| `$code` \| \w+ \| (.*) \| (.*) \|$/m;

	$remedy = $remedy =~ s/  / /gr =~ s/\\"/"/gr;
	$remedy = $marked
	  if ($marked // '') =~ s/\[(.*?)\]\(.*?\)/$1/gr =~ tr/`//dr eq $remedy;
	return sprintf "| `%s` | %s | %s | %s |\n", $code, lc $severity,
	  $example // '', $remedy;
}

my $result = $page;
foreach my $title (keys %groups)
{
	my (undef, @definitions) = split /^FINDING\(/m, $groups{$title};
	my $rows = join '', map { row_of($_) } @definitions;

	$result =~ s/^### \Q$title\E\n\n(?:\|.*\n){2}\K(?:\|.*\n)*/$rows/m
	  or die "docs/monitoring.md has no table \"$title\"\n";
}
print $result;
