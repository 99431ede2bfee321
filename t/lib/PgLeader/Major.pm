
=head1 NAME

PgLeader::Major - runs "pg_leaderctl upgrade" on the nodes of a cluster

=head1 SYNOPSIS

  my $major = PgLeader::Major->new($cluster);
  $major->begin($_) foreach $cluster->ids;
  $major->ends_ok($_, qr/runs PostgreSQL/, "node $_") foreach $cluster->ids;
  $major->data_ok('after the upgrade');

=head1 DESCRIPTION

For the tests in F<t/major>.  The old version is the one in PATH, and NEW_BINDIR has the
programs of the new one.  C<make check-major> provides both.

=over

=cut

package PgLeader::Major;

use strict;
use warnings;

use IPC::Run;
use PgLeader::Build;
use PgLeader::Limits;
use PgLeader::Names;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

our $bindir = $ENV{NEW_BINDIR} // die 'run this by "make check-major"';
our ($from) = `postgres -V`           =~ /(\d+)/;
our ($to)   = `'$bindir/postgres' -V` =~ /(\d+)/;

my @all;
my $runs = 0;
my $test = $$;

END
{
	local $? = $?;
	$_->kill_kill(grace => 1) foreach $$ == $test ? @all : ();
}

=item PgLeader::Major::adapt_catalog()

Returns a statement after which the new version accepts a database.  From November 2026 on, minor
releases give each column an option that earlier minor releases of later versions refuse.  The
installations of a test need not be of the same date.

=cut

sub adapt_catalog
{
	our $is_known //= slurp_file("$bindir/postgres") =~ /pg_attver/ ? 1 : 0;

	return $is_known
	  ? 'SELECT'
	  : q{UPDATE pg_attribute SET attoptions = NULL WHERE attoptions::text ~ 'pg_attver' AND attrelid >= 16384};
}

=item PgLeader::Major->new($cluster)

Call it when the cluster has all its tables.  It applies adapt_catalog(), also to witnesses.

=item $major->adapt

Applies it again on the primary, after a table or a view was made.

=item $major->settle

Waits until each voter could take over.  On one host, a tablespace leaves the standbys a note,
so the cluster is never healthy.

=cut

sub new
{
	my ($class, $cluster) = @_;
	my $self = bless { cluster => $cluster }, $class;

	$self->adapt;
	foreach my $id ($cluster->witnesses)
	{
		$cluster->stop('fast', $id);
		IPC::Run::run(
			[
				qw(postgres --single -D), $cluster->node($id)->data_dir,
				'postgres'
			],
			'<',
			\(adapt_catalog() . "\n"),
			'>&',
			\my $output) or die 'could not adapt the witness';
		$cluster->start($id);
	}
	$self->settle;
	return $self;
}

sub adapt
{
	my ($self) = @_;
	my $cluster = $self->{cluster};

	$cluster->node($cluster->wait_for_primary)->safe_psql($_, adapt_catalog())
	  foreach $self->databases;
	return;
}

sub settle
{
	my ($self)  = @_;
	my $cluster = $self->{cluster};
	my $voters  = join ', ', $cluster->voters;

	$cluster->wait_for_standbys($cluster->wait_for_primary);
	$cluster->wait_for(
		sub {
			!@{
				$cluster->ask_primary(
						"SELECT FROM pg_leader_peers WHERE NOT is_self"
					  . " AND (NOT reachable OR rank IS NULL AND node_id IN ($voters))"
				)
			};
		},
		'every voter to have a rank');
	return;
}

sub databases
{
	my ($self) = @_;

	return map { $_->[0] } @{
		$self->{cluster}->ask_primary(
			'SELECT datname FROM pg_database WHERE NOT datistemplate ORDER BY 1'
		)
	};
}

=item $major->begin($id, @options)

