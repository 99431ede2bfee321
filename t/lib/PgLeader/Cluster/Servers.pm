
=head1 NAME

PgLeader::Cluster::Servers - makes, configures and clones the servers of a cluster

=head1 DESCRIPTION

Until start_database(), each node has a data directory that a test may configure.  What
it has appended to F<postgresql.conf> by then is given to pg_leaderctl with C<--set>.
Later additions to that file override F<pg_leader.conf>.

=cut

package PgLeader::Cluster::Servers;

use strict;
use warnings;

use Exporter 'import';
use Cwd   qw(abs_path);
use Fcntl qw(LOCK_EX);
use IO::Socket::INET;
use PgLeader::Ctl ();
use PgLeader::Files;
use PgLeader::Limits;
use PgLeader::Process;
use PgLeader::StateFile;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;

our @EXPORT = qw(start_database set_up try_set_up empty_data join_file
  setup_options make_server make_node initdb end_bootstrap configure separate_databases
  write_secret prepend_hba free_udp_port clone reclone replace_data);

# Tests count heartbeats to let time pass.  Timeouts keep their defaults.
my %default_settings = (heartbeat_interval => '50ms');

my %steady_settings =
  (heartbeat_interval => '100ms', %PgLeader::Limits::election);

# The tests' own servers do without, as no power cut is to be feared; those of a
# replicated database refuse to.
my $database_conf = <<'END';
fsync = on
full_page_writes = on
wal_log_hints = on
listen_addresses = '127.0.0.1'
max_connections = 100
END

=over

=item $cluster->start_database

Sets all nodes up and starts them, makes the table C<written>, and returns the primary
when every node has its role, every standby has the table, and every voter could take over.
A second node remains a replica as long as there is no third.

=cut

sub start_database
{
	my ($cluster) = @_;
	my ($first, @others) = $cluster->ids;

	if ($cluster->{fixed_list})
	{
		$cluster->start_all;
		$cluster->ask_primary('CREATE EXTENSION pg_leader');
	}
	else
	{
		_create($cluster, $first);
		$cluster->set_up($_) foreach @others;
		$cluster->wait_for_roles if @others > 1;
	}
	$cluster->ask_primary('CREATE TABLE written (id bigint)');
	$cluster->wait_for_standbys($cluster->wait_for_primary);

	# The primary hears of a new voter's role and data only with its next message.
	my $voters = join ', ',
	  $cluster->{fixed_list} || @others > 1 ? $cluster->voters : ();
	my $unranked =
		"SELECT FROM pg_leader_peers WHERE node_id = ANY ('{$voters}')"
	  . ' AND NOT is_self AND priority > 0 AND rank IS NULL';
	$cluster->wait_for(sub { !@{ $cluster->ask_primary($unranked) } },
		'every voter to have a rank');
	return $cluster->wait_for_primary;
}

=item $cluster->set_up($id)

Runs C<pg_leaderctl setup> for a server that has never run, which clones the primary and
starts it.  Where the cluster has no join file, this is done by hand.

=cut

sub set_up
{
	my ($cluster, $id) = @_;

	if ($cluster->{uses_setup})
	{
		my $file = $cluster->join_file($cluster->wait_for_primary);
		my $role = '--role=' . $cluster->wanted_role($id);

		$cluster->empty_data($id);
		_run_setup(
			$cluster, $id,
			[ "--secret-file=$file", $role ],
			[ 'join', $file, $role ]);
	}
	elsif (!$cluster->{failover} || $cluster->is_witness($id))
	{
		$cluster->start($id);
		$cluster->ask($id, 'CREATE EXTENSION IF NOT EXISTS pg_leader');
	}
	else
	{
		_clone_primary($cluster, $id);
		append_to_file($cluster->node($id)->data_dir . '/pg_leader.join', '');
		$cluster->start($id);
	}
	return;
}

# The first node keeps its data, which saves an initdb.
sub _create
{
	my ($cluster, $id) = @_;
	my ($host) = split /:/, $cluster->address($id);

	$cluster->{given}[$id] = [ _appended_settings($cluster, $id) ];
	$cluster->empty_data($id) if $cluster->{initdb};
	_run_setup($cluster, $id, ["--nodes=$host"], ['init']);
	return;
}

