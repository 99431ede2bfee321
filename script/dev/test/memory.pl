# memory.pl TOOL REPORTS: what check_memory.sh runs, in a temporary installation whose
# servers are watched by that tool, which writes into the folder REPORTS.
#
# A client writes while the primary dies; its successor takes over; the former primary
# comes back, and has to be rewound; then the new one is stopped, and the third leads.

use strict;
use warnings;

use PgLeaderBench qw(report);
use PgLeader::Cluster;
use PgLeader::Limits;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

my ($tool, $reports) = @ARGV;

# A watched server is slow, and has to be given time.  Its sessions start so late that a primary
# would give way, and so would each of its successors.
my $database = PgLeader::Cluster->new(
	nodes    => 3,
	settings => {
		heartbeat_interval   => '1s',
		election_timeout_min => '10s',
		election_timeout_max => '15s',
		stall_timeout        => '10min'
	});

# AddressSanitizer and memcheck are libraries, or parts, of the process.
sub is_watched
{
	my ($pid) = @_;
	return slurp_file("/proc/$pid/maps") =~
	  ($tool eq 'asan' ? qr/libasan/ : qr/memcheck/);
}

# Calls, from the innermost, among which the extension has to be: its hooks call all of
# PostgreSQL, about which memcheck complains.
use constant NEAR => 8;

sub is_near
{
	my @calls = grep { /^(?:==\d+==)? +(?:at|by|#\d+) / } split /\n/, $_[0];

	splice @calls, NEAR if @calls > NEAR;
	return
	  grep { m{pg_leader\.so|\bsrc/(?:failover/)?(?:\w+/)?\w+\.c:} } @calls;
}

# Returns the errors that count, without those that differ only in addresses and process ids.
sub errors
{
	my %errors;

	foreach my $file (glob "$reports/process*")
	{
		my $text = slurp_file($file);

		# memcheck has a paragraph for each error, AddressSanitizer a file.
		my @found =
		  $tool eq 'valgrind'
		  ? grep { is_near($_) } split(/^==\d+== *\n/m, $text)
		  : grep { /ERROR: / } $text;
		foreach my $error (@found)
		{
			my $kind = $error =~ s/^==\d+==|0x[0-9a-fA-F]+//gmr;
			$errors{$kind} //= "$file:\n$error";
		}
	}
	return values %errors;
}

my ($rows, $watched) = (0, 0);

# A failover and a rewind.
sub exercise
{
	my $primary = $database->start_database;

	# A rejoin would give each login five seconds.  With a password, the nodes' trial logins take
	# longer than that too, and their repetitions keep the machine busy.
	foreach my $id ($database->ids)
	{
		my $conninfo =
			$database->value($id, 'SHOW primary_conninfo')
		  . ' sslmode=disable channel_binding=disable'
		  . " connect_timeout=$PgLeader::Limits::answer_seconds";
		$database->node($id)
		  ->append_conf('postgresql.conf',
			"primary_conninfo = '" . $conninfo =~ s/'/''/gr . "'");
		$database->prepend_hba($id,
			map { "host $_ all 127.0.0.1/32 trust" } qw(all replication));
	}
	$database->wait_for_standbys($primary);

	# let_diverge() has the first thousand rows.
	my $writer =
	  PgLeader::Writer->start($database, $database->patient_connection,
		1_000_000);
	my $former = $primary;
	$primary = $database->let_diverge($former);
	$writer->wait_for_rows(10);
	my $from = $database->log_size($former);
	$database->start($former);
	$database->wait_for_log($former, qr/Rewinding its data took/, $from);

	# Its note need not be empty, since a server this slow has much to report.
	$database->wait_for_sql($former,
		"SELECT server_state = 'streaming' FROM pg_leader_status");
	$database->wait_for_leader;
	$database->stop('fast', $primary);
	$database->wait_for_primary(not => $primary);
	$writer->wait_for_rows(10);
	$rows = $writer->check('all the time');

	foreach my $id ($database->running)
	{
		my $status = $database->status($id);
		$watched += grep { is_watched($status->{"${_}_pid"}) }
		  qw(launcher receiver ticker sender);
	}
	$database->stop_all;
	return 1;
}

# What an error has ended cannot go on, and the error says more.
ok(eval { exercise() }, "$tool: the servers have done all of it") or diag $@;
my @errors = errors();
diag $_ foreach @errors;
is(scalar @errors, 0, "$tool: no error of pg_leader");
is($watched,       8, '... whose workers were watched');
report "$tool: $rows rows, a failover and a rewind";
done_testing();
