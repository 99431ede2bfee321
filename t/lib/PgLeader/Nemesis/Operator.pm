
=head1 NAME

PgLeader::Nemesis::Operator - a careless operator, who runs commands at random

=head1 SYNOPSIS

  use PgLeader::Hosts;
  use PgLeader::Nemesis::Operator;

  my $operator = PgLeader::Nemesis::Operator->new;
  my @broken   = $operator->play($seed, sub { 0 });
  diag $_ foreach @broken ? $operator->steps : ();

=head1 DESCRIPTION

The other nemeses break a cluster that was set up correctly.  This one makes the mistakes of a
person or a playbook, after which there need not be a working cluster.  So it plays short episodes,
each on rebuilt hosts, and no command has to succeed.  This file carries the steps out.

  PgLeader::Operator::Plan      draws the steps
  PgLeader::Operator::Site      has the hosts, disks and servers
  PgLeader::Operator::Observer  gathers the facts after each step
  PgLeader::Operator::Judge     says which promises they break
  PgLeader::Operator::Follower  follows the hints afterwards, until the cluster is whole
  PgLeader::Operator::Topics    lets further modules add to all of this

=cut

package PgLeader::Nemesis::Operator;

use strict;
use warnings;

use parent 'PgLeader::Nemesis';

use Digest::MD5 qw(md5);
use List::Util  qw(all any);
use PgLeader::Build;
use PgLeader::Limits;
use PgLeader::Operator::Follower;
use PgLeader::Operator::Judge;
use PgLeader::Operator::Observer;
use PgLeader::Operator::Plan;
use PgLeader::Operator::Site;
use PgLeader::Operator::Topics;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More  ();
use Time::HiRes qw(clock_gettime CLOCK_MONOTONIC);

# Seconds.  Many commands wait for what never comes, so they get a short --timeout, and are killed if they
# go on for too long.  On a busy machine more of them fail, which breaks no promise.
use constant {
	TIMEOUT          => 8,
	DRY_TIMEOUT      => 3,
	CREATION_TIMEOUT => 15,
	PATIENCE         => 50,
	SETTLING         => 8
};

