
=head1 NAME

PgLeader::Operator::Topic::Tls - the guide's options for production, and the verification of certificates

=head1 DESCRIPTION

Each host has a certificate in F<tls>.  The layout's C<tls> says whether the commands that make nodes
have the options for production C<always>, only C<later> than the starting situation, or C<never>.
The promise is that no command weakens the verification of certificates without a warning.

=cut

package PgLeader::Operator::Topic::Tls;

use strict;
use warnings;

use List::Util qw(any);
use PgLeader::Limits;
use PgLeader::Operator::Topic::Logins;
use PgLeader::Operator::Plan;

my $files    = '/run/host/tls';
my %settings = (
	ssl           => 'on',
	ssl_cert_file => "$files/server.crt",
	ssl_key_file  => "$files/server.key");
my @verification = ('sslmode=verify-full', "sslrootcert=$files/ca.crt");

sub layout
{
	my ($plan) = @_;
	return tls => $plan->weighted(never => 3, always => 1);
}

sub title
{
	my ($layout) = @_;
	return $layout->{tls} eq 'never' ? () : "TLS $layout->{tls}";
}

sub situations
{
	return (
		'a trial cluster, and the command for production' => sub {
			my ($plan) = @_;

			$plan->{layout}{tls} = 'later';
			$plan->intend([ 0 .. 2 ], 'setup');
			return PgLeader::Operator::Plan::cluster(0 .. 2);
		},
		'plain standbys that verify their primary' => sub {
			my ($plan) = @_;

			$plan->intend([ 0 .. 2 ], 'setup');
			return
			  map { PgLeader::Operator::Plan::step(@$_) }[ 'database', [0] ],
			  [ 'plain standby', [ 1, 2 ], other => 0 ],
			  [ 'verified certificates', [ 0 .. 2 ] ];
		});
}

sub actions
{
	return 'verified certificates' => sub {
		my ($operator, undef, $host) = @_;
		my $site = $operator->site;

		$site->configure(
			$host,
			(map { "$_ = '$settings{$_}'" } sort keys %settings),
			$host ? "primary_conninfo = 'host=10.9.0.10 @verification'" : ());
		$site->stop($host);
		$site->start($host);
		return;
	};
}

# The certificates are made once, as in the guide, but the lists of the playbook have addresses.
sub equip
{
	my ($site, $id) = @_;
	my $ca = $site->TOP . '/ca';
	my $new =
	  'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 825 2>/dev/null';

	$site->shell($id, <<"END");
mkdir -p $ca/$id tls
[ -e $ca/ca.crt ] || $new -subj /CN=db-ca -keyout $ca/ca.key -out $ca/ca.crt
[ -e $ca/$id/server.crt ] || $new -CA $ca/ca.crt -CAkey $ca/ca.key -subj /CN=db$id \\
	-addext subjectAltName=DNS:db$id,IP:10.9.0.1$id -addext basicConstraints=CA:FALSE \\
	-keyout $ca/$id/server.key -out $ca/$id/server.crt
cp -p $ca/ca.crt $ca/$id/* tls
END
	return;
}

sub prepared
{
	my ($operator) = @_;

	$operator->site->layout->{is_tls_due} = 1;
	return;
}

sub options
{
	my ($site, undef, $command) = @_;
	my $layout = $site->layout;

	return
		 if $command !~ /^(setup|recover)$/
	  || $layout->{tls} eq 'never'
	  || $layout->{tls} eq 'later' && !$layout->{is_tls_due};
	return qw(--allow=10.9.0.0/24 --http-address=8008),
	  (map { "--$_" } @verification),
	  map { "--set=$_=$settings{$_}" } sort keys %settings;
}

# The hint leaves it to its reader to fill in the files.
sub deeds
{
	return 'present certificates' => sub {
		my ($operator, $host) = @_;

		my ($run) = $operator->site->run(
			$PgLeader::Limits::answer_seconds,
			[
				$host,
				qw(pg_leaderctl config set),
				map { "$_=$settings{$_}" } sort keys %settings
			]);

		PgLeader::Operator::Topic::Logins::repair($operator->site, $host)
		  if $run->{output} =~ /repair the login in that node's own files/;
		return;
	};
}

sub examine
{
	my ($site, $id, $facts) = @_;
	my $answer = $facts->{state} && $site->ask($id,
		q{SELECT current_setting('primary_conninfo'), current_setting('ssl')})
	  or return;

	$facts->{verifies}  = $answer->[0][0] =~ /sslmode='?verify-/ ? 1 : 0;
	$facts->{lacks_tls} = $answer->[0][1] eq 'off'               ? 1 : 0;
	return;
}

# A host that has verified its primary must go on doing so.  So must that primary, when it becomes a standby.
sub promises
{
	my ($judge, $before, $step, $after) = @_;
	my @runs = @{ $step->{runs} // [] };
	my @broken;

	return
	  if $step->{is_dry}
	  || any { ($_->{output} // '') =~ /warning: .*(sslmode|verif)/ } @runs;
	foreach
	  my $host (map { $_->{host} } grep { $_->{outcome} eq 'done' } @runs)
	{
		my ($old, $new) = ($before->[$host], $after->[$host]);

		next unless $old->{verifies} && ($new->{state} // '') eq 'streaming';
		$judge->count('verification');
		push @broken, map {
			"verification: host $host has verified certificates, but host $_ does not"
		} grep {
			($after->[$_]{verifies} // 1) == 0
			  && ( $_ == $host
				|| $old->{state} eq 'plain'
				&& $after->[$_]{state} eq 'primary'
				&& $after->[$_]{members}{$host})
		} keys @$after;
	}
	return @broken;
}

1;
