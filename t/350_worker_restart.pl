# The restart of a primary's workers by the launcher.
#
# The launcher ends its workers by the signal of a shutdown, for example when the
# host gets its address late.  If this broke, a primary's workers would wait for that
# shutdown, and it would lead without a lease, so that no server accepts writes.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use Test::More;

my $database = PgLeader::Cluster->new;
my $primary  = $database->start_database;
my $before   = $database->wait_for_state($primary, 'primary', 'streaming');

kill 'TERM', $before->{launcher_pid};
$database->wait_for(
	sub {
		my $status = $database->try_status($primary) // return 0;
		return $status->{ticker_pid}
		  && $status->{ticker_pid} != $before->{ticker_pid};
	},
	'a new ticker');
ok(defined $database->wait_for_primary,
	"writes resume after a restart of the primary's workers");

done_testing();
