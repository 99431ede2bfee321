# check_links.pl SITE: fails if a link within the built site leads nowhere.
#
# MkDocs checks neither anchors nor what its theme refers to.

use strict;
use warnings;

use Cwd        qw(abs_path);
use File::Find qw(find);

my (%pages, @broken);

sub read_page
{
	return if !/\.html$/ || $_ eq '404.html';
	open my $file, '<', $_ or die "could not open $File::Find::name: $!\n";
	$pages{$File::Find::name} = join '', readline $file;
	return;
}

find(\&read_page, abs_path($ARGV[0]));
die "$ARGV[0] has no pages\n" unless %pages;
foreach my $page (sort keys %pages)
{
	foreach my $link ($pages{$page} =~ /<\w[^<>]*\s(?:href|src)="([^":]+)"/g)
	{
		my ($path, $anchor) = split /#/, $link, 2;
		my $target =
		  $path eq '' ? $page : abs_path($page =~ s{[^/]+$}{$path}r) // '';

		push @broken, "$page: broken link to $link\n"
		  if !-e $target
		  || ($anchor && index($pages{$target} // '', qq{id="$anchor"}) < 0);
	}
}
die @broken if @broken;
