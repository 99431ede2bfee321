# If this broke, a user who does what docs/failover.md says would have no database,
# or none that survives.

use strict;
use warnings;

use FindBin;
use lib $FindBin::RealBin;
use PgLeaderCluster;
use PgLeaderHosts;
use PostgreSQL::Test::Utils;
use Test::More;

# Its data directories are not used: the tutorial makes its own.
my $cluster = PgLeaderCluster->new(nodes => 3);
my $hosts   = PgLeaderHosts->new($cluster);
$hosts->name(
	$_,
	'127.0.0.1 localhost',
	map { "10.9.0.1$_ db$_" } $cluster->ids) foreach $cluster->ids;

# A block of commands, and the sentence before it that says where they are run.
# Returns how many there were.
sub run_commands
{
	my ($text) = @_;
	my $count = 0;

	while ($text =~ /([^\n]+)\n\n```\n(.*?)^```$/msg)
	{
		my ($where, $commands) = ($1, $2);
		my @ids =
		  $where =~ /every node/ ? $cluster->ids : $where =~ /`db(\d)`/g;

		@ids = sort keys %{ { map { $_ => 1 } @ids } };
		die "no host is named: $where" unless @ids;
		foreach my $id (@ids)
		{
			my ($status, $output) = $hosts->run($id, $commands);
			is($status, 0, "db$id: " . (split /\n/, $commands)[0])
			  or diag $output;
			$count++;
		}
	}
	return $count;
}

my $text = slurp_file("$FindBin::RealBin/../docs/failover.md");
$text =~ s/\A.*^## From three machines.*?\n//ms;
$text =~ s/^## .*//ms;
cmp_ok(run_commands($text), '>', 15, 'all commands were run');

$cluster->wait_for(
	sub {
		my (undef, $output) = $hosts->run(0,
			'psql -XAtq -d postgres -c "SELECT database_role, streams_from IS NOT NULL FROM pg_leader_status"'
		);
		return $output =~ /^standby\|t/;
	},
	'the old primary to follow');
pass('the old primary follows');

#
# The old and the new primary are lost for good, and new machines take their places.
#

my %disaster = slurp_file("$FindBin::RealBin/../docs/disaster.md") =~
  /^## (.*?)\n(.*?)(?=^## |\z)/msg;
my $client = q{PGPASSWORD='another one' psql -XAtq 'host=db0,db1,db2 user=app}
  . q{ dbname=postgres target_session_attrs=read-write'};

sub output_of
{
	my ($id,     $commands) = @_;
	my ($status, $output)   = $hosts->run($id, $commands);

	die "db$id: $commands: $output" if $status != 0;
	return $output =~ s/\n\z//r;
}

# Or why it does not answer.
sub rows_of
{
	my ($id) = @_;
	return output_of($id,
		q{psql -XAtq -d postgres -c 'SELECT count(*) FROM visit' || true});
}

sub rows_of_primary
{
	return output_of(2, "$client -c 'SELECT count(*) FROM visit'");
}

sub lose
{
	my (@ids) = @_;

	$hosts->run($_, 'pg_ctl -D "$PGDATA" -m immediate stop') foreach @ids;
	output_of($_, 'rm -rf "$PGDATA" && sed -i /replicator/d ~/.pgpass')
	  foreach @ids;
	return;
}

sub recover_by
{
	my ($section) = @_;

	cmp_ok(
		run_commands(
			$disaster{$section} . $disaster{'A new cluster from one server'}),
		'>', 7,
		"$section: all commands were run");

	my $visited = rows_of_primary();
	foreach my $id ($cluster->ids)
	{
		$cluster->wait_for(sub { rows_of($id) eq $visited },
			"db$id to have all rows");
	}
	unlike(
		join('', map { output_of($_, 'cat "$PGDATA/log"') } 0, 1),
		qr/Replacing its data|makes its data that of its leader/,
		'... and no copy was too old to follow');
	return;
}

# From its next start on; the copies take it along.
my $archive = output_of(2, 'mkdir ~/archive && echo ~/archive');
append_to_file(output_of(2, 'echo "$PGDATA/postgresql.conf"'), <<"END");
archive_mode = on
archive_command = 'cp %p $archive/%f.\$\$ && mv $archive/%f.\$\$ $archive/%f'
END

my $before = rows_of(2);
lose(0, 1);
recover_by('Go on with what is left');
cmp_ok(rows_of_primary(), '>', $before, 'the database is whole again');

#
# All are lost.  The last row is only in the archive.
#

my $primary = output_of(2, "$client -c 'SELECT pg_leader_node_id()'");
output_of(2, "pg_basebackup -h db$primary -U replicator -c fast -D ~/backup");
output_of(2, "$client -c 'INSERT INTO visit VALUES (now())'");
$before = rows_of_primary();
my $segment = output_of($primary,
	q{psql -XAtq -d postgres -c 'SELECT pg_walfile_name(pg_switch_wal() - 1)'}
);
$cluster->wait_for(sub { -e "$archive/$segment" }, 'the archive to have it');
lose($cluster->ids);
recover_by('Restore a backup');
cmp_ok(rows_of_primary(), '>', $before,
	'the restored database has all rows, and takes more');

END
{
	my $status = $?;
	foreach my $id (defined $hosts ? $cluster->ids : ())
	{
		$hosts->run($id, 'pg_ctl -D "$PGDATA" -m immediate stop');
	}
	$? = $status;
}

done_testing();
