
=head1 NAME

PgLeaderEtcd - a cluster of etcd with its default timings

=head1 DESCRIPTION

A L<PgLeaderManaged> without servers: only its programs run.

=cut

package PgLeaderEtcd;

use strict;
use warnings;

use parent qw(PgLeaderManaged);

use HTTP::Tiny;
use JSON::PP;
use PostgreSQL::Test::Cluster;

=head1 METHODS

=over

=item PgLeaderEtcd->missing

=cut

sub missing
{
	return PgLeaderManaged::find_missing('etcd');
}

=item PgLeaderEtcd::free_address($host)

That host, or else 127.0.0.1, and a port that nobody listens at.

=cut

sub free_address
{
	my ($host) = @_;
	return ($host // '127.0.0.1') . ':'
	  . PostgreSQL::Test::Cluster::get_free_port();
}

=item PgLeaderEtcd::launch_members($peer, @addresses)

Starts a member for each address at which clients are to find one.  They end with
that L<PgLeaderManaged>.  If it is on hosts, each member runs on that of the node with its
number, and asks for pre-votes, so that a member with a bad link cannot depose the leader.
That is the default since etcd 3.5.

=cut

sub launch_members
{
	my ($peer, @addresses) = @_;
	my @urls    = map { 'http://' . free_address(s/:.*//r) } @addresses;
	my $cluster = join ',', map { "etcd$_=$urls[$_]" } 0 .. $#urls;

	foreach my $id (0 .. $#urls)
	{
		push @{ $peer->{others} },
		  $peer->launch(
			"etcd$id",
			$peer->launcher($id),
			'etcd',
			$peer->is_on_hosts ? '--pre-vote' : (),
			'--name',
			"etcd$id",
			'--data-dir',
			"$peer->{folder}/etcd$id",
			'--listen-client-urls',
			"http://$addresses[$id]",
			'--advertise-client-urls',
			"http://$addresses[$id]",
			'--listen-peer-urls',
			$urls[$id],
			'--initial-advertise-peer-urls',
			$urls[$id],
			'--initial-cluster',
			$cluster);
	}
	return;
}

# The answer of a member's JSON gateway; empty if there is none.
sub _call
{
	my ($address, $method, %request) = @_;
	my $answer =
	  HTTP::Tiny->new(timeout => 2, http_proxy => undef, proxy => undef)
	  ->post(
		"http://$address/v3/maintenance/$method",
		{ content => encode_json(\%request) });

	return $answer->{success} ? decode_json($answer->{content}) : {};
}

=item PgLeaderEtcd::move_leader($peer, $wanted, @addresses)

Makes the member with the address C<$wanted> the leader of those with these addresses.

=cut

sub move_leader
{
	my ($peer, $wanted, @addresses) = @_;

	$peer->wait_for(
		sub {
			my $status = _call($wanted, 'status');
			my $member = $status->{header}{member_id} // return 0;

			return 1 if ($status->{leader} // '') eq $member;

			# All but the leader refuse this.
			_call($_, 'transfer-leadership', targetID => $member)
			  foreach @addresses;
			return 0;
		},
		"etcd at $wanted to lead");
	return;
}

=item PgLeaderEtcd->new($count)

Starts so many members, and waits until each has a leader.

=cut

sub new
{
	my ($class, $count) = @_;
	my $self      = $class->SUPER::new(count => 0, running => {});
	my @addresses = map { free_address() } 1 .. $count;
	my $client =
	  HTTP::Tiny->new(timeout => 2, keep_alive => 0, no_proxy => '127.0.0.1');

	launch_members($self, @addresses);
	foreach my $address (@addresses)
	{
		$self->wait_for(
			sub { $client->get("http://$address/health")->{success} },
			"etcd at $address to have a leader");
	}
	return $self;
}

=item $etcd->members

Their process ids.

=back

=cut

sub members
{
	my ($self) = @_;
	return @{ $self->{others} };
}

1;
