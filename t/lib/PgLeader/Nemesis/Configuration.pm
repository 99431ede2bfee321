
=head1 NAME

PgLeader::Nemesis::Configuration - changes of the shared configuration, and rolling restarts

=head1 SYNOPSIS

  my $configuration = PgLeader::Nemesis::Configuration->new($nemesis, $database);

  $configuration->begin('setting changed', [$id], 0.3);
  $database->wait_for(sub { $configuration->has_ended }, 'the command');
  note $configuration->differences;

=head1 DESCRIPTION

Each of these faults of L<PgLeader::Nemesis::Members> is a command of pg_leaderctl on the host
of some node, or on all hosts at once.  It runs in the background, so that it can be killed, or meet
other faults.

Unless other faults disturb it, a majority has to stream all the time.  Several runs that are not
killed must restart no node twice, and change the primary at most once.

A command that succeeds decides the value of its settings.  After one that does not, they
may have the former values or the new ones, but the same on all nodes.  A command with a bad
value must change nothing, however it ends.

=cut

package PgLeader::Nemesis::Configuration;

use strict;
use warnings;

use PgLeader::Playbook;
use PgLeader::Process;
use PostgreSQL::Test::Utils;

# The value of a setting that is not shared.
use constant OWN => 'not shared';

# The rules count as a setting.  Its value is the number of a role that they reject.
use constant RULES => 'pg_hba.conf';

# The range of each setting, in the unit of pg_settings.  Backups are restored with
# max_locks_per_transaction = 128, the default of version 19, which must be enough for all WAL.
my %by_reload =
  (work_mem => [ 1000, 9000 ], deadlock_timeout => [ 500, 2000 ]);
my %by_restart = (
	shared_buffers            => [ 256, 1024 ],
	max_locks_per_transaction => [ 40,  64 ]);
my @settings = sort keys %by_reload, keys %by_restart;

my @bad_values =
  qw(deadlock_timeout=soon max_connections=2 wal_level=minimal fsync=off
  shared_buffers=7TB ssl=on session_preload_libraries=missing max_wal_senders=0
  pg_leader.heartbeat_interval=9s default_transaction_read_only=on);

# Each gets a number from 0 to 1, and returns the arguments and the values that they set.
my %faults = (
	'setting changed'       => sub { _set($_[0], %by_reload) },
	'setting for a restart' => sub { _set($_[0], %by_restart) },
	'setting reset'         => \&_reset,
	'rules changed'         => \&_set_rules,
	'bad value'             => \&_set_bad_value,
	'rolling restart'       =>
	  sub { [ 'restart', $_[0] < 0.4 ? '--pending' : () ] },
	'switchover on all hosts' => sub { ['switchover'] });
$faults{'restart on all hosts'} = $faults{'rolling restart'};
$faults{'setting on all hosts'} = $faults{'setting changed'};

sub _set
{
	my ($part, %ranges) = @_;
	my %values;

	while (my ($name, $range) = each %ranges)
	{
		$values{$name} =
		  int($range->[0] + $part * ($range->[1] - $range->[0]));
	}
	return ([ qw(config set), map { "$_=$values{$_}" } sort keys %values ],
		%values);
}

sub _reset
{
	my ($part) = @_;
	my $name = $settings[ $part * @settings ];

	return ([ qw(config reset), $name ], $name => OWN);
}

sub _set_rules
{
	my ($part) = @_;
	my $file   = PostgreSQL::Test::Utils::tempdir() . '/rules';
	my $number = int($part * 1e6);

	append_to_file($file, <<"END");
local all rejected_$number reject
local all,replication all trust
host all,replication all samenet trust
END
	return ([ qw(config hba --yes), $file ], RULES, $number);
}

# The good value beside it must not take effect either.
sub _set_bad_value
{
	my ($part) = @_;
	return [ qw(config set work_mem=999),
		$bad_values[ $part * @bad_values ] ];
}

=head1 METHODS

=over

=item PgLeader::Nemesis::Configuration->faults

=item PgLeader::Nemesis::Configuration->new($nemesis, $database)

The nodes must run, and share nothing yet.

=item $configuration->summary

=cut

sub faults
{
	my @names = sort keys %faults;
	return @names;
}

sub new
{
	my ($class, $nemesis, $database) = @_;
	my $self = bless {
		nemesis  => $nemesis,
		database => $database,
		possible => { map { $_ => [OWN] } @settings, RULES },
		count    => { map { $_ => 0 } qw(succeeded failed killed) },
	}, $class;

	$self->{own} = { $self->_values_in_force($database->wait_for_primary) };
	return $self;
}

sub summary
{
	my ($self) = @_;

	return
	  sprintf
	  'commands about the configuration: %d succeeded, %d failed, %d killed',
	  @{ $self->{count} }{qw(succeeded failed killed)};
}

=item $configuration->begin($fault, \@ids, $part)

Starts the command on the hosts of these nodes.  A number from 0 to 1 chooses its values.

=item $configuration->has_ended

Whether no command runs any more.

=item $configuration->complete

Waits for the command, which nothing may disturb.  It then has to do what was asked.

=item $configuration->kill_after($seconds)

=cut

