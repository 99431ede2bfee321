
=head1 NAME

PgLeader::Operator::Phrases - the words of hints that a DBA understands, and what they mean

=head1 DESCRIPTION

Each row has a pattern, and a function that gets the case and what the pattern has captured.  A row
must say no more than its words do: it may look at the truth to find out whether there is a volume to
mount, but not to choose a repair that the hint does not name.  The first row that fits counts.

A case has these keys, of which the first four are the truth:

  hosts   for each host, a hash with is_node, has_data, is_running, is_primary, is_missing (its
          volume), is_unreadable, is_stranger (to the keeper's cluster), is_copy (of another host's node),
          needs_recover, has_wrong_volume, has_waited (in vain, in the last command), lacks_secret (so that
          it cannot start as a node), the rows of its data, its server's state and members, and the facts of the topics
  list    the hosts of the playbook
  keeper  the host whose data is wanted
  wants_anything
          whether the reader may have other aims than to get the cluster back, such as a drill
  choose  a function that returns one of so many indexes
  branches
          those that the hint has had so far
  here    the host that has printed the hint
  message what has gone wrong
  named   the hosts that the message names

A step is an array of a deed of L<PgLeader::Operator::Deeds>, a host, and perhaps an argument.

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

sub _refusing_server
{
	my ($case) = @_;
	return $case->{message} =~ /The server at 10\.9\.0\.1(\d)/;
}

sub _members
{
	my ($case) = @_;
	my $members = $case->{hosts}[ $case->{keeper} ]{members} // {};

	return grep { $members->{$_} } keys @{ $case->{hosts} };
}

