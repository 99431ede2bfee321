
=head1 NAME

PgLeader::Runbook::Recovery - point-in-time recovery and Barman, in a cluster with TLS

=head1 DESCRIPTION

PgLeader::Runbook::Recovery::run($layout) makes a cluster with TLS, restores a backup of
Barman's, and takes the cluster back to a point in time.  With Debian's layout, the cluster is
the manual's example for production.  With the plain one, the other nodes take TLS from the first.

=cut

package PgLeader::Runbook::Recovery;

use strict;
use warnings;

use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

sub _change_primary
{
	my ($site) = @_;

	$site->settle;
	$site->follow('operation.md', 'Switch over', blocks => [1]);
	$site->settle;
	return;
}

# Like cron, this starts the stream whenever it has ended.
sub _await_barman
{
	my ($site) = @_;

	$site->wait_for(
		sub {
			$site->run([3], 'barman cron');
			return $site->value($site->primary,
				q{SELECT state FROM pg_stat_replication WHERE usename = 'barman'}
			) eq 'streaming';
		},
		'Barman to stream');
	return;
}

sub _barman
{
	my ($site)  = @_;
	my $home    = $site->{home};
	my @section = (
		'variants.md', 'Barman',
		host    => 3,
		replace => { '/etc/barman.d' => $home, '/var/lib/barman' => $home });

	append_to_file($site->path(3, '~/.barman.conf'), <<"END");
[barman]
barman_user = postgres
barman_home = $home
configuration_files_directory = $home
log_file = $home/barman.log
END
	$site->primary;
	$site->follow(@section, blocks => [ 0, 1 ]);
	_await_barman($site);
	$site->follow(@section, blocks => [2]);
	_change_primary($site);
	my @rows = $site->wait_for_rows;
	_await_barman($site);
	my $segment = $site->value($site->primary,
		'SELECT pg_walfile_name(pg_switch_wal() - 1)');
	$site->wait_for(
		sub {
			$site->run([3], 'barman cron');
			return () = glob $site->path(3, "~/main/wals/*/$segment");
		},
		"Barman to have $segment");
	$site->follow(@section, blocks => [3]);
	$site->run([3], 'scp -rp db0:ssl ~');
	$site->follow(
		'variants.md', 'Restoring a copy',
		host    => 3,
		replace =>
		  { '/mnt/archive/base/first' => 'restored', restore_command => '#' }
	);
	$site->wait_for_value(3, 'SELECT pg_is_in_recovery()', 'f');
	is(join(' ', $site->missing(3, @rows)),
		'', 'Barman restores the rows of both primaries');
	return;
}

sub _recover
{
	my ($site) = @_;

	$site->value($site->primary, 'CREATE TABLE orders AS SELECT 42');
	my @rows = $site->wait_for_rows;
	my $time = $site->value($site->primary, 'SELECT now()');
	is($site->value($site->primary, 'DROP TABLE orders'),
		'', 'a table is dropped');
	_change_primary($site);

	my ($segment) =
	  $site->follow('variants.md', 'Stop the cluster', blocks => [0]) =~
	  /([0-9A-F]{24})/;
	$site->wait_for(sub { -e "/mnt/archive/$segment" },
		"$segment to be archived");
	$site->follow('variants.md', 'Stop the cluster', blocks => [1]);
	my $output = $site->follow(
		'variants.md',
		'Recover one server',
		replace => { '2026-12-27 12:00:00+00' => $time });
	$site->primary;
	$output .= $site->follow('variants.md', 'Add the other hosts');
	unlike($output, qr/warning/, 'the recovery warns of nothing');
	_change_primary($site);

	foreach my $id (0 .. 2)
	{
		is($site->value($id, 'TABLE orders'),
			'42', "db$id has the table again");
		is(join(' ', $site->missing($id, @rows)),
			'', '... and all earlier rows');
		like($site->value($id, 'SHOW primary_conninfo'),
			qr/verify-full/, '... and verifies the other nodes');
	}

	my $newest = ($site->archive_rows)[-1];
	$site->run([4], 'scp -rp db0:ssl ~');
	$site->follow('variants.md', 'Restoring a copy', host => 4);
	$site->wait_for_value(4, 'SELECT pg_is_in_recovery()', 'f');
	is(join(' ', $site->missing(4, @rows, $newest)),
		'', 'the archive leads from the old backup into the new cluster');
	return;
}

sub run
{
	my ($layout) = @_;

	plan
	  skip_all => 'barman is not installed'
	  unless grep { -x "$_/barman" } split /:/,
	  $ENV{PATH};
	my $site = PgLeader::Runbook->new($layout);

	$site->create_archive;
	$site->create_database(3);
	$site->follow('setup.md',   'Make the secret');
	$site->follow('clients.md', $_)
	  foreach 'Make the certificates', 'Install the certificates';
	if ($layout eq 'Debian')
	{
		# These hosts have no systemd.
		$site->follow(
			'setup.md',
			'Create the cluster',
			replace => { '--stop-in-turn=900' => '' });
		$site->follow('clients.md',  'Use the certificates');
		$site->follow('variants.md', 'Verify the certificates of the nodes');
	}
	else
	{
		$site->follow('variants.md',
			'Create a cluster host by host, with TLS');
	}
	$site->check_rows('a new cluster with TLS');
	$site->follow('variants.md', 'Archiving');
	$site->primary;
	$site->follow('variants.md', 'Take a base backup');
	_barman($site);
	_recover($site);
	return;
}

1;
