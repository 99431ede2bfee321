
=head1 NAME

PgLeader::Nemesis::Chores - ordinary work that saturates a disk or a link of the primary

=head1 SYNOPSIS

  my $chores = PgLeader::Nemesis::Chores->new($database, $sizes);
  $chores->begin('checkpoint', $primary, $standby);
  my $error = $chores->finish;

=head1 DESCRIPTION

These are the chores of L<PgLeader::Nemesis::Calm>.  Each is a shell script that an
administrator could have written, and runs on a L<PgLeader::LimitedCluster>.

=cut

package PgLeader::Nemesis::Chores;

use strict;
use warnings;

use IPC::Run;
use PgLeader::Process;
use PostgreSQL::Test::Utils;

# Bytes in a line of the table "bulk".  An index would compress longer ones.
use constant LINE => 400;

# The scripts find the primary, and the variables of begin(), in their environment.  Their
# arguments run a command on the standby's host.
my %scripts = (
	'checkpoint' => <<'END',
psql -c 'UPDATE ledger SET balance = balance + 1' -c CHECKPOINT
END
	'backup' => <<'END',
psql -c "UPDATE ledger SET balance = balance + 1 WHERE id <= $DIRTY_PAGES"
pg_basebackup --checkpoint=fast --format=tar --no-sync --no-manifest --pgdata="$BACKUP"
END
	'saturated link' => <<'END',
pg_basebackup --checkpoint=fast --format=tar --no-sync --no-manifest --pgdata="$BACKUP"
END
	'dump' => <<'END',
pg_dump --format=custom --compress=0 --file="$DUMP"
END
	'bulk load' => <<'END',
seq -f "$FORMAT" "$BULK_LINES" | psql -1 -c 'TRUNCATE bulk' -c 'COPY bulk FROM STDIN'
END
	'index' => <<'END',
psql -c 'CREATE INDEX IF NOT EXISTS lines ON bulk (line) TABLESPACE space' -c 'DROP INDEX lines'
END
	'sort' => <<'END',
psql -c "SET work_mem = '1MB'" \
	-c 'SELECT count(line) FROM (SELECT line FROM bulk, generate_series(1, 3) ORDER BY 1 DESC) AS sorted'
END
	'clone' => <<'END',
"$@" pg_leaderctl reinit -D "$STANDBY_DATA"
END
	'switchover' => <<'END');
# The vacuum after a bulk load can make the standbys lag.  A refusal for that changes nothing.
for attempt in {1..10}; do
	said=$("$@" pg_leaderctl switchover "$STANDBY" 2>&1) && exit
	[[ $said =~ has\ yet\ to\ (receive|replay) ]] || break
done
echo "$said" >&2
exit 1
END

my $prologue = <<'END';
set -e -o pipefail
psql() { command psql -X -q -v ON_ERROR_STOP=1 "$@"; }
END

=head1 METHODS

=over

=item PgLeader::Nemesis::Chores->names

=item PgLeader::Nemesis::Chores->new($database, $sizes)

Creates and fills the tables.  These sizes are in kB:

  ledger  the table whose pages are all dirty before a checkpoint
  dirty   the part of it that is dirty before a backup
  bulk    the table that is loaded, indexed, sorted and dumped
  link    what a saturated link sends in a second

=cut

sub names
{
	my @names = sort keys %scripts;
	return @names;
}

sub new
{
	my ($class, $database, $sizes) = @_;
	my $self = bless {
		database => $database,
		sizes    => $sizes,
		backup   => PostgreSQL::Test::Utils::tempdir() . '/backup'
	}, $class;

	$self->make_ledger($sizes->{ledger});
	$database->ask_primary(
		'CREATE TABLE bulk (line text COLLATE "C") TABLESPACE space');
	$self->begin('bulk load', ($database->wait_for_primary) x 2);
	my $error = $self->finish;
	die "could not fill the tables: $error\n" if $error;
	$database->ask_primary('VACUUM (FREEZE, ANALYZE) ledger, bulk');
	$database->wait_for_standbys($database->wait_for_primary);
	$database->ask($_, 'CHECKPOINT') foreach $database->ids;
	return $self;
}

=item $chores->make_ledger($size)

Replaces that table by one of so many kB.

=cut

# With one short row on each page, little WAL makes many dirty buffers.
sub make_ledger
{
	my ($self, $size) = @_;

	$self->{database}->ask_primary(<<"END");
DROP TABLE IF EXISTS ledger;
CREATE TABLE ledger WITH (fillfactor = 10) AS
	SELECT id, 0 AS balance, repeat('-', @{[ LINE ]}) AS remark
	FROM generate_series(1, $size / 8) AS id
END
	return;
}

=item $chores->begin($name, $primary, $standby)

Starts a chore.  A clone or a switchover concerns that standby.

=item $chores->has_ended

=item $chores->finish

Waits for the end of the chore.  Returns what has failed, or an empty string.

=item $chores->abandon

Ends the chore, whatever has become of it.

=back

=cut

sub begin
{
	my ($self, $name, $primary, $standby) = @_;
	my ($database, $sizes) = @$self{qw(database sizes)};

	@$self{qw(name primary standby output)} = ($name, $primary, $standby, '');
	$self->{dump} = $database->volume($primary, 'data') . '/dump';
	$database->limit_link($primary, $sizes->{link})
	  if $name eq 'saturated link';

	local %ENV = (
		%ENV,
		$name eq 'clone'
		? ()
		: ( PGHOST => "10.9.0.1$primary",
			PGPORT => $database->node($primary)->port),
		PGDATABASE   => 'postgres',
		BACKUP       => $self->{backup},
		BULK_LINES   => int($sizes->{bulk} * 1024 / LINE),
		DIRTY_PAGES  => int($sizes->{dirty} / 8),
		DUMP         => $self->{dump},
		FORMAT       => '%0' . LINE . '.0f',
		STANDBY      => $standby,
		STANDBY_DATA => $database->node($standby)->data_dir);
	$self->{run} = IPC::Run::start(
		[
			PgLeader::Process::limited(
				'bash',                      '-c',
				$prologue . $scripts{$name}, $name,
				$database->launcher($standby))
		],
		'<',
		\undef,
		'>&',
		\$self->{output});
	return;
}

sub has_ended
{
	my ($self) = @_;
	return PgLeader::Process::has_ended($self->{run});
}

sub finish
{
	my ($self) = @_;
	my ($database, $name) = @$self{qw(database name)};
	my $error = $self->{run}->finish ? '' : "status $?: $self->{output}";

	print map { "# $name: $_\n" } split /\n/, $self->{output};
	system_or_bail('rm', '-rf', @$self{qw(backup dump)});
	$database->note_whether_running($self->{standby}) if $name eq 'clone';
	if ($name eq 'saturated link' && !$database->free_link($self->{primary}))
	{
		$error ||= 'no packet has had to wait';
	}
	return $error =~ s/\s+/ /gr;
}

sub abandon
{
	my ($self) = @_;

	$self->{run}->signal('TERM') unless $self->has_ended;
	$self->finish;
	return;
}

1;
