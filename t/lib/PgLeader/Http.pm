
=head1 NAME

PgLeader::Http - the HTTP endpoints of a test's nodes

=head1 SYNOPSIS

  my $database = PgLeader::Cluster->new;
  my $http     = PgLeader::Http->new($database);
  my $primary  = $database->start_database;
  $http->wait_for_code($primary, '/primary', 200);

=cut

package PgLeader::Http;

use strict;
use warnings;

use HTTP::Tiny;
use IO::Socket::INET;
use JSON::PP;
use PgLeader::Names;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;

=head1 METHODS

=over

=item PgLeader::Http->new($cluster)

Gives each node of a L<PgLeader::Cluster> an endpoint on a free port of 127.0.0.1, from
its next start on.

=cut

sub new
{
	my ($class, $cluster) = @_;
	my $self = bless { cluster => $cluster, ports => [] }, $class;

	foreach my $id ($cluster->ids)
	{
		$self->{ports}[$id] = PostgreSQL::Test::Cluster::get_free_port();
		$cluster->set($id, http_address => $self->address($id));
	}
	return $self;
}

=item $http->port($id), $http->address($id)

=cut

sub port
{
	my ($self, $id) = @_;

	return $self->{ports}[$id];
}

sub address
{
	my ($self, $id) = @_;

	return '127.0.0.1:' . $self->port($id);
}

=item PgLeader::Http::request($address, $path, $method)

The response as HTTP::Tiny gives it, with status 599 if nobody answers.  The default
method is GET.

=cut

sub request
{
	my ($address, $path, $method) = @_;

	return HTTP::Tiny->new(
		proxy       => undef,
		http_proxy  => undef,
		https_proxy => undef,
		timeout     => $PostgreSQL::Test::Utils::timeout_default
	)->request($method // 'GET', "http://$address$path");
}

=item $http->get($id, $path, $method), $http->code($id, $path, $method)

A node's response, or only its status.

=cut

sub get
{
	my ($self, $id, @request) = @_;

	return request($self->address($id), @request);
}

sub code
{
	my ($self, @request) = @_;

	return $self->get(@request)->{status};
}

=item $http->json($id, $path)

The decoded body, or undef if nobody answers.  Dies if it is no JSON in UTF-8.

=cut

sub json
{
	my ($self, $id, $path) = @_;
	my $response = $self->get($id, $path);

	return $response->{status} == 599
	  ? undef
	  : decode_json(unnamed($response->{content}));
}

=item $http->wait_for_code($id, $path, $code)

Returns the first response with that status.

=cut

sub wait_for_code
{
	my ($self, $id, $path, $code) = @_;

	return $self->{cluster}->wait_for(
		sub {
			my $response = $self->get($id, $path);
			return $response->{status} == $code ? $response : undef;
		},
		"node $id to answer $path with $code");
}

=item $http->connection($id)

A socket that is connected to the node's endpoint.

=cut

sub connection
{
	my ($self, $id) = @_;

	return IO::Socket::INET->new($self->address($id))
	  // die "could not connect to node $id: $!";
}

=item $http->worker($id)

Waits for the node's HTTP worker, and returns its process ID.

=cut

sub worker
{
	my ($self, $id) = @_;

	return $self->{cluster}->wait_for(
		sub {
			my %titles = $self->{cluster}->processes($id);
			return (grep { $titles{$_} =~ /HTTP worker/ } keys %titles)[0];
		},
		"the HTTP worker of node $id");
}

=back

=cut

1;