# Each gets the operator, the step and one of its hosts, and returns the keys under which the judge has to
# hear of that host.
my %events = (
	'missing volume' => sub {
		my ($self, undef, $host) = @_;

		$self->{site}->unmount($host);
		return 'parts';
	},
	'unreadable volume' => sub {
		my ($self, $step, $host) = @_;
		return $self->{site}->make_unreadable($host, $step->{how});
	},
	'moved volume' => sub {
		my ($self, $step, $host) = @_;

		$self->{site}->stop($host);
		$self->{site}->move($host, $step->{how} eq 'behind a link');
		$self->{site}->start($host);
		return $step->{how} eq 'behind a link' ? () : 'parts';
	},
	'copied volume' => sub {
		my ($self, $step, $host) = @_;

		$self->{site}->stop($step->{other});
		$self->{site}->copy($step->{other}, $host, $step->{how} ne 'alone');
		$self->{site}->start($step->{other});
		return 'destroys';
	},
	'rebuilt host' => sub {
		my ($self, $step, $host) = @_;

		$self->{site}->put_disk_aside($host);
		$self->{site}->rebuild($host, ($step->{how} // '') eq 'bare');
		return 'destroys';
	},
	'plain standby' => sub {
		my ($self, $step, $host) = @_;

		$self->accept_drop($host);
		$self->{site}->make_standby($step->{other}, $host);
		return 'destroys';
	},
	'promotion by hand' => \&_promote,
	'power cut'         => sub { return },
	'shutdown'          => sub { return $_[0]{site}->stop($_[2]) },
	'repair and boot'   =>
	  sub { return $_[0]{site}->repair($_[2]) ? 'mounts' : () },
	PgLeader::Operator::Topics::gather('actions'));

# What only leads to a starting situation.  Each gets the operator, the step and all of its hosts.
my %preparations = (
	'database'          => \&_make_used_database,
	'rows'              => \&_write_rows,
	'cluster'           => \&_make_cluster,
	'retirement'        => \&_retire,
	'promotion by hand' => \&_promote_for_certain);

=over

=item PgLeader::Nemesis::Operator->new

Makes the hosts.

=item $operator->play($seed, $is_over, follows => 1, steps => 2)

Plays the episode of that seed, and returns the promises that were broken.  It ends early at the
first step that breaks any, or when the function returns true.  With C<follows>, the follower of hints
takes over at its end.  C<steps> cuts it short.

=item $operator->plan($seed)

Returns the plan of that seed.

=item $operator->site, $operator->observer

The hosts, and the observer of the episode.

=item $operator->give_command($step), $operator->insist_on_command($step, @hosts)

Runs a command under the judge; or, for a starting situation, until it succeeds.

=item $operator->meaning($command)

Returns the keys that tell the judge what a command means, such as C<recover --yes>.

=item $operator->accept_drop(@hosts)

Says that these hosts are meant to replay all WAL, and so any C<DROP TABLE> too.

=item $operator->choose($count)

Draws a number below that one.

=item $operator->judge($deed, $may_have_acted)

Looks at the hosts, and gives the judge what has been done since the last look.

=item $operator->steps

The steps of the last episode, with the exit statuses of their commands, a line each.

=item $operator->checks, $operator->summary

How often each promise has applied, as a hash; and lines about all episodes.

=back

=cut

# The programs may be those of a commit from before that command.
sub _can_publish
{
	return
	  scalar(
		(run_command([qw(pg_leaderctl --help=all)]))[0] =~ /^  publish\b/m);
}

sub new
{
	my ($class) = @_;

	return bless {
		site        => PgLeader::Operator::Site->new,
		interrupter => PgLeader::Build::module('interrupter'),
		can_publish => _can_publish(),
		began       => clock_gettime(CLOCK_MONOTONIC),
		map { $_ => {} } qw(made outcomes checks)
	}, $class;
}

sub site
{
	my ($self) = @_;
	return $self->{site};
}

sub observer
{
	my ($self) = @_;
	return $self->{observer};
}

sub choose
{
	my ($self, $count) = @_;
	return int($self->_draw * $count);
}

sub plan
{
	my ($self, $seed) = @_;

	# Neighboring seeds would begin with similar numbers.
	$self->{chance}{common} = unpack('N', md5($seed)) >> 1;
	return PgLeader::Operator::Plan::draw(sub { $self->_draw });
}

sub play
{
	my ($self, $seed, $is_over, %options) = @_;
	my $plan = $self->plan($seed);

	# The follower is also to meet the faults that a plan repairs in its last step.
	pop @{ $plan->{steps} }
	  if $options{follows} && $plan->{steps}[-1]{event} && $self->_draw < 0.5;
	splice @{ $plan->{steps} }, $options{steps}
	  if $options{steps} && $options{steps} < @{ $plan->{steps} };

	$self->{$_} = [] foreach qw(steps findings gives_up join_files);
	$self->announce("seed $seed: " . PgLeader::Operator::Plan::title($plan));
	eval {
		$self->_play_plan($plan, $is_over);
		$self->_follow_hints
		  if $options{follows} && !$self->findings && !$is_over->();
		1;
	} or push @{ $self->{findings} }, "the episode could not go on: $@";
	$self->{site}->keep_logs("operator_$seed") if $self->findings;
	return $self->findings;
}

sub steps
{
	my ($self) = @_;
	return @{ $self->{steps} };
}

sub checks
{
	my ($self) = @_;
	return %{ $self->{checks} };
}

sub summary
{
	my ($self) = @_;

	return map {
		my $counts = $self->{$_};
		"$_: " . join ', ', map { "$counts->{$_} $_" } sort keys %$counts
	} qw(made outcomes checks);
}

sub announce
{
	my ($self, $words) = @_;

	push @{ $self->{steps} }, $words;
	Test::More::note sprintf '%8.3f  %s',
	  clock_gettime(CLOCK_MONOTONIC) - $self->{began}, $words;
	return;
}

sub _play_plan
{
	my ($self, $plan, $is_over) = @_;

	$self->{site}->renew(%{ $plan->{layout} });
	$self->{secrets}  = $plan->{layout}{secrets};
	$self->{observer} = PgLeader::Operator::Observer->new($self->{site});
	foreach my $step (@{ $plan->{preparation} })
	{
		my $action =
		  $step->{command}
		  ? \&insist_on_command
		  : $preparations{ $step->{event} } // \&_make_event;

		return if $is_over->();
		$self->announce('(' . PgLeader::Operator::Plan::words($step) . ')');
		PgLeader::Operator::Topics::gather('prepared', $self)
		  if ($step->{event} // '') eq 'base backup';
		$self->$action($step, @{ $step->{hosts} });
	}
	PgLeader::Operator::Topics::gather('prepared', $self);
	$self->{observer}->settle(SETTLING);
	$self->{facts} = $self->{observer}->look;
	$self->{judge} =
	  PgLeader::Operator::Judge->new($self->{observer}->acknowledged);

	foreach my $step (@{ $plan->{steps} })
	{
		last if $self->findings || $is_over->();
		$self->announce(PgLeader::Operator::Plan::words($step));
		$self->{made}{ $step->{event} // $step->{command} =~ s/ .*//r }++;
		$step->{event}
		  ? $self->judge($self->_make_event($step), 1)
		  : $self->give_command($step);
	}

	my %checks = $self->{judge}->checks;
	$self->{checks}{$_} += $checks{$_} foreach keys %checks;
	return;
}

sub _follow_hints
{
	my ($self) = @_;
	my $follower =
	  PgLeader::Operator::Follower->new($self, @$self{qw(site observer)})
	  or return;

	$self->{checks}{hints}++;
	push @{ $self->{findings} }, $follower->follow;
	return;
}

sub judge
{
	my ($self, $deed, $may_have_acted) = @_;
	my $before = $self->{facts};

	$self->{observer}->settle(SETTLING) if $may_have_acted;
	$self->{facts}    = $self->{observer}->look;
	$deed->{gives_up} = $self->{gives_up};
	$self->announce(
		'    hosts: ' . join ', ',
		map { $_->{state} // ($_->{server} ? 'silent' : 'down') }
		  @{ $self->{facts} });
	push @{ $self->{findings} },
	  $self->{judge}->verdict($before, $deed, $self->{facts});
	return;
}

#
# Events
#

sub _make_event
{
	my ($self,  $step)  = @_;
	my ($event, $hosts) = @$step{qw(event hosts)};
	my %deed;

	$self->{site}->switch_off(@$hosts)
	  if $event =~ /^(missing|unreadable|rebuilt|power)/;
	$self->{site}->stop(@$hosts) if $event eq 'repair and boot';
	foreach my $host (@$hosts)
	{
		push @{ $deed{$_} }, $host
		  foreach $events{$event}->($self, $step, $host);
	}
	$self->{site}->start(@$hosts) if $event eq 'repair and boot';
	return \%deed;
}

sub _promote
{
	my ($self, undef, $host) = @_;

	return if ($self->{observer}->answer($host)->{state} // '') ne 'plain';
	$self->accept_drop($host);
	$self->{site}
	  ->ask($host, 'SELECT pg_promote()', $PgLeader::Limits::answer_seconds);
	return 'parts';
}

sub accept_drop
{
	my ($self, @hosts) = @_;

	foreach my $row ($self->{observer}->dropped)
	{
		push @{ $self->{gives_up} }, map { [ $row, $_ ] } @hosts;
	}
	return;
}

#
# Commands
#

# If the host has none any more, the operator uses the copy that was fetched last.
sub _fetch_join_file
{
	my ($self, $host) = @_;

	return $self->{join_files}[$host] = $self->{site}->join_file($host)
	  // $self->{join_files}[$host] // '';
}

# Without "publish", an operator cannot help that a recovery which is meant to stay archives at once.
sub meaning
{
	my ($self, $command) = @_;

	return (
		command  => $command,
		tries    => $self->{can_publish} || $self->{is_trial},
		forces   => scalar($command =~ /^recover/),
		replaces => scalar($command =~ /^reinit|--replace-data/),
		$command =~ /^recover|--nodes=HERE/ ? (founds => []) : (),
		$command =~ /^(leave|remove)|--replace=/
		? (parts => [ $self->{site}->ids ])
		: ());
}

# Returns the arguments of a command, and what the judge has to know of their meaning.
sub _spell_out
{
	my ($self, $step) = @_;
	my $command   = $step->{command};
	my @arguments = split ' ', $command;
	my %meaning   = $self->meaning($command);

	if (my $list = $step->{list})
	{
		my $secret = $self->{secrets} > 1 ? $list->[0] : 0;

		push @arguments, '--nodes=' . join(',', map { "10.9.0.1$_" } @$list),
		  '--secret-file='
		  . $self->{site}->private_file('secret', sprintf "%064d\n", $secret);
		$meaning{founds} = $meaning{told} = $list;
	}
	if ($command =~ /--secret-file=FILE/)
	{
		my $text = $self->_fetch_join_file($step->{other});
		my $file = $self->{site}->private_file('cluster.join', $text);

		s/=FILE$/=$file/ foreach @arguments;
		$meaning{told} = [ $text =~ /10\.9\.0\.1(\d)/g ];
	}
	PgLeader::Operator::Topics::gather('spell_out', $self, $step,
		\@arguments, \%meaning);
	return (\@arguments, \%meaning);
}

sub _command_line
{
	my ($self, $host, @arguments) = @_;
	my @words = (
		'pg_leaderctl', @arguments,
		$self->{site}->options($host, $arguments[0]));

	push @words, "--address=10.9.0.1$host"
	  if "@arguments" =~ /^(recover|setup --secret-file)/;
	s/=HERE$/=10.9.0.1$host/ foreach @words;
	PgLeader::Operator::Topics::gather('command_line', $self->{site}, $host,
		\@words);
	return @words;
}

# A refusal and a failure halfway have the same exit status.  It is a refusal if the dry run has failed too,
# and no wait can have run out in either.
sub _has_failed_at_once
{
	my ($run) = @_;
	return $run && $run->{status} eq '1' && $run->{seconds} < $run->{timeout};
}

sub _outcome
{
	my ($run, $dry_run) = @_;

	return 'done' if $run->{status} eq '0';
	return 'refused'
	  if $run->{status} eq '3'
	  || _has_failed_at_once($run) && _has_failed_at_once($dry_run);
	return 'unknown';
}

# Runs the command of a step once on each of its hosts, has the result judged, and returns the runs.
sub _run_command
{
	my ($self, $step, $arguments, %deed) = @_;
	my $may_create = $step->{command} eq 'setup'
	  && @{ $step->{hosts} } == @{ $step->{list} };
	my $timeout =
		$deed{is_dry} ? DRY_TIMEOUT
	  : $may_create   ? CREATION_TIMEOUT
	  :                 $step->{timeout} // TIMEOUT;

	# With --json, a command does not say that it waits.
	my @options = (
		$deed{meanwhile} ? ()                   : '--json',
		$timeout         ? "--timeout=$timeout" : (),
		$deed{is_dry}    ? '--dry-run'          : ());
	my %lines =
	  map { $_ => [ $self->_command_line($_, @$arguments, @options) ] }
	  @{ $step->{hosts} };
	my %prefixes;

	return if $self->findings;
	$prefixes{ $step->{victim} } = [
		'env',                      "LD_PRELOAD=$self->{interrupter}",
		"INTERRUPT_AT=$step->{at}", "INTERRUPT_BY=$deed{interruption}"
	  ]
	  if $deed{interruption};
	my @runs = $self->{site}->run_beside($deed{meanwhile}, PATIENCE,
		map { [ $_, @{ $prefixes{$_} // [] }, @{ $lines{$_} } ] }
		  @{ $step->{hosts} });

	while (my ($index, $run) = each @runs)
	{
		$run->{words}   = $lines{ $run->{host} };
		$run->{timeout} = $timeout || TIMEOUT;
		$run->{outcome} = _outcome($run, $deed{dry_runs}[$index]);
		$run->{denies_change} =
		  $run->{status} eq '0' && $run->{output} =~ /"changed": ?false/;
		$self->{outcomes}{ $run->{outcome} }++ unless $deed{is_dry};
		push @{ $self->{findings} },
		  "the command has crashed on host $run->{host}"
		  if $run->{status} !~ /^([0-3]|signal 9)$/;
	}
	$self->announce('    '
		  . ($deed{is_dry} ? 'dry run' : 'exit status') . ': '
		  . join(', ', map { $_->{status} } @runs));

	my $has_acted = !$deed{is_dry}
	  && any { !_has_failed_at_once($_) && !$_->{denies_change} } @runs;
	$self->judge({ %deed, runs => \@runs }, $has_acted);
	return @runs;
}

sub give_command
{
	my ($self, $step)   = @_;
	my ($command, $how) = @$step{qw(command how)};
	local $self->{is_trial} = $step->{is_trial};
	my ($arguments, $meaning) = $self->_spell_out($step);
	my $run = sub { $self->_run_command($step, $arguments, %$meaning, @_) };
	my %interruptions = (
		'killed'             => 'kill',
		'killed, then again' => 'kill',
		'failing'            => 'failure',
		'held up'            => 'run sleep 5');

	my @dry_runs =
	  $how eq 'after a dry run' ? $run->(is_dry => 1, parts => []) : ();

	$self->accept_drop(@{ $step->{hosts} }) if $command =~ /^setup(?!.*HERE)/;
	my @runs =
	  $run->(dry_runs => \@dry_runs, interruption => $interruptions{$how});

	@runs = $run->() if $how eq 'killed, then again';
	@runs =
	  $run->(is_repeated => !$meaning->{replaces}
		  && $command !~ /^(restart|switchover)/)
	  if $how eq 'twice'
	  && all { $_->{outcome} eq 'done' } @runs;
	PgLeader::Operator::Topics::gather('afterwards', $self, $step, @runs);
	return;
}

#
# Starting situations.  These have to succeed, however long that takes.
#

sub insist
{
	my ($what, $attempt) = @_;
	return PgLeader::Process::poll($attempt) || die "could not $what\n";
}

sub insist_on_command
{
	my ($self, $step, @hosts) = @_;
	my ($arguments) = $self->_spell_out($step);

	return insist(
		"run $step->{command}",
		sub {
			all { $_->{status} eq '0' } $self->{site}->run(
				$PostgreSQL::Test::Utils::timeout_default,
				map { [ $_, $self->_command_line($_, @$arguments) ] } @hosts);
		});
}

sub _write_rows
{
	my ($self, undef, @hosts) = @_;

	return insist(
		'commit',
		sub {
			any { $self->{observer}->commit($_) } @hosts;
		});
}

sub _make_used_database
{
	my ($self, $step, $host) = @_;
	my $site = $self->{site};

	$site->rebuild($host);
	$site->configure($host, $site->archive->lines)
	  if $site->layout->{has_archive} && !$self->{observer}->acknowledged;
	$site->start($host);
	return $self->_write_rows($step, $host);
}

sub _make_cluster
{
	my ($self, undef, @hosts) = @_;

	$self->insist_on_command(
		@hosts > 1
		? { command => 'setup', list => \@hosts }
		: { command => 'setup --nodes=HERE' },
		@hosts);
	$self->_share_archive(@hosts)
	  if $hosts[0] == 0 && $self->{site}->layout->{has_archive} eq 'shared';
	return $self->_fetch_join_file($hosts[0]);
}

# This has the same result as the manual's way, but needs no restart.
sub _share_archive
{
	my ($self, @hosts) = @_;
	my $site     = $self->{site};
	my %settings = $site->archive->settings;

	# The reload comes with the shared values.
	foreach my $host (@hosts)
	{
		$site->unconfigure($host, $_) foreach keys %settings;
	}
	insist(
		'share the archive',
		sub {
			all { $_->{status} eq '0' } $site->run(
				$PostgreSQL::Test::Utils::timeout_default,
				[
					$hosts[0],
					qw(pg_leaderctl config set),
					map { "$_=$settings{$_}" } sort keys %settings
				]);
		});
	return;
}

sub _retire
{
	my ($self, undef, $host) = @_;

	$self->{site}->stop($host);
	return $self->insist_on_command({ command => "remove db$host" }, 0);
}

sub _promote_for_certain
{
	my ($self, $step, $host) = @_;

	insist('promote', sub { $self->_promote($step, $host) });
	return $self->_write_rows($step, $host);
}

1;
