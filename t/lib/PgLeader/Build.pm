
=head1 NAME

PgLeader::Build - compiles the C files of this directory that need PostgreSQL's headers

=cut

package PgLeader::Build;

use strict;
use warnings;

use Cwd qw(abs_path);
use File::Basename;
use PostgreSQL::Test::Utils;

my $sources = abs_path(dirname(__FILE__) . '/../../programs');
my %built;

# The pg_config of a temporary installation, first in PATH, has no headers.
sub _directory
{
	my ($option) = @_;

	foreach my $pg_config (
		grep { -x } $ENV{PG_CONFIG} // (),
		map  { "$_/pg_config" } split /:/,
		$ENV{PATH})
	{
		my ($include, $directory) = split /\n/,
		  `'$pg_config' --includedir --$option`;
		return $directory if -e "$include/libpq-fe.h";
	}
	die 'there is no pg_config with the headers of libpq';
}

# What links with libpq needs the compiler of PGXS, which may bring a C library of its own.
sub _server_compiler
{
	my $makefile = dirname(_directory('pgxs')) . '/../Makefile.global';

	return split ' ', (slurp_file($makefile) =~ /^CC = (.*)/m)[0];
}

sub _compile
{
	my ($name, @options) = @_;
	my @compiler = $ENV{CC}
	  // ((grep { $_ eq '-lpq' } @options) ? _server_compiler() : 'cc');
	my $path = PostgreSQL::Test::Utils::tempdir() . "/$name";

	system_or_bail(@compiler, '-o', $path, "$sources/$name.c",
		'-I' . _directory('includedir'), @options);
	return $path;
}

=over

=item PgLeader::Build::program($name)

Compiles $name.c, a client of libpq, and returns its path.

=item PgLeader::Build::tls_program($name)

Likewise for a program that uses the system's OpenSSL, and nothing of PostgreSQL.

=item PgLeader::Build::module($name, @options)

Likewise for a module that the server loads.

=item PgLeader::Build::replay($source)

Builds the program that replays algorithm logs, and returns its path.  C<$source> can name a
changed copy of the directory F<src>.

=item PgLeader::Build::named_statement(@names)

Builds F<named_statement.c>, which runs the statements of pg_leaderctl, and returns its path.  C<@names> are
the functions and views of the extension.

=item PgLeader::Build::server_headers()

The directory of the server's headers.

=back

=cut

sub program
{
	my ($name) = @_;

	return $built{$name} if $built{$name};
	my $libdir = _directory('libdir');
	return $built{$name} =
	  _compile($name, "-L$libdir", "-Wl,-rpath,$libdir", '-lpq');
}

sub tls_program
{
	my ($name) = @_;

	return $built{$name} if $built{$name};
	my $path = PostgreSQL::Test::Utils::tempdir() . "/$name";
	system_or_bail($ENV{CC} // 'cc',
		'-o', $path, "$sources/$name.c", qw(-lssl -lcrypto));
	return $built{$name} = $path;
}

sub module
{
	my ($name, @options) = @_;

	return $built{"$name @options"} //= _compile($name, '-shared', '-fPIC',
		'-D_GNU_SOURCE', @options, '-I' . server_headers());
}

sub replay
{
	my ($source) = @_;
	my $folder = PostgreSQL::Test::Utils::tempdir();

	$source //= 'src';
	system_or_bail(
		qw(make -s -f script/dev/mk/replay.mk -C), "$sources/../..",
		"SOURCE=$source",                          "BUILD=$folder",
		"$folder/replay");
	return "$folder/replay";
}

sub named_statement
{
	my @names   = @_;
	my $members = join ',', map { qq({"$_", 0, 1}) } @names;
	my $product = "$sources/../../src";
	my $libdir  = _directory('libdir');

	return _compile(
		'named_statement',
		(map { "$product/bin/client/$_.c" } qw(extension statement)),
		'-D_GNU_SOURCE',
		"-DPG_LEADER_MEMBERS=$members",
		"-I$product",
		'-I' . server_headers(),
		'-I' . _directory('pkgincludedir') . '/internal',
		'-L' . _directory('pkglibdir'),
		"-L$libdir",
		"-Wl,-rpath,$libdir",
		qw(-lpgcommon -lpgport -lpq -lm));
}

sub server_headers
{
	return _directory('includedir-server');
}

1;
