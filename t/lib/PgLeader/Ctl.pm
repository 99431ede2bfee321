
=head1 NAME

PgLeader::Ctl - runs pg_leaderctl, and reads its tables

=cut

package PgLeader::Ctl;

use strict;
use warnings;

use Exporter 'import';
use IPC::Run;
use PgLeader::Build;
use PgLeader::Limits;
use PgLeader::Names;
use PostgreSQL::Test::Utils;
use Test::More;

our @EXPORT = qw(ctl ctl_interrupted ctl_until ctl_answers rows_of);

# A command that ctl() runs the tool with, as on another host.
our @launcher;

=over

=item ctl(@arguments)

Runs the tool; returns exit status, output and error messages.  Dies if it
hangs.

=cut

sub ctl
{
	my @arguments = @_;
	my ($out, $err) = ('', '');

	IPC::Run::run([ @launcher, 'pg_leaderctl', @arguments ],
		'<', \undef, '>', \$out, '2>', \$err,
		IPC::Run::timeout($PostgreSQL::Test::Utils::timeout_default));

	# Only for the log, as benchmarks show their notes.
	print "# pg_leaderctl @arguments: exit status ", $? >> 8, "\n", $out,
	  $err;
	die "pg_leaderctl was ended by a signal" if $? & 127;
	return ($? >> 8, unnamed($out), unnamed($err));
}

=item ctl_interrupted($way, $step, @arguments)

Runs it with "interrupter.c", which explains the first two.  Returns the exit status or
C<killed>, the steps that it has reached, and all that it has printed.

=cut

sub ctl_interrupted
{
	my ($way, $step, @arguments) = @_;
	my $output = '';

	IPC::Run::run(
		[
			'env',
			'LD_PRELOAD=' . PgLeader::Build::module('interrupter'),
			"INTERRUPT_BY=$way",
			"INTERRUPT_AT=$step",
			'pg_leaderctl',
			@arguments
		],
		'<',
		\undef,
		'>&',
		\$output,
		IPC::Run::timeout($PostgreSQL::Test::Utils::timeout_default));
	my $status =
	  ($? & 127) == 9 ? 'killed' : $? & 127 ? "signal $?" : $? >> 8;
	note "pg_leaderctl @arguments, $way at $step: $status\n", $output;
	return ($status, [ $output =~ /^step: (.*)$/mg ], unnamed($output));
}

=item ctl_until($cluster, $is_expected, @arguments)

Runs it until the function accepts what ctl() returns, as elections may come in
between.  Gives up as the cluster's wait_for() does.

=cut

sub ctl_until
{
	my ($cluster, $is_expected, @arguments) = @_;
	my @answer;

	$cluster->wait_for(
		sub {
			@answer = ctl(@arguments);
			return $is_expected->(@answer);
		},
		"the expected answer of pg_leaderctl @arguments");
	return @answer;
}

=item ctl_answers(\@arguments, $status, $pattern, $name)

Runs the tool, and tests that it exits with that status and that its output, followed by its
error messages, matches the pattern.  Returns the output.

=cut

sub ctl_answers
{
	my ($arguments, $expected, $pattern, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	my ($status, $output, $errors) = ctl(@$arguments);
	like("$status: $output$errors", qr/\A$expected: .*$pattern/s, $name);
	return $output;
}

=item rows_of($table)

The rows of a table, as hashes by the names of its columns.

=back

=cut

sub rows_of
{
	my ($table) = @_;
	my ($header, undef, @lines) = split /\n/, $table;
	my @names = map { s/^\s+|\s+$//gr } split /\|/, $header;
	my @rows;

	foreach my $line (grep { /\|/ } @lines)
	{
		my %row;
		@row{@names} = map { s/^\s+|\s+$//gr } split /\|/, $line, -1;
		push @rows, \%row;
	}
	return @rows;
}

1;
