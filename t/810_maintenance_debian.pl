# The manual's procedures for settings, upgrades and restores, with Debian's layout.
#
# If this broke, a DBA who changes settings, upgrades or restores by the manual, with
# Debian's layout, would lose commits or be left without a primary.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Hosts;
use PgLeader::Runbook::Care;
use Test::More;

plan skip_all => 'postgresql-common is not installed'
  unless -x '/usr/bin/pg_createcluster';

PgLeader::Runbook::Care::run('Debian');

done_testing();
