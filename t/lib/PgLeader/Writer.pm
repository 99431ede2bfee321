
=head1 NAME

PgLeader::Writer - a client that inserts rows one after the other, whatever happens

=head1 SYNOPSIS

  my $writer = PgLeader::Writer->start($database);
  $database->kill9($primary);
  $writer->wait_for_rows(10);
  $writer->check('after a crash');

=cut

package PgLeader::Writer;

use strict;
use warnings;

use IPC::Run;
use PgLeader::Build;
use Test::More;

# Each writer has a range of its own, or an earlier one's rows would stand in for
# those that were lost.
use constant ROWS_PER_WRITER => 10_000_000_000;

my $writers = 0;

=over

=item PgLeader::Writer::command(@arguments)

The command line of such a client; see C<--rows> in F<appender.c>.

=item PgLeader::Writer->start($database, @arguments)

Runs it, and waits for its first row.  Without arguments it finds the primary by itself.

=cut

sub command
{
	my (@arguments) = @_;
	return [ PgLeader::Build::program('appender'), '--rows', @arguments ];
}

sub start
{
	my ($class, $database, @arguments) = @_;
	my $self =
	  bless { database => $database, acknowledged => '', refused => '' },
	  $class;

	@arguments = ($database->connection, ++$writers * ROWS_PER_WRITER)
	  unless @arguments;
	$self->{run} =
	  IPC::Run::start(command(@arguments),
		'<',  \undef, '>', \$self->{acknowledged},
		'2>', \$self->{refused});
	$database->wait_for(sub { $self->written > 0 }, 'the first row');
	return $self;
}

=item $writer->written

How many rows it was told to be committed, up to now.

=cut

sub written
{
	my ($self) = @_;

	$self->{run}->pump_nb;
	return $self->{acknowledged} =~ tr/\n//;
}

=item $writer->wait_for_rows($count)

Waits until so many more rows were acknowledged.

=cut

sub wait_for_rows
{
	my ($self, $count) = @_;

	my $wanted = $self->written + $count;
	$self->{database}
	  ->wait_for(sub { $self->written >= $wanted }, "$count more rows");
	return;
}

=item $writer->stop

Ends the writer.

=cut

sub stop
{
	my ($self) = @_;

	$self->{run}->signal('TERM');
	$self->{run}->finish;
	return;
}

=item $writer->check($about)

Ends the writer, and tests that the primary has each row that it was told of.
Returns how many these are.

=cut

sub check
{
	my ($self, $about) = @_;

	$self->stop;
	my %there =
	  map { $_->[0] => 1 }
	  @{ $self->{database}->ask_primary('SELECT id FROM written') };
	my @acknowledged = map  { [split] } split /\n/, $self->{acknowledged};
	my @lost         = grep { !$there{ $_->[0] } } @acknowledged;

	is(scalar @lost, 0,
		"$about: " . @acknowledged . ' rows acknowledged, none lost')
	  or diag "row $lost[0][0] of the server at port $lost[0][1]";
	return scalar @acknowledged;
}

=back

=cut

1;
