
=head1 NAME

PgLeader::Operator::Plan - draws an episode of the careless operator

=head1 DESCRIPTION

An episode is a layout of the hosts, a starting situation, and a few steps.  All of it follows from
the seed alone, and not from what the servers do, so a seed has the same steps with any programs.
Like a careless person, the plan does not look whether a step has worked.

Any step can come in any situation, on any host.  The weights only favor what an operator would be
about to do there, and the hosts that were touched last.  Some steps are those of a procedure of the manual,
of which the operator may leave one out, or do something else in between.

=cut

package PgLeader::Operator::Plan;

use strict;
use warnings;

use Exporter   qw(import);
use List::Util qw(pairs uniq);
use PgLeader::Operator::Topics;

our @EXPORT_OK = qw(cluster step);

my @hosts = 0 .. 4;

# The two lists of hosts that the operator's playbooks have.
my @production = (0, 1, 2);
my @staging    = (3, 4);

my $join = 'setup --secret-file=FILE';

my @commands = (
	'setup'                     => 12,
	'setup --replace-data'      => 3,
	'setup --nodes=HERE'        => 4,
	'recover'                   => 1,
	'recover --yes'             => 4,
	$join                       => 6,
	"$join --role=witness"      => 1,
	"$join --replace=NODE"      => 1,
	"$join --replace-data"      => 2,
	'reinit'                    => 1,
	'reinit --yes'              => 1,
	'leave'                     => 1,
	'leave --yes'               => 2,
	'remove NODE'               => 2,
	'alter NODE --role=replica' => 1,
	'switchover'                => 2,
	'restart'                   => 1,
	'pause'                     => 1,
	'resume'                    => 1,
	'repair-login'              => 1,
	'config set work_mem=5MB'   => 1);

my @events = (
	'missing volume'    => 9,
	'unreadable volume' => 3,
	'moved volume'      => 2,
	'copied volume'     => 3,
	'rebuilt host'      => 3,
	'plain standby'     => 2,
	'promotion by hand' => 1,
	'power cut'         => 2,
	'shutdown'          => 1,
	'repair and boot'   => 2);

my @ways = (
	'once'               => 3,
	'after a dry run'    => 4,
	'twice'              => 3,
	'killed'             => 1,
	'killed, then again' => 1,
	'failing'            => 1,
	'held up'            => 1);

my @unreadable = qw(srv srv/data srv/data/global/pg_control srv/data/base
  srv/data/pg_wal srv/data.pg_leader srv/data.pg_leader/state);

# Each returns the steps that lead to it, and says what the operator has in mind, and where.
my %situations = (
	'a database and new hosts' => sub {
		my ($self) = @_;
		my $host = $self->weighted(0 => 4, 1 => 1, 2 => 1);

		$self->{is_in_order} = 1;
		$self->intend([$host], 'setup');
		return step('database', [$host]);
	},
	'a cluster' => sub {
		my ($self) = @_;

		$self->{is_in_order} = 1;
		$self->intend(\@production, 'setup');
		return cluster(@production);
	},
	'survivors' => sub {
		my ($self) = @_;
		my @members = 0 .. $self->weighted(2 => 1, 3 => 3);
		my ($one, $other, @left) = $self->shuffled(@members);

		$self->intend(\@left, 'recover --yes');
		return cluster(@members),
		  step($self->pick('power cut', 'rebuilt host'), [ $one, $other ]);
	},
	'two clusters' => sub {
		my ($self) = @_;
		my $host = $self->pick(1, 2);

		$self->{has_staging} = 1;
		$self->intend([$host], 'setup --replace-data', 'setup', $join);
		return cluster(@production), cluster(@staging),
		  $self->chance(0.7) ? step('retirement', [$host]) : ();
	},
	'plain standbys' => sub {
		my ($self) = @_;
		my @steps = (
			step('database',      [0]),
			step('plain standby', [ 1, 2 ], other => 0),
			step('shutdown',      [ $self->pick(1, 2) ]),
			step('rows',          [0]));
		my ($first, $second) = $self->shuffled(1, 2);

		$self->{layout}{has_archive} = '';
		$self->intend(\@production, 'setup --nodes=HERE', $join, 'setup');
		return @steps if $self->chance(0.25);
		$self->intend([$second], $join);
		$self->{founder} = $first;
		return @steps,
		  step($self->weighted('rebuilt host' => 3, 'power cut' => 1), [0]),
		  map { step($_, [$first]) } 'repair and boot', 'promotion by hand',
		  'cluster';
	});

=over

=item PgLeader::Operator::Plan::step($event, $hosts, %details), PgLeader::Operator::Plan::cluster(@members)

Return a step, and the steps that make a cluster with a row.

=item $plan->intend($hosts, @commands)

