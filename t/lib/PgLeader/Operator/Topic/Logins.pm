
=head1 NAME

PgLeader::Operator::Topic::Logins - events in which logins and addresses change

=head1 DESCRIPTION

Somebody changes the nodes' password, damages a password file, or no longer admits the other hosts.
Streams that are open go on, so the harm shows only later.  Plain standbys may also stream through a
virtual address, which can move to any host.  This topic also has the manual's procedures that change
the password, the secret and the address of a node.

=cut

package PgLeader::Operator::Topic::Logins;

use strict;
use warnings;

use Digest::SHA qw(hmac_sha256 sha256);
use MIME::Base64;
use PgLeader::Limits;
use PgLeader::Operator::Plan qw(cluster step);

use constant VIRTUAL => '10.9.0.50';

my $refusal = 'host replication all 10.9.0.0/24 reject';

my @production = (0, 1, 2);

my %fitting;

my %changes = (
	'a new password' => sub {
		my ($site, $host) = @_;
		$site->ask($host, "ALTER ROLE pgleader PASSWORD 'changed'");
	},
	'a wrong password file' => sub {
		my ($site, $host) = @_;
		_edit($site, $host, 'srv/*.pg_leader/pgpass', 's/[^:]*$/wrong/');
	},
	'a file with the new password' => sub {
		my ($site, $host) = @_;
		_edit($site, $host, 'srv/*.pg_leader/pgpass', 's/[^:]*$/changed/');
	},
	'no standby is admitted' => sub {
		my ($site, $host) = @_;
		_edit($site, $host, '{etc,srv/*}/pg_hba.conf', "1i$refusal");
	});

sub _edit
{
	my ($site, $host, $pattern, $script) = @_;

	$site->shell($host, "sed -i '$script' $_")
	  foreach grep { -f } glob $site->disk($host) . "/$pattern";
	$site->ask($host, 'SELECT pg_reload_conf()');
	return;
}

sub _behind_virtual_address
{
	my ($plan) = @_;

	$plan->{layout}{has_virtual_address} = 1;
	$plan->intend(\@production, 'setup');
	return step('database', [0]), step('moved virtual address', [0]),
	  step('plain standby', [ 1, 2 ], other => 0),
	  step('stream through the virtual address', [ 1, 2 ]);
}

sub situations
{
	return (
		'plain standbys behind a virtual address' =>
		  \&_behind_virtual_address,
		'a cluster whose logins and addresses change' => sub {
			my ($plan) = @_;

			$plan->intend(\@production, 'setup', 'switchover', 'restart');
			$plan->intend_procedure(
				'change the password',
				'rotate the secret',
				'move a node');
			return cluster(@production);
		});
}

sub procedures
{
	my ($plan) = @_;
	my $renew = sub { $plan->command('setup --verbose', \@production) };

	return (
		'change the password' => sub {
			map({ step('changed login', \@production, how => $_) }
				'a new password',
				'a file with the new password'),
			  $renew->();
		},
		'rotate the secret' => sub {
			map({ (     $plan->command("secret $_ FILE", \@production),
						step('reload', \@production)) } qw(add use drop)),
			  $renew->();
		},
		'move a node' => sub {
			my ($host, $other) = $plan->shuffled(@production);

			step('moved node', [ $host, 3 ], other => $host),
			  $plan->command(
				"alter db$host --address=10.9.0.13:5433 --name=db3",
				[$other]);
		});
}

sub events
{
	my ($plan) = @_;

	return 'changed login'    => 4,
	  'moved virtual address' => $plan->{layout}{has_virtual_address}
	  ? 12
	  : 0;
}

