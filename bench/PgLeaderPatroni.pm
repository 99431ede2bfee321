
=head1 NAME

PgLeaderPatroni - a peer of pg_leader: Patroni with etcd

=head1 DESCRIPTION

A L<PgLeaderManaged> with one etcd.  On hosts, etcd has a member on each of them, and every
agent knows all members.

Its timings are its own defaults, or the fastest that Patroni 4 allows.  A commit waits for
a standby (synchronous_mode), as a failover may lose rows otherwise.

=cut

package PgLeaderPatroni;

use strict;
use warnings;

use parent qw(PgLeaderManaged);

use HTTP::Tiny;
use JSON::PP;
use PgLeaderEtcd;

# With the last one, a crash makes another server the primary at once.
my %timings = (
	default => {},
	fastest => {
		ttl                   => 20,
		loop_wait             => 1,
		retry_timeout         => 3,
		primary_start_timeout => 0
	});

=head1 METHODS

=over

=item PgLeaderPatroni->missing

=cut

sub missing
{
	return PgLeaderManaged::find_missing(qw(patroni etcd));
}

=item PgLeaderPatroni->new($timings, %settings)

C<default> or C<fastest>, and settings of PostgreSQL.

=cut

sub new
{
	my ($class, $timings, %settings) = @_;

	return $class->SUPER::new(
		timings  => $timings{$timings},
		settings => \%settings);
}

=item $patroni->move_etcd_leader($id)

Makes the member of etcd on the host of that node its leader.

=cut

sub move_etcd_leader
{
	my ($self, $id) = @_;

	PgLeaderEtcd::move_leader($self, $self->{etcd}[$id], @{ $self->{etcd} });
	return;
}

=item $patroni->stop_agent($id)

Begins to stop the agent, as its service manager does; the agent stops the server.

=cut

sub stop_agent
{
	my ($self, $id) = @_;

	kill 'TERM', $self->{agents}[$id];
	return;
}

=item $patroni->await_agent($id)

Waits for its end, after which it can be started again.

=cut

sub await_agent
{
	my ($self, $id) = @_;

	waitpid $self->{agents}[$id], 0;
	$self->{agents}[$id] = undef;
	return;
}

=item $patroni->switch_over($primary)

As C<patronictl switchover> does.

=back

=cut

sub switch_over
{
	my ($self, $primary) = @_;
	my $answer =
	  HTTP::Tiny->new(no_proxy => '127.0.0.1')
	  ->post("http://$self->{rest}[$primary]/switchover",
		{ content => encode_json({ leader => "node$primary" }) });

	# It also gives up waiting for a switchover that goes on.
	die "Patroni refuses a switchover: $answer->{content}\n"
	  if $answer->{status} =~ /^4/;
	return;
}

# Patroni reads YAML, and JSON is that.
sub _configure
{
	my ($self, $id) = @_;
	my $node = $self->node($id);
	my $rest = $self->{rest}[$id] =
	  PgLeaderEtcd::free_address($self->ip_address($id));
	my $sql   = $self->ip_address($id) . ':' . $node->port;
	my $user  = getpwuid $>;
	my %trust = (
		pg_hba => [
			'local all all trust',
			map { "host $_ all samenet trust" } qw(all replication)
		]);

	open my $file, '>', "$self->{folder}/$id.yml"
	  or die "could not write: $!";
	print $file encode_json(
		{
			scope     => 'peer',
			name      => "node$id",
			restapi   => { listen => $rest, connect_address => $rest },
			etcd3     => { hosts  => $self->{etcd} },
			bootstrap => {
				dcs => {
					%{ $self->{timings} },
					synchronous_mode => JSON::PP::true,
					postgresql       => {
						use_pg_rewind => JSON::PP::true,
						parameters    => $self->{settings}
					}
				},
				initdb => [ 'data-checksums', { locale => 'C' } ],
				%trust
			},
			postgresql => {
				listen          => $sql,
				connect_address => $sql,
				data_dir        => $node->data_dir,
				bin_dir         => $ENV{STAGE_BINDIR},
				pgpass          => "$self->{folder}/$id.pgpass",
				authentication  => {
					superuser   => { username => $user },
					replication => { username => 'replicator' }
				},
				parameters => { unix_socket_directories => $node->host },
				%trust
			}
		});
	close $file or die "could not write: $!";
	return;
}

sub start_agent
{
	my ($self, $id) = @_;
	return $self->launch(
		"agent$id", $self->launcher($id),
		'patroni',  "$self->{folder}/$id.yml");
}

sub start_database
{
	my ($self) = @_;

	$self->{etcd} =
	  [ map { PgLeaderEtcd::free_address($self->ip_address($_)) }
		  $self->is_on_hosts ? $self->ids : 0 ];
	$self->_configure($_) foreach $self->ids;
	PgLeaderEtcd::launch_members($self, @{ $self->{etcd} });
	return $self->SUPER::start_database;
}

# One primary, both others follow, and Patroni has noted which of them has all commits.
sub wait_until_healthy
{
	my ($self) = @_;
	my $primary;

	$self->wait_for(
		sub {
			my @primaries = grep { $self->takes_writes($_) } $self->ids;
			return unless @primaries == 1;
			$primary = $primaries[0];
			my $rows =
			  $self->session($primary)
			  ->query('SELECT application_name, sync_state'
				  . " FROM pg_stat_replication WHERE state = 'streaming'");
			return unless defined $rows && @$rows == 2;
			my ($standby) = map { $_->[1] eq 'sync' ? $_->[0] : () } @$rows;
			return defined $standby && $self->_has_noted($primary, $standby);
		},
		'Patroni to have three nodes in step');
	return $primary;
}

# Only such a standby may take over.
sub _has_noted
{
	my ($self, $primary, $standby) = @_;
	my $answer =
	  HTTP::Tiny->new(timeout => 2, no_proxy => $self->ip_address($primary))
	  ->get("http://$self->{rest}[$primary]/cluster");

	return $answer->{success}
	  && grep { $_->{name} eq $standby && $_->{role} eq 'sync_standby' }
	  @{ decode_json($answer->{content})->{members} };
}

1;
