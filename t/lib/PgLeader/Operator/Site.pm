
=head1 NAME

PgLeader::Operator::Site - the hosts of the careless operator, with their disks and servers

=head1 DESCRIPTION

These are hosts of L<PgLeader::Hosts>, all of which use the same paths and ports.  Each sees its own
disk, which is in memory, as F</run/host>:

  archive     the mount point of the WAL archive
  etc         the configuration, if it is apart from the data, as on Debian
  srv/data    the data directory, with the node directory beside it
  srv/moved   the data directory after a move

The volume is either F<srv> or F<srv/data>.  It is mounted and unmounted by an exchange with a
directory that the host cannot see, which otherwise holds what lies beneath the mount point.

=cut

package PgLeader::Operator::Site;

use strict;
use warnings;

use File::Basename  qw(dirname);
use List::Util      qw(any);
use PgLeader::Hosts ();
use PgLeader::Limits;
use PgLeader::Operator::Archive;
use PgLeader::Operator::Topics;
use PgLeader::Process;
use PgLeaderSession;
use POSIX qw(WNOHANG);
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Time::HiRes qw(clock_gettime CLOCK_MONOTONIC);

use constant { HOSTS => 5, HOME => '/run/host', TOP => '/run/site' };

my %settings = (
	unix_socket_directories => HOME . '/sockets',
	shared_buffers          => '2MB',
	max_connections         => 30,
	min_wal_size            => '32MB',
	autovacuum              => 'off',
	map { ("pg_leader.$_" => $PgLeader::Limits::election{$_}) }
	  keys %PgLeader::Limits::election);

my %firewalls = (
	'the TCP port' => ['tcp dport 5432'],
	'both ports'   => [ 'tcp dport 5432', 'udp dport 5433' ]);

my @configuration = qw(postgresql.conf pg_hba.conf pg_ident.conf);

my $test = $$;
my $site;

END
{
	local $? = $?;
	$site->switch_off($site->ids) if $site && $$ == $test;
}

=over

=item PgLeader::Operator::Site->new

Makes the hosts, and the unused database of their common image.

=cut

sub new
{
	my ($class) = @_;
	my $self    = bless {}, $class;

	# The pg_ctl that PgLeader::Hosts puts first is for nodes of PostgreSQL::Test.
	local $ENV{PATH} = $ENV{PATH};
	mkdir $_ or die "could not create \"$_\": $!" foreach HOME, TOP;
	$self->{hosts} = PgLeader::Hosts->new($self, unprivileged => 1);
	foreach my $id ($self->ids)
	{
		$self->{hosts}->name($id, '127.0.0.1 localhost');
		$self->{hosts}->mount($id, $self->disk($id), HOME);
	}
	system_or_bail(
		qw(initdb --no-sync --no-locale -k -E UTF8 -A trust --wal-segsize=1 -D),
		TOP . '/image');

	# Shared memory in files goes away with the disk of a server that was killed.
	append_to_file(
		TOP . '/image/postgresql.conf',
		join '',
		"listen_addresses = '*'\nport = 5432\nwal_keep_size = 16MB\n",
		"dynamic_shared_memory_type = mmap\n",
		map { "$_ = '$settings{$_}'\n" } sort keys %settings);
	append_to_file(TOP . '/image/pg_hba.conf',
		'host all,replication ' . getpwuid($>) . " 10.9.0.0/24 trust\n");
	return $site = $self;
}

=item $site->ids, $site->node($id)

The numbers of the hosts, and what L<PgLeader::Hosts> needs to know of each.

=item $site->disk($id), $site->hidden($id)

Where the test finds the disk of a host, and the directory that the host cannot see.

=item $site->processes(@ids)

The processes on these hosts.

=item $site->layout, $site->archive, $site->hosts

The layout and the L<PgLeader::Operator::Archive> of the episode, and the L<PgLeader::Hosts>.

=item $site->shell($id, $commands)

Runs shell commands in the directory that is the disk of a host, but not on that host.

=cut

sub ids
{
	return 0 .. HOSTS - 1;
}

sub node
{
	my ($self, $id) = @_;
	return $self->{nodes}[$id] //= PostgreSQL::Test::Cluster->new("host$id");
}

