# The manual agrees with the settings, functions, views and options that exist, and its links lead somewhere.
#
# If this broke, the documents would send a user after a setting, a function, a
# column or an option that does not exist, or would tell a default that is not so;
# links, and references of the source, would lead nowhere.

use strict;
use warnings;

use File::Basename qw(dirname);
use File::Find     qw(find);
use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $top = "$FindBin::RealBin/..";

my $cluster = PgLeader::Cluster->new(failover => 0, nodes => 1);
$cluster->start_all;
$cluster->wait_for_leader;

# Rows of the tables below a heading, or of the whole document: the texts of
# the cells, of those rows that begin with a name in backticks.
sub table_rows
{
	my ($document, $heading) = @_;

	my $text = slurp_file("$top/$document");
	if (defined $heading)
	{
		$text =~ s/\A.*^## \Q$heading\E\n//ms
		  or die "$document has no heading \"$heading\"";
		$text =~ s/^## .*//ms;
	}

	my @rows;
	foreach my $line ($text =~ /^(\|\s*`.*\|)$/mg)
	{
		$line =~ s/^\|\s*|\s*\|$//g;
		push @rows, [ map { s/^`([^`]*)`$/$1/r } split /\s*\|\s*/, $line ];
	}
	return @rows;
}

# Two lists of lines, of which the order counts.
sub same_lines
{
	my ($documented, $real, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	cmp_ok(scalar(@$real), '>', 0, "$name: there are some");
	return is(join("\n", @$documented), join("\n", @$real), $name);
}

# The rows of a query, a line each.
sub lines_of
{
	my ($sql) = @_;
	return map { join ' | ', @$_ } @{ $cluster->ask(0, $sql) };
}

#
# Settings
#

# The sections of a page of the reference, by their headings.
sub sections_of
{
	my ($page) = @_;
	my (undef, %sections) = split /^##+ (.*)\n/m,
	  slurp_file("$top/docs/reference/$page");

	return %sections;
}

my %settings = sections_of('settings.md');
my (@documented, @hidden);
foreach my $name (sort grep { /^[a-z]/ } keys %settings)
{
	my ($default, $when) =
	  $settings{$name} =~
	  /^The default is (?|`(.*?)`|empty())\. A change needs a (\w+)\./m
	  or die "the section of $name has no default";

	push @documented, "pg_leader.$name | $default | $when";
	push @hidden, "pg_leader.$name"
	  if $settings{$name} =~ /pg_read_all_settings/;
}
my @real = lines_of(
	q{SELECT name, boot_val || coalesce(' ' || unit, ''),
		CASE context WHEN 'postmaster' THEN 'restart'
					 WHEN 'sighup' THEN 'reload'
					 ELSE context END
	  FROM pg_settings WHERE name LIKE 'pg\_leader.%'});
same_lines(
	[ sort @documented ],
	[ sort @real ],
	'settings, their defaults, and when they take effect');

#
# Functions and views
#

# A list of functions follows a sentence that says who can call them.
my ($callers, @rights);
@documented = ();
foreach (split /\n/, slurp_file("$top/docs/reference/sql.md"))
{
	$callers = $1 if /^(.*) can call th\w+ functions?:$/;
	my ($name, $arguments, $type) = /^\* `(\w+)(\(.*?\)) \S+ (.*?)`/ or next;

	push @documented, "$name$arguments | $type";
	push @rights,     "$name | $callers";
}
@real = lines_of(
	q{SELECT format('%s(%s)', p.proname,
			 regexp_replace(pg_get_function_identity_arguments(p.oid),
							'(, )?OUT .*', '')),
		pg_get_function_result(p.oid)
	  FROM pg_proc p, pg_depend d, pg_extension e
	  WHERE d.classid = 'pg_proc'::regclass AND d.objid = p.oid
		AND d.refclassid = 'pg_extension'::regclass AND d.refobjid = e.oid
		AND d.deptype = 'e' AND e.extname = 'pg_leader'});
same_lines([ sort @documented ], [ sort @real ], 'functions and their types');

my @views = lines_of(
	q{SELECT c.relname
	  FROM pg_class c, pg_depend d, pg_extension e
	  WHERE d.classid = 'pg_class'::regclass AND d.objid = c.oid
		AND d.refclassid = 'pg_extension'::regclass
		AND d.refobjid = e.oid AND d.deptype = 'e'
		AND e.extname = 'pg_leader'
	  ORDER BY 1});
is( "@views",
	'pg_leader_config pg_leader_findings pg_leader_history'
	  . ' pg_leader_next_failover pg_leader_nodes pg_leader_peers pg_leader_primary_changes pg_leader_readiness'
	  . ' pg_leader_status pg_leader_write_pauses pg_stat_leader pg_stat_leader_drops pg_stat_leader_messages'
	  . ' pg_stat_leader_refusals',
	'the views');

my %columns;
foreach my $view (@views)
{
	@real = lines_of(
		qq{SELECT attname, format_type(atttypid, atttypmod)
		   FROM pg_attribute
		   WHERE attrelid = '$view'::regclass AND attnum > 0
		   ORDER BY attnum});
	@documented =
	  map { "$_->[0] | $_->[1]" }
	  table_rows('docs/reference/sql.md', "View $view");
	same_lines(\@documented, \@real, "columns of $view and their types");
	$columns{$view} = { map { s/ .*//r => 1 } @real };
}

my %sql = sections_of('sql.md');
foreach my $name (qw(drops refusals))
{
	my $reasons = $sql{"View pg_stat_leader_$name"};
	$reasons =~ s/\A.*^\| reason \| .*?\n\|---\|---\|\n//ms;
	$reasons =~ s/^(?!\|).*//ms;
	same_lines(
		[ $reasons =~ /^\| ([a-z ]+) \|/mg ],
		[ lines_of("SELECT reason FROM pg_stat_leader_$name") ],
		"reasons for $name");
}

#
# Who may use them
#

my ($readers) = $sql{Privileges} =~ /^(.*) can read all views\./m;
push @rights, map { "$_ | $readers" } @views;
$cluster->ask(0, 'CREATE ROLE anybody');
my $may =
  q{CASE WHEN has_%1$s_privilege('anybody', oid, '%2$s') THEN 'Every user'
	WHEN has_%1$s_privilege('pg_monitor', oid, '%2$s') THEN 'Members of `pg_monitor`'
	ELSE 'Only superusers' END};
@real = lines_of(
		'SELECT proname, '
	  . sprintf($may, 'function', 'EXECUTE')
	  . q{ FROM pg_proc WHERE proname LIKE 'pg\_leader\_%'
		   UNION ALL SELECT relname, }
	  . sprintf($may, 'table', 'SELECT')
	  . q{ FROM pg_class WHERE relkind = 'v' AND relname ~ '^pg_(stat_)?leader'}
);
same_lines(
	[ sort @rights ],
	[ sort @real ],
	'who may use functions and views');

my $settings =
  q{SELECT name FROM pg_settings WHERE name LIKE 'pg\_leader.%' ORDER BY 1};
my @all = lines_of($settings);
$cluster->ask(0, 'SET ROLE anybody');
my %seen = map { $_ => 1 } lines_of($settings);
$cluster->ask(0, 'RESET ROLE');
same_lines(
	\@hidden,
	[ grep { !$seen{$_} } @all ],
	'settings that not everybody sees');

#
# Commands and options
#

sub help_of
{
	my (@command) = @_;
	return (run_command([ 'pg_leaderctl', @command, '--help=all' ]))[0];
}

my %manual = sections_of('pg_leaderctl.md');
my @commands =
  join('', help_of() =~ /^Commands .*:\n((?:  .*\n)+)/mg) =~ /^  ([a-z-]+)/mg;
same_lines(
	[ sort grep { /^[a-z-]+$/ } keys %manual ],
	[ sort @commands ],
	'commands of pg_leaderctl');
foreach my $command (@commands)
{
	my %takes =
	  map { $_ => 1 } help_of($command) =~ /^  (?:-.,|   ) (--[a-z-]+)/mg;
	my $own = $manual{$command} // '';

	$own .= $manual{'Commands that set up a server'} if $takes{'--unit'};
	$own .= $manual{'Options for a node'}            if $takes{'--udp-port'};
	my %named =
	  map { $_ => 1 } "$own$manual{'Common options'}" =~ /(--[a-z-]+)/g;

	is(join(' ', grep { !$named{$_} } sort keys %takes),
		'', "the manual has the options of $command");
	is(join(' ', grep { !$takes{$_} } $own =~ /[`\[](--[a-z-]+)/g),
		'', '... and no others');
}

#
# Whatever else names them
#

my %exists =
  map { $_ => 1 } lines_of(
	q{SELECT proname FROM pg_proc WHERE proname LIKE 'pg\_leader\_%'
	  UNION ALL
	  SELECT name FROM pg_settings WHERE name LIKE 'pg\_leader.%'}),
  @views;

# t/642_metrics.pl compares these with what a server answers.
$exists{$_} = 1
  foreach map { $_->[0] =~ /(pg_leader_\w+)/g }
  table_rows('docs/reference/http.md', 'Metrics');

# The variables of the role for Ansible
my @variables =
  slurp_file("$top/config/ansible/roles/pg_leader/defaults/main.yml") =~
  /^(\w+):/mg;
same_lines([ map { $_->[0] } table_rows('docs/guide/setup.md', 'Ansible') ],
	\@variables, 'variables of the role');
$exists{$_} = 1 foreach @variables;

my @texts =
  map { s{^\Q$top\E/}{}r } "$top/README.md", "$top/CHANGELOG.md",
  sort glob "$top/docs/*/*.md";
my %is_file = map { $_ => 1 }
  map { slurp_file($_) =~ /^#define \w+\s+"(pg_leader\.\w+)"/mg }
  glob "$top/src/common/*.h";
foreach my $document (@texts)
{
	my @unknown;
	my $text = slurp_file("$top/$document");

	# This page also names files, which the source has to know.
	$text =~ s/`(pg_leader\.\w+)`/$is_file{$1} ? '' : $&/ge
	  if $document eq 'docs/reference/files.md';

	# A setting has the prefix and a dot; what follows a slash is a path.
	foreach my $name ($text =~
		/(?<![\w\/.])(pg_(?:stat_)?leader_\w+(?:\.\w+)?|pg_(?:stat_)?leader\.\w+)/g
	  )
	{
		# Files of the configuration, a directory, a replication slot, and packages.
		next
		  if $name =~
		  /^pg_leader(?:\.conf|\.shared(?:\.conf)?|\.unarchived|\.deb|_catalog|_\d+)$/;
		my ($relation, $column) =
		  $name =~ /^(pg_leader_\w+|pg_stat_leader\w*)\.(\w+)$/;
		push @unknown, $name
		  unless defined $column
		  ? $columns{$relation}{$column}
		  : $exists{$name};
	}
	is("@unknown", '', "$document names only what exists");
}

#
# The examples work with any version of PostgreSQL
#
foreach my $document (grep { !m{^CHANGELOG|/internals/} } @texts)
{
	my $text = slurp_file("$top/$document");

	# Output shows a version, and a major upgrade has to name two.
	$text =~ s/^```(?:text|console)\n.*?^```//gms;
	$text =~ s/^## A major version of PostgreSQL\n.*?(?=^## |\z)//ms;

	my @faults = $text =~ m{(postgresql[/@-]\d\d\b|\b\d\d[/-]main)}g;
	push @faults, '$PG_MAJOR is not defined'
	  if $text =~ /\$PG_MAJOR/
	  && $document ne 'docs/guide/setup.md'
	  && index($text, 'setup.md#before-you-begin') < 0;
	is("@faults", '', "the examples of $document name no version");
}

#
# The manual shows one way to make a cluster, and describes the present version
#

# The command setup in the examples of a section, without the place of the secret.
sub setup_commands
{
	my ($document, $heading) = @_;
	my ($text) = slurp_file("$top/$document") =~ /^## $heading\n(.*?)^## /ms;

	return $text =~ /^sudo (pg_leaderctl setup .*--secret-file)=\S+$/mg;
}
same_lines(
	[ setup_commands('README.md',           'Quick start') ],
	[ setup_commands('docs/guide/setup.md', 'A cluster for a trial') ],
	'the README makes a cluster as the guide does');

# A duration or a ratio is no version.
my $release = qr/\b(?:versions?|pg_leader|before|than|to|from)\s+0\.\d\b
	(?!\s+(?:s\b|seconds|to\b))/xi;
my @diaries = grep { slurp_file("$top/$_") =~ $release }
  grep { !m{^CHANGELOG|/upgrade\.md$} } @texts;
is("@diaries", '', 'only the page on upgrades names versions of pg_leader');

#
# Links between the documents, and what the source refers to
#

# The headings of a document, as they are written.
sub headings_of
{
	my ($document) = @_;

	my $text = slurp_file("$top/$document");
	$text =~ s/^```.*?^```//gms;
	return $text =~ /^#+ (.*)$/mg;
}

# The name that a link gives to a heading.
sub anchor_of
{
	my ($heading) = @_;
	return lc($heading) =~ s/[^\w\- ]//gr =~ tr/ /-/r;
}

foreach my $document (@texts, 'CONTRIBUTING.md', 'src/README.md')
{
	my @broken;
	my $folder = dirname($document);
	my $text   = slurp_file("$top/$document");
	$text =~ s/^```.*?^```//gms;

	while ($text =~ /\]\(([^):#]*)(?:#([^)]+))?\)/g)
	{
		my ($file, $anchor) = ($1 eq '' ? $document : "$folder/$1", $2);
		push @broken, $& and next unless -e "$top/$file";
		push @broken, $&
		  if defined $anchor
		  && index(slurp_file("$top/$file"), qq{<a id="$anchor">}) < 0
		  && !grep { anchor_of($_) eq $anchor } headings_of($file);
	}
	push @broken, grep { !-e "$top/$_" } $text =~ m{`(src/[\w/.]+)`}g;
	is("@broken", '', "links of $document lead somewhere");
}

my @sources;
find(
	{
		no_chdir => 1,
		wanted   => sub { push @sources, $_ if /\.(?:[ch]|txt|md|mutant)$/ }
	},
	"$top/src");
my @broken;
my $references = 0;
foreach my $source (@sources)
{
	my $text = slurp_file($source) =~ s/\n[\s#*]+/ /gr;

	while ($text =~ /(docs\/[\w\/]+\.md)((?:(?:,| and) "[^"]+")*)/g)
	{
		my ($document, $headings) = ($1, $2);
		my @exist = -e "$top/$document" ? headings_of($document) : ();
		$references++;
		push @broken, "$source: $document$headings"
		  if !@exist
		  || grep {
			my $heading = $_;
			!grep { $_ eq $heading } @exist
		  } $headings =~ /"([^"]+)"/g;
	}
}
cmp_ok($references, '>', 0, 'the source refers to documents');
is(join("\n", @broken), '', 'what the source refers to exists');

my $core = join '', map { slurp_file($_) } glob "$top/src/raft/*.c";
my ($rules) =
  slurp_file("$top/docs/internals/correctness.md") =~
  /^## Rules\n(.*?)^## /ms;
my @functions = $rules =~ /`(\w+)\(\)`/g;
cmp_ok(scalar(@functions), '>', 0, 'the rules name functions');
is(join(' ', grep { $core !~ /^$_\(/m } @functions),
	'', 'functions of the rules exist');

$cluster->stop_all;
done_testing();
