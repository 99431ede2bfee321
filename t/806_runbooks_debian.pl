# The manual's procedures for setting up and operating a cluster, with Debian's layout.
#
# If this broke, a DBA who follows the runbooks with Debian's layout would lose
# commits, or be left without a primary.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Hosts;
use PgLeader::Runbook;
use PgLeader::Runbook::Tour;
use Test::More;

plan skip_all => 'postgresql-common is not installed'
  unless -x '/usr/bin/pg_createcluster';

PgLeader::Runbook::Tour::run(PgLeader::Runbook->new('Debian'));

done_testing();
