
=head1 NAME

PgLeader::Power - hosts that lose what they have not synced when their power fails

=head1 SYNOPSIS

  my $power = PgLeader::Power->new($database, $seed);
  $database->start_database;
  $power->sync($database->servers);

  $power->arm('postmaster rename *', 3, @victims);
  $database->wait_for(sub { $power->tripped_at }, 'the third rename');
  $power->cut($hosts, @victims);
  $power->boot($hosts, $_) foreach @victims;

=head1 DESCRIPTION

The servers of a L<PgLeader::Cluster> on L<PgLeader::Hosts> get disks from
L<PgLeader::DiskKeeper>.

On ext4 and XFS, any sync saves all earlier names of that file system, which hides a
directory that was not synced.  So hosts with these have further volumes, and the others
have btrfs.

=cut

package PgLeader::Power;

use strict;
use warnings;

use File::Find;
use IO::Handle;
use PgLeader::DiskKeeper;
use PgLeader::Process;
use PostgreSQL::Test::Utils;

use constant PAGE => 4096;

# SYNC_FILE_RANGE_WAIT_BEFORE, _WRITE and _WAIT_AFTER
use constant WRITE_AND_WAIT => 7;

# The volumes of a host: for the data, for pg_wal, and for the node directory.
my @kinds_of_host = (
	{ data => 'ext4', wal => 'ext4', node => 'ext4' },
	{ data => 'btrfs' },
	{ data => 'xfs', wal => 'xfs', node => 'btrfs' });

=head1 METHODS

=over

=item PgLeader::Power->new($database, $seed)

Moves the servers, which must not run yet, to their disks.

=cut

sub new
{
	my ($class, $database, $seed) = @_;
	my $self = bless {
		database => $database,
		disks    => PgLeader::DiskKeeper::folder(),
		fuses    => PostgreSQL::Test::Utils::tempdir(),
		cuts     => 0,
	}, $class;

	srand $seed;
	$self->_equip($_, $kinds_of_host[ ($_ + $seed) % @kinds_of_host ])
	  foreach $database->servers;
	return $self;
}

sub _equip
{
	my ($self, $id, $kind) = @_;
	my $place          = $self->{database}->node($id)->basedir;
	my $node_directory = $self->{database}->node_directory($id);

	foreach my $use (sort keys %$kind)
	{
		my $type = $kind->{$use};

		# Only recent kernels can shut down btrfs.
		if (PgLeader::DiskKeeper::ask("make $use$id $type"))
		{
			my $error = PgLeader::DiskKeeper::ask("make $use$id ext4");

			die "could not make a disk: $error" if $error;
			$type = "ext4 (for want of $type)";
		}
		$self->{volumes}[$id]{$use} = "$self->{disks}/$use$id";
		push @{ $self->{types}[$id] }, "$use on $type";
	}
	_move($place, $self->{volumes}[$id]{data} . '/server');
	mkdir $node_directory, 0700;
	_move($node_directory, $self->{volumes}[$id]{node} . '/node')
	  if $kind->{node};
	symlink "$self->{fuses}/$id", "$place/fuse"
	  or die "could not create \"$place/fuse\": $!";
	return;
}

sub _move
{
	my ($from, $to) = @_;

	system_or_bail('rm', '-rf', $to);
	system_or_bail('mv', $from, $to);
	symlink $to, $from or die "could not create \"$from\": $!";
	return;
}

=item $power->sync(@ids)

Saves what the test itself has done to the files of these servers.

=cut

sub sync
{
	my ($self, @ids) = @_;

	system_or_bail('sync', '-f',
		map { values %{ $self->{volumes}[$_] } } @ids);
	return;
}

=item $power->arm($pattern, $count, @ids)

When these servers are about to make so many calls that match the pattern (see
sick_host.c), the disks of all of them hang until cut() or disarm().

=item $power->tripped_at

That call, once it has come.

=item $power->disarm

=cut

