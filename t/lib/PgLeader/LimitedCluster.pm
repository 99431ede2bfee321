
=head1 NAME

PgLeader::LimitedCluster - a database on hosts whose disks and links have limited bandwidth

=head1 SYNOPSIS

  use PgLeader::Hosts;

  my $database = PgLeader::LimitedCluster->new;
  my $primary  = $database->start_database;
  $database->limit_disks(8192);
  $database->hang($primary, 'wal', 'device');
  $database->release;

=head1 DESCRIPTION

This is a L<PgLeader::Cluster> on L<PgLeader::Hosts>.  Each host has three volumes from
L<PgLeader::DiskKeeper>:

  data        the data directory, the state directory and the server log
  wal         pg_wal
  tablespace  the tablespace "space"

The volumes of a host share its bandwidth and its queue, as those of one disk array or of one
virtual machine do.  So a checkpoint delays the commits, but each volume can hang by itself.

=cut

package PgLeader::LimitedCluster;

use strict;
use warnings;

use parent qw(PgLeader::Cluster);

use File::Copy qw(copy);
use PgLeader::DiskKeeper;
use PgLeader::Hosts ();
use PostgreSQL::Test::Utils;

use constant VOLUMES => qw(data wal tablespace);

my $test = $$;
my @clusters;

# This block runs before that of PostgreSQL::Test::Cluster, which could not stop a server on a
# hanging volume.  The logs have to outlast their volumes.
END
{
	local $?;
	foreach my $cluster ($$ == $test ? @clusters : ())
	{
		$cluster->release;
		$cluster->limit_disks(0);
		$cluster->_save_log($_) foreach $cluster->ids;
	}
}

=head1 METHODS

=over

=item PgLeader::LimitedCluster->new(%params)

Takes the parameters of L<PgLeader::Cluster>.  Nothing is limited at first.

=item $cluster->start_database

Also creates the tablespace.

=item $cluster->volume($id, $use)

Returns the mount point of a volume.

=cut

sub new
{
	my ($class, %params) = @_;
	my $self = $class->SUPER::new(%params,
		conf => ($params{conf} // '') . "listen_addresses = '*'\n");

	$self->_equip($_) foreach $self->ids;
	push @clusters, $self;

	$self->{hosts} = PgLeader::Hosts->new($self, unprivileged => 1);
	$self->{hosts}->enter;
	$self->{hosts}->introduce($self);

	# Each host has its own volume at the same path.
	$self->{location} = PostgreSQL::Test::Utils::tempdir();
	$self->{hosts}
	  ->mount($_, $self->volume($_, 'tablespace'), $self->{location})
	  foreach $self->ids;
	return $self;
}

sub _move
{
	my ($from, $to) = @_;

	system_or_bail('mv', $from, $to);
	symlink $to, $from or die "could not create \"$from\": $!";
	return;
}

sub _equip
{
	my ($self, $id) = @_;
	my $node = $self->node($id);

	PgLeader::DiskKeeper::demand("serve host$id");
	PgLeader::DiskKeeper::demand("attach $_$id host$id") foreach VOLUMES;
	append_to_file($node->logfile, '');
	_move($node->logfile, $self->volume($id, 'data') . '/server.log');

	# The other nodes are clones.
	if ($id == 0)
	{
		_move($node->data_dir . '/pg_wal', $self->_wal_directory($id));
	}
	else
	{
		system_or_bail('find', $node->data_dir,
			qw(-type f ! -name *.conf -delete));
	}
	_move($node->basedir, $self->volume($id, 'data') . '/server');
	mkdir $self->volume($id, 'tablespace') . '/space', 0700
	  or die "could not create the tablespace of node $id: $!";
	return;
}

sub _save_log
{
	my ($self, $id) = @_;
	my $log = $self->node($id)->logfile;

	unlink $log;
	copy($self->volume($id, 'data') . '/server.log', $log);
	return;
}

sub _wal_directory
{
	my ($self, $id) = @_;
	return $self->volume($id, 'wal') . '/pg_wal';
}

sub setup_options
{
	my ($self, $id) = @_;

	return ($self->SUPER::setup_options($id),
		$id == 0 ? () : '--waldir=' . $self->_wal_directory($id));
}

sub start_database
{
	my ($self) = @_;

	$self->SUPER::start_database;
	$self->ask_primary(
		"CREATE TABLESPACE space LOCATION '$self->{location}/space'");
	return $self->wait_for_standbys($self->wait_for_primary);
}

sub volume
{
	my ($self, $id, $use) = @_;
	return PgLeader::DiskKeeper::folder() . "/$use$id";
}

=item $cluster->limit_disks($rate)

The volumes of each host transfer at most so many kB in a second, or any number if the rate is 0.  What
was written before does not count against the limit.

=cut

sub limit_disks
{
	my ($self, $rate) = @_;

	$self->{rate} = $rate;
	foreach my $id ($self->ids)
	{
		system_or_bail('sync', '-f', map { $self->volume($id, $_) } VOLUMES)
		  if $rate;
		PgLeader::DiskKeeper::demand("limit host$id $rate");
	}
	return;
}

=item $cluster->written_by($id)

Returns the kB that the devices of this host have written so far.

=cut

sub written_by
{
	my ($self, $id) = @_;
	my $sectors = 0;

	foreach my $device (map { (stat $self->volume($id, $_))[0] } VOLUMES)
	{
		my $major = $device >> 8 & 0xfff;
		my $minor = $device & 0xff | $device >> 12 & ~0xff;

		$sectors +=
		  (split ' ', slurp_file("/sys/dev/block/$major:$minor/stat"))[6];
	}
	return $sectors / 2;
}

=item $cluster->hang($id, $use, $form)

The volume completes no write until release().  In the form C<device> its requests stay in
the queue, and in the form C<freeze> its file system is frozen.

=item $cluster->release

=cut

sub hang
{
	my ($self, $id, $use, $form) = @_;

	$self->{hanging} = "$use$id";
	return PgLeader::DiskKeeper::demand("hang $use$id") if $form eq 'device';

	# A freeze first writes all dirty pages.  Without the limit it has a definite beginning.
	PgLeader::DiskKeeper::demand("limit host$id 0");
	PgLeader::DiskKeeper::demand("freeze $use$id");
	PgLeader::DiskKeeper::demand("limit host$id $self->{rate}");
	return;
}

sub release
{
	my ($self) = @_;
	my $name = delete $self->{hanging} // return;

	PgLeader::DiskKeeper::demand("release $name");
	return;
}

=item $cluster->limit_link($id, $rate)

The host sends at most so many kB in a second.  Packets wait in one queue for up to 200 ms,
and further ones are lost.

=item $cluster->free_link($id)

Ends that, and returns how often a packet has had to wait.

=back

=cut

sub limit_link
{
	my ($self, $id, $rate) = @_;

	system_or_bail('tc', '-n', "host$id", qw(qdisc add dev eth0 root tbf),
		'rate', "${rate}kibps", qw(burst 32kb latency 200ms));
	return;
}

sub free_link
{
	my ($self, $id) = @_;
	my ($waits) =
	  `tc -n host$id -s qdisc show dev eth0` =~ /overlimits (\d+)/;

	system_or_bail('tc', '-n', "host$id", qw(qdisc delete dev eth0 root));
	return $waits;
}

1;
