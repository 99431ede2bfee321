#!/bin/bash
# man_page.sh: prints the man page of pg_leaderctl, made from its reference page.
set -euo pipefail
cd "$(dirname "$0")/../../.."

version=$(sed -n "s/^default_version = '\(.*\)'/\1/p" pg_leader.control)
{
	printf '# PG_LEADERCTL 1 "" "pg_leader %s" "pg_leader"\n\n' "$version"
	printf '## NAME\n\npg_leaderctl - set up, show and operate a pg_leader cluster\n\n'

	# A link to another page becomes that page's path in the manual.
	perl -0777 -pe 's/\A.*?^(?=## )//ms;
		s/^> (?:\[!WARNING\]\n)?//mg;
		s/^(## .*)/\U$1/mg;
		s{\[([^\[\]]+)\]\((\w+\.md)[^)]*\)}{$1 (reference/$2)}g;
		s{\[([^\[\]]+)\]\(\.\./(\w+/\w+\.md)[^)]*\)}{$1 ($2)}g;
		s{\[([^\[\]]+)\]\([^)]*\)}{$1}g' docs/reference/pg_leaderctl.md
	printf '\n## THE MANUAL\n\nThe other pages are in /usr/share/doc/postgresql-VERSION-pg-leader/docs.\n'
} | go-md2man
