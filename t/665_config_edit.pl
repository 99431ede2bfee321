# "pg_leaderctl config edit", with scripts as editors.
#
# If this broke, an edit would be lost when it is refused, or would undo what somebody else has changed
# while the editor was open.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use File::Basename qw(dirname);
use File::Path     qw(rmtree);
use IO::Pty;
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Configuration;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster = PgLeader::Cluster->new;
my ($host)  = $cluster->standbys($cluster->start_database);
my $data    = $cluster->node($host)->data_dir;
my $folder  = PostgreSQL::Test::Utils::tempdir();
my $scripts = 0;

# The shell must not interpret the name of the file.
my $temporary = "$folder/it's a \$folder";
mkdir $temporary or die "could not create $temporary: $!";

delete @ENV{qw(VISUAL EDITOR)};

# Returns the command of an editor that runs this script, with the file as $1.
sub editor
{
	my ($script) = @_;
	my $path = "$folder/editor" . $scripts++;

	append_to_file($path, "set -e\n$script\n");
	return "sh '$path'";
}

# Returns the files of the edits that are kept.
sub kept
{
	return map { "$temporary/$_/cluster.conf" }
	  grep { /^pg_leader_edit/ } slurp_dir($temporary);
}

sub config_ok
{
	my ($arguments, @rest) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	local $ENV{TMPDIR} = $temporary;

	return typed_ok($cluster, $host, [ 'config', @$arguments ], @rest);
}

sub edit_ok
{
	my ($script, $arguments, @rest) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	local $ENV{EDITOR} = editor($script);

	return config_ok([ 'edit', @$arguments ], @rest);
}

# Runs the command with a terminal, at which the answer is typed.  Returns its status and all its output.
sub edit_at_terminal
{
	my ($answer, @arguments) = @_;
	my $terminal = IO::Pty->new;
	my ($screen, $errors) = ('', '');

	delete local @ENV{qw(PGHOST PGPORT PGDATABASE)};
	local $ENV{TMPDIR} = $temporary;
	syswrite $terminal, $answer;
	IPC::Run::run(
		[ qw(pg_leaderctl config edit -D), $data, @arguments ],
		'<',
		$terminal->slave,
		'>',
		$terminal->slave,
		'2>',
		\$errors,
		IPC::Run::timeout($PostgreSQL::Test::Utils::timeout_default));
	my $status = $? >> 8;
	$terminal->close_slave;
	1 while sysread $terminal, $screen, 65536, length $screen;
	return "$status: $screen$errors" =~ s/\r//gr;
}

sub shared
{
	delete local @ENV{qw(PGHOST PGPORT PGDATABASE)};
	return (ctl('-D', $data, qw(config export)))[1];
}

my $other   = "pg_leaderctl -q -D '$data' config";
my $is_kept = qr/The edit is kept in "\Q$temporary\E/;

# --- Nothing to apply

config_ok(
	[qw(edit --yes)], 3,
	qr/needs a terminal/,
	'the default editor needs a terminal');
edit_ok('false', [], 3, qr/needs a terminal/, '... and so does the question');
edit_ok('false', [qw(a b)], 3, qr/at most one file/, 'two files are refused');
edit_ok(
	'echo "# remark" >>"$1"',
	['--yes'], 0,
	qr/nothing was changed/,
	'a comment is no change');
is( edit_ok('echo noise', [qw(--yes --json)], 0, qr/noise/, 'nor is no edit'),
	qq({"changed":false}\n),
	'... and the editor does not disturb the JSON');
edit_ok(
	'exit 7', ['--yes'], 1,
	qr/editor has failed.*exit code 7/s,
	'an editor fails');
