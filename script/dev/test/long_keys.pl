#!/usr/bin/perl
# long_keys.pl FILES [TESTS...]: prints the keys under which check_long.sh remembers its results.
#
# FILES lists the files of the tree.  The first line of the output is a hash of the product.  A line for each further
# argument follows, with a hash of the product and of one part's own tests.
#
# Such an argument has patterns for the shell, which name the files and folders where those tests begin.  The tests also
# include each module, program, script and page that one of them names.  Comments in C, Perl, shell and make count for
# nothing.

use strict;
use warnings;

use Digest::SHA qw(sha1_hex);

my $not_product = qr{
	^(?:t|bench|docs|expected|src/test|script/dev)/ | ^sql/(?!pg_leader--) | ^\. | \.md$ |
	^(?:typedefs\.list|regress\.conf)$}x;

# Many scripts name these, but no result depends on them.
my $bystanders = qr{/(?:install_packages\.sh|times\.txt|long_results\.txt)$};

sub slurp
{
	my ($path) = @_;

	open my $file, '<', $path or die "could not read \"$path\": $!\n";
	local $/ = undef;
	my $text = readline($file) // '';
	close $file;
	return $text;
}

sub without_comments
{
	my ($path) = @_;
	my $text = slurp($path);

	if ($path =~ /\.[ch]$/)
	{
		$text =~
		  s{("(?:\\.|[^"\\])*+"|'(?:\\.|[^'\\])*+')|/\*.*?\*/}{$1 // ' '}gse;
		return $text =~ s/\s*\n\s*/\n/gr =~ s/\A\s+//r;
	}
	return $text unless $path =~ /(?:\.(?:pl|pm|sh|mk)|Makefile)$/;
	return $text =~ s/^[ \t]*(?:#(?!!).*)?\n//mgr;
}

# Returns the word by which a test names that file, or nothing if none does.
sub name_of
{
	my ($path) = @_;

	return if $path !~ $not_product || $path =~ $bystanders;
	return $1 =~ s{/}{::}gr if $path =~ m{^t/lib/(.*)\.pm$};
	return $1 if $path =~ m{^t/programs/(.*)\.c$} || $path =~ m{([^/]*)\.pm$};
	return $path =~ m{([^/]*\.(?:pl|sh|mk|md|yml))$};
}

my ($list, @parts) = @ARGV;
my @files = sort split /\n/,
  slurp($list // die "usage: long_keys.pl FILES [TESTS...]\n");
my %text = map { $_ => without_comments($_) } @files;
my %hash = map { $_ => sha1_hex("$_\n$text{$_}") } @files;
my (%named, %mentions);

foreach my $path (@files)
{
	push @{ $named{$_} }, $path foreach name_of($path);
}

# A page only links to others.
sub mentioned_by
{
	my ($path) = @_;

	return if $path =~ /\.md$/;
	$mentions{$path} //= [ map { @{ $named{$_} // [] } }
		  $text{$path} =~ /(\w+(?:::\w+)*(?:\.\w+)?)/g ];
	return @{ $mentions{$path} };
}

sub files_at
{
	my ($pattern) = @_;
	my %is_given  = map { $_ => 1 } glob $pattern;
	my @found     = grep {
		my $path = $_;
		$path =~ s{/?[^/]*$}{} until $path eq '' || $is_given{$path};
		$path ne '';
	} @files;

	return @found ? @found : die "no file matches \"$pattern\"\n";
}

my $product = sha1_hex(@hash{ grep { !/$not_product/ } @files });

print substr($product, 0, 12), "\n";
foreach my $patterns (@parts)
{
	my @waiting = map { files_at($_) } split ' ', $patterns;
	my %is_own;

	while (my $path = shift @waiting)
	{
		push @waiting, mentioned_by($path)
		  unless $path =~ $bystanders || $is_own{$path}++;
	}
	print substr(sha1_hex($product, @hash{ sort keys %is_own }), 0, 12), "\n";
}
