
=head1 NAME

PgLeader::Nemesis::Shop - an application that relies on what a plain server gives it

=head1 SYNOPSIS

  my $shop = PgLeader::Nemesis::Shop->new($database, $connection);
  $shop->start;
  ...
  $shop->finish;
  my ($requests, $decoded) = $shop->records;

=head1 DESCRIPTION

Its clients are those of repeater.c, and script/dev/test/check_defaults.pl judges what they
were told.  A I<writer> inserts rows into the table C<sale>.  Pooled I<readers> ask for the last
of these, and a connector decodes them from a slot, which it creates whenever it is missing.
I<Drawers> take numbers from a sequence, and a I<keeper> fills an unlogged table.

=cut

package PgLeader::Nemesis::Shop;

use strict;
use warnings;

use IPC::Run;
use PgLeader::Build;
use PgLeader::Chronicle;
use PgLeader::Consumers;
use PgLeader::Process;
use PostgreSQL::Test::Utils;

# As in the README.
use constant TIMEOUTS =>
  'tcp_user_timeout=5000 keepalives_idle=2 keepalives_interval=1 keepalives_count=3';

# A GiST index that was kept is the hardest to go on with.
my $objects = <<'END';
CREATE TABLE sale (id bigint PRIMARY KEY);
CREATE SEQUENCE invoice;
CREATE UNLOGGED TABLE stage (id bigint PRIMARY KEY);
CREATE INDEX ON stage USING gist (int8range(id, id + 1));
CREATE ROLE app LOGIN;
GRANT ALL ON sale, invoice, stage TO app
END

my $keep = <<'END';
WITH new AS (INSERT INTO stage VALUES ($1) RETURNING id)
SELECT pg_leader_node_id() || ' ' || range_agg(int8range(id, id + 1))::text
FROM (TABLE stage UNION ALL TABLE new) AS all_rows
END

my $read = 'SELECT coalesce(max(id), 0) FROM sale';
my $draw = q{SELECT nextval('invoice')};

# Milliseconds between requests, and the statement.  While one drawer waits for the standbys to get
# the sequence's record, the others have to use up its 32 numbers before the lease lapses.
my %clients = (
	writer            => [ 20,  'INSERT INTO sale VALUES ($1)' ],
	'reader-simple'   => [ 50,  $read ],
	'reader-extended' => [ 50,  "$read WHERE \$1 > 0" ],
	'drawer-simple'   => [ 20,  $draw ],
	'drawer-extended' => [ 20,  "$draw WHERE \$1 > 0" ],
	'drawer-block'    => [ 20,  "BEGIN; $draw; COMMIT" ],
	keeper            => [ 200, $keep ]);

=head1 METHODS

=over

=item PgLeader::Nemesis::Shop->new($database, $connection)

Creates the objects, and starts the connector.  The servers need C<wal_level = logical>.

=item $shop->start

Starts the clients that do not run.

=item $shop->records

The paths of the requests, and after finish() of what the connector has decoded.

=cut

sub new
{
	my ($class, $database, $connection) = @_;
	my $self = bless {
		database   => $database,
		connection => "$connection " . TIMEOUTS,
		requests   => "$PostgreSQL::Test::Utils::log_path/requests",
		decoded    => "$PostgreSQL::Test::Utils::log_path/decoded",
		running    => {},
	}, $class;

	append_to_file($self->{requests}, '');
	$database->ask_primary($objects);
	$self->{consumers} =
	  PgLeader::Consumers->new($database, $self->{connection});
	$self->{consumers}->start_service(
		'connector',
		qw(pg_recvlogical --slot=connector --create-slot --if-not-exists --start --no-loop),
		qw(--status-interval=1 --fsync-interval=1 --option=skip-empty-xacts),
		"--dbname=$self->{connection} user=consumer",
		'--file=' . $self->{consumers}->decoded_file);

	# Its slot has to be older than the first sale.
	$self->_let_connector_catch_up or die "the connector gets nothing\n";
	return $self;
}

