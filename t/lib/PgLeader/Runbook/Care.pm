
=head1 NAME

PgLeader::Runbook::Care - the routine maintenance of a cluster, by the manual

=head1 DESCRIPTION

PgLeader::Runbook::Care::run($layout) takes one database through F<setup.md>, the
configuration in F<operation.md>, F<security.md>, F<upgrade.md> and a restore, under a
writing client.  It is the same for both layouts.

=cut

package PgLeader::Runbook::Care;

use strict;
use warnings;

use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

# The sections of operation.md that this module follows
our @configuration = (
	'Settings that need a reload',
	'Settings that need a restart',
	'Rules for logins',
	'The whole configuration in a file',
	'A setting for one node');

sub _standbys
{
	my ($site) = @_;
	my $primary = $site->primary;

	return grep { $_ != $primary } 0 .. 2;
}

sub _rotate_secret
{
	my ($site) = @_;
	my $file   = $site->path(0, '$PGDATA.pg_leader/secret');
	my $old    = slurp_file($file);

	$site->follow('security.md', 'Rotating the secret');
	unlike(slurp_file($file), qr/\Q$old\E/, 'the old secret is gone');
	$site->check_rows('a new secret');
	return;
}

sub _turn_tls_on
{
	my ($site) = @_;

	$site->follow('clients.md', $_)
	  foreach 'Make the certificates', 'Install the certificates';
	my $primary = $site->settle;
	$site->follow(
		'variants.md',
		'Use host names',
		replace => { db0 => "db$primary", "db$primary" => 'db0' });
	$site->settle;
	$site->follow('clients.md', 'Use the certificates');
	$site->follow(
		'variants.md',
		'Verify the certificates of the nodes',
		first => $site->settle);
	$site->primary;
	$site->follow('variants.md', 'Show the sslmode',
		until => qr/verify-full/);
	pass('the standbys verify the primary');
	return;
}

# The restarts make every node log in again, and start the archiver.
sub _configure
{
	my ($site) = @_;
	my @restart = ('operation.md', 'Settings that need a restart');

	$site->follow('operation.md', 'Settings that need a reload');
	$site->wait_for_value($_, 'SHOW work_mem', '16MB') foreach 0 .. 2;
	$site->follow('operation.md', 'A setting for one node', host => 1);
	$site->wait_for_value(1, 'SHOW work_mem', '8MB');
	$site->primary;
	$site->follow('security.md', 'What setup opens');

	# One round of restarts serves both sections.
	$site->follow(
		@restart,
		blocks  => [0],
		replace => { 'shared_buffers=256MB' => 'max_connections=50' });
	$site->follow('variants.md', 'Archiving');
	$site->follow(@restart,      blocks => [1]);
	$site->check_rows('new settings, and TLS');
	is($site->value($_, 'SHOW max_connections'),
		'50', "... db$_ has the lower value")
	  foreach 0 .. 2;

	$site->follow('operation.md', 'Rules for logins');
	is( $site->value(
			$_,
			q{SELECT count(*) FROM pg_hba_file_rules WHERE user_name = '{app}'}
		),
		'1',
		"db$_ has the new rule") foreach 0 .. 2;
	like(
		$site->follow('operation.md', 'The whole configuration in a file'),
		qr/^would set lock_timeout$/m,
		'an exported configuration can be edited and applied');
	return;
}

sub _upgrade_minor
{
	my ($site) = @_;
	my @standbys = _standbys($site);

	foreach my $id (@standbys, $site->primary)
	{
		$site->follow(
			'upgrade.md', 'pg_leader, or a minor version of PostgreSQL',
			blocks => [0],
			host   => $id);
		$site->settle;
	}
	$site->follow(
		'upgrade.md',
		'Update the extension',
		first => $site->primary);
	$site->check_rows('a minor upgrade');
	return;
}

sub _restore
{
	my ($site) = @_;
	my @rows = $site->archive_rows;

	# In the plain layout, the backup has the settings for TLS.
	$site->run([3], 'scp -rp db0:ssl ~');
	$site->follow('variants.md', 'Restoring a copy', host => 3);
	$site->wait_for_value(3, 'SELECT pg_is_in_recovery()', 'f');
	is(join(' ', $site->missing(3, @rows)),
		'', 'a restored copy has all archived rows');
	is($site->value(3, 'SHOW archive_mode'),
		'off', '... and does not archive');
	$site->replace_hosts(3);

	# The join file has the new secret and the new password.
	my ($standby) = _standbys($site);
	my $node      = $site->node_of($standby);
	my @section   = ('variants.md', 'Restoring one node', host => $standby);
	$site->follow(@section, blocks => [0]);
	$site->await_silence($node);
	$site->follow(@section, blocks => [1]);
	$site->check_rows('a restored node');
	return;
}

sub run
{
	my ($layout) = @_;
	my $site = PgLeader::Runbook->new($layout);

	$site->create_archive;
	$site->create_database(3);

	# By IP addresses, which have to be replaced for TLS.
	$site->follow('setup.md', 'Make the secret');
	$site->follow(
		'setup.md',
		'A cluster for a trial',
		replace => { 'db0,db1,db2' => '10.9.0.10,10.9.0.11,10.9.0.12' });
	$site->check_rows('setup');
	$site->follow(
		'setup.md',
		'Verify the cluster',
		until => qr/A failover would take/);
	_rotate_secret($site);
	_turn_tls_on($site);
	_configure($site);

	# The upgrade leaves the backup on an earlier timeline.
	$site->primary;
	$site->follow('variants.md', 'Take a base backup');
	_upgrade_minor($site);
	_restore($site);
	$site->follow('upgrade.md', 'Downgrade pg_leader');

	# PgLeader::Runbook::Recovery and PgLeader::Runbook::Tour follow these, and "make check-deb" those
	# for Ansible and for the major upgrade.
	my %others = (
		'setup.md'    => [ 'Create the cluster', 'Ansible' ],
		'security.md' => ['Create a role'],
		'upgrade.md'  =>
		  [ 'Prepare', 'Upgrade', 'If the upgrade is interrupted' ]);
	is(join('', $site->left_out($_, @{ $others{$_} // [] })),
		'', "all commands of $_ were run")
	  foreach qw(setup.md security.md upgrade.md);

	# PgLeader::Runbook::Tour checks the rest of this page.
	is(join('', $site->left_out_of('operation.md', @configuration)),
		'', 'all commands for the configuration were run');
	return;
}

1;
