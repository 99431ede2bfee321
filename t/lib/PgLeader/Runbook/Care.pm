
=head1 NAME

PgLeader::Runbook::Care - the routine maintenance of a cluster, by the manual

=head1 DESCRIPTION

PgLeader::Runbook::Care::run($layout) takes one database through F<configuration.md>,
F<security.md>, F<upgrade.md> and F<backup.md> under a writing client.  It is the same
for both layouts.  The major upgrade goes from this version to itself.

=cut

package PgLeader::Runbook::Care;

use strict;
use warnings;

use PgLeader::Certificates;
use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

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

sub _rotate_secret
{
	my ($site) = @_;
	my $file   = $site->path(0, '$PGDATA.pg_leader/secret');
	my $old    = slurp_file($file);
	my $read   = qr/has read its secret file again/;

	foreach my $step (qw(add use drop))
	{
		my @from = map { length $site->log_of($_) } 0 .. 2;
		local $site->{profile} = "$site->{profile}STEP=$step\n";

		$site->follow('security.md', 'The secret');
		$site->run([ 1, 2 ],
			PgLeader::Runbook::quoted('security.md', 'scp '));
		foreach my $id (0 .. 2)
		{
			$site->wait_for(
				sub { substr($site->log_of($id), $from[$id]) =~ $read },
				"db$id to read the secret");
		}
	}
	$site->run([ 0 .. 2 ],
		PgLeader::Runbook::quoted('security.md', 'pg_leaderctl init'));
	unlike(slurp_file($file), qr/\Q$old\E/, 'the old secret is gone');
	$site->check_rows('a new secret');
	return;
}

# The restarts make every node log in anew, and start the archiver.
sub _configure
{
	my ($site, $tls) = @_;
	my $rules = join '', map {
		"hostssl replication,postgres pgleader 10.9.0.1$_/32 scram-sha-256\n"
	} 0 .. 2;

	$site->run([ 0 .. 2 ], <<"END");
sed -i -E '/^host.*(replicat|127|::1)/d' "\$CONF/pg_hba.conf"
printf %s "$rules" >> "\$CONF/pg_hba.conf"
printf %s "$tls" >> "\$CONF/postgresql.conf"
END
	$site->follow('configuration.md', 'Settings that need a reload');
	$site->wait_for_value($_, 'SHOW work_mem', '16MB') foreach 0 .. 2;
	$site->primary;
	$site->follow('configuration.md', 'The replication password');
	$site->follow('backup.md',        'Archiving');
	$site->primary;
	$site->follow('configuration.md', 'Settings that need a restart');
	$site->check_rows('new settings, a new password, and TLS');
	is($site->value($_, 'SHOW max_connections'),
		'50', "... db$_ has the lower value")
	  foreach 0 .. 2;

	$site->follow('configuration.md', 'Rules for logins');
	is( $site->value(
			$_,
			q{SELECT count(*) FROM pg_hba_file_rules WHERE user_name = '{reports}'}
		),
		'1',
		"db$_ has the new rule") foreach 0 .. 2;
	return;
}

sub _restore
{
	my ($site, $archive) = @_;
	my $primary = $site->primary;
	my $saved   = PostgreSQL::Test::Utils::tempdir();

	$site->run([$primary], <<"END");
pg_basebackup -c fast --no-sync -D $saved/backup
[ "\$CONF" = "\$PGDATA" ] || cp -a "\$CONF" $saved/etc
END

	# The backup is older than the present timeline from here on.
	_restart_each($site, 'upgrade.md',
		'pg_leader, or a minor version of PostgreSQL');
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
	$site->wait_for_value(3, 'SELECT pg_is_in_recovery()', 'f');
	is(join(' ', $site->missing(3, @rows)),
		'', 'a restored copy has all archived rows');
	is($site->value(3, 'SHOW archive_mode'),
		'off', '... and does not archive');
	$site->replace_hosts(3);

	# The join file has the new secret and the new password.
	my ($standby) = _standbys($site);
	my $node = $site->node_of($standby);
	$site->run([$standby],
		qq{server stop && rm -r "\$PGDATA" && mv $saved/backup "\$PGDATA"});
	$site->await_silence($node);
	$site->follow('backup.md', 'Restoring one node', host => $standby);
	$site->check_rows('a restored node');
	return;
}

sub _upgrade_major
{
	my ($site) = @_;
	my $initdb = '--no-sync --no-locale --wal-segsize=1';

	# The new cluster could not use the old one's archive.
	$site->run([0], 'pg_leaderctl config set archive_mode=off');
	my @standbys = _standbys($site);
	my $primary  = $site->primary;
	$site->follow('upgrade.md', 'A major version of PostgreSQL');

	$site->run([$primary], <<"END");
mv "\$PGDATA" ~/old
[ "\$CONF" = "\$PGDATA" ] || cp -r "\$CONF"/*conf* ~/old
sed -i -E '/^(data_directory|hba_file|ident_file|external_pid_file)/d' ~/old/postgresql.conf
initdb $initdb
cp ~/old/postgresql.auto.conf "\$PGDATA"
[ "\$CONF" != "\$PGDATA" ] || cp ~/old/*.conf "\$PGDATA"
bin=\$(dirname "\$(command -v pg_upgrade)")
pg_upgrade --link --no-sync -b "\$bin" -B "\$bin" -d ~/old -D "\$CONF"
END
	$site->replace_hosts(@standbys);
	$site->run([$primary],
		(PgLeader::Runbook::blocks('setup.md', 'Create the cluster'))[0]{text}
	);
	$site->follow('nodes.md', 'Add a node', host => \@standbys);
	$site->check_rows('a major upgrade');
	return;
}

sub run
{
	my ($layout) = @_;
	my ($tls)    = PgLeader::Certificates::make('DNS:db0');
	my $shared   = PostgreSQL::Test::Utils::tempdir();
	my $site     = PgLeader::Runbook->new($layout);

	mkdir "$shared/archive" or die "could not create the archive: $!";
	system_or_bail(qw(mount --bind), $shared, '/mnt');
	$site->create_database;
	$site->follow('setup.md', 'Create the cluster');
	$site->check_rows('setup');
	_rotate_secret($site);
	_configure($site, $tls);
	_restore($site, "$shared/archive");
	_upgrade_major($site);
	is(join('', $site->left_out($_)), '', "all commands of $_ were run")
	  foreach qw(configuration.md backup.md);
	return;
}

1;
