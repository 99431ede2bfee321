
=head1 NAME

PgLeader::Operator::Deeds - carries out the steps that hints ask for, under the judge

=head1 SYNOPSIS

  my $deeds = PgLeader::Operator::Deeds->new($operator, $truth);
  my @runs  = $deeds->take(\@steps, @failed);

=head1 DESCRIPTION

A step is an array of a deed, a host, and perhaps an argument.  The judge hears of each, because a hint
must not lead to what the careless operator is not allowed to cause either.

=cut

package PgLeader::Operator::Deeds;

use strict;
use warnings;

use List::Util qw(any uniq);
use PgLeader::Limits;
use PgLeader::Operator::Topic::Logins;
use PgLeader::Operator::Topics;
use PostgreSQL::Test::Utils;
use Text::ParseWords qw(shellwords);

# Each gets this object, the host and the argument of a step, and returns the runs whose output is to be read next.
my %deeds = (
	'run'              => \&_run_quoted,
	'add'              => \&_add_option,
	'omit'             => \&_omit_option,
	'try on'           => \&_try_elsewhere,
	'hand over'        => \&_hand_over,
	'name certificate' => \&_name_certificate,
	'list'             => sub { push @{ $_[0]{listed} }, $_[1]; return },
	'repeat'           => sub { return },
	'wait'             => sub { return $_[0]->settle },
	'secret' => sub { $_[0]{secret} = $_[0]->_join_file($_[1]); return });

# Each gets the operator, the host and the argument, and returns the keys under which the judge hears of that host.
my %manual_deeds = (
	'unset' => sub {
		my ($operator, $host, $prefix) = @_;

		$operator->accept_drop($host);
		return $operator->site->unconfigure($host, $prefix);
	},
	'call' => sub {
		my ($operator, $host, $function) = @_;

		$operator->accept_drop($host);
		$operator->site->ask($host, "SELECT $function");
		return;
	},
	'remove' => sub {
		my ($operator, $host, $path) = @_;
		my $site = $operator->site;

		unlink $site->disk($host) . substr $path, length $site->HOME;
		return;
	},
	'empty' => sub {
		my ($operator, $host, $name) = @_;

		$operator->accept_drop($host);
		truncate $operator->site->disk($host) . "/srv/data/$name", 0;
		return;
	},
	'reload' =>
	  sub { $_[0]->site->ask($_[1], 'SELECT pg_reload_conf()'); return },
	'start'         => sub { return $_[0]->site->start($_[1]) },
	'stop'          => sub { return $_[0]->site->stop($_[1]) },
	'mount'         => sub { $_[0]->site->mount($_[1]); return 'mounts' },
	'permit'        => sub { return $_[0]->site->restore_permissions($_[1]) },
	'repair logins' => sub {
		return PgLeader::Operator::Topic::Logins::repair($_[0]->site, $_[1]);
	},
	'move away' => sub {
		$_[0]->site->move_away(@_[ 1, 2 ]);
		return $_[2] eq 'data' ? 'destroys' : 'parts';
	},
	PgLeader::Operator::Topics::gather('deeds'));

=over

=item PgLeader::Operator::Deeds->new($operator, $truth, timeout => 8, is_hasty => 1)

C<timeout> is that of the playbook, in seconds.  With C<is_hasty>, other commands get it too.

=item $deeds->take($steps, @failed)

Takes the steps, and returns their runs.  If they only clear the way for the commands that have failed,
these are run again, except for the playbook and for those that only report.

=item $deeds->run([ $host, @words ], ...), $deeds->run_playbook(@hosts)

Run commands at the same time, and return the runs.  These have the C<words> of their commands.

=item $deeds->settle

Gives elections and rejoins some time.

=back

=cut

sub new
{
	my ($class, $operator, $truth, %options) = @_;

	return bless {
		operator => $operator,
		site     => $operator->site,
		truth    => $truth,
		secret   => sprintf("%064d\n", 0),
		%options
	}, $class;
}

sub take
{
	my ($self, $steps, @failed) = @_;

	$self->{failed} = \@failed;
	my @runs = map { $self->_take_one(@$_) } @$steps;

	return @runs if @runs;
	return map { $self->run([ $_->{host}, @{ $_->{words} } ]) }
	  grep { !$_->{is_playbook} && !_only_reports($_) } @failed;
}

sub _only_reports
{
	my ($run) = @_;
	return $run->{words}[1] =~ /^(check|list)$/;
}

sub _take_one
{
	my ($self, $deed, $host, $argument) = @_;
	my $operator = $self->{operator};

	return                                          if $operator->findings;
	return $deeds{$deed}->($self, $host, $argument) if $deeds{$deed};
	my @keys = $manual_deeds{$deed}->($operator, $host, $argument);

	$operator->judge({ map { $_ => [$host] } @keys }, 0);
	return;
}

# The words without the options that only describe the site.
sub _command
{
	my (undef, @words) = @_;

	return join ' ', grep {
		!/^--(set=(?!archive_|restore_)|nodes|ssl|allow|http|json|address)/
	  }
	  map { s/(--secret-file=).*/$1FILE/r }
	  grep { !m{=.*/(playbook|secret)$} } @words;
}

