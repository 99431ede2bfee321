
=head1 NAME

PgLeader::Runbook::Tour - the life of a cluster, by the manual

=head1 DESCRIPTION

PgLeader::Runbook::Tour::run($site) takes one database through F<operation.md>, F<nodes.md>
and F<troubleshooting.md> under a writing client.  It is the same for both layouts.

=cut

package PgLeader::Runbook::Tour;

use strict;
use warnings;

use PgLeader::Assert;
use PgLeader::Runbook::Care;
use PostgreSQL::Test::Utils;
use Test::More;

# Of the hosts that join, db2 is empty, and db1 is a standby that has not received the
# role which setup creates.
sub _set_up
{
	my ($site) = @_;
	my $control = $site->path(1, '$PGDATA/global/pg_control');

	$site->create_database;
	$site->create_standbys(1);
	$site->run([1], 'pg_ctl -D "$CONF" stop');
	$site->run([0],
		q{psql -c 'ALTER SYSTEM RESET synchronous_standby_names' -c 'SELECT pg_reload_conf()'}
	);
	my $inode = (stat $control)[1];
	$site->follow('variants.md', 'Create a cluster host by host');
	$site->check_rows('setup');
	is((stat $control)[1], $inode, '... a standby keeps its data');
	is( $site->value($_, 'SHOW shared_preload_libraries'),
		'pg_stat_statements,pg_leader',
		"... db$_ keeps its libraries") foreach 0 .. 2;
	_await_roles($site, 'voter voter voter');
	return;
}

# As the primary knows them, in alphabetical order.
sub _await_roles
{
	my ($site, $roles) = @_;

	$site->wait_for(
		sub {
			$site->value($site->primary,
				q{SELECT string_agg(role, ' ' ORDER BY role) FROM pg_leader_nodes}
			) eq $roles;
		},
		"the roles \"$roles\"");
	pass("... the roles are $roles");
	return;
}

sub _maintain
{
	my ($site) = @_;
	my $primary = $site->primary;

	$site->follow(
		'operation.md',
		'Stop and start the cluster',
		blocks => [ 0, 1 ]);
	$site->follow(
		'operation.md', 'Stop and start the cluster',
		blocks => [2],
		first  => $primary);
	$site->check_rows('stop and start');

	$primary = $site->settle;
	$site->follow('security.md',  'Create a role', host   => 3);
	$site->follow('operation.md', 'Switch over',   blocks => [ 0, 1 ]);
	$site->check_rows('a switchover');
	isnt($site->primary, $primary, '... has changed the primary');

	$primary = $site->settle;
	$site->follow('operation.md', 'Restart without a failover');
	$site->check_rows('a restart during a pause');
	is($site->primary, $primary, '... has kept the primary');

	my $standby = ($site->primary + 1) % 3;
	$site->follow('nodes.md', 'Clone a standby again', host => $standby);
	$site->check_rows('a new clone');
	is_now($site->value($standby, 'SELECT standing FROM pg_leader_status'),
		'member', '... has kept its vote');
	return;
}

# Runs the manual's plugin for Nagios until its exit status matches, and returns that and its output.
sub _await_plugin
{
	my ($site, $pattern, $arguments) = @_;

	return $site->wait_for(
		sub {
			my ($status, $output) = $site->finish(
				$site->start($site->primary, "~/check_pg_leader $arguments"));

			note $output;
			$status >>= 8;
			return $status =~ $pattern && "$status $output";
		},
		"the plugin to exit with $pattern");
}

# The host's reboot lasts until a report is collected, and Nagios has looked.
sub _patch
{
	my ($site)  = @_;
	my $primary = $site->settle;
	my $host    = ($primary + 1) % 3;
	my $node    = $site->node_of($host);
	my @section = ('operation.md', 'Patch the hosts in turn');

	$site->follow(
		'monitoring.md',
		'Nagios and Icinga',
		replace => { '/usr/local/bin' => '~' });
	$site->follow(@section, blocks => [0], until => qr/would take/);
	like(
		_await_plugin($site, qr/[01]/, ''),
		qr/^(?:0 .*is ready|1 .*needs attention)/s,
		'Nagios raises no alarm while all nodes run');
	like(_await_plugin($site, qr/\d/, '-h /nowhere'),
		qr/^3 UNKNOWN/, '... knows nothing without an answer');
	$site->follow(
		@section,
		blocks  => [1],
		host    => $host,
		replace => { 'sudo apt' => ':', 'sudo reboot' => ':' });
	$site->await_silence($node);
	like(
		_await_plugin($site, qr/2/, ''),
		qr/^2 CRITICAL/,
		'... and raises one when a node is down');

	$site->follow('troubleshooting.md', 'Collect the facts');
	my ($of_primary, $of_host) =
	  map { slurp_file($site->path($_, "~/report-db$_.txt")) } $primary,
	  $host;
	like(
		$of_primary,
		qr/node_down.*switchover requested.*takes_writes.*pg_leader\.node_id/s,
		'a report has the findings, the history, the status and the settings'
	);
	like(
		$of_host,
		qr/node_down.*database system is shut down/s,
		'... and the log of a server that is down');

	$site->run([$host], 'server start');
	$site->check_rows('a patched host');
	$site->settle;
	return;
}

