
=head1 NAME

PgLeader::Nemesis::Calm - a nemesis that loads a healthy cluster, and then makes volumes hang

=head1 SYNOPSIS

  use PgLeader::Hosts;

  my $nemesis = PgLeader::Nemesis::Calm->new(nodes => 3, seed => 7, harsh => 1);
  $nemesis->run(1200);
  $nemesis->finish;
  my ($history, $events, $errors) = $nemesis->records;

=head1 DESCRIPTION

This L<PgLeader::Nemesis> has a L<PgLeader::LimitedCluster>, and none of the usual faults.  Its
clients keep their connections, and use the connection string of the manual.

First the L<PgLeader::Nemesis::Chores> follow each other without a pause.  Then each volume of the
primary in turn hangs amid a chore, until another node commits.  Meanwhile its HTTP endpoint tells
whether it gives way, or why it waits.  script/dev/test/check_calm.pl judges both parts.  A chore
that fails in the first part is a finding, and ends the run.

=cut

package PgLeader::Nemesis::Calm;

use strict;
use warnings;

use parent qw(PgLeader::Nemesis);

use IPC::Run;
use JSON::PP;
use PgLeader::Chronicle;
use PgLeader::Http;
use PgLeader::LimitedCluster;
use PgLeader::Nemesis::Chores;
use PgLeader::Process;
use PostgreSQL::Test::Utils;

# The sizes are those of PgLeader::Nemesis::Chores, and "disk" is the bandwidth of a host's volumes.
# A checkpoint keeps a disk busy for about twice stall_timeout.
my %scales = (

	# A disk of 128 MB/s with 2.5 GB of dirty buffers, and all sizes divided by 16.
	full => {
		disk          => 8 * 1024,
		link          => 8 * 1024,
		ledger        => 160 * 1024,
		dirty         => 160 * 1024,
		bulk          => 80 * 1024,
		segment_mb    => 16,
		stall_timeout => 10,
		ways          => [qw(plain plain async retry block never)]
	},
	small => {
		disk          => 4 * 1024,
		link          => 6 * 1024,
		ledger        => 44 * 1024,
		dirty         => 2 * 1024,
		bulk          => 3 * 1024,
		segment_mb    => 1,
		stall_timeout => 6,
		ways          => [qw(plain block)]
	});

# The chores amid which a volume begins to hang, whether they use that volume or another.
my @loads = ('backup', 'bulk load', 'checkpoint', 'dump', 'index', 'sort');

my @forms = qw(device freeze);

my $conf = <<'END';
log_timezone = UTC
log_checkpoints = on
max_wal_senders = 10
shared_buffers = 256MB
max_wal_size = 384MB
wal_keep_size = 128MB
pg_leader.member_wal_keep_size = 384MB
END

=head1 METHODS

=over

=item PgLeader::Nemesis::Calm->new(nodes => 3, seed => 7, harsh => 1)

Starts the servers.  With C<harsh> the sizes are full, the timeouts are the defaults, and each
volume hangs in both forms.  Otherwise the run suits a machine that is busy with other tests.

=cut

sub new
{
	my ($class, %params) = @_;
	my $scale    = $scales{ $params{harsh} ? 'full' : 'small' };
	my $history  = "$PostgreSQL::Test::Utils::log_path/history";
	my $database = PgLeader::LimitedCluster->new(
		nodes          => $params{nodes},
		steady         => !$params{harsh},
		conf           => $conf,
		wal_segment_mb => $scale->{segment_mb},
		settings       => {
			heartbeat_interval => '100ms',
			stall_timeout      => "$scale->{stall_timeout}s"
		});
	my $self = bless {
		scale     => $scale,
		is_harsh  => $params{harsh},
		database  => $database,
		hosts     => $database->{hosts},
		history   => $history,
		errors    => "$PostgreSQL::Test::Utils::log_path/errors",
		chronicle => PgLeader::Chronicle->new($database, $history),
		chance    => { common => $params{seed} },
		faults    => { chores => [ PgLeader::Nemesis::Chores->names ] },
		decks     => { chores => [] },
		made      => { map { $_ => 0 } PgLeader::Nemesis::Chores->names },
		findings  => [],
		began     => PgLeader::Chronicle::now(),
	}, $class;

	$database->set($_, http_address => _endpoint($_)) foreach $database->ids;
	$database->start_database;
	$database->ask_primary('CREATE TABLE lists'
		  . ' (id bigint PRIMARY KEY, content text NOT NULL) TABLESPACE space'
	);
	$self->{chores} = PgLeader::Nemesis::Chores->new($database, $scale);
	$database->limit_disks($scale->{disk});
	return $self;
}

