
=head1 NAME

PgLeader::Runbook - runs the commands of the manual's pages, as they stand there

=head1 SYNOPSIS

  use PgLeader::Hosts;
  use PgLeader::Runbook;

  my $site = PgLeader::Runbook->new('Debian');
  $site->create_database;
  $site->follow('setup.md', $_) foreach 'Make the secret', 'A cluster for a trial';
  $site->check_rows('a new cluster');

=head1 DESCRIPTION

Five hosts, C<db0> to C<db4>, in the namespaces that PgLeader::Hosts has entered.  Each
has its own home directory, F</run/postgresql> and, with Debian's layout,
F</etc/postgresql>.  The test's user is C<postgres> there.  Debian's tools are the real
ones; only C<ssh> and C<scp> are stand-ins.

The pages print the commands for Debian with systemd.  They are read as "Other layouts" in
F<setup.md> says: without C<sudo>, with the layout's paths, and with C<pg_ctlcluster> or
C<pg_ctl> for C<systemctl>.  A test's own commands may also use C<$PGDATA>, C<$CONF>,
C<$PRIMARY>, C<$NODE> (the host's number) and the shell functions below.
Of the test's environment, only C<PATH> and the time limit of L<PgLeader::Limits> are passed on.

A page says where a block of commands runs in the sentence before it, such as "On
`db1` and `db2`:" or "On each standby:".

The procedures that the manual does not show, but that have to keep working, are in
F<Runbook/variants.md>, which is read like any page.

=cut

package PgLeader::Runbook;

use strict;
use warnings;

use Cwd            qw(abs_path);
use File::Basename qw(dirname);
use File::Path     qw(make_path);
use IPC::Run;
use PgLeader::Build;
use PgLeader::Limits;
use PgLeader::Names;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(time usleep);

my $docs = dirname(abs_path(__FILE__)) . '/../../../docs';
my @all  = (0 .. 4);

my ($bindir)  = grep { -x "$_/postgres" } split /:/, $ENV{PATH};
my ($version) = `$bindir/postgres --version` =~ /(\d+)/;

my %definitions = (plain => <<'PLAIN', Debian => <<"DEBIAN");
CONF=$PGDATA
control() { mkdir -p -m 700 "$PGDATA.pg_leader" && pg_ctl -l "$PGDATA.pg_leader/server.log" "$1"; }
PLAIN
PG_MAJOR=$version
CONF=/etc/postgresql/$version/main PATH=/usr/lib/postgresql/$version/bin:\$PATH
control() { pg_ctlcluster $version main "\$1"; }
DEBIAN

my $functions = <<'END';
server() {      # ACTION: like systemctl, it does not mind stopping a server that is down
    [[ $1 == stop && ! -e $PGDATA/postmaster.pid ]] || control "$1"
}
configure() {   # NAME [VALUE]: replaces a node's own setting; without a value, removes it
    sed -i "/^\s*$1\b/d" "$CONF"/*.conf "$PGDATA/postgresql.auto.conf" &&
    if [ $# -gt 1 ]; then echo "$1 = '$2'" >> "$CONF/postgresql.conf"; fi
}
ready() {       # waits until this node has its role, and accepts writes or follows the primary
    until psql -XAtc "SELECT takes_writes OR s.leader_id IS NOT NULL AND coalesce(server_state = 'streaming', true)
        FROM pg_leader_status s, pg_leader_nodes WHERE is_self AND node_role = wanted_role" | grep -qx t
    do sleep 0.2; done
}
END

# There is one in a test.
my $site;

END
{
	local $? = $?;
	if (defined $site)
	{
		$site->{writer}->kill_kill if defined $site->{writer};
		$_->signal('TERM') foreach values %{ $site->{jobs} };
		$site->_retire($_) foreach @all;
	}
}

sub _shell
{
	my ($command) = @_;
	system_or_bail('sh', '-ec', $command);
	return;
}

=head1 FUNCTIONS AND METHODS

=over

=item PgLeader::Runbook::blocks($page, $heading)

The code blocks of a page, or of one section: each with C<language>, C<text>, and
C<where>, the sentence before it.  Blocks of C<text>, which show output, are left out.  The page
F<README.md> is the one at the top of the tree.  It is an error if a block is indented or does
not follow an empty line, because no test would run it.

=item PgLeader::Runbook::examples($page, $language)

Returns the texts of all blocks of a page that are in that language.

=item PgLeader::Runbook::example($page, $language)

The text of a page's first block in that language.

=item PgLeader::Runbook::quoted($page, $pattern)

A command that stands within a sentence, and begins with that pattern.

=cut

sub _page
{
	my ($page) = @_;
	my %elsewhere = (
		'README.md'   => '..',
		'variants.md' => '../t/lib/PgLeader/Runbook');

	return slurp_file("$docs/$elsewhere{$page}/$page") if $elsewhere{$page};
	return slurp_file((glob "$docs/*/$page")[0]);
}

sub blocks
{
	my ($page, $heading) = @_;
	my $text = _page($page);
	my @blocks;

	if (defined $heading)
	{
		(undef, $text) =
		  $text =~ /^(###?) \Q$heading\E(\n.*?)(?:^(?:##|\1) |\z)/ms
		  or die "$page has no heading \"$heading\"";
	}
	while ($text =~ /((?:[^.\n]|\n(?!\n))*)\n\n```(\w*)\n(.*?)^```$/msg)
	{
		push @blocks,
		  { where => $1 =~ tr/\n/ /r, language => $2, text => $3 };
	}
	my $fences = () = $text =~ /^ *```/mg;
	die "$page has a block that cannot be read" if $fences != 2 * @blocks;
	return grep { $_->{language} ne 'text' } @blocks;
}

sub examples
{
	my ($page, $language) = @_;
	return
	  map { $_->{text} } grep { $_->{language} eq $language } blocks($page);
}

sub example
{
	my ($page, $language) = @_;
	my ($text) = examples($page, $language)
	  or die "$page has no block of $language";

	return $text =~ s/\n\z//r;
}

sub quoted
{
	my ($page, $pattern) = @_;
	my ($command) = _page($page) =~ /`($pattern[^`]*)`/
	  or die "$page has no command like $pattern";

	return $command;
}

=item PgLeader::Runbook->new($layout, hosts => 5)

C<plain> or C<Debian>.  There can be a sixth host.

=cut

sub new
{
	my ($class, $layout, %options) = @_;
	@all = (0 .. $options{hosts} - 1) if $options{hosts};
	my $folder    = PostgreSQL::Test::Utils::tempdir();
	my $is_debian = $layout eq 'Debian';
	my $home      = $is_debian ? '/var/lib/postgresql' : '/run/home';

	# Debian's layout will hide the headers.
	PgLeader::Build::program('appender');
	$site = bless {
		folder    => $folder,
		is_debian => $is_debian,
		home      => $home,
		data      => $is_debian ? "$home/$version/main" : "$home/data",
		mounts    => [
			$home, '/run/postgresql',
			$is_debian ? ('/etc/postgresql', '/var/log/postgresql') : ()
		],
		profile => $definitions{$layout} . $functions,
		members => [ 0 .. 2 ],
		runs    => 0,
	}, $class;

	make_path("$folder/bin", "$folder/lib/$version", '/run/postgresql',
		$home);
	symlink $bindir, "$folder/lib/$version/bin"
	  or die "could not link $bindir: $!";
	append_to_file("$folder/passwd",
			"root:x:0:0::/:/bin/sh\n"
		  . "postgres:x:$>:@{[ $) + 0 ]}::$home:/bin/bash\n");
	append_to_file(
		"$folder/hosts", join '',
		"127.0.0.1 localhost\n",
		map { "10.9.0.1$_ db$_\n" } 0 .. 5);
	append_to_file("$folder/bin/scp", <<"END");
#!/bin/bash
set -e
for source in "\${\@:2:\$#-2}"; do
	path=\${source#*:}
	[[ \$path == /* ]] || path=$home/\$path
	cp "\$1" "$folder/\${source%%:*}"\$path "\${!#}"
done
END
	append_to_file("$folder/bin/ssh", <<"END");
#!/bin/bash
exec unshare --mount sh -ec "mount --bind $folder/\$1$home $home; cd; \${*:2}"
END
	chmod 0755, "$folder/bin/scp", "$folder/bin/ssh";
	_shell( "mount --bind $folder/passwd /etc/passwd;"
		  . " mount --bind $folder/hosts /etc/hosts;"
		  . ' ip address add 10.9.0.1/24 dev bridge0');
	_shell("mount --bind $folder/lib /usr/lib/postgresql") if $is_debian;

	foreach my $id (@all)
	{
		_shell( "ip netns add host$id;"
			  . " ip link add link$id type veth peer name eth0 netns host$id;"
			  . " ip link set link$id master bridge0 up;"
			  . " ip -n host$id link set lo up; ip -n host$id link set eth0 up;"
			  . " ip -n host$id address add 10.9.0.1$id/24 dev eth0");
		make_path(map { $site->path($id, $_) } @{ $site->{mounts} });
	}
	return $site;
}

=item $site->path($id, $path)

Where the test finds a file of that host.  The path may begin with C<~> or C<$PGDATA>.

=item $site->log_of($id)

=item $site->members(@ids)

Says what "every node" means from now on.

=cut

sub path
{
	my ($self, $id, $path) = @_;

	$path =~ s/^~/$self->{home}/;
	$path =~ s/^\$PGDATA/$self->{data}/;
	return "$self->{folder}/db$id$path";
}

sub log_of
{
	my ($self, $id) = @_;
	my $log = $self->path($id,
		$self->{is_debian}
		? "/var/log/postgresql/postgresql-$version-main.log"
		: '$PGDATA.pg_leader/server.log');

	return -e $log ? unnamed(slurp_file($log)) : '';
}

sub members
{
	my ($self, @ids) = @_;

	$self->{members} = \@ids;
	return;
}

=item $site->start($id, $commands)

Starts commands on a host.  Any that fails ends them.

=item $site->finish($job)

Waits for their end, and returns exit status and output.

=item $site->run($ids, $commands)

Both, on several hosts at once.  Returns their output, and dies if one fails.

=cut

sub _translate
{
	my ($self, $commands) = @_;

	for ($commands)
	{
		s/\bsudo (?:-i?u \w+ )?//g;

		# The reader types a password.  Without a terminal, a prompt reads the standard input.
		s/^(?=createuser --pwprompt)/printf '%s\\n' typed typed | setsid -w /gm;
		s/^(read -rsp .*)/$1 <<<typed/gm;
		s/(?<=systemctl stop) --job-mode=ignore-requirements//g;
		s/\bsystemctl (\w+) postgresql\@(?:15|\$PG_MAJOR)-main/server $1/g;

		# With Debian's layout, the shell has to expand the variable, as it does for a reader.
		s{/\$PG_MAJOR/main}{/15/main}g unless $self->{is_debian};
		s{/var/log/postgresql/\S+}{\$PGDATA.pg_leader/server.log}g
		  unless $self->{is_debian};
		s{/var/lib/postgresql/\d+/main}{$self->{data}}g;
		s{/var/lib/postgresql}{$self->{home}}g;
		s{/etc/postgresql/15/main}{\$CONF}g;
		s{/etc/ssl/postgresql}{$self->{home}/ssl}g;
		s{ssh db\d(?= cat \S+/cluster\.join)}{ssh db$self->{primary}}g
		  if defined $self->{primary};
	}
	return $commands;
}

sub start
{
	my ($self, $id, $commands) = @_;
	my $script = "$self->{folder}/commands" . ++$self->{runs};
	my $job    = { output => "$script.out" };

	# "set -e" overlooks a failure within "a && b", unless that ends a subshell.
	my @statements = split /(?<!&&)(?<!\\)\n(?! )/,
	  $self->_translate($commands);
	$commands = join '',
	  map { /&&\s/ && !/=\$\(|\(\)/ ? "($_\n)\n" : "$_\n" } @statements;
	append_to_file(
		$script,
		join '',
		"set -e\nhostname db$id\n",
		map({ "mount --bind '@{[ $self->path($id, $_) ]}' $_\n" }
			@{ $self->{mounts} }),
		"cd\n$self->{profile}$commands");
	$job->{run} = $self->{jobs}{$job} = IPC::Run::start(
		[
			'timeout',
			$PostgreSQL::Test::Utils::timeout_default,
			qw(ip netns exec),
			"host$id",
			qw(unshare --uts env -i),
			"HOME=$self->{home}",
			"PATH=$self->{folder}/bin:$ENV{PATH}",
			"PGDATA=$self->{data}",
			'PGHOST=/run/postgresql',
			"PGCONNECT_TIMEOUT=$ENV{PGCONNECT_TIMEOUT}",
			"NODE=$id",
			'PRIMARY=db' . ($self->{primary} // ''),
			'bash',
			$script
		],
		'<',
		'/dev/null',
		'>&',
		$job->{output});
	return $job;
}

sub finish
{
	my ($self, $job) = @_;

	delete $self->{jobs}{$job};
	$job->{run}->finish;
	return ($job->{run}->full_result(0),
		unnamed(slurp_file($job->{output})) =~ s/\n\z//r);
}

sub run
{
	my ($self, $ids, $commands) = @_;
	my @jobs    = map { $self->start($_, $commands) } @$ids;
	my @results = map { [ $self->finish($_) ] } @jobs;

	foreach my $i (grep { $results[$_][0] != 0 } 0 .. $#jobs)
	{
		die "db$ids->[$i] failed: $commands\n"
		  . substr($results[$i][1], -2000);
	}
	return join "\n", map { $_->[1] } @results;
}

=item $site->value($id, $sql)

The answer of that host's server, or the error.

=item $site->wait_for($condition, $what)

Returns the condition's first true value.

=item $site->wait_for_value($id, $sql, $expected)

Waits until that host's server gives that answer.

=item $site->primary

Waits until a member accepts writes, and returns the number of its host.

=item $site->node_of($id)

The host's node ID.  Hosts that join at once get theirs in any order.

=item $site->await_silence($node)

Waits until the primary counts that node as down.

=item $site->settle

Waits until all members follow the primary and vote, as a reader does who looks at
C<pg_leaderctl list> between two tasks.  Returns the primary.

=cut

sub value
{
	my ($self, $id, $sql) = @_;
	my $answer;

	# The path of the socket may be too long for anything but a relative one.
	IPC::Run::run(
		[
			qw(psql -XAtq -h /proc/self/cwd -p 5432 -U postgres -d postgres -c),
			$sql
		],
		'<',
		'/dev/null',
		'>&',
		\$answer,
		init => sub { chdir $self->path($id, '/run/postgresql') },
		IPC::Run::timeout($PostgreSQL::Test::Utils::timeout_default));
	return $answer =~ s/\n\z//r;
}

sub wait_for
{
	my ($self, $condition, $what) = @_;
	my $end = time + $PostgreSQL::Test::Utils::timeout_default;

	while (time < $end)
	{
		my $value = $condition->();
		return $value if $value;
		usleep(100_000);
	}
	die "waited in vain for $what";
}

sub wait_for_value
{
	my ($self, $id, $sql, $expected) = @_;

	$self->wait_for(
		sub { $self->value($id, $sql) eq $expected },
		"\"$expected\" from \"$sql\" on db$id");
	return;
}

sub primary
{
	my ($self) = @_;

	$self->wait_for(
		sub {
			($self->{primary}) =
			  grep { $self->value($_, 'SHOW transaction_read_only') eq 'off' }
			  @{ $self->{members} };
			return defined $self->{primary};
		},
		'a primary');
	return $self->{primary};
}

sub node_of
{
	my ($self, $id) = @_;

	return $self->wait_for(
		sub {
			$self->value($id, 'SHOW pg_leader.node_id') =~ /^(\d+)$/ && [$1];
		},
		"the node ID of db$id")->[0];
}

sub await_silence
{
	my ($self, $node) = @_;

	$self->wait_for(
		sub {
			$self->value($self->primary,
				"SELECT reachable FROM pg_leader_peers WHERE node_id = $node")
			  eq 'f';
		},
		"node $node to be missed");
	return;
}

sub settle
{
	my ($self) = @_;
	my $is_settled =
	  q{SELECT takes_writes OR rank IS NOT NULL AND server_state = 'streaming' FROM pg_leader_status};

	$self->wait_for_value($_, $is_settled, 't') foreach @{ $self->{members} };
	return $self->primary;
}

=item $site->follow($page, $heading, %options)

Runs a section's shell commands, and returns their output.  "The primary" is the one that
primary() has found last, and join files are taken from there.  The options are:

  host     the host that the page calls "that", "the new" or "any", or a list of them
  blocks   the positions of the blocks to run
  replace  a hash of texts in the commands, and what the reader would type instead
  first    a host that goes ahead of the others
  during   a function that is called while the commands run, when they say that they wait
  until    a pattern; the commands are repeated until their output matches

=cut

sub _hosts_of
{
	my ($self, $where, $host) = @_;
	my @members = @{ $self->{members} };

	return () if $where =~ /Debian's layout only/ && !$self->{is_debian};
	return @members              if $where =~ /on every node/i;
	return $host // $members[-1] if $where =~ /on any node/i;
	return $self->{primary}      if $where =~ /on the primary/i;
	return grep { $_ != $self->{primary} } @members
	  if $where =~ /On each standby/;
	return ref $host ? @$host : $host if $where =~ /On (?:that|the new) /;
	my @named = $where =~ /`db(\d)`/g or die "no host is named: $where";
	return @named;
}

sub _repeat
{
	my ($self, $id, $commands, $pattern) = @_;

	return $self->wait_for(
		sub {
			my (undef, $output) = $self->finish($self->start($id, $commands));
			return $output if $output =~ $pattern;
			note $output;
			return 0;
		},
		"$pattern from $commands");
}

sub _accompany
{
	my ($self, $id, $commands, $function) = @_;
	my $job = $self->start($id, $commands);

	$self->wait_for(sub { slurp_file($job->{output}) =~ /^waiting for /m },
		"db$id to wait");
	$function->();
	my ($status, $output) = $self->finish($job);
	die "db$id failed: $commands\n$output" if $status != 0;
	return $output;
}

sub follow
{
	my ($self, $page, $heading, %options) = @_;
	my @blocks = grep { $_->{language} eq 'sh' } blocks($page, $heading)
	  or die "\"$heading\" has no commands";
	my %replace = %{ $options{replace} // {} };
	my $texts   = join '|', map { quotemeta } sort keys %replace;
	my $first   = $options{first} // -1;
	my @outputs;

	@blocks = @blocks[ @{ $options{blocks} } ] if $options{blocks};
	foreach my $block (@blocks)
	{
		note "$heading:$block->{where}";
		my @ids      = $self->_hosts_of($block->{where}, $options{host});
		my $commands = $block->{text};

		$commands =~ s/($texts)/$replace{$1}/g if %replace;
		if ($options{until})
		{
			push @outputs,
			  map { $self->_repeat($_, $commands, $options{until}) } @ids;
		}
		elsif ($options{during})
		{
			push @outputs,
			  $self->_accompany($ids[0], $commands, $options{during});
		}
		else
		{
			push @outputs, $self->run([$first], $commands)
			  if grep { $_ == $first } @ids;
			push @outputs,
			  $self->run([ grep { $_ != $first } @ids ], $commands);
		}
		note $outputs[-1] if @ids;
		$self->{followed}{$page}{ $block->{where} . $block->{text} } = 1;
	}
	return join "\n", @outputs;
}

=item $site->left_out($page, @headings)

The blocks of a page that follow() has not run, except those of the given sections.

=item $site->left_out_of($page, @headings)

The blocks of the given sections that it has not run.

=cut

sub left_out_of
{
	my ($self, $page, @headings) = @_;

	return map { $_->{text} }
	  grep     { !$self->{followed}{$page}{ $_->{where} . $_->{text} } }
	  map      { blocks($page, $_) } @headings;
}

sub left_out
{
	my ($self, $page, @headings) = @_;

	$self->{followed}{$page}{ $_->{where} . $_->{text} } = 1
	  foreach map { blocks($page, $_) } @headings;
	return map { $_->{text} }
	  grep     { !$self->{followed}{$page}{ $_->{where} . $_->{text} } }
	  blocks($page);
}

=item $site->replace_hosts(@ids)

Their servers lose power, and new hosts take their names.

=cut

# Ends the host's server, and keeps its log.
sub _retire
{
	my ($self, $id) = @_;
	my $lock = $self->path($id, '$PGDATA/postmaster.pid');
	my ($pid) = -e $lock ? slurp_file($lock) =~ /^(\d+)/ : ();

	if (defined $pid && kill 'QUIT', $pid)
	{
		$self->wait_for(
			sub { !-e $lock || !kill 0, $pid },
			"the server of db$id to end");
	}
	append_to_file(
		($PostgreSQL::Test::Utils::test_logfile =~ s/regress_log_//r)
		. "_db$id.log",
		$self->log_of($id));
	return;
}

sub replace_hosts
{
	my ($self, @ids) = @_;

	foreach my $id (@ids)
	{
		$self->_retire($id);
		_shell( "rm -rf $self->{folder}/db$id; "
			  . "cp -a $self->{folder}/new $self->{folder}/db$id");
	}
	return;
}

=item $site->create_database($count)

Gives C<db0> a database that is in use, by a client that keeps inserting rows with the
connection string of F<clients.md>, for the first $count hosts or for all.  The other
hosts are new.

=cut

sub create_database
{
	my ($self, $count) = @_;
	my $options = '--no-sync --no-locale --wal-segsize=1';
	my $image   = "cp -a $self->{folder}/db0 $self->{folder}/new";

	if ($self->{is_debian})
	{
		$self->run([0], "pg_createcluster $version main -- $options");
		_shell("$image; rm -r $self->{folder}/new$self->{data}");

		# These values are too low for a witness's segments.
		_shell( "sed -i /_wal_size/d $self->{folder}/new"
			  . "/etc/postgresql/$version/main/postgresql.conf");
	}
	else
	{
		_shell($image);
		$self->run([0], "initdb $options -A peer --auth-host=reject");
	}

	# This stands for the unused database that the pages set aside.
	make_path("$self->{folder}/new$self->{data}", { mode => 0700 });
	$self->replace_hosts(1 .. $#all);

	my $steady = join '',
	  map { "configure pg_leader.$_ $PgLeader::Limits::election{$_}\n" }
	  sort keys %PgLeader::Limits::election;
	$self->run([0], $steady . <<'END');
configure listen_addresses '*'
configure unix_socket_directories /run/postgresql
configure shared_buffers 16MB
echo "shared_preload_libraries = 'pg_stat_statements'" >> "$PGDATA/postgresql.auto.conf"
echo 'host all app,leader_check samenet trust' >> "$CONF/pg_hba.conf"
pg_ctl -D "$CONF" -l /dev/null start
psql -c 'CREATE ROLE app LOGIN' -c 'CREATE TABLE written (id bigint, pause text DEFAULT pg_sleep(0.02))' \
	-c 'GRANT ALL ON written TO app'
END

	delete local @ENV{qw(PGHOST PGPORT)};
	$self->{writer} = IPC::Run::start(
		PgLeader::Writer::command(
			example('clients.md', 'conninfo') =~
			  s/db2/join ",", map { "db$_" } 2 .. ($count || @all) - 1/er
			  . ' user=app dbname=postgres',
			1,
			100),
		'<',
		'/dev/null',
		'>',
		"$self->{folder}/acknowledged",
		'2>',
		"$self->{folder}/refused");
	$self->wait_for_rows;
	return;
}

=item $site->create_standbys(@ids)

Ordinary standbys of C<db0>, with slots, one of them synchronous, as other tools leave them.

=cut

sub create_standbys
{
	my ($self, @ids) = @_;

	$self->run([0], <<'END');
configure wal_keep_size 128MB
echo 'host replication postgres samenet trust' >> "$CONF/pg_hba.conf"
server reload
END
	$self->run(\@ids, <<'END');
until psql -h db0 -d replication=true -c IDENTIFY_SYSTEM; do sleep 0.1; done
pg_basebackup -h db0 -c fast --no-sync -R -C -S "db$NODE" -D "$PGDATA"
scp -p "db0:$CONF/*.conf" "$CONF/"
configure primary_conninfo 'host=db0'
configure primary_slot_name "db$NODE"
pg_ctl -D "$CONF" -l /dev/null start
END
	$self->run([0],
		q{psql -c "ALTER SYSTEM SET synchronous_standby_names = '*'" -c 'SELECT pg_reload_conf()'}
	);
	return;
}

=item $site->create_archive

Gives all hosts the directory F</mnt/archive>.

=item $site->archive_rows

Waits until more rows are acknowledged and archived, and returns all of them.

=cut

sub create_archive
{
	_shell('mount -t tmpfs none /mnt; mkdir /mnt/archive');
	return;
}

sub archive_rows
{
	my ($self)  = @_;
	my @rows    = $self->wait_for_rows;
	my $segment = $self->wait_for(
		sub {
			$self->value($self->primary,
				'SELECT pg_walfile_name(pg_switch_wal() - 1)') =~
			  /^\w{8}(\w{16})$/ && $1;
		},
		'a new segment');

	$self->wait_for(sub { () = glob "/mnt/archive/*$segment" },
		"$segment to be archived");
	return @rows;
}

=item $site->wait_for_rows

Waits until more rows are acknowledged, and returns all of them.

=item $site->missing($id, @rows)

Those of the rows that a host lacks.

=item $site->check_rows($about, @ids)

Tests that writes go on, that the primary has every acknowledged row, and that the other
members, or the given hosts, receive them.

=item $site->give_up_rows(@kept)

Of the rows that were acknowledged so far, only these count from now on.  Call it while there is no primary.

=cut

sub _acknowledged
{
	my ($self) = @_;
	my @rows = slurp_file("$self->{folder}/acknowledged") =~ /^(\d+) .*\n/mg;

	return grep { !$self->{given_up}{$_} } @rows;
}

sub give_up_rows
{
	my ($self, @kept) = @_;

	$self->{given_up}{$_} = 1 foreach $self->_acknowledged;
	delete @{ $self->{given_up} }{@kept};
	return;
}

sub wait_for_rows
{
	my ($self) = @_;
	my $wanted = $self->_acknowledged + 3;

	$self->wait_for(sub { $self->_acknowledged >= $wanted }, 'more rows');
	return $self->_acknowledged;
}

sub missing
{
	my ($self, $id, @rows) = @_;
	my %there =
	  map { $_ => 1 } split /\n/,
	  $self->value($id, 'SELECT id FROM written');

	return grep { !$there{$_} } @rows;
}

sub check_rows
{
	my ($self, $about, @ids) = @_;
	my @rows = $self->wait_for_rows;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	is(join(' ', $self->missing($self->primary, @rows)),
		'', "$about: all " . @rows . ' acknowledged rows are there');
	foreach my $id (@ids ? @ids : @{ $self->{members} })
	{
		$self->wait_for(sub { !$self->missing($id, @rows) },
			"db$id to have all rows");
	}
	return;
}

=back

=cut

1;