sub complete
{
	my ($plan, $step) = @_;
	my $event = $step->{event} // return;

	return
	  if $event !~ /^(changed login|moved virtual address)$/ || $step->{how};
	$step->{how} = $plan->pick(sort keys %changes)
	  if $event eq 'changed login';
	$step->{hosts} = [ $plan->pick(@{ $step->{hosts} }) ]
	  if ($step->{how} // '') ne 'a new password';
	return;
}

# Without a host, the address is only taken away.
sub _move_address
{
	my ($site, $host) = @_;
	my $former = delete $site->{ +__PACKAGE__ };

	$site->hosts->ip($former, 'address del ' . VIRTUAL . '/32 dev eth0')
	  if defined $former;
	return unless defined $host;
	$site->hosts->ip($host, 'address add ' . VIRTUAL . '/32 dev eth0');
	$site->hosts->ip($_,    'neighbor flush dev eth0') foreach $site->ids;
	$site->{ +__PACKAGE__ } = $host;
	return;
}

sub equip
{
	my ($site, $id) = @_;

	_move_address($site) if ($site->{ +__PACKAGE__ } // -1) == $id;
	return;
}

sub _stream_from
{
	my ($operator, $host, $address) = @_;
	my $site = $operator->site;

	$site->configure($host, "primary_conninfo = 'host=$address'");
	$site->ask($host, 'SELECT pg_reload_conf()');
	return;
}

# The disk goes to a host with another address, which comes last.
sub _move_node
{
	my ($operator, $step, $host) = @_;
	my $site = $operator->site;

	return 'destroys' if $host == $step->{other};
	$site->stop($step->{other});
	$site->repair($step->{other});
	$site->copy($step->{other}, $host, 'whole');
	$site->rebuild($step->{other}, 'bare');
	$site->start($host);
	return 'destroys';
}

sub actions
{
	return (
		'moved node' => \&_move_node,
		'reload'     =>
		  sub { $_[0]->site->ask($_[2], 'SELECT pg_reload_conf()'); return },
		'changed login' => sub {
			my ($operator, $step, $host) = @_;

			$changes{ $step->{how} }->($operator->site, $host);
			return;
		},
		'moved virtual address' =>
		  sub { return _move_address($_[0]->site, $_[2]) },
		'stream through the virtual address' =>
		  sub { return _stream_from($_[0], $_[2], VIRTUAL) });
}

# Whether a password has the stored key of a SCRAM verifier.
sub _fits
{
	my ($password, $verifier) = @_;
	my ($rounds, $salt, $key) = $verifier =~ /^SCRAM.*?\$(\d+):(.*?)\$(.*?):/
	  or return 0;
	my $link = decode_base64($salt) . pack 'N', 1;
	my $sum  = '';

	$sum ^= ($link = hmac_sha256($link, $password)) foreach 1 .. $rounds;
	return sha256(hmac_sha256('Client Key', $sum)) eq decode_base64($key);
}

sub _has_refusal
{
	my ($path) = @_;

	open my $file, '<', $path or return 0;
	my $count = grep { $_ eq "$refusal\n" } readline $file;
	close $file;
	return $count;
}

# "accepted" tells for each host with a password file whether the role on this host's server has that password.
sub examine
{
	my ($site, $id, $facts) = @_;

	$facts->{rejects_standbys} = grep { _has_refusal($_) }
	  glob $site->disk($id) . '/{etc,srv/*}/pg_hba.conf';
	my $conninfo = $site->data_file($id, 'postgresql.auto.conf') =~
	  s/.*^primary_conninfo//msr;

	$facts->{uses_virtual_address} = index($conninfo, VIRTUAL) >= 0;
	$facts->{has_wrong_user}       = index($conninfo, 'user=forgotten') >= 0;
	my $answer =
	  $facts->{members}
	  && $site->ask($id,
		q{SELECT rolpassword FROM pg_authid WHERE rolname = 'pgleader'})
	  or return;
	my $verifier = $answer->[0][0] // return;

	foreach my $host (keys %{ $facts->{members} })
	{
		my ($path) = glob $site->disk($host) . '/srv/*.pg_leader/pgpass';

		open my $file, '<', $path // next or next;
		my ($password) = map { /:pgleader:(.*)/ } readline $file or next;
		close $file;
		$facts->{accepted}{$host} = $fitting{"$password $verifier"} //=
		  _fits($password, $verifier);
	}
	return;
}

=over

=item PgLeader::Operator::Topic::Logins::repair($site, $leader)

Repairs the nodes' own files by hand: each gets the leader's password, and admits the standbys again.

=back

=cut

sub repair
{
	my ($site, $leader) = @_;
	my ($path) = glob $site->disk($leader) . '/srv/*.pg_leader/pgpass';

	open my $file, '<', $path // return or return;
	my ($password) = map { /:pgleader:(\w+)$/ } readline $file;
	close $file;
	foreach my $host ($site->ids)
	{
		_edit($site, $host, '{etc,srv/*}/pg_hba.conf', "\\#^$refusal#d");
		_edit($site, $host, 'srv/*.pg_leader/pgpass',
			"s/:\\(wrong\\|changed\\)\$/:$password/");
	}
	$site->run($PgLeader::Limits::answer_seconds,
		[ $leader, qw(pg_leaderctl repair-login) ]);
	return;
}

sub deeds
{
	return (
		'admit' => sub {
			return _edit($_[0]->site, $_[1], '{etc,srv/*}/pg_hba.conf',
				"\\#^$refusal#d");
		},
		'correct user' => sub {
			return _edit($_[0]->site, $_[1], 'srv/*/postgresql.auto.conf',
				's/ user=forgotten//g');
		},
		'stream from' =>
		  sub { return _stream_from($_[0], $_[1], "10.9.0.1$_[2]") });
}

1;