sub start
{
	my ($self) = @_;

	foreach my $name (grep { !$self->{running}{$_} } sort keys %clients)
	{
		my ($pause, $statement) = @{ $clients{$name} };

		$self->{running}{$name} = IPC::Run::start(
			[
				PgLeader::Build::program('repeater'),
				$name =~ /^reader/ ? '--pooled' : (),
				"$self->{connection} user=app",
				$name,
				$pause,
				$self->{next_number}{$name} // 1,
				$statement,
				$self->{requests}
			]);
	}
	return;
}

sub records
{
	my ($self) = @_;
	return @$self{qw(requests decoded)};
}

sub _stop
{
	my ($self, @names) = @_;
	my @clients = map { delete $self->{running}{$_} // () } @names;

	$_->signal('TERM') foreach @clients;
	$_->kill_kill(grace => $PostgreSQL::Test::Utils::timeout_default)
	  foreach @clients;
	return;
}

# An election may come in between, so the statement has to bear repetition.
sub _insist
{
	my ($self, $sql) = @_;
	my $database = $self->{database};

	return $database->wait_for(
		sub { $database->session($database->wait_for_primary)->query($sql) },
		"a primary to run $sql");
}

sub _record
{
	my ($self, $client, @numbers) = @_;
	my $now = sprintf '%.6f', PgLeader::Chronicle::now();

	# The clients write to this file too, so a line must not be split.
	append_to_file($self->{requests}, "$now $now $client $_ ok - -\n")
	  foreach @numbers;
	return;
}

=item $shop->await_keeper($seconds)

Waits until the keeper has the answer to a request that begins from now on.  Returns the lowest
row of its table, or undef after that time.

=item $shop->empty_stage

Empties the unlogged table, which stays empty until the next start().

=cut

sub await_keeper
{
	my ($self, $seconds) = @_;
	my $since  = PgLeader::Chronicle::now();
	my $offset = -s $self->{requests};

	return PgLeader::Process::within(
		$seconds,
		sub {
			my $text =
			  PgLeader::Chronicle::_new_lines($self->{requests}, \$offset);

			while (
				$text =~ /^([\d.]+) \S+ keeper \d+ ok \S+ \d+ \{\[(\d+),/mg)
			{
				return $2 if $1 > $since;
			}
			return undef;
		});
}

sub empty_stage
{
	my ($self) = @_;

	$self->_stop('keeper');
	my @numbers = slurp_file($self->{requests}) =~ / keeper (\d+) /g;
	$self->{next_number}{keeper} = 1 + ($numbers[-1] // 0);
	$self->_insist('TRUNCATE stage');
	$self->_record('truncate', 0);
	return;
}

=item $shop->finish

Ends the clients, gives the connector time to catch up, ends that too, and notes the final rows.

=back

=cut

sub finish
{
	my ($self) = @_;
	my $consumers = $self->{consumers};

	$self->_stop(keys %clients);
	my $rows = $self->_insist('SELECT id FROM sale');
	$self->_record('final', map { $_->[0] } @$rows);

	# A connector that is stuck is left to the judge.
	$self->_let_connector_catch_up;
	$consumers->stop_all;
	append_to_file($self->{decoded},
		$consumers->decoded =~ s/^table public\.(?!sale:).*\n//mgr);
	return;
}

# Returns whether it has.  A slot that is being created does not get the first marks.
sub _let_connector_catch_up
{
	my ($self) = @_;
	my $path   = $self->{consumers}->decoded_file;
	my $offset = -s $path || 0;
	my $mark   = ++$self->{marks};

	return PgLeader::Process::poll(
		sub {
			$self->_insist("INSERT INTO written VALUES (-$mark)");
			return PgLeader::Chronicle::_new_lines($path, \$offset) =~
			  /^table public\.written: INSERT: id\[bigint\]:-$mark$/m;
		});
}

1;