Says what the operator has in mind, and where.

=item $plan->intend_procedure(@names)

Says that the operator will begin with one of these procedures.

=item $plan->command($command, $hosts, %details)

Returns the step of a command, and draws how it is run.  Now and then, it runs on all of production as well.
With C<is_trial>, the operator means the cluster that it makes as a drill, or will discard it.

=item $plan->draw_target

Draws the words for a recovery target, as L<PgLeader::Operator::Archive> knows them.

=item $plan->chance($probability), $plan->pick(@choices), $plan->weighted(@pairs), $plan->shuffled(@list)

Draw a truth value, one of some choices, one of some choices with weights, and an order.

=item $plan->draw_hosts($weight_of_all)

Draws the hosts in mind, one of them, all of production, or just any host, which is most often the wrong one.

=cut

sub step
{
	my ($event, $hosts, %details) = @_;
	return { event => $event, hosts => [ sort @$hosts ], %details };
}

sub cluster
{
	my (@members) = @_;
	return step('database', [ $members[0] ]), step('cluster', \@members);
}

sub intend
{
	my ($self, $hosts, @intents) = @_;

	$self->{focus}   = $hosts;
	$self->{intents} = \@intents;
	return;
}

sub intend_procedure
{
	my ($self, @names) = @_;

	$self->{procedure} = $self->pick(@names);
	return;
}

sub draw_target
{
	my ($self) = @_;

	return 'the future' if $self->chance(0.1);
	return
		'the '
	  . $self->weighted(last => 3, first => 1)
	  . ' restore point by '
	  . $self->weighted(time => 3, lsn => 1, name => 1);
}

sub chance
{
	my ($self, $probability) = @_;
	return $self->{draw}->() < $probability;
}

sub pick
{
	my ($self, @choices) = @_;
	return $choices[ $self->{draw}->() * @choices ];
}

sub weighted
{
	my ($self, @weights) = @_;
	return $self->pick(map { ($_->[0]) x $_->[1] } pairs @weights);
}

sub shuffled
{
	my ($self, @rest) = @_;
	return map { splice @rest, $self->{draw}->() * @rest, 1 } 1 .. @rest;
}

sub draw_hosts
{
	my ($self, $weight_of_all) = @_;

	return $self->weighted(
		$self->{focus}                       => 5,
		[ $self->pick(@{ $self->{focus} }) ] => 2,
		\@production                         => $weight_of_all,
		[ $self->pick(@hosts) ]              => 2);
}

# Draws the details that the step of an event lacks.
sub _complete_event
{
	my ($self, $step) = @_;
	my $event = $step->{event};

	$step->{how} //= $self->pick(
		  $event eq 'unreadable volume' ? @unreadable
		: $event eq 'moved volume'      ? ('behind a link', 'without a link')
		: $event eq 'copied volume'     ? ('with the whole disk', 'alone')
		: $event eq 'rebuilt host'      ? ('bare', 'from the image')
		:                                 undef);
	push @{ $self->{broken} }, @{ $step->{hosts} }
	  if $event =~ /^(missing|unreadable|power|shutdown)/;
	PgLeader::Operator::Topics::gather('complete', $self, $step);
	$self->{focus} = $step->{hosts};
	return $step;
}

sub _draw_event
{
	my ($self) = @_;
	my $event = $self->weighted(@events,
		PgLeader::Operator::Topics::gather('events', $self));
	my $step = step($event, $self->draw_hosts(1));

	if ($event eq 'copied volume' || $event eq 'plain standby')
	{
		$step->{other} = $self->pick(@{ $step->{hosts} });
		$step->{hosts} =
		  [ $self->pick(grep { $_ != $step->{other} } @hosts) ];
	}
	$step->{hosts} = [ $self->pick(@{ $step->{hosts} }) ]
	  if $event eq 'rebuilt host';
	return $self->_complete_event($step);
}

sub command
{
	my ($self, $command, $hosts, %details) = @_;

	$hosts = [ uniq @$hosts, @production ]
	  if !$details{list} && $self->chance(0.07);
	my $step = {
		command => $command =~ s/NODE/$self->pick(@production)/er,
		hosts   => [ sort @$hosts ],
		how     => $self->weighted(@ways, 'held up' => @$hosts > 1 ? 4 : 0),
		%details
	};

	if ($step->{how} =~ /^(killed|failing|held up)/)
	{
		$step->{victim} = $self->pick(@$hosts);
		$step->{at}     = 1 + int(25 * $self->{draw}->()**3);
	}
	$self->{founder} = $step->{hosts}[0]
	  if $command =~ /^recover|HERE/ && $self->chance(0.5);
	PgLeader::Operator::Topics::gather('complete', $self, $step);
	return $step;
}

