# The HTTP endpoint of a replicated database.

use strict;
use warnings;

use FindBin;
use lib $FindBin::RealBin;
use PgLeaderDatabase;
use PgLeaderHttp;
use Test::More;

my $database  = PgLeaderDatabase->new(steady => 1);
my $http      = PgLeaderHttp->new($database);
my $primary   = $database->start_database;
my ($standby) = grep { $_ != $primary } $database->ids;

$http->wait_for_code($standby, '/replica', 200);
is($http->code($primary, '/primary'), 200, 'the primary');
is($http->code($standby, '/primary'), 503, 'a standby is none');
is($http->code($primary, '/replica'), 503, 'and the primary no replica');
is($http->code($primary, '/metrics'), 200, 'metrics');

done_testing();