=item $nemesis->run($seconds)

Does chores for so long, but each at least once, and then makes the volumes hang.  Returns
false if it had to give up.

=cut

sub run
{
	my ($self,      $seconds) = @_;
	my ($chronicle, $ways)    = ($self->{chronicle}, $self->{scale}{ways});

	$self->_wait_until_whole;
	$self->announce("node $self->{primary} is the primary; clients: @$ways");
	my @clients =
	  map { $self->_start_client($_, $ways->[$_], qw(--pooled --verbose)) }
	  0 .. $#$ways;

	$self->{next_client} = @clients;
	$self->_wait_for_clients;
	$self->{began} = PgLeader::Chronicle::now();
	$self->{end}   = $self->{began} + $seconds;
	$chronicle->record("start $self->{scale}{stall_timeout}");

	my $is_whole = 1;
	$is_whole = $self->_play('_do_chore', $self->_next_fault('chores'))
	  while $is_whole && $self->_wanted('chores');
	$is_whole &&= $self->_play('_hang', @$_) foreach $self->_hangs;

	$chronicle->state_of($_) foreach $self->{database}->ids;
	$chronicle->record('end');
	$self->{database}->release;
	$self->{database}->limit_disks(0);
	_end_clients(@clients);
	return $is_whole;
}

=item $nemesis->finish

Notes what the lists are now.

=item $nemesis->records

The paths of the history, of the events, and of the errors that the clients have met.

=item $nemesis->summary

Lines about the run.

=back

=cut

sub finish
{
	my ($self) = @_;

	$self->_add_lists('final',
		$self->{database}->ask_primary('SELECT id, content FROM lists'));
	return;
}

sub records
{
	my ($self) = @_;
	return ($self->SUPER::records, $self->{errors});
}

sub summary
{
	my ($self) = @_;

	return
	  sprintf
	  'data that was replaced: %d times by pg_rewind, %d by a base backup',
	  $self->_count_in_logs(qr/Rewinding its data took/),
	  $self->_count_in_logs(qr/Replacing its data by a base backup took/);
}

#
# Clients
#

sub _start_client
{
	my ($self, $number, $way, @options) = @_;
	my $connection =
		$self->_connection($number)
	  . ' tcp_user_timeout=5000'
	  . ' keepalives_idle=2 keepalives_interval=1 keepalives_count=3';

	return IPC::Run::start(
		[
			$self->_client_program, @options,
			$connection,            $number,
			$way,                   $self->{history}
		],
		'2>>',
		$self->{errors});
}

sub _end_clients
{
	my (@clients) = @_;

	$_->kill_kill(grace => $PostgreSQL::Test::Utils::timeout_default)
	  foreach @clients;
	return;
}

# Until each lasting client has been served by the primary.  Any later error is a new one.
sub _wait_for_clients
{
	my ($self)  = @_;
	my $offset  = -s $self->{history} || 0;
	my %waiting = map { $_ => 1 } 0 .. $#{ $self->{scale}{ways} };

	$self->{database}->wait_for(
		sub {
			delete @waiting{ PgLeader::Chronicle::_new_lines($self->{history},
					\$offset) =~
				  /^\S+ \S+ \w+-(\d+) \w+ \S+ \S+ ok $self->{primary} /mg };
			return !%waiting;
		},
		"node $self->{primary} to serve all clients");
	return;
}

#
# Rounds
#

# The judge of this run needs no groups, and their roles would be read from a hanging volume.
sub _record_groups
{
	return;
}

# Returns whether the round has gone without a finding.
sub _play
{
	my ($self, $step, @arguments) = @_;

	$self->{round} =
	  { number => ++$self->{rounds}, faults => ["@arguments"] };
	return $self->_try(sub { $self->$step(@arguments) });
}

