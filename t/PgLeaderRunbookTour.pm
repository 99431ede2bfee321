
=head1 NAME

PgLeaderRunbookTour - the life of a cluster, by the manual

=head1 DESCRIPTION

PgLeaderRunbookTour::run($site) takes one database through F<setup.md>, F<nodes.md> and
F<disaster.md> under a writing client.  It is the same for both layouts.  With
C<default_state_directory>, base backups contain the state of their source.

=cut

package PgLeaderRunbookTour;

use strict;
use warnings;

use PostgreSQL::Test::Utils;
use Test::More;

sub _set_up
{
	my ($site, %options) = @_;

	$site->create_database;
	$site->follow('setup.md', $_)
	  foreach 'Prepare the primary', 'If you have no standbys';
	$site->follow('setup.md', 'Enable failover', blocks => [0]);
	$site->run([ 0 .. 2 ], 'configure pg_leader.state_directory')
	  if $options{default_state_directory};
	$site->follow('setup.md', 'Enable failover', blocks => [ 1 .. 3 ]);
	$site->check_rows('setup');
	is( $site->value(
			$_,
			q{SELECT current_setting('shared_preload_libraries'),
					 current_setting('max_worker_processes')}),
		'pg_stat_statements,pg_leader|14',
		"... db$_ keeps its libraries and its workers") foreach 0 .. 2;
	is( $site->run(
			[ 0 .. 2 ],
			'postgres -D "$CONF" -C pg_leader.initial_state 2>/dev/null || echo none'
		),
		"none\nnone\nnone",
		'... and no node is declared new any more');
	return;
}

sub _maintain
{
	my ($site) = @_;
	my $primary = $site->primary;

	$site->follow(
		'nodes.md',
		'Stop and start the cluster',
		blocks => [ 0, 1 ]);
	$site->follow(
		'nodes.md', 'Stop and start the cluster',
		blocks => [2],
		first  => $primary);
	$site->check_rows('stop and start');

	$primary = $site->primary;
	$site->follow('switchover.md', $_) foreach 'Create a role', 'Switch over';
	$site->check_rows('a switchover');
	isnt($site->primary, $primary, '... has changed the primary');

	my $standby = ($site->primary + 1) % 3;
	$site->follow('nodes.md', 'Clone a standby again', host => $standby);
	$site->check_rows('a new clone');
	is($site->value($standby, 'SELECT standing FROM pg_leader_status'),
		'member', '... has kept its vote');
	return;
}

sub _resize
{
	my ($site) = @_;

	$site->follow('nodes.md', 'Add nodes', blocks => [0]);
	$site->follow(
		'nodes.md',
		'Stop and start the cluster',
		blocks => [ 0, 1 ]);
	$site->members(0 .. 4);
	$site->follow('nodes.md', 'Add nodes', blocks => [1]);
	$site->check_rows('five nodes');

	# Of the nodes that stay, only one gets the last commits.
	my $primary = $site->primary;
	my @behind  = (grep { $_ != $primary } 0 .. 2)[ 0, 1 ];
	$site->run(\@behind, 'server stop');
	$site->wait_for_rows;
	$site->members(grep { $_ != $behind[0] && $_ != $behind[1] } 0 .. 4);
	$site->follow(
		'nodes.md',
		'Stop and start the cluster',
		blocks => [ 0, 1 ]);
	$site->members(0 .. 2);
	$site->follow('nodes.md', 'Remove nodes');
	$site->check_rows('three nodes again');
	return;
}

sub _replace
{
	my ($site) = @_;

	$site->follow('nodes.md', 'Add a non-voting replica');
	$site->check_rows('a replica', 3);

	$site->replace_hosts(1);
	$site->primary;
	$site->follow('nodes.md', 'Replace a host', host => 1);
	$site->check_rows('a new host');
	$site->wait_for(
		sub {
			$site->value(1, 'SELECT standing, note FROM pg_leader_status') =~
			  /^member|it will rejoin in/;
		},
		'the new host to need nothing but time');
	return;
}

sub _recover
{
	my ($site) = @_;
	my $archive = PostgreSQL::Test::Utils::tempdir();

	# From its next start on; the copies take it along.
	$site->run([2], <<"END");
configure archive_mode on
configure archive_command 'cp %p $archive/%f.\$\$ && mv $archive/%f.\$\$ $archive/%f'
END

	# Without db1, a commit needs db2: so that has all of them.
	$site->replace_hosts(1);
	$site->wait_for_rows;
	$site->replace_hosts(0, 3);
	$site->follow('disaster.md', 'Promote a surviving node');
	$site->check_rows('one survivor', 2);
	$site->follow('disaster.md', 'A new cluster from one server');
	$site->check_rows('a new cluster');

	# The last rows are only in the archive.
	my $primary = $site->primary;
	my $saved   = PostgreSQL::Test::Utils::tempdir();
	$site->run([$primary], <<"END");
pg_basebackup -h "\$PRIMARY" -U replicator -c fast -D $saved/backup
cp -a ~/leader.secret ~/.pgpass $saved
[ "\$CONF" = "\$PGDATA" ] || cp -a "\$CONF" $saved/etc
END
	$site->wait_for_rows;
	$site->value($primary, 'ALTER TABLE written RENAME TO closed');
	my $segment =
	  $site->value($primary, 'SELECT pg_walfile_name(pg_switch_wal() - 1)');
	$site->wait_for(sub { -e "$archive/$segment" },
		"$segment to be archived");
	$site->replace_hosts((grep { $_ != $primary } 0 .. 2), $primary);
	$site->run([2], <<"END");
mv $saved/backup $saved/leader.secret $saved/.pgpass ~
ln -s $archive ~/archive
[ ! -d $saved/etc ] || cp -a $saved/etc/. "\$CONF"
END
	$site->follow('disaster.md', 'Restore a backup');
	is($site->value(2, 'ALTER TABLE closed RENAME TO written'),
		'', 'the restore reaches the end of the archive');
	$site->follow('disaster.md', 'A new cluster from one server');
	$site->check_rows('a restored cluster');
	return;
}

sub _remove
{
	my ($site) = @_;
	my $primary = $site->primary;

	# A standby that is up before the primary would wait five seconds.
	$site->run([ 0 .. 2 ], 'configure wal_retrieve_retry_interval 200ms');
	$site->follow('nodes.md', 'Remove pg_leader');
	$site->check_rows('without pg_leader');
	is( $site->value(
			$_,
			q{SELECT pg_is_in_recovery(), current_setting('shared_preload_libraries')}
		),
		($_ == $primary ? 'f' : 't') . '|pg_stat_statements',
		"... db$_ has its role and its other library") foreach 0 .. 2;
	$site->wait_for(
		sub {
			$site->value($primary,
				q{SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'}
			) eq '2';
		},
		'both standbys to stream');
	return;
}

sub run
{
	my ($site, %options) = @_;

	_set_up($site, %options);
	_maintain($site);
	_resize($site);
	_replace($site);
	_recover($site);
	_remove($site);
	is(join('', $site->left_out($_)), '', "all commands of $_ were run")
	  foreach 'switchover.md', 'nodes.md', 'disaster.md';
	return;
}

1;
