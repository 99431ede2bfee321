
=head1 NAME

PgLeader::Hosts - several hosts with a network between them, for tests

=head1 SYNOPSIS

  use PgLeader::Hosts;

  my $cluster = PgLeader::Cluster->new(
	conf => "listen_addresses = '*'");
  my $hosts = PgLeader::Hosts->new($cluster);
  $hosts->name(0, '127.0.1.1 db0', '10.9.0.11 db1', '10.9.0.12 db2');
  $cluster->start_database;

=head1 DESCRIPTION

Each node of a cluster gets a network namespace with an interface C<eth0>, and an
F</etc/hosts> of its own.  Node I<n> has the address C<10.9.0.1n>.

It takes no root.  "use" re-executes the test in a user namespace of its own, in
which an ordinary user may do all this, and whatever it makes goes away with that;
where nobody may have one, the test is skipped.  With C<use PgLeader::Hosts 'if possible'>
it goes on without, and is_possible() tells.

=cut

package PgLeader::Hosts;

use strict;
use warnings;

use IPC::Run;
use PostgreSQL::Test::Utils;
use Test::More;

# UDP; nobody else is in these networks.
our $port = 7400;

# While the test is compiled: later, PostgreSQL::Test has redirected its output.
sub import
{
	my ($class, $is_optional) = @_;
	my @unshare =
	  qw(unshare --user --map-current-user --keep-caps --net --mount);

	# The disks of PgLeader::Power are mounted from outside.
	push @unshare, '--propagation=slave' if $ENV{PG_LEADER_DISKS};

	if (!$ENV{PG_LEADER_HOSTS})
	{
		my $problem =
		  `@unshare ip link add eth0 type veth peer name eth1 2>&1`;
		return if $? != 0 && $is_optional && !$ENV{NO_SKIP};
		plan skip_all => "no namespaces for an ordinary user: $problem"
		  if $? != 0;
		$ENV{PG_LEADER_HOSTS} = 1;
		exec @unshare, $^X, map({ "-I$_" } @INC), $0
		  or die "could not run $unshare[0]: $!";
	}

	# Where "ip netns" keeps names.
	my $commands =
		'mount -t tmpfs none /run && mkdir /run/netns && ip link set lo up'
	  . ' && ip link add bridge0 type bridge && ip link set bridge0 up';
	system($commands) == 0 or die "could not set up a network";
	return;
}

sub _run
{
	my ($command) = @_;
	system_or_bail('sh', '-c', $command);
	return;
}

=over

=item PgLeader::Hosts::is_possible()

Whether there can be hosts.

=cut

sub is_possible
{
	return defined $ENV{PG_LEADER_HOSTS};
}

=item PgLeader::Hosts::list($count)

The value of pg_leader.cluster that gives nodes the names db0, db1, ...

=cut

sub list
{
	my ($count) = @_;
	return join ', ', map { "db$_:$port" } 0 .. $count - 1;
}

=item PgLeader::Hosts->new($cluster, unprivileged => 0)

Makes a host for each node.  From then on nodes are started there, and a stored
membership knows them as db0, db1, ...

With C<unprivileged>, servers lose the capabilities of the test's namespace, with which no
file would be unreadable for them.

=cut