# What the judge has to know of commands that run at the same time.
sub _meaning
{
	my ($self, @runs) = @_;
	my %meaning;

	foreach my $run (@runs)
	{
		my %own    = $self->{operator}->meaning(_command(@{ $run->{words} }));
		my ($list) = map { /^--nodes=(.*)/ } @{ $run->{words} };
		my ($file) = map { /^--secret-file=(.*)/ } @{ $run->{words} };

		$own{told} = [ ($list // slurp_file($file)) =~ /10\.9\.0\.1(\d)/g ]
		  if $file;
		$own{founds} = $own{told} // [] if $list;
		$meaning{$_} ||= $own{$_} foreach keys %own;
		$self->{operator}->accept_drop($run->{host})
		  if $run->{words}[1] eq 'setup';
	}
	return %meaning;
}

sub run
{
	my ($self, @commands) = @_;

	return if $self->{operator}->findings;
	my @runs = $self->{site}->run_beside(
		$self->{meanwhile},
		$self->{is_hasty}
		? $PgLeader::Limits::answer_seconds
		: $PostgreSQL::Test::Utils::timeout_default,
		@commands);

	while (my ($index, $run) = each @runs)
	{
		my (undef, @words) = @{ $commands[$index] };

		$run->{words} = \@words;
		($run->{timeout}) = reverse map { /^--timeout=(\d+)/ } @words;
		$run->{outcome} = { 0 => 'done', 3 => 'refused' }->{ $run->{status} }
		  // 'unknown';
		$self->{operator}->announce(
				"host $run->{host}: "
			  . _command(@words)
			  . ": $run->{status}"
			  . (
				$run->{output} =~ /(?:: error:|^CRITICAL|^WARNING)( .*)/m
				? ",$1"
				: ''));
	}
	$self->{operator}->judge({ $self->_meaning(@runs), runs => \@runs }, 0);
	return @runs;
}

sub run_playbook
{
	my ($self, @list) = @_;
	my @hosts   = uniq @list, @{ $self->{listed} // [] };
	my $site    = $self->{site};
	my @command = (
		qw(pg_leaderctl setup),
		'--nodes=' . join(',', map { "10.9.0.1$_" } @hosts),
		'--secret-file=' . $site->private_file('playbook', $self->{secret}),
		"--timeout=$self->{timeout}");
	my @runs = $self->run(
		map {
			[
				$_, @command,
				_without(
					delete $self->{omitted}{$_},
					$site->options($_, 'setup')),
				@{ delete $self->{options}{$_} // [] }
			]
		} @hosts);

	$_->{is_playbook} = 1 foreach @runs;
	return @runs;
}

sub settle
{
	my ($self) = @_;

	$self->{operator}->observer->settle($self->{timeout});
	return;
}

sub _join_file
{
	my ($self, $host) = @_;
	return $self->{site}->join_file($host // $self->{truth}->keeper) // '';
}

# The hosts have no sudo, and need none.  FILE is the keeper's join file, and FILE2 that of host 2.
sub _run_quoted
{
	my ($self, $host, $command) = @_;
	my $site = $self->{site};
	my $file = $site->private_file('cluster.join',
		$self->_join_file($command =~ /\bFILE(\d)/));
	my @words =
	  map { s/\bFILE\d?$/$file/r } shellwords($command =~ s/^sudo //r);

	push @words, "--timeout=$self->{timeout}"
	  if $self->{is_hasty} && !_only_reports({ words => \@words });
	return $self->run([ $host, @words, $site->options($host, $words[1]) ]);
}

# A host may have run several commands, of which a hint to add an option is for the one that has printed it.
sub _advised_run
{
	my ($self, $host, $option) = @_;
	my $name = $option =~ s/=.*//sr;
	my ($run) =
	  grep { $_->{host} == $host && $_->{output} =~ /hint: .*\Q$name\E/ }
	  @{ $self->{failed} };

	return $run // (grep { $_->{host} == $host } @{ $self->{failed} })[-1]
	  // die "no command on host $host has asked for $name\n";
}

# The playbook runs on all hosts at once, so its options have to wait for the next round.
sub _add_option
{
	my ($self, $host, $option) = @_;
	my $run = $self->_advised_run($host, $option);

	return $self->run([ $host, @{ $run->{words} }, shellwords($option) ])
	  unless $run->{is_playbook};
	push @{ $self->{options}{$host} }, shellwords($option);
	return;
}

# Each host has a certificate, whether its server uses it or not.
sub _name_certificate
{
	my ($self, $host) = @_;
	my $path = $self->{site}->HOME . '/tls/server';

	return $self->_add_option($host,
		"--set=ssl=on --set=ssl_cert_file=$path.crt --set=ssl_key_file=$path.key"
	);
}

sub _without
{
	my ($option, @words) = @_;
	return grep { !defined $option || !/^$option(=|$)/ } @words;
}

sub _omit_option
{
	my ($self, $host, $option) = @_;
	my $run = $self->_advised_run($host, $option);

	return $self->run([ $host, _without($option, @{ $run->{words} }) ])
	  unless $run->{is_playbook};
	$self->{omitted}{$host} = $option;
	return;
}

# Runs on a host what has failed on another.
sub _try_elsewhere
{
	my ($self, $host, $former) = @_;
	my @words = @{ $self->_advised_run($former, 'the command on')->{words} };

	return $self->run(
		[ $host, map { s/^(--address=10\.9\.0\.1)\d/$1$host/r } @words ]);
}

# Repeats a command with --timeout, and stops the servers of these hosts when it says that it waits for that.
sub _hand_over
{
	my ($self, $host, $sources) = @_;
	my @words = @{ $self->_advised_run($host, '--timeout')->{words} };

	local $self->{meanwhile} =
	  sub { $self->{site}->stop($_) foreach split ' ', $sources };
	return $self->run([ $host, @words, '--timeout=' . 3 * $self->{timeout} ]);
}

1;
