
=head1 NAME

PgLeaderRunbookCare - the routine maintenance of a cluster, by the manual

=head1 DESCRIPTION

PgLeaderRunbookCare::run($layout) takes one database through F<configuration.md>,
F<security.md>, F<upgrade.md> and F<backup.md> under a writing client.  It is the same
for both layouts.  With C<stop_together>, all nodes are stopped at once before the major
upgrade, which goes from this version to itself.

=cut

package PgLeaderRunbookCare;

use strict;
use warnings;

use Cwd            qw(abs_path);
use File::Basename qw(dirname);
use PgLeaderCertificates;
use PgLeaderRunbook;
use PostgreSQL::Test::Utils;
use Test::More;

my $docs = dirname(abs_path(__FILE__)) . '/../docs';

# A command that stands within a sentence.
sub _quoted
{
	my ($page, $pattern) = @_;
	my ($command) = slurp_file("$docs/$page") =~ /`($pattern[^`]*)`/
	  or die "$page has no command like $pattern";

	return $command;
}

sub _standbys
{
	my ($site) = @_;
	my $primary = $site->primary;

	return grep { $_ != $primary } 0 .. 2;
}

sub _restart_each
{
	my ($site, @section) = @_;
	my $primary = $site->primary;

	$site->follow(@section, host => $_)
	  foreach (grep { $_ != $primary } 0 .. 2), $primary;
	return;
}

sub _wait_for_value
{
	my ($site, $id, $sql, $expected) = @_;

	$site->wait_for(
		sub { $site->value($id, $sql) eq $expected },
		"\"$expected\" from \"$sql\" on db$id");
	return;
}

sub _set_up
{
	my ($site) = @_;

	$site->create_database;
	$site->follow('setup.md', $_)
	  foreach 'Prepare the primary', 'If you have no standbys';
	$site->follow('setup.md', 'Enable failover', blocks => [0]);
	$site->run([1], 'configure pg_leader.state_directory');
	$site->follow('setup.md', 'Enable failover', blocks => [ 1 .. 3 ]);
	$site->check_rows('setup');

	$site->follow(
		'backup.md', 'Restoring one node',
		blocks => [1],
		host   => 1);
	is($site->value(1, 'SELECT standing FROM pg_leader_status'),
		'member', 'a moved state directory keeps its vote');
	return;
}

sub _rotate_secret
{
	my ($site) = @_;
	my $file   = $site->path(0, '~/leader.secret');
	my $old    = slurp_file($file);
	my $read   = qr/has read its secret file again/;

	foreach my $step (qw(add use drop))
	{
		my @from = map { length $site->log_of($_) } 0 .. 2;
		local $site->{profile} = "$site->{profile}STEP=$step\n";

		$site->follow('security.md', 'The secret');
		$site->run([ 1, 2 ], _quoted('security.md', 'scp '));
		foreach my $id (0 .. 2)
		{
			$site->wait_for(
				sub { substr($site->log_of($id), $from[$id]) =~ $read },
				"db$id to read the secret");
		}
	}
	unlike(slurp_file($file), qr/\Q$old\E/, 'the old secret is gone');
	$site->check_rows('a new secret');
	return;
}

# The restarts make every node log in anew, and start the archiver.
sub _configure
{
	my ($site, $tls) = @_;
	my ($rule) = grep { $_->{text} =~ /^hostssl/ }
	  PgLeaderRunbook::blocks('security.md');
	my $rules = join '',
	  map { $rule->{text} =~ s/[\d.]+(?=\/32)/10.9.0.1$_/r } 0 .. 2;

	$site->run([ 0 .. 2 ], <<"END");
sed -i -E '/^host.*(replicat|127|::1)/d' "\$CONF/pg_hba.conf"
printf %s "$rules" >> "\$CONF/pg_hba.conf"
printf %s "$tls" >> "\$CONF/postgresql.conf"
END
	$site->follow('configuration.md', 'Settings that need a reload');
	_wait_for_value($site, $_, 'SHOW work_mem', '16MB') foreach 0 .. 2;
	$site->primary;
	$site->follow('configuration.md', 'The replication password');
	$site->follow('backup.md',        'Archiving');

	_restart_each($site, 'configuration.md', 'Settings that need a restart');
	$site->check_rows('new settings, a new password, and TLS');
	is($site->value($_, 'SHOW max_connections'),
		'50', "... db$_ has the lower value")
	  foreach 0 .. 2;
	return;
}

sub _restore
{
	my ($site, $archive) = @_;
	my $primary = $site->primary;
	my $saved   = PostgreSQL::Test::Utils::tempdir();

	$site->run([$primary], <<"END");
pg_basebackup -h "\$PRIMARY" -U replicator -c fast --no-sync -D $saved/backup
[ "\$CONF" = "\$PGDATA" ] || cp -a "\$CONF" $saved/etc
END

	# The backup is older than the present timeline from here on.
	$site->value($primary,
		_quoted('upgrade.md', 'ALTER EXTENSION pg_leader UPDATE TO'));
	is( $site->value(
			$site->primary,
			q{SELECT extversion FROM pg_extension WHERE extname = 'pg_leader'}
		),
		'0.2',
		'the extension is downgraded');
	_restart_each($site, 'upgrade.md',
		'pg_leader, or a minor version of PostgreSQL');
	is( $site->value(
			$site->primary,
			_quoted('upgrade.md', 'ALTER EXTENSION pg_leader UPDATE(?=`)')),
		'',
		'... and updated after a rolling restart');
	$site->check_rows('a minor upgrade');

	my @rows    = $site->wait_for_rows;
	my $segment = $site->value($site->primary,
		'SELECT pg_walfile_name(pg_switch_wal() - 1)');
	$site->wait_for(sub { -e "$archive/$segment" },
		"$segment to be archived");
	$site->run([3], <<"END");
