# The careless operator's commands, and its promises about waits, findings and settings.
#
# If this broke, t/696 would never try some command of pg_leaderctl, or would pass although a command
# waits in vain, a finding blames a healthy node, or a node loses its settings.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use List::Util qw(any uniq);
use PgLeader::Operator::Judge;
use PgLeader::Operator::Plan;
use PostgreSQL::Test::Utils;
use Test::More;

#
# The commands
#

sub help { return (run_command([ 'pg_leaderctl', @_ ]))[0] }

srand 1;
my @drawn = uniq map { $_->{command} // () }
  map {
	@{ PgLeader::Operator::Plan::draw(sub { rand })->{steps} }
  } 1 .. 3000;
my %only_shows = map { $_ => 1 } 'config show', 'config export',
  qw(list check history nodes status peers leader is-leader wait);
my @commands =
  help('--help=all') =~ s/^Options:.*//msr =~ s/.*?^Commands//msr =~
  /^  ([a-z][-a-z]+)/mg;

cmp_ok(scalar @commands, '>', 30, 'the help lists the commands');
foreach my $command (@commands)
{
	my $help  = help('help', $command);
	my @forms = map { "$command $_" }
	  $help =~ /^  pg_leaderctl $command \[OPTION\]\.\.\. ([a-z]+)/mg;

	next if $only_shows{$command} && $help !~ /--dry-run/;
	foreach my $form (grep { !$only_shows{$_} || $_ eq $command }
		@forms ? @forms : $command)
	{
		ok((any { /^$form( |$)/ } @drawn), "the operator draws \"$form\"");
	}
}

#
# The promises of the topics Waits, Findings, OwnSettings and Tls
#

# A member of the cluster of hosts 0 and 1, which has row 1.
sub member
{
	return {
		(map { $_ => [1] } qw(copies in_sight tables)),
		(map { $_ => [] } qw(commits attempts)),
		is_node  => 1,
		has_data => 1,
		server   => 100,
		state    => 'streaming',
		epoch    => 'first',
		members  => { 0 => 'voter', 1 => 'voter' },
		owners   => {},
		@_
	};
}

sub primary { return member(state => 'primary', commits => [1], @_) }

# A command on host 1, which has succeeded unless it has printed an error.
sub command
{
	my ($command, $output, %meaning) = @_;
	my $outcome = $output =~ /error/ ? 'unknown' : 'done';

	return {
		command => $command,
		runs    => [ { host => 1, outcome => $outcome, output => $output } ],
		%meaning
	};
}

sub report { return command('check', "WARNING $_[0]\n", is_lasting => 1) }

my $pair     = [ primary(), member() ];
my $gave_up  = "pg_leaderctl: error: gave up waiting for a primary\n";
my $in_vain  = command('setup', $gave_up);
my $setup    = command('setup', '');
my $is_down  = report('[node] db0 is down [node_down]');
my $lagging  = [ primary(), member(tables    => []) ];
my $own      = [ primary(), member(owners    => { 'pg_leader.tags' => 1 }) ];
my $foreign  = [ primary(), member(owners    => { 'pg_leader.tags' => 0 }) ];
my $shared   = [ primary(), member(is_shared => 1) ];
my $destroys = { destroys => [1] };

sub verifying
{
	my ($primary, $standby, @more) = @_;
	return [
		primary(verifies => $primary),
		member(verifies => $standby, @more)
	];
}

my $plain = verifying(0, 1, state => 'plain', is_node => 0, members => undef);
my $rejecting = [ primary(rejects_standbys => 1), member() ];
my $drill     = [ primary(), { %{ $lagging->[1] }, members => { 1 => 1 } } ];
my $copy      = [ primary(), { %{ $lagging->[1] }, members => { 0 => 1 } } ];
my $no_login =
  report('[note] db0: db1 cannot log in at db0 [node_not_ready]');

# A row has the promise that is broken, a title, and then facts and steps in turn.
#<<<
my @rows = (
	[ 'reason', 'a line that says "waiting" needs a reason',
		$pair, command('setup', "waiting for a primary\n"), $pair ],
	[ '', '... which follows as a sentence',
		$pair, command('setup', "waiting for a primary.  No node answers.\n"), $pair ],

	[ 'needless wait', 'a node does not wait in vain for the primary that it follows', $pair, $in_vain, $pair ],
	[ '', '... but it may fail at once', $pair, command('setup', 'error: wrong certificate'), $pair ],
	[ '', '... or wait during an election', $pair, $in_vain, [ primary(epoch => 'second'), member() ] ],
	[ '', '... or while nothing commits', $pair, $in_vain, [ primary(commits => []), member() ] ],
	[ '', '... or if it does not get the commits', $lagging, $in_vain, $lagging ],
	[ '', '... or for another cluster', $pair, command('setup', $gave_up, told => [ 3, 4 ]), $pair ],

	[ 'blame', 'no finding blames a healthy node', $pair, $is_down, $pair ],
	[ '', '... except for a moment', $pair, { %$is_down, is_lasting => 0 }, $pair ],
	[ 'blame', '... nor does one of "list"', $pair, report("[node] db0 is\n  down [node_down]\n  Remedy: No."), $pair ],
	[ 'blame', '... nor does a replaced host', $lagging, report('[note] db0: it is cut off [isolated]'), $lagging ],
	[ '', '... but a drill has its own names', $drill, report('[note] db0: it is cut off [isolated]'), $drill ],
	[ '', '... and so has the copy of a single node', $copy, report('[note] db0: it is cut off [isolated]'), $copy ],
	[ '', '... although that may fail to reach it', $lagging, $is_down, $lagging ],
	[ '', 'a finding may blame a node without commits', $lagging, report('[node] db1 is down [node_down]'), $lagging ],
	[ '', '... or name another host besides', $pair, report('[udp] db0 does not hear db2 [udp_blocked]'), $pair ],
	[ '', '... or a login that is rejected', $rejecting, $no_login, $rejecting ],
	[ '', '... or that lacks TLS', verifying(1, 0, lacks_tls => 1), $no_login, verifying(1, 0, lacks_tls => 1) ],
	[ 'blame', '... but not one that is admitted', $pair, $no_login, $pair ],
	[ '', '... or be about something else', $pair, report('[note] db0: restart it [restart_pending]'), $pair ],

	[ '', 'a node keeps its own settings', $own, $setup, $own ],
	[ 'own settings', '... and does not lose them', $own, command('reinit', '', replaces => 1), $pair ],
	[ 'own settings', '... however late', $own, $setup, [ primary(), member(state => 'cloning') ], {}, $pair ],
	[ '', '... unless its data is replaced', $own, command('setup --replace-data', '', replaces => 1), $pair ],
	[ '', '... or deleted', $own, $destroys, $pair ],
	[ '', '... or moved without a trace, although its server goes on there',
		$own, { parts => [1] }, [ primary(), { %{ $own->[1] }, is_missing => 1 } ], $setup, $pair ],
	[ 'own settings', 'a restored node does not take the tags of another',
		$own, $destroys, [ primary(), { stored_owner => 0, is_backup => 1 } ], $setup, $foreign ],
	[ '', '... unless its files were copied by hand',
		$own, $destroys, [ primary(), { stored_owner => 0 } ], $setup, $foreign ],

	[ '', 'a repeated "setup" leaves a shared value in force', $shared, $setup, $shared ],
	[ 'shared settings', '... and does not override it', $shared, $setup, $pair ],
	[ '', '... without a warning', $shared, command('setup', 'warning: this overrides work_mem'), $pair ],

	[ '', 'a takeover goes on verifying certificates', $plain, $setup, verifying(1, 1) ],
	[ 'verification', '... on the standby', $plain, $setup, verifying(1, 0) ],
	[ 'verification', '... and on its primary', $plain, $setup, verifying(0, 1) ],
	[ '', '... or warns', $plain, command('setup', 'warning: the primary does not verify'), verifying(0, 1) ],
	[ '', 'a member may verify before its primary does', verifying(0, 1), $setup, verifying(0, 1) ]);
#>>>

foreach my $row (@rows)
{
	my ($promise, $title, $before, @rest) = @$row;
	my $judge = PgLeader::Operator::Judge->new;
	my @broken;

	while (my ($step, $after) = splice @rest, 0, 2)
	{
		push @broken, $judge->verdict($before, $step, $after);
		$before = $after;
	}
	is(join(', ', map { s/:.*//r } @broken), $promise, $title);
}

done_testing();
