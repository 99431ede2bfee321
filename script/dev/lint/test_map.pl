#!/usr/bin/perl
# test_map.pl: compares t/README.md with the TAP tests, the commands and the settings, and checks
# the first line of each test.  Prints one line for each finding.  Runs at the top of the tree.
use strict;
use warnings;

sub slurp
{
	my ($path) = @_;

	open my $file, '<', $path or die "could not open \"$path\": $!\n";
	local $/;
	return scalar <$file>;
}

my $map = slurp('t/README.md');

# Returns the part of the map below that heading.
sub section
{
	my ($title) = @_;
	my ($text)  = $map =~ /^## \Q$title\E\n(.*?)(?=^## |\z)/ms
	  or die "t/README.md has no section \"$title\"\n";

	return $text;
}

my $features = section('Features');
my %file_of;
foreach my $path (glob 't/*.pl')
{
	my ($name, $number) = $path =~ m{^t/((\d{3})_\w+\.pl)$}
	  or print "$path is not named NNN_subject.pl\n" and next;

	print "$path has the same number as t/$file_of{$number}\n"
	  if $file_of{$number};
	$file_of{$number} = $name;
	print "$path is missing from the features in t/README.md\n"
	  if $features !~ /`\Q$name\E`/;

	# The subject is a paragraph of one line, so the first line of a longer text does not pass for one.
	print "$path does not begin with a line that names its subject\n"
	  if slurp($path) !~ /\A# (?!If this broke)\S.*\.\n#?\n/;
}

print "t/README.md names t/$_, which does not exist\n"
  foreach grep { !-f "t/$_" } $map =~ /\b(\d{3}_\w+\.pl)\b/g;
print "t/README.md names number $_, which no test has\n"
  foreach grep { !$file_of{$_} } $map =~ /`(\d{3})`/g;

my %names = (
	Commands =>
	  [ slurp('src/bin/usage/syntax.c') =~ /"([a-z-]+)", ctl_commands_/g ],
	Settings => [
		slurp('src/guc_definitions.c') =~
		  /DefineCustom\w+\("pg_leader\.(\w+)"/g
	]);
foreach my $title (sort keys %names)
{
	my $text = section($title);

	die "the source has no \L$title\E where this script looks for them\n"
	  unless @{ $names{$title} };
	print "\"$_\" is missing from the \L$title\E in t/README.md\n"
	  foreach grep { $text !~ /^\|.*`\Q$_\E`/m } @{ $names{$title} };
}
