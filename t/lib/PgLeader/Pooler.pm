
=head1 NAME

PgLeader::Pooler - a PgBouncer in front of a replicated database, for tests

=head1 SYNOPSIS

  my $pooler = PgLeader::Pooler->new($database, $primary);
  ctl('switchover', $pooler->options, $servers);
  is($pooler->target, $next);

=head1 DESCRIPTION

It is configured as docs/guide/clients.md says, and listens on a Unix socket only.

=cut

package PgLeader::Pooler;

use strict;
use warnings;

use IPC::Run;
use PgLeader::Runbook;
use PgLeaderSession;
use PostgreSQL::Test::Utils;

use constant PORT => 6432;

=head1 METHODS

=over

=item PgLeader::Pooler::program()

The path of PgBouncer; undef if it is not installed.

=cut

sub program
{
	my ($path) =
	  grep { -x } map { "$_/pgbouncer" } split(/:/, $ENV{PATH}), '/usr/sbin',
	  '/usr/local/sbin';
	return $path;
}

=item PgLeader::Pooler->new($database, $primary)

Starts one that points at that node.  The user C<watcher> may only look at its console.

=cut

sub new
{
	my ($class, $database, $primary) = @_;
	my $directory = PostgreSQL::Test::Utils::tempdir_short();
	my $self      = bless { database => $database, directory => $directory },
	  $class;
	my ($settings, $entries) =
	  PgLeader::Runbook::examples('clients.md', 'ini');
	my $port = $database->node($primary)->port;
	my $user = getpwuid $>;

	append_to_file($self->file,
		$entries =~ s/host=db0 port=5432/host=127.0.0.1 port=$port/gr);
	append_to_file("$directory/users",
		qq("$user" ""\n"postgres" ""\n"watcher" ""\n));
	append_to_file("$directory/pgbouncer.ini",
		<<"END" . $settings =~ s{/etc/pgbouncer}{$directory}r);
[pgbouncer]
listen_addr =
listen_port = @{[PORT]}
unix_socket_dir = $directory
auth_type = trust
auth_file = $directory/users
stats_users = watcher
END

	# It must not outlive the test, however that ends.
	$self->{run} = IPC::Run::start(
		[
			'setpriv', '--pdeathsig',
			'KILL',    program(),
			"$directory/pgbouncer.ini"
		],
		'<',
		\undef,
		'>',
		"$directory/log",
		'2>&1');
	$database->wait_for(
		sub { $self->console('SHOW VERSION') =~ /^PgBouncer/ },
		'PgBouncer to start');
	return $self;
}

=item $pooler->directory, $pooler->file, $pooler->pid, $pooler->logged

=item $pooler->address

Host and port, as a connection string.

=item $pooler->options

Those of C<pg_leaderctl switchover> for it and its file.

=cut

sub directory
{
	my ($self) = @_;
	return $self->{directory};
}

sub file
{
	my ($self) = @_;
	return "$self->{directory}/leader.ini";
}

sub pid
{
	my ($self) = @_;
	return $self->{run}{KIDS}[0]{PID};
}

sub logged
{
	my ($self) = @_;
	return slurp_file("$self->{directory}/log");
}

sub address
{
	my ($self) = @_;
	return "host=$self->{directory} port=" . PORT;
}

sub options
{
	my ($self) = @_;
	return ('--pgbouncer=' . $self->address . ' user=postgres',
		'--pgbouncer-file=' . $self->file);
}

=item $pooler->console($command)

Its rows as text, with C<|> between fields; or its error.

=item $pooler->is_paused

=item $pooler->target

The node that the database C<app> points at.

=item $pooler->stop

=back

=cut

sub console
{
	my ($self, $command) = @_;
	my $session = $self->{session} //= PgLeaderSession->new(
		host     => $self->{directory},
		port     => PORT,
		user     => 'postgres',
		database => 'pgbouncer');
	my $rows = $session->query($command) // return $session->error;

	return join "\n", map {
		join '|',
		  map { $_ // '' }
		  @$_
	} @$rows;
}

# SHOW STATE came with version 1.19.  The console itself is never paused.
sub is_paused
{
	my ($self) = @_;
	my $said = $self->console('PAUSE pgbouncer');

	die "unexpected answer: $said" if $said !~ /already|cannot pause admin/;
	return $said =~ /already/ ? 1 : 0;
}

sub target
{
	my ($self) = @_;
	my ($port) = $self->console('SHOW DATABASES') =~ /^app\|[^|]*\|(\d+)\|/m;
	my ($id)   = grep { $self->{database}->node($_)->port == $port }
	  $self->{database}->ids;
	return $id;
}

sub stop
{
	my ($self) = @_;

	$self->{run}->signal('KILL');
	$self->{run}->finish;
	return;
}

1;
