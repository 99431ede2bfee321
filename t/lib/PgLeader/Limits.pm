
=head1 NAME

PgLeader::Limits - the time limits that suit a saturated machine

=head1 DESCRIPTION

pg_leader's limits are in real time, and its defaults suit a machine that is not overloaded.
Tests run side by side, so that a login can take many seconds.  This module has the longer
limits for all tests, and no test lengthens a limit by itself.

Loading the module sets C<PGCONNECT_TIMEOUT>.  That is how long pg_leaderctl waits for each
node, and libpq for each login, unless a command says otherwise.  Every module that starts
servers or commands loads this one, and one that clears the environment passes the variable on.

A test that waits for a host that never answers would sit out the whole limit.  It therefore
gives a short one to that command, by C<-t>, or to a block, by C<local $ENV{PGCONNECT_TIMEOUT}>,
and says why in a comment.

=over

=item $PgLeader::Limits::answer_seconds

The value of C<PGCONNECT_TIMEOUT>, which is a third of the time for which a test waits for
anything.  That is 60 seconds, unless C<PG_TEST_TIMEOUT_DEFAULT> is set.

=item $PgLeader::Limits::pause_option

The option of C<pg_leaderctl switchover> that gives PgBouncer as long to pause.

=item %PgLeader::Limits::election

The settings, without their prefix, with which a busy machine causes no election.

=item PgLeader::Limits::election_options()

Returns the same as options of C<setup>, C<recover> and C<run>.

=back

=cut

package PgLeader::Limits;

use strict;
use warnings;

use POSIX qw(ceil);

# The tests that need root run without PostgreSQL::Test::Utils, so its value is not used here.
our $answer_seconds = ceil(($ENV{PG_TEST_TIMEOUT_DEFAULT} || 180) / 3);

our $pause_option = "--pause-timeout=$answer_seconds";

our %election = (election_timeout_min => '3s', election_timeout_max => '4s');

sub election_options
{
	return map { "--set=pg_leader.$_=$election{$_}" } sort keys %election;
}

# PostgreSQL::Test::Utils removes the variable when it is loaded, which may be after this module.
$ENV{PGCONNECT_TIMEOUT} = $answer_seconds;
{
	# A module that is loaded at run time has no INIT, and needs none.
	no warnings 'void';
	INIT { $ENV{PGCONNECT_TIMEOUT} = $answer_seconds }
}

1;
