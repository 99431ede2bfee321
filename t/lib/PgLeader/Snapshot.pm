
=head1 NAME

PgLeader::Snapshot - returns directories to an earlier state, with the same inodes

=head1 SYNOPSIS

  my $snapshot = PgLeader::Snapshot->new($node->data_dir, $tablespace);
  ...
  $snapshot->restore;

=head1 DESCRIPTION

pg_leader recognizes a copy of its files by their inodes, and distrusts it.  So a hard link keeps
each file alive, and a file that has changed gets its contents back in place.  No server may run
in the directories during either call, and they must lie on the file system of the test's data.

=cut

package PgLeader::Snapshot;

use strict;
use warnings;

use File::Copy;
use File::Find;
use PostgreSQL::Test::Utils;
use Time::HiRes ();

sub _modified { return (Time::HiRes::stat($_[0]))[9]; }

# Saves a directory, a symbolic link or a file in $store, and returns a function that creates it again.
sub _save
{
	my ($path,  $store) = @_;
	my ($inode, $mode)  = (lstat $path)[ 1, 2 ];

	return sub { mkdir $path, $mode }
	  if -d _;
	if (-l _)
	{
		my $target = readlink $path;
		return sub { symlink $target, $path };
	}

	my ($kept, $contents) = ("$store/$inode", "$store/$inode.contents");
	my $modified = _modified($path);
	if (!-e $kept)
	{
		# A file without permissions cannot be read, but neither can it change.
		link($path, $kept) && (!-r $path || copy($path, $contents))
		  or die "could not save \"$path\": $!";
	}
	return sub {
		return 0 if _modified($kept) != $modified && !copy($contents, $kept);
		return link $kept, $path;
	};
}

sub new
{
	my ($class, @directories) = @_;
	my $store = PostgreSQL::Test::Utils::tempdir();
	my @entries;

	find(
		{
			wanted   => sub { push @entries, [ $_, _save($_, $store) ] },
			no_chdir => 1
		},
		@directories);
	return bless { directories => \@directories, entries => \@entries },
	  $class;
}

sub restore
{
	my ($self) = @_;

	system_or_bail('rm', '-rf', @{ $self->{directories} });
	$_->[1]->()
	  or die "could not restore \"$_->[0]\": $!"
	  foreach @{ $self->{entries} };
	return;
}

1;
