
=head1 NAME

PgLeader::Impostor - a stranger on the network between the nodes

=head1 SYNOPSIS

  my $impostor = PgLeader::Impostor->new;
  local %ENV = (%ENV, $impostor->environment);
  ...
  $impostor->order('first', 'ask 1 0', 'walreceiver');
  my ($loot, $application_name) = $impostor->result('first');

=head1 DESCRIPTION

All TCP connections of a program with that environment, and of its children, lead through
F<impostor.c>.  That records them, or poses as the server if it has an order to.

=cut

package PgLeader::Impostor;

use strict;
use warnings;

use PgLeader::Build;
use PostgreSQL::Test::Utils;

# Closing the pipe of a relay would wait for it, so they are kept until they have been ended.
my %relays;
my $test = $$;

END { kill 'KILL', keys %relays if $$ == $test }

=over

=item PgLeader::Impostor->new

=item $impostor->environment

The variables that lead a program's traffic through it.

=cut

sub new
{
	my ($class) = @_;
	my $folder = PostgreSQL::Test::Utils::tempdir();

	mkdir "$folder/$_" foreach qw(orders taken results capture);
	my $pid = open my $output, '-|', PgLeader::Build::tls_program('impostor'),
	  $folder
	  or die "could not start the impostor: $!";
	$relays{$pid} = $output;
	chomp(my $port = readline($output) // die 'the impostor has ended');
	return bless { folder => $folder, port => $port }, $class;
}

sub environment
{
	my ($self) = @_;

	return (
		LD_PRELOAD       => PgLeader::Build::module('detour'),
		DETOUR_PORT      => $self->{port},
		DETOUR_DATAGRAMS => "$self->{folder}/datagrams");
}

=item $impostor->order($name, $act, $pattern)

Has it pose as the server for one connection.  The extended regular expression is for the
server's port, a blank, and the title of the client's process.  F<impostor.c> lists the acts.

=item $impostor->result($name)

The loot and the client's application_name; an empty list until that connection has ended.

=cut

sub order
{
	my ($self, $name, $act, $pattern) = @_;

	append_to_file("$self->{folder}/order", "$act $pattern\n");
	rename "$self->{folder}/order", "$self->{folder}/orders/$name"
	  or die "could not give order \"$name\": $!";
	return;
}

sub result
{
	my ($self, $name) = @_;
	my $path = "$self->{folder}/results/$name";

	return -e $path ? split / /, slurp_file($path), 2 : ();
}

=item $impostor->capture

What has passed so far.  Each direction of each connection is a hash with the C<direction>, which is
C<sent> or C<received>, the C<title> of the client, and the C<bytes>.  One more has all datagrams.

=back

=cut

sub capture
{
	my ($self) = @_;
	my @parts = {
		direction => 'sent',
		title     => 'datagrams',
		bytes     => slurp_file("$self->{folder}/datagrams")
	};

	foreach my $path (glob "$self->{folder}/capture/*")
	{
		my %part;

		@part{qw(direction title bytes)} =
		  slurp_file($path) =~ /\A(\w+) \d+ ([^\n]*?) *\n(.+)/s
		  or next;
		push @parts, \%part;
	}
	return @parts;
}

1;
