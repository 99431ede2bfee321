
=head1 NAME

PgLeader::Datagram - pg_leader's datagrams, made and read by a test

=head1 DESCRIPTION

The layout of src/wire/wire.h once more, written down independently, so that a
test can speak to a node as a peer would, or as somebody who pretends to be
one.

=cut

package PgLeader::Datagram;

use strict;
use warnings;

use Digest::SHA qw(hmac_sha256);

use constant {
	SIZE        => 288,
	SIGNED_SIZE => 256,

	# Version 1, that of a fixed list, lacks the last fields.
	SIGNED_SIZE_1 => 192,

	PRE_VOTE       => 1,
	PRE_VOTE_REPLY => 2,
	VOTE           => 3,
	VOTE_REPLY     => 4,
	HEARTBEAT      => 5,
	HEARTBEAT_ACK  => 6,
	PROBE          => 10,
	PROBE_REPLY    => 11,

	GRANTED => 1,

	MEMBER => 3,
};

# Name and format of each field, in order.
my @layout = (
	[ magic             => 'a4' ],
	[ version           => 'C' ],
	[ type              => 'C' ],
	[ flags             => 'C' ],
	[ standing          => 'C' ],
	[ role              => 'C' ],
	[ refusal           => 'C' ],
	[ from              => 'S<' ],
	[ to                => 'S<' ],
	[ rank              => 's<' ],
	[ fingerprint       => 'Q<' ],
	[ sequence          => 'Q<' ],
	[ from_session      => 'Q<' ],
	[ to_session        => 'Q<' ],
	[ term              => 'Q<' ],
	[ subject_term      => 'Q<' ],
	[ nonce             => 'Q<' ],
	[ round             => 'Q<' ],
	[ promise_ns        => 'Q<' ],
	[ rank_delay_ns     => 'Q<' ],
	[ token_term        => 'Q<' ],
	[ known_leader_term => 'Q<' ],
	[ generation        => 'Q<' ],
	[ generation_seen   => 'Q<' ],
	[ storage_ns        => 'Q<' ],
	[ rank_epoch        => 'L<' ],
	[ token_leader      => 's<' ],
	[ successor         => 's<' ],
	[ known_leader      => 's<' ],
	[ priority          => 's<' ],
	[ advertised_port   => 'S<' ],
	[ conflict          => 'C' ],
	[ conflict_node     => 'C' ],
	[ position          => 'a16' ],
	[ data_state        => 'C' ],
	[ proves_streams    => 'C' ],
	[ wal_origin        => 'C' ],
	[ filler            => 'C' ],
	[ wal_detail        => 'L<' ],
	[ database          => 'Q<' ],
	[ former_generation => 'Q<' ],
	[ cluster_id        => 'Q<' ],
	[ incarnation       => 'Q<' ],
	[ to_incarnation    => 'Q<' ],
	[ stamp             => 'a22' ],
	[ is_witness        => 'C x9' ],
	[ reads_reports     => 'C x7' ]);

my $format = join ' ', map { $_->[1] } @layout;

my %default = (
	magic        => 'PGLD',
	version      => 2,
	rank         => -1,
	standing     => MEMBER,
	token_leader => -1,
	successor    => -1,
	known_leader => -1,
	position     => '');

=over

=item PgLeader::Datagram::encode($secret, %fields)

Returns a datagram; fields that are not given say "none".  It is signed with
the secret, unless that is undef.

=cut

sub encode
{
	my ($secret, %fields) = @_;

	my $signed = pack $format,
	  map { $fields{ $_->[0] } // $default{ $_->[0] } // 0 } @layout;
	$signed = substr $signed, 0, SIGNED_SIZE_1
	  if ($fields{version} // 0) == 1;
	return $signed . tag($secret, $signed);
}

=item PgLeader::Datagram::tag($secret, $signed)

The last 32 bytes of a datagram that begins with these.

=cut

sub tag
{
	my ($secret, $signed) = @_;
	return defined $secret ? hmac_sha256($signed, $secret) : "\0" x 32;
}

=item PgLeader::Datagram::decode($datagram)

Returns the fields as a hash, and the tag as C<tag>.

=cut

sub decode
{
	my ($datagram) = @_;
	my %fields;

	@fields{ map { $_->[0] } @layout } = unpack $format,
	  pack 'a' . SIGNED_SIZE, substr $datagram, 0, -32;
	$fields{tag} = substr $datagram, -32;
	return %fields;
}

=item PgLeader::Datagram::encode_report($secret, %fields), PgLeader::Datagram::decode_report($datagram)

Likewise for the report of src/wire/value_report.h.  C<values> is a hash of keys and bytes.

=cut

my @report_fields = qw(from to fingerprint sequence from_session to_session);
my $report_format = 'a4 C x3 L<2 Q<4 (S< C/a)*';

sub encode_report
{
	my ($secret, %fields) = @_;

	my $signed = pack $report_format, 'PGLR', 1, @fields{@report_fields},
	  %{ $fields{values} };
	return $signed . tag($secret, $signed);
}

sub decode_report
{
	my ($datagram) = @_;
	my %fields;

	# unpack() fails on a report without values, so add one with the unused key 0.
	(@fields{ qw(magic version), @report_fields }, my %values) =
	  unpack $report_format, substr($datagram, 0, -32) . "\0\0\0";
	delete $values{0};
	return (%fields, values => \%values);
}

=item PgLeader::Datagram::fingerprint($cluster_name)

FNV-1a of 64 bits, over four zero bytes and the name.

=back

=cut

sub fingerprint
{
	my ($cluster_name) = @_;

	# Multiplication modulo 2^64.
	use integer;
	no warnings 'portable';
	my $hash = unpack 'q', pack 'Q', 0xcbf29ce484222325;
	foreach my $byte (unpack 'C*', pack('L<', 0) . $cluster_name)
	{
		$hash ^= $byte;
		$hash *= 0x100000001b3;
	}
	return unpack 'Q', pack 'q', $hash;
}

1;
