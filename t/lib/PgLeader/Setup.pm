
=head1 NAME

PgLeader::Setup - single servers, for tests of pg_leaderctl's setup

=head1 SYNOPSIS

  use PgLeader::Setup;

  my ($first, $second) = map { server($_) } qw(first second);
  set_up_ok($first, to_create());
  set_up_ok($second, to_join(join_file($first)));

=head1 DESCRIPTION

A test that only needs a cluster uses L<PgLeader::Cluster>.

=cut

package PgLeader::Setup;

use strict;
use warnings;

use Exporter 'import';
use File::Path                 qw(remove_tree);
use JSON::PP                   qw(decode_json);
use PgLeader::Cluster::Servers ();
use PgLeader::Ctl;
use PgLeader::Limits;
use PgLeader::Names;
use PgLeader::Process;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

our @EXPORT =
  qw(server server_with_next_port options_of set_up set_up_ok set_up_changes set_up_fails to_create to_join join_file
  server_log halt wait_until plain_server wipe is_running files_of refuses_ok
  check_interruptions);

my @servers;
my $test = $$;

END
{
	local $? = $?;
	halt($_) foreach $$ == $test ? @servers : ();
}

=over

=item server($name)

A PostgreSQL::Test::Cluster without a data directory.  Its UDP port has the number
of its TCP port.

=cut

sub server
{
	my ($name) = @_;
	my $port = PgLeader::Cluster::Servers::free_udp_port();

	push @servers, PostgreSQL::Test::Cluster->new($name, port => $port);
	return $servers[-1];
}

=item server_with_next_port($name)

The same, with the next UDP port free as well, as "setup --nodes" needs it.

=cut

sub server_with_next_port
{
	my ($name) = @_;

	for (my $attempt = 0;; $attempt++)
	{
		my $new = server("$name$attempt");
		return $new
		  if PgLeader::Cluster::Servers::free_udp_port() == $new->port + 1;
	}
}

=item options_of($server)

The options that name it.  With their timeouts, a busy machine causes no election.

=item set_up($server, @arguments)

Runs pg_leaderctl with these options; returns exit status, output and error messages.

=item set_up_ok($server, @arguments)

The same, but dies unless it succeeds, and returns the output.

=cut

sub options_of
{
	my ($server) = @_;

	return (
		'-D',
		$server->data_dir,
		'--address=127.0.0.1',
		'--pg-port=' . $server->port,
		'--udp-port=' . $server->port,
		'--set=unix_socket_directories=' . $server->host,
		'--set=shared_buffers=16MB',
		PgLeader::Limits::election_options());
}

sub set_up
{
	my ($server, @arguments) = @_;
	my @result = ctl(options_of($server), @arguments);

	# PostgreSQL::Test must not try to stop a server that is gone.
	undef $server->{_pid};
	return @result;
}

sub set_up_ok
{
	my ($server, @arguments) = @_;
	my ($status, $output, $errors) = set_up($server, @arguments);

	die "pg_leaderctl @arguments failed: $errors" if $status != 0;
	return $output;
}

=item set_up_changes($server, @arguments)

Calls set_up_ok() with --json, and returns 1 if the command says that it has changed
something, or else 0.

=cut

sub set_up_changes
{
	my $changed = decode_json(set_up_ok(@_, '--json'))->{changed};

	return $changed ? 1 : defined $changed ? 0 : undef;
}

=item set_up_fails($server, \@arguments, $pattern, $name)

Calls set_up(), and tests that the exit status, followed by a blank and the error messages,
matches the pattern.  Unlike refuses_ok(), it makes no dry run, and compares no files.

=cut

sub set_up_fails
{
	my ($server, $arguments, $pattern, $name) = @_;
	my ($status, undef, $errors) = set_up($server, @$arguments);
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	return like("$status $errors", $pattern, $name);
}

=item to_create($host), to_join($file)

The arguments that make a cluster of one node, by default at 127.0.0.1, and those that join one.

=cut

