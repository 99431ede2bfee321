# One table of incidents: on each host, "pg_leaderctl list" names what was seen, and its first remedy works.
#
# If this broke, an administrator would be told to start a server that runs, or to give up a healthy cluster.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use JSON::PP;
use List::Util qw(min);
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Hosts;
use PgLeader::Limits;
use PgLeader::Process;
use PgLeader::Remedies;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(conf => "listen_addresses = '*'\n");
my $hosts    = PgLeader::Hosts->new($database);
$hosts->introduce($database);
$database->start_database;
$database->ask_primary("SELECT pg_leader_rename_node($_, 'db$_')")
  foreach $database->ids;

# In a session that has set test.scramble, the servers' findings have other words, and no two servers have the same.
foreach my $function ([ 'get_evidence', '', '' ],
	[ 'probe_evidence', 'interval, text, ', '$1, $2' ])
{
	my ($name, $types, $arguments) = @$function;
	my $scrambled = join ', ', map {
			"CASE WHEN current_setting('test.scramble', true) = 'on' "
		  . "THEN 'at node 0, ' || md5(current_setting('pg_leader.node_id') || $_) ELSE $_ END"
	} qw(finding detail remedy);

	$database->ask_primary(<<"END");
ALTER FUNCTION pg_leader_$name RENAME TO true_$name;
CREATE FUNCTION pg_leader_$name($types OUT code text, OUT check_name text, OUT severity text,
  OUT node_id integer, OUT other_node_id integer, OUT seen text, OUT action text, OUT next_action text,
  OUT argument text, OUT finding text, OUT detail text, OUT remedy text)
RETURNS SETOF record LANGUAGE sql AS \$\$
  SELECT code, check_name, severity, node_id, other_node_id, seen, action, next_action, argument, $scrambled
  FROM public.true_$name($arguments)
\$\$
END
}

my ($primary, $victim, $third, @sessions, @frozen, $configuration,
	$was_scrambled);

END { kill 'CONT', @frozen; }

# Runs pg_leaderctl as it is typed on that node's host.
sub ctl_on
{
	my ($id, @arguments) = @_;
	local @PgLeader::Ctl::launcher = $database->launcher($id);

	delete local @ENV{qw(PGHOST PGPORT PGDATABASE)};
	return ctl('-D', $database->node($id)->data_dir, @arguments);
}

# Runs a command of a remedy.
sub type_on
{
	my ($id, $command) = @_;
	my (undef, @words) = split ' ', $command;

	is((ctl_on($id, @words))[0], 0, "$command works");
	return;
}

# Polls like PgLeader::Process::poll().  If a host is silent, a short time limit ends the wait for it.  That may be
# too short for the other hosts of a slow machine, so it grows with each attempt, up to the usual one.
sub poll_in
{
	my ($incident, $condition) = @_;
	my $seconds =
	  $incident->{is_silent} ? 2 : $PgLeader::Limits::answer_seconds;

	return PgLeader::Process::poll(
		sub {
			local $ENV{PGCONNECT_TIMEOUT} = int $seconds;
			$seconds = min(1.5 * $seconds, $PgLeader::Limits::answer_seconds);
			return $condition->();
		});
}

sub report_on
{
	my ($id,     $command) = @_;
	my ($status, $output)  = ctl_on($id, $command, '--json');
	my $report = decode_json($output);

	# A command that fails has its error in place of findings.
	$report->{findings} //= [
		{
			code    => 'error',
			finding => $report->{error},
			remedy  => $report->{hint} // ''
		}
	];
	return { %$report, status => $status };
}

