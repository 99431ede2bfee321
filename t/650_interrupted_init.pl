# "pg_leaderctl setup" of a first node, and "leave" on a primary, are interrupted at each of their steps.
#
# If this broke, a "setup" or a "leave" that fails or is killed would leave a primary
# down or read-only, with no command to bring it back.

use strict;
use warnings;

use PgLeader::Ctl;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my $server = server('first');
my @create = (options_of($server), to_create());

sub sql { return $server->safe_psql('postgres', shift) }

sub is_primary_of_cluster
{
	return sql(
		q{SELECT takes_writes AND has_function_privilege('pgleader', 'pg_leader_get_layout()', 'EXECUTE')
		AND current_setting('max_worker_processes') = '15' FROM pg_leader_status}
	) eq 't';
}

sub make_primary
{
	plain_server($server);
	$server->append_conf('postgresql.auto.conf',
		"shared_preload_libraries = 'pg_stat_statements'");
	system_or_bail(qw(pg_ctl start -s -o --work_mem=7MB -D),
		$server->data_dir, '-l', $server->logfile);
	sql('CREATE TABLE kept AS SELECT 1 AS id; CREATE UNLOGGED TABLE scratch AS TABLE kept'
	);
	return;
}

check_interruptions(
	'setup of a running server',
	$server,
	\@create,
	prepare   => \&make_primary,
	no_return => qr/unlink founding/,
	observe   => sub {
		sql('UPDATE kept SET id = 1 RETURNING id; TABLE scratch; SHOW work_mem; SELECT extname FROM pg_extension'
		);
	},
	is_done => sub {
		is_primary_of_cluster()
		  && sql('TABLE kept; TABLE scratch; SHOW work_mem') eq "1\n1\n7MB";
	});

# Another client creates the cluster just before the command does, which therefore fails.  The startup process
# stands still until the shutdown, so the data is accepted, but not promoted.
{
	my ($data, $script) =
	  ($server->data_dir, PostgreSQL::Test::Utils::tempdir() . '/overtake');
	my ($connection, $address) =
	  ($server->connstr('postgres'), '127.0.0.1:' . $server->port);

	make_primary();
	append_to_file($script, <<"END");
startup=\$(psql -XAtc "SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'" "$connection")
kill -STOP \$startup
psql -Xc "SELECT pg_leader_init('$address')" "$connection"
timeout 60 sh -c 'until [ -e $data/pg_leader.timeline ]; do sleep 0.1; done' && echo 'the data is accepted'
(timeout 60 sh -c 'until grep -q stopping $data/postmaster.pid; do sleep 0.1; done'
  kill -CONT \$startup) >/dev/null 2>&1 &
END
	like(
		(ctl_interrupted("run sh $script", 'SQL pg_leader_init(', @create))
		[2],
		qr/the data is accepted.*were undone/s,
		'setup is undone just before the promotion');
	undef $server->{_pid};
	is(sql('TABLE scratch'), 1, '... which keeps unlogged rows');
	is_deeply([ glob "$data/{,base/*/}pgsql_tmp.*" ],
		[], '... and leaves no links');
}

check_interruptions(
	'setup without data', $server, \@create,
	prepare   => sub { wipe($server) },
	no_return => qr/rename complete/,
	observe   => sub { join ' ', glob $server->data_dir . '*' },
	is_done   => \&is_primary_of_cluster);

# The second node never runs, but "leave" has to take its role away.
my $other = server('other');
check_interruptions(
	'leave of the primary',
	$server,
	[ qw(leave --yes -D), $server->data_dir ],
	prepare => sub {
		make_primary();
		set_up_ok($server, to_create());
		sql(    "SELECT pg_leader_add_node('127.0.0.1:"
			  . $other->port
			  . "'); UPDATE kept SET id = 2");
	},
	no_return => qr/unlink (?!standby.signal)/,
	observe   => sub {
		sql('UPDATE kept SET id = id RETURNING id; SELECT wanted_role FROM pg_leader_nodes'
		);
	},
	is_done => sub {
		sql('UPDATE kept SET id = id RETURNING id; SHOW shared_preload_libraries'
		  ) eq "2\npg_stat_statements"
		  && !-e $server->data_dir . '.pg_leader/state'
		  && !-e $server->data_dir . '/pg_leader.conf';
	});

done_testing();