sub _draw_command
{
	my ($self) = @_;
	my $command =
		$self->chance($self->{commands}++ ? 0.2 : 0.8)
	  ? $self->pick(@{ $self->{intents} })
	  : $self->weighted(@commands,
		PgLeader::Operator::Topics::gather('commands', $self));
	my $is_staging  = $self->chance($self->{has_staging} ? 0.6 : 0.1);
	my $is_playbook = $command eq 'setup' && !$is_staging;
	my @where       = sort @{ $self->draw_hosts($is_playbook ? 20 : 1) };

	return $self->command($command, \@where,
		$command =~ /--secret-file=FILE/
		? (other => $is_staging ? $staging[0] : $self->{founder})
		: $command =~ /^setup(?!.*HERE)/
		? (list => [ uniq $is_staging ? @staging : @production, @where ])
		: ());
}

sub _draw_procedure
{
	my ($self)     = @_;
	my %procedures = PgLeader::Operator::Topics::gather('procedures', $self);
	my $name       = delete $self->{procedure}
	  // $self->pick(sort keys %procedures);
	my @steps;

	foreach my $step ($procedures{$name}->())
	{
		push @steps, $self->_draw_event if $self->chance(0.1);
		next if $self->chance(0.07);
		push @steps, $step->{event} ? $self->_complete_event($step) : $step;
		$self->{focus} = $step->{hosts};
	}
	$self->{commands}++;
	return @steps;
}

sub _draw_round
{
	my ($self, $is_first) = @_;

	# Other tests cover the commands on hosts where nothing has gone wrong yet.
	return (
		delete $self->{is_in_order}
		  || $self->chance($is_first ? 0.25 : 0.5) ? $self->_draw_event : (),
		$self->_draw_command);
}

sub _repair
{
	my ($self) = @_;
	return step('repair and boot', [ uniq splice @{ $self->{broken} } ]);
}

=item PgLeader::Operator::Plan::draw($function)

Returns a hash with C<layout>, C<situation>, C<preparation> and C<steps>.  The function returns
numbers from 0 to 1.  A step has C<hosts>, and either an C<event> or a C<command>.

=cut

sub draw
{
	my ($function) = @_;
	my $self = bless { draw => $function, founder => 0, broken => [] };
	my %ways_in =
	  (%situations, PgLeader::Operator::Topics::gather('situations'));

	$self->{layout} = {
		volume      => $self->pick('srv', 'srv/data'),
		is_apart    => $self->chance(0.7),
		is_packaged => $self->chance(0.5),
		secrets     => $self->pick(1, 1, 2)
	};
	$self->{layout} = {
		%{ $self->{layout} },
		PgLeader::Operator::Topics::gather('layout', $self)
	};
	my %plan = (
		layout => $self->{layout},
		situation => $self->{situation} = $self->pick(
			sort(keys %ways_in),
			PgLeader::Operator::Topics::gather('favorites')),
		steps => []);

	$plan{preparation} = [ $ways_in{ $plan{situation} }->($self) ];

	# A procedure counts as two rounds.
	for (my $left = 4; $left > 0;)
	{
		my $is_procedure =
		  $self->{procedure} || $left == 2 && $self->chance(0.3);

		push @{ $plan{steps} }, $is_procedure
		  ? $self->_draw_procedure
		  : $self->_draw_round($left == 4);
		$left -= $is_procedure ? 2 : 1;
		push @{ $plan{steps} }, $self->_repair
		  if @{ $self->{broken} } && (!$left || $self->chance(0.6));
	}
	return \%plan;
}

=item PgLeader::Operator::Plan::words($step), PgLeader::Operator::Plan::title($plan)

Describe a step, and how an episode begins.

=back

=cut

sub words
{
	my ($step) = @_;

	return join ', ',
	  "host @{ $step->{hosts} }: "
	  . ($step->{event} // "pg_leaderctl $step->{command}"),
	  $step->{list}          ? "listing @{ $step->{list} }" : (),
	  defined $step->{other} ? "from host $step->{other}"   : (),
	  $step->{how} // (), $step->{note} // (),
	  $step->{is_trial} ? 'as a trial'                                  : (),
	  $step->{target}   ? "up to $step->{target}"                       : (),
	  $step->{at}       ? "at step $step->{at} on host $step->{victim}" : ();
}

sub title
{
	my ($plan) = @_;
	my $layout = $plan->{layout};

	return join ', ', $plan->{situation}, "volume at $layout->{volume}",
	  $layout->{is_packaged} ? 'over an unused database' : (),
	  $layout->{is_apart}    ? 'configuration apart'     : (),
	  $layout->{secrets} > 1 ? 'a secret for each list'  : (),
	  PgLeader::Operator::Topics::gather('title', $layout);
}

1;
