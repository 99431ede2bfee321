
=head1 NAME

PgLeader::MajorKills - kills "pg_leaderctl upgrade" at one step after the other

=head1 SYNOPSIS

  my $major = PgLeader::MajorKills->new;
  $major->undo_each_step($id, sub { ... });
  $major->repeat_each_step($id);

=head1 DESCRIPTION

A L<PgLeader::Major> for the tests F<t/major/interrupted_*.pl>.  F<upgrade_killer.c> says what the
steps are.  The name of a step begins with the phase that the node has recorded by then, which
F<src/bin/upgrade/upgrade.h> explains.  With C<STEP_STRIDE> in the environment, the kills are that
many steps apart, but the beginning and the end of the exchange are never left out.

=over

=cut

package PgLeader::MajorKills;

use strict;
use warnings;

use parent 'PgLeader::Major';

use IPC::Run;
use PgLeader::Assert;
use PgLeader::Build;
use PgLeader::Cluster;
use PgLeader::Snapshot;
use PostgreSQL::Test::Utils;
use Test::More;

my $from = $PgLeader::Major::from;

# The first step after which a repeated run goes on instead of beginning anew, the last step
# that can be undone on every kind of node, and the first step after the election.
our $EXCHANGE = '2 rename base to';
our $START    = '5 start the server';
our $ELECTED  = '5 record phase 6';

=item PgLeader::MajorKills->new(%params)

Starts a L<PgLeader::Cluster> with these parameters.  Node 0 is the primary, and by default 1 is a
standby and 2 a witness.  The table C<written> gets an index, and lies in a tablespace.  With
C<early_extension>, the extension is created in single-user mode, as by C<init> of version 0.5.

=item $major->cluster

=cut

sub new
{
	my ($class, %params) = @_;
	my $is_early = delete $params{early_extension};
	my $cluster =
	  PgLeader::Cluster->new(roles => [qw(voter voter witness)], %params);
	my $space = File::Spec->rel2abs(PostgreSQL::Test::Utils::tempdir());

	IPC::Run::run(
		[ qw(postgres --single -D), $cluster->node(0)->data_dir, 'postgres' ],
		'<',
		\"CREATE EXTENSION pg_leader\n",
		'>&',
		\my $output)
	  || die 'could not create the extension'
	  if $is_early;
	$cluster->start_database;
	$cluster->ask(0, $_)
	  foreach 'CREATE EXTENSION amcheck',
	  "CREATE TABLESPACE space LOCATION '$space'",
	  'ALTER TABLE written SET TABLESPACE space',
	  'CREATE INDEX written_id ON written (id)';
	$cluster->commit_row;

	my $self = $class->SUPER::new($cluster);
	$self->{space} = $space;

	# A command that is killed leaves its temporary directory, in which it has a socket.
	$self->{temporary} = PostgreSQL::Test::Utils::tempdir_short();
	return $self;
}

sub cluster { return $_[0]{cluster}; }

sub begin
{
	my ($self, @arguments) = @_;
	local $ENV{TMPDIR} = $self->{temporary};

	return $self->SUPER::begin(@arguments);
}

=item $major->kill_next($id, $series, @options)

Runs the command until it is killed at a step that no earlier run of that node and series has
reached.  Returns the step's name, or undef if the command has succeeded instead.  Dies if it has
failed.

=item $major->sealed_ok($id)

Kills the command when it has linked the tables, and tests that no server can start.

=item $major->meddled_ok($id)

Starts the server between the command's stop and its seal, and tests that the command goes back.

=cut

sub kill_next
{
	my ($self, $id, $series, @options) = @_;

	return $self->_kill($id, $series, $ENV{STEP_STRIDE} || 1,
		"$EXCHANGE|$START|$ELECTED", @options);
}

sub sealed_ok
{
	my ($self, $id) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	$self->_kill($id, 'sealed', 1_000_000, '1\.[0-9]+ record phase 2')
	  // die "node $id was not killed";
	return ok(!$self->cluster->try_start($id),
		"no server starts on node $id once its data has been measured");
}

