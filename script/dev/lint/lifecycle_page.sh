#!/bin/bash
# lifecycle_page.sh: prints docs/internals/lifecycle.md, with the part between its two
# markers generated from src/shared/lifecycle_rules.c.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

mkdir -p build
gcc -std=gnu23 -Wall -Wextra -Werror -Isrc -o build/lifecycle_page \
	src/test/server/lifecycle_page.c src/shared/lifecycle_rules.c
sed '/^<!-- generated /q' docs/internals/lifecycle.md
echo
build/lifecycle_page
echo
sed -n '/^<!-- end /,$p' docs/internals/lifecycle.md
