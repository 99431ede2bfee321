
=head1 NAME

PgLeader::Playbook - runs pg_leaderctl on several hosts at once, and watches the streams meanwhile

=head1 SYNOPSIS

  my $play = PgLeader::Playbook->start($database, [ $database->ids ], 'restart');

  $play->finish;
  is($play->statuses, '0 0 0', 'all runs succeed');
  is($play->outages, '', 'a majority streams all the time');

=cut

package PgLeader::Playbook;

use strict;
use warnings;

use IPC::Run;
use List::Util qw(all);
use PgLeader::Limits;
use PgLeader::Process;
use PostgreSQL::Test::Utils;

# Of a server that accepts writes: how many voters have its WAL, and how many make a majority with the witnesses.
use constant STREAMS => <<'END';
SELECT 1 + (SELECT count(DISTINCT n.node_id) FROM pg_stat_replication, pg_leader_nodes AS n
    WHERE application_name ~ ('^pg_leader_' || n.node_id || '\M') AND n.role = 'voter' AND flush_lsn IS NOT NULL),
  quorum - (SELECT count(*) FROM pg_leader_nodes WHERE role = 'witness')
FROM pg_leader_status WHERE takes_writes
END

our @host_names;

sub _launcher
{
	my ($database, $id) = @_;

	return $database->launcher($id) unless @host_names;
	return (
		$database->launcher($id),
		qw(unshare --user --map-current-user --keep-caps --uts sh -c),
		'hostname "$0" && exec "$@"',
		$host_names[$id]);
}

=head1 METHODS

=over

=item PgLeader::Playbook->start($database, \@ids, @arguments)

Starts the command on the hosts of these nodes.  An argument that is a function is called with the ID,
and returns arguments.  Without IDs, the object only watches.

The hosts have one name, unless C<@PgLeader::Playbook::host_names> gives one for each ID.  A command
that begins after another has ended repeats it only on the same host.

=cut

sub start
{
	my ($class, $database, $ids, @arguments) = @_;
	my $folder = PostgreSQL::Test::Utils::tempdir();
	my $self   = bless {
		database => $database,
		runs     => [],
		looks    => 0,
		outages  => {},
		starts   => { map { $_ => $database->starts($_) } $database->running }
	}, $class;

	delete local @ENV{qw(PGHOST PGPORT PGDATABASE)};

	# A shell ignores it for tests that run in the background.
	local $SIG{INT} = 'DEFAULT';
	foreach my $id (@$ids)
	{
		my $run = { id => $id, file => "$folder/$id" };
		my @own = map { ref $_ ? $_->($id) : $_ } @arguments;

		unshift @own, '--pgdata=' . $database->node($id)->data_dir
		  unless grep { $_ eq '-d' } @own;

		# Each waits for a line, so that all begin together even on a busy machine.
		pipe my $gate, $run->{opener} or die "could not create a pipe: $!";
		$run->{harness} = IPC::Run::start(
			[
				'sh',                      '-c',
				'read -r go && exec "$@"', 'sh',
				_launcher($database, $id), 'pg_leaderctl',
				@own
			],
			'<', $gate, '>&',
			$run->{file});
		push @{ $self->{runs} }, $run;
	}
	syswrite $_->{opener}, "\n" foreach @{ $self->{runs} };
	close $_->{opener} foreach @{ $self->{runs} };
	return $self;
}

=item $play->has_ended

=item $play->signal($name, @ids)

Signals the runs on these hosts, or all.

=item $play->finish

Watches the streams until all runs have ended.  Returns the object.

=cut

sub has_ended
{
	my ($self) = @_;

	foreach my $run (grep { !defined $_->{status} } @{ $self->{runs} })
	{
		next if $run->{harness}->pumpable;
		$run->{harness}->finish;

		my $result = $run->{harness}->full_result(0);
		$run->{status} =
		  $result & 127 ? 'signal ' . ($result & 127) : $result >> 8;
	}
	return all { defined $_->{status} } @{ $self->{runs} };
}

sub signal
{
	my ($self, $name, @ids) = @_;

	foreach my $run (grep { !defined $_->{status} } @{ $self->{runs} })
	{
		$run->{harness}->signal($name)
		  if !@ids || grep { $_ == $run->{id} } @ids;
	}
	return;
}

sub finish
{
	my ($self) = @_;

	$self->{database}->wait_for(
		sub { $self->look; $self->has_ended },
		'the end of pg_leaderctl on all hosts');
	print "# on the host of node $_->{id}: exit status $_->{status}\n",
	  slurp_file($_->{file})
	  foreach @{ $self->{runs} };
	return $self;
}

=item $play->statuses, $play->output

Of all runs, in the order of their hosts.

=item $play->restarts

How often each node with data has started since the beginning, such as C<1 1 0>.

=cut

sub statuses
{
	my ($self) = @_;
	return join ' ', map { $_->{status} } @{ $self->{runs} };
}

sub output
{
	my ($self) = @_;
	return join '', map { slurp_file($_->{file}) } @{ $self->{runs} };
}

sub restarts
{
	my ($self) = @_;
	my $database = $self->{database};

	return join ' ',
	  map { $database->starts($_) - ($self->{starts}{$_} // 0) }
	  $database->data_nodes;
}

=item PgLeader::Playbook::primary_changes($database)

How many changes of primary are recorded.  This waits for the first commit of a new primary, which
admits writers before it records its own change.

=cut

sub primary_changes
{
	my ($database) = @_;
	my $sql =
	  q{SELECT (SELECT count(*) FROM pg_leader_primary_changes) FROM pg_leader_status WHERE server_state = 'primary'};

	return $database->wait_for(
		sub { $database->ask_primary($sql)->[0] },
		'the first commit of the primary')->[0];
}

=item $play->look

Asks the primary, if there is one, how many voters stream from it.

=item $play->outages

In words, when those were too few; or that no look has found a primary.  Empty if all was well.

=back

=cut

sub look
{
	my ($self) = @_;
	my $database = $self->{database};

	foreach my $id ($database->voters)
	{
		my $rows = $database->session($id)->query(STREAMS) // [];

		foreach my $row (@$rows)
		{
			my ($copies, $needed) = @$row;

			$self->{looks}++;
			$self->{outages}{
				"node $id was the primary while only $copies of $needed needed voters had its WAL"
			  } = 1
			  if $copies < $needed;
		}
	}
	return;
}

sub outages
{
	my ($self) = @_;

	return 'no primary was seen' unless $self->{looks};
	return join '; ', sort keys %{ $self->{outages} };
}

1;