# A benchmark may run an earlier release, which takes the options for wrong usage, and has another command.
sub _run_setup
{
	my ($cluster, $id, $options, $former_command) = @_;
	my ($status, undef, $errors) =
	  $cluster->try_set_up($id, 'setup', @$options);

	if ($status == 3)
	{
		($status, undef, my $more) =
		  $cluster->try_set_up($id, @$former_command);
		$errors .= $more;
	}
	return if $status == 0;
	$cluster->dump_all($errors);
	die "pg_leaderctl setup failed for node $id\n";
}

=item $cluster->try_set_up($id, @arguments)

Runs pg_leaderctl with these arguments, and with the node's address and
first settings, on whatever its data directory holds.  Returns exit status, output and error
messages.

=item $cluster->setup_options($id)

The options that try_set_up() adds, for a caller that runs the command itself.

=item $cluster->empty_data($id)

Empties the data directory of a node that has never run, so that it can join.

=item $cluster->join_file($id)

The path of that node's copy.

=cut

sub try_set_up
{
	my ($cluster, $id, @arguments) = @_;

	local %ENV = (%ENV, %{ $cluster->{environment} // {} });
	local @PgLeader::Ctl::launcher = $cluster->launcher($id);
	my @result = PgLeader::Ctl::ctl(@arguments, $cluster->setup_options($id));

	$cluster->note_whether_running($id);
	return @result;
}

sub empty_data
{
	my ($cluster, $id) = @_;

	$cluster->{given}[$id] = [ _appended_settings($cluster, $id) ];

	# The directory may be a mount point.
	system_or_bail('find', $cluster->node($id)->data_dir . '/',
		'-mindepth', 1, '-delete');
	return;
}

sub join_file
{
	my ($cluster, $id) = @_;
	return $cluster->node_directory($id) . '/cluster.join';
}

# One log for all starts.
sub _link_log
{
	my ($cluster, $id) = @_;
	my $log = $cluster->node($id)->logfile;

	mkdir $cluster->node_directory($id), 0700;
	append_to_file($log, '');
	symlink abs_path($log), $cluster->node_directory($id) . '/server.log'
	  or die "could not link the log of node $id: $!";
	return;
}

sub setup_options
{
	my ($cluster, $id) = @_;
	my ($host, $udp_port) = split /:/, $cluster->address($id);

	_link_log($cluster, $id)
	  unless -l $cluster->node_directory($id) . '/server.log';
	return (
		'-D',
		$cluster->node($id)->data_dir,
		'--node-directory=' . $cluster->node_directory($id),
		"--address=$host",
		"--udp-port=$udp_port",
		map { "--set=$_" } @{ $cluster->{given}[$id] });
}

# As NAME=VALUE.
sub _appended_settings
{
	my ($cluster, $id) = @_;
	my $text = slurp_file(
		$cluster->node($id)->data_dir . '/postgresql.conf',
		-s _template($cluster) . '/postgresql.conf');

	return map {
		my ($name, $quoted, $bare) =
		  /^\s*([\w.]+)\s*=\s*(?:'(.*)'|(\S+))\s*(?:#.*)?$/
		  or die "this line cannot be given to pg_leaderctl: $_";
		"$name=" . ($bare // $quoted =~ s/['\\](.)/$1/gr)
	} grep { /^\s*[^\s#]/ } split /\n/, $text;
}

=item $cluster->make_server($id, role => 'voter', settings => {})

Makes a server without state for that ID, in place of one that is down, if there is
one.  The cluster is not told.

=cut

sub make_server
{
	my ($cluster, $id, %params) = @_;

	die "node $id runs" if $cluster->{running}{$id};
	$cluster->{udp_ports}[$id] //= free_udp_port();
	$cluster->{node_settings}{$id} = {
		%{ $cluster->{node_settings}{$id} // {} },
		%{ $params{settings} // {} }
	};
	$cluster->{count}      = $id + 1 if $id >= $cluster->{count};
	$cluster->{roles}[$id] = $params{role};
	$cluster->{added}{$id} = 1;
	delete $cluster->{removed}{$id};

	if (defined(my $node = $cluster->node($id)))
	{
		system_or_bail('rm', '-rf', $node->data_dir,
			$cluster->node_directory($id));
	}
	$cluster->make_node($id);
	return;
}

# Its data directory and configuration.
sub make_node
{
	my ($cluster, $id) = @_;

	my $install_path = $cluster->{install_paths}[$id];
	my $node = $cluster->{nodes}[$id] // PostgreSQL::Test::Cluster->new(
		"$cluster->{prefix}$cluster->{number}_node$id",
		defined $install_path ? (install_path => $install_path) : ());
	my $template = _template($cluster);

	mkdir $node->backup_dir;
	mkdir $node->archive_dir;
	system_or_bail('cp', '-a', $template, $node->data_dir);
	$node->append_conf('postgresql.conf',
		sprintf "port = %d\nunix_socket_directories = '%s'",
		$node->port, $node->host);

	$cluster->adopt($id, $node);
	$cluster->configure($id);
	return;
}

# The data directory that nodes are copied from.  The first test that needs it runs
# initdb, for all tests of the run.
sub _template
{
	my ($cluster) = @_;
	my $name = "template_$cluster->{streaming}_$cluster->{wal_segment_mb}";
	my $path = "$PostgreSQL::Test::Utils::tmp_check/$name";

	open my $lock, '>>', "$path.lock"
	  or die "could not open \"$path.lock\": $!";
	flock $lock, LOCK_EX or die "could not lock \"$path.lock\": $!";
	if (!-d $path)
	{
		my $node = PostgreSQL::Test::Cluster->new($name);

		$cluster->initdb($node, allows_streaming => $cluster->{streaming});
		rename $node->data_dir, $path or die "could not create \"$path\": $!";
	}
	close $lock;
	return $path;
}

=item $cluster->initdb($node, %params)

Initializes a PostgreSQL::Test::Cluster with this cluster's size of WAL segments.

=cut

sub initdb
{
	my ($cluster, $node, %params) = @_;

	$node->init(%params,
		extra => ["--wal-segsize=$cluster->{wal_segment_mb}"]);

	# PostgreSQL::Test shortens it, which would hide a standby that waits it out.
	_remove_setting($node, 'wal_retrieve_retry_interval');
	return;
}

# By a rename, as the server may read the file at any time.
sub _remove_setting
{
	my ($node, $name) = @_;
	my $path = $node->data_dir . '/postgresql.conf';

	append_to_file("$path.new",
		slurp_file($path) =~ s/^\Q$name\E = .*\n//mgr);
	rename "$path.new", $path or die "could not replace \"$path\": $!";
	return;
}

# As the manual says, initial_state is removed once there is a leader.
sub end_bootstrap
{
	my ($cluster) = @_;

	return unless delete $cluster->{is_new};
	_remove_setting($_, 'pg_leader.initial_state')
	  foreach @{ $cluster->{nodes} };
	return;
}

=item $cluster->configure($id)

Appends the configuration of node $id to its postgresql.conf.  For data
directories that a test has made itself, and put into place by adopt().

=cut

sub configure
{
	my ($cluster, $id) = @_;
	my %settings = _settings($cluster, $id);

	my @lines = (
		defined $settings{node_id}
		? "shared_preload_libraries = 'pg_leader'"
		: (),
		'restart_after_crash = on',
		'log_statement = none',
		$cluster->{failover} ? $database_conf          : (),
		$cluster->{initdb}   ? 'shared_buffers = 16MB' : (),
		map { "pg_leader.$_ = '$settings{$_}'" } sort keys %settings);
	$cluster->{nodes}[$id]
	  ->append_conf('postgresql.conf', join "\n", @lines, $cluster->{conf});
	return;
}

sub _settings
{
	my ($cluster, $id) = @_;

	return (
		%default_settings,
		$cluster->{steady}     ? %steady_settings : (),
		$cluster->{uses_setup} ? ()               : _identity($cluster, $id),
		%{ $cluster->{settings} },
		%{ $cluster->{node_settings}{$id} // {} });
}

# The settings that make a server this node of this cluster.
sub _identity
{
	my ($cluster, $id) = @_;
	my %settings = (node_id => $id);

	$settings{ $cluster->is_witness($id) ? 'witness' : 'failover' } = 'on'
	  if $cluster->{failover};
	if ($cluster->{fixed_list} && !$cluster->{added}{$id})
	{
		$settings{cluster}       = $cluster->membership;
		$settings{initial_state} = 'new' if $cluster->{is_new};
	}
	else
	{
		$settings{port}             = $cluster->udp_port($id);
		$settings{listen_addresses} = $cluster->{host} =~ tr/[]//dr;
	}
	if ($cluster->{secret})
	{
		$settings{secret_file} = $cluster->{node_settings}{$id}{secret_file}
		  // $cluster->{settings}{secret_file}
		  // $cluster->node($id)->basedir . '/secret';
		$cluster->write_secret($settings{secret_file},
			$PgLeader::Cluster::secret);
	}
	return %settings;
}

=item $cluster->separate_databases

Gives each node a system identifier of its own, as initdb does: by default all
are copies of one data directory, that is, servers of one database.  Only before
the test starts them.

=cut

sub separate_databases
{
	my ($cluster) = @_;

	foreach my $id (grep { $_ > 0 } $cluster->ids)
	{
		my $data    = $cluster->node($id)->data_dir;
		my $control = slurp_file("$data/global/pg_control");
		my $old     = unpack 'Q', $control;
		my $new     = pack 'Q', $old + $id;

		# The CRC-32C follows what it is of.
		my ($length) = grep {
			PgLeader::StateFile::crc32c(substr $control, 0, $_) ==
			  unpack "x$_ L", $control
		  } 8 .. 512
		  or die 'pg_control has no checksum';
		substr $control, 0, 8, $new;
		substr $control, $length, 4, pack 'L',
		  PgLeader::StateFile::crc32c(substr $control, 0, $length);
		overwrite("$data/global/pg_control", 0, $control);

		# The header of each segment's first page
		overwrite($_, 24, $new) foreach glob "$data/pg_wal/" . '?' x 24;
	}
	return;
}

=item $cluster->write_secret($path, $secret)

Writes a file that only its owner can read.

=cut

sub write_secret
{
	my ($cluster, $path, $text) = @_;

	open my $file, '>', $path or die "could not write \"$path\": $!";
	chmod 0600, $file or die "could not protect \"$path\": $!";
	print $file "$text\n";
	close $file or die "could not write \"$path\": $!";
	return;
}

=item $cluster->prepend_hba($id, @lines)

Puts these lines at the beginning of a running node's F<pg_hba.conf>, and reloads the node.
A witness that C<setup> has made demands passwords over TCP until a test changes that.

=cut

sub prepend_hba
{
	my ($cluster, $id, @lines) = @_;
	my $path = $cluster->node($id)->data_dir . '/pg_hba.conf';

	append_to_file("$path.new", join "\n", @lines, slurp_file($path));
	rename "$path.new", $path or die "could not replace \"$path\": $!";
	$cluster->reload($id);
	return;
}

# A port that is free for TCP (PostgreSQL reserves that for this test) and UDP.
sub free_udp_port
{
	while (1)
	{
		my $port = PostgreSQL::Test::Cluster::get_free_port();
		return $port
		  if defined IO::Socket::INET->new(
			Proto     => 'udp',
			LocalAddr => '127.0.0.1',
			LocalPort => $port);
	}
}

=item $cluster->clone($id, $source)

Replaces the data of a node that is down by a base backup of another.  Returns false if
that failed.

=item $cluster->reclone($id)

The same from the primary, and starts the node, as an operator does after the loss of a
disk.  After a crash use rejoin().

=cut

sub clone
{
	my ($cluster, $id, $source) = @_;
	my $backup = $cluster->node($id)->basedir . '/reclone';

	system_or_bail('rm', '-rf', $backup);
	system_log(PgLeader::Process::limited('pg_basebackup'),
		'--checkpoint=fast',
		"--pgdata=$backup", '--dbname=' . $cluster->node($source)->connstr)
	  == 0
	  or return 0;
	$cluster->replace_data($id, $backup);
	return 1;
}

sub reclone
{
	my ($cluster, $id) = @_;

	_clone_primary($cluster, $id);
	$cluster->start($id);
	return;
}

sub _clone_primary
{
	my ($cluster, $id) = @_;

	$cluster->wait_for(
		sub { $cluster->clone($id, $cluster->wait_for_primary) },
		'a base backup of the primary');
	return;
}

=item $cluster->replace_data($id, $directory)

Moves that directory into the place of the data of a node that is down.  The node keeps
its configuration and its state.

=cut

sub replace_data
{
	my ($cluster, $id, $backup) = @_;
	my $data = $cluster->node($id)->data_dir;

	foreach my $own (
		qw(postgresql.conf postgresql.auto.conf pg_leader.conf pg_leader))
	{
		system_or_bail('rm', '-rf',        "$backup/$own");
		system_or_bail('mv', "$data/$own", "$backup/$own") if -e "$data/$own";
	}
	system_or_bail('rm', '-rf',   $data);
	system_or_bail('mv', $backup, $data);
	return;
}

=back

=cut

1;
