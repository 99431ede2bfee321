
=head1 NAME

PgLeader::Operator::Phrases - the words of hints that a DBA understands, and what they mean

=head1 DESCRIPTION

Each row has a pattern, and a function that gets the case and what the pattern has captured.  A row
must say no more than its words do: it may look at the truth to find out whether there is a volume to
mount, but not to choose a repair that the hint does not name.  The first row that fits counts.

A case has these keys, of which the first three are the truth:

  hosts   for each host, a hash with is_node, has_data, is_running, is_primary, is_missing (its
          volume), is_unreadable, is_stranger (to the keeper's cluster), is_copy (of another host's node),
          the rows of its data, and its server's state and members
  list    the hosts of the playbook
  keeper  the host whose data is wanted
  here    the host that has printed the hint
  message what has gone wrong
  named   the hosts that the message names

A step is an array of a deed of L<PgLeader::Operator::Follower>, a host, and perhaps an argument.

=cut

package PgLeader::Operator::Phrases;

use strict;
use warnings;

use List::Util qw(any first max none uniq);

#
# The hosts that words refer to.  All functions from here on get the case first.
#

sub _here
{
	my ($case) = @_;
	return $case->{here};
}

sub _keeper
{
	my ($case) = @_;
	return $case->{keeper};
}

# The hosts that a remedy is about, which are others than the one that prints it if the message names any.
sub _subjects
{
	my ($case) = @_;
	my @others = grep { $_ != $case->{here} } @{ $case->{named} };

	return @others ? @others : $case->{here};
}

sub _all
{
	my ($case) = @_;
	return uniq @{ $case->{list} }, @{ $case->{named} };
}

sub _other_nodes
{
	my ($case) = @_;
	return grep { $_ != $case->{here} && $case->{hosts}[$_]{is_node} }
	  keys @{ $case->{hosts} };
}

# The node at which a login is refused.  If there are several, the DBA prefers the one whose data is wanted.
sub _refusing_node
{
	my ($case) = @_;
	return first { $case->{hosts}[$_]{is_node} } $case->{keeper},
	  _subjects($case);
}

sub _newcomers
{
	my ($case) = @_;
	my $members = $case->{hosts}[ $case->{keeper} ]{members};

	return grep { !$members->{$_} } @{ $case->{list} };
}

#
# The properties of a host, whose facts are in $_.
#

sub _is_down      { return $_->{has_data}   && !$_->{is_running} }
sub _is_down_node { return $_->{is_node}    && _is_down() }
sub _is_unused    { return _is_down()       && !@{ $_->{rows} } }
sub _hides_rows   { return $_->{is_missing} && @{ $_->{rows} } }
sub _can_return   { return _hides_rows() || _is_fellow() }

sub _is_fellow
{
	return $_->{is_node} && $_->{has_data} && !$_->{is_stranger};
}

