
=head1 NAME

PgLeader::WalEnd - lets the WAL of a primary end at a chosen place, and stay there

=head1 SYNOPSIS

  use PgLeader::WalEnd;

  my $part = write_part($primary, 8192, @standbys);
  kill 'KILL', $part->{background_writer};

=head1 DESCRIPTION

Servers are PostgreSQL::Test::Cluster objects, without autovacuum.  Positions are
numbers.

=cut

package PgLeader::WalEnd;

use strict;
use warnings;

use Exporter 'import';
use PgLeader::Process;
use PgLeaderSession;

our @EXPORT = qw(PAGE SEGMENT suspend_background_writer write_part);

use constant PAGE    => 8192;
use constant SEGMENT => 16 << 20;

=over

=item suspend_background_writer($primary)

Stops it while it holds no lock, as it would write and flush a record within 15 s.
Returns its process ID.

=cut

sub suspend_background_writer
{
	my ($primary) = @_;
	my $which =
	  q{FROM pg_stat_activity WHERE backend_type = 'background writer'};
	my $pid = $primary->safe_psql('postgres', "SELECT pid $which");

	while (1)
	{
		PgLeader::Process::suspend($pid);
		return $pid
		  if $primary->safe_psql('postgres', "SELECT wait_event_type $which")
		  eq 'Activity';
		kill 'CONT', $pid;
	}
}

=item write_part($primary, $size, $offset, @standbys)

Leaves these servers with part of a record of that size, which begins at that offset of a
page, from 2000 on, or with a greater offset, of a segment.  Returns a hash: C<whole>, where
the record begins; C<end>, where the part ends; the suspended C<background_writer>; and
the C<session>, whose transaction stays open as long as the hash is kept.

=back

=cut

sub write_part
{
	my ($primary, $size, $offset, @standbys) = @_;
	my $session =
	  PgLeaderSession->new(host => $primary->host, port => $primary->port);
	my $ask = sub { ($session->query(shift) or die $session->error)->[0][0] };
	my $emit = sub {
		$ask->(
			"SELECT pg_logical_emit_message(true, '', repeat('x', $_[0]))");
		return $ask->(q{SELECT pg_current_wal_insert_lsn() - '0/0'});
	};

	# Queries of the catalogs shall set no hint bits later, which would be logged.
	$ask->($_) foreach qw(VACUUM CHECKPOINT BEGIN);
	my $background_writer = suspend_background_writer($primary);

	# A message within the page shows what a record adds to its text.
	my $whole = $emit->(100);
	my $span  = $offset < PAGE ? PAGE : SEGMENT;
	until (abs($offset - $whole % $span - 1000) < 200)
	{
		my $distance = ($offset - $whole) % $span;
		$whole = $emit->($distance > PAGE ? $distance >> 1 : 304);
	}
	my $overhead = $emit->(304) - $whole - 304;
	$whole = $emit->($offset - $whole % $span - 2 * $overhead - 304);
	die "the record would begin at $whole" if $whole % $span != $offset;
	my $end = $emit->($size);

	$end -= $end % PAGE;
	$_->poll_query_until('postgres',
			"SELECT pg_last_wal_receive_lsn() - '0/0' = $end"
		  . " AND pg_last_wal_replay_lsn() - '0/0' = $whole")
	  or die 'waited in vain for part of a record'
	  foreach @standbys;
	return {
		whole             => $whole,
		end               => $end,
		background_writer => $background_writer,
		session           => $session
	};
}

1;
