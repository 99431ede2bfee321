
=head1 NAME

PgLeader::Operator::Truth - what a DBA knows of the hosts, and which copy of the data is wanted

=head1 DESCRIPTION

A hint leaves questions to its reader, such as whether some data is needed or lost.  This file has the
facts for the answers.  The careless operator may have left several databases, of which the DBA wants
one: if possible the original, on a host of the playbook, with the newest row.  The host that has it is
the I<keeper>, until a primary has all of its rows.

=cut

package PgLeader::Operator::Truth;

use strict;
use warnings;

use List::Util qw(all any first max);

=over

=item PgLeader::Operator::Truth->new($site, $observer)

Chooses the wanted copy.  Returns nothing if no host has one.

=item $truth->keeper

The keeper, as of the last look at the hosts.

=cut

sub new
{
	my ($class, $site, $observer) = @_;
	my $self       = bless { site => $site, observer => $observer }, $class;
	my ($original) = $observer->acknowledged;
	my $best       = '';

	foreach my $id ($site->ids)
	{
		my $host = $self->_look_at($id);
		my @rows = @{ $host->{rows} } or next;
		my $rank = sprintf '%d %d %05d %d %d',
		  (any { $_ == $original } @rows) ? 1 : 0,
		  $id <= 2                              ? 1 : 0, max(@rows),
		  $host->{is_node} && !$host->{is_copy} ? 1 : 0,
		  $host->{is_primary}                   ? 1 : 0;

		($best, @$self{qw(keeper rows)}) = ($rank, $id, \@rows)
		  if $rank gt $best;
	}
	return $best ? $self : ();
}

sub keeper
{
	my ($self) = @_;
	return $self->{keeper};
}

sub _look_at
{
	my ($self, $id)       = @_;
	my ($site, $observer) = @$self{qw(site observer)};
	my $facts   = $observer->examine($id);
	my %is_kept = map { $_ => 1 } $observer->acknowledged;

	my $has_signal = any { /\.signal$/ } keys %{ $facts->{files} };
	my $has_secret =
		 $facts->{server}
	  || $site->is_unreadable($id)
	  || any { m{/secret$} } keys %{ $facts->{files} };
	my $needs_recover = any { /recovery\.signal$/ } keys %{ $facts->{files} };

	delete @is_kept{ $observer->dropped };
	return {
		%$facts,
		rows       => [ grep { $is_kept{$_} } @{ $facts->{usable} } ],
		is_running => !!$facts->{server},
		is_primary => defined $facts->{is_standby}
		? !$facts->{is_standby}
		: $facts->{has_data} && !$has_signal,
		needs_recover    => $needs_recover,
		lacks_secret     => !$has_secret,
		has_wrong_volume => $site->has_wrong_volume($id),
		is_missing       => $site->is_missing($id),
		is_unreadable    => $site->is_unreadable($id)
	};
}

sub _lacking_rows
{
	my ($self, $host) = @_;
	my %has = map { $_ => 1 } @{ $host->{tables} // [] };

	return grep { !$has{$_} } @{ $self->{rows} };
}

=item $truth->now(@list)

Looks at the hosts again, and returns the truth that L<PgLeader::Operator::Phrases> describes.

=cut

sub now
{
	my ($self, @list) = @_;
	my @hosts   = map { $self->_look_at($_) } $self->{site}->ids;
	my $primary = first
	{
		my $host = $hosts[$_];

		($host->{state} // '') eq 'primary'
		  && !$self->_lacking_rows($host)
		  && $host->{members}{ $self->{keeper} }
	} $self->{keeper}, keys @hosts;

	$self->{keeper}   = $primary // $self->{keeper};
	$_->{is_stranger} = $_->{members} && !$_->{members}{ $self->{keeper} }
	  foreach @hosts;
	return { hosts => \@hosts, list => \@list, keeper => $self->{keeper} };
}

=item $truth->demand_whole(@list)

Dies unless these hosts are the nodes of one primary, which has the wanted rows.

=back

=cut

sub demand_whole
{
	my ($self, @list) = @_;
	my $hosts   = $self->now(@list)->{hosts};
	my $keeper  = $hosts->[ $self->{keeper} ];
	my @lacking = $self->_lacking_rows($keeper);
	my @apart   = grep {
		!$keeper->{members}{$_}
		  || ($hosts->[$_]{state} // '') !~
		  ($_ == $self->{keeper} ? qr/^primary$/ : qr/^(streaming|witness)$/)
	} @list;

	die "all commands succeed, but rows @lacking are missing\n" if @lacking;
	die "all commands succeed, but hosts @apart are not in the cluster\n"
	  if @apart;
	return;
}

1;