sub arm
{
	my ($self, $pattern, $count, @ids) = @_;
	my $fuse = "$self->{fuses}/fuse";

	$self->disarm;
	append_to_file($fuse, "$count $pattern\n");
	link $fuse, "$self->{fuses}/$_"
	  or die "could not link \"$fuse\": $!"
	  foreach @ids;
	return;
}

sub tripped_at
{
	my ($self) = @_;
	my ($call) = slurp_file("$self->{fuses}/fuse") =~ /\A0 (.*)\n/;

	return $call && $call =~ s{\Q$self->{disks}\E/}{}r;
}

sub disarm
{
	my ($self) = @_;

	unlink glob "$self->{fuses}/*";
	return;
}

=item $power->cut($hosts, @ids)

These hosts lose their power at the same time, and stay silent until boot().  Returns
those that had power.

=cut

sub cut
{
	my ($self, $hosts, @ids) = @_;
	my $database = $self->{database};

	@ids = grep { !$self->{is_off}{$_}++ } @ids;

	# Stopped first, no process gets to notice the end of another.
	kill 'STOP', $hosts->processes(@ids) foreach 1 .. 2;
	$hosts->unplug($_) foreach @ids;
	$database->wait_for(
		sub { !kill 'KILL', $hosts->processes(@ids) },
		"the end of every process of nodes @ids");
	foreach my $id (@ids)
	{
		foreach my $use (sort keys %{ $self->{volumes}[$id] })
		{
			_write_some($self->{volumes}[$id]{$use});
			my $error = PgLeader::DiskKeeper::ask("cut $use$id");
			die "could not cut the power of node $id: $error" if $error;
		}
		$self->{cuts}++;
	}
	return @ids;
}

# What the kernel has happened to write besides that which was synced: nothing; names
# without their content; or also some pages.
sub _write_some
{
	my ($volume) = @_;
	my $choice = int rand 3 or return;

	find({ wanted => \&_write_pages, no_chdir => 1 }, "$volume/")
	  if $choice == 2;

	# This commits the journal.
	open my $file, '>>', "$volume/unrelated"
	  or die "could not open \"$volume/unrelated\": $!";
	syswrite($file, '.') && $file->sync
	  || die "could not sync \"$volume/unrelated\": $!";
	close $file;
	return;
}

sub _write_pages
{
	my ($size, $changed) = (lstat)[ 7, 9 ];

	$File::Find::prune = 1 if !-r _;
	return                 if !-f _ || $changed < time - 60 || rand() < 0.5;
	open my $file, '<', $_ or return;
	require 'syscall.ph';    ## no critic (RequireBarewordIncludes)
	foreach (1 .. 4)
	{
		my ($first, $count) = map { int rand 1 + $size / PAGE / $_ } 1, 4;

		syscall(
			SYS_sync_file_range(), fileno $file,
			PAGE * $first,
			PAGE * (1 + $count),
			WRITE_AND_WAIT) == 0
		  or die "could not write pages of \"$File::Find::name\": $!";
	}
	close $file;
	return;
}

=item $power->boot($hosts, $id)

Prepares the start of a server that is down.  Data that the test has put there, with a
pg_wal of its own, gets the volume for that.

=cut

sub boot
{
	my ($self, $hosts, $id) = @_;
	my $wal    = $self->{database}->node($id)->data_dir . '/pg_wal';
	my $volume = $self->{volumes}[$id]{wal};

	$hosts->plug_in_again($id) if delete $self->{is_off}{$id};
	return                     if !$volume || -l $wal || !-d $wal;
	_move($wal, "$volume/pg_wal");
	$self->sync($id);
	return;
}

=item $power->summary

Lines about the run.

=back

=cut

sub summary
{
	my ($self) = @_;

	return (
		"hosts have lost their power $self->{cuts} times",
		map { "node $_ has " . join ', ', @{ $self->{types}[$_] } }
		  $self->{database}->servers);
}

1;