sub _is_missing  { return $_->{is_missing} }
sub _is_locked   { return $_->{is_unreadable} }
sub _is_stranger { return $_->{is_stranger} }
sub _is_node     { return $_->{is_node} }
sub _is_primary  { return $_->{is_primary} }
sub _leads       { return ($_->{state} // '') eq 'primary' }
sub _has_cluster { return _is_node() || _is_missing() }

#
# The makers of the functions in the tables.
#

# Whether any of these hosts has the property, or none has.
sub _any
{
	my ($hosts, $property) = @_;

	return sub {
		any { $property->() } @{ $_[0]{hosts} }[ $hosts->(@_) ];
	};
}

sub _none
{
	my $any = _any(@_);
	return sub { !$any->(@_) };
}

# A deed on each of these hosts, or on those that have the property.  Its argument is what the pattern has captured.
sub _do
{
	my ($deed, $hosts, $property) = @_;

	return sub {
		my ($case, @argument) = @_;

		map { [ $deed, $_, @argument ] } grep {
			my $id = $_;
			!$property || any { $property->() } $case->{hosts}[$id]
		} $hosts->($case);
	};
}

# The steps of each of these actions, if the condition holds.
sub _if
{
	my ($condition, @actions) = @_;

	return sub {
		my @arguments = @_;
		$condition->(@arguments) ? map { $_->(@arguments) } @actions : ();
	};
}

sub _yes       { return 1 }
sub _no        { return 0 }
sub _nothing   { return }
sub _is_wanted { return $_[0]{here} == $_[0]{keeper} }
sub _is_spare  { return !_is_wanted(@_) }

sub _are_spare
{
	my ($case) = @_;
	return none { $_ == $case->{keeper} } _subjects($case);
}

# A node that is alone, and refuses the nodes' login, has not come to set up their role.
sub _is_alone
{
	my ($case) = @_;
	return keys %{ $case->{hosts}[ $case->{here} ]{members} // {} } == 1;
}

sub _is_majority_lost
{
	my ($case) = @_;
	my $roles  = $case->{hosts}[ $case->{keeper} ]{members} // {};
	my @voters = grep { $roles->{$_} ne 'replica' } keys %$roles;
	my @left =
	  grep { _can_return() && !$_->{is_copy} } @{ $case->{hosts} }[@voters];

	return @voters && @left <= @voters / 2;
}

sub _is_access_denied
{
	my ($case) = @_;
	return $case->{message} =~ /Permission denied/;
}

sub _remove
{
	my ($hosts, @things) = @_;
	my $remove = _do('move away', $hosts);

	return sub {
		my ($case) = @_;
		map { $remove->($case, $_) } @things;
	};
}

sub _restart
{
	my ($case) = @_;
	return map { ([ 'stop', $_ ], [ 'start', $_ ]) } _subjects($case);
}

# The DBA chooses the highest of plain numbers, and otherwise the value that most nodes have.
sub _set_same_value
{
	my ($case, $command) = @_;
	my ($name) = $case->{message} =~ /([\w.]+) differs/;
	my @values = $case->{message} =~ /"([^"]*)" on /g;
	my %count;

	$count{$_}++ foreach @values;
	my $most = max values %count;
	my $value =
	  (any { /\D/ } @values)
	  ? first { $count{$_} == $most } @values
	  : max @values;

	return [ 'run', $case->{here}, "$command $name=$value" ];
}

sub _run_each
{
	my ($case, $commands) = @_;
	return map { [ 'run', $case->{here}, $_ ] } $commands =~ /"([^"]*)"/g;
}

my $lost   = qr/(?:is|are) (?:permanently )?lost/;
my $quoted = qr/"(pg_leaderctl [^"]*)"/;
my $run    = qr/(?:first )?(?:run|use) $quoted/;
my $permit = _do('permit', \&_here, \&_is_locked);