Starts the command for a node.  With a first option such as C<< { kill => 3 } >> or
C<< { failure => 'rename global' } >>, it is interrupted as "interrupter.c" explains.  A first option
that is an array has variables for its environment, as C<NAME=VALUE>.

=item $major->said($id), $major->steps($id)

What that run has printed so far, and the steps that it has reached.

=item $major->has_ended($id)

=item $major->keep_writing($writer)

Reads the output of that PgLeader::Writer during each wait for a command.  The writer would
otherwise stand still as soon as its pipe is full.

=item $major->await($id, $pattern)

Waits until it has printed that, and dies if it ends before.

=item $major->end($id, $signal)

Waits for its end, and returns its exit status or C<killed>.

=item $major->ends_ok($id, $pattern, $name)

Tests that the status, a colon, a blank and the output match the pattern.

=item $major->run_ok($id, \@options, $pattern, $name)

begin(), and then ends_ok().

=cut

sub begin
{
	my ($self, $id, @options) = @_;
	my @variables = ref $options[0] eq 'ARRAY' ? @{ shift @options } : ();
	my ($way, $step) = ref $options[0] ? %{ shift @options } : ();
	my @interrupter =
	  $way
	  ? (
		'LD_PRELOAD=' . PgLeader::Build::module('interrupter'),
		"INTERRUPT_BY=$way", "INTERRUPT_AT=$step")
	  : ();
	my $log = $self->{logs}[$id] =
		($PostgreSQL::Test::Utils::test_logfile =~ s/regress_log_//r)
	  . '_run'
	  . ++$runs
	  . "_node$id.log";

	append_to_file($log, '');
	push @all,
	  $self->{runs}[$id] = IPC::Run::start(
		[
			'env',     @variables, @interrupter, "$bindir/pg_leaderctl",
			'upgrade', '-D', $self->{cluster}->node($id)->data_dir, @options
		],
		'<',
		'/dev/null',
		'>>', $log, '2>&1');
	return;
}

sub said
{
	my ($self, $id) = @_;
	return unnamed(slurp_file($self->{logs}[$id]));
}

sub steps
{
	my ($self, $id) = @_;
	my @steps = $self->said($id) =~ /^step: (.*)$/mg;
	return @steps;
}

sub has_ended
{
	my ($self, $id) = @_;

	$self->{runs}[$id]->reap_nb;
	return !$self->{runs}[$id]->pumpable;
}

sub keep_writing
{
	my ($self, $writer) = @_;

	$self->{writer} = $writer;
	return;
}

# Waits until the function is true, or the node's command has ended.  The time limit begins anew
# whenever the command of any node prints something.
sub _follow
{
	my ($self, $id, $is_there) = @_;
	my $printed = sub {
		join ' ', map { -s } grep { defined } @{ $self->{logs} };
	};

	until ($is_there->() || $self->has_ended($id))
	{
		my $before = $printed->();

		PgLeader::Process::poll(
			sub {
				$self->{writer}->written if $self->{writer};
				$printed->() ne $before
				  || $is_there->()
				  || $self->has_ended($id);
			})
		  or die "the command of node $id does not go on:\n"
		  . $self->said($id);
	}
	return;
}

sub await
{
	my ($self, $id, $pattern) = @_;

	$self->_follow($id, sub { $self->said($id) =~ $pattern });
	die "node $id has not said $pattern:\n" . $self->said($id)
	  if $self->said($id) !~ $pattern;
	return;
}

sub end
{
	my ($self, $id, $signal) = @_;
	my $run = $self->{runs}[$id];

	$run->signal($signal) if $signal;
	$self->_follow($id, sub { 0 });
	$run->finish;
	my $status = $run->full_result(0);
	print "# pg_leaderctl upgrade on node $id: status $status\n",
	  $self->said($id);
	$self->{cluster}->note_whether_running($id);
	return
		($status & 127) == 9 ? 'killed'
	  : $status & 127        ? "signal $status"
	  :                        $status >> 8;
}

sub ends_ok
{
	my ($self, $id, $pattern, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $status = $self->end($id);

	return like("$status: " . $self->said($id), $pattern, $name);
}

sub run_ok
{
	my ($self, $id, $options, $pattern, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	$self->begin($id, @$options);
	return $self->ends_ok($id, $pattern, $name);
}

=item $major->upgrade_ok(@ids)

Runs the command on these nodes at the same time, and tests that each gets the new version.

=item $major->upgraded_ok(@ids)

The same for runs that have begun already.

=cut

sub upgrade_ok
{
	my ($self, @ids) = @_;

	$self->begin($_) foreach @ids;
	return $self->upgraded_ok(@ids);
}

sub upgraded_ok
{
	my ($self, @ids) = @_;

	foreach my $id (@ids)
	{
		$self->ends_ok(
			$id,
			qr/\A0: .*^node $id runs PostgreSQL $to$/ms,
			"node $id is upgraded") or die 'the upgrade has failed';
	}
	return;
}

=item $major->version($id)

The major version of the node's running server.

=item $major->work($id)

The path of the node's work directory.

=item $major->phase($id)

The number of the phase that the node has recorded, or 0.

=item $major->leftovers($id)

The files of an upgrade, and the tablespace directories of the other version, that the node has.

=cut

sub version
{
	my ($self, $id) = @_;

	return $self->{cluster}->node($id)
	  ->safe_psql('postgres',
		q{SELECT current_setting('server_version_num')::int / 10000});
}

sub work
{
	my ($self, $id) = @_;

	return $self->{cluster}->node($id)->data_dir
	  . '/pg_leader.upgrade/pgsql_tmp.work';
}

sub phase
{
	my ($self, $id) = @_;
	my $record = $self->work($id) . '/record';

	return -e $record ? (slurp_file($record) =~ /^phase=(\d+)/m)[0] : 0;
}

sub leftovers
{
	my ($self, $id) = @_;
	my $data  = $self->{cluster}->node($id)->data_dir;
	my $other = slurp_file("$data/PG_VERSION") == $to ? $from : $to;

	return join ' ',
	  grep { -e }
	  glob
	  "$data/pg_leader.upgrade $data/{pg_wal,pg_tblspc/*}/pgsql_tmp.upgrade $data/pg_tblspc/*/PG_${other}_*";
}

=item $major->dump($id, @options)

A dump of all databases by the new version's pg_dump, without comments and without the values of
sequences, in which a standby is ahead.

=item $major->data_ok($name)

Tests that pg_amcheck passes on each running node with data, and that their dumps agree.  Each
database needs the extension C<amcheck>, and no client may be writing.

=back

=cut

sub dump
{
	my ($self, $id, @options) = @_;
	my $text = '';

	foreach my $database ($self->databases)
	{
		IPC::Run::run(
			[
				"$bindir/pg_dump", '--no-unlogged-table-data', @options,
				$self->{cluster}->node($id)->connstr($database)
			],
			'>',
			\my $output) or die "could not dump $database on node $id";
		$text .= $output;
	}
	return $text =~ s/^(--|\\(un)?restrict|SELECT pg_catalog.setval).*\n//mgr;
}

sub data_ok
{
	my ($self, $name) = @_;
	my $cluster = $self->{cluster};
	my $primary = $cluster->wait_for_standbys($cluster->wait_for_primary);
	my $dump    = $self->dump($primary);
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	foreach my $id (grep { !$cluster->is_witness($_) } $cluster->running)
	{
		my $node = $cluster->node($id);

		command_ok(
			[
				"$bindir/pg_amcheck", '--heapallindexed', '-h', $node->host,
				'-p', $node->port, map { ('-d', $_) } $self->databases
			],
			"$name: pg_amcheck passes on node $id");
		ok($self->dump($id) eq $dump,
			'... and its dump is that of the primary')
		  if $id != $primary;
	}
	return;
}

1;
