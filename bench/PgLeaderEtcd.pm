
=head1 NAME

PgLeaderEtcd - a cluster of etcd on loopback, with its default timings

=head1 DESCRIPTION

A L<PgLeaderManaged> without servers: only its programs run.

=cut

package PgLeaderEtcd;

use strict;
use warnings;

use parent qw(PgLeaderManaged);

use HTTP::Tiny;
use PostgreSQL::Test::Cluster;

=head1 METHODS

=over

=item PgLeaderEtcd->missing

=cut

sub missing
{
	return PgLeaderManaged::find_missing('etcd');
}

=item PgLeaderEtcd::free_address()

A host and a port that nobody listens at.

=cut

sub free_address
{
	return '127.0.0.1:' . PostgreSQL::Test::Cluster::get_free_port();
}

=item PgLeaderEtcd::launch_members($peer, @addresses)

Starts a member for each address at which clients are to find one.  They end with
that L<PgLeaderManaged>.

=cut

sub launch_members
{
	my ($peer, @addresses) = @_;
	my @urls    = map { 'http://' . free_address() } @addresses;
	my $cluster = join ',', map { "etcd$_=$urls[$_]" } 0 .. $#urls;

	foreach my $id (0 .. $#urls)
	{
		push @{ $peer->{others} },
		  $peer->launch(
			"etcd$id",                       'etcd',
			'--name',                        "etcd$id",
			'--data-dir',                    "$peer->{folder}/etcd$id",
			'--listen-client-urls',          "http://$addresses[$id]",
			'--advertise-client-urls',       "http://$addresses[$id]",
			'--listen-peer-urls',            $urls[$id],
			'--initial-advertise-peer-urls', $urls[$id],
			'--initial-cluster',             $cluster);
	}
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