sub to_create
{
	my ($host) = @_;
	return 'setup', '--nodes=' . ($host // '127.0.0.1');
}

sub to_join
{
	my ($file) = @_;
	return 'setup', "--secret-file=$file";
}

=item join_file($server)

The path of its copy.

=item server_log($server)

=item halt($server)

Stops it in immediate mode, if it runs, and keeps its log.

=cut

sub join_file
{
	my ($server) = @_;
	return $server->data_dir . '.pg_leader/cluster.join';
}

sub server_log
{
	my ($server) = @_;
	my $own = $server->data_dir . '.pg_leader/server.log';

	return join '',
	  map { unnamed(slurp_file($_)) } grep { -e } $server->logfile, $own;
}

sub halt
{
	my ($server) = @_;
	my $own = $server->data_dir . '.pg_leader/server.log';

	system_log(qw(pg_ctl stop -s -m immediate -D), $server->data_dir)
	  if -e $server->data_dir . '/postmaster.pid';
	undef $server->{_pid};
	return unless -e $own;
	append_to_file($server->logfile, slurp_file($own));
	unlink $own;
	return;
}

=item plain_server($server, $conf)

Gives it an unused database with these settings, and does not start it.  All such
databases are copies of one, as on hosts from one image.

=item wipe($server)

Stops it, and removes its data directory and all beside it.

=item is_running($server)

=item files_of($server)

The contents and modes of its configuration files and secrets, by name.

=cut

my $image;

sub plain_server
{
	my ($server, $conf) = @_;

	if (!$image)
	{
		$image = PostgreSQL::Test::Utils::tempdir() . '/image';
		system_or_bail(
			qw(initdb --no-sync --no-locale -A trust --wal-segsize=1 -D),
			$image);
	}
	wipe($server);
	system_or_bail('cp', '-a', $image, $server->data_dir);
	$server->append_conf(
		'postgresql.conf',
		join "\n",
		'port = ' . $server->port,
		"unix_socket_directories = '" . $server->host . "'",
		'shared_buffers = 16MB',
		$conf // '');
	return $server;
}

sub wipe
{
	my ($server) = @_;

	halt($server);
	remove_tree(glob $server->data_dir . '*');
	return;
}

sub is_running
{
	my ($server) = @_;
	return system_log(qw(pg_ctl status -s -D), $server->data_dir) == 0;
}

sub files_of
{
	my ($server) = @_;
	my $data = $server->data_dir;

	return {
		map    { $_ => sprintf '%o %s', (stat)[2], slurp_file($_) }
		  grep { -f }
		  glob
		  "$data/*.conf $data/conf.d/* $data.pg_leader/{secret,pgpass,cluster.join}"
	};
}

=item refuses_ok($server, \@arguments, $message, $name)

Tests that the command fails with that message, also as a dry run, and neither changes a
file nor restarts the server.

=cut

sub refuses_ok
{
	my ($server, $arguments, $message, $name) = @_;
	my $state = sub {
		[
			files_of($server),
			(   eval { slurp_file($server->data_dir . '/postmaster.pid') }
				  // '') =~ /\A(\d+)/
		]
	};
	my $before = $state->();
	my @options =
	  $arguments->[0] eq 'setup'
	  ? options_of($server)
	  : ('-D', $server->data_dir);
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	foreach my $dry_run (['--dry-run'], [])
	{
		my ($status, undef, $errors) = ctl(@options, @$arguments, @$dry_run);
		like("$status $errors", qr/^[13] .*$message/s, "$name @$dry_run");
	}
	is_deeply($state->(), $before, '... and nothing has changed');
	return;
}

=item check_interruptions($name, $server, \@arguments, %functions)

Interrupts a command at each of its steps, by a kill and by a failure, and repeats it.  After
every other kill the server is started in between, as by a boot.  With C<STEP_STRIDE> in the
environment, only so many steps apart are tried.

C<prepare> makes the state before the command.  C<observe> returns a text that has to be the
same after an undone failure, and C<is_done> tells whether the command has done its work.  A
failure has to be undone if it precedes the first step that matches C<no_return>.

=cut

sub check_interruptions
{
	my ($name, $server, $arguments, %with) = @_;
	my $stride = $ENV{STEP_STRIDE} || 1;
	my $state =
	  sub { [ files_of($server), is_running($server), $with{observe}->() ] };
	my $round = 0;

	$with{prepare}->();
	my ($status, $steps) = ctl_interrupted('kill', 0, @$arguments);
	ok($status eq '0' && $with{is_done}->() && @$steps >= 3,
		"$name has " . @$steps . ' steps');

	foreach my $way (qw(kill failure))
	{
		my $first = $way eq 'kill' ? 1 + int($stride / 2) : $stride;

		for (
			my $step = $first > @$steps ? @$steps : $first;
			$step <= @$steps;
			$step += $stride)
		{
			$with{prepare}->();
			my $before = $state->();
			my (undef, $reached, $output) =
			  ctl_interrupted($way, $step, @$arguments);
			my $about = "$name, $way at step $step ($reached->[-1])";

			undef $server->{_pid};
			if ($way eq 'kill')
			{
				system_log(qw(pg_ctl start -s -t 5 -D),
					$server->data_dir, '-l', $server->logfile)
				  if $round++ % 2 == 0 && !is_running($server);
			}
			elsif ($output =~ /were undone/
				|| !grep { $_ =~ $with{no_return} } @$reached)
			{
				is_deeply($state->(), $before, "$about: all is as before");
			}
			ok((ctl(@$arguments))[0] == 0 && $with{is_done}->(),
				"$about: the next run finishes");
		}
	}
	return;
}

=item wait_until($server, $query)

Waits until the query returns true.

=back

=cut

sub wait_until
{
	my ($server, $query) = @_;

	# poll_query_until() dies of a broken pipe if psql is refused before it reads.
	my @psql = (qw(psql -XAt -d), $server->connstr('postgres'), '-c', $query);

	PgLeader::Process::poll(sub { (run_command(\@psql))[0] eq 't' })
	  or die "waited in vain for $query";
	return;
}

1;
