
=head1 NAME

PgLeader::Nemesis::Stops - clean stops of the primary, under an impatient application

=head1 SYNOPSIS

  my $stops = PgLeader::Nemesis::Stops->new($outages, $application);
  my $is_made = $stops->make('fast stop in a lag', $case);
  $outages->undo;

=head1 DESCRIPTION

These are the faults of the kind C<stops>, which have the methods of L<PgLeader::Nemesis::Lasting>.
Each has a round of its own, so script/dev/test/check_impatient.pl allows no loss of any
acknowledged commit.  Commits that have not waited precede each stop.

=cut

package PgLeader::Nemesis::Stops;

use strict;
use warnings;

use parent qw(PgLeader::Nemesis::Lasting);

my %faults = (
	'fast stop'                  => { make => sub { _stop(@_, 'fast',  0) } },
	'smart stop'                 => { make => sub { _stop(@_, 'smart', 0) } },
	'fast stop in a lag'         => _in_lag(sub { _stop(@_, 'fast',  1) }),
	'smart stop in a lag'        => _in_lag(sub { _stop(@_, 'smart', 1) }),
	'fast stop without a quorum' => _in_lag(\&_stop_without_quorum));

sub _in_lag
{
	my ($make) = @_;
	return { make => $make, needs_hosts => 1 };
}

sub _table
{
	return \%faults;
}

sub _stop
{
	my ($self, $case, $mode, $lags) = @_;
	my ($nemesis, $id) = ($self->{nemesis}, $case->{primary});
	my $session = $self->_open_session($id);

	# Only in the longer of these lags has the application abandoned commits.
	return 0 if $lags && !$self->_keep_behind($case, 0.5 + 4 * $case->{part});
	$self->{application}->load_bulk($session, $id, 10_000) or return 0;

	$nemesis->set_away($id, 'off');
	$nemesis->request_stop($id, $mode eq 'fast' ? 'INT' : 'TERM');
	$self->_tell("node $id: $mode stop");

	# A smart stop waits for all sessions, and some clients would never leave.
	$session->query('SELECT pg_terminate_backend(pid) FROM pg_stat_activity'
		  . q{ WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()}
	) if $mode eq 'smart';
	$session->close;
	$self->_expect_writes($id);
	return 1;
}

# No commit waits, so the lists show a loss too.
sub _stop_without_quorum
{
	my ($self, $case) = @_;

	$self->_at_undo(sub { $self->set_by_reload });
	$self->set_by_reload('pg_leader.commit_quorum = off');
	return $self->_stop($case, 'fast', 1);
}

1;