edit_ok(
	'rm "$1"', ['--yes'], 1,
	qr/removed the file/,
	'an editor removes the file');
{
	local $ENV{VISUAL} = 'true';
	edit_ok(
		'false', ['--yes'], 0,
		qr/nothing was changed/,
		'VISUAL comes before EDITOR');
}
{
	local $ENV{PATH} = "$folder:$ENV{PATH}";
	append_to_file("$folder/editor", "#!/bin/sh\necho by default\n");
	chmod 0755, "$folder/editor";
	like(
		edit_at_terminal(''),
		qr/\A0: by default\nnothing was changed/,
		"without both, the system's editor runs");
}
is_deeply([ kept() ], [], 'none of that leaves a file');

# --- An edit is kept until it is applied

foreach my $script ('echo unsaved >"$1.swp"', 'echo "work_mem = 9 MB" >>"$1"')
{
	rmtree(dirname $_) foreach kept();
	edit_ok(
		"$script; exit 1",
		['--yes'], 1,
		qr/editor has failed.*$is_kept/s,
		"an editor fails after $script");
}
my ($file) = kept();
is((stat dirname $file)[2] & 0777, 0700, '... and the edit is private');

edit_ok('false', [ '--yes', $file ],
	1, $is_kept, 'another failure keeps it too');
edit_ok(
	'kill -TERM $PPID; exec tail -f /dev/null',
	[ '--yes', $file ],
	1, $is_kept, '... as does SIGTERM');
edit_ok(
	'kill -INT $PPID; kill -QUIT $PPID',
	[ '--yes', $file ],
	1,
	qr/line 5 .* not quoted.*$is_kept/s,
	'Control-C is left to the editor, and a wrong line is refused');
edit_ok(
	q{sed -i 's/9 MB/much/' "$1"},
	[ '--yes', $file ],
	1,
	qr/invalid value.*$is_kept/s,
	'the nodes refuse a value');
edit_ok(
	q{sed -i 's/much/9MB/' "$1"},
	[ '--dry-run', $file ],
	0,
	qr/\+ work_mem = '9MB'\nnothing was changed.*$is_kept/s,
	'a dry run shows the difference');
{
	local $ENV{EDITOR} = editor('test -t 0; test -t 1');

	like(
		edit_at_terminal($_, $file),
		qr/\A1: .*\[y\/N\].*not confirmed.*$is_kept/s,
		'the user declines') foreach "\n", "no\n", "\cD";
	is(shared(), '', 'nothing has been changed so far');
	like(
		edit_at_terminal("y\n", $file),
		qr/\A0: .*\+ work_mem = '9MB'\nApply.*9MB .* applied/s,
		'the user agrees');
}
setting_ok($cluster, 'work_mem', '9MB', '... all nodes have the value');
is_deeply([ kept() ], [], '... and the file is removed');
{
	local $ENV{EDITOR} =
	  editor(q{echo 'pg_leader.commit_quorum = off' >>"$1"; touch "$1.swp"});

	like(
		edit_at_terminal("n\n"),
		qr/\A1: (?=.*would end the wait of commits).*not confirmed/s,
		'the user learns the cost before the answer');
}
($file) = kept();
edit_ok(
	q{sed -i /commit_quorum/d "$1"},
	[ '--yes', $file ],
	0, $is_kept, 'an edit that is continued in vain keeps a swap file');
edit_ok(
	q{rm "$1.swp"}, [ '--yes', $file ],
	0,              qr/changes no setting/,
	'without one');
is_deeply([ kept() ], [], '... it is removed');

# --- Somebody else makes a change while the editor is open

edit_ok(
	qq{$other set temp_buffers=9MB
	{ echo '[pg_hba.conf]'; echo 'local all writer reject'; $other hba; echo '[end]'; } >"\$1"},
	['--yes'],
	0,
	qr/- work_mem = '9MB'\n\+ \[pg_hba.conf\]\n\+ local all writer reject/,
	'a setting is removed, and rules are added');
like(
	shared(),
	qr/\Atemp_buffers = '9MB'\n\n\[pg_hba.conf\]\nlocal all writer reject/,
	'... and the change of another setting stays');