sub begin
{
	my ($self, $fault, $ids, $part) = @_;
	my $database = $self->{database};
	my ($arguments, %values) = $faults{$fault}->($part);
	my $command = $self->{command} = {
		title  => "pg_leaderctl @$arguments",
		values => \%values,
		is_bad => $fault eq 'bad value'
	};

	$self->{nemesis}->announce("nodes @$ids: $command->{title}");

	# Faults can silence a host, for which the command then waits.
	local $ENV{PGCONNECT_TIMEOUT} = 30;
	$command->{play} =
	  PgLeader::Playbook->start($database, $ids, @$arguments);
	return;
}

sub has_ended
{
	my ($self) = @_;
	my $command = $self->{command} // return 1;

	return 0 unless $command->{play}->has_ended;
	delete $self->{command};

	my $statuses      = $command->{play}->statuses;
	my $has_succeeded = $statuses =~ /(?:^|(?<!signal) )0\b/;
	my $outcome =
		$statuses =~ /signal/ ? 'killed'
	  : $statuses =~ /[1-9]/  ? 'failed'
	  :                         'succeeded';

	$self->{count}{$outcome}++;
	$command->{has_failed} = $outcome ne 'succeeded';
	$command->{report} =
	  "$command->{title}: $outcome: " . $command->{play}->output =~
	  s/\s+/ /gr;
	$self->{nemesis}->announce($command->{report});
	$self->{nemesis}->report("$command->{title} has crashed with $1")
	  if $statuses =~ /(signal (?!9\b)\d+)/;
	$self->{nemesis}->report($command->{report})
	  if $command->{is_bad} && $has_succeeded;

	while (my ($name, $value) = each %{ $command->{values} })
	{
		$self->{possible}{$name} = [] if $has_succeeded;
		push @{ $self->{possible}{$name} }, $value;
	}
	return 1;
}

sub complete
{
	my ($self) = @_;
	my $command = $self->{command};

	$self->kill_after($PostgreSQL::Test::Utils::timeout_default);
	$self->{nemesis}->report($command->{report})
	  if $command->{is_bad}
	  ? $command->{report} !~ /nothing was changed/
	  : $command->{has_failed};

	my $restarts = $command->{play}->restarts;
	$self->{nemesis}
	  ->report("$command->{title} has restarted the nodes $restarts times")
	  if $restarts =~
	  ($command->{title} =~ /switchover/ ? qr/[2-9]|1.*1/ : qr/[2-9]/);
	return;
}

sub kill_after
{
	my ($self, $seconds) = @_;
	my ($play, $title)   = @{ $self->{command} }{qw(play title)};
	my $has_ended = PgLeader::Process::within($seconds,
		sub { $play->look; $self->has_ended });

	$self->{nemesis}->report("during $title, " . $play->outages)
	  if $play->outages =~ /only/;
	return if $has_ended;
	$play->signal('KILL');
	$self->{database}
	  ->wait_for(sub { $self->has_ended }, 'the end of pg_leaderctl');
	return;
}

=item $configuration->differences

Waits until the shared configuration is one that the commands may have left, and is in force
on all nodes with data, or waits for a restart there.  Returns what still differs after the
usual time.

=item $configuration->final_differences

The same after C<restart --pending>, when nothing may wait any more.

=back

=cut

sub differences
{
	my ($self, $is_final) = @_;
	my @differences;

	PgLeader::Process::poll(
		sub {
			eval { @differences = $self->_compare($is_final); 1 }
			  or @differences = $@;
			return !@differences;
		});
	return @differences;
}

sub final_differences
{
	my ($self) = @_;

	$self->begin('rolling restart',
		[ $self->{database}->wait_for_primary ], 0);
	$self->complete;
	return $self->differences('final');
}

sub _values_in_force
{
	my ($self, $id) = @_;
	my $rows = $self->{database}->ask($id, <<'END');
SELECT name, setting FROM pg_settings
UNION ALL
SELECT 'pg_hba.conf', coalesce(string_agg(substring(user_name[1], '^rejected_(\d+)'), ' '), 'none')
FROM pg_hba_file_rules
END

	return map { @$_ } @$rows;
}

sub _compare
{
	my ($self, $is_final) = @_;
	my $database = $self->{database};
	my ($text, $rules) = @{
		$database->ask_primary(
			'SELECT settings, hba FROM pg_leader_fetch_config()')->[0]
	};
	my %shared = (
		map({ $_ => OWN } @settings, RULES),
		($text // '') =~ /^(\S+) = '(.*)'$/mg,
		map { (RULES, $_) } ($rules // '') =~ /rejected_(\d+)/);
	my @differences;

	foreach my $name (sort keys %shared)
	{
		my @possible = @{ $self->{possible}{$name} // [OWN] };

		push @differences,
		  "the shared $name is $shared{$name}, but should be " . join ' or ',
		  @possible
		  unless grep { $_ eq $shared{$name} } @possible;
	}
	foreach my $id ($database->data_nodes)
	{
		my %in_force = $self->_values_in_force($id);

		foreach
		  my $name (grep { $is_final || !$by_restart{$_} } @settings, RULES)
		{
			my $expected =
			  $shared{$name} eq OWN ? $self->{own}{$name} : $shared{$name};

			push @differences,
			  "$name is $in_force{$name} on node $id, not $expected"
			  if $in_force{$name} ne $expected;
		}
		foreach my $row (
			@{ $database->records($id, 'SELECT * FROM pg_leader_config') })
		{
			next
			  if $row->{state} eq 'applied'
			  || $row->{state} eq 'pending restart' && !$is_final;
			push @differences, join ': ',
			  "$row->{name} is $row->{state} on node $id",
			  $row->{detail} // ();
		}
	}
	return @differences;
}

1;
