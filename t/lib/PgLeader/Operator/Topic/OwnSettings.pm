
=head1 NAME

PgLeader::Operator::Topic::OwnSettings - the promises that a node keeps its own settings, and the shared ones

=head1 DESCRIPTION

With the layout's C<own_settings>, each node of the starting situation gets a zone, a priority and a setting
by C<ALTER SYSTEM>, as in the guide.  Their values tell whose they are.  The facts of a host are these:

  owners        for each of these settings that has such a value in its server, the host whose it is
  stored_owner  the host whose zone is in its postgresql.auto.conf
  overrides     the names of the shared settings that its postgresql.auto.conf has too
  is_backup     whether its data is a base backup that has not been started
  is_missing    whether its data is not where the commands look for it
  is_shared     whether the work_mem of its server is that of the shared configuration

=cut

package PgLeader::Operator::Topic::OwnSettings;

use strict;
use warnings;

use List::Util qw(any);
use PgLeader::Limits;
use PgLeader::Operator::Plan;

# In each value, N stands for the host.
my %values = (
	'pg_leader.tags'       => 'zone=zoneN',
	'pg_leader.priority'   => '11N',
	'maintenance_work_mem' => '1NMB');

sub layout
{
	my ($plan) = @_;
	return own_settings => $plan->chance(0.6);
}

sub title
{
	my ($layout) = @_;
	return $layout->{own_settings} ? 'own settings' : ();
}

sub situations
{
	return 'a cluster with a shared setting' => sub {
		my ($plan) = @_;

		$plan->intend([ 0 .. 2 ], 'setup --set=work_mem=8MB');
		return PgLeader::Operator::Plan::cluster(0 .. 2),
		  PgLeader::Operator::Plan::step('shared setting', [0]);
	};
}

sub actions
{
	return 'shared setting' => sub {
		my ($operator, undef, $host) = @_;

		$operator->insist_on_command({ command => 'config set work_mem=5MB' },
			$host);
		return;
	};
}

sub _give
{
	my ($operator, $host) = @_;

	$operator->site->ask($host, $_)
	  foreach (
		map { "ALTER SYSTEM SET $_ = '" . $values{$_} =~ s/N/$host/r . "'" }
		sort keys %values),
	  'SELECT pg_reload_conf()';
	return;
}

sub prepared
{
	my ($operator) = @_;

	return unless $operator->site->layout->{own_settings};
	_give($operator, $_)
	  foreach grep { $operator->observer->answer($_)->{members} }
	  $operator->site->ids;
	return;
}

sub deeds
{
	return (
		'tag'   => \&_give,
		'reset' => sub {
			my ($operator, $host, $name) = @_;

			$operator->site->ask($host, $_)
			  foreach "ALTER SYSTEM RESET $name", 'SELECT pg_reload_conf()';
			return;
		},
		'share' => sub {
			my ($operator, $host, $name) = @_;
			my $answer =
			  $operator->site->ask($host, "SELECT current_setting('$name')")
			  or return;

			$operator->site->run(
				$PgLeader::Limits::answer_seconds,
				[
					$host, qw(pg_leaderctl config set),
					"$name=$answer->[0][0]"
				]);
			return;
		});
}

sub examine
{
	my ($site, $id, $facts) = @_;
	my $own   = $site->data_file($id, 'postgresql.auto.conf');
	my @names = sort keys %values;

	$facts->{is_backup}  = $site->data_file($id, 'backup_label') ne '';
	$facts->{is_missing} = $site->is_missing($id);
	($facts->{stored_owner}) = $own =~ /^[^#\n]*zone=zone(\d)/m;
	$facts->{overrides}{$_} = 1
	  foreach grep { $own =~ /^\Q$_\E\b/m }
	  $site->data_file($id, 'pg_leader.shared.conf') =~ /^([\w.]+) *=/mg;

	my $answer = $facts->{members} && $site->ask(
		$id,
		q{SELECT (SELECT sourcefile LIKE '%.shared.conf' FROM pg_settings WHERE name = 'work_mem'), }
		  . join ', ',
		map { "current_setting('$_')" } @names) or return;
	my ($is_shared, @present) = @{ $answer->[0] };

	$facts->{is_shared} = ($is_shared // '') eq 't';
	$facts->{owners}    = {};
	foreach my $index (keys @names)
	{
		my $pattern = $values{ $names[$index] } =~ s/N/(\\d)/r;

		$facts->{owners}{ $names[$index] } = $1
		  if $present[$index] =~ /^$pattern$/;
	}
	return;
}

sub _is_member
{
	my ($facts) = @_;

	return
		 ($facts->{state} // '') =~ /^(primary|streaming)$/
	  && $facts->{owners}
	  && !$facts->{is_copy};
}

# "has" remembers the settings that a node has had as its own, until its data is replaced.  "is_copied" excuses a
# host to which the operator has copied the files of another, unless as a backup, which the manual provides for.
sub promises
{
	my ($judge, $before, $step, $after) = @_;
	my $notes = $judge->{ +__PACKAGE__ } //= [];
	my @replaced =
	  map  { $_->{host} }
	  grep { "@{ $_->{words} // [ $step->{command} // () ] }" =~ /--replace/ }
	  @{ $step->{runs} // [] };
	my @broken;

	foreach my $host (keys @$after)
	{
		my ($old, $new) = ($before->[$host], $after->[$host]);
		my $note = $notes->[$host] //= {};

		$note->{has}{$_} = 1
		  foreach grep { $old->{owners}{$_} == $host && !$old->{is_missing} }
		  keys %{ $old->{owners} // {} };
		delete $note->{has}
		  if any { $_ == $host } @replaced,
		  map { @{ $step->{$_} // [] } } qw(destroys parts mounts);
		$note->{is_copied} =
		  !$new->{is_backup} && ($new->{stored_owner} // $host) != $host
		  if any { $_ == $host } @{ $step->{destroys} // [] };
		next unless _is_member($new);

		my $owners = $new->{owners};
		$judge->count('own settings') if $note->{has};
		push @broken, map { "own settings: host $host has lost its $_" }
		  grep { ($owners->{$_} // -1) != $host }
		  sort keys %{ $note->{has} // {} };

		# A node that joins takes the other settings from its primary.
		push @broken,
		  map  { "own settings: host $host has the $_ of host $owners->{$_}" }
		  grep { /^pg_leader/ && $owners->{$_} != $host } sort keys %$owners
		  if $new->{state} eq 'streaming' && !$note->{is_copied};
		$note->{is_copied} = 1
		  if $new->{state} eq 'primary'
		  && ($new->{stored_owner} // $host) != $host;
	}
	return @broken, _taken_back($judge, $before, $step, $after);
}

sub _taken_back
{
	my ($judge, $before, $step, $after) = @_;
	my @broken;

	return if ($step->{command} // '') !~ /^setup\b/;
	foreach my $run (@{ $step->{runs} })
	{
		my ($old, $new) = map { $_->[ $run->{host} ] } $before, $after;

		next unless $old->{is_shared} && _is_member($old) && _is_member($new);
		$judge->count('shared settings');
		push @broken,
		  "shared settings: host $run->{host} has overridden work_mem in silence"
		  if $run->{outcome} eq 'done'
		  && !$new->{is_shared}
		  && !$step->{replaces}
		  && $run->{output} !~ /warning: .*work_mem/;
	}
	return @broken;
}

1;
