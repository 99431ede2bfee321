#!/usr/bin/perl
# internals.pl BUILD FILE...: prints each place where one of these files of the product touches
# PostgreSQL's internals, although it is not in src/internals.  No output means no finding.
#
# The check is closed: src/internals/public.txt lists what the other folders may use of the
# server, and all else is refused.  It runs at the top of the tree, and reads the symbols of the
# object files in the folder BUILD.  PG_CONFIG names the PostgreSQL of that build.  If build.sh has
# joined files, a symbol is reported for the first of them.
#
# The names behind macros differ between versions, so names and symbols are checked only with
# PostgreSQL 15.  That is enough, because code outside of the folder is the same for all.
use strict;
use warnings;

use Memoize;

my $build     = shift;
my $list_file = 'src/internals/public.txt';
my $pg_config = $ENV{PG_CONFIG} || 'pg_config';
chomp(my $server_include = `$pg_config --includedir-server`);
my $include   = qr/^[ \t]*#\s*include\s*["<]([^">]+)/m;
my $is_oldest = `$pg_config --version` =~ /\s15\./;

sub slurp
{
	my ($path) = @_;
	open my $file, '<', $path or die "$path: $!\n";
	local $/;
	return <$file>;
}

# Returns the text of a C file without its comments.  Lines keep their numbers.
sub without_comments
{
	my ($path) = @_;
	return slurp($path) =~
	  s{("(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*')|(/\*.*?\*/|//[^\n]*)}{$1 // ' ' . "\n" x ($2 =~ tr/\n//)}gesr;
}

# Returns the same text with empty strings, too.
sub code_of
{
	my ($path) = @_;
	return without_comments($path) =~
	  s/"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'/""/gr;
}

# Returns, for each of the files that follow nm's options, the symbols that it needs from others.
sub undefined_symbols
{
	my %symbols;

	open my $nm, '-|', qw(nm --undefined-only --print-file-name), @_
	  or die "could not run nm: $!\n";
	/^(.*?):.* (\S+)$/ and push @{ $symbols{$1} }, $2 while <$nm>;
	close $nm or die "nm has failed; is the tree built?\n";
	return \%symbols;
}

memoize($_) for qw(without_comments code_of);

# --- the list ---------------------------------------------------------------

# $public{SECTION}{ENTRY} is true for each entry.
my (%public, $section);
for (split /\n/, slurp($list_file))
{
	next if /^(#|$)/;
	if   (/^\[(.+)\]$/) { $section              = $1 }
	else                { $public{$section}{$_} = 1 for split }
}

# May all that this header of the server declares be used?
sub is_public_header
{
	my ($header) = @_;
	return $public{headers}{$header}
	  || ($header =~ m!^(\w+/)! && $public{headers}{$1});
}

# --- what headers declare ---------------------------------------------------

# Returns the path of a header that a file includes, or undef for a header of the system.
sub locate
{
	my ($header, $includer) = @_;
	my @own =
	  $includer =~ m!^src/!
	  ? ($includer =~ s![^/]*$!$header!r, "src/$header")
	  : ();

	return (grep { -f } @own, "$server_include/$header")[0];
}

# Returns the name by which a header of the server is included, or undef for another path.
sub server_header
{
	my ($path) = @_;
	return $path =~ m!^\Q$server_include\E/(.*)! ? $1 : undef;
}

# Returns the names that a text of C declares, except for those of variables.  The name of a
# field has a leading dot.  This goes by PostgreSQL's layout of code, which both trees have.
sub names_declared_in
{
	my ($code) = @_;
	my @bodies =
	  $code =~ /\b(?:struct|union)\b[\s\w]*(\{(?:[^{}]++|(?1))*\})/g;
	my @enums = $code =~ /\benum\b[\s\w]*\{([^}]*)\}/g;

	return (
		$code =~ /^extern\s[^;(]*?(\w+)\((?!\*)/mg,
		$code =~ /^(\w+)\(/mg,
		$code =~ /^[ \t]*#\s*define\s+(\w+)/mg,
		$code =~ /\b(?:struct|union|enum)\s+(\w+)\s*\{/g,
		$code =~ /^\}\s*(\w+);/mg,
		$code =~ /^typedef\s[^;{(]*?(\w+);/mg,
		$code =~ /^typedef\s[^;{(]*\(\*(\w+)\)/mg,
		(map { /(?:^|,)\s*(\w+)/g } @enums),
		map   { ".$_" }
		  map { (/(\w+)\s*(?:\[[^]]*\]\s*)*[;,]/g, /\(\*(\w+)\)/g) } @bodies);
}

# For each file that has been read: the paths that it includes.  For each name: the paths that
# declare it.
my (%includes, %declarers);

# Returns, as the keys of a hash, all files that the compiler reads for a file.
sub files_read_for
{
	my @queue = @_;
	my %seen;

	while (my $path = shift @queue)
	{
		next if $seen{$path}++;
		if (!$includes{$path})
		{
			$includes{$path} = [ map { locate($_, $path) // () }
				  without_comments($path) =~ /$include/g ];
			push @{ $declarers{$_} }, $path
			  for names_declared_in(code_of($path));
		}
		push @queue, @{ $includes{$path} };
	}
	return \%seen;
}

# --- the checks of one file -------------------------------------------------

# Prints a finding for each match of the pattern for which "judge" returns a text.
sub search
{
	my ($file, $text, $pattern, $judge) = @_;

	while ($text =~ /$pattern/g)
	{
		my ($match, $offset) = ($+, $-[0]);
		my $finding = $judge->($match) or next;
		printf "%s:%d: %s\n", $file,
		  1 + (substr($text, 0, $offset) =~ tr/\n//), $finding;
	}
}

sub check_version_switches
{
	my ($file) = @_;
	search(
		$file,
		code_of($file),
		qr/\b(PG_VERSION_NUM)\b|^[ \t]*#\s*(?:el)?if.*\b(PG_MAJORVERSION_NUM|CATALOG_VERSION_NO)\b/m,
		sub { "$_[0] switches by version" });
}

sub check_includes
{
	my ($file) = @_;
	search(
		$file,
		without_comments($file),
		$include,
		sub {
			my $header = server_header(locate($_[0], $file) // '') // return;
			return
			  if is_public_header($header)
			  || $public{'partly public headers'}{$header};
			return "header $header is not public";
		});
}

# A public header includes private ones, so their types, fields and macros are within reach.
sub check_names
{
	my ($file) = @_;
	my $is_read = files_read_for($file);
	my %is_judged;

	search(
		$file,
		code_of($file) =~ s/^[ \t]*#\s*include.*//mgr =~ s/->/./gr,
		qr/(\.?\b[A-Za-z_]\w*)/,
		sub {
			my ($name) = @_;
			return if $is_judged{$name}++ || $public{names}{$name};
			return "the server's variable $name is only for its macros"
			  if $public{'variables behind macros'}{$name};

			my @headers = map { server_header($_) }
			  grep { $is_read->{$_} } @{ $declarers{$name} // [] };
			return
			  if !@headers
			  || grep { !defined || is_public_header($_) } @headers;
			return "$name is from $headers[0], which is not public";
		});
}

# The server's variables that are not public are found among the symbols.
sub check_assignments
{
	my ($file)   = @_;
	my $variable = '(' . join('|', sort keys %{ $public{variables} }) . ')';
	my $part     = qr/(?:\s*(?:(?:->|\.)\w+|\[[^]]*\]))*/;

	search(
		$file,
		code_of($file),
		qr/(?<![\w.>])$variable\b$part\s*(?:(?:[-+*\/%|&^]|<<|>>)?=(?!=)|\+\+|--)
		  |(?:\+\+|--|(?<!&)&)$variable\b(?!->)/x,
		sub {
			"the server's variable $_[0] is changed, or its address is taken";
		});
}

# Functions that reach the server's handlers, variables or structures without naming them.
sub check_calls
{
	my ($file) = @_;

	search(
		$file,
		code_of($file),
		qr/(?<![\w.>])(sigaction|pqsignal|signal|dlsym)\s*\(/,
		sub {
			!$public{"callers of $_[0]"}{$file}
			  && "$_[0]() is not for this file";
		});
	search(
		$file,
		without_comments($file),
		qr/\bShmemInit(?:Struct|Hash)\(\s*"(?!pg_leader)([^"]*)"/,
		sub { "shared memory \"$_[0]\" is not pg_leader's" });
}

# The object file shows what macros and declarations of its own hide.
sub check_symbols
{
	my ($file, @symbols) = @_;

	for my $symbol (@symbols)
	{
		next
		  if grep { $public{$_}{$symbol} } 'variables',
		  'variables behind macros', 'assigned', 'names';
		next
		  if grep { is_public_header(server_header($_) // '') }
		  @{ $declarers{$symbol} // [] };
		print "$file: uses the server's $symbol, which is not public\n";
	}
}

# --- all files --------------------------------------------------------------

my @outside = grep { !m!^src/internals/! } @ARGV;
check_version_switches($_) for @outside;

# The others are programs and libraries of their own, or see no header of the server.
my @in_server = grep { !m!^src/(bin|raft|wire)/! } @outside;
my $needed_by = undefined_symbols(
	map  { "$build/" . s/\.c$/.o/r }
	grep { /\.c$/ && -e "$build/$_" } @in_server);

# What the library imports without a version is the server's, libpq's or libmicrohttpd's.
my $imports =
  undefined_symbols('--dynamic', "$build/pg_leader.so")
  ->{"$build/pg_leader.so"};
my %is_of_server = map { $_ => 1 } grep { !/@|^(_|PQ|MHD_)/ } @$imports;

for my $file (@in_server)
{
	check_includes($file);
	check_assignments($file);
	check_calls($file);
	check_names($file) if $is_oldest;
}

# Only now are the headers of all files known that share an object file.
for my $file ($is_oldest ? @in_server : ())
{
	check_symbols($file,
		grep { $is_of_server{$_} }
		  @{ $needed_by->{ "$build/" . $file =~ s/\.c$/.o/r } // [] });
}

# The README has to keep up with the folder, and with the files that move.
my $readme = slurp('src/internals/README.md');
print "src/internals/README.md names src/$_, which does not exist\n"
  for grep { !-f "src/$_" } $readme =~ m!`(\w+/[\w/]+\.[ch])`!g;
print "src/internals/README.md does not mention $_\n"
  for grep { m!^src/(internals/\w+)\.c$! && $readme !~ /`\Q$1\E\.[ch]`/ }
  @ARGV;
