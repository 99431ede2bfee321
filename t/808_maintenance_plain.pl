# The manual's procedures for settings, upgrades and restores, with a plain data directory.
#
# If this broke, a DBA who changes settings, upgrades or restores by the manual, with a
# plain data directory, would lose commits or be left without a primary.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Hosts;
use PgLeader::Runbook::Care;
use Test::More;

PgLeader::Runbook::Care::run('plain');

done_testing();
