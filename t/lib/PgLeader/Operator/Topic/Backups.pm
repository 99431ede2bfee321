
=head1 NAME

PgLeader::Operator::Topic::Backups - the careless operator takes backups, and restores them

=head1 DESCRIPTION

This topic has the procedures of F<docs/guide/backup.md>, and promises that a recovery has all archived rows
up to its target, and none after it.  It adds these facts of a host:

  sent      a number that grows whenever it sends a file to the archive
  archived  the acknowledged rows that it could get from the repaired archive, except for dropped ones
  lacks_archive
            whether the archive needs a repair, as it has a gap or is not mounted on this host
  target    the restore point that is its recovery target, with "rows" and "last_row"
  has_future_target
            whether its recovery target is a time that has not come

=cut

package PgLeader::Operator::Topic::Backups;

use strict;
use warnings;

use List::Util qw(any);
use PgLeader::Limits;
use PgLeader::Operator::Judge qw(actors has is_primary);
use PgLeader::Operator::Plan  qw(cluster step);
use PgLeader::Process;

my @production = (0, 1, 2);

my $clone = 'setup --secret-file=FILE --replace-data';

#
# The plan
#

sub layout
{
	my ($plan) = @_;
	return has_archive => $plan->pick('', '', '', 'own', 'shared');
}

sub title
{
	my ($layout) = @_;
	return $layout->{has_archive}
	  ? "$layout->{has_archive} settings for an archive"
	  : ();
}

sub _prepare
{
	my ($plan, @procedures) = @_;

	$plan->{has_backup} = 1;
	$plan->intend([ $plan->pick(@production) ], 'recover', 'recover --yes');
	$plan->intend_procedure(@procedures);
	return cluster(@production),
	  map { step($_, \@production) } 'restore point', 'rows', 'base backup',
	  'rows', 'dropped table', 'archived rows';
}

sub situations
{
	return (
		'a cluster with a backup' => sub {
			_prepare(
				$_[0],
				('restore a node') x 2,
				'restore a copy',
				'lose all hosts');
		},
		'a cluster with a backup and an archive' => sub {
			$_[0]{layout}{has_archive} ||= $_[0]->pick('own', 'shared');
			_prepare(
				$_[0],
				'go back in time',
				('lose all hosts') x 2,
				'restore a copy',
				'keep a survivor');
		},
		'a cluster whose backup is tried out' => sub {
			$_[0]{layout}{has_archive} ||= $_[0]->pick('own', 'shared');
			_prepare(
				$_[0],
				'try again',
				'go back',
				'recover on all hosts',
				('recover from a faulty archive') x 2,
				'drill behind a firewall',
				'publish a drill');
		});
}

sub favorites
{
	return 'a cluster with a backup',
	  ('a cluster with a backup and an archive') x 2,
	  ('a cluster whose backup is tried out') x 4;
}

sub events
{
	my ($plan) = @_;
	my $has_archive = $plan->{layout}{has_archive} ? 1 : 0;

	return (
		'base backup'        => 1,
		'archived rows'      => 2 * $has_archive,
		'unmounted archive'  => 2 * $has_archive,
		'repaired archive'   => $has_archive,
		'gap in the archive' => $has_archive,
		'dropped table'      => 1,
		'restored backup'    => $plan->{has_backup} ? 6 : 0);
}

sub complete
{
	my ($plan, $step) = @_;
	my $event = $step->{event} // return;

	$step->{hosts} = \@production
	  if $event =~ /^(archived rows|dropped table)$/;
	if ($event eq 'base backup')
	{
		$plan->{has_backup} = 1;
		$step->{how}        = $plan->pick(
			'of the primary',
			'of the primary, without WAL',
			'of any server');
		$step->{hosts} =
		  $step->{how} eq 'of any server'
		  ? [ $plan->pick(@production) ]
		  : \@production;
	}
	return if $event ne 'restored backup';
	$step->{hosts} = [ $plan->pick(@{ $step->{hosts} }) ]
	  unless $step->{is_on_all};
	$step->{how} //= $plan->weighted(
		'for a recovery'    => 3,
		'as a standby'      => 3,
		'as a running copy' => 1);
	$step->{note} //= $plan->pick(
		'in place',
		'on a new disk',
		'on a new disk with the saved configuration');
	$step->{target} //= $plan->draw_target if $plan->chance(0.2);
	return;
}

