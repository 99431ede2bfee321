# The manual's procedures for setting up and operating a cluster, with a plain data directory.
#
# If this broke, a DBA who follows the runbooks with a plain data directory would
# lose commits, or be left without a primary.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Hosts;
use PgLeader::Runbook;
use PgLeader::Runbook::Tour;
use Test::More;

PgLeader::Runbook::Tour::run(PgLeader::Runbook->new('plain'));

done_testing();
