
=head1 NAME

PgLeaderPods - the pods of Kubernetes as containers of PgLeaderImage

=head1 DESCRIPTION

No kubelet runs.  This module translates what a pod's specification asks of the runtime into a
service of Compose, and does the rest of the kubelet's work: it prepares the volumes, asks the
probes, and calls the hook before a stop.

=cut

package PgLeaderPods;

use strict;
use warnings;

use parent 'PgLeaderImage';

use HTTP::Tiny;
use JSON::PP;

sub _environment
{
	my ($pod) = @_;
	my %values;

	foreach my $variable (@{ $pod->{spec}{containers}[0]{env} })
	{
		my $value = $variable->{value} // $pod->{metadata}
		  { $variable->{valueFrom}{fieldRef}{fieldPath} =~ s/^metadata\.//r }
		  // die "cannot find the value of $variable->{name}\n";

		$values{ $variable->{name} } = $value =~ s/\$\((\w+)\)/$values{$1}/gr;
	}
	return \%values;
}

sub _mount
{
	my ($pod, $mount) = @_;
	my ($volume) =
	  grep { $_->{name} eq $mount->{name} } @{ $pod->{spec}{volumes} };

	return { type => 'tmpfs', target => $mount->{mountPath} }
	  if $volume->{emptyDir};
	return {
		type      => 'bind',
		target    => $mount->{mountPath},
		read_only => $mount->{readOnly} // JSON::PP::false,
		source    => $volume->{secret} ? '/mnt/secrets'
		: $volume->{configMap} ? '/mnt/scripts'
		:                        "/mnt/volumes/$pod->{metadata}{name}"
	};
}

sub _service
{
	my ($pod)     = @_;
	my $spec      = $pod->{spec};
	my $name      = $pod->{metadata}{name};
	my $container = $spec->{containers}[0];
	my %security =
	  (%{ $spec->{securityContext} }, %{ $container->{securityContext} });
	my @names =
	  map { "$name.$_.$pod->{metadata}{namespace}.svc.cluster.local" }
	  $spec->{subdomain} // ();

	return {
		image             => $container->{image},
		pull_policy       => 'never',
		hostname          => $name,
		networks          => { default => { aliases => \@names } },
		entrypoint        => $container->{command},
		command           => $container->{args},
		environment       => _environment($pod),
		user              => "$security{runAsUser}:$security{runAsGroup}",
		group_add         => [ $security{fsGroup} // () ],
		read_only         => $security{readOnlyRootFilesystem},
		cap_drop          => $security{capabilities}{drop},
		stop_grace_period => "$spec->{terminationGracePeriodSeconds}s",
		security_opt      => [
			$security{allowPrivilegeEscalation}
			? ()
			: 'no-new-privileges:true'
		],
		volumes =>
		  [ map { _mount($pod, $_) } @{ $container->{volumeMounts} } ]
	};
}

=over

=item PgLeaderPods::load(@pods)

Returns a container for each pod, which is as the API server describes it.

=cut

sub load
{
	my @pods     = @_;
	my %services = map { ($_->{metadata}{name} => _service($_)) } @pods;

	PgLeaderImage::shell('chmod 755 secrets');
	PgLeaderImage::write_file('pods.json',
		encode_json({ services => \%services }));

	my @containers =
	  PgLeaderImage::load('pods.json', map { $_->{metadata}{name} } @pods);

	foreach my $self (@containers)
	{
		$self->{spec}   = (shift @pods)->{spec};
		$self->{volume} = "/mnt/volumes/$self->{name}";
		bless $self;
	}
	return @containers;
}

=item $pod->before_start

A new volume belongs to root, and has F<lost+found>.  All files are opened to the group
C<fsGroup>, as by a storage driver that does so at each mount.

=item $pod->stop_hook

The command of C<preStop>.

=item $pod->is_healthy

Whether all probes by HTTP succeed.

=back

=cut

sub before_start
{
	my ($self) = @_;
	my $group = $self->{spec}{securityContext}{fsGroup} // return;

	PgLeaderImage::shell(<<"END");
mkdir -p $self->{volume}/lost+found; cd $self->{volume}
chgrp -hR $group .; chmod -R g+rwX .; find . -type d -exec chmod g+s {} +
END
	return;
}

sub stop_hook
{
	my ($self) = @_;
	my $hook = $self->{spec}{containers}[0]{lifecycle}{preStop} // return;

	return @{ $hook->{exec}{command} };
}

sub is_healthy
{
	my ($self) = @_;

	foreach my $kind (qw(startup liveness readiness))
	{
		my $probe = $self->{spec}{containers}[0]{"${kind}Probe"};
		my ($port, $path) = @{ $probe->{httpGet} }{qw(port path)};

		HTTP::Tiny->new(timeout => $probe->{timeoutSeconds})
		  ->get("http://$self->{address}:$port$path")->{success}
		  or return 0;
	}
	return 1;
}

1;