cp -a $saved/backup "\$PGDATA"
[ ! -d $saved/etc ] || cp -a $saved/etc/. "\$CONF"
END
	$site->follow('backup.md', 'Restoring a copy', host => 3);
	_wait_for_value($site, 3, 'SELECT pg_is_in_recovery()', 'f');
	is(join(' ', $site->missing(3, @rows)),
		'', 'a restored copy has all archived rows');
	is($site->value(3, 'SHOW archive_mode'),
		'off', '... and does not archive');
	$site->replace_hosts(3);

	my ($standby) = _standbys($site);
	$site->run([$standby],
		qq{server stop && rm -r "\$PGDATA" && mv $saved/backup "\$PGDATA"});
	$site->follow(
		'backup.md', 'Restoring one node',
		blocks => [0],
		host   => $standby);
	$site->check_rows('a restored node');
	return;
}

sub _upgrade_major
{
	my ($site, %options) = @_;
	my @section = ('upgrade.md', 'A major version of PostgreSQL');
	my $start   = _quoted('upgrade.md', 'server start');

	# The new cluster could not use the old one's archive.
	$site->run([ 0 .. 2 ], 'configure archive_mode off');
	if ($options{stop_together})
	{
		$site->run([ 0 .. 2 ], $_) foreach 'server stop', $start;
	}
	my $primary  = $site->primary;
	my @standbys = grep { $_ != $primary } 0 .. 2;
	$site->follow(@section, blocks => [0]);

	# A person takes longer than a lease.
	_wait_for_value($site, $primary, 'SELECT pg_leader_is_leader()', 'f');
	$site->follow(@section, blocks => [1]);

	my $initdb = '--no-sync --no-locale --wal-segsize=1';
	$site->run([$primary],
		$site->{is_debian}
		? qq{version=\$(basename "\${CONF%/*}"); rm -r "\$CONF"\n}
		  . qq{pg_createcluster "\$version" main -- $initdb}
		: "initdb $initdb");
	$site->run(\@standbys, 'mkdir "$PGDATA"');
	$site->follow(@section, blocks => [ 2, 3 ]);
	$site->run([ 0 .. 2 ], $start);
	$site->check_rows('a major upgrade');
	is($site->value($_, 'SELECT standing FROM pg_leader_status'),
		'member', "... db$_ has kept its vote")
	  foreach 0 .. 2;
	return;
}

sub run
{
	my ($layout, %options) = @_;
	my ($tls)  = PgLeaderCertificates::make('DNS:db0');
	my $shared = PostgreSQL::Test::Utils::tempdir();
	my $site   = PgLeaderRunbook->new($layout);

	mkdir "$shared/archive" or die "could not create the archive: $!";
	system_or_bail(qw(mount --bind), $shared, '/mnt');
	_set_up($site);
	_rotate_secret($site);
	_configure($site, $tls);
	_restore($site, "$shared/archive");
	_upgrade_major($site, %options);
	is(join('', $site->left_out($_)), '', "all commands of $_ were run")
	  foreach qw(configuration.md upgrade.md backup.md);
	return;
}

1;
