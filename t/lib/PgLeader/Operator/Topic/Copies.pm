
=head1 NAME

PgLeader::Operator::Topic::Copies - the careless operator makes clusters from standbys and other copies

=head1 DESCRIPTION

This topic has C<recover>, a second site and a delayed standby, with their procedures from
F<docs/guide/migration.md> and F<docs/guide/nodes.md>.  It promises that a copy which is forced does not commit
beside a server that it could have asked, unless it is a drill, and that no drill writes to that server's archive.
Of copies that are forced at the same time and name each other, only one may commit.
It adds this fact of a host:

  names  the hosts that its data names, as members or in primary_conninfo

=cut

package PgLeader::Operator::Topic::Copies;

use strict;
use warnings;

use List::Util qw(any uniq);
use PgLeader::Limits;
use PgLeader::Operator::Judge qw(actors commit_in_turn has is_primary);
use PgLeader::Operator::Plan  qw(cluster step);
use PgLeader::Process;

my @production = (0, 1, 2);

my @recoveries = ('recover --yes', 'recover --yes', 'recover');

my $at_once = 'with a restart and no delay';

# What may happen to the source of a standby while a planned move waits for it.  Each gets the site and the source.
my %meanwhile = (
	'its source is stopped'   => sub { $_[0]->stop($_[1]) },
	'its source is restarted' =>
	  sub { $_[0]->stop($_[1]); $_[0]->start($_[1]) },
	'its source loses power'    => sub { $_[0]->switch_off($_[1]) },
	'all production is stopped' => sub { $_[0]->stop(@production) });

#
# The plan
#

sub _second_site
{
	my ($plan, @source) = @_;

	$plan->{layout}{has_archive} ||= $plan->pick('', 'own');
	$plan->intend([3], @recoveries);
	$plan->intend_procedure(
		('move') x 2,
		('rehearse a move') x 2,
		'take over', 'move with a wrong login');
	return @source,
	  step(
		'second site',
		$plan->pick([3], [3], [ 3, 4 ]),
		how => $plan->pick(
			'as an outsider',
			('with the settings of its source') x 2));
}

sub _delayed_standby
{
	my ($plan)  = @_;
	my @members = $plan->chance(0.4) ? @production : 0;
	my $host    = @members > 1       ? 3           : 1;
	my $delay   = $plan->pick('1h', '1h', '10ms');
	my $held    = $plan->weighted(
		'as it is'              => 2,
		'paused'                => 1,
		'with a target'         => 2,
		'paused, with a target' => $delay eq '1h' ? 1 : 10);
	my $follows_recipe =
	  $delay eq '1h' && $held !~ /target/ && $plan->chance(0.6);

	$plan->{delayed} = $host;
	$plan->intend([$host], @recoveries, 'recover --yes');
	$plan->intend_procedure('undo a mistake') if $follows_recipe;
	return cluster(@members), step('restore point', \@members),
	  step('rows', \@members),
	  step(
		'second site', [$host],
		how   => 'as an outsider',
		delay => $delay,
		note  => "delayed by $delay"),
	  @members > 1
	  && $plan->chance(0.5) ? { command => 'switchover', hosts => [0] } : (),
	  step('dropped table',
		\@members, $delay eq '1h' ? (spared => $host) : ()),
	  $plan->chance(0.7) ? step('checkpoint',    [ @members, $host ]) : (),
	  $held =~ /paused/  ? step('paused replay', [$host])             : (),
	  step('rows', \@members),
	  $held =~ /target/
	  ? _target($plan, step('recovery target', [$host]))
	  : (), !$follows_recipe
	  && $plan->chance(0.8) ? step('shutdown', \@members) : ();
}

sub _target
{
	my ($plan, $step) = @_;

	$step->{target} //= $plan->draw_target;
	$step->{how}    //= $at_once if $plan->chance(0.3);
	return $step;
}

sub situations
{
	return (
		'a delayed standby'          => \&_delayed_standby,
		'a second site of a cluster' =>
		  sub { _second_site($_[0], cluster(@production)) },
		'a second site of a plain primary' =>
		  sub { _second_site($_[0], step('database', [0])) });
}

