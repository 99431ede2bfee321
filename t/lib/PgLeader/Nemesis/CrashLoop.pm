
=head1 NAME

PgLeader::Nemesis::CrashLoop - a nemesis that crashes each primary in turn

=head1 SYNOPSIS

  my $nemesis = PgLeader::Nemesis::CrashLoop->new(
	layout => 'stored', nodes => 3, seed => 7, faults => ['crash loop'], crashes => 200);

=head1 DESCRIPTION

A L<PgLeader::Nemesis::Members> with the one fault C<crash loop>.  The WAL has segments of 16 MB, and
its clients write so little that many promotions fall into one segment.  After each crash, the
size of each F<pg_wal> is an event, which script/dev/test/check_liveness.pl compares with the
settings.

=cut

package PgLeader::Nemesis::CrashLoop;

use strict;
use warnings;

use parent qw(PgLeader::Nemesis::Members);

use File::Basename;
use List::Util qw(max sum0);
use PgLeader::Nemesis::Outages;
use PostgreSQL::Test::Utils;

use constant DEFAULT_CRASHES => 30;

# Megabytes.  The loop ends early with that much in a pg_wal, which is far beyond the settings, but
# leaves enough of the disk for the rest of the run.
use constant HOPELESS_WAL => 500;

# Megabytes, as script/dev/test/check_liveness.pl wants them.
my %sizes = (
	wal_segment_size                 => 16,
	wal_keep_size                    => 64,
	max_wal_size                     => 64,
	'pg_leader.member_wal_keep_size' => 64);

=head1 METHODS

=over

=item PgLeader::Nemesis::CrashLoop->has_any(@names)

Whether any of these faults needs this nemesis.

=cut

sub has_any
{
	my ($class, @names) = @_;
	return scalar grep { $_ eq 'crash loop' } @names;
}

sub new
{
	my ($class, %params) = @_;

	die "\"crash loop\" has a run of its own, in the layout \"stored\","
	  . " without CONSUMERS, POWER and IMPATIENT\n"
	  if @{ $params{faults} } > 1
	  || $params{layout} ne 'stored'
	  || grep { $params{$_} } qw(consumers power impatient);

	my $self = $class->SUPER::new(%params);

	$self->{crashes} = $params{crashes} || DEFAULT_CRASHES;
	$self->{decks}{loop} = [];
	$self->{chronicle}->record("setting $_ $sizes{$_}")
	  foreach sort keys %sizes;
	return $self;
}

sub _make_database
{
	my ($self, $layout, %params) = @_;

	return $self->SUPER::_make_database($layout, %params,
		wal_segment_mb => $sizes{wal_segment_size});
}

sub _wal_conf
{
	return join '', "min_wal_size = 32MB\n", map { "$_ = $sizes{$_}MB\n" }
	  grep { $_ ne 'wal_segment_size' } sort keys %sizes;
}

sub _kinds
{
	my ($self) = @_;
	my %others = $self->SUPER::_kinds;

	return (map({ $_ => [] } keys %others), loop => ['crash loop']);
}

# These limit their rate.
sub _client_program
{
	my ($self) = @_;
	return ($self->SUPER::_client_program, '--pooled');
}

sub run
{
	my ($self, $seconds) = @_;

	local @PgLeader::Nemesis::ways = qw(plain never);
	return $self->SUPER::run($seconds);
}

sub _break
{
	my ($self) = @_;

	# _play_outage() asks the maker of that kind.
	local $self->{loop} = $self;
	return $self->_play_outage('loop');
}

=item $nemesis->make($name, $case)

Plays the loop, as L<PgLeader::Nemesis::Outages> makes a fault.  Half of the crashes follow the first
commit of a primary at once, and the others wait for all standbys.

=back

=cut

sub make
{
	my ($self, $name, $case) = @_;

	# What the setup and the first backup have left is not the loop's doing.
	$self->{database}->checkpoint_all;
	foreach my $crash (1 .. $self->{crashes})
	{
		$self->_crash(
			  $self->_draw < 0.5
			? $self->_wait_until_all_can_lead
			: $self->{database}->wait_for_primary);
		$self->{chronicle}
		  ->wait_for_commit(PgLeader::Nemesis::Outages::WRITE_PATIENCE)
		  // die "no node commits after crash $crash\n";

		my @sizes = map { $self->_record_wal($_) } $self->{database}->ids;

		$self->announce("crash $crash: pg_wal has @sizes MB");
		last if max(@sizes) > HOPELESS_WAL;
	}
	return 1;
}

# Returns when the server has noticed it, so that a later commit is one of the next primary.
sub _crash
{
	my ($self, $id) = @_;
	my $database = $self->{database};
	my $from     = $database->log_size($id);

	kill 'KILL', $database->wal_writer($id);
	$database->wait_for_log($id,
		qr/all server processes terminated|database system is shut down/,
		$from);
	return;
}

# Files may vanish meanwhile.  Their names go to the file "wal_files", to explain a failure.
sub _record_wal
{
	my ($self, $id) = @_;
	my $folder = $self->{database}->node($id)->data_dir . '/pg_wal';
	my @files  = glob "$folder/*";
	my $size   = int(sum0(map { -s || 0 } @files) / 2**20);

	append_to_file("$PostgreSQL::Test::Utils::log_path/wal_files",
		"node $id, $size MB: @{[ map { basename($_) } grep { !/history$/ } @files ]}\n"
	);
	$self->{chronicle}->record("wal $id $size");
	return $size;
}

1;
