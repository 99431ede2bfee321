# Leaks of descriptors and memory over many restarts of the workers.
#
# If this broke, a server whose workers restart now and then would, after some months,
# run out of descriptors, memory or slots.
#
# The launcher restarts receiver, ticker and sender together, after up to 5 s.  What
# lives on meanwhile must have as many descriptors, and as much memory, after the last
# restart as after the first ones.  RESTARTS says how many there are; a thousand take
# an hour and a half.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $restarts = $ENV{RESTARTS} // 16;

# What a process needs once, it has after the first ones.
my $first_ones = 2 + $restarts / 20;

# A standby that never leads: a primary restarts as a whole when its workers do.
my $id = 2;
my $database =
  PgLeader::Cluster->new(node_settings => { $id => { priority => 0 } });
my $primary = $database->start_database;
my $status  = $database->status($id);

sub open_files
{
	return map { "$_ " . (readlink($_) // 'closed') } glob "/proc/$_[0]/fd/*";
}

# Without those that are open for a moment, as for another node's login check.
sub lasting_files
{
	my ($pid) = @_;
	my %before = map { $_ => 1 } open_files($pid);

	$database->node($id)->safe_psql('postgres', 'SELECT');
	return grep { $before{$_} && !/ closed$/ } open_files($pid);
}

# Of the processes that a restart leaves alone, by title: descriptors, and pages of
# their own.
sub usage
{
	my %processes = $database->processes($id);
	my %usage;

	$processes{ $database->node($id)->{_pid} } = 'postmaster';
	foreach my $pid (keys %processes)
	{
		my $title = $processes{$pid};
		next if $title !~ /postmaster|launcher|hook runner|failover worker/;

		my @descriptors = lasting_files($pid);
		my ($kilobytes) =
		  slurp_file("/proc/$pid/smaps_rollup") =~ /^Anonymous:\s*(\d+)/m;
		$title =~ s/.*: //;
		$usage{$title} = {
			pid         => $pid,
			descriptors => scalar @descriptors,
			sockets     => scalar(grep { / socket:/ } @descriptors),
			pages       => $kilobytes / 4
		};
	}
	return \%usage;
}

# The failover worker has a child check the configuration now and then, over a socket.
# What that needs once, it has when it has reaped the first of them.
sub usage_at_rest
{
	my $has_reaped = 0;

	return $database->wait_for(
		sub {
			my $was_ready = $has_reaped;
			my $usage     = usage();
			my ($worker) =
			  map { $usage->{$_} } grep { /failover worker/ } keys %$usage;

			# The page faults of reaped children.
			$has_reaped = (
				split ' ',
				slurp_file("/proc/$worker->{pid}/stat") =~ s/.*\)//sr)[8] > 0;
			return $was_ready && !$worker->{sockets} ? $usage : undef;
		},
		'the failover worker to be between two checks');
}

sub restart
{
	my ($count) = @_;

	foreach (1 .. $count)
	{
		my $former = $status;
		kill 'TERM', $former->{ticker_pid};
		$database->wait_for(
			sub {
				$status = $database->try_status($id);
				return !grep {
						!$status->{"${_}_pid"}
					  || $status->{"${_}_pid"} == $former->{"${_}_pid"}
				} qw(receiver ticker sender);
			},
			'a new pipeline');
	}
	return;
}

restart($first_ones);
my @samples = usage_at_rest();
foreach (1 .. 4)
{
	restart($restarts / 4);
	push @samples, usage_at_rest();
}
my ($before, $after) = @samples[ 0, -1 ];

is(scalar keys %$before, 4, 'four processes live on');
foreach my $name (sort keys %$before)
{
	my ($former, $present) = ($before->{$name}, $after->{$name});

	note
	  "$name: $former->{descriptors} and $present->{descriptors} descriptors,"
	  . " $former->{pages} and $present->{pages} pages";
	is($present->{pid}, $former->{pid}, "$name lives on");
	is( $present->{descriptors},
		$former->{descriptors},
		"... with as many descriptors after $restarts restarts");

	# Timing decides when the failover worker first takes each of its paths.  A leak
	# would show in every quarter of the run.
	if ($name =~ /failover worker/)
	{
		my @pages = map { $_->{$name}{pages} } @samples;

		ok(scalar(grep { $pages[$_] <= $pages[ $_ - 1 ] } 1 .. 4),
			'... and no steady growth of memory');
		next;
	}

	# A signal may find the stack a page deeper than ever before.
	cmp_ok($present->{pages} - $former->{pages},
		'<=', 1, '... and as much memory');
}
$database->wait_for_standbys($primary);
$database->stop_all;
done_testing();
