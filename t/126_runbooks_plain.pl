# If this broke, a DBA who follows the runbooks with a plain data directory would
# lose commits, or be left without a primary.

use strict;
use warnings;

use FindBin;
use lib $FindBin::RealBin;
use PgLeaderHosts;
use PgLeaderRunbook;
use PgLeaderRunbookTour;
use Test::More;

PgLeaderRunbookTour::run(PgLeaderRunbook->new('plain'));

done_testing();