sub meddled_ok
{
	my ($self, $id) = @_;
	my $node = $self->cluster->node($id);
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	local $ENV{KILL_MEDDLER} = sprintf q{pg_ctl start -s -D '%s' -l '%s'},
	  $node->data_dir, $node->logfile;

	$self->_begin_killed($id, 'meddled', 1_000_000, 'no step');
	return $self->ends_ok(
		$id,
		qr/\A1: .*server was started again.*were undone/s,
		"a start of node $id just before the seal is noticed");
}

sub _begin_killed
{
	my ($self, $id, $series, $stride, $also, @options) = @_;
	my $reached = "$self->{temporary}/$series.$id";
	my $killer  = PgLeader::Build::module('upgrade_killer');

	$self->begin(
		$id,
		[
			"LD_PRELOAD=$killer",
			'KILL_DATA=' . $self->cluster->node($id)->data_dir,
			"KILL_REACHED=$reached",
			"KILL_STRIDE=$stride",
			"KILL_ALSO=^($also)"
		],
		@options);
	return $reached;
}

sub _kill
{
	my ($self, $id, @arguments) = @_;
	my $reached = $self->_begin_killed($id, @arguments);
	my $status  = $self->end($id);

	return undef if $status eq '0';
	die "node $id, after a kill: status $status\n" . $self->said($id)
	  if $status ne 'killed';
	return (split /\n/, slurp_file($reached))[-1] =~ s{ /\S*/(?=\S)}{ .../}gr;
}

# After every other kill, tries to start a stopped server with the old programs, as a boot would.
# That has to fail while the database is sealed, or the files of the two versions are mixed.
sub _boot
{
	my ($self, $id) = @_;
	my $cluster = $self->cluster;
	my $data    = $cluster->node($id)->data_dir;

	return if $self->{kills}++ % 2 || $cluster->{running}{$id};
	my $is_old = -d "$data/global" && slurp_file("$data/PG_VERSION") == $from;
	die "node $id has started on a mixture of two versions"
	  if $cluster->try_start($id) && !$is_old;
	return;
}

=item $major->rows_ok($name, @ids)

Tests that these nodes have each row of the cluster's commit_row(), and a sound index on them.

=item $major->commits_ok($name)

Commits a row, and tests that the cluster is not paused, and that each running node with data has all rows.

=cut

sub rows_ok
{
	my ($self, $name, @ids) = @_;
	my $cluster = $self->cluster;
	my $sql =
	  q{SELECT count(*) FROM written, bt_index_check('written_id', true)};
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	$cluster->wait_for_sql($_, 'SELECT true') foreach @ids;
	return is_deeply(
		[ map { $cluster->value($_, $sql) } @ids ],
		[ ($cluster->committed_rows) x @ids ],
		"$name: nodes @ids have each row");
}

sub commits_ok
{
	my ($self, $name) = @_;
	my $cluster = $self->cluster;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	$cluster->commit_row;
	my $primary = $cluster->wait_for_standbys($cluster->wait_for_primary);
	is_now($cluster->value($primary, 'SELECT paused FROM pg_leader_status'),
		'f', "$name: the cluster is not paused");
	return $self->rows_ok($name,
		grep { !$cluster->is_witness($_) } $cluster->running);
}

=item $major->has_only_ok($id, $version, $name)

Tests that the node runs that major version, and has no file of the other, or of the upgrade.

=item $major->undo_ok($id, $name, @variables)

Runs the command with C<--undo>, and tests that the node then has only the old version.

=item $major->full_disk($id, $entry)

Returns the variables with which the command finds the node's disk full, until it has removed that
entry of its work directory.

=cut