#<<<
my @conditions = (
	# What is lost
	qr/if that data $lost/                             => _none(\&_subjects, \&_hides_rows),
	qr/(?:only )?if (?:they|it|its host) $lost/        => _none(\&_subjects, \&_can_return),
	qr/if (?:the whole|that) cluster $lost/            => _none(\&_keeper, \&_has_cluster),
	qr/to start over/                                  => _none(\&_keeper, \&_has_cluster),
	qr/if (?:that|the) primary $lost(?: or given up)?/ => _none(\&_keeper, \&_is_primary),
	qr/only if a majority of them $lost/               => \&_is_majority_lost,
	qr/if their data $lost/                            => _none(\&_all, \&_hides_rows),

	# What is there
	qr/if that cluster still runs/                       => _any(\&_keeper, \&_leads),
	qr/if that server is a node/                         => _any(\&_subjects, \&_is_node),
	qr/if a volume with that cluster's data is missing/  => _any(\&_here, \&_is_missing),
	qr/if volumes are missing on those hosts/            => _any(\&_all, \&_hides_rows),
	qr/if it has other data by now/                      => _none(\&_subjects, \&_is_node),
	qr/only if that server is in another .*? to be \w+/  => _none(\&_subjects, \&_is_fellow),
	qr/if a volume belongs there/                        => _any(\&_here, \&_is_missing),
	qr/if a command that made a cluster .*? interrupted/ => \&_is_alone,
	qr/if only this node has a wrong password file/      => \&_is_spare,

	# What is wanted
	qr/to (?:recover it, and )?make a new cluster from (?:it|that data(?: instead)?)/ => \&_is_wanted,
	qr/if (?:it is|its contents are) not needed/                         => \&_is_spare,
	qr/on other hosts whose data is not needed/                          => \&_is_spare,
	qr/to discard what only this (?:server|node) has/                    => \&_is_spare,
	qr/this server is the only node .*? nobody needs its data/           => \&_is_spare,
	qr/if this node is really to move/                                   => \&_is_spare,
	qr/to go on without that cluster/                                    => \&_is_wanted,
	qr/if that server is meant/                                          => \&_is_wanted,
	qr/if that standby is not needed/                                    => \&_are_spare,
	qr/if this host takes its place|to take the place of that member/    => \&_yes,
	qr/to replay everything|to go on without it|to finish it/            => \&_yes,
	qr/to stop before a mistake|to restore (?:a single|only this) node/  => \&_no,
	qr/if a node is to move/                                             => \&_no,
	qr/for a (?:drill[^,]*|planned move)/                                => \&_no,

	# What does not happen in an episode.  The playbook has repeated any setup that was interrupted.
	qr/if (?:that fails|this lasts|it does not start|it runs|they run)[^,]*/      => \&_no,
	qr/if a command (?:is setting it up|such as .*? was interrupted on its host)/ => \&_no,
	qr/if the role was changed by mistake|if role pgleader was changed/           => \&_no);

