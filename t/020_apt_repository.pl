# The signed repository of "make apt-repository", as apt reads it.
#
# If this broke, users could not install or downgrade the published packages, or apt
# would accept a repository that somebody else has made.
#
# To build the packages takes minutes, so the pool has empty ones already.

use strict;
use warnings;

use File::Path qw(make_path);
use FindBin;
use IPC::Run;
use PostgreSQL::Test::Utils;
use Test::More;

my $top        = "$FindBin::RealBin/..";
my $folder     = PostgreSQL::Test::Utils::tempdir_short();
my $repository = "$folder/web root";
my %majors     = (bookworm => 15, trixie => 17);
my ($version)  = slurp_file("$top/debian/changelog") =~ /\((.*?)\)/;
my ($machine)  = qx{dpkg --print-architecture}       =~ /(\S+)/;

local $ENV{GNUPGHOME} = "$folder/keys";
make_path($ENV{GNUPGHOME}, { mode => 0700 });
END { system qw(gpgconf --homedir), "$folder/keys", qw(--kill gpg-agent) }

# Returns the exit status, a blank, and the output.
sub attempt
{
	IPC::Run::run([@_], '<', '/dev/null', '>&', \my $output);
	return ($? >> 8) . " $output";
}

sub add_package
{
	my ($codename, $package_version) = @_;
	my $name = "postgresql-$majors{$codename}-pg-leader";
	my $tree = "$folder/$name-$package_version";

	make_path("$tree/DEBIAN", "$repository/pool/$codename");
	chmod 0755, "$tree/DEBIAN" or die "could not change the mode: $!";
	append_to_file("$tree/DEBIAN/control", <<"END");
Package: $name
Version: $package_version
Architecture: $machine
Maintainer: none
Description: empty
END
	system_or_bail(qw(dpkg-deb --root-owner-group --build),
		$tree, "$repository/pool/$codename");
	return;
}

sub make_repository
{
	return attempt("$top/script/dev/package/apt_repository.sh",
		shift, $repository);
}

# Downloads a version by an apt that has no other source and no state, and trusts only that key.
sub download
{
	my ($codename, $package_version, $key) = @_;
	my $root = PostgreSQL::Test::Utils::tempdir_short();
	my $url  = "file:$repository" =~ s/ /%20/gr;

	make_path(map { "$root/$_" }
		  qw(etc/apt/apt.conf.d etc/apt/preferences.d var/lib/apt/lists var/cache/apt)
	);
	append_to_file("$root/apt.conf",
		qq{Dir "$root";\nDir::State::status "/dev/null";\n});
	system_or_bail('cp', $key // "$repository/pg_leader.asc",
		"$root/key.asc");
	append_to_file("$root/etc/apt/sources.list",
		"deb [signed-by=$root/key.asc] $url $codename main\n");
	return attempt(
		'env',
		"APT_CONFIG=$root/apt.conf",
		'LC_ALL=C',
		'sh',
		'-c',
		'cd "$0" && apt-get update && apt-get download "$1" && ls *.deb',
		$root,
		"postgresql-$majors{$codename}-pg-leader=$package_version");
}

system_or_bail(qw(gpg --quiet --batch --passphrase= --quick-generate-key),
	$_, 'ed25519')
  foreach qw(other publisher);
system_or_bail(
	qw(gpg --armor --output),
	"$folder/other.asc",
	qw(--export other));
add_package($_,         $version) foreach keys %majors;
add_package('bookworm', '0.1-1');

like(make_repository(''), qr/^1 .*name the key/, 'a key is needed');
like(
	make_repository('absent'),
	qr/^1 .*could not sign/s,
	'... which can sign');
ok(!-e "$repository/dists", '... or nothing is made');

like(
	make_repository('publisher'),
	qr/^0 .*not built again.*signed-by/s,
	'the repository is made');
like(download($_, $version), qr/^0 .*\.deb$/s, "apt gets the package for $_")
  foreach sort keys %majors;
like(
	download('bookworm', '0.1-1'),
	qr/^0 .*_0\.1-1_\w+\.deb$/s,
	'... and an earlier version');
like(
	download('bookworm', $version, "$folder/other.asc"),
	qr/^100 .*is not signed/s,
	'... but not if it trusts another key');
unlike(slurp_file("$repository/pg_leader.asc"),
	qr/PRIVATE/, 'the secret key is not published');

make_repository('absent');
like(download('trixie', $version), qr/^0 /, 'a failure leaves it as it was');
make_repository('other');
like(download('trixie', $version, "$folder/other.asc"),
	qr/^0 /, 'it can be signed again, by a new key');

done_testing();