sub favorites
{
	my %all = situations();
	return sort(keys %all), 'a delayed standby';
}

sub commands
{
	return (
		'recover'                              => 2,
		'recover --yes'                        => 4,
		'recover --yes --set=archive_mode=off' => 1);
}

sub events
{
	return (
		'second site'              => 1,
		'recovery target'          => 1,
		'wrong login of a standby' => 1);
}

sub complete
{
	my ($plan, $step) = @_;
	my $event = $step->{event} // '';

	_target($plan, $step) if $event eq 'recovery target';
	if ($event eq 'second site')
	{
		$step->{hosts} = [ $plan->pick(3, 4) ] if $step->{hosts}[0] < 3;
		$step->{how} =
		  $plan->pick('as an outsider', 'with the settings of its source');
	}
	return if ($step->{command} // '') !~ /^recover/;
	if ($step->{meanwhile})
	{
		delete @$step{qw(victim at)};
		$step->{how}     = 'once';
		$step->{timeout} = 20;
		$step->{note}    = "meanwhile $step->{meanwhile}";
	}
	elsif ($plan->chance(0.6))
	{
		$step->{timeout} = 0;
		$step->{note}    = 'without --timeout';
	}
	return;
}

sub procedures
{
	my ($plan) = @_;
	my $standby = sub {
		$plan->{situation} =~ /second site/ ? () : step('second site', [3]);
	};
	my $join =
	  sub { $plan->command('setup --secret-file=FILE', [4], other => 3) };

	return (
		'move' => sub {
			$standby->(),
			  $plan->command(
				'recover --yes',
				[3],
				meanwhile =>
				  $plan->pick('its source is stopped', sort keys %meanwhile)),
			  $join->();
		},
		'move with a wrong login' => sub {
			$standby->(), step('wrong login of a standby', [3]),
			  $plan->command('recover --yes', [3]);
		},
		'rehearse a move' => sub {
			$standby->(), step('shutdown', [3]),
			  $plan->command(
				$plan->pick(
					('recover --yes') x 2,
					'recover --yes --set=archive_mode=off'),
				[3],
				is_trial => 1);
		},
		'undo a mistake' => sub {
			my $hosts = [ $plan->{delayed} // 3 ];

			$plan->{delayed}
			  ? ()
			  : (
				step(
					'second site', $hosts,
					delay => '1h',
					note  => 'delayed by 1h'),
				step('dropped table', \@production)),
			  step(
				'recovery target', $hosts,
				how    => $at_once,
				target => 'the last restore point by time'),
			  step('shutdown', [ grep { !has($hosts, $_) } @production ]),
			  step('reset of the archive settings', $hosts),
			  $plan->command('recover --yes', $hosts);
		},
		'take over' => sub {
			$standby->(),
			  step('power cut', $plan->pick(\@production, \@production, [0])),
			  step('reset of the archive settings', [ 3, 4 ]),
			  $plan->command('recover --yes', [3]), $join->();
		});
}

#
# The events and commands
#

sub _is_plain_standby
{
	my ($operator, $host) = @_;
	my $facts = $operator->observer->answer($host);

	return $facts->{is_standby} && ($facts->{state} // '') eq 'plain';
}

# Makes an action of a function that is only for a plain standby that runs.
sub _on_standby
{
	my ($function) = @_;

	return sub {
		my ($operator, undef, $host) = @_;

		$function->(@_) if _is_plain_standby($operator, $host);
		return;
	};
}

sub _primary
{
	my ($operator) = @_;
	return (grep { $operator->observer->has_clients($_) } @production)[0];
}

# Gives a standby some time to get what production has written.  One whose replay is held may never ask for it.
sub _await_wal
{
	my ($operator, $host, $function) = @_;
	my $site = $operator->site;
	my $end  = $site->ask(_primary($operator) // return,
		'SELECT pg_current_wal_flush_lsn()')
	  or return;

	PgLeader::Process::within(
		3,
		sub {
			@{
				$site->ask($host,
					"SELECT 1 WHERE $function() >= '$end->[0][0]'") // []
			};
		});
	return;
}

sub _make_second_site
{
	my ($operator, $step, $host) = @_;
	my $site    = $operator->site;
	my $primary = _primary($operator) // return;
	my $members = $operator->observer->answer($primary)->{members};
	my $sources = join ',',
	  map { "10.9.0.1$_" } $members ? sort keys %$members : $primary;

	$operator->accept_drop($host);
	$site->make_standby(
		$primary,
		$host,
		"primary_conninfo = 'host=$sources target_session_attrs=read-write connect_timeout=2'",
		$step->{how} eq 'as an outsider'
		? ($site->outsider_settings, "restore_command = ''")
		: (),
		$step->{delay} ? "recovery_min_apply_delay = '$step->{delay}'" : ()
	) and _await_wal($operator, $host, 'pg_last_wal_receive_lsn');
	return 'destroys';
}

sub _checkpoint
{
	my ($operator, undef, $host) = @_;

	_await_wal($operator, $host, 'pg_last_wal_replay_lsn')
	  if _is_plain_standby($operator, $host);
	$operator->site->ask($host, 'CHECKPOINT');
	return;
}

sub _set_target
{
	my ($operator, $step, $host) = @_;
	my $site = $operator->site;

	_await_wal($operator, $host, 'pg_last_wal_receive_lsn');
	$site->unconfigure($host, 'recovery_target');
	$site->configure($host, $site->archive->target($step->{target}));

	# With an archive, no command can know that a target is wrong before it has replayed all WAL.
	$operator->accept_drop($host)
	  if $step->{target} !~ /last/
	  && ($step->{how} || $site->layout->{has_archive});
	return unless $step->{how};
	$site->unconfigure($host, 'recovery_min_apply_delay');
	$site->stop($host);
	$site->start($host);
	PgLeader::Process::within(
		5,
		sub {
			@{
				$site->ask($host,
					q{SELECT 1 WHERE pg_get_wal_replay_pause_state() = 'paused'}
				) // []
			};
		});
	return;
}

sub _change_login
{
	my ($operator, undef, $host) = @_;
	my $site = $operator->site;
	my $old  = $site->ask($host, 'SHOW primary_conninfo') or return;

	$site->configure($host,
		"primary_conninfo = '$old->[0][0] user=forgotten'");
	$site->ask($host, 'SELECT pg_reload_conf()');
	PgLeader::Process::within(
		3,
		sub {
			!@{ $site->ask($host, 'SELECT 1 FROM pg_stat_wal_receiver')
				  // [] };
		});
	return;
}

sub _reset_archive_settings
{
	my ($operator, undef, $host) = @_;
	my $site = $operator->site;

	$site->configure($host, $site->archive->lines)
	  if $site->layout->{has_archive};
	return;
}

sub actions
{
	return (
		'second site'   => \&_make_second_site,
		'checkpoint'    => \&_checkpoint,
		'paused replay' => _on_standby(
			sub { $_[0]->site->ask($_[2], 'SELECT pg_wal_replay_pause()') }),
		'recovery target'               => _on_standby(\&_set_target),
		'wrong login of a standby'      => _on_standby(\&_change_login),
		'reset of the archive settings' =>
		  _on_standby(\&_reset_archive_settings));
}

sub spell_out
{
	my ($operator, $step, undef, $meaning) = @_;
	my $happening = $meanwhile{ $step->{meanwhile} // return };
	my $source    = _primary($operator) // return;

	$meaning->{meanwhile} = sub { $happening->($operator->site, $source) };
	return;
}

#
# The judge
#

sub examine
{
	my ($site, $id, $facts) = @_;
	my $source = (
		'',
		$site->data_file($id, 'postgresql.auto.conf') =~
		  /^primary_conninfo = (.*)/mg)[-1];
	my $servers = $site->data_file($id, 'pg_logical/pg_leader_servers');

	$facts->{names} = [ uniq "$source $servers" =~ /\b10\.9\.0\.1(\d)\b/g ];
	return;
}

# A copy that could commit without any command is the operator's own doing.
sub _is_held
{
	my ($facts) = @_;

	return
		 !is_primary($facts)
	  && !@{ $facts->{commits} // [] }
	  && ($facts->{is_node}
		|| any { /\.signal$/ } keys %{ $facts->{files} // {} });
}

# A drill is not at the address of a member.  A standby has to be stopped for it.
sub _is_drill
{
	my ($host, $copy, $other) = @_;

	return !($other->{members}{$host} && has($copy->{names}, $host))
	  && ($copy->{state} // '') ne 'plain';
}

sub _is_open
{
	my (@hosts) = @_;
	return !any { $_->{firewall} } @hosts;
}

# Returns a hash for each two copies of a database that name each other, and were forced at the same time.
sub _twins
{
	my ($before, @forced) = @_;
	my @twins;

	while (defined(my $host = shift @forced))
	{
		my $copy = $before->[$host];

		push @twins,
		  map { +{ hosts => [ $host, $_ ], sent => $copy->{sent} // 0 } }
		  grep {
			my $other = $before->[$_];

				 has($copy->{names}, $_)
			  && has($other->{names}, $host)
			  && _is_open($copy, $other)
			  && any { has($copy->{copies}, $_) } @{ $other->{copies} };
		  } @forced;
	}
	return @twins;
}

# Returns a hash for each forced copy and each server of its database that it names, and that has run all the while.
sub _rivals
{
	my ($before, $step, $after) = @_;
	my @forced = actors($step);

	# If the command has made no node of a backup, a boot may still make a primary of it.
	my @nodes =
	  grep { _is_held($before->[$_]) && $after->[$_]{is_node} } @forced;
	my @rivals = _twins($before, @nodes);

	foreach my $host (@nodes)
	{
		my $copy = $before->[$host];

		foreach
		  my $other (grep { !has(\@forced, $_) } @{ $copy->{names} // [] })
		{
			push @rivals,
			  {
				hosts    => [ $host, $other ],
				sent     => $copy->{sent} // 0,
				is_drill => _is_drill($host, $copy, $before->[$other])
			  }
			  if $before->[$other]{state}
			  && $after->[$other]{state}
			  && _is_open($copy, $before->[$other])
			  && any { has($copy->{copies}, $_) }
			  @{ $before->[$other]{tables} // [] };
		}
	}
	return @rivals;
}

# Whether the operator has made a drill the successor of a server that could not be asked.
sub _has_succeeded
{
	my ($rival, $before, $step) = @_;
	my ($host, $other) = @{ $rival->{hosts} };

	return
		 $rival->{is_drill}
	  && ($step->{command} // '') =~ /^publish/
	  && has([ actors($step) ], $host)
	  && !($before->[$other]{state} && _is_open(@$before[ $host, $other ]));
}

# Rivals stay so, because the other server may be elected many steps later.
sub promises
{
	my ($judge, $before, $step, $after) = @_;
	my $rivals = $judge->{ +__PACKAGE__ } //= [];
	my @parted = (
		(map { @{ $step->{$_} // [] } } qw(parts destroys mounts)),
		$step->{replaces} ? actors($step) : ());
	my @broken;

	@$rivals = _rivals($before, $step, $after)
	  if $step->{forces} && actors($step);
	@$rivals = grep {
		my $hosts = $_->{hosts};
		!_has_succeeded($_, $before, $step) && !any { has($hosts, $_) }
		  @parted
	} @$rivals;
	foreach my $rival (@$rivals)
	{
		my ($host, $other) = @{ $rival->{hosts} };

		$judge->count($rival->{is_drill} ? 'own archive' : 'one copy');
		next unless commit_in_turn(@$after[ $host, $other ]);
		push @broken,
		  "one copy: host $host was forced while host $other ran, and both commit"
		  unless $rival->{is_drill};
		push @broken,
		  "own archive: host $host writes to the archive of host $other"
		  if $after->[$other]{sent}
		  && ($after->[$host]{sent} // 0) > $rival->{sent};
	}
	return @broken;
}

1;
