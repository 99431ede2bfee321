# The judge and the plans of the careless operator.
#
# If this broke, t/696 would pass whatever the commands do, blame them for what the operator
# has asked for, or never try some of its mistakes.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use List::Util qw(uniq);
use PgLeader::Operator::Judge;
use PgLeader::Operator::Plan;
use PostgreSQL::Test::Utils;
use Test::More;

# A member of the cluster of hosts 0 and 1, which has row 1.
sub member
{
	return {
		(map { $_ => [1] } qw(copies in_sight tables)),
		is_node  => 1,
		has_data => 1,
		server   => 100,
		state    => 'streaming',
		epoch    => 'first',
		members  => { 0      => 'voter', 1 => 'voter' },
		files    => { secret => 'old' },
		@_
	};
}

sub primary { return member(state => 'primary', @_) }

sub command
{
	my ($host, $outcome, %meaning) = @_;
	return { runs => [ { host => $host, outcome => $outcome } ], %meaning };
}

# The facts and the steps alternate.
sub breaks
{
	my ($promise, $title, $before, @rest) = @_;
	my $judge = PgLeader::Operator::Judge->new(1);
	my @broken;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	while (my ($step, $after) = splice @rest, 0, 2)
	{
		push @broken, $judge->verdict($before, $step, $after);
		$before = $after;
	}
	return is(join(', ', map { s/:.*//r } @broken), $promise, $title);
}

sub allows { return breaks('', @_) }

my ($one_copy, $no_copy) = ([ member(), {} ], [ {}, {} ]);
breaks('last copy', 'the last copy of a row must stay',
	$one_copy, command(0, 'done'), $no_copy);
allows('... on any host', $one_copy, {}, [ {}, member() ]);
allows('... unless it is deleted by hand',
	$one_copy, { destroys => [0] }, $no_copy);
allows('... or given up', $one_copy, { gives_up => [ [ 1, 0 ] ] }, $no_copy);
allows(
	'... or replaced on request, however late',
	$one_copy,     command(0, 'unknown', replaces => 1),
	$one_copy, {}, $no_copy);
breaks(
	'last copy',   'a refused request is no consent',
	$one_copy,     command(0, 'refused', replaces => 1),
	$one_copy, {}, $no_copy);
breaks('last copy', '... nor is one on another host',
	$one_copy, command(1, 'done', replaces => 1), $no_copy);
allows(
	'a force gives up what its host lacks', $one_copy,
	command(1, 'done', forces => 1),        $no_copy);
breaks('last copy', '... but not what it has',
	$one_copy, command(0, 'done', forces => 1), $no_copy);
breaks(
	'last copy',  'a new row counts once it is acknowledged',
	$no_copy, {}, [ { copies => [2], commits => [2] }, {} ],
	{},           $no_copy);
allows(
	'... and not otherwise',
	$no_copy, {}, [ { copies => [2] }, {} ],
	{},           $no_copy);

my $pair  = [ primary(), member() ];
my $split = [ primary(commits => [ 2, 4 ]), primary(commits => [ 3, 5 ]) ];
breaks('one primary', 'two members must not commit in turn',
	$pair, command(1, 'done', forces => 1), $split);
my $beside_plain = [ $split->[0],
	member(is_node => 0, state => 'plain', commits => [ 3, 5 ]) ];
breaks('one primary', '... nor when a volume is back',
	$pair, { mounts => [1] }, $split);
breaks('one primary', '... nor if one has become a plain server',
	$pair, {}, $beside_plain);
allows(
	'... unless a plain database was mounted in its place',
	$pair, { mounts => [1] },
	$beside_plain);
allows('... but may one after the other',
	$pair, {}, [ primary(commits => [2]), primary(commits => [ 3, 5 ]) ]);
allows(
	'... or if one was down during a force',
	$pair, {},
	[ {}, member() ],
	command(1, 'done', forces => 1), $split);
allows('... or was taken out', $pair, { parts => [1] }, $split);
allows(
	'two clusters have two primaries',
	[ map { primary(members => { $_ => 'voter' }) } 0, 1 ],
	{}, $split);

my $setup = command(0, 'done', founds => [ 0, 1 ]);
my $empty = [ primary(tables => [2], attempts => [2]), member() ];
breaks(
	'no empty primary',
	'no empty cluster is created beside data',
	[ {}, { in_sight => [1] } ],
	$setup, $empty);
breaks(
	'no empty primary',
	'... nor on a node whose volume is missing',
	[ { is_node => 1, copies => [1] }, {} ],
	$setup, $empty);
allows(
	'... but on a host that shows no trace of one',
	[ { copies => [1] }, {} ],
	$setup, $empty);
allows(
	'... and beside data that is not listed',
	[ {}, member() ],
	command(0, 'done', founds => []), $empty);
allows(
	'a cluster is created from data',
	[ { in_sight => [1] }, {} ],
	$setup, $pair);

my $outside = [ @$pair, {} ];
my $joined =
  [ primary(members => { map { $_ => 'voter' } 0 .. 2 }), member(), {} ];
breaks(
	'named cluster',
	'a host joins no cluster that it was not told of',
	$outside, command(2, 'done', told => [ 2, 3 ]), $joined);
allows(
	'... for which any member will do',   $outside,
	command(2, 'done', told => [ 1, 2 ]), $joined);

my @new_file = (files => { secret => 'new' });
my $denial   = { host => 1, outcome => 'done', denies_change => 1 };
foreach my $case (
	[ 'dry run',    'a dry run',    command(1, 'done', is_dry => 1) ],
	[ 'refusal',    'a refusal',    command(1, 'refused') ],
	[ 'repetition', 'a repetition', command(1, 'done', is_repeated => 1) ],
	[ 'repetition', 'a run that reports no change', { runs => [$denial] } ])
{
	my ($promise, $title, $step) = @$case;

	allows("$title leaves all as it is", $pair, $step, $pair);
	breaks($promise, '... and changes no file',
		$pair, $step, [ primary(), member(@new_file) ]);
	breaks($promise, '... restarts no server',
		$pair, $step, [ primary(), member(server => 101) ]);
	breaks($promise, '... and adds no member', $outside, $step, $joined);
	allows('... but is not blamed for a rejoin',
		$pair, $step, [ primary(), member(@new_file, epoch => 'second') ]);
}
allows(
	'a failure halfway may have changed something',
	$pair,
	command(1, 'unknown'),
	[ primary(), member(@new_file) ]);

# Host 0 is a plain primary, and host 1 its standby.
sub plain
{
	return member(is_node => 0, state => 'plain', members => undef, @_);
}

sub stopped_copy
{
	return plain(
		server => '',
		state  => undef,
		names  => [0],
		files  => { 'standby.signal' => '' },
		@_);
}

sub recovery
{
	my ($host, $outcome, %meaning) = @_;
	return command(
		$host, $outcome,
		command => 'recover --yes',
		forces  => 1,
		%meaning);
}

sub both_commit
{
	my (%copy) = @_;

	return [
		plain(commits => [ 2, 4 ], sent => 9),
		primary(members => undef, commits => [ 3, 5 ], %copy)
	];
}

my $standby = stopped_copy(server => 100, state => 'plain');
my $moved   = recovery(1, 'done');
breaks(
	'one copy',
	'a standby is not forced beside its source',
	[ plain(), $standby ],
	$moved, both_commit());
breaks(
	'one copy',
	'... however late that commits again',
	[ plain(), $standby ],
	$moved, [ plain(), primary(members => undef) ],
	{},     both_commit());
allows('... unless that was down', [ {}, $standby ], $moved, both_commit());
allows(
	'... or has gone down meanwhile',
	[ plain(), $standby ],
	$moved, [ {}, primary(members => undef) ],
	{},     both_commit());
allows(
	'... or is unknown to it',
	[ plain(), { %$standby, names => [2] } ],
	$moved, both_commit());
allows(
	'... or has another database',
	[ plain(tables => [7]), $standby ],
	$moved, both_commit());
allows(
	'... or one was promoted by hand',
	[ plain(), $standby ],
	recovery(1, 'unknown'),
	[ plain(), member(members => undef) ],
	{ parts => [1] },
	both_commit());
allows(
	'... or it has committed before, despite the files of a node',
	[ plain(), plain(is_node => 1, names => [0], commits => [1]) ],
	$moved,
	both_commit());
allows(
	'... or a boot has promoted it after a refusal',
	[ plain(), $standby ],
	recovery(1, 'unknown'),
	[ plain(), $standby ],
	{}, both_commit());
allows(
	'a stopped copy may be a drill',
	[ plain(), stopped_copy() ],
	$moved, both_commit());
breaks(
	'one copy',
	'... but not at the address of a member',
	[ primary(), stopped_copy(names => [ 0, 1 ]) ],
	$moved, both_commit());
breaks(
	'own archive',
	'... nor with the same archive',
	[ plain(), stopped_copy() ],
	$moved, both_commit(sent => 1));
allows(
	'... to which its host may have written before',
	[ plain(), stopped_copy(sent => 1) ],
	$moved, both_commit(sent => 1));

# Host 0 has archived rows up to 3, and is lost.  Host 1 has a backup with the first row.
sub restored
{
	my ($backup, $tables, @between) = @_;
	my $lost = [ {}, stopped_copy(archived => [ 1, 2, 3 ], @$backup), {} ];

	return [ primary(attempts => [3], members => {}), {}, {} ],
	  { destroys => [0] }, @between,
	  $lost, $moved,
	  [ {}, primary(tables => [ @$tables, 9 ], attempts => [9]), {} ];
}

my @target = (target => { rows => [ 1, 2 ], last_row => 2 });
allows('a recovery has all archived rows', restored([], [ 1, 2, 3 ]));
breaks('archived rows', '... and lacks none', restored([], [ 1, 2 ]));
allows(
	'... unless it has no restore_command',
	restored([ archived => [] ], [1]));
allows(
	'... or another copy has written to the archive',
	restored([], [1], [ {}, {}, { sent => 1 } ], {}));
allows(
	'... or it is the copy of a drill',
	restored(
		[ copies => [ 1, 4 ] ], [1], [ {}, {}, { attempts => [4] } ], {}));
allows('... or it was a primary itself',
	restored([], [1], [ {}, stopped_copy(attempts => [2]), {} ], {}));
breaks(
	'archived rows',
	'... but not before the restore',
	restored(
		[], [1],
		[ {}, stopped_copy(attempts => [4]), {} ],
		{ destroys => [1] }));
allows('a recovery ends at its target', restored(\@target, [ 1, 2 ]));
breaks('target', '... not before it', restored(\@target, [1]));
breaks('target', '... nor after it',  restored(\@target, [ 1, 2, 3 ]));
{
	local $moved->{runs}[0]{output} = 'The backup began in the same second.';
	breaks(
		'target',
		'... whatever it has warned of',
		restored([ @target, copies => [ 1, 2, 3 ] ], [ 1, 2, 3 ]));
}

my $forgoes =
  recovery(1, 'unknown', command => 'recover --yes --set=restore_command=');
my $stays = [ {}, stopped_copy(), {} ];
allows(
	'the rows of the archive can be given up',
	restored([], [1], $stays, $forgoes));
breaks(
	'archived rows',
	'... but only for one restore',
	restored([], [1], $stays, $forgoes, $stays, { destroys => [1] }));

# Hosts 0 and 1 both have a backup, and both run "recover".
sub at_once
{
	my (%second) = @_;
	my @backup = (names => [ 0, 1 ]);

	return [ stopped_copy(@backup), stopped_copy(@backup, %second) ],
	  recovery(0, 'done',
		runs => [ map { { host => $_, outcome => 'done' } } 0, 1 ]),
	  [ map { primary(members => undef, commits => $_) }[ 2, 4 ], [ 3, 5 ] ];
}

my @tcp_wall  = (firewall => 'the TCP port');
my @full_wall = (firewall => 'both ports');
breaks('one copy', 'copies that are forced at once make one primary',
	at_once());
allows('... unless one does not name the other', at_once(names  => [2]));
allows('... or they have different databases',   at_once(copies => [7]));
allows('... or a firewall is between them',      at_once(@tcp_wall));
allows(
	'a firewall hides the source of a standby',
	[ plain(@tcp_wall), $standby ],
	$moved, both_commit());
allows(
	'... and the fellows of a node',
	[ primary(), member(@full_wall) ],
	command(1, 'done', forces => 1), $split);
breaks(
	'one primary',
	'... unless it lets their datagrams pass',
	[ primary(), member(@tcp_wall) ],
	command(1, 'done', forces => 1), $split);

sub publication
{
	my ($outcome, %meaning) = @_;
	return command(1, $outcome, command => 'publish', %meaning);
}

my @drill = ([ plain(), stopped_copy() ], $moved, both_commit());
my $alone = [ {}, both_commit()->[1] ];
breaks('own archive', 'a drill is not published beside its original',
	@drill, publication('done'), both_commit(sent => 1));
allows('... but may be while that is down',
	@drill, {}, $alone, publication('done'), both_commit(sent => 1));

# Host 1 has recovered a backup of host 0, which is down.
sub recovered
{
	return primary(members => { 1 => 'voter' }, @_);
}

my $backup  = [ {}, stopped_copy(files => {}, is_backup => 1), {} ];
my $silent  = [ {}, recovered(), {} ];
my $sends   = [ {}, recovered(sent => 1), {} ];
my $tries   = recovery(1, 'done',    tries => 1);
my $killed  = recovery(1, 'unknown', tries => 1);
my @attempt = ($backup, $tries, $silent);
my $booted  = [ {}, plain(sent => 1), {} ];
my @two     = (members => { 1 => 'voter', 2 => 'voter' });
my @former  = (members => { 0 => 'voter', 1 => 'voter' });

# The former primary of host 0 is back.
sub beside
{
	my ($sent, @facts) = @_;
	return [ plain(commits => [2], @facts), recovered(sent => $sent), {} ];
}

#<<<
my @publications = (
	[ 'published', 'a recovered backup does not archive', $backup, $tries, $sends ],
	[ 'published', '... nor does a plain standby', [ {}, $standby, {} ], $tries, $sends ],
	[ 'published', '... nor a copy that is set to recover',
		[ {}, member(state => undef, files => { 'recovery.signal' => '' }), {} ], $tries, $sends ],
	[ 'published', '... nor one behind a firewall', [ plain(), stopped_copy(@full_wall), {} ], $tries, $sends ],
	[ 'published', '... nor later', @attempt, {}, $sends ],
	[ 'published', '... nor when it has left its cluster', @attempt, { parts => [1] }, $booted ],
	[ 'published', '... nor after a boot in the middle of the replay',
		$backup, $killed, [ {}, stopped_copy(is_recovering => 1), {} ], {}, $booted ],
	[ 'published', '... or when it has just become a node',
		$backup, $killed, [ {}, stopped_copy(is_node => 1), {} ], {}, $sends ],
	[ '', '... but it may if the command has not begun', $backup, $killed, $backup, {}, $booted ],
	[ '', '... or if it is meant to stay, and cannot be published', $backup, $moved, $sends ],
	[ '', 'a survivor archives at once', [ {}, member(files => { 'standby.signal' => '' }), {} ], $tries, $sends ],
	[ 'published', 'a clone that fails does not end an attempt',
		@attempt, command(1, 'unknown', replaces => 1), $sends ],
	[ 'published', 'a node that joins an attempt does not archive',
		@attempt, {}, [ {}, recovered(@two), member(@two) ], {}, [ {}, {}, primary(@two, sent => 1) ] ],
	[ '', 'the host of a discarded attempt may archive', @attempt, { destroys => [1] }, $backup, {}, $booted ],
	[ '', '... also after a clone', @attempt, command(1, 'done', replaces => 1), [ {}, {}, {} ], {}, $sends ],
	[ '', '... or when it has followed the former cluster',
		@attempt, {}, [ primary(@former), member(@former), {} ], {}, $sends ],
	[ '', 'a published cluster archives', @attempt, publication('done'), $sends ],
	[ '', '... on all its nodes', @attempt, {}, [ {}, recovered(@two), member(@two) ],
		publication('done'), [ {}, {}, primary(@two, sent => 1) ] ],
	[ '', '... even if the command was killed', @attempt, publication('unknown', interruption => 'kill'), $sends ],
	[ 'published', '... but not if it has failed', @attempt, publication('unknown'), $sends ],
	[ 'published', '... or was a dry run', @attempt, publication('done', is_dry => 1), $silent, {}, $sends ],
	[ 'published', '... or the former cluster commits', @attempt, {}, beside(0), publication('done'), beside(1) ],
	[ '', '... unless a firewall hides that',
		@attempt, {}, beside(0, @tcp_wall), publication('done'), beside(1, @tcp_wall) ],
	[ '', '... on either host',
		@attempt, {}, [ beside(0)->[0], recovered(@tcp_wall), {} ], publication('done'), beside(1) ],
	[ 'confirmation', 'a copy is not recovered without --yes',
		$backup, recovery(1, 'done', command => 'recover'), $silent ]);
#>>>
breaks(@$_) foreach @publications;

sub plans
{
	srand 1;
	return map {
		PgLeader::Operator::Plan::draw(sub { rand })
	} 1 .. $_[0];
}

is_deeply([ plans(5) ], [ plans(5) ], 'the same numbers give the same plans');
my $steps = join "\n", uniq map { PgLeader::Operator::Plan::words($_) }
  map { @{ $_->{steps} } } plans(500);
ok(index($steps, $_) >= 0, "some step has \"$_\"")
  foreach map({ "$_ volume" } qw(missing unreadable moved copied)),
  'rebuilt host', 'plain standby', 'listing 3 4', 'killed', 'twice',
  'dry run',      'host 0 1 2: pg_leaderctl', 'host 4: pg_leaderctl',
  'restored backup, for a recovery', 'restored backup, as a standby',
  'recover, ',                       'without --timeout',
  'meanwhile its source is stopped', 'meanwhile its source is restarted',
  'wrong login of a standby',
  'up to the first restore point', 'former disk', 'unmounted archive',
  'gap in the archive', 'firewall, the TCP port', 'firewall, both ports',
  'as a trial',
  'host 0 1 2: restored backup', 'host 0 1 2: pg_leaderctl publish';

done_testing();
