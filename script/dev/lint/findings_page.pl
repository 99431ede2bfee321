# findings_page.pl PAGE: prints PAGE, which is docs/reference/findings.md, with its lists
# generated from src/common/finding_list.h.  Run it at the top of the tree.
#
# Each code is an anchor.  An entry keeps its description from the page.  The remedies are left out, as
# the programs print them.

use strict;
use warnings;

sub read_file
{
	my ($path) = @_;

	open my $file, '<', $path or die "could not open $path: $!\n";
	local $/ = undef;
	return readline $file;
}

my $path = $ARGV[0] // die "usage: findings_page.pl PAGE\n";
my $page = read_file($path);
my (undef, %groups) = split m{^/\* (.*) \*/$}m,
  read_file('src/common/finding_list.h');

sub entry_of
{
	my ($definition) = @_;
	my ($code, $check, $severity) =
	  $definition =~ /\A\w+, "(\w+)", "(\w+)", SEVERITY_(\w+),/
	  or die "cannot read the finding $definition\n";
	my ($description) =
	  $page =~ /^\* (?:<a id="\w+"><\/a>)?\*\*`$code`\*\* \(.*?\)\.(.*)$/m;

	return sprintf qq{* <a id="%s"></a>**`%s`** (%s%s).%s\n},
	  $code, $code, lc $severity, $check eq 'note' ? '' : ", check `$check`",
	  $description // '';
}

my $result = $page;
foreach my $title (keys %groups)
{
	my (undef, @definitions) = split /^FINDING\(/m, $groups{$title};
	my $entries = join '', map { entry_of($_) } @definitions;

	$result =~ s/^### \Q$title\E\n\n\K(?:[* ] .*\n)*/$entries/m
	  or die "$path has no heading \"$title\"\n";
}
print $result;
