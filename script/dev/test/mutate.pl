#!/usr/bin/perl
# mutate.pl: reads the mutants of src/test/mutants, whose README.md
# describes the format.
#
#	mutate.pl apply NAME TREE	edits the files below TREE, a copy of this tree
#	mutate.pl check NAME...		checks that these mutants match the source, and
#								name a rule and a test that exist
#	mutate.pl check				checks all, and that every rule has a mutant

use strict;
use warnings;

use File::Basename;
use FindBin;

my $top      = "$FindBin::RealBin/../../..";
my $folder   = 'src/test/mutants';
my $document = 'docs/internals/correctness.md';

sub read_file
{
	my ($tree, $file) = @_;

	open my $handle, '<', "$tree/$file"
	  or die "could not read \"$file\": $!\n";
	local $/;
	return scalar <$handle>;
}

# Returns the header fields, and the list of edits under "edits".
sub read_mutant
{
	my ($name) = @_;
	my (%mutant, @edits);

	foreach my $line (split /\n+/, read_file($top, "$folder/$name.mutant"))
	{
		if ($line =~ /^(Bug|Rule|Test|Explore): (.+)$/ && !$mutant{$1})
		{
			$mutant{$1} = $2;
		}
		elsif ($line =~ /^File: (\S+)(?: (\w+)\(\))?$/)
		{
			push @edits, { file => $1, function => $2, '-' => [], '+' => [] };
		}
		elsif (@edits && $line =~ /^([-+]) (.*\S.*)$/)
		{
			push @{ $edits[-1]{$1} }, $2;
		}
		else
		{
			die "unexpected line \"$line\"\n";
		}
	}
	$mutant{$_} or die "\"$_:\" is missing\n" foreach qw(Bug Rule Test);
	die "\"File:\" is missing\n"    if !@edits;
	die "an edit has no old text\n" if grep { !@{ $_->{'-'} } } @edits;
	return { %mutant, edits => \@edits };
}

# Returns the source text with one edit made.
sub apply_edit
{
	my ($source, $edit)     = @_;
	my ($place,  $function) = @$edit{qw(file function)};
	my ($before, $scope, $after) = ('', $source, '');

	if (defined $function)
	{
		($before, $scope, $after) =
		  $source =~ /\A(.*?)(^$function\(.*?^\})(.*)/ms
		  or die "$place has no function $function()\n";
		$place = "$function() of $place";
	}

	# Any white space matches any other, so that a new layout does no harm.
	my @words   = map { split ' ' } @{ $edit->{'-'} };
	my $pattern = join '\s+', map { quotemeta } @words;
	my $new     = join "\n",  @{ $edit->{'+'} };
	my $count   = ($scope =~ s/$pattern/$new/g) || 0;
	die "\"@words\" must occur once in $place, but occurs $count times\n"
	  if $count != 1;
	return $before . $scope . $after;
}

# Returns the new text of each file that the mutant changes.
sub mutated_files
{
	my ($mutant, $tree) = @_;
	my %text;

	foreach my $edit (@{ $mutant->{edits} })
	{
		my $file = $edit->{file};
		$text{$file} =
		  apply_edit($text{$file} // read_file($tree, $file), $edit);
	}
	return %text;
}

sub apply
{
	my ($name, $tree) = @_;
	my %text = eval { mutated_files(read_mutant($name), $tree) }
	  or die "mutant $name: $@";

	foreach my $file (keys %text)
	{
		my $path = "$tree/$file";
		open my $handle, '>', $path or die "could not write \"$path\": $!\n";
		print $handle $text{$file};
		close $handle or die "could not write \"$path\": $!\n";
	}
	return;
}

# Returns all errors, so that one run shows what there is to repair.
sub check
{
	my (@given) = @_;
	my @all = map { basename($_, '.mutant') } glob "'$top/$folder/*.mutant'";
	my @rules = read_file($top, $document) =~ /^\| ([A-Z]\d+) \|/mg;
	my %uses  = map { $_ => 0 } @rules;
	my @errors;

	foreach my $name (@given ? @given : @all)
	{
		eval {
			my $mutant = read_mutant($name);
			my ($rule, $test) = @$mutant{qw(Rule Test)};

			die "$document has no rule $rule\n" if !exists $uses{$rule};
			$uses{$rule}++;
			die "test \"$test\" does not exist\n" if !-e "$top/$test";
			mutated_files($mutant, $top);
			1;
		} or push @errors, "mutant $name: $@";
	}
	return @errors if @given;
	return @errors, map { "rule $_ of $document has no mutant\n" }
	  grep { !$uses{$_} } @rules;
}

my $command = shift // '';
if ($command eq 'apply' && @ARGV == 2)
{
	apply(@ARGV);
}
elsif ($command eq 'check')
{
	my @errors = check(@ARGV);
	print STDERR @errors;
	exit(@errors ? 1 : 0);
}
else
{
	die "usage: mutate.pl apply NAME TREE | check [NAME...]\n";
}