# Replay is not waited for, because an administrator would not do that either.
sub _wait_until_whole
{
	my ($self) = @_;
	my $database = $self->{database};
	my $sql =
	  'SELECT FROM pg_leader_peers WHERE NOT is_self AND rank IS NULL';

	$database->wait_for(
		sub {
			return 0 if $self->_out_of_step || !defined $self->_find_primary;
			return !@{ $database->session($self->{primary})->query($sql)
				  // return 0 };
		},
		'standbys that can take over');
	return;
}

sub _draw_standby
{
	my ($self) = @_;
	my @standbys = $self->{database}->others($self->{primary});

	return $standbys[ $self->_draw * @standbys ];
}

sub _do_chore
{
	my ($self,    $name)      = @_;
	my ($chores,  $chronicle) = @$self{qw(chores chronicle)};
	my ($primary, $standby)   = ($self->{primary}, $self->_draw_standby);

	# In overtime, only what is still missing is worth its time.
	return unless grep { $_ eq $name } $self->_wanted('chores');

	$self->announce("... $name");
	$chronicle->record(
		$name eq 'switchover' ? "switchover $standby" : "chore $name");
	$chores->begin($name, $primary, $standby);
	my $error = $chores->finish;

	die "the chore has failed with $error\n" if $error;
	$self->{made}{$name}++;
	if ($name eq 'switchover')
	{
		$self->{primary} = $primary = $standby;
		$self->_wait_for_clients;
	}
	$chronicle->record('done');

	# Only the checkpoint has to last long, and the large table would prolong the other chores.
	$chores->make_ledger($self->{scale}{dirty})
	  if $name eq 'checkpoint' && !$self->{is_harsh};
	$self->_wait_until_whole;
	die "node $self->{primary} has replaced node $primary\n"
	  if $self->{primary} != $primary;
	return;
}

# Pairs of a volume and a form.
sub _hangs
{
	my ($self)  = @_;
	my $turn    = int(2 * $self->_draw);
	my @volumes = PgLeader::LimitedCluster::VOLUMES;

	# The number of volumes is odd, so a second pass has the other form for each.
	return map { [ $_, $forms[ $turn++ % 2 ] ] } @volumes,
	  $self->{is_harsh} ? @volumes : ();
}

sub _endpoint
{
	my ($id) = @_;
	return "10.9.0.1$id:8008";
}

# Returns what a node says of itself, or undef.  A session might wait for the hanging volume.
sub _status_of
{
	my ($id) = @_;
	local $PostgreSQL::Test::Utils::timeout_default = 1;
	my $response = PgLeader::Http::request(_endpoint($id), '/patroni');

	return $response->{success}
	  ? decode_json($response->{content})->{pg_leader}
	  : undef;
}

# Records what the primary says until it has given way.  It may restart before it is asked again.
sub _watch_primary
{
	my ($self, $primary) = @_;
	my ($chronicle, $since) =
	  ($self->{chronicle}, PgLeader::Chronicle::now());
	my @others = $self->{database}->others($primary);

	return PgLeader::Process::within(
		$PostgreSQL::Test::Utils::timeout_default,
		sub {
			return 1
			  if $chronicle->count_entries(qr/^(promoting|primary)$/, $since,
				@others);
			my $status       = _status_of($primary) // return 0;
			my $has_resigned = ($status->{leader_id} // -1) != $primary;

			$chronicle->record('resigned') if $has_resigned;
			$chronicle->record('waits')
			  if ($status->{note} // '') =~
			  /has yet to (receive|replay) .*If a job keeps writing, stop it/;
			return $has_resigned;
		});
}

# The lasting clients may wait for the hanging volume as long as it hangs.  So the time is
# taken by a new one, which gives up on a server that does not answer.
sub _hang
{
	my ($self, $volume, $form) = @_;
	my ($database, $chores, $chronicle) =
	  @$self{qw(database chores chronicle)};
	my $primary = $self->{primary};
	my $load    = $loads[ $self->_draw * @loads ];

	$self->announce("... $load");
	$chronicle->record("chore $load");
	my $written = $database->written_by($primary);
	$chores->begin($load, $primary, $self->_draw_standby);
	$database->wait_for(
		sub {
			$chores->has_ended
			  || $database->written_by($primary) >
			  $written + $self->{scale}{disk} / 2;
		},
		"the $load to be under way");

	$chronicle->record("hang $primary $volume $form");
	$database->hang($primary, $volume, $form);
	$self->announce("volume \"$volume\" of node $primary hangs ($form)");
	my $client = $self->_start_client($self->{next_client}++, 'plain');
	my $next =
	  $self->_watch_primary($primary)
	  ? $chronicle->wait_for_commit($PostgreSQL::Test::Utils::timeout_default,
		$primary)
	  : undef;

	# The rejoin is not the subject, so it need not take its time.
	$chronicle->record('release');
	$database->release;
	$database->limit_disks(0);
	_end_clients($client);
	$chores->abandon;
	die "no other node has committed\n" unless defined $next;
	$self->announce("node $next commits; the volume is released");
	$self->_wait_until_whole;
	$self->_wait_for_clients;
	$chronicle->record('done');
	$database->limit_disks($self->{scale}{disk});
	return;
}

1;