sub new
{
	my ($class, $cluster, %params) = @_;
	my @setpriv =
	  $params{unprivileged}
	  ? qw(setpriv --inh-caps=-all --ambient-caps=-all)
	  : ();

	my $self = bless {
		ids    => [ $cluster->ids ],
		folder => PostgreSQL::Test::Utils::tempdir()
	}, $class;
	foreach my $id ($cluster->ids)
	{
		_run(   "ip netns add host$id"
			  . " && ip link add link$id type veth peer name eth0 netns host$id"
			  . " && ip link set link$id master bridge0 up");
		$self->_bring_up($id);
		$self->mount($id, "$self->{folder}/host$id", '/etc/hosts');

		# Beside the data, which may be replaced.
		append_to_file($cluster->node($id)->basedir . '/host', "host$id\n");

		# For pg_leaderctl setup.
		$cluster->{addresses}[$id] = "db$id:$port";
		$cluster->{launchers}[$id] = [
			qw(ip netns exec),
			"host$id", 'bash', '-c', 'set -e; . "$0.mounts"; exec "$@"',
			"$self->{folder}/host$id", @setpriv
		];
	}

	# Nodes are started by the first pg_ctl in PATH.
	chomp(my $pg_ctl = `sh -c 'command -v pg_ctl'`);
	append_to_file("$self->{folder}/pg_ctl", <<"END");
#!/bin/bash
for ((i = 1; i < \$#; i++)); do
	case \${!i} in
		-D | --pgdata) i=\$((i + 1)); host=\$(cat "\${!i}/../host") ;;
	esac
done
exec ip netns exec "\$host" bash -c 'set -e; . "\$0.mounts"; exec "\$@"' \\
	"$self->{folder}/\$host" @setpriv '$pg_ctl' "\$@"
END
	chmod 0755, "$self->{folder}/pg_ctl";
	$ENV{PATH} = "$self->{folder}:$ENV{PATH}";
	return $self;
}

sub _bring_up
{
	my ($self, $id) = @_;

	$self->ip($id, 'link set lo up');
	$self->ip($id, 'link set eth0 up');
	$self->ip($id, "address add 10.9.0.1$id/24 dev eth0");
	return;
}

=item $hosts->unplug($id), $hosts->plug_in_again($id)

The host falls silent; and returns without its connections, as after a reboot.

=item $hosts->processes(@ids)

The processes that run on these hosts.

=cut

sub unplug
{
	my ($self, $id) = @_;

	$self->ip($id, 'link set eth0 down');
	return;
}

sub plug_in_again
{
	my ($self, $id) = @_;

	$self->ip($id, "link set eth0 netns $$");
	_run(   "ip netns delete host$id && ip netns add host$id"
		  . " && ip link set eth0 netns host$id");
	$self->_bring_up($id);
	return;
}

sub processes
{
	my ($self, @ids) = @_;
	my %is_wanted =
	  map { ('net:[' . (stat "/run/netns/host$_")[1] . ']' => 1) } @ids;

	return grep { $is_wanted{ readlink("/proc/$_/ns/net") // '' } }
	  map { m{(\d+)} } glob '/proc/[0-9]*';
}

=item $hosts->mount($id, $source, $target)

From its next start on, node $id finds that file or directory at the target.

=cut

sub mount
{
	my ($self, $id, $source, $target) = @_;

	append_to_file(
		"$self->{folder}/host$id.mounts",
		"mount --bind '$source' '$target'\n");
	return;
}

=item $hosts->ip($id, $command)

Runs C<ip> on the host of node $id.

=cut

sub ip
{
	my ($self, $id, $command) = @_;
	_run("ip -n host$id $command");
	return;
}

=item $hosts->drop($id, $protocol)

Loses whatever of that protocol, C<udp> or C<tcp>, node $id gets from other hosts,
or sends; without one, nothing any more.  The protocol may be followed by further
conditions of C<nft>.

=cut

sub drop
{
	my ($self, $id, $protocol) = @_;
	my $nft = "ip netns exec host$id nft";

	_run("$nft flush ruleset");
	return unless defined $protocol;
	_run("$nft add table inet lossy");
	foreach my $way (qw(input output))
	{
		_run(
			"$nft add chain inet lossy $way '{ type filter hook $way priority 0; }'"
		);
		_run(   "$nft add rule inet lossy $way "
			  . ($way eq 'input' ? 'iifname' : 'oifname')
			  . " eth0 meta l4proto $protocol drop");
	}
	return;
}

=item $hosts->reject($id, @ports)

Refuses whatever node $id sends to these ports of other hosts, or gets from them at its own, as if nobody
listened there.  A port is written like C<tcp dport 5432>.  Without any, nothing is refused any more.

=cut

sub reject
{
	my ($self, $id, @ports) = @_;
	my @commands = map { "$_ table inet wall" } qw(add delete add);

	foreach my $way ([qw(input iifname)], [qw(output oifname)])
	{
		my ($hook, $interface) = @$way;

		push @commands,
		  "add chain inet wall $hook { type filter hook $hook priority 0; }",
		  map {
			"add rule inet wall $hook $interface eth0 $_ reject"
			  . (/^tcp/ ? ' with tcp reset' : '')
		  } @ports;
	}
	_run("ip netns exec host$id nft '" . join('; ', @commands) . "'");
	return;
}

=item $hosts->enter

Gives this process the address C<10.9.0.1> in the hosts' network.

=cut

sub enter
{
	_run('ip address add 10.9.0.1/24 dev bridge0');
	return;
}

=item $hosts->cut($from, $to, $protocol)

Loses whatever of that protocol, C<udp> or C<tcp>, node $from sends to node $to.

=item $hosts->mend

Ends that everywhere.

=cut

sub cut
{
	my ($self, $from, $to, $protocol) = @_;

	_run(   "ip netns exec host$to nft 'add table inet cut;"
		  . ' add chain inet cut input { type filter hook input priority 0; };'
		  . " add rule inet cut input ip saddr 10.9.0.1$from meta l4proto $protocol drop'"
	);
	return;
}

sub mend
{
	my ($self) = @_;

	_run("ip netns exec host$_ nft flush ruleset") foreach @{ $self->{ids} };
	return;
}

=item $hosts->run($id, $commands)

Runs shell commands on the host of node $id, which has a home, a C<$PGDATA> in it
and a folder for sockets of its own.  Returns their exit status and what they said.

=cut

sub run
{
	my ($self, $id, $commands) = @_;
	my $home = "$self->{folder}/home$id";

	mkdir $_ foreach $home, "$home/sockets";
	my $set_up =
	  'mkdir -p /run/postgresql && mount --bind "$HOME/sockets" /run/postgresql'
	  . qq{ && mount --bind "$self->{folder}/host$id" /etc/hosts && . "\$0"};
	open my $file, '>', "$home/commands"
	  or die "could not write $home/commands: $!";
	print $file $commands;
	close $file;

	# Not the pg_ctl that puts PostgreSQL::Test's nodes on their hosts.
	my $path  = $ENV{PATH} =~ s/^\Q$self->{folder}\E://r;
	my @clean = map { ('-u', $_) } grep { /^PG(?!_)/ } keys %ENV;
	IPC::Run::run(
		[
			'timeout',           $PostgreSQL::Test::Utils::timeout_default,
			'ip',                'netns',
			'exec',              "host$id",
			'env',               @clean,
			"HOME=$home",        "PATH=$path",
			"PGDATA=$home/data", 'PGHOST=/run/postgresql',
			'bash',              '-c',
			$set_up,             "$home/commands"
		],
		'<',
		'/dev/null',
		'>&',
		"$home/output");
	my $status = $? >> 8;
	return ($status, slurp_file("$home/output"));
}

=item $hosts->introduce($cluster)

Lets every host resolve the names of all hosts, and lets every node trust connections from
their network.  It must be called before the nodes are started.

=cut

sub introduce
{
	my ($self, $cluster) = @_;

	foreach my $id ($cluster->ids)
	{
		$self->name(
			$id,
			'127.0.0.1 localhost',
			map { "10.9.0.1$_ db$_" } $cluster->ids);
		append_to_file(
			$cluster->node($id)->data_dir . '/pg_hba.conf',
			"host all,replication all 10.9.0.0/24 trust\n");
	}
	return;
}

=item $hosts->name($id, @lines)

Writes the F</etc/hosts> of node $id, also while it runs.

=back

=cut

sub name
{
	my ($self, $id, @lines) = @_;

	# The same file: it may be mounted.
	open my $file, '>', "$self->{folder}/host$id"
	  or die "could not write \"$self->{folder}/host$id\": $!";
	print $file map { "$_\n" } @lines;
	close $file or die "could not write \"$self->{folder}/host$id\": $!";
	return;
}

1;
