
=head1 NAME

PgLeader::Nemesis::Consumers - consumers that run through the faults of a nemesis

=head1 SYNOPSIS

  my $trial = PgLeader::Nemesis::Consumers->new($database, $connection);
  $dba->take_first_backup;
  $trial->start_load;
  ...
  $trial->stop_load;
  my $folder = $trial->finish($dba);

=head1 DESCRIPTION

L<PgLeader::Consumers> of the table C<lists>, and of two more with a load that is hard to
decode from a copied slot: transactions that overlap, and catalogs that change and are
vacuumed.  Their rows have random IDs, as a sequence may give the number of a lost row to
another.  What the consumers have in the end is for script/dev/test/check_consumers.pl to
judge.

=cut

package PgLeader::Nemesis::Consumers;

use strict;
use warnings;

use parent qw(PgLeader::Consumers);

use File::Copy qw(copy);
use PgLeader::Process;
use PostgreSQL::Test::Utils;

use constant CONF => <<'END';
wal_level = logical
pg_leader.failover_slots = on
END

my $overlap = <<'END';
\set pause random(0, :longest)
BEGIN;
INSERT INTO overlapping VALUES (DEFAULT);
SAVEPOINT s;
INSERT INTO overlapping VALUES (DEFAULT);
\sleep :pause ms
\if :pause % 4 = 0
ROLLBACK TO s;
\endif
INSERT INTO overlapping VALUES (DEFAULT);
\if :pause % 10 = 1
ROLLBACK;
\else
COMMIT;
\endif
END

# VACUUM FULL gives the table another file, and VACUUM removes the catalog rows by which
# the decoder knows the former one.
my $alter = <<'END';
BEGIN;
INSERT INTO altered VALUES (DEFAULT);
ALTER TABLE altered RENAME old TO new;
INSERT INTO altered VALUES (DEFAULT);
ALTER TABLE altered RENAME new TO old;
ALTER PUBLICATION publication SET (publish = 'insert, update');
COMMIT;
\sleep 500 ms
VACUUM FULL altered, pg_publication;
\sleep 500 ms
VACUUM pg_class, pg_attribute;
END

# A client leaves its prepared transaction behind if COMMIT PREPARED is refused.  As long
# as that stays, no logical slot gives up any WAL, and PostgreSQL's standbys keep the locks
# of younger transactions that have died with a primary.  One on a catalog keeps new
# sessions out.  So this does the job of a transaction manager.
my $resolve = <<'END';
SELECT coalesce(min(gid), '0') AS gid FROM pg_prepared_xacts
	WHERE prepared < now() - interval '5 s' \gset
\if :gid > 0
ROLLBACK PREPARED ':gid';
\endif
\sleep 500 ms
END

my %loads = (
	short   => "\\set longest 200\n$overlap",
	long    => "\\set longest 2000\n$overlap",
	alter   => $alter,
	resolve => $resolve);

my $all_rows = <<'END';
SELECT 'overlapping ' || id FROM overlapping
UNION ALL SELECT 'altered ' || id FROM altered
UNION ALL SELECT 'lists ' || id || ' ' || number
	FROM lists, string_to_table(rtrim(content, ','), ',') AS number
END

=head1 METHODS

=over

=item PgLeader::Nemesis::Consumers->new($database, $connection)

Creates the tables, and starts the consumers.  The servers need the settings C<CONF>.

=cut

sub new
{
	my ($class, $database, $connection) = @_;
	my $self = $class->SUPER::new($database, $connection);
	my $id   = 'id uuid DEFAULT gen_random_uuid()';

	$self->{owner} = $connection;
	$database->ask_primary(
		"CREATE TABLE overlapping ($id); CREATE TABLE altered ($id, old int)"
	);

	# Without a key, a row that comes twice is there twice.
	$self->subscribe(
		'lists (id bigint PRIMARY KEY, content text)',
		'overlapping (id uuid)',
		'altered (id uuid, old int, new int)');
	$self->start($_) foreach qw(recvlogical receivewal);
	return $self;
}

=item $trial->start_load, $trial->stop_load

=item $trial->rewrite_catalogs($primary)

Between rounds only: a fault that met the lock on pg_class would keep the nemesis itself
out of the servers.

=cut

sub start_load
{
	my ($self) = @_;

	foreach my $name (keys %loads)
	{
		append_to_file("$self->{folder}/$name.sql", $loads{$name});
		$self->start_service(
			$name,
			qw(pgbench --no-vacuum --time=2000000),
			"--file=$self->{folder}/$name.sql",
			$self->{owner});
	}
	return;
}

sub stop_load
{
	my ($self) = @_;

	$self->stop($_) foreach keys %loads;
	return;
}

sub rewrite_catalogs
{
	my ($self, $primary) = @_;

	$self->{database}->session($primary)->query("VACUUM FULL $_")
	  foreach qw(pg_class pg_attribute);
	return;
}

=item $trial->finish($dba)

Gives the consumers time to catch up, ends them, and returns the folder for the judge.
The first backup of this L<PgLeader::Nemesis::Dba> is restored.

=cut

sub finish
{
	my ($self, $dba) = @_;
	my $database = $self->{database};
	my $folder   = "$PostgreSQL::Test::Utils::log_path/consumers";

	$self->_catch_up;
	my %rows = (
		cluster      => $database->ask_primary($all_rows),
		subscription => $self->subscribed($all_rows));
	my $history = substr($database->current_segment, 0, 8) . '.history';
	$self->stop_all;
	$rows{restored} =
	  $dba->restore_first_backup_with($all_rows, $self->recovery_settings);

	mkdir $folder or die "could not create \"$folder\": $!";
	append_to_file("$folder/$_", join '',
		map { "$_->[0]\n" } @{ $rows{$_} // [] })
	  foreach keys %rows;
	append_to_file("$folder/$history",
		$database->ask_primary("SELECT pg_read_file('pg_wal/$history')")
		  ->[0][0]);
	copy($self->decoded_file, "$folder/decoded")
	  && symlink($self->wal_folder, "$folder/wal")
	  || die "could not fill \"$folder\": $!";
	return $folder;
}

# A consumer that is stuck is left to the judge.
sub _catch_up
{
	my ($self) = @_;
	my $database = $self->{database};
	my $last =
	  $database->ask_primary(
		'INSERT INTO overlapping VALUES (DEFAULT) RETURNING id')->[0][0];
	my $segment =
	  $database->ask_primary('SELECT pg_walfile_name(pg_switch_wal() - 1)')
	  ->[0][0];

	PgLeader::Process::poll(
		sub {
			-e $self->wal_folder
			  . "/$segment"
			  && @{
				$self->subscribed(
					"SELECT FROM overlapping WHERE id = '$last'")
			  }
			  && $self->decoded =~ /'$last'\nCOMMIT \d+\n/;
		});
	return;
}

=item $trial->errors

Lines with the errors that the consumers have met, and how often; but for those of a
connection that fails or ends.

=back

=cut

sub errors
{
	my ($self) = @_;
	my $usual =
	  qr/connect|closed|terminating|shutting down|unexpected termination|stream was terminated/;
	my %count;

	foreach my $name (qw(subscription recvlogical receivewal))
	{
		$count{"$name: $_"}++
		  foreach map { s/\b[0-9A-F]*\d[0-9A-F]*\b/N/gr }
		  grep        { !/$usual/ }
		  slurp_file($self->log_file($name)) =~
		  /^.*(?:ERROR|FATAL|error): +(.+)/mg;
	}
	return map { "$count{$_} times $_" } sort keys %count;
}

1;
