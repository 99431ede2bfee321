# The manual's procedures for point-in-time recovery and Barman, with Debian's layout.
#
# If this broke, a DBA with Debian's layout could not recover to a point in time, or
# from Barman's backups, by the manual.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Hosts;
use PgLeader::Runbook::Recovery;
use Test::More;

plan skip_all => 'postgresql-common is not installed'
  unless -x '/usr/bin/pg_createcluster';

PgLeader::Runbook::Recovery::run('Debian');

done_testing();