# Returns all that "check" concludes on the primary's host, without any words.
sub conclusions
{
	local $ENV{PGOPTIONS} = "-c test.scramble=$_[0]";
	my $report = report_on($primary, 'check');

	$was_scrambled ||=
	  grep { $_->{finding} =~ /[0-9a-f]{32}/ } @{ $report->{findings} };
	return join "\n", $report->{status}, map {
		join ' ',
		  map { $_ // '-' }
		  @$_{
			qw(code seen action next_action severity node_id peer follows_from)
		  }
	} @{ $report->{findings} };
}

# Runs "setup" as a remedy has it.
sub join_on
{
	my ($id, $command) = @_;
	my (undef, @words) = split ' ', $command;

	is( (   $database->try_set_up(
				$id, map { s/FILE/$database->join_file($primary)/er } @words)
		)[0],
		0,
		"$command works");
	return;
}

sub lose_data
{
	my ($id) = @_;

	$database->stop('immediate', $id);
	system_or_bail(
		'find',
		$database->node($id)->data_dir . '/',
		qw(-mindepth 1 -delete));
	@$_ = grep { !/\A(?:include|max_connections)/ } @$_
	  for $database->{given}[$id];
	return;
}

sub point_name
{
	my ($id, $address) = @_;

	$hosts->name(
		$id,
		'127.0.0.1 localhost',
		"$address db$victim",
		map { "10.9.0.1$_ db$_" } $primary, $third);
	return;
}

# "first" has the code, the class and the action of the first finding, and the victim's state in the table.
# "at_victim" is the same for the victim's own host, if it differs.  "follow" gets the commands of the remedy.
my @incidents = (
	{
		name  => 'a stopped server',
		begin => sub { $database->stop('fast', $victim) },
		first => 'node_down refused start_server down',
		words => qr/Start its server(?!.*firewall)/,

		# Only its own host knows the paths.
		has_own_commands => 1,
		follow           => sub {
			start_as_listed($database, $victim, grep { /list/ } @_);
		}
	},
	{
		name      => 'a frozen server',
		is_silent => 1,
		begin     => sub {
			@frozen = (
				slurp_file(
					$database->node($victim)->data_dir . '/postmaster.pid'
				) =~ /\A(\d+)/,
				keys %{ { $database->processes($victim) } });
			kill 'STOP', @frozen;
		},
		first  => 'node_down silent relieve_server down',
		words  => qr/accepts connections.*suspended(?!.*--replace)/,
		follow => sub { kill 'CONT', splice @frozen }
	},
	{
		name      => 'a silent host',
		is_silent => 1,
		begin     => sub { $hosts->unplug($victim) },
		first     => 'node_down silent reach_host down',
		at_victim => 'leader_missing - reach_hosts',
		words     => qr/epair the network/,
		follow    => sub { $hosts->ip($victim, 'link set eth0 up') }
	},
	{
		name  => 'a wrong password',
		begin => sub {
			$database->ask($primary, q{ALTER ROLE pgleader PASSWORD 'other'});

			# This makes the nodes try their logins at once.
			$database->ask($_, 'SELECT pg_reload_conf()')
			  foreach $database->ids;
		},

		# A server's own attempt to log in may have failed too, which then comes first.
		first     => '\w+ wrong_password restore_password wrong_password',
		at_victim => '\w+ wrong_password restore_password streaming',
		words     => qr/password authentication failed(?!.*secret-file)/,
		follow    => sub {
			like(
				join(' ', ctl_on($victim, qw(pause --dry-run))),
				qr/hint: Run the command on the host of the leader/,
				'a command that cannot log in at the leader says where it works'
			);
			type_on($primary, grep { /repair-login/ } @_);
		}
	},
	{
		name  => 'a full pool',
		begin => sub {
			until (
				$database->value(
					$primary,
					q{SELECT count(*) FROM pg_leader_findings WHERE code = 'connections_exhausted'}
				))
			{
				push @sessions, $database->open_session($primary);
				$sessions[-1]->query('SELECT 1') or die $sessions[-1]->error;
			}
		},
		first  => 'connections_exhausted - connections_exhausted streaming',
		words  => qr/connections are exhausted(?!.*pg_hba)/,
		follow => sub {
			type_on($victim, s/=N/'=' . (@sessions + 20)/er) foreach @_;
			$_->close foreach @sessions;
		}
	},
	{
		name      => 'a stale address',
		is_silent => 1,
		begin     => sub {
			$hosts->ip($victim, "address del 10.9.0.1$victim/24 dev eth0");
			$hosts->ip($victim, "address add 10.9.0.2$victim/24 dev eth0");
			point_name($victim, "10.9.0.2$victim");
		},
		first     => 'node_down other_address correct_host_name down',
		at_victim => 'udp_rejected other_address correct_host_name',
		words     => qr/from 10\.9\.0\.2\d.*make the name db\d lead there/,
		follow    =>
		  sub { point_name($_, "10.9.0.2$victim") foreach $primary, $third }
	},
	{
		name  => 'a lost data directory',
		begin => sub {
			my $data = $database->node($victim)->data_dir;

			# On Debian, the configuration lies elsewhere, and so remains.
			$configuration = PostgreSQL::Test::Utils::tempdir;
			append_to_file(
				"$configuration/postgresql.conf",
				(   join '',
					map { slurp_file("$data/$_") }
					  qw(postgresql.conf pg_leader.conf)
				) =~ s/^include.*//mgr . "data_directory = '$data'\n");
			lose_data($victim);
		},
		first     => 'node_down refused start_server down',
		at_victim => 'error',
		words     =>
		  qr/Start its server|holds no database.*repeat it.*mount the volume.*setup --secret-file=FILE --replace=/,
		follow => sub {
			my $node = $database->node($victim);
			local @PgLeader::Ctl::launcher = $database->launcher($victim);
			local @ENV{qw(PGHOST PGPORT PGDATA)} =
			  ($node->host, $node->port, $node->data_dir);
			my $founding = $database->node_directory($victim) . '/founding';
			my $join;

			like(
				(ctl('list', '--json'))[1],
				qr/"action": ?"restore_data"/,
				'... also without -D');
			append_to_file($founding, '');
			unlike(
				join('', ctl_on($victim, 'list')),
				qr/setup --secret-file=FILE/,
				'... but not after an unfinished creation');
			unlink $founding or die "could not remove $founding: $!";

			delete @ENV{qw(PGHOST PGPORT PGDATA)};
			ok( PgLeader::Process::poll(
					sub {
						my $report = decode_json(
							(ctl('-D', $configuration, qw(list --json)))[1]);

						($join) =
						  map { $_->{remedy} =~ /"(.*?=(?:db$victim|NODE))"/ }
						  grep {
								 $_->{action} eq 'restore_data'
							  && $_->{finding} =~ /holds no database/
						  } @{ $report->{findings} };
						return $join;
					}),
				'... and if its configuration remains') or die;

			# The name is known only if another node was found.
			join_on($victim, $join =~ s/NODE/db$victim/r);
		}
	},
	{
		name  => 'a host that was rebuilt as another cluster',
		begin => sub {
			lose_data($victim);
			system_or_bail(
				'find',
				$database->node_directory($victim),
				qw(-mindepth 1 ! -name server.log -delete));
			$hosts->unplug($victim);
			is( (   $database->try_set_up(
						$victim, 'setup', "--nodes=db$victim"))[0],
				0,
				'a cluster is created while the host is cut off');
			$hosts->ip($victim, 'link set eth0 up');
		},
		first     => 'node_down wrong_password identify_stranger down',
		at_victim => 'other_cluster_sends other_cluster other_cluster_sends',
		words     =>
		  qr/may belong to another cluster.*Only if.*save what was written there|list" on 10\.9\.0\.1\d\./,
		follow => sub {
			my ($list, undef, $join) = @_;

			is(scalar @{ report_on($victim, $list =~ s/\S+ //r)->{nodes} },
				1, "$list shows a cluster of its own");
			$database->stop('fast', $victim);
			join_on($victim, $join);
		}
	});

foreach my $incident (@incidents)
{
	my $name    = $incident->{name};
	my $finding = $incident->{first} =~ s/ \S+\z//r;
	my (%remedies, $report, $first, @pair);

	$primary = $database->wait_until_healthy;
	($victim, $third) = $database->others($primary);
	$incident->{begin}->();
	foreach my $id ($primary, $third, $victim)
	{
		my $wanted = $id == $victim ? $incident->{at_victim} : undef;

		$wanted //= $incident->{first};
		ok( poll_in(
				$incident,
				sub {
					$report = report_on($id, 'list');
					($first) =
					  grep { !$_->{follows_from} } @{ $report->{findings} };
					return $first
					  && join(' ',
						(map { $_ // '-' } @$first{qw(code seen action)}),
						$report->{nodes}[$victim]{state} // '') =~
					  /\A$wanted\b/
					  && "$first->{finding} $first->{remedy}" =~
					  $incident->{words};
				}),
			"$name, on host $id: $wanted") or die explain $report;
		unlike(
			$first->{remedy},
			qr/(?<!cluster with )"pg_leaderctl recover/,
			'... and the cluster is not to be given up');
		$remedies{ join "\n", sort $first->{remedy} =~ /"(.*?)"/g } = 1
		  if $wanted eq $incident->{first}
		  && !($id == $victim && $incident->{has_own_commands});
	}
	is(scalar keys %remedies, 1, "$name: the hosts name the same commands");
	ok( poll_in(
			$incident,
			sub {
				@pair = map { conclusions($_) } qw(off on);
				return $pair[0] eq $pair[1] && $pair[0] =~ /^$finding /m;
			}),
		"$name: other words change no conclusion") or diag explain \@pair;

	$incident->{follow}->(split /\n/, (keys %remedies)[0]);
	foreach my $id ($database->ids)
	{
		ok( PgLeader::Process::poll(
				sub { !@{ ($report = report_on($id, 'list'))->{findings} } }),
			"$name, on host $id: gone after the remedy"
		) or die explain $report;
	}
}
ok($was_scrambled, 'the words were scrambled');

$primary = $database->wait_until_healthy;
($victim, $third) = $database->others($primary);

# Waits until the output of "list" on that host, without its line breaks, matches the pattern.
sub listed_ok
{
	my ($id, $pattern, $name) = @_;
	my $text;

	ok( PgLeader::Process::poll(
			sub {
				($text = join(' ', ctl_on($id, 'list')) =~ s/\s+/ /gr) =~
				  $pattern;
			}),
		$name) or diag $text;
	return;
}

# This is what the others see of an interrupted join that has got the ID of a former node.
$database->stop('fast', $victim);
$database->ask_primary("SELECT pg_leader_alter_node($victim, role => '$_')")
  foreach qw(replica voter);
listed_ok(
	$primary,
	qr/was interrupted.*only repeat.*Start its server/,
	'a node that is down before it has its vote may not have finished joining'
);
$database->start($victim);
$database->wait_for_sql($primary,
	q{SELECT bool_and(role = 'voter') FROM pg_leader_nodes});

#
# The nodes leave the cluster, the primary first.
#
$primary = $database->wait_until_healthy;
($victim, $third) = $database->others($primary);

type_on($primary, 'pg_leaderctl leave --yes');
my $has_left =
  qr/ primary left .* has left the cluster, and takes writes as a plain primary/;
my $only_leave =
  qr/\[leader_missing\] Remedy: If [^.]* run "pg_leaderctl leave" on each host(?!.*(?:Remedy|no writes))/;
listed_ok($victim, qr/$has_left.*$only_leave/,
	'a primary that has left is no outage');
type_on($victim, 'pg_leaderctl leave');
listed_ok(
	$third,
	qr/ replica left .*$only_leave/,
	'... and a standby that has left needs no remedy');

# An interrupted run leaves this setting behind.
append_to_file($database->node($victim)->data_dir . '/postgresql.conf',
	"pg_leaderctl.leaving = 'standby'\n");
listed_ok(
	$victim,
	qr/has begun to leave.*"pg_leaderctl leave" again/,
	'an unfinished leave is named on its host');
{
	my $node = $database->node($victim);
	local @ENV{qw(PGHOST PGPORT PGDATA)} =
	  ($node->host, $node->port, $node->data_dir);
	like(
		(ctl('list', '--json'))[1],
		qr/"action": ?"finish_leave"/,
		'... also without -D');
}

done_testing();
