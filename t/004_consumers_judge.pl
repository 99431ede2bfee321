# The judge of what the consumers of replication slots have received.
#
# If this broke, a consumer could miss rows, or get some that a failover has lost, while
# "make check-data CONSUMERS=1" says that all is well: it tests that judge.

use strict;
use warnings;

use File::Temp qw(tempdir);
use FindBin;
use Test::More;

sub transaction
{
	return join '', "BEGIN 7\n", map({ "table public.$_\n" } @_),
	  "COMMIT 7\n";
}

my $rows    = "altered a\nlists 5 1\nlists 5 2\n";
my $altered = "altered: INSERT: id[uuid]:'a' old[integer]:null";
my $foreign = "altered: INSERT: id[uuid]:'b' old[integer]:null";
my $lists   = transaction("lists: INSERT: id[bigint]:5 content[text]:'1,'")
  . transaction("lists: UPDATE: id[bigint]:5 content[text]:'1,2,'");

# Segments have 16 bytes.  Timeline 4 leaves timeline 2 after 4 bytes of segment 1/1.
my $partial = 'wal/000000020000000100000001.partial';
my %good    = (
	cluster                        => $rows,
	subscription                   => $rows,
	restored                       => $rows,
	decoded                        => $lists . transaction($altered),
	'00000004.history'             => "1\t0/8\treason\n\n2\t1/14\treason\n",
	'wal/000000020000000100000000' => 'x' x 16,
	$partial                       => 'x' x 4 . "\0" x 12,
	'wal/00000004.history'         => 'text',
	'wal/000000040000000100000001' => 'x' x 16);

# Returns the exit status, and what is said about the good files with these changes.
sub judge
{
	my %files  = (%good, @_);
	my $folder = tempdir(CLEANUP => 1);

	mkdir "$folder/wal";
	foreach my $name (keys %files)
	{
		open my $file, '>', "$folder/$name" or die "could not write: $!";
		print $file $files{$name};
	}
	my $verdict =
	  `$^X '$FindBin::RealBin/../script/dev/test/check_consumers.pl' '$folder' 2>&1`;
	return ($? >> 8) . "\n$verdict";
}

sub is_broken
{
	my ($problem, %files) = @_;

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return like(judge(%files), qr/\A1\n\Q$problem\E\n(?!rule)/, $problem);
}

is(judge(), <<'END', 'consumers that have everything');
0
subscription: 0 of 3 rows missing, 0 foreign, 0 repeated
pg_recvlogical: 0 of 3 rows missing, 0 foreign, 0 repeated
pg_receivewal: 0 of 3 rows missing, 0 foreign, 0 repeated
received WAL: 2 timelines, 0 files beyond a fork
consumers ok
END
like(
	judge(decoded => $lists . $good{decoded}),
	qr/\A0\n.*^pg_recvlogical: 0 of 3 rows missing, 0 foreign, 2 repeated$/ms,
	'pg_recvlogical may repeat rows, and they are counted');
like(
	judge(
		decoded => $good{decoded} . transaction('other: TRUNCATE: (no-flags)')
	),
	qr/\A0\n/,
	'it also gets tables that are not compared');

foreach
  my $case ([qw(subscription subscription)], [qw(restored pg_receivewal)])
{
	my ($file, $consumer) = @$case;

	is_broken(
		"rule 1: $consumer lacks lists 5 1",
		$file => $rows =~ s/lists 5 1\n//r);
	is_broken("rule 2: $consumer has altered b, but the cluster has not",
		$file => "${rows}altered b\n");
	is_broken("rule 3: $consumer has altered a twice",
		$file => "${rows}altered a\n");
}

is_broken(
	'rule 1: pg_recvlogical lacks lists 5 1',
	decoded => $good{decoded} =~ s/\A.*?COMMIT 7\n//sr);
is_broken('rule 2: pg_recvlogical has altered b, but the cluster has not',
	decoded => $good{decoded} . transaction($foreign));

# Transactions that were cut short
is_broken('rule 1: pg_recvlogical lacks altered a',
	decoded => "BEGIN 7\ntable public.$altered\n$lists");
is_broken(
	'rule 2: pg_recvlogical has altered b, but the cluster has not',
	decoded => "BEGIN 7\ntable public.$foreign\n$good{decoded}");

is_broken(
	'rule 4: pg_receivewal has 1 bytes in 000000020000000100000001.partial beyond the fork at 1/14',
	$partial => 'x' x 5 . "\0" x 11);
is_broken(
	'rule 4: pg_receivewal has 16 bytes in 000000020000000100000002 beyond the fork at 1/14',
	'wal/000000020000000100000002' => 'x' x 16);
is_broken(
	'rule 4: pg_receivewal has 00000003.history, of a timeline that is not in the history',
	'wal/00000003.history' => 'text');

like(
	judge(map { $_ => '' } qw(cluster subscription restored decoded)),
	qr/\A[1-9]\d*\nthe cluster has no rows/,
	'no rows prove nothing');
like(
	judge(decoded => "$good{decoded}nonsense\n"),
	qr/\A[1-9]\d*\n.* which is no change: nonsense/,
	'other output is refused');

done_testing();
