# "make install" and "make uninstall".
#
# If this broke, what the documents tell a user to run would work for as long as
# he keeps the source tree, and "make uninstall" would leave something behind.

use strict;
use warnings;

use File::Find;
use FindBin;
use PostgreSQL::Test::Utils;
use Test::More;

my $top  = "$FindBin::RealBin/..";
my $root = PostgreSQL::Test::Utils::tempdir;

# The temporary installation's pg_config, first in PATH, knows no PGXS.
my $bin_of_stage = $ENV{STAGE_BINDIR} // '';
$ENV{PATH} = join ':', grep { $_ ne $bin_of_stage } split /:/, $ENV{PATH};

my $pg_config = $ENV{PG_CONFIG} // 'pg_config';
my ($share, $doc, $bindir) = map {
	my $folder = qx($pg_config --$_);
	chomp $folder;
	$folder
} qw(sharedir docdir bindir);

# What lies below the root, but for directories.
sub installed_files
{
	my @files;
	find(sub { push @files, $File::Find::name if -l or !-d }, $root);
	return sort @files;
}

# Where a path below the root leads to, links followed as if it were "/".
sub in_root
{
	my ($path) = @_;

	my $resolved = '';
	foreach my $part (grep { $_ ne '' } split m{/}, $path)
	{
		if ($part eq '..')
		{
			$resolved =~ s{/[^/]*$}{};
			next;
		}
		$resolved .= "/$part";
		$resolved = readlink "$root$resolved" if -l "$root$resolved";
	}
	return "$root$resolved";
}

system_or_bail("$top/script/dev/build.sh", 'install', "DESTDIR=$root");

#
# What the documents name is there
#
my (@documents, %missing, $links, $commands);
find({ no_chdir => 1, wanted => sub { push @documents, $_ if /\.md$/ } },
	"$root$doc/pg_leader");
cmp_ok(scalar(@documents), '>', 10, 'documents are installed');

foreach my $document (@documents)
{
	my $text = slurp_file($document);
	my ($name, $folder) = $document =~ m{^\Q$root\E((.*)/[^/]*)$};

	while ($text =~ /\]\(([^)#:\s]+)(?:#[^)]*)?\)/g)
	{
		$links++;
		$missing{"$name: link to $1"} = 1 unless -e in_root("$folder/$1");
	}

	# A changelog names what was; script/dev is for who changes the source.
	next if $name =~ /CHANGELOG/;
	while (
		$text =~ m{(?:/usr/share/pg_leader/
			|(?<![\w/.-])(?=(?:script|config)/(?!dev/)))([\w./]*\w)}gx)
	{
		$commands++;
		$missing{"$name: $1"} = 1 unless -e "$root$share/pg_leader/$1";
	}
}
cmp_ok($links,    '>', 20, 'documents have links');
cmp_ok($commands, '>', 10, 'documents name scripts');
is(join("\n", sort keys %missing), '', 'what documents name is installed');

#
# It runs, and needs nothing of the source tree
#
my $scripts = "$root$share/pg_leader/script";
foreach my $program (
	"$root$bindir/pg_leaderctl",
	map { "$scripts/$_" }
	qw(nodelaunch.sh watchpsql.sh timeline.sh test_stand/net_init.sh
	test_stand/ctl.sh test_stand/nemesis.sh))
{
	my ($name) = $program =~ m{([^/]*)$};
	command_like([ $program, '--help' ], qr/usage/i, "$name runs");
}
command_like(
	[
		$^X,                                           '-I',
		"$root$share/pg_leader/script/test_stand/lib", '-e',
		'require PgLeaderSampler; print $INC{"PgLeaderSession.pm"}'
	],
	qr/^\Q$root\E/,
	'the modules of nemesis.sh are found');

my $tree = readlink("/proc/self/cwd");
my @naming_the_tree =
  grep { !-l && !/\.so$|pg_leaderctl$/ && slurp_file($_) =~ /\Q$tree\E/ }
  installed_files();
is("@naming_the_tree", '', 'no installed text names the source tree');

#
# Nothing is left
#
append_to_file("$scripts/hooks/of_mine.sh", "#!/bin/sh\n");
system_or_bail("$top/script/dev/build.sh", 'uninstall', "DESTDIR=$root");
is(join("\n", installed_files()),
	"$scripts/hooks/of_mine.sh",
	'uninstalled, but for a file of somebody else');
ok(!-e "$root$doc", 'and empty folders are gone');

done_testing();
