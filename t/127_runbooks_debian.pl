# If this broke, a DBA who follows the runbooks with Debian's layout would lose
# commits, or be left without a primary.

use strict;
use warnings;

use FindBin;
use lib $FindBin::RealBin;
use PgLeaderHosts;
use PgLeaderRunbook;
use PgLeaderRunbookTour;
use Test::More;

plan skip_all => 'postgresql-common is not installed'
  unless -x '/usr/bin/pg_createcluster';

PgLeaderRunbookTour::run(PgLeaderRunbook->new('Debian'));

done_testing();
