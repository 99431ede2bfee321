# The refusal of a server whose structures or version differ from those of the build.
#
# If this broke, pg_leader would read and write at wrong places in the shared memory of a
# server that it was not built for.
# layout_probe.c makes the check with other sizes.

use strict;
use warnings;

use File::Basename;
use File::Path qw(make_path);
use FindBin;
use IPC::Run;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Build;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $sources  = "$FindBin::RealBin/../src";
my $headers  = PgLeader::Build::server_headers();
my $database = PgLeader::Cluster->new(nodes => 1);
my $id       = $database->start_database;

# The log of a start with pg_leader and the probe, if that start fails.
sub refusal
{
	my @options = @_;
	my $probe =
	  PgLeader::Build::module('layout_probe', "-I$sources", '-Wl,-Bsymbolic',
		@options);
	my $from = $database->log_size($id);

	return $database->log_of($id, $from)
	  unless $database->try_start($id,
		"-c shared_preload_libraries=pg_leader,$probe");
	$database->stop('fast', $id);
	return 'it has started';
}

$database->stop('fast', $id);
my $message =
  'pg_leader was built for another size of structure PGPROC than this server has';
like_now(
	refusal('-DDISPLACE'),
	qr/FATAL: +$message.*HINT: +Build pg_leader again/s,
	'pg_leader checks the server at its start');

# The check is built with a header in which one structure has a further field.

foreach my $case (
	[ ReplicationSlot  => 'replication/slot.h' ],
	[ WalSnd           => 'replication/walsender_private.h' ],
	[ PGPROC           => 'storage/proc.h' ],
	[ RmgrData         => 'access/xlog_internal.h' ],
	[ BufferDescPadded => 'storage/buf_internals.h' ],
	[ LWLockPadded     => 'storage/lwlock.h' ])
{
	my ($structure, $header) = @$case;
	my $folder = PostgreSQL::Test::Utils::tempdir();
	my $text   = slurp_file("$headers/$header");

	$text =~
	  s/^((?:typedef )?(?:struct|union) $structure\n\{.*?^)\}/$1char added[136];}/ms
	  or die "$header does not define $structure";
	make_path(dirname("$folder/$header"));
	append_to_file("$folder/$header", $text);
	like_now(
		refusal("-I$folder"),
		qr/FATAL: .* another size of structure $structure than/,
		"another size of $structure is refused");
}
is_now(refusal(), 'it has started', 'the right headers are accepted');

foreach my $version (140012, 200000)
{
	my $program = qq{#include "postgres.h"\n#undef PG_VERSION_NUM\n}
	  . qq{#define PG_VERSION_NUM $version\n#include "internals/compat.h"\n};
	my $errors;

	IPC::Run::run(
		[
			$ENV{CC} // 'cc', qw(-E -o /dev/null -x c -),
			"-I$sources",     "-I$headers"
		],
		'<',
		\$program,
		'2>',
		\$errors);
	like(
		$errors,
		qr/error: .*pg_leader needs PostgreSQL 15, 16, 17, 18 or 19/,
		"version $version does not compile");
}

done_testing();