sub disk
{
	my ($self, $id) = @_;
	return TOP . "/$id/disk";
}

sub hidden
{
	my ($self, $id) = @_;
	return TOP . "/$id/hidden";
}

sub processes
{
	my ($self, @ids) = @_;
	return $self->{hosts}->processes(@ids);
}

sub layout
{
	my ($self) = @_;
	return $self->{layout};
}

sub archive
{
	my ($self) = @_;
	return $self->{archive};
}

sub hosts
{
	my ($self) = @_;
	return $self->{hosts};
}

sub shell
{
	my ($self, $id, $commands) = @_;

	system_or_bail('sh', '-ec', 'cd ' . $self->disk($id) . "; $commands");
	return;
}

=item $site->renew(volume => 'srv', is_apart => 1, is_packaged => 1)

Rebuilds all hosts in a new layout.  With C<is_apart>, the configuration is in F<etc>.  With
C<is_packaged>, each has the unused database, both on its volume and beneath it.

=item $site->rebuild($id, $is_bare)

Gives a host a new disk, with the unused database unless it is to be bare.

=item $site->put_disk_aside($id), $site->bring_back_disk($id)

Keeps the disk of a host that is off and about to be rebuilt; and boots the host with that disk, if there is one.

=cut

sub renew
{
	my ($self, %layout) = @_;

	$self->switch_off($self->ids);
	$self->set_firewall($_) foreach $self->ids;
	$self->{layout} = \%layout;
	$self->{archive} =
	  PgLeader::Operator::Archive->new(TOP . '/archive', HOME . '/archive');
	system_or_bail('rm', '-rf', map { TOP . "/former$_" } $self->ids);
	$self->rebuild($_, !$layout{is_packaged}) foreach $self->ids;
	return;
}

sub rebuild
{
	my ($self, $id, $is_bare) = @_;
	my $disk = $self->disk($id);

	$self->switch_off($id);
	delete $self->{$_}{$id} foreach qw(is_unmounted unreadable);
	system_or_bail('rm', '-rf', dirname($disk));
	mkdir $_, 0700
	  or die "could not create \"$_\": $!"
	  foreach dirname($disk), $disk,
	  map { "$disk/$_" } qw(etc srv srv/data sockets tmp);
	$self->archive->mount("$disk/archive");
	$self->_unpack_image($id) unless $is_bare;

	if ($self->{layout}{is_apart})
	{
		system_or_bail('cp', map({ TOP . "/image/$_" } @configuration),
			"$disk/etc");
		append_to_file("$disk/etc/postgresql.conf",
			"data_directory = '" . HOME . "/srv/data'\n");
	}
	PgLeader::Operator::Topics::gather('equip', $self, $id);
	return;
}

sub put_disk_aside
{
	my ($self, $id) = @_;

	$self->repair($id);
	$self->shell($id, "rm -rf ../../former$id; mv ../disk ../../former$id");
	return;
}

sub bring_back_disk
{
	my ($self, $id) = @_;

	return 0 unless -d TOP . "/former$id";
	$self->rebuild($id, 'bare');
	$self->shell($id, "cd ..; rm -rf disk; mv ../former$id disk");
	$self->start($id);
	return 1;
}

sub _unpack_image
{
	my ($self, $id) = @_;

	$self->shell($id, 'cp -aT ' . TOP . '/image srv/data');
	unlink map { $self->disk($id) . "/srv/data/$_" } @configuration
	  if $self->{layout}{is_apart};
	return;
}

=item $site->run($seconds, [ $id, @command ], ...)

Runs commands on their hosts at the same time, and kills those that take longer.  Returns a hash for
each, with C<host>, C<status>, C<output> and C<seconds>.  The status is a number, or C<signal> and a
number.

=item $site->run_beside($function, $seconds, [ $id, @command ], ...)

Does the same, and calls the function once a command says that it waits for a server to shut down.  The
commands stand still meanwhile, so that they find all of its work done, however busy the machine is.

=cut

sub _pgdata
{
	my ($self) = @_;
	return HOME . ($self->{layout}{is_apart} ? '/etc' : '/srv/data');
}

