#!/bin/bash
# site.sh: builds the manual as a web site in build/site, and its man page in build/docs.
# Fails if a link is broken, or if the table of contents lacks a page.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../environment.sh"

# The pages keep their places in the tree, so that their links hold.
rm -rf build/docs
mkdir -p build/docs/source
tar -c --exclude=script/dev ./*.md LICENSE docs config script src/{,failover/,internals/}README.md t/README.md |
	tar -x -C build/docs/source
cp "$here/site.css" build/docs/source
find build/docs/source -name '*.md' -exec perl "$here/site_pages.pl" {} +

# The header and the footer of each page show the version.  The contents in the overview are the navigation.
version=$(sed -n "s/^default_version = '\(.*\)'/\1/p" pg_leader.control)
{
	echo "site_name: pg_leader $version"
	echo "copyright: This is the manual of pg_leader $version."
	cat "$here/mkdocs.yml"
	perl -ne 'next unless /^## Contents/ .. /^## Glossary/;
		print "  - $1:\n" if /^\* \*\*(.*?)\*\*/;
		while (/\[(.*?)\]\((.*?)\)/g) {
			my ($title, $page) = ($1, "docs/guide/$2");
			1 while $page =~ s{\w+/\.\./}{};
			print "    - $title: $page\n";
		}' docs/guide/overview.md
} >build/docs/mkdocs.yml
for page in docs/*/*.md; do
	grep -qF ": $page" build/docs/mkdocs.yml || { echo "docs/guide/overview.md does not list $page" >&2; exit 1; }
done

mkdocs build --strict -f build/docs/mkdocs.yml >build/docs/mkdocs.log 2>&1 || { cat build/docs/mkdocs.log >&2; exit 1; }
perl "$here/check_links.pl" build/site
"$here/man_page.sh" >build/docs/pg_leaderctl.1
echo "The site is in build/site.  Its search needs a web server, such as:" \
	"python3 -m http.server -b 127.0.0.1 -d build/site"