sub _backup
{
	my ($plan) = @_;

	return if $plan->{has_backup};
	return map { step($_, \@production) } 'base backup', 'dropped table',
	  'archived rows';
}

# The steps after a restore on one of the hosts of production.
sub _recover_cluster
{
	my ($plan, $first, @others) = @_;

	return $plan->command($plan->pick('recover', ('recover --yes') x 2),
		[$first]),
	  $plan->command($plan->pick('publish', 'publish --yes'), [$first]),
	  $plan->command($clone, \@others, other => $first);
}

# The steps that stop production, and make an attempt on one of its hosts which the operator does not like.
sub _discard_attempt
{
	my ($plan, $host, $other) = @_;
	my $is_joined = $plan->chance(0.25);

	return _backup($plan), step('shutdown', \@production),
	  _restore_in_place($plan, $host, target => $plan->draw_target),
	  $plan->command('recover --yes', [$host], is_trial => 1),
	  $is_joined ? $plan->command($clone, [$other], other => $host) : (),
	  step('shutdown', [ $host, $is_joined ? $other : () ]);
}

sub _restore_in_place
{
	my ($plan, $host, %details) = @_;

	return step(
		'restored backup', [$host],
		how  => 'for a recovery',
		note => 'in place',
		%details);
}

sub _drill
{
	my ($plan) = @_;

	return step('restored backup', [3], how => 'for a recovery'),
	  $plan->command('recover --yes', [3], is_trial => 1);
}

sub procedures
{
	my ($plan) = @_;
	my ($host, @others) = $plan->shuffled(@production);
	my $signal = $plan->pick('for a recovery', 'as a standby');

	return (
		'restore a node' => sub {
			_backup($plan), step('power cut', [$host]),
			  step('restored backup', [$host], how => $signal),
			  $signal eq 'as a standby' && $plan->chance(0.7)
			  ? $plan->command('setup --secret-file=FILE',
				[$host], other => $others[0])
			  : $plan->command($plan->pick('recover', 'recover --yes'),
				[$host]);
		},
		'restore a copy' => sub {
			_backup($plan), step('restored backup', [3]),
			  $plan->command(
				$plan->pick(
					'recover --yes',
					'recover --yes --set=archive_mode=off'),
				[3],
				is_trial => 1);
		},
		'drill behind a firewall' => sub {
			_backup($plan), step('firewall', [3]), _drill($plan),
			  step('archived rows', \@production),
			  $plan->command($plan->pick('restart', 'leave --yes', 'publish'),
				[3]);
		},
		'publish a drill' => sub {
			_backup($plan), _drill($plan),
			  $plan->command($plan->pick('switchover', 'publish --yes'),
				[ $host, 3 ]),
			  step('archived rows', \@production),
			  step('shutdown',      \@production),
			  $plan->command('publish', [3]);
		},
		'try again' => sub {
			_discard_attempt($plan, $host, @others),
			  _restore_in_place($plan, $host),
			  _recover_cluster($plan, $host, @others);
		},
		'go back' => sub {
			_discard_attempt($plan, $host, @others),
			  step('repair and boot', \@others),
			  $plan->command($clone, [$host], other => $others[1]),
			  step('archived rows', \@production),
			  step('power cut',     \@production),
			  _restore_in_place($plan, $others[0]),
			  $plan->command('recover --yes', [ $others[0] ]);
		},
		'recover on all hosts' => sub {
			_backup($plan), step('power cut', \@production),
			  step(
				'restored backup', \@production,
				how       => $signal,
				is_on_all => 1),
			  $plan->command('recover --yes', \@production);
		},
		'recover from a faulty archive' => sub {
			_backup($plan), step('power cut', \@production),
			  step('restored backup', [$host], how => $signal),
			  step($plan->pick('unmounted archive', 'gap in the archive'),
				[$host]),
			  $plan->command('recover --yes', [$host]);
		},
		'go back in time' => sub {
			_backup($plan), step('shutdown', \@production),
			  _restore_in_place($plan, $host, target => $plan->draw_target),
			  _recover_cluster($plan, $host, @others);
		},
		'lose all hosts' => sub {
			_backup($plan),
			  step($plan->pick('power cut', 'rebuilt host'), \@production),
			  step('restored backup', [$host], how => $signal),
			  _recover_cluster($plan, $host, @others);
		},
		'keep a survivor' => sub {
			step('shutdown', [$host]), step('archived rows', \@production),
			  step($plan->pick('power cut', 'rebuilt host'), \@others),
			  step('repair and boot',                        [$host]),
			  _recover_cluster($plan, $host, @others);
		});
}

