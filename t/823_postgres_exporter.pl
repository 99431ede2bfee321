# Prometheus' postgres_exporter on a primary, a standby and a witness.
#
# If this broke, an exporter that is set up as docs/guide/monitoring.md says would report
# an error at each scrape, and its alert would hide real ones.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Http;
use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

my $program = 'prometheus-postgres-exporter';
plan
  skip_all => "$program is not installed"
  unless grep { -x "$_/$program" } split /:/,
  $ENV{PATH};

my %recipe = map { $_->{language} => $_->{text} }
  PgLeader::Runbook::blocks('monitoring.md', 'postgres_exporter');
my %variables = $recipe{ini} =~ /^(\w+)='(.*)'$/mg;
my @options   = split ' ',
  $variables{ARGS} =~ s{/usr/share/pg_leader}{$FindBin::RealBin/..}r;

my $database  = PgLeader::Cluster->new(roles => [qw(voter voter witness)]);
my $primary   = $database->start_database;
my ($standby) = $database->standbys($primary);
my ($witness) = $database->witnesses;

$database->ask_primary($recipe{sql});
$database->ask($witness, $recipe{sql});
$database->prepend_hba($witness, 'local all prometheus trust');

my @exporters;

# Returns a function that scrapes it.
sub start_exporter
{
	my ($id, @arguments) = @_;
	my $node    = $database->node($id);
	my $address = '127.0.0.1:' . PostgreSQL::Test::Cluster::get_free_port();
	my $server  = $node->host . ' port=' . $node->port;

	push @exporters,
	  IPC::Run::start(
		[
			qw(setpriv --pdeathsig KILL env -i),
			"PATH=$ENV{PATH}",
			'DATA_SOURCE_NAME=' . $variables{DATA_SOURCE_NAME} =~
			  s{/run/postgresql}{$server}r,
			$program,
			"--web.listen-address=$address",
			@arguments
		],
		'<',
		'/dev/null',
		'>&',
		($PostgreSQL::Test::Utils::test_logfile =~ s/regress_log_//r)
		  . '_exporter'
		  . @exporters . '.log');
	return sub { PgLeader::Http::request($address, '/metrics')->{content} };
}

sub slot_series
{
	my ($metrics) = @_;
	return join ' ',
	  sort map { s/server="[^"]*",?//r }
	  $metrics =~ /^(pg_replication_slots_\w+\{.*\})/mg;
}

my %ids    = (primary => $primary, standby => $standby, witness => $witness);
my %scrape = map { $_ => start_exporter($ids{$_}, @options) } keys %ids;
my $plain  = start_exporter($primary);

foreach my $role (sort keys %scrape)
{
	eventually
	{
		my $metrics = $scrape{$role}->();

		like($metrics, qr/^pg_up 1$/m, "the exporter reaches the $role");
		like(
			$metrics,
			qr/^pg_exporter_last_scrape_error 0$/m,
			'... and has no error');
		like(
			$metrics,
			qr/^pg_replication_slots_pg_wal_lsn_diff\{.*slot_name="pg_leader"/m,
			"... although there is pg_leader's slot") if $role ne 'witness';
	};
}

eventually
{
	my $series = slot_series($plain->());

	isnt($series, '', "the exporter's own query works on the primary");
	is(slot_series($scrape{primary}->()),
		$series, '... and the shipped one gives the same series');
};

$_->kill_kill foreach @exporters;
done_testing();