sub _resize
{
	my ($site) = @_;

	$site->primary;
	$site->follow('nodes.md', 'Add a node', host => 3);
	$site->check_rows('a fourth node', 3);
	_await_roles($site, 'voter voter voter voter');

	$site->follow('nodes.md', 'Replicas');
	_await_roles($site, 'replica voter voter voter');

	$site->follow('nodes.md', 'Move a node');
	$site->run([3], <<'END');
pg_ctl -D "$CONF" stop
ip address del 10.9.0.13/24 dev eth0
ip address add 10.9.0.15/24 dev eth0
pg_ctl -D "$CONF" -l /dev/null start
END
	$site->check_rows('a new address', 3);

	$site->follow('nodes.md', 'Remove a node');
	_await_roles($site, 'voter voter voter');
	$site->replace_hosts(3);

	# The client would wait for a silent address.
	$site->run([3], 'ip address add 10.9.0.13/24 dev eth0');
	return;
}

sub _replace
{
	my ($site) = @_;
	my $host   = ($site->primary + 1) % 3;
	my $node   = $site->node_of($host);

	$site->replace_hosts($host);
	$site->await_silence($node);
	$site->follow(
		'nodes.md', 'Replace a host',
		blocks => [0],
		host   => $site->primary,
		until  => qr/db$host .* down/);
	$site->follow(
		'nodes.md', 'Replace a host',
		blocks  => [1],
		host    => $host,
		replace => { db2 => "db$host" });
	$site->check_rows('a new host');
	_await_roles($site, 'voter voter voter');
	return;
}

# Each node directory is replaced by a copy of its files.
sub _move
{
	my ($site) = @_;

	$site->run([ 0 .. 2 ], 'server stop');
	$site->run([ 0 .. 2 ], <<'END');
mv "$PGDATA.pg_leader" "$PGDATA.former"
cp -a "$PGDATA.former" "$PGDATA.pg_leader"
rm -r "$PGDATA.former"
server start
END
	$site->follow('troubleshooting.md', 'All nodes were restored or moved');
	$site->check_rows('all nodes were moved');
	_await_roles($site, 'voter voter voter');
	return;
}

sub _recover
{
	my ($site) = @_;
	my $archive = '/mnt/archive';

	# From its next start on; the clones take it along.
	$site->run([2], <<"END");
configure archive_mode on
configure archive_command 'cp %p $archive/%f.\$\$ && mv $archive/%f.\$\$ $archive/%f'
END

	# Without db1, a commit needs db2: so that has all of them.
	$site->replace_hosts(1);
	$site->wait_for_rows;
	$site->replace_hosts(0);
	$site->run([2], 'server restart');
	$site->follow('troubleshooting.md', 'A new cluster from one server');
	$site->check_rows('one survivor', 2);

	# The client tries the witness first.
	$site->follow('nodes.md', 'Add a node',                host => 1);
	$site->follow('nodes.md', 'Two servers and a witness', host => 0);
	_await_roles($site, 'voter voter witness');
	$site->follow('nodes.md', 'Always keep two copies');
	$site->run([0], 'ready');
	$site->check_rows('two servers and a witness', 1, 2);
	$site->members(1, 2);
	return;
}

sub _restore
{
	my ($site, @rows) = @_;

	$site->replace_hosts(0 .. 2);
	$site->follow('variants.md', 'Restore a backup');
	$site->follow(
		'variants.md',
		'Recover one server',
		replace => { recovery_target_time => '#' });
	is(join(' ', $site->missing(0, @rows)),
		'', 'the restore reaches the end of the archive');
	eventually
	{
		is($site->value(0, 'SELECT takes_writes FROM pg_leader_status'),
			't', '... and a new cluster accepts writes');
	};
	return;
}

sub _remove
{
	my ($site) = @_;
	my $primary = $site->primary;

	$site->follow('nodes.md', 'Remove pg_leader');
	$site->check_rows('without pg_leader');
	is( $site->value(
			$_,
			q{SELECT pg_is_in_recovery(), current_setting('shared_preload_libraries')}
		),
		($_ == $primary ? 'f' : 't') . '|pg_stat_statements',
		"... db$_ has its role and its other library") foreach 1, 2;
	$site->wait_for(
		sub {
			$site->value($primary,
				q{SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'}
			) eq '1';
		},
		'the standby to stream');
	return;
}

sub run
{
	my ($site) = @_;

	$site->create_archive;
	_set_up($site);
	_maintain($site);
	_patch($site);
	_resize($site);
	_replace($site);
	_move($site);
	_recover($site);
	$site->primary;
	$site->follow('variants.md', 'Take a base backup');
	my @rows = $site->archive_rows;
	_remove($site);
	_restore($site, @rows);

	# 404_discard_commits.pl, 807_moved_data.pl, 820_database_alerts.pl, 830_regions.pl,
	# 832_standby_recipes.pl, 834_moving_in.pl, 835_second_site.pl and PgLeader::Runbook::Care follow these.
	my %recipes = (
		'troubleshooting.md' =>
		  [ 'Find the cause', 'A node has commits that the primary lacks' ],
		'operation.md' => [
			@PgLeader::Runbook::Care::configuration,
			'A preferred primary',
			'A scheduled switchover',
			'Move the data directory',
			'Move the WAL'
		],
		'nodes.md' => [ 'Tags', 'Add a second region', 'A second site' ]);
	is(join('', $site->left_out($_, @{ $recipes{$_} })),
		'', "all commands of $_ were run")
	  foreach sort keys %recipes;
	return;
}

1;
