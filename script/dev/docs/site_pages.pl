# site_pages.pl PAGE...: rewrites copies of the manual's pages, in place, for MkDocs.
#
# The pages are written to be read in a repository.  This adds what only the site can show.

use strict;
use warnings;

local ($/, $^I) = (undef, '');
while (<>)
{
	# A quotation that begins with "[!WARNING]" becomes an admonition.
	s{^> \[!WARNING\]\n((?:>.*\n)+)}{"!!! warning\n\n" . $1 =~ s/^> ?/    /mgr}mge;
	die
	  "$ARGV: a warning has to be a paragraph of its own, and not indented\n"
	  if /^\s*> \[!/m;

	# A block of text is not to be typed.  The class lets site.css show that.
	s/^( *```)(?:text|layers.*)$/$1\{.text .output\}/mg;

	# The code of a finding links to its own anchor.
	s/(<a id="(\w+)"><\/a>)\*\*`\2`\*\*/$1**[`$2`](#$2)**/g;
	print;
}