my @actions = (
	# Commands
	qr/run "pg_leaderctl setup" again/                       => _do('repeat', \&_here),
	qr/(?:run|repeat) (?:it|the command) (?:again|on all).*/ => _do('repeat', \&_here),
	qr/wait\b.*/                                             => _do('wait', \&_here),
	qr/$run without --nodes and --secret-file/               => _do('run', \&_here),
	qr/$run on a node to renew its join file, and copy that/ =>
	  sub { [ 'run', _keeper(@_), $_[1] ], [ 'secret', _keeper(@_) ] },
	qr/join the cluster of node \d+ with $quoted/            => _if(\&_is_spare, _do('run', \&_here)),
	qr/$run there, to find out .*/                           => \&_nothing,
	qr/$run on db(\d)/                                       => sub { [ 'run', $_[2], $_[1] ] },
	qr/$run (?:there|on its host|on a new one)/              => _do('run', \&_subjects),
	qr/$run on the (?:primary|leader)'s host/                => _do('run', \&_keeper),
	qr/$run on (?:a node with data|a node|any node)/         => _do('run', \&_keeper),
	qr/$run on the (?:newest standby|[\w ]*? newest data)/   => _do('run', \&_keeper),
	qr/$run(?: here| if failover is on)?/                    => _do('run', \&_here),
	qr/add a (?:third node[^:]*|voter): $run on its host/    => _do('run', \&_newcomers),
	qr/add a voter, or run ($quoted(?: and $quoted)*)/       => \&_run_each,
	qr/set the same value on all nodes, as with $quoted/     => \&_set_same_value,

	# Options
	qr/(?:add|run the command (?:once )?with) (--[-\w=]+)/ => _do('add', \&_here),
	qr/with (--replace-data), the directory is renamed.*/  => _if(\&_is_spare, _do('add', \&_here)),
	qr/name a copy of "[^"]*cluster\.join" instead/        => _if(\&_is_wanted, _do('secret', \&_here)),
	qr/give --secret-file a copy of its join file/         => _do('secret', sub { _refusing_node(@_) // () }),

	# Servers
	qr/start its server(?:, with .* on its host)?/         => _do('start', \&_subjects, \&_is_down),
	qr/start it, or check the host.*/                      => _do('start', \&_subjects, \&_is_down),
	qr/start the (?:servers|nodes) that are down.*/        => _do('start', \&_all, \&_is_down_node),
	qr/start the other nodes; .* shows what they lack/     => _do('start', \&_all, \&_is_down_node),
	qr/start the servers that have never been used/        => _do('start', \&_all, \&_is_unused),
	qr/list (?:the|its) primary.*, and start \w+ servers?/ =>
	  _if(_any(\&_keeper, \&_is_primary), _do('start', \&_keeper, \&_is_down), _do('start', \&_here, \&_is_down)),
	qr/stop the servers of all other nodes/                          => _do('stop', \&_other_nodes),
	qr/stop all its nodes/                                           => _do('stop', \&_other_nodes, \&_is_stranger),
	qr/stop it(?!, and run)|stop its server(?=, and $run there)/     => sub { _do('stop', \&_subjects)->($_[0]) },
	qr/stop (?:its server|the server|it|any server that uses it)/    => _do('stop', \&_here),
	qr/restart(?: the server(?: if it has loaded it)?| it)?(?=,|$)/  => \&_restart,
	qr/call (\w+\(\)) first/                                         => _do('call', \&_here),
	qr/remove (recovery_min_apply_delay) first/                      => _do('unset', \&_here),
	qr/remove the target first/ => sub { [ 'unset', $_[0]{here}, 'recovery_target' ] },

	# Files
	qr/mount (?:it|the volume with its data|its volume)/    => _do('mount', \&_subjects, \&_is_missing),
	qr/mount them/                                          => _do('mount', \&_all, \&_hides_rows),
	qr/correct the cause/                                   => _if(\&_is_access_denied, $permit),
	qr/give the server's user access to it.*/               => $permit,
	qr/let the server's user write there/                   => $permit,
	qr/let this user read that directory/                   => $permit,
	qr/move (?:it|the data) away|empty it/                  => _remove(\&_here, 'data'),
	qr/move their data away/                                => _remove(\&_other_nodes, 'data'),
	qr/move its data away/                                  => _remove(\&_subjects, 'data'),
	qr/remove the node directory and pg_leader's settings/  => _remove(\&_here, 'node directory', 'settings'),
	qr/remove the node directory on each host/              => _remove(\&_all, 'node directory'),

	# Explanations, and what the DBA has done already
	map { $_ => \&_nothing } (
		qr/a cluster has one database|with that file, a rebuilt host cannot join|which may lose commits/,
		qr/add a third node, which may be a witness|use at least three nodes|it takes two of them/,
		qr/check that the join file is that of the right cluster/,
		qr/correct the list|list the hosts of only one cluster|repeat that command/,
		qr/name the copy with --secret-file/,
		qr/a setting that is named above can be corrected with --set|give up the present one/,
		qr/if a stop by systemctl would wait for its turn, add "--job-mode=ignore-requirements"/,
		qr/change the cluster's secret with "pg_leaderctl secret"/,
		qr/correct what the command reports on that host|option -h names another node/,
		qr/make sure that .*? leads to the right host|keep the clients away .*? and discard its data/,
		qr/restore the line that includes pg_leader\.conf, and restart that server|the server is not running.*/,
		qr/make sure that .*? (?:cannot start again|are down)|save what you need/,
		qr/with (?:a|another|the new) (?:node|cluster)'s join file|with the join file of a running node/));
#>>>

=over

=item PgLeader::Operator::Phrases::conditions(), PgLeader::Operator::Phrases::actions()

Return the rows.  The function of a condition returns whether it holds, and that of an action its steps.

=back

=cut

sub conditions
{
	return @conditions;
}

sub actions
{
	return @actions;
}

1;