sub _spawn
{
	my ($self, $id, @command) = @_;
	my $run = { host => $id, file => TOP . "/$id/output" };

	unlink $run->{file};
	$run->{pid} = fork // die "could not fork: $!";
	return $run if $run->{pid};

	@ENV{qw(HOME TMPDIR PGHOST PGPORT PGDATA)} =
	  (HOME, HOME . '/tmp', HOME . '/sockets', 5432, $self->_pgdata);
	chdir '/';
	exec qw(unshare --uts --ipc sh -c),
	  qq{exec </dev/null >$run->{file} 2>&1; hostname db$id && exec "\$@"},
	  'sh', @{ $self->{launchers}[$id] }, @command
	  or POSIX::_exit(127);
}

sub run
{
	my ($self, @arguments) = @_;
	return $self->run_beside(undef, @arguments);
}

sub run_beside
{
	my ($self, $function, $seconds, @commands) = @_;
	my $began      = clock_gettime(CLOCK_MONOTONIC);
	my @runs       = map { $self->_spawn(@$_) } @commands;
	my $unfinished = sub {
		foreach my $run (grep { !defined $_->{status} } @runs)
		{
			next if waitpid($run->{pid}, WNOHANG) <= 0;
			$run->{status}  = $? & 127 ? 'signal ' . ($? & 127) : $? >> 8;
			$run->{seconds} = clock_gettime(CLOCK_MONOTONIC) - $began;
			$run->{output}  = slurp_file($run->{file});
		}
		return grep { !defined $_->{status} } @runs;
	};
	my $awaits_shutdown = sub {
		any
		{
			-e $_->{file}
			  && slurp_file($_->{file}) =~ /waiting for .* to shut down/
		} @runs;
	};

	PgLeader::Process::within($seconds,
		sub { !$unfinished->() || $function && $awaits_shutdown->() });
	if ($function && (my @pids = map { $_->{pid} } $unfinished->()))
	{
		kill 'STOP', @pids;
		$function->();
		kill 'CONT', @pids;
		PgLeader::Process::within($seconds, sub { !$unfinished->() });
	}
	kill 'KILL', map { $_->{pid} } $unfinished->();
	PgLeader::Process::poll(sub { !$unfinished->() })
	  or die 'a command has survived SIGKILL';
	print "# on host @{ $commands[$_] }: $runs[$_]{status}\n",
	  $runs[$_]{output}
	  foreach keys @runs;
	$self->_await_orphans($_->{host})
	  foreach grep { $_->{status} =~ /signal/ } @runs;
	return @runs;
}

# What the children of a killed command go on doing must not be blamed on the next command.
sub _await_orphans
{
	my ($self, $id) = @_;

	PgLeader::Process::within(
		20,
		sub {
			!grep {
				PgLeader::Process::title($_) !~ m{^postgres: |/postgres$}
			} $self->processes($id);
		}) or $self->switch_off($id);
	return;
}

=item $site->ask($id, $sql, $seconds)

Returns the rows of the answer, or undef if there is none within that time.

=item $site->start(@ids), $site->stop(@ids), $site->switch_off(@ids)

Starts the servers that are down, as a boot would, whether they can run or not; shuts them down; or
kills all processes of the hosts.

=cut

sub ask
{
	my ($self, $id, $sql, $seconds) = @_;

	$self->{sessions}[$id] //= PgLeaderSession->new(
		host => $self->disk($id) . '/sockets',
		port => 5432);
	$self->{sessions}[$id]{timeout} = $seconds // 5;
	return $self->{sessions}[$id]->query($sql);
}

# The boot knows where the data was moved, although the operator's PGDATA does not.
sub _pg_ctl
{
	my ($self, $id, @arguments) = @_;

	push @arguments, '-D', HOME . '/srv/moved' if $self->_is_misplaced($id);
	return [ $id, qw(pg_ctl -s -t 10 -l), HOME . '/server.log', @arguments ];
}

sub start
{
	my ($self, @ids) = @_;

	$self->run($PgLeader::Limits::answer_seconds,
		map { $self->_pg_ctl($_, 'start') }
		grep { !$self->processes($_) } @ids);
	return;
}

sub stop
{
	my ($self, @ids) = @_;

	$self->run($PgLeader::Limits::answer_seconds,
		map { $self->_pg_ctl($_, 'stop') }
		grep { $self->processes($_) } @ids);
	$self->switch_off(@ids);
	return;
}

