# The manual's procedures for point-in-time recovery and Barman, with a plain data directory.
#
# If this broke, a DBA with a plain data directory could not recover to a point in time, or
# from Barman's backups, by the manual.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Hosts;
use PgLeader::Runbook::Recovery;
use Test::More;

PgLeader::Runbook::Recovery::run('plain');

done_testing();