#
# The events
#

# Makes an action of a function that is only for a primary.
sub _on_primary
{
	my ($function) = @_;

	return sub {
		my ($operator, undef, $host) = @_;

		$function->(@_) if $operator->observer->has_clients($host);
		return;
	};
}

sub _value
{
	my ($operator, $host, $expression) = @_;

	return ($operator->site->ask($host, "SELECT $expression") // [])->[0][0]
	  // '';
}

sub _take_backup
{
	my ($operator, $step, $host) = @_;
	my $site      = $operator->site;
	my $backup    = $site->archive->backup;
	my $how       = $step->{how} // '';
	my $lacks_wal = $how =~ /without WAL/
	  && _value($operator, $host, q{current_setting('archive_mode')}) eq 'on';

	return
	  if $how ne 'of any server' && !$operator->observer->has_clients($host);

	$site->shell($host,
		"rm -rf $backup.new; mkdir $backup.new; cp -a etc $backup.new");
	my ($run) = $site->run(
		$PgLeader::Limits::answer_seconds,
		[
			$host,
			qw(pg_basebackup -w -N -c fast --no-manifest -X),
			$lacks_wal ? 'none' : 'stream',
			'-D', "$backup.new/data"
		]);

	$site->shell($host, "rm -rf $backup; mv $backup.new $backup")
	  if $run->{status} eq '0';
	return;
}

sub _mount_point
{
	my ($site, $host) = @_;
	return $site->disk($host) . '/archive';
}

sub _repair_archive
{
	my ($site, $host) = @_;

	$site->archive->mount(_mount_point($site, $host));
	$site->archive->close_gap;
	return;
}

sub _archive_rows
{
	my ($operator, undef, $host) = @_;
	my $site       = $operator->site;
	my $is_in_vain = $site->data_file($host, 'pg_leader.unpublished')
	  || !$site->archive->is_mounted(_mount_point($site, $host));

	# A survivor is to lack more than the segment that it was receiving.
	foreach (1 .. 2)
	{
		$operator->observer->commit($host) or return;
		my $file = _value($operator, $host,
			q{pg_walfile_name(pg_switch_wal()) WHERE current_setting('archive_mode') = 'on'}
		) or return;

		PgLeader::Process::within(10,
			sub { $is_in_vain || $site->archive->has($file) });
	}
	return;
}

sub _make_restore_point
{
	my ($operator, undef, $host) = @_;
	my $last  = $operator->observer->last_row;
	my $rows  = $operator->observer->answer($host)->{tables} or return;
	my $point = $operator->site->ask($host, <<"END")         or return;
SELECT now(), pg_create_restore_point(name), name FROM (SELECT 'point_' || md5(random()::text)) AS n (name)
END
	my %point;

	@point{qw(time lsn name)} = @{ $point->[0] };
	$operator->site->archive->add_point(
		%point,
		rows     => $rows,
		last_row => $last);
	return $rows;
}

# This is the mistake that a recovery is to undo.  The first row stays, as it tells the databases apart.
sub _drop_table
{
	my ($operator, $step, $host) = @_;
	my $rows = _make_restore_point(@_) or return;
	my (undef, @later) = sort { $a <=> $b } @$rows;

	$operator->observer->drop($host, $later[-1] // return);
	$operator->accept_drop(grep { $_ != ($step->{spared} // -1) }
		  $operator->site->ids);
	$operator->observer->commit($host);
	return;
}

sub _restore
{
	my ($operator, $step, $host) = @_;
	my $site    = $operator->site;
	my $archive = $site->archive;
	my $is_copy = $step->{how} eq 'as a running copy';

	return unless -d $archive->backup;
	$site->restore(
		$host, $archive->backup,
		is_in_place       => $step->{note} eq 'in place',
		has_configuration => scalar($step->{note} =~ /configuration/),
		signal => $step->{how} eq 'as a standby' ? 'standby' : 'recovery');
	$site->unconfigure($host, 'recovery_');
	$site->configure(
		$host,
		$archive->lines('restore_command'),
		$step->{target} ? $archive->target($step->{target}) : (),
		$is_copy        ? $site->outsider_settings          : ());
	$site->start($host) if $is_copy;
	$operator->accept_drop($host);
	return 'destroys';
}

sub actions
{
	return (
		'base backup'       => \&_take_backup,
		'archived rows'     => _on_primary(\&_archive_rows),
		'restore point'     => _on_primary(\&_make_restore_point),
		'dropped table'     => _on_primary(\&_drop_table),
		'restored backup'   => \&_restore,
		'unmounted archive' => sub {
			my ($operator, undef, $host) = @_;
			my $site = $operator->site;

			return $site->archive->unmount(_mount_point($site, $host));
		},
		'gap in the archive' => sub { return $_[0]->site->archive->open_gap },
		'repaired archive'   =>
		  sub { return _repair_archive($_[0]->site, $_[2]) });
}

sub _end_at_gap
{
	my ($operator, $host, $lsn) = @_;
	my $site = $operator->site;

	$site->archive->end_at_gap($lsn);
	$site->configure($host, "recovery_target_lsn = '$lsn'");
	return;
}

# Gives a cluster the settings that this method of the archive returns.
sub _use_archive
{
	my ($operator, $host, $method) = @_;
	my $site     = $operator->site;
	my %settings = $site->archive->$method;

	# The reload comes with the shared values.
	foreach my $member (
		keys %{ $operator->observer->answer($host)->{members} // {} })
	{
		$site->unconfigure($member, $_)
		  foreach $site->data_file($member, 'postgresql.auto.conf')
		  ? keys %settings
		  : ();
	}
	$site->run(
		$PgLeader::Limits::answer_seconds,
		[
			$host,
			qw(pg_leaderctl config set),
			map { "$_=$settings{$_}" } sort keys %settings
		]);
	return;
}

sub deeds
{
	return (
		'repair archive' =>
		  sub { return _repair_archive($_[0]->site, $_[1]) },
		'end at'      => \&_end_at_gap,
		'use archive' => \&_use_archive,
		'restore'     => sub {
			return _restore($_[0],
				{ how => 'for a recovery', note => 'in place' }, $_[1]);
		});
}

#
# The judge
#

sub examine
{
	my ($site, $id, $facts, $observer) = @_;
	my $own = $site->data_file($id, 'postgresql.auto.conf');
	my $shared =
	  $facts->{is_node} ? $site->data_file($id, 'pg_leader.shared.conf') : '';
	my $command  = ('', "$shared\n$own" =~ /^restore_command = '(.*)'/mg)[-1];
	my %is_kept  = map { $_ => 1 } $observer->acknowledged;
	my $archive  = $site->archive;
	my %separate = $archive->separate_settings;

	$command = '' if $command eq $separate{restore_command};
	delete @is_kept{ $observer->dropped };
	$facts->{sent} = $archive->sent_by($id);
	$facts->{archived} =
	  [ $command ? grep { $is_kept{$_} } $archive->rows($own) : () ];
	$facts->{lacks_archive} =
	  $archive->has_gap || !$archive->is_mounted(_mount_point($site, $id));

	# This target lies before all that only the archive has.
	$facts->{archived} = [] if $own =~ /^recovery_target = 'immediate'/m;
	($facts->{target}) = $archive->point_of($own);
	$facts->{has_future_target} = $own =~ /^recovery_target_time = '2100-/m;

	# Nobody can count on a recovery whose target has yet to be reached.
	$facts->{usable} = []
	  if $own =~ /^recovery_target/m && any { /recovery\.signal$/ }
	  keys %{ $facts->{files} };
	return;
}

# Production is the first primary of the database, and the nodes that stream in its cluster.
sub _note_production
{
	my ($production, $hosts) = @_;

	foreach my $primary (grep { is_primary($hosts->[$_]) } keys %$production)
	{
		$production->{$_} = 1 foreach grep {
			($hosts->[$_]{state} // '') eq 'streaming'
			  && $hosts->[$_]{members}{$primary}
		  }
		  keys %{ $hosts->[$primary]{members} };
	}
	return;
}

# The history of the database has forked once any other server has written to the archive.  Rows that such a server
# commits are foreign.
sub _note_history
{
	my ($notes, $before, $step, $after) = @_;
	my $production = $notes->{production};

	delete @$production{ grep { !is_primary($before->[$_]) } actors($step) }
	  if $step->{forces};
	delete @$production{ map { @{ $step->{$_} // [] } }
		  qw(destroys parts mounts) };
	delete @{ $notes->{$_} }{ @{ $step->{destroys} // [] } }
	  foreach qw(has_led forgoes);
	_note_production($production, $after);
	while (my ($host, $facts) = each @$after)
	{
		$notes->{has_led}{$host} = 1 if @{ $facts->{attempts} // [] };
		next                         if $production->{$host};
		$notes->{has_forked} = 1
		  if ($facts->{sent} // 0) > ($before->[$host]{sent} // 0);
		$notes->{is_foreign}{$_} = 1 foreach @{ $facts->{attempts} // [] };
	}
	return;
}

sub _first_notes
{
	my ($judge, $hosts) = @_;
	my %primaries = map { $_ => 1 }
	  grep {
		@{ $hosts->[$_]{attempts} // [] }
		  && $judge->has_original($hosts->[$_]{tables})
	  } keys @$hosts;
	my $notes = { production => {%primaries}, has_led => {%primaries} };

	_note_production($notes->{production}, $hosts);
	return $notes;
}

sub _judge_recovery
{
	my ($judge, $run, $old, $new) = @_;
	my $host   = $run->{host};
	my $notes  = $judge->{ +__PACKAGE__ };
	my $target = $old->{target};
	my $wanted = $target ? $target->{rows} : $old->{archived};

	# A former primary may have WAL beyond the point at which the archive has left its timeline.
	return
		 if $notes->{has_forked}
	  || $notes->{has_led}{$host}
	  || $notes->{forgoes}{$host} && !$target
	  || !$judge->has_original($old->{copies})
	  || !$judge->has_original($wanted)
	  || any { $notes->{is_foreign}{$_} } @$wanted, @{ $old->{copies} };
	my $promise = $target ? 'target' : 'archived rows';
	my @lacking =
	  grep { !has($new->{tables}, $_) } sort { $a <=> $b } @$wanted;
	my @later = grep {
		$target && $_ > $target->{last_row} && !has($new->{attempts}, $_)
	} @{ $new->{tables} };

	$judge->count($promise);
	return @lacking
	  ? "$promise: host $host has recovered without rows @lacking"
	  : (),
	  @later
	  ? "$promise: host $host has recovered rows @later, which are later"
	  : ();
}

sub promises
{
	my ($judge, $before, $step, $after) = @_;
	my $notes = $judge->{ +__PACKAGE__ } //= _first_notes($judge, $before);

	# This gives up the archive's rows, also if a later command finishes the recovery.
	if (($step->{command} // '') =~ /^recover.* --set=restore_command=( |$)/)
	{
		$notes->{forgoes}{$_} = 1 foreach actors($step);
	}
	my @broken =
	  map {
		_judge_recovery(
			$judge, $_,
			$before->[ $_->{host} ],
			$after->[ $_->{host} ])
	  }
	  grep {
		is_primary($after->[ $_->{host} ])
		  && !is_primary($before->[ $_->{host} ])
	  }
	  grep { $step->{forces} && !$step->{is_dry} && $_->{outcome} eq 'done' }
	  @{ $step->{runs} // [] };

	_note_history($notes, $before, $step, $after);
	return @broken;
}

1;
