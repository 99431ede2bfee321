# The commit tests once more: with a fixed list, a primary releases its commits in
# another way.

use strict;
use warnings;

use FindBin;

our $fixed_list = 1;
require "$FindBin::RealBin/310_commits.pl";