sub has_only_ok
{
	my ($self, $id, $version, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	$self->cluster->wait_for_sql($id, 'SELECT true');
	return is($self->version($id) . $self->leftovers($id), $version, $name);
}

sub full_disk
{
	my ($self, $id, $entry) = @_;
	my $path = $self->work($id) . "/$entry";

	die "node $id has no $entry" if !-e $path;
	return ('LD_PRELOAD=' . PgLeader::Build::module('full_disk'),
		"FULL_WHILE=$path");
}

sub undo_ok
{
	my ($self, $id, $name, @variables) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	$self->begin($id, \@variables, '--undo');
	my $status = $self->end($id);
	die "$name: status $status\n" . $self->said($id) if $status ne '0';
	return $self->has_only_ok($id, $from, $name);
}

=item $major->undo_each_step($id, $check)

Kills the command at one step after the other, undoes it each time, and then calls the function
with a name for its tests.  Returns with the command killed at the beginning of the exchange.

=item $major->undo_each_rename($id, $check, @ids)

Does the same for the steps from there to the start of the new server.  To come to the exchange again
would take most of the test's time.  So each of these runs goes on from a snapshot of its beginning,
which is also the state on return.

If the undoing changes the rest of the cluster, name the other nodes, which are then in the snapshot
too.  Their servers must be stopped.

=cut

sub _undo_after
{
	my ($self, $id, $step, $check) = @_;
	my $name = "node $id is killed at \"$step\", and goes back";

	$self->_boot($id);
	$self->undo_ok($id, $name);
	$check->('... after that');
	return;
}

sub undo_each_step
{
	my ($self, $id, $check) = @_;

	while ((my $step = $self->kill_next($id, 'back')) !~ /^$EXCHANGE/)
	{
		$self->_undo_after($id, $step, $check);
	}
	return;
}

sub undo_each_rename
{
	my ($self, $id, $check, @others) = @_;
	my $cluster = $self->cluster;
	my $step    = "$EXCHANGE old/base";

	$self->save($id, @others);
	while (1)
	{
		$cluster->start(@others);
		$self->_undo_after($id, $step, $check);
		$self->restore;
		last if $step eq $START;
		$step = $self->kill_next($id, 'back');
	}
	return;
}

=item $major->save($id, @others), $major->restore

Takes a snapshot of these stopped nodes, and stops them and returns them to it.  A single node keeps
its present state file, since its peers remember that it has used that.

=cut

sub save
{
	my ($self, @ids) = @_;
	my $cluster = $self->cluster;

	$self->{saved}    = \@ids;
	$self->{rows}     = $cluster->committed_rows;
	$self->{snapshot} = PgLeader::Snapshot->new(
		(map { $cluster->node($_)->data_dir } @ids),
		(map { $cluster->node_directory($_) } @ids > 1 ? @ids : ()),
		(map { $self->{space} } grep { $_ == 0 } @ids));
	return;
}

sub restore
{
	my ($self) = @_;

	$self->cluster->stop('immediate', @{ $self->{saved} });
	$self->{snapshot}->restore;
	$self->cluster->{committed_rows} = $self->{rows};
	return;
}

=item $major->repeat_each_step($id, $last, @options)

Repeats the command with these options, and kills each run at a later step than the one before.
Returns after the kill at the step that begins with C<$last>, or without that when a run has
succeeded.  A primary that still takes writes commits a row after each kill.

=back

=cut

sub repeat_each_step
{
	my ($self, $id, $last, @options) = @_;
	my $cluster = $self->cluster;
	my $series  = @options ? 'undoing' : 'forward';
	my $earlier = \$self->{earlier}{"$series.$id"};

	while (1)
	{
		my $step = $self->kill_next($id, $series, @options);

		# kill_next() has died if this run could not go on.
		pass(   "node $id is killed at \"$$earlier\", and "
			  . (@options ? 'the undoing' : 'the upgrade')
			  . ' goes on')
		  if defined $$earlier;
		$$earlier = $step;
		last if !defined $step || defined $last && $step =~ /^$last/;
		$cluster->commit_row
		  if !@options
		  && $id == 0
		  && $step =~ /^[01]/
		  && $cluster->takes_writes($id);
		$self->_boot($id);
	}
	return;
}

1;