sub switch_off
{
	my ($self, @ids) = @_;

	PgLeader::Process::poll(
		sub {
			my @pids = $self->processes(@ids);

			kill 'STOP', @pids;
			unlink map { PgLeader::Process::segments($_) } @pids;
			kill 'KILL', @pids;
			return !@pids;
		}) or die "processes of hosts @ids have survived SIGKILL";

	# The hosts share their process IDs, so a stale one might seem to be alive.
	unlink glob $self->disk($_) . '/{srv/*/postmaster.pid,sockets/.s.*}'
	  foreach @ids;
	return;
}

=item $site->unmount($id), $site->make_unreadable($id, $path), $site->repair($id)

On a host that is off, takes the volume away; takes all permissions from a path of its disk; or
undoes both.

=item $site->restore_permissions($id), $site->mount($id)

Each undoes one of these.  The second also brings back data that was moved without a trace, or that a
wrong volume covers, and stops any server first.

=item $site->is_unreadable($id), $site->is_missing($id)

Whether permissions were taken, and whether the volume is not in its place.

=item $site->has_wrong_volume($id)

Whether the mounted volume is not of the cluster that the node's state names, and covers data that is.

=cut

sub _exchange_volume
{
	my ($self, $id) = @_;
	my $volume = $self->{layout}{volume};

	$volume =~ s/data/moved/ if -d $self->disk($id) . '/srv/moved';
	$self->shell($id,
			"mkdir -p -m 700 ../hidden $volume; mv $volume ../spare;"
		  . " mv ../hidden $volume; mv ../spare ../hidden");
	return;
}

