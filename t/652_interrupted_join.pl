# "pg_leaderctl setup" of a further node, "reinit", and "leave" on a standby, are interrupted at each of their steps.
#
# If this broke, a "setup", "reinit" or "leave" that fails or is killed would leave a
# standby down, or its data half replaced, with no command to bring it back.

use strict;
use warnings;

use PgLeader::Ctl;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my ($primary, $server) = map { server($_) } qw(primary second);
my $rows = 0;

sub sql { return $primary->safe_psql('postgres', shift) }

sub members
{
	return sql('SELECT node_id, address, wanted_role FROM pg_leader_nodes');
}

# Each round commits a row, and the server has to have them all.
sub has_all_rows
{
	sql('INSERT INTO kept VALUES (' . ++$rows . ')');
	wait_until($server, "SELECT count(*) = $rows FROM kept");
	return 1;
}

set_up_ok(plain_server($primary), to_create());
sql('CREATE TABLE kept (id int)');
my @join = (options_of($server), to_join(join_file($primary)));
my $data = $server->data_dir;

sub forget_server
{
	wipe($server);
	sql('SELECT pg_leader_remove_node(node_id) FROM pg_leader_nodes WHERE NOT is_self'
	);
	return;
}

sub is_node
{
	return $server->safe_psql('postgres',
		'SELECT leader_id = 0 AND node_count = 2 FROM pg_leader_status') eq
	  't';
}

sub make_standby
{
	forget_server();
	system_or_bail(qw(pg_basebackup -N -c fast -R -d),
		$primary->connstr, '-D', $data);
	system_or_bail('sed', '-i', '/pg_leader.conf/d', "$data/postgresql.conf");
	unlink "$data/pg_leader.conf";
	$server->append_conf('postgresql.conf',
		"max_worker_processes = 15\nport = " . $server->port);
	$server->start;
	undef $server->{_pid};
	return;
}

check_interruptions(
	'join of a witness', $server, [ @join, '--role=witness' ],
	prepare   => \&forget_server,
	no_return => qr/rename complete/,
	observe   => \&members,
	is_done   => \&is_node);

check_interruptions(
	'join of a standby', $server, \@join,
	prepare   => \&make_standby,
	no_return => qr/unlink joining/,
	observe   => sub { has_all_rows() && members() },
	is_done   => sub { is_node()      && has_all_rows() });

check_interruptions(
	'leave of a standby',
	$server,
	[ qw(leave --yes -D), $data ],
	prepare => sub {
		forget_server();
		set_up_ok($server, to_join(join_file($primary)));
	},
	no_return => qr/unlink/,
	observe   => sub { has_all_rows() && members() },
	is_done   => sub {
		has_all_rows()
		  && !-e "$data.pg_leader/state"
		  && $server->safe_psql('postgres', 'SHOW shared_preload_libraries')
		  eq '';
	});

sub has_own_files
{
	return readlink("$data/pg_wal") eq "$data-wal"
	  && slurp_file("$data/server.key") eq 'own';
}

check_interruptions(
	'join with a clone',
	$server,
	\@join,
	prepare => sub {
		forget_server();
		plain_server($server);
		rename "$data/pg_wal", "$data-wal"
		  and symlink "$data-wal", "$data/pg_wal"
		  or die "could not move pg_wal: $!";
		append_to_file("$data/server.key", 'own');
		$server->start;
		undef $server->{_pid};
	},
	no_return => qr/rename complete/,
	observe => sub { has_own_files() && members() . join ' ', glob "$data*" },
	is_done => sub { is_node() && has_all_rows() && has_own_files() });

# From here on it is a member, which has to keep its state.
link "$data.pg_leader/state/state", "$data-state"
  or die "could not link the state file: $!";
foreach my $arguments ([ 'reinit', '-D', $data ], [ @join, '--replace-data' ])
{
	check_interruptions(
		$arguments->[0] eq 'reinit' ? 'reinit' : 'setup --replace-data',
		$server,
		$arguments,
		prepare => sub {
			append_to_file("$data/base/1/99999", '');
			system_or_bail('rm', '-rf', glob "$data*.old.*");
		},
		no_return => qr/rename complete/,
		observe   =>
		  sub { has_all_rows() && -e "$data/base/1/99999" && members() },
		is_done => sub {
				 has_all_rows()
			  && has_own_files()
			  && !-e "$data/base/1/99999"
			  && (stat "$data-state")[3] == 2;
		});
}

done_testing();