# The other hosts of the cluster that the message names, or else of the one that the data of this host names.
sub _former_cluster
{
	my ($case) = @_;
	my @named = (
		@{ $case->{named} },
		@{ $case->{hosts}[ $case->{here} ]{names} // [] });

	return grep { $_ != $case->{here} } uniq @named,
	  map { sort keys %{ $_->{members} // {} } } @{ $case->{hosts} }[@named];
}

# The host of a node that the hint calls "2 (db2)", or else only by its ID, if it is in a cluster with this host.
sub _host_of
{
	my ($case, $words) = @_;
	my ($node, $named) = $words =~ /(\d+)(?: \(db(\d)\))?/;
	my $hosts = $case->{hosts};

	return $named if defined $named;
	return grep {
		($hosts->[$_]{node_id} // -1) == $node
		  && $hosts->[$_]{members}{ $case->{here} }
	} keys @$hosts;
}

# The keeper, if it is another host, and a node.
sub _other_keeper
{
	my ($case) = @_;
	return grep { $_ == $case->{keeper} } _other_nodes($case);
}

sub _all_but_keeper
{
	my ($case) = @_;
	return grep { $_ != $case->{keeper} } _all($case);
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

sub _is_down { return $_->{has_data} && !$_->{is_running} }

sub _is_down_node
{
	return $_->{is_node} && _is_down() && !$_->{lacks_secret};
}
sub _is_unused  { return _is_down()       && !@{ $_->{rows} } }
sub _hides_rows { return $_->{is_missing} && @{ $_->{rows} } }

sub _can_return
{
	return _hides_rows() || _is_fellow() && !$_->{lacks_secret};
}

sub _is_fellow
{
	return $_->{is_node} && $_->{has_data} && !$_->{is_stranger};
}

sub _lacks_own_volume { return $_->{is_missing} || $_->{has_wrong_volume} }

sub _waits_without_volume { return $_->{has_waited} && _is_missing() }
sub _waits_with_volume    { return $_->{has_waited} && !_has_cluster() }
sub _may_have_data        { return $_->{has_data} || _hides_rows() }
sub _has_future_target    { return $_->{has_future_target} }
sub _lacks_archive        { return $_->{lacks_archive} }

sub _is_missing  { return $_->{is_missing} }
sub _is_locked   { return $_->{is_unreadable} }
sub _is_stranger { return $_->{is_stranger} }
sub _is_node     { return $_->{is_node} }
sub _is_detoured { return $_->{uses_virtual_address} }
sub _rejects     { return $_->{rejects_standbys} }
sub _is_mistyped { return $_->{has_wrong_user} }
sub _is_original { return _is_fellow() && !$_->{is_copy} }
sub _is_running  { return $_->{is_running} }
sub _is_standby  { return $_->{has_data} && !$_->{is_primary} }
sub _is_primary  { return $_->{is_primary} }
sub _leads       { return ($_->{state} // '') eq 'primary' }
sub _has_cluster { return _is_node() || _is_missing() }
sub _is_copy     { return $_->{is_copy} && _is_running() }
sub _is_outsider { return _is_node()    && _is_stranger() }
sub _has_left    { return _is_primary() && !_is_node() }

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
sub _maybe     { return $_[0]{choose}->(2) == 0 }
sub _may_want  { return $_[0]{wants_anything} }

sub _may_want_or_cannot_stop
{
	my ($case) = @_;
	return _may_want($case)
	  || _none(\&_former_cluster, \&_is_running)->($case);
}

# The wanted data is on this host, which is no longer a node.
sub _is_given_up
{
	return _is_wanted(@_) && _none(\&_here, \&_has_cluster)->(@_) ? 1 : 0;
}

sub _is_member
{
	my ($case) = @_;
	return _any(\&_here, \&_is_fellow)->($case)
	  && (any { $_ == $case->{here} } _members($case)) ? 1 : 0;
}

sub _are_spare
{
	my ($case) = @_;
	return none { $_ == $case->{keeper} } _subjects($case);
}

sub _are_unlisted
{
	my ($case) = @_;
	my %is_listed = map { $_ => 1 } @{ $case->{list} };

	return none { $is_listed{$_} } _subjects($case);
}

# A node that is alone, and refuses the nodes' login, has not come to set up their role.
sub _is_alone
{
	my ($case) = @_;
	return keys %{ $case->{hosts}[ $case->{here} ]{members} // {} } == 1;
}

# The second voter is a replica until there is a third node that votes.
sub _is_only_voter
{
	my ($case) = @_;
	my $roles  = $case->{hosts}[ $case->{here} ]{members} // {};
	my $votes  = grep { $_ ne 'replica' } values %$roles;

	return $votes == 1 || $votes == 2;
}

# A node is also lost if a backup for an archive recovery has taken the place of its data.
sub _is_majority_lost
{
	my ($case) = @_;
	my $roles  = $case->{hosts}[ $case->{keeper} ]{members} // {};
	my @voters = grep { $roles->{$_} ne 'replica' } keys %$roles;
	my @left =
	  grep { _can_return() && !$_->{is_copy} && !$_->{needs_recover} }
	  @{ $case->{hosts} }[@voters];

	return @voters && @left <= @voters / 2;
}

# For each node, whether the keeper's server takes the password of its file.
sub _accepted
{
	my ($case) = @_;
	return $case->{hosts}[ $case->{keeper} ]{accepted} // {};
}

sub _is_role_changed
{
	my @verdicts = values %{ _accepted(@_) };
	return grep({ !$_ } @verdicts) > @verdicts / 2;
}

sub _has_wrong_password
{
	my ($case, $host) = @_;
	my $is_accepted = _accepted($case)->{ $host // $case->{here} };

	return defined $is_accepted
	  ? !$is_accepted && !_is_role_changed($case)
	  : _is_spare($case);
}

# Runs a command with the join file of the keeper, or on the keeper with that of a node whose password is right.
sub _run_with_other_file
{
	my ($case, $host, $command) = @_;
	my $accepted = _accepted($case);
	my $other = first { $_ != $host && $accepted->{$_} } sort keys %$accepted;

	$command =~ s/\bFILE\b/FILE$other/
	  if defined $other && !($accepted->{ $case->{keeper} } // 1);
	return [ 'run', $host, $command ];
}

# A volume with the wanted data is the right one, whatever the node's state says.
sub _is_volume_wrong
{
	my ($case) = @_;
	return _any(\&_here,
		_is_wanted($case) ? \&_is_missing : \&_lacks_own_volume)->($case);
}

# The message may name the node that has made the new cluster, or else a server of the one that was given up.
sub _join_new_cluster
{
	my ($case, $command) = @_;
	my $primary = first { ($case->{hosts}[$_]{state} // '') eq 'primary' }
	  $case->{keeper}, @{ $case->{named} }, keys @{ $case->{hosts} };
	my $hosts =
	  $case->{message} =~ /belongs to another cluster/
	  ? \&_subjects
	  : \&_here;

	$command =~ s/\bFILE\b/FILE$primary/ if defined $primary;
	return _do('run', $hosts)->($case, $command);
}

# The playbook may have brought them up on the other hosts just after this one gave up waiting for a primary.
sub _start_awaited_nodes
{
	my ($case) = @_;
	my @starts = _do('start', \&_all, \&_is_down_node)->($case);

	return @starts if @starts;
	return _if(_any(\&_keeper, \&_leads), _do('repeat', \&_here))->($case);
}

# A member cannot be started if its host has become a node of a cluster that this host is not in.
sub _start_or_remove
{
	my ($case) = @_;
	my ($hosts, $here) = @$case{qw(hosts here)};
	my @starts = _do('start', \&_all, \&_is_down_node)->($case);

	return @starts if @starts;
	return map { [ 'run', $here, "pg_leaderctl remove db$_" ] }
	  grep     { $hosts->[$_]{members} && !$hosts->[$_]{members}{$here} }
	  sort keys %{ $hosts->[$here]{members} // {} };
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

sub _admit_standby
{
	my ($case) = @_;
	my @steps = (
		_do('admit',        \&_former_cluster, \&_rejects)->($case),
		_do('correct user', \&_here,           \&_is_mistyped)->($case));

	return @steps;
}

sub _restart
{
	my ($case) = @_;
	return map { ([ 'stop', $_ ], [ 'start', $_ ]) } _subjects($case);
}

sub _differing
{
	my ($case) = @_;
	return $case->{message} =~ /([\w.]+) differs/;
}

sub _overriders
{
	my ($case) = @_;
	my ($name) = _differing($case);

	return grep { $case->{hosts}[$_]{overrides}{$name} } _members($case);
}

# The DBA chooses the highest of plain numbers, and otherwise the value that most nodes have, or else the keeper's.
sub _set_same_value
{
	my ($case, $command) = @_;
	my ($name) = _differing($case);
	my @values = $case->{message} =~ /"([^"]*)" on /g;
	my %count;

	return if _overriders($case);
	return [ 'share', $case->{keeper}, $name ] unless @values;
	$count{$_}++ foreach @values;
	my $most = max values %count;
	my $value =
	  (any { /\D/ } @values)
	  ? first { $count{$_} == $most } @values
	  : max @values;

	return [ 'run', $case->{here}, "$command $name=$value" ];
}

# The standby has to stream from the primary, which is stopped first.
sub _move_from_cluster
{
	my ($case)    = @_;
	my @sources   = _former_cluster($case);
	my @primaries = grep {
			 $case->{hosts}[$_]{is_primary}
		  && $case->{hosts}[$_]{is_running}
	} @sources or return;

	return (
		_do('run', sub { @primaries }, \&_is_node)
		  ->($case, 'pg_leaderctl pause'),
		[ 'start',     $case->{here} ],
		[ 'hand over', $case->{here}, join ' ', uniq @primaries, @sources ]);
}

# A drill is for a copy on a spare host.
sub _block_copy
{
	my ($case) = @_;
	my $here = $case->{here};

	return
	  if !$case->{hosts}[$here]{is_copy}
	  || any { $_ == $here } @{ $case->{list} };
	return [ 'block', $here ], [ 'add', $here, '--set=archive_mode=off' ];
}

# The nodes of other clusters that have no fellows.
sub _last_outsiders
{
	my ($case) = @_;

	return grep { keys %{ $case->{hosts}[$_]{members} // {} } == 1 }
	  map { $_->[1] } _do('run', \&_all, \&_is_outsider)->($case);
}

# Each other node of another cluster is removed from that, on its own host.  A primary waits for its standbys.
sub _remove_outsiders
{
	my ($case)  = @_;
	my %is_last = map  { $_ => 1 } _last_outsiders($case);
	my @hosts   = grep { !$is_last{$_} }
	  map { $_->[1] } _do('run', \&_all, \&_is_outsider)->($case);
	my @standbys = grep { !$case->{hosts}[$_]{is_primary} } @hosts;

	# If it is then the last node, it leaves at once, or the playbook would let the others join it again.
	my @last = grep {
		$case->{hosts}[$_]{is_primary}
		  && keys %{ $case->{hosts}[$_]{members} // {} } == @standbys + 1
	} @hosts;

	return (map { [ 'run', $_, "pg_leaderctl remove db$_" ] }
		  @standbys ? @standbys : @hosts),
	  map { [ 'run', $_, 'pg_leaderctl leave' ] } @last;
}

# The message may name the leader.
sub _try_on_keeper
{
	my ($case) = @_;
	my @leader = $case->{message} =~ /\(db(\d)\) leads/;

	return
	  map { [ 'try on', $_, $case->{here} ] }
	  @leader ? @leader : _other_keeper($case);
}

sub _try_on_node
{
	my ($case, $node) = @_;
	return map { [ 'try on', $_, $case->{here} ] } _host_of($case, $node);
}

sub _join_node
{
	my ($case, $node, $command) = @_;
	my $host = (_host_of($case, $node))[0] // '';

	return [ 'run', $case->{here}, $command =~ s/\bFILE\b/FILE$host/r ];
}

# Runs a command on the keeper, and another on the other members.
sub _run_in_turn
{
	my ($case, $first, $second) = @_;

	return [ 'run', $case->{keeper}, $first ], map { [ 'run', $_, $second ] }
	  grep { $_ != $case->{keeper} } _members($case);
}

sub _name_keeper
{
	my ($case) = @_;
	return [ 'add', $case->{here}, "--host=10.9.0.1$case->{keeper}" ];
}

# The name of a node tells its host, so it changes with the address.
sub _alter_address
{
	my ($case) = @_;
	my $here   = $case->{here};
	my $id     = $case->{hosts}[$here]{node_id} // return;

	return [ 'run', $here,
		"pg_leaderctl alter $id --address=10.9.0.1$here:5433 --name=db$here"
	];
}

# Only the settings of a recovery are left in the files by an episode.
sub _remove_values
{
	my ($case) = @_;
	my @names = uniq $case->{message} =~ /\brecovery_\w+/g or return;

	return (map { _do('unset', \&_subjects)->($case, $_) } @names),
	  _do('reload', \&_subjects)->($case);
}

sub _run_each
{
	my ($case, $commands) = @_;
	return map { [ 'run', $case->{here}, $_ ] } $commands =~ /"([^"]*)"/g;
}

my $lost   = qr/(?:is|are) (?:permanently )?lost/;
my $node   = qr/node (\d+(?: \(\w+\))?)/;
my $quoted = qr/"(pg_leaderctl [^"]*)"/;
my $run    = qr/(?:first )?(?:run|use) $quoted/;
my $permit = _do('permit', \&_here, \&_is_locked);

# A host whose volume is missing has no join file, even if its data is wanted.
sub _renew_join_file
{
	my ($case, $command) = @_;
	my $host = first { !$case->{hosts}[$_]{is_missing} } _keeper($case),
	  _subjects($case);

	$host //= $case->{keeper};
	return [ 'run', $host, $command ], [ 'secret', $host ];
}

# A finding may be about another node, and say that archiving is off there.
sub _repair_archive
{
	my ($case) = @_;

	return [ 'use archive', $case->{keeper}, 'settings' ]
	  if $case->{message} =~ /turn on archive_mode/;
	return _do('repair archive', \&_subjects, \&_lacks_archive)->($case);
}

# The message may end with the server's log, which has a hint of its own.
sub _correct_cause
{
	my ($case) = @_;

	return [ 'unset', $case->{here}, 'recovery_target' ]
	  if _is_spare($case)
	  && $case->{message} =~ /To restore a member, remove the setting/;
	return _if(\&_is_access_denied, $permit)->($case);
}

#<<<
my @conditions = (
	# What is lost
	qr/if it $lost(?=, add the same)/                  => _none(\&_former_cluster, \&_is_running),
	qr/if that $lost/                                  => _none(\&_subjects, \&_hides_rows),
	qr/if that data $lost/                             => _none(\&_subjects, \&_hides_rows),
	qr/(?:only )?if (?:they|it|its host) $lost/        => _none(\&_subjects, \&_can_return),
	qr/(?:only )?if (?:the whole|that) cluster $lost/  => _none(\&_keeper, \&_has_cluster),
	qr/to start over/                                  => _none(\&_keeper, \&_has_cluster),
	qr/if (?:that|the) primary $lost(?: or given up)?/ => _none(\&_keeper, \&_is_primary),
	qr/only if a majority of them $lost/               => \&_is_majority_lost,
	qr/if their data $lost/                            => _none(\&_all, \&_hides_rows),
	qr/if the source $lost/                            => _none(\&_former_cluster, \&_may_have_data),

	# What is there
	qr/if it waits too, and lacks a volume/              => _any(\&_subjects, \&_waits_without_volume),
	qr/only if it waits with all its volumes/            => _any(\&_subjects, \&_waits_with_volume),
	qr/if a node overrides it/                           => sub { !!_overriders(@_) },
	qr/if a server refuses the superuser|if a router translates the given address/ => \&_no,
	qr/only then(?= run "pg_leaderctl alter)/            => _none(\&_subjects, \&_is_original),
	qr/if primary_conninfo names a virtual address[^,]*/ => _any(\&_here, \&_is_detoured),
	qr/if the standby's log says that its login is refused/ => sub { !!_admit_standby(@_) },
	qr/for a member/                                     => \&_is_member,
	qr/if (?:that|its) cluster still runs/                  => _any(\&_keeper, \&_leads),
	qr/if that server is a node(?: by now)?/             => _any(\&_subjects, \&_is_node),
	qr/if the server that refuses .* the right cluster/  => _any(\&_refusing_server, \&_is_fellow),
	qr/if a volume with that cluster's data is missing/  => _any(\&_here, \&_is_missing),
	qr/if volumes are missing on those hosts/            => _any(\&_all, \&_hides_rows),
	qr/if it has other data by now/                      => _none(\&_subjects, \&_is_node),
	qr/only if that server is in another .*? to be \w+/  => _none(\&_subjects, \&_is_fellow),
	qr/if the wrong volume is mounted/                   => \&_is_volume_wrong,
	qr/if the volume with this node's data is missing/   => _any(\&_here, \&_is_missing),
	qr/if a volume belongs there/                        => _any(\&_here, \&_is_missing),
	qr/if a command that made a cluster .*? interrupted/ => \&_is_alone,
	qr/if only this node has a wrong password file/      => \&_has_wrong_password,
	qr/if only (?:this node|db(\d)) fails/               => \&_has_wrong_password,
	qr/if (?:the role|role pgleader)[\w' ]* was changed(?: by mistake| or has expired)?/ => \&_is_role_changed,
	qr/if no node can log in as pgleader/                => \&_is_role_changed,
	qr/if the standbys have the right password/          => \&_has_wrong_password,
	qr/if this node's server is damaged/                 => _any(\&_here, \&_is_locked),
	qr/if that file is lost or damaged/                  => _none(\&_here, \&_is_locked),
	qr/if there is one|to add this host to one/          => _any(\&_other_keeper, \&_leads),
	qr/if "pg_leaderctl list" shows another primary/     => _any(\&_other_keeper, \&_leads),
	qr/if the primary has left already/                  => _any(\&_former_cluster, \&_has_left),
	qr/if no leader is elected(?: then)?/                => _none(\&_keeper, \&_leads),
	qr/if its commit is waiting for the standbys/        => \&_yes,
	qr/if $node is replaying its WAL/                    => _any(\&_subjects, \&_is_running),
	qr/if its data is foreign or incomplete, as .*? say/ => _any(\&_subjects, \&_lacks_own_volume),
	qr/if that node has lost its majority/               => \&_is_majority_lost,
	qr/if this server is not a node yet/                 => _none(\&_here, \&_is_node),
	qr/if this host is a member of that cluster/         => \&_is_spare,
	qr/if that server does not support SSL yet/          => sub { $_[0]{message} =~ /not support SSL/ ? 1 : 0 },
	qr/if no other node can lead/                        => \&_is_only_voter,
	qr/if this lasts(?=, repair the archive)/            => \&_yes,
	qr/if rights are missing/                            => sub { $_[0]{message} =~ /permission denied/ ? 1 : 0 },

	# What is wanted
	qr/to (?:recover it, and )?make a new cluster from (?:it|that data(?: instead)?)/ => \&_is_wanted,
	qr/if (?:it is|its contents are) not needed/                         => \&_is_spare,
	qr/on other hosts whose data is not needed/                          => \&_is_spare,
	qr/to discard what only this node has(?=, set )/                     => \&_are_spare,
	qr/to discard what only that server has/                             => \&_are_spare,
	qr/to give up the commits after the gap/                             => \&_yes,
	qr/to discard the primary's later commits instead/                   => \&_no,
	qr/to discard what only this (?:server|node) has/                    => \&_is_spare,
	qr/this server is the only node .*? nobody needs its data/           => \&_is_spare,
	qr/if this node is really to move/                                   => \&_is_spare,
	qr/to go on without that cluster/                                    => \&_is_wanted,
	qr/if that server is meant/                                          => \&_is_wanted,
	qr/if that standby is not needed|to go on without its data/          => \&_are_spare,
	qr/if this node is to stay in its cluster/                           => _any(\&_here, \&_is_fellow),
	qr/if this host takes its place/                                     => \&_maybe,
	qr/to take the place of that member/                                 => sub { !_is_given_up(@_) },
	qr/if that cluster has been given up/                                => \&_is_given_up,
	qr/to take the place of that cluster|to accept that risk/            => \&_yes,
	qr/to replay everything|to go on without it|to finish it/            => \&_yes,
	qr/to (?:create a cluster|make a cluster of the primary and its standbys)/ => \&_yes,
	qr/if a new address awaits a restart/                                => \&_yes,
	qr/to let the hosts choose again|to keep the data as it is/          => \&_yes,
	qr/to (?:give up|discard) (?:the|any) commits that only [\w ]*ha\w+/ => \&_yes,
	qr/to restore (?:a single|only this) node/                           => \&_is_spare,
	qr/if this cluster is to replace the former one/                     =>
	  sub { _may_want(@_) || _none(\&_here, \&_is_stranger)->(@_) ? 1 : 0 },
	qr/if that server is no node/                                        => \&_no,
	qr/for a drill beside it/                                            => \&_may_want_or_cannot_stop,
	qr/to stop before a mistake|to change that(?:, and its data)?/       => \&_may_want,
	qr/if this node has commits that are missing there, [\w ]*/          => \&_is_spare,
	qr/if the cluster is being taken apart|if it is meant to last/       => \&_no,
	qr/if the extension was dropped|if it is older/                      => \&_no,
	qr/to open only some|to start the server after any power failure/    => \&_no,
	qr/if its value is the right one/                                    => \&_no,
	qr/if the shared value is to apply|if they do already/               => \&_no,
	qr/if a node is to move/                                             => _any(\&_all, \&_is_outsider),
	qr/if it is the last node of that cluster/                           => sub { !!_last_outsiders(@_) },
	qr/if that host does not belong in this cluster/                     => \&_are_unlisted,
	qr/for an empty database|to clone without that check/                => \&_no,
	qr/to create a cluster(?=, leave out)/                               => \&_yes,
	qr/for a (?:drill[^,]*|planned move)/                                => \&_may_want,
	qr/to (?:take out only one node|remove all shared settings and rules)/ => \&_may_want,

	# What does not happen in an episode.  The playbook has repeated any setup that was interrupted.
	qr/if (?:that fails|this lasts|it does not start|it runs|they run)[^,]*/      => \&_no,
	qr/if a command (?:is setting it up|such as .*? was interrupted on its host)/ => \&_no,
	qr/if primary_conninfo has a role of your own|if this node is cut off/        => \&_no,
	qr/if (?:it|that) is open|if it does(?=,)|if it hangs|if the finding stays/   => \&_no,
	qr/if a restore has dropped|if an upgrade is under way|if both names mean/    => \&_no,
	qr/if no backup or other load explains|if it is set|if ssl is on/             => \&_no,
	qr/if they have them|if it is a member(?=, correct)|if it has only given way/ => \&_no,
	qr/when it has paused at the target|when no node exposes it any longer/       => \&_no,
	qr/if "pg_leaderctl leave" has taken their votes|if no load explains/         => \&_no);

my @actions = (
	# Commands
	qr/run "pg_leaderctl setup" again/                       => _do('repeat', \&_here),
	qr/(?:run|repeat) (?:it|the command) (?:again|on all).*/ => _do('repeat', \&_here),
	qr/run (?:it|the command) on $node/                      => \&_try_on_node,
	qr/force $node instead/                                  => \&_try_on_node,
	qr/allow (?:more|at least that much) time.*|try again.*/ => _do('repeat', \&_here),
	qr/$run on all (?:their|its) hosts/                      => _do('repeat', \&_here),
	qr/to make (?:this server a|a new) node, (?:run|use) "pg_leaderctl setup"/ => _do('repeat', \&_here),
	qr/list all nodes with --nodes|let it join|add the node to a cluster/      => _do('repeat', \&_here),
	qr/run the command on host 10\.9\.0\.1(\d)/              => sub { [ 'try on', $_[1], _here(@_) ] },
	qr/run the command on the host of (?:a node(?: that is up)?|the (?:next )?leader)/ => \&_try_on_keeper,
	qr/connect to node \d+ \(10\.9\.0\.1(\d)[^)]*\), the current leader/ => sub { [ 'try on', $_[1], _here(@_) ] },
	qr/use "pg_leaderctl alter" to change it/                => \&_alter_address,
	qr/$run on the host of the primary, 10\.9\.0\.1(\d), first/ => sub { [ 'run', $_[2], $_[1] ] },
	qr/$run again with the same options, unless it still runs/ => _do('run', \&_here),
	qr/$run again to finish, unless that is still running/   => _do('run', \&_here),
	qr/a server with another cluster's data rejects the login too; $quoted on its host shows that/ =>
	  _do('run', \&_subjects, sub { $_->{is_running} && _lacks_own_volume() }),
	qr/run "(pg_leaderctl leave)" on its host/               => _do('run', \&_last_outsiders),
	qr/first remove it from its cluster/                     => \&_remove_outsiders,
	qr/first take it out of its cluster with $quoted/        => sub { [ 'run', _here(@_), "$_[1] db$_[0]{here}" ] },
	qr/add (?:one|nodes) with $quoted(?: until .*)?/         => _do('run', \&_newcomers),
	qr/$run here, with the join file of one of them/         => sub { _run_with_other_file($_[0], _here(@_), $_[1]) },
	qr/$run on each node, beginning with the primary/        => _do('run', sub { uniq _keeper(@_), _members(@_) }),
	qr/remove it with $quoted/                               => _do('run', \&_keeper),
	qr/set pg_leader\.allow_discard .* run (pg_leaderctl reinit) there/ => _do('run', \&_subjects),
	qr/$run with a lower number(?:, first)?/                 => sub { [ 'run', _keeper(@_), $_[1] =~ s/( N)?$/ 1/r ] },
	qr/$run on (?:a restored backup|that host).*/            => \&_nothing,
	qr/wait\b.*/                                             => _do('wait', \&_here),
	qr/$run without --nodes and --secret-file/               => _do('run', \&_here),
	qr/$run on a node to renew its join file, and copy that/ => \&_renew_join_file,
	qr/join the cluster of $node with $quoted/               => _if(\&_is_spare, \&_join_node),
	qr/$run on the primary, and then $quoted on each other node/ => \&_run_in_turn,
	qr/$run on the primary(?: first)?(?=,|$)/                => _do('run', \&_keeper),
	qr/$quoted with a node's join file sets up a node, .*/   => _if(\&_is_spare, _do('run', \&_here)),
	qr/$run when the other nodes vote again/                 => _do('run', \&_keeper),
	qr/$run on a node with data first, or .* for this one/   => _do('run', \&_keeper),
	qr/$run on its host, which (?:tells|moves) .*/           => _do('run', \&_subjects),
	qr/$quoted ends the cluster/                             => _do('run', \&_here),
	qr/resume it instead/                                    => sub { [ 'run', _here(@_), 'pg_leaderctl resume' ] },
	qr/$run there if it is a standby too/                    => _do('run', \&_subjects, \&_is_standby),
	qr/(?:correct its password file: )?$run (?:here|on db(\d)|on its host), with another node's join file/ =>
	  sub { _run_with_other_file($_[0], $_[2] // (_subjects($_[0]))[0], $_[1]) },
	qr/$run there, with this cluster's join file/            => _do('run', \&_subjects),
	qr/$run with the new cluster's join file/                => \&_join_new_cluster,
	qr/$run there, to find out .*/                           => \&_nothing,
	qr/$run on db(\d)/                                       => sub { [ 'run', $_[2], $_[1] ] },
	qr/$run (?:there|on its host|on a new one|on that node)/ => _do('run', \&_subjects),
	qr/$run on the (?:primary|leader)'s host/                => _do('run', \&_keeper),
	qr/$run on (?:a node with data|a node|any node)/         => _do('run', \&_keeper),
	qr/$run on the (?:newest standby|[\w ]*? newest data)/   => _do('run', \&_keeper),
	qr/$run(?: here| first| if failover is on)?/                 => _do('run', \&_here),
	qr/add a (?:third node[^:]*|voter): $run on its host/    => _do('run', \&_newcomers),
	qr/add a (?:voter|third node, which may be a witness), or run ($quoted(?: and $quoted)*)(?! with)/ => \&_run_each,
	qr/run ALTER SYSTEM RESET there/ => sub { map { [ 'reset', $_, _differing(@_) ] } _overriders(@_) },
	qr/set the same value on all nodes, as with $quoted/     => \&_set_same_value,

	# Options
	qr/allow enough time with --timeout=SECS, and stop that server while the command waits/ =>
	  sub { [ 'hand over', _here(@_), (_subjects(@_))[0] ] },
	qr/(?:accept that|end their sharing) with (--yes)/     => _do('add', \&_here),
	qr/first let this standby stream, pause any failover, and begin with the primary/ => \&_move_from_cluster,
	qr/add that primary to --nodes, on all hosts/          => _do('list', \&_subjects, \&_leads),
	qr/name (?:it|only servers of the intended cluster) with -h and -p/ => \&_name_keeper,
	qr/name an address of this host with --address/        =>
	  sub { [ 'add', _here(@_), "--address=10.9.0.1$_[0]{here}" ] },
	qr/give this host a certificate and a key, and name them with .*/ => _do('name certificate', \&_here),
	qr/give --secret-file the join file of a node/         => _do('secret', \&_keeper),
	qr/leave out (--[-\w]+)(?: here)?/                     => _do('omit', \&_here),
	qr/leave out the options for TLS/                      => sub { [ 'omit', _here(@_), '--ssl\w+' ] },
	qr/add (--set=.*)/                                     =>
	  sub { [ 'add', _here(@_), join ' ', $_[1] =~ /--set=[^ ,]*/g ] },
	qr/(?:add|run the command (?:once )?with) (--[-\w=]+)/ => _do('add', \&_here),
	qr/with (--replace-data), the directory is renamed.*/  => _if(\&_is_spare, _do('add', \&_here)),
	qr/copy the file "cluster\.join" from the node directory of any node/ => _do('secret', \&_keeper),
	qr/name a copy of "[^"]*cluster\.join" instead/        => _if(\&_is_wanted, _do('secret', \&_here)),
	qr/give --secret-file a copy of its join file/         => _do('secret', sub { _refusing_node(@_) // () }),

	# Servers
	qr/start its server(?:, with .* on its host)?/         => _do('start', \&_subjects, \&_is_down),
	qr/start it, or check the host.*/                      => _do('start', \&_subjects, \&_is_down),
	qr/start the nodes that are down(?=, and give)/        => _do('start', \&_all, \&_is_down_node),
	qr/list the hosts of .* members too, and start their servers/ => _do('start', \&_all, \&_is_down_node),
	qr/start a node that can lead/                         => _do('start', \&_all, \&_is_down_node),
	qr/start the (?:servers|nodes) that are down.*/        => _do('start', \&_all, \&_is_down_node),
	qr/start the other nodes; .* shows what they lack/     => \&_start_awaited_nodes,
	qr/bring the other voters back|start enough nodes to elect one|bring back enough standbys.*/ =>
	  _do('start', \&_all, \&_is_down_node),
	qr/first start(?:, replace)? or remove the nodes that are down/ => \&_start_or_remove,
	qr/start or repair the nodes that are not ready first/ =>
	  _do('start', \&_all, \&_is_down_node),
	qr/bring that node back/                               => _do('start', \&_subjects, \&_is_down),
	qr/let this node run until it has archived them/       => _do('start', \&_here, \&_is_down),
	qr/start the servers that have never been used/        => _do('start', \&_all, \&_is_unused),
	qr/list (?:the|its) primary.*, and start \w+ servers?/ =>
	  _if(_any(\&_keeper, \&_is_primary), _do('start', \&_keeper, \&_is_down), _do('start', \&_here, \&_is_down)),
	qr/stop the servers of all other nodes/                          => _do('stop', \&_other_nodes),
	qr/stop all (?:servers of that cluster|its servers, including any witness)/ =>
	  _do('stop', \&_former_cluster, \&_is_running),
	qr/stop the servers of the other nodes/                          => _do('stop', \&_other_nodes, \&_is_running),
	qr/(?:start|bring back) (?:all|the other|the missing|the) (?:nodes|voters)\b[^,]*/ =>
	  _do('start', \&_all, \&_is_down_node),
	qr/start (?:it|that node|\S+'s server)(?: with [^,]*)?/          => _do('start', \&_subjects, \&_is_down),
	qr/stop all but one(?: with "[^"]*")?/                           => _do('stop', \&_all_but_keeper, \&_is_primary),
	qr/stop one of them with "[^"]*"/                                => _do('stop', \&_all, \&_is_copy),
	qr/stop its remaining servers permanently instead/               => _do('stop', \&_subjects, \&_is_running),
	qr/stop (?:that server|its server permanently)/                  => _do('stop', \&_subjects, \&_is_running),
	qr/(?:you can also )?stop this (?:standby|server)(?: first)?/    => _do('stop', \&_here, \&_is_running),
	qr/stop (?:it first|the program that has it|whatever has started it)/ => _do('stop', \&_here, \&_is_running),
	qr/stop the server on [^ ,]+/                                    => _if(\&_are_spare, _do('stop', \&_subjects)),
	qr/stop all its nodes/                                           => _do('stop', \&_other_nodes, \&_is_stranger),
	qr/stop it(?!, and run)|stop its server(?=, and $run there)/     => sub { _do('stop', \&_subjects)->($_[0]) },
	qr/stop (?:its server|the server|it|any server that uses it)/    => _do('stop', \&_here),
	qr/restart(?: the server(?: if it has loaded it)?| it)?(?=,|$)/  => \&_restart,
	qr/restart this server/ => sub { [ 'stop', _here(@_) ], [ 'start', _here(@_) ] },
	qr/call (\w+\(\)) on that node/                                  => _do('call', \&_subjects),
	qr/call (\w+\(\)) first/                                         => _do('call', \&_here),
	qr/remove (recovery_min_apply_delay) first/                      => _do('unset', \&_here),
	qr/correct or remove each such value, and reload\..*/            => \&_remove_values,
	qr/remove the target(?: first|, which replays all .*)/ => sub { [ 'unset', $_[0]{here}, 'recovery_target' ] },

	# Backups, standbys and drills
	qr/restore it as a standby/                              => _if(\&_is_spare, _do('restore as a standby', \&_here)),
	qr/restore the backup, and $run again/                   =>
	  _if(\&_may_want, sub { [ 'restore', _here(@_) ] }, _do('run', \&_here)),
	qr/give this cluster an archive of its own/              =>
	  sub { [ 'use archive', _here(@_), 'separate_settings' ] },
	qr/repair the archive(?: or restore_command, .*)?/       => \&_repair_archive,
	qr/fix archive_command or archive_library, .*|see the server log, and the archive notes .*/ =>
	  _do('repair archive', \&_all, \&_lacks_archive),
	qr/set recovery_target_lsn to "(\S+)" in postgresql\.auto\.conf/ => _do('end at', \&_here),
	qr/set a recovery target, such as recovery_target_time/  => _do('set a target', \&_here),
	qr/set recovery_target to "(immediate)" instead/         => _do('set a target', \&_here),
	qr/make sure that the target is written correctly/       => _do('set a target', \&_here, \&_has_future_target),
	qr/empty the file (recovery\.signal), and set restore_command/ => _do('empty', \&_here),
	qr/put the target into the files/                        => \&_nothing,
	qr/start the source of this standby, remove the delay, and restart the standby/ =>
	  _if(_any(\&_former_cluster, \&_may_have_data), _do('start', \&_former_cluster, \&_is_down),
		sub { [ 'unset', _here(@_), 'recovery_min_apply_delay' ], [ 'stop', _here(@_) ], [ 'start', _here(@_) ] }),
	qr/change it to the listed address, and reload/          => sub { [ 'stream from', _here(@_), _keeper(@_) ] },
	qr/(?:leave it running|give them their own archive.*), and block its port on this host/ => \&_block_copy,

	# Logins, secrets and tags
	qr/first have all servers present their certificates, with "[^"]*"/ => _do('present certificates', \&_keeper),
	qr/check the certificates of both nodes\b.*/                        =>
	  _if(sub { $_[0]{message} =~ /does not support SSL/ }, _do('present certificates', \&_keeper)),
	qr/reload the server's configuration/                               => _do('reload', \&_all, \&_is_running),
	qr/admit \S+ for replication in pg_hba\.conf of db(\d), and run .* there/ => sub { [ 'admit', $_[1] ] },
	qr/add a line "host replication,.*" on every node, and reload/          => _do('admit', \&_all),
	qr/give all nodes the same rules with "pg_leaderctl config hba FILE"/ => \&_nothing,
	qr/a rule outside the marks .*: remove it from that file, .*/         => _do('admit', \&_all, \&_rejects),
	qr/repair the login in that node's own files/ => _do('repair logins', \&_keeper),
	qr/let it log in at the primary/ => \&_admit_standby,
	qr/give both nodes the same secret.*/ =>
	  sub { _do('share secret', \&_members, \&_is_fellow)->($_[0], _keeper(@_)) },
	qr/give each voter and witness a zone .*|(?:spread the|have) voters .*/ =>
	  _do('tag', \&_members, \&_is_running),

	# Files
	qr/mount (?:it|the volume with its data|its volume)/    => _do('mount', \&_subjects, \&_is_missing),
	qr/mount the right one/                                 => _do('mount', \&_here),
	qr/remove "([^"]*pledge)" on each host/                 => _do('remove', \&_all),
	qr/correct the file or the setting that the error names, .*/ => _do('permit', \&_subjects, \&_is_locked),
	qr/move the directory's contents away/                  => _remove(\&_here, 'data'),
	qr/mount that volume/                                   => _do('mount', \&_here),
	qr/mount them/                                          => _do('mount', \&_all, \&_hides_rows),
	qr/correct (?:the cause|that(?=,))/                     => \&_correct_cause,
	qr/see the kernel's log for a fault of that volume, repair it/ => \&_nothing,
	qr/give the server's user access to it.*/               => $permit,
	qr/let the server's user write there/                   => $permit,
	qr/the server's user must be able to write .*/          => $permit,
	qr/repair the disk of the state directory|let the server's user (?:use|read and write) it/ =>
	  _do('permit', \&_subjects, \&_is_locked),
	qr/move it out of the data directory/                   => _if(\&_is_access_denied, $permit),
	qr/let this user read that directory/                   => $permit,
	qr/move (?:it|the data) away(?! from)|empty it/         => _remove(\&_here, 'data'),
	qr/move their data away/                                => _remove(\&_other_nodes, 'data'),
	qr/move its data away/                                  => _remove(\&_subjects, 'data'),
	qr/remove the node directory(?:, the state directory)? and pg_leader's settings/ =>
	  _remove(\&_here, 'node directory', 'settings'),
	qr/remove the node directory on each host/              => _remove(\&_all, 'node directory'),

	# Explanations, and what the DBA has done already
	map({ $_ => \&_nothing }
		qr/a cluster has one database|with that file, a rebuilt host cannot join|which may lose commits/,
		qr/add a third node, which may be a witness|use at least three nodes|it takes two of them/,
		qr/several nodes are rejected, so the password of their role was changed or has expired/,
		qr/(?:see|check (?:that the server runs|the network)|its log says|unless a major upgrade)\b.*|none\b.*/,
		qr/"pg_leaderctl \w+" (?:shows|lists|tries) .*|the nodes go on by themselves|give --secret-file that copy/,
		qr/the recovery of this host's data is unfinished|save them first|correct what the error names.*/,
		qr/(?:it|the node) gets (?:the|its) role once it runs and has caught up|.* is starting or stopping/,
		qr/restore a backup.*|add a voter|on a restored backup/,
		qr/confirm on the host of \S+ that it has moved to that address|leave that option out/,
		qr/beginning with the primary|correct pg_leader\.http_address, or free the port/,
		qr/compare this node's data with the primary's|use that address in --nodes too, on all hosts/,
		qr/$node still leads(?:\.  pg_leader_peers.*)?|"peers" shows .*/,
		qr/pg_leader_peers\.rank shows .*|the column "note" of pg_leader_status says why/,
		qr/waiting does not help/,
		qr/the command needs pg_leader\.failover, .*|a witness, or a node that is down, has to be restarted .*/,
		qr/one that has another password needs .*|"pg_leaderctl reinit" leaves other files where they are/,
		qr/keep the clients away from this server, and follow the remedy that is shown there/,
		qr/correct what the other findings of that node name|check (?:the column "note"|pg_leader_nodes|"status").*/,
		qr/the request was not carried out|add voters first/,
		qr/save the commits that only the others have, .*|it keeps WAL for nodes that do not stream, .*/,
		qr/so that it loads the installed version|interrupting systemctl .*|end the pause yourself only if .*/,
		qr/the former file is kept as .*|keep the former data directory until .*|override any that must not apply .*/,
		qr/have a service of the host start it|option --unit names a systemd unit/,
		qr/check that the join file is that of the right cluster/,
		qr/correct the list|list the hosts of only one cluster|repeat that command/,
		qr/name the copy with --secret-file|a cluster with a leader needs no force|"status" shows .*/,
		qr/a setting that is named above can be corrected with --set|give up the present one/,
		qr/if a stop by systemctl would wait for its turn, add "--job-mode=ignore-requirements"/,
		qr/change the cluster's secret with "pg_leaderctl secret"/,
		qr/run "pg_leaderctl secret \w+" on .*|if the nodes have added different secrets, .*|use "secret drop" first/,
		qr/take this step when the server has started|take all three steps on each .*|until then, it is shut out/,
		qr/correct what the command reports on that host|option -h names another node/,
		qr/make sure that .*? leads to the right host|keep the clients away .*? and discard its data/,
		qr/restore the line that includes pg_leader\.conf, and restart that server|the server is not running.*/,
		qr/make sure that .*? (?:cannot start again|are down)|save what you need/,
		qr/with (?:a|another|this|the new|the) (?:node|cluster|leader|primary)'s join file/,
		qr/with the join file of a running node/,
		qr/the server of \S+ is (?:not running, or not listening on|slow or hangs).*|the server may hang, .*/,
		qr/\S+ logs in with its primary_conninfo|"pg_leaderctl [^"]*" (?:renews|names|on the other hosts) .*/,
		qr/its note and its server log say .*|the server log (?:has more|names the process)/,
		qr/do what the finding says, if anything|remove the cause\b.*|if the node does not return, see .*/,
		qr/(?:they may have a leader, so )?do not force a new cluster .*|another one may be the primary by now/,
		qr/the cluster is paused(?: and has no leader)?|no further node is restarted|the server keeps its data/,
		qr/an unconfirmed change expires .*|after a change of settings, .*|a worker restarts after a second/,
		qr/another transaction has changed the role|end it|it tries again at its next start|line numbers count .*/,
		qr/keep this node until the segments are archived|a standby that joins drops its own/,
		qr/with --replace-data, a node with data is cloned again|if pg_leader\.failover is on, .*/,
		qr/make sure that the originals cannot run|take it out of the clients' lists of hosts/,
		qr/check (?:again|the servers that give|those that give|the standbys|the disk|the MTU)\b.*/,
		qr/fix the other logins first|to allow more time, .*|list only hosts of the intended cluster/),

	# What names no command, and so needs another finding that does
	map({ $_ => \&_nothing }
		qr/replace it|remove it$|lower min_copies|discard any commits that only they have, and force a new cluster/,
		qr/name the servers of one cluster(?: only)?|name an address that leads to that node .*|force it instead/,
		qr/decide whose data to keep, .*|remove the nodes that are gone with .*|make it a replica with .*/,
		qr/check the TLS parameters\b.*|check this client's .*|check DNS, .*/,
		qr/give all nodes the same (?:value, and restart them|options for TLS)|raise pg_leader\.priority.*/,
		qr/stop the named node if it cannot write its state file/,
		qr/move them out of that directory, and then archive them .*/),

	# What a busy machine causes, and ends by itself
	map({ $_ => _do('wait', \&_here) }
		qr/find out what slows that disk down|a failover needs about \d+ syncs in a row/,
		qr/look for a volume (?:or a name server )?that does not respond, .*|reduce the load, or make a switchover/,
		qr/set pg_leader\.max_replay_lag|end the (?:sessions that delay the shutdown|queries that hold)\b.*/,
		qr/no leader is known|the request was withdrawn|check pg_leader_status (?:for the reason|to see whether .*)/,
		qr/call the function again at once, in the same session|find their cause in the logs of the former .*/),

	# Alternatives for faults that no episode has.  The hosts are up, and the DBA has opened their firewalls.
	map({ $_ => \&_nothing }
		qr/(?:its server runs, so )?open (?:its |the |PostgreSQL's )?(?:UDP|TCP) ports? .*|have it listen on .*/,
		qr/start its host|repair the network(?: to it| to those nodes)?|start their hosts|do so for each other node.*/,
		qr/connect as a member of pg_monitor|name (?:a node|a superuser|the servers of all nodes)\b[^,]*/,
		qr/run the command as that user, or as root|options --sslrootcert, .*|undo the change, .*/,
		qr/give this (?:host another port|node another name) .*|choose another one with --\S+/,
		qr/name it with -D or --cluster|name another directory with -D|name its data directory with -D, .*/,
		qr/remove the link|move it (?:out of the volume|away from the database)|create or mount it on this host/,
		qr/give --allow the networks of all nodes/,
		qr/free space on it|correct its pg_leader\.node_id/));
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