sub restore_permissions
{
	my ($self, $id) = @_;

	chmod -d $_ ? 0700 : 0600, $_
	  foreach @{ delete $self->{unreadable}{$id} // [] };
	return;
}

sub unmount
{
	my ($self, $id) = @_;
	my $has_image_beneath =
		 $self->{layout}{is_packaged}
	  && !-e $self->hidden($id)
	  && !-e $self->disk($id) . '/srv/moved';

	return if $self->{is_unmounted}{$id}++;
	$self->restore_permissions($id);
	$self->_exchange_volume($id);
	$self->_unpack_image($id) if $has_image_beneath;
	return;
}

sub make_unreadable
{
	my ($self, $id, $path) = @_;

	$path = $self->disk($id) . "/$path";
	push @{ $self->{unreadable}{$id} }, $path if chmod 0, $path;
	return;
}

sub repair
{
	my ($self, $id) = @_;

	$self->restore_permissions($id);
	return 0 unless delete $self->{is_unmounted}{$id};
	$self->_exchange_volume($id);
	return 1;
}

sub _is_misplaced
{
	my ($self, $id) = @_;
	my $srv = $self->disk($id) . '/srv';

	return -e "$srv/moved/postgresql.conf" && !-l "$srv/data";
}

sub mount
{
	my ($self, $id) = @_;

	$self->stop($id);
	$self->_exchange_volume($id) if $self->has_wrong_volume($id);
	$self->repair($id);
	$self->shell($id, 'rm -rf srv/data; mv srv/moved srv/data')
	  if $self->_is_misplaced($id);
	return;
}

sub is_unreadable
{
	my ($self, $id) = @_;
	return !!$self->{unreadable}{$id};
}

sub is_missing
{
	my ($self, $id) = @_;
	return !!($self->{is_unmounted}{$id} || $self->_is_misplaced($id));
}

sub has_wrong_volume
{
	my ($self, $id) = @_;
	my $srv = $self->disk($id) . '/srv';
	my ($of_state, $in_sight, $covered) =
	  map { -f && -r && slurp_file($_) =~ /^(\d+)/ ? $1 : '' }
	  "$srv/data.pg_leader/state/database", "$srv/data/pg_leader.owner",
	  $self->hidden($id) . '/pg_leader.owner';

	return
		!$self->is_missing($id)
	  && $of_state ne $in_sight
	  && $of_state ne ''
	  && $of_state eq $covered;
}

=item $site->set_firewall($id, $ports), $site->firewall($id)

Rejects C<the TCP port> or C<both ports> between a host and all others, or without that argument none; and
returns what is rejected.  A firewall outlasts the disk of its host.
L<PgLeader::Operator::Topic::Firewalls> draws the steps that call this.

=cut

sub set_firewall
{
	my ($self, $id, $ports) = @_;

	$self->hosts->reject($id, $ports ? @{ $firewalls{$ports} } : ())
	  if $ports || $self->firewall($id);
	$self->{firewalls}{$id} = $ports;
	return;
}

sub firewall
{
	my ($self, $id) = @_;
	return $self->{firewalls}{$id} // '';
}

=item $site->move_away($id, $what)

Removes the C<data>, the C<node directory> or pg_leader's C<settings> from a host.

=cut

sub move_away
{
	my ($self, $id, $what) = @_;
	my %commands = (
		'data' => 'find srv/data/ srv/moved/ -mindepth 1 -delete 2>&- || :',
		'node directory' => 'rm -rf srv/*.pg_leader',
		'settings'       =>
		  'for file in etc/postgresql.conf srv/*/postgresql.conf; do'
		  . ' [ ! -f $file ] || sed -i /pg_leader.conf/d $file; done;'
		  . ' rm -f etc/pg_leader.conf srv/*/pg_leader.conf');

	return $self->shell($id, $commands{$what});
}

=item $site->move($id, $leaves_link)

Moves the data directory of a host that is off, unless it is missing, or was moved before.

=item $site->copy($from, $to, $is_whole)

Puts a copy of the volume, or of the whole disk, of a host that is off on a rebuilt host.

=item $site->make_standby($from, $to, @settings)

Rebuilds a host as a plain standby of another, and starts it.  Returns false if there is no base
backup to be had.  The standby has the same archive as its source.

=item $site->restore($id, $backup, signal => 'standby', is_in_place => 1, has_configuration => 1)

Replaces the data of a host by a base backup with that signal file.  Unless this is done in place, the host
is rebuilt first, and may get the F<etc> of the backup.

=item $site->outsider_settings

The lines with which the manual keeps a copy from being a node, and from archiving.

=cut

sub move
{
	my ($self, $id, $leaves_link) = @_;
	my $disk = $self->disk($id);

	return
		 if $self->{is_unmounted}{$id}
	  || -e "$disk/srv/moved"
	  || !-e "$disk/srv/data/PG_VERSION";
	$self->restore_permissions($id);
	$self->shell($id, 'mv srv/data srv/moved');
	if ($leaves_link)
	{
		$self->shell($id, 'ln -s moved srv/data');
	}
	elsif ($self->{layout}{is_apart})
	{
		$self->shell($id,
			'sed -i /^data_directory/s,srv/data,srv/moved, etc/postgresql.conf'
		);
	}
	return;
}

sub copy
{
	my ($self, $from, $to, $is_whole) = @_;
	my $source = $self->disk($from);

	$self->rebuild($to, 'bare');
	$self->shell($to, "cp -a $source/$_/. $_")
	  foreach grep { -d "$source/$_" }
	  $is_whole ? qw(etc srv) : $self->{layout}{volume};

	# The copy has the same permissions.
	push @{ $self->{unreadable}{$to} }, $_
	  foreach grep { -e }
	  map          { $self->disk($to) . substr $_, length $source }
	  @{ $self->{unreadable}{$from} // [] };
	return;
}

sub make_standby
{
	my ($self, $from, $to, @settings) = @_;
	my $data = $self->disk($to) . '/srv/data';

	$self->rebuild($to, 'bare');
	my ($backup) = $self->run(
		$PostgreSQL::Test::Utils::timeout_default,
		[
			$to, qw(pg_basebackup -w -N -c fast --no-manifest -h),
			"10.9.0.1$from", '-D', HOME . '/srv/data'
		]);
	return 0 if $backup->{status} ne '0';

	unlink map { "$data/$_.conf" } qw(pg_leader postgresql.auto);
	$self->shell($to, 'cp ' . TOP . '/image/postgresql.conf srv/data')
	  unless $self->{layout}{is_apart};
	append_to_file("$data/standby.signal", '');
	$self->configure($to, $self->archive->lines)
	  if @{
		$self->ask($from,
			q{SELECT 1 WHERE current_setting('archive_mode') = 'on'}) // []
	  };
	$self->configure(
		$to,
		"primary_conninfo = 'host=10.9.0.1$from'",
		'max_worker_processes = 20', @settings);
	$self->start($to);
	return 1;
}

sub restore
{
	my ($self, $id, $backup, %options) = @_;

	$self->switch_off($id);
	$self->repair($id);
	$self->rebuild($id, 'bare')
	  if !$options{is_in_place} || -e $self->disk($id) . '/srv/moved';
	$self->shell($id, "cp -a $backup/etc/. etc")
	  if $options{has_configuration};
	$self->shell($id,
		"rm -rf srv/data; cp -a $backup/data srv; chmod 700 srv/data; touch srv/data/$options{signal}.signal"
	);
	return;
}

sub outsider_settings
{
	return "shared_preload_libraries = ''", 'archive_mode = off',
	  'max_worker_processes = 20';
}

=item $site->configure($id, @lines), $site->unconfigure($id, $prefix)

Appends to F<postgresql.auto.conf>, or removes the settings whose names begin like that.

=item $site->data_file($id, $name)

Returns the text of a file in the data directory of a host, which is empty if there is none.

=item $site->private_file($name, $contents), $site->join_file($id)

Writes a file that all hosts can read, and returns its path; and returns the text of a host's join file, or undef.

=item $site->options($id, $command)

The options that a command such as C<setup> needs on a host.

=item $site->missing_settings($id)

Among them, those that give the settings of the image to a host that has no configuration.  Other hosts get
none, because the commands take long to try them.

=item $site->keep_logs($name)

Copies the servers' logs to those of the test.

=back

=cut

sub configure
{
	my ($self, $id, @lines) = @_;
	my ($data) = grep { -e "$_/PG_VERSION" }
	  map { $self->disk($id) . "/srv/$_" } qw(data moved);

	append_to_file(
		($data // $self->disk($id) . '/srv/data') . '/postgresql.auto.conf',
		join '', map { "$_\n" } @lines);
	return;
}

sub unconfigure
{
	my ($self, $id, $prefix) = @_;

	return $self->shell($id, "sed -i /^$prefix/d srv/*/postgresql.auto.conf");
}

sub data_file
{
	my ($self, $id, $name) = @_;
	my ($path) =
	  grep { -f } map { $self->disk($id) . "/srv/$_/$name" } qw(moved data);

	return '' unless $path;
	open my $file, '<', $path or return '';
	local $/;
	return readline($file) // '';
}

sub private_file
{
	my ($self, $name, $contents) = @_;
	my $path = TOP . "/$name";

	unlink $path;
	append_to_file($path, $contents);
	chmod 0600, $path;
	return $path;
}

sub join_file
{
	my ($self, $id) = @_;
	my ($path) = grep { -f }
	  glob $self->disk($id) . '/srv/{data,moved}.pg_leader/cluster.join';

	return $path && slurp_file($path);
}

sub options
{
	my ($self, $id, $command) = @_;

	return (
		$command eq 'setup' ? $self->missing_settings($id) : (),
		PgLeader::Operator::Topics::gather('options', $self, $id, $command));
}

sub missing_settings
{
	my ($self, $id) = @_;

	return
	  if grep { -e $self->disk($id) . "/$_/postgresql.conf" }
	  qw(etc srv/data);
	return map { "--set=$_=$settings{$_}" } sort keys %settings;
}

sub keep_logs
{
	my ($self, $name) = @_;

	foreach my $id ($self->ids)
	{
		append_to_file(
			"$PostgreSQL::Test::Utils::log_path/${name}_host$id.log",
			slurp_file($_))
		  foreach grep { -f } glob $self->disk($id) . '/{srv/*/,}server.log';

		# A node that hangs logs nothing.
		foreach my $view (
			qw(pg_leader_status pg_leader_nodes pg_leader_peers pg_stat_replication)
		  )
		{
			print "# host $id, $view: $_->[0]\n"
			  foreach @{ $self->ask($id, "SELECT to_json(v) FROM $view v")
				  // [] };
		}
	}
	return;
}

1;
