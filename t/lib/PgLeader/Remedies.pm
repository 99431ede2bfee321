
=head1 NAME

PgLeader::Remedies - follows the remedy of a finding, and tests that the finding goes away

=head1 DESCRIPTION

Each critical kind of F<finding_list.h> needs a call of remedy_ok() in some test.
F<t/666_remedies_complete.pl> checks that.

=cut

package PgLeader::Remedies;

use strict;
use warnings;

use Exporter 'import';
use JSON::PP;
use PgLeader::Ctl;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

our @EXPORT = qw(remedy_ok causes_ok start_as_listed);

=over

=item remedy_ok($codes, \@arguments, $pattern, $action, own => 0, also => sub { ... })

Waits until C<pg_leaderctl check> with these arguments has findings with all the codes, which
are separated by blanks.  The remedy is that of the first code's cause, or with C<own> its own,
and has to match the pattern.  The action gets the commands that the remedy has in quotes, of which
there has to be one.  Then the findings have to go away.  C<also> returns further codes, such as a server's own.

=cut

sub remedy_ok
{
	my ($codes, $arguments, $pattern, $action, %options) = @_;
	my @codes = split ' ', $codes;
	my (@findings, $remedy);
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	my $count_present = sub {
		@findings =
		  @{ decode_json((ctl('check', '--json', @$arguments))[1])->{findings}
		  };
		my %is_present = map { $_ => 1 } (map { $_->{code} } @findings),
		  $options{also} ? $options{also}->() : ();
		return scalar grep { $is_present{$_} } @codes;
	};

	PgLeader::Process::poll(
		sub {
			return 0 if $count_present->() < @codes;
			my ($first) = grep { $_->{code} eq $codes[0] } @findings;
			my $cause = $options{own} ? undef : $first->{follows_from};

			($first) =
			  grep { $_->{code} eq $cause && !$_->{follows_from} } @findings
			  if $cause;
			return ($remedy = $first->{remedy}) =~ $pattern;
		})
	  or die "waited in vain for $codes, with a remedy like $pattern: ",
	  explain \@findings;

	my @commands = $remedy =~ /"(.*?)"/g
	  or die "the remedy of $codes names no command: $remedy";
	$action->(@commands);
	ok(PgLeader::Process::poll(sub { $count_present->() == 0 }),
		"$codes: gone after its remedy")
	  or die explain \@findings;
	return;
}

=item start_as_listed($cluster, $id, $command)

Runs the command of a remedy, which is C<pg_leaderctl list>, on the host of a stopped node.  Then runs the
command which that prints, in a shell that has neither C<PGDATA> nor a useful C<PATH>.

=cut

sub start_as_listed
{
	my ($cluster, $id, $command) = @_;
	my (undef, @words) = split ' ', $command;
	local @PgLeader::Ctl::launcher = $cluster->launcher($id);

	delete local @ENV{qw(PGHOST PGPORT PGDATABASE PGDATA)};
	my $output = (ctl(@words, '-D', $cluster->node($id)->data_dir))[1];
	my ($start) = $output =~ /"([^"\n]*pg_ctl start [^"\n]*)"/
	  or die "no line has the whole command: $output";

	system_or_bail($cluster->launcher($id),
		'sh', '-c', "PATH=/nowhere; $start");
	$cluster->note_whether_running($id);
	return;
}

=item causes_ok(\@arguments, $codes, $last_line, $name, $words, $name_of_words)

Waits until the text of pg_leaderctl has exactly these codes, apart from notices, and a last line
that matches the pattern.  If C<$words> is given, the same text has to match that pattern too, with
the lines of each finding joined, which counts as a second test.  The wait includes it, as the words
of a finding can change while its code stays.

=back

=cut

sub causes_ok
{
	my ($arguments, $codes, $last_line, $name, $words, $name_of_words) = @_;
	my $text;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	ok( PgLeader::Process::poll(
			sub {
				$text = (ctl(@$arguments))[1] =~ s/\n  (?!Remedy)/ /gr;
				return join(' ',
					$text =~ /^(?:CRITICAL|WARNING|UNKNOWN) .* \[(\w+)\]$/mg)
				  eq $codes
				  && (split /\n/, $text)[-1] =~ $last_line
				  && (!defined $words || $text =~ $words);
			}),
		$name) or diag $text;
	like($text, $words, $name_of_words) if defined $words;
	return;
}

1;
