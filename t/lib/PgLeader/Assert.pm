
=head1 NAME

PgLeader::Assert - checks that wait, and checks that must not

=head1 SYNOPSIS

  eventually { is($cluster->peers(0)->[2]{reachable}, 'f', 'node 2 is missed') };
  unlike_now($cluster->log_of(0), qr/diverged/, 'node 0 was never rewound');

=head1 DESCRIPTION

A view, a note and a log are each written by another process, a moment after the event that a
test has seen.  So the ordinary check of them waits.  L<PgLeader::Cluster::Observe> has
value_is(), status_is(), note_ok() and log_ok() for the usual cases, and eventually() serves
for all others.  C<make lint> refuses a plain check of Test::More that reads one of them.

=cut

package PgLeader::Assert;

use strict;
use warnings;

use Exporter 'import';
use PgLeader::Process;
use Test2::API qw(context intercept);
use Test::More ();

our @EXPORT = qw(eventually ok_now is_now isnt_now like_now unlike_now
  cmp_ok_now is_deeply_now);

=over

=item eventually { ... }

Runs a block of checks until all of them pass in one run, and reports only that run.  Until
then the block may also die, as it does while a node is down.  It should only read, because it
is repeated.

After PostgreSQL::Test's default timeout, the checks of the last run are reported, with what
they got and what they expected.  The test file then ends, as after any other wait in vain.

=cut

sub eventually : prototype(&)
{
	my ($block) = @_;
	my ($events, $error);

	my $has_passed = PgLeader::Process::poll(
		sub {
			$events = intercept
			{
				$error = eval { $block->(); 1 } ? undef : $@;
			};
			return !defined $error && !grep { $_->causes_fail } @$events;
		});

	my $context = context();
	$context->hub->send($_)
	  foreach grep { !$_->isa('Test2::Event::Plan') } @$events;
	$context->release;

	die $error // "waited in vain for a check to pass\n" unless $has_passed;
	die "the block of eventually() has no check\n"
	  unless grep { $_->increments_count } @$events;
	return 1;
}

=item ok_now(), is_now(), isnt_now(), like_now(), unlike_now(), cmp_ok_now(), is_deeply_now()

These are the checks of Test::More, under names which say that reading once is intended.  That is
so if something must be true already, as when a command has promised it, and if something must
never have happened or must not have changed.  To wait would weaken such a check.

=back

=cut

*ok_now        = \&Test::More::ok;
*is_now        = \&Test::More::is;
*isnt_now      = \&Test::More::isnt;
*like_now      = \&Test::More::like;
*unlike_now    = \&Test::More::unlike;
*cmp_ok_now    = \&Test::More::cmp_ok;
*is_deeply_now = \&Test::More::is_deeply;

1;
