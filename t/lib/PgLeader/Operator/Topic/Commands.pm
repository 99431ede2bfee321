
=head1 NAME

PgLeader::Operator::Topic::Commands - the remaining commands that change anything

=head1 DESCRIPTION

L<PgLeader::Operator::Plan> favors the commands that make and repair nodes.  This topic has the others, so
that none is left out, which F<t/013_operator_topics.pl> checks.  With one version of PostgreSQL,
C<upgrade> can only refuse.  C<run> takes the host for its container.

=cut

package PgLeader::Operator::Topic::Commands;

use strict;
use warnings;

use PgLeader::Operator::Plan;

my $secret = 'srv/data.pg_leader/secret';

my @daily = (
	'config set max_connections=40',
	'config reset work_mem',
	'config edit --yes',
	'config apply FILE',
	'config apply FILE --yes',
	'config hba FILE --yes',
	'restart --pending',
	'restart NODE',
	'switchover NODE',
	'switchover --zone=zoneNODE --yes',
	'transfer NODE',
	'step-down',
	'prepare-stop',
	'min-copies 2',
	'alter NODE --role=voter',
	'add 10.9.0.13:5433',
	map({ "secret $_ FILE" } qw(add use drop)),
	'setup --verbose',
	'setup --set=work_mem=8MB');

my @rare = (
	'setup --secret-file=FILE',
	'setup --secret-file=FILE --role=replica',
	'setup --secret-file=FILE --replace=NODE',
	'run',
	'upgrade',
	'upgrade --undo',
	'store-membership',
	'forget-state --yes');

my %files = (
	apply => "work_mem = '7MB'\n",
	hba   => "local all,replication all trust\n"
	  . "host all,replication pgleader all scram-sha-256\n"
	  . "host all,replication all 10.9.0.0/24 trust\n");

# "run" becomes the server, so it is left behind once that answers.  It is stopped if it waits for too long.
my $container = <<'END';
pg_isready -q && exec "$@"
env --default-signal=INT "$@" &
timeout 8 sh -c "until pg_isready -q -h $PG_LEADER_ADDRESS || ! kill -0 $!; do sleep 0.1; done" 2>&-
pg_isready -q -h "$PG_LEADER_ADDRESS" && exit 0
kill -INT $! 2>&-
wait $! || exit 1
END

sub situations
{
	return 'a cluster in daily use' => sub {
		my ($plan) = @_;

		$plan->intend([ 0 .. 2 ], @daily);
		return PgLeader::Operator::Plan::cluster(0 .. 2);
	};
}

sub commands
{
	return map { $_ => 1 } @daily, @rare;
}

sub complete
{
	my (undef, $step) = @_;
	my $command = $step->{command} // return;

	delete $step->{list} if $command eq 'setup --verbose';
	$step->{list} =
	  [ sort { $a <=> $b } 0 .. 2, grep { $_ > 2 } @{ $step->{hosts} } ]
	  if $command eq 'run';

	# These act each time, and "run" has neither a dry run nor an end.
	if (   $command eq 'run'
		|| $command =~ /^(step-down|secret)/ && $step->{how} eq 'twice')
	{
		$step->{how} = 'once';
		delete @$step{qw(at victim)};
	}
	return;
}

sub spell_out
{
	my ($operator, undef, $arguments) = @_;
	my ($command, $form) = @$arguments;
	my $site = $operator->site;
	my $file;

	if ($command eq 'secret')
	{
		$file = $site->HOME . "/$secret";
		push @$arguments,
		  '--secret-file='
		  . $site->private_file('rotated', sprintf("%064d\n", 7))
		  if $form eq 'add';
	}
	elsif ($command eq 'config' && $files{$form})
	{
		$file = $site->private_file($form, $files{$form});
	}
	s/\bFILE$/$file/ foreach $file ? @$arguments : ();
	return;
}

sub command_line
{
	my ($site, $id, $words) = @_;
	my (undef, $command) = @$words;

	unshift @$words, 'env',
	  q{VISUAL=sed -i -e /^work_mem/d -e '1iwork_mem = 6MB'}
	  if "@$words" =~ / config edit /;
	return if $command ne 'run';

	my %values = map { /^--(nodes|secret-file)=(.*)/ } @$words;
	@$words = (
		qw(env POSTGRES_PASSWORD=secret),
		"PG_LEADER_NODES=$values{nodes}",
		"PG_LEADER_ADDRESS=10.9.0.1$id",
		"PG_LEADER_SECRET_FILE=$values{'secret-file'}",
		'bash',
		'-c',
		$container,
		'bash',
		qw(pg_leaderctl run),
		$site->missing_settings($id));
	return;
}

# Gives the nodes the secrets of that host.
sub _share_secret
{
	my ($operator, $host, $source) = @_;
	my $site = $operator->site;
	my ($from, $to) =
	  map { (glob $site->disk($_) . '/srv/*.pg_leader/secret')[0] } $source,
	  $host;

	$site->shell($host, "cat $from >$to") if $from && $to && $from ne $to;
	$site->ask($host, 'SELECT pg_reload_conf()');
	return;
}

sub deeds
{
	return 'share secret' => \&_share_secret;
}

1;
