# findings_page.pl [PAGE]: prints docs/guide/monitoring.md or docs/reference/check.md, with its tables of
# findings generated from src/common/finding_list.h.  Run it at the top of the tree.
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

my $path       = $ARGV[0] // 'docs/guide/monitoring.md';
my $page       = read_file($path);
my $is_checked = $path eq 'docs/reference/check.md';
my ($of_servers, $of_checks) =
  split /^(?=.*\nFINDING\(FINDING_NOT_CHECKED,)/m,
  read_file('src/common/finding_list.h');
my (undef, %groups) = split m{^/\* (.*) \*/$}m,
  $is_checked ? $of_checks : $of_servers;

# A check makes some of the servers' findings by itself, so both pages have these.
$groups{'Roles and redundancy'} = join '',
  $of_servers =~ /^(FINDING\(\w+, "\w+", "(?!note").*\n.*\n)/mg
  if $is_checked;

sub row_of
{
	my ($definition) = @_;
	my ($code, $check, $severity, $remedy) =
	  $definition =~ /\A\w+, "(\w+)", "(\w+)", SEVERITY_(\w+),\s+"(.*)"\)$/m
	  or die "cannot read the finding $definition\n";
	my ($example, $marked) =
	  $page =~ /^\| `$code` \|(?: `\w+` \|)? \w+ \| (.*) \| (.*) \|$/m;

	$remedy = $remedy =~ s/  / /gr =~ s/\\"/"/gr;
	$remedy = $marked
	  if ($marked // '') =~ s/\[(.*?)\]\(.*?\)/$1/gr =~ tr/`//dr eq $remedy;
	return sprintf "| `%s` |%s %s | %s | %s |\n", $code,
	  $is_checked ? " `$check` |" : '', lc $severity,
	  $example // '', $remedy;
}

my $result = $page;
foreach my $title (keys %groups)
{
	my (undef, @definitions) = split /^FINDING\(/m, $groups{$title};
	my $rows = join '', map { row_of($_) } @definitions;

	$result =~ s/^### \Q$title\E\n\n(?:\|.*\n){2}\K(?:\|.*\n)*/$rows/m
	  or die "$path has no table \"$title\"\n";
}
print $result;
