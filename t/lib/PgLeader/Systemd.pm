
=head1 NAME

PgLeader::Systemd - a system booted by systemd, for tests

=head1 SYNOPSIS

  use PgLeader::Systemd;
  use PgLeader::Cluster;

  PgLeader::Systemd::as_root('systemctl', 'start', 'postgresql@15-main');
  my %is = PgLeader::Systemd::properties('postgresql@15-main', 'MainPID');

=head1 DESCRIPTION

Once a test uses this, the rest of it runs as the user "postgres" under systemd, in
a copy of this machine with the extension installed (script/dev/package/boot.sh).  Whatever
it does there is gone afterwards.  Where that cannot be had, the test is skipped.

Use it before any module of PostgreSQL's.

=cut

package PgLeader::Systemd;

use strict;
use warnings;

use Cwd   qw(abs_path);
use Fcntl qw(LOCK_EX);
use File::Basename;
use IPC::Run;
use PgLeader::Limits;
use Test::More;

my $tests = abs_path(dirname(__FILE__) . '/../..');
my $boot  = "$tests/../script/dev/package/boot.sh";

# The first line from there
my $greeting = "# booted by systemd";

sub import
{
	if ($ENV{PG_LEADER_SYSTEMD})
	{
		syswrite STDOUT, "$greeting\n";
		_become_postgres();
		return;
	}
	my $missing = _missing();
	plan skip_all => $missing if defined $missing;
	_boot();
	return;
}

sub _missing
{
	return 'needs root and namespaces of its own: make check-systemd'
	  unless $ENV{PG_LEADER_STAND_NAMESPACE};
	return 'systemd is missing; script/dev/install_packages.sh systemd'
	  . ' installs it'
	  unless -x '/lib/systemd/systemd';
	return 'this PostgreSQL is not Debian\'s, which has services for systemd'
	  unless -x '/usr/bin/pg_createcluster'
	  && $ENV{STAGE_BINDIR} =~ m{/usr/lib/postgresql/\d+/bin$};
	return undef;
}

# Tests that run at the same time share the stage, so only the first one copies.
sub _copy_tests
{
	my ($stage) = @_;

	open my $lock, '<', $stage or die "could not open $stage: $!";
	flock $lock, LOCK_EX or die "could not lock $stage: $!";
	return if -d "$stage/t";
	system('cp', '-r', $tests, $stage) == 0 or die 'could not copy the tests';
	system('cp', glob("'$tests/../script/test_stand/lib/*.pm'"),
		"$stage/t/lib") == 0
	  or die 'could not copy the modules of the test stand';
	system('cp', "$tests/../debian/needrestart.conf", "$stage/t") == 0
	  or die 'could not copy the rule for needrestart';
	return;
}

# The same test once more, in there.
sub _boot
{
	my $stage = abs_path("$tests/../build/stage");
	my $test  = basename($0);

	_copy_tests($stage);
	my $pid = open(my $output, '-|') // die "could not fork: $!";
	if ($pid == 0)
	{
		open STDERR, '>&', \*STDOUT;
		$ENV{OVER} = $stage;
		exec $boot, '/', 'env', 'PG_LEADER_SYSTEMD=yes',
		  'PATH=' . substr($ENV{STAGE_BINDIR}, length $stage) . ":$ENV{PATH}",
		  map({ "$_=$ENV{$_}" }
			grep { defined $ENV{$_} } qw(PG_REGRESS PG_TEST_TIMEOUT_DEFAULT)),
		  'perl', '-I', $ENV{PG_TEST_PERL}, "/t/$test";
	}
	chomp(my $first = readline($output) // 'it says nothing');
	plan skip_all => "systemd cannot boot in this kernel or container: $first"
	  if $first ne $greeting;

	# Errors came the same way, where prove does not show them.
	my @remarks;
	while (my $line = readline $output)
	{
		print $line;
		push @remarks, $line if $line !~ /^(ok|1\.\.)/;
	}
	close $output;
	print STDERR @remarks if $? != 0;
	exit $? >> 8;
}

# As the saved user ID remains, as_root() can go back.
sub _become_postgres
{
	my ($uid, $gid) = (getpwnam 'postgres')[ 2, 3 ];
	my $folder = '/tmp/test';

	mkdir $folder;
	chown $uid, $gid, $folder;
	@ENV{qw(HOME TESTDIR TESTDATADIR TESTLOGDIR)} =
	  ($folder, $folder, "$folder/tmp_check", "$folder/tmp_check/log");
	$) = "$gid $gid";
	$( = $gid;
	$< = $uid;
	$> = $uid;
	chdir $folder or die "could not use $folder: $!";
	return;
}

=over

=item PgLeader::Systemd::as_root(@command)

Runs it, and returns what it says.  Dies if it fails, or does not end.

=cut

sub as_root
{
	my (@command) = @_;
	my $said = '';

	IPC::Run::run(
		\@command, '<', \undef, '>&', \$said,
		init => sub { $> = 0; $< = 0; $( = 0; $) = '0 0'; },
		IPC::Run::timeout($ENV{PG_TEST_TIMEOUT_DEFAULT} || 180)
	) or die "@command: $said\n";
	return $said;
}

=item PgLeader::Systemd::write_units(%texts)

Writes units and drop-ins, by their names below /etc/systemd/system.

=cut

sub write_units
{
	my (%texts) = @_;

	foreach my $name (sort keys %texts)
	{
		open my $file, '>', 'unit' or die "could not write a unit: $!";
		print {$file} $texts{$name};
		close $file or die "could not write a unit: $!";
		as_root('install', '-D', '-m', '0644', 'unit',
			"/etc/systemd/system/$name");
	}
	as_root('systemctl', 'daemon-reload');
	return;
}

=item PgLeader::Systemd::properties($unit, @names)

What systemd knows of a unit, as a hash.

=back

=cut

sub properties
{
	my ($unit, @names) = @_;

	return map { /^(\w+)=(.*)$/ } split /\n/,
	  as_root('systemctl', 'show', $unit, map { "--property=$_" } @names);
}

1;
