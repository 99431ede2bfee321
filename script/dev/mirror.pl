#!/usr/bin/perl
# mirror.pl [--unite=HEADERS] SOURCE MIRROR
#
# Makes the folder MIRROR hold all that "make install" needs of the source tree SOURCE, so that an
# ordinary PGXS build can run there.  A file is written only if its content has changed, and so make
# compiles no more than it has to.  What the build has made stays.
#
# With --unite, the C files of a folder are joined into a few, because a compiler that does not
# optimize spends most of its time on PostgreSQL's headers.  A joined file has the name of its first
# part, and "#line" keeps the true names in messages and for the debugger.  Two files are never
# joined if one uses a word that is a private name of the other: C would silently make one variable
# of two that are both declared "static int count;".  Nor is a file joined if one of its private
# names is also in a header, of the tree or of PostgreSQL's folder HEADERS.
use strict;
use warnings;

use Digest::SHA    qw(sha1_hex);
use File::Basename qw(basename dirname);
use File::Find     qw(find);
use File::Path     qw(make_path);
use Getopt::Long   qw(GetOptions);
use List::Util     qw(any first);

GetOptions('unite=s' => \my $headers) && @ARGV == 2
  or die "usage: mirror.pl [--unite=HEADERS] SOURCE MIRROR\n";
my ($source, $mirror) = @ARGV;

my $digest_file = '.digest';
my $not_needed =
  qr{^(?:\..*|build|tmp_.*|log|results|bench|src/test|t/.*\.pl)$};
my $is_built =
  qr{\.(?:o|d|a|bc|so)$|^src/exports\.list$|^src/bin/pg_leaderctl$};

sub slurp
{
	my ($path) = @_;
	open my $file, '<:raw', $path or die "could not read \"$path\": $!\n";
	local $/;
	return scalar <$file>;
}

# Returns the paths of the sources below a folder, relative to it.
sub sources_in
{
	my ($top) = @_;
	my @paths;
	my $visit = sub {
		return if $_ eq $top;
		my $path = substr $_, length($top) + 1;
		return $File::Find::prune = 1 if $path =~ $not_needed;
		push @paths, $path if $path !~ $is_built && -f;
	};

	find({ wanted => $visit, no_chdir => 1 }, $top);
	return @paths;
}

# Returns C code without its comments and strings.
sub bare_code
{
	my ($text) = @_;
	return $text =~
	  s{"(?:[^"\\\n]++|\\.)*+"|'(?:[^'\\\n]|\\.)*+'|/\*.*?\*/}{ }gsr;
}

# Returns the names of the macros, types, constants and static objects that bare code defines.  This
# relies on the layout of "make format": only what is outside of functions begins in the first column.
sub defined_names
{
	my ($code) = @_;

	return map { /\w+/g } (
		$code =~ /^\s*#\s*define\s+(\w+)/mg,
		$code =~
		  /^(?:typedef|static)\b[^;=(){}]*\(\s*\*\s*(?:const\s+)?(\w+)/mg,
		$code =~
		  /^(?:typedef|static)\b(?:[^;=(){}\[]|pg_attribute_\w+\([^()]*\))*?\b(?!pg_attribute_)(\w+)\s*[;=(\[]/mg,
		$code =~ /^static\b[^;(){}]*?((?:,[\s*]*\w+)+)\s*[;=]/mg,
		$code =~
		  /^(?:typedef |static |const )*(?:struct|union|enum)\s+(\w+)\s*\{/mg,
		$code =~ /^\}[\t *]*(?:const )?(\w+)/mg,
		map { /(?:^|,)\s*(\w+)/g }
		  $code =~ /^(?:typedef |static )?enum\b[\w\s]*\{([^}]*)\}/mg);
}

sub have_common_key
{
	my ($few, $many) = @_;
	return any { $many->{$_} } keys %$few;
}

# Replaces the C files among these, which map paths to contents, by fewer.
sub unite
{
	my ($files) = @_;
	my $rules = join "\n",
	  @$files{ grep { m{(?:^|/)Makefile$} } keys %$files };
	my @headers = @$files{ grep { /\.h$/ } keys %$files };
	find(
		{
			wanted   => sub { push @headers, slurp($_) if /\.h$/ },
			no_chdir => 1
		},
		"$headers/");
	my %of_headers = map { $_ => 1 }
	  map { (defined_names($_), /^extern\b[^;(]*?(\w+)\s*[;(\[]/mg) }
	  map { bare_code($_) } @headers;
	my %units_of;

	foreach my $path (sort grep { m{^src/.*\.c$} } keys %$files)
	{
		my $stem = basename($path, '.c');
		my $code = bare_code($files->{$path});

		# A file stays alone if it has a rule of its own, or changes what headers mean.
		next if $rules =~ /(?:\b|_)\Q$stem\E\.o\b/;
		next if $code  =~ /^#\s*(?:undef|pragma)\b/m;
		next if $code  =~ /^#\s*define\b(*COMMIT).*^#\s*include\b/ms;

		# So it does if a header that another file includes could have one of its names.
		my %private = map { $_ => 1 } defined_names($code);
		next if have_common_key(\%private, \%of_headers);

		my %words = map { $_ => 1 } $code =~ /\w+/g;
		my $units = $units_of{ dirname($path) } //= [];
		my $unit  = first
		{
				 !have_common_key(\%private,     $_->{words})
			  && !have_common_key($_->{private}, \%words)
		} @$units;
		my $text = "#line 1 \"$path\"\n" . delete $files->{$path};

		push @$units, $unit = { path => $path } unless $unit;
		$unit->{private}{$_} = 1 for keys %private;
		$unit->{words}{$_}   = 1 for keys %words;
		$files->{ $unit->{path} } .= $text;
	}
	return;
}

# By way of another name, so that an interruption leaves no part of a file.
sub update
{
	my ($path, $content) = @_;
	my $target = "$mirror/$path";
	my $mode   = -x "$source/$path" ? 0755 : 0644;

	return if -f $target && slurp($target) eq $content;
	make_path(dirname($target));
	open my $file, '>:raw', "$target.new"
	  or die "could not create \"$target.new\": $!\n";
	print($file $content)
	  && close($file)
	  && chmod($mode, "$target.new")
	  && rename("$target.new", $target)
	  or die "could not write \"$target\": $!\n";
	return;
}

my %files = map { $_ => slurp("$source/$_") } sources_in($source);
die "\"$source\" is no source tree\n" unless $files{Makefile};

# Most calls find nothing changed.  The digest is there only while the mirror is complete.
my $digest = sha1_hex(
	slurp(__FILE__),
	$headers // '',
	map { ($_, sha1_hex($files{$_})) } sort keys %files);
exit if -f "$mirror/$digest_file" && slurp("$mirror/$digest_file") eq $digest;
unlink "$mirror/$digest_file";

unite(\%files) if defined $headers;
make_path($mirror);
foreach my $path (grep { !exists $files{$_} } sources_in($mirror))
{
	# Without their library and program, make notices that an object has gone.
	my @linked = $path =~ /\.c$/ ? qw(pg_leader.so src/bin/pg_leaderctl) : ();

	unlink map { "$mirror/$_" } @linked;
	unlink "$mirror/$path" or die "could not remove \"$mirror/$path\": $!\n";
}
update($_,           $files{$_}) for keys %files;
update($digest_file, $digest);
