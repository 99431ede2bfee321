
=head1 NAME

PgLeader::Https - certificates for the HTTP endpoint, and clients that use TLS

=head1 SYNOPSIS

  my $https = PgLeader::Https->new;
  $https->issue('server', $PgLeader::Https::for_nodes);
  $https->install('server', $directory);
  my $status = $https->curl($address, '/primary')->{status};

=cut

package PgLeader::Https;

use strict;
use warnings;

use File::Copy;
use IO::Socket::INET;
use IPC::Run;
use PostgreSQL::Test::Utils;

our $for_nodes   = 'subjectAltName = IP:127.0.0.1, DNS:db0, DNS:db1, DNS:db2';
our $for_clients = 'extendedKeyUsage = clientAuth';
our $for_authority = 'basicConstraints = critical, CA:TRUE';

my @curve = qw(ec -pkeyopt ec_paramgen_curve:P-256);

=head1 METHODS

=over

=item PgLeader::Https->new

Makes a directory with the authority "root".

=cut

sub new
{
	my ($class) = @_;
	my $self = bless { directory => PostgreSQL::Test::Utils::tempdir() },
	  $class;

	append_to_file($self->path('index'),  '');
	append_to_file($self->path('ca.cnf'), <<"END");
[ca]
default_ca = own
[own]
database = $self->{directory}/index
new_certs_dir = $self->{directory}
serial = $self->{directory}/serial
default_md = sha256
default_days = 100
default_crl_days = 100
policy = any
[any]
commonName = supplied
END
	$self->issue('root', $for_authority, by => 'root');
	return $self;
}

=item $https->path($file)

=cut

sub path
{
	my ($self, $file) = @_;

	return "$self->{directory}/$file";
}

sub _openssl
{
	my @arguments = @_;

	IPC::Run::run([ 'openssl', @arguments ], '<', \undef, '>&', \my $output)
	  or die "openssl @arguments has failed";
	return;
}

sub _as_authority
{
	my ($self, $name, @arguments) = @_;

	return _openssl(
		qw(ca -batch -notext -rand_serial),
		'-config'  => $self->path('ca.cnf'),
		'-cert'    => $self->path("$name.crt"),
		'-keyfile' => $self->path("$name.key"),
		@arguments);
}

=item $https->issue($name, $extension, by => 'root', expired => 0, key => 'rsa:2048')

Makes NAME.crt and NAME.key.  The default key is one of the curve P-256.

=cut

sub issue
{
	my ($self, $name, $extension, %options) = @_;
	my $path   = $self->path($name);
	my $issuer = $options{by} // 'root';

	append_to_file("$path.ext", "$extension\n");
	_openssl(
		qw(req -new -nodes -newkey), $options{key} // @curve,
		'-subj'   => "/CN=$name",
		'-keyout' => "$path.key",
		'-out'    => "$path.csr");
	chmod 0600, "$path.key";
	$self->_as_authority(
		$issuer,
		'-in'      => "$path.csr",
		'-extfile' => "$path.ext",
		'-out'     => "$path.crt",
		$issuer eq $name ? '-selfsign' : (),
		$options{expired}
		? qw(-startdate 20200101000000Z -enddate 20200102000000Z)
		: ());
	return;
}

=item $https->revoke($name, $path)

Revokes a certificate of "root", and writes the list of all such to that path.

=cut

sub revoke
{
	my ($self, $name, $path) = @_;

	$self->_as_authority('root', '-revoke' => $self->path("$name.crt"));
	$self->_as_authority('root', '-gencrl', '-out' => $path);
	return;
}

=item $https->install($name, $directory)

Copies a certificate and its key there, as server.crt and server.key.

=cut

sub install
{
	my ($self, $name, $directory) = @_;

	foreach my $kind (qw(crt key))
	{
		unlink "$directory/server.$kind";
		copy($self->path("$name.$kind"), "$directory/server.$kind")
		  or die "could not copy $name.$kind: $!";
	}
	chmod 0600, "$directory/server.key";
	return;
}

=item $https->curl($address, $path, @options)

Asks by curl, which trusts only "root".  Returns a hash of "status", which is 0 without an answer,
"content", the "server" that the certificate names, and all that curl has "said".

=item $https->as($name)

The options of curl that present a client's certificate.

=cut

sub curl
{
	my ($self, $address, $path, @options) = @_;

	IPC::Run::run(
		[
			qw(curl --disable --silent --verbose --noproxy *),
			'--max-time' => $PostgreSQL::Test::Utils::timeout_default,
			'--cacert'   => $self->path('root.crt'),
			@options, "https://$address$path"
		],
		'<',
		\undef,
		'>',
		\my $content,
		'2>',
		\my $said);
	return {
		status  => ($said =~ m{^< HTTP/\S+ (\d+)}m)[0]   // 0,
		server  => ($said =~ /subject: CN ?= ?(\w+)/)[0] // '',
		content => $content,
		said    => $said
	};
}

sub as
{
	my ($self, $name) = @_;

	return '--cert' => $self->path("$name.crt"),
	  '--key'       => $self->path("$name.key");
}

=item PgLeader::Https::client_hello()

The first message of a real client's handshake.

=cut

sub client_hello
{
	my $listener =
	  IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 1)
	  // die "could not listen: $!";
	my $client = IPC::Run::start(
		[ qw(openssl s_client -connect), '127.0.0.1:' . $listener->sockport ],
		'<', '/dev/null', '>&', '/dev/null');
	my $socket = $listener->accept;

	read $socket, my $header, 5;
	read $socket, my $body, unpack 'x3 n', $header;
	close $socket;
	$client->finish;
	return $header . $body;
}

=item PgLeader::Https::crowd($address, $count, @texts)

Returns that many sockets, each of which has sent the next of the texts, and then nothing.

=back

=cut

sub crowd
{
	my ($address, $count, @texts) = @_;

	return map {
		my $socket = IO::Socket::INET->new($address)
		  // die "could not connect to $address: $!";
		syswrite $socket, $texts[ $_ % @texts ];
		$socket;
	} 1 .. $count;
}

1;
