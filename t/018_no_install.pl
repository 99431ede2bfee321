# NO_INSTALL=1, which forbids the targets of the Makefile to install packages.
#
# If this broke, "make check" would change the machine of a packager who has
# forbidden that.

use strict;
use warnings;

use FindBin;
use IPC::Run;
use PostgreSQL::Test::Utils;
use Test::More;

my $top    = "$FindBin::RealBin/..";
my $folder = PostgreSQL::Test::Utils::tempdir();
my $calls  = "$folder/calls";

sub stand_in
{
	my ($name, $commands) = @_;

	append_to_file("$folder/$name", "#!/bin/sh\n$commands\n");
	chmod 0755, "$folder/$name" or die "could not make $name executable: $!";
	return;
}

# The installers only record their calls.  The user is never root, so every
# change to the machine would go through this sudo, which runs nothing.
stand_in($_, qq{echo "$_ \$*" >>'$calls'; cat >/dev/null})
  foreach qw(apt-get debootstrap micromamba sudo);
stand_in('apt-cache',  'exit 1');
stand_in('apt-config', 'exit 0');
stand_in('id',         'echo 1000');

# This PostgreSQL has the TAP test modules, but neither headers nor a server.
stand_in('pg_config', <<"END");
case \$1 in
	--version) echo 'PostgreSQL 16.0' ;;
	*) echo '$folder/src/makefiles/pgxs.mk' ;;
esac
END
system_or_bail('mkdir', '-p', "$folder/src/test/perl/PostgreSQL/Test");
append_to_file("$folder/src/test/perl/PostgreSQL/Test/Cluster.pm", '');

# Runs a shell command at the top of the tree.  Returns whether it succeeded,
# its output, and the calls of installers.
sub attempt
{
	my ($command) = @_;

	unlink $calls;
	my $is_done = IPC::Run::run(
		[
			'env', '-i', "PATH=$folder:$ENV{PATH}", 'bash', '-c',
			qq{cd "\$0" && $command}, $top
		],
		'<',
		'/dev/null',
		'>&',
		\my $output);
	return ($is_done, $output, -e $calls ? slurp_file($calls) : '');
}

my $conda = "script/dev/conda_postgres.sh 17 '$folder/17'";
my $debootstrap =
	'. script/dev/environment.sh; . script/dev/package/debian.sh;'
  . " MIRROR=none make_root '$folder/debian'";
foreach my $case (
	[ 'make demo',  qr/apt-get .* install .*postgresql-server-dev-16/ ],
	[ $conda,       qr/^micromamba create .*postgresql=17/ ],
	[ $debootstrap, qr/^debootstrap / ],
	[
		"MIRROR=none script/dev/debian_postgres.sh 19 '$folder/19'",
		qr/ install --download-only .*postgresql-19/
	])
{
	my ($command, $installation) = @$case;
	my ($is_done, $output, $called) =
	  attempt("export NO_INSTALL=1; $command");

	ok(!$is_done, "$command fails with NO_INSTALL=1");
	like($output, qr/NO_INSTALL forbids/, '... says why');
	is($called, '', '... and calls no installer');
	like((attempt("$_ $command"))[2],
		$installation, "... but installs with \"$_\"")
	  foreach 'unset NO_INSTALL;', 'export NO_INSTALL=0;';
}

like(
	(attempt($conda))[2],
	qr/ --always-copy /,
	'installations of PostgreSQL share no files');

my (undef, $output, $called) = attempt('make demo NO_INSTALL=1');
is($called, '', 'the switch can be an argument of make');
like($output, qr/^ +postgresql-server-dev-16 /m, 'what is missing is named');

# The stand-in for a tool is enough to satisfy the probe for it.
stand_in('mount',   '');
stand_in('unshare', '');
is_deeply(
	[ attempt('NO_INSTALL=1 script/dev/install_packages.sh chroot') ],
	[ 1, '', '' ],
	'with nothing missing, the switch changes nothing');

# Only the tests need a compiler that Debian may lack.
stand_in('gcc', 'echo 15');
like(
	(attempt('script/dev/install_packages.sh core'))[1],
	qr/need gcc 16 or later in PATH, which has version 15/,
	'the tests refuse an older compiler');
like(
	(attempt('make demo'))[2],
	qr/apt-get .* install /,
	'... but the demo does not');

# The pg_config of a temporary installation has no PGXS.
my ($pg_config) =
  grep { -x && -e qx{'$_' --pgxs} =~ s/\n//r } $ENV{PG_CONFIG} // (),
  map { "$_/pg_config" } split /:/, $ENV{PATH};

# PGXS has a variable of the same name, with which it installs nothing.
foreach
  my $make ('NO_INSTALL=1 make', 'make NO_INSTALL=1', 'make NO_INSTALL=0')
{
	foreach my $target (qw(install uninstall))
	{
		my $plan =
		  qx{cd '$top' && $make -n $target PG_CONFIG='$pg_config' DESTDIR=/stage 2>&1};

		like(
			$plan,
			qr{^(?=.*/stage).*\b\Q$_\E\b}m,
			"\"$make $target\" covers $_"
		) foreach 'pg_leader.so', 'pg_leader.control';
		like(
			$plan,
			qr{^(?=.*/stage\S*/bin\b).*\bpg_leaderctl\b}m,
			'... and the program');
	}
}
like(
	qx{cd '$top' && make -s PG_CONFIG='$pg_config' NO_INSTALL=1 --eval='shown: ; \@echo "<\$\$NO_INSTALL>"' shown},
	qr/<1>/,
	'scripts get the switch also if a target needs PGXS');

# These need root, and so cannot be run here.
my @installing = split /\n/,
  ( attempt(
		q{grep -rlE '^[^#]*(apt-get .*install|micromamba create|debootstrap --|\(bud )' script bench .ci}
	))[1];
cmp_ok(scalar @installing, '>=', 5, 'scripts that install are found');
is( join(' ',
		grep { slurp_file("$top/$_") !~ /check_may_install|claim_prefix/ }
		  @installing),
	'',
	'each of them asks whether it may');

done_testing();