edit_ok(
	qq{$other set temp_buffers=10MB; sed -i 's/9MB/11MB/; /writer/d' "\$1"},
	['--yes'],
	1,
	qr/somebody else has changed temp_buffers meanwhile.*$is_kept/s,
	'a change of the same setting is a conflict');
($file) = kept();
like(
	slurp_file($file),
	qr/^temp_buffers = '11MB'.*^<<<<<<<.*^\+ temp_buffers = '10MB'/ms,
	'... and the file has both');
edit_ok(
	'true', [ '--yes', $file ],
	1,
	qr/not of the form/,
	'it cannot be overlooked');
like(shared(), qr/'10MB'.*writer/s, '... so no part of the edit is applied');
edit_ok(
	q{sed -i '/^<<<<<<</,$d' "$1"},
	[ '--yes', $file ],
	0,
	qr/- temp_buffers = '10MB'\n\+ temp_buffers = '11MB'.*removed: local all writer/s,
	'the merged edit is applied');

# --- A change by SQL is committed after the edit's last comparison

# Returns the status and the output of an edit of temp_buffers, whose change has to wait for that transaction.
sub edit_behind
{
	my ($name, $value, $edited) = @_;
	my $id      = $cluster->wait_until_healthy;
	my $primary = $cluster->node($id);
	my $output  = '';

	$cluster->ask($id, 'BEGIN');
	$cluster->ask($id, "SELECT pg_leader_set_config('$name', '$value')");
	delete local @ENV{qw(PGHOST PGPORT PGDATABASE)};
	local $ENV{TMPDIR} = $temporary;
	local $ENV{EDITOR} =
	  editor(qq{sed -i 's/^temp_buffers.*/temp_buffers = $edited/' "\$1"});
	my $run = IPC::Run::start(
		[ qw(pg_leaderctl config edit --yes -D), $primary->data_dir ],
		'<', \undef, '>&', \$output);

	$primary->poll_query_until('postgres',
		'SELECT count(*) > 0 FROM pg_locks WHERE NOT granted')
	  or die 'the edit does not wait';
	$cluster->ask($id, 'COMMIT');
	$run->finish;
	return ($? >> 8) . ": $output";
}

like(
	edit_behind(temp_buffers => '12MB', '13MB'),
	qr/\A1: .*somebody else has changed temp_buffers meanwhile/s,
	'a change at the last moment is a conflict too');
like(shared(), qr/temp_buffers = '12MB'/, '... and is not overwritten');
rmtree(dirname $_) foreach kept();
like(edit_behind(work_mem => '12MB', '13MB'),
	qr/\A0: /, 'that of another setting is none');
like(
	shared(),
	qr/temp_buffers = '13MB'\nwork_mem = '12MB'/,
	'... and both changes stay');

# --- Removals

{
	local $ENV{EDITOR} = editor(': >"$1"');
	like(
		edit_at_terminal("y\n"),
		qr/\A1: .*file is empty.*--yes/s,
		'an emptied file needs --yes');
}
($file) = kept();

# The command would remove the directory of the file.
foreach my $case (
	[ 'config/cluster.conf',           'config/original.conf' ],
	[ 'pg_leader_edit.a/other.conf',   'pg_leader_edit.a/original.conf' ],
	[ 'pg_leader_edit.b/cluster.conf', 'pg_leader_edit.b/other.conf' ])
{
	mkdir dirname "$folder/$case->[0]";
	append_to_file("$folder/$_", '') foreach @$case;
	edit_ok(
		'true', [ '--yes', "$folder/$case->[0]" ],
		1,
		qr/is not an edit/,
		"$case->[0] cannot be continued");
}
symlink dirname($file), "$folder/pg_leader_edit.c"
  or die "could not link: $!";
edit_ok(
	'true', [ '--yes', "$folder/pg_leader_edit.c/cluster.conf" ],
	1,
	qr/not a directory of this user/,
	'... nor can a file behind a link');

edit_ok('true', [ '--yes', $file ],
	0, qr/- \[end\]/, 'with --yes, it is applied');
is(shared(), '', '... and nothing is shared');

done_testing();
