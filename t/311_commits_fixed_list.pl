# Commits wait for a quorum, with a fixed list.
#
# The commit tests once more: with a fixed list, a primary releases its commits in
# another way.

use strict;
use warnings;

use FindBin;

# Its INIT block would not run for a file that is loaded later.
use PostgreSQL::Test::Cluster;

our $fixed_list = 1;
require "$FindBin::RealBin/310_commits.pl";
