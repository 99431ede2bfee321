
=head1 NAME

PgLeader::Certificates - certificates of servers and of the role "rep", for tests

=head1 SYNOPSIS

  my ($conf, $conninfo) = PgLeader::Certificates::make('IP:127.0.0.1');

=head1 DESCRIPTION

make() takes the names of the servers, as subjectAltName has them.  It returns lines
for their postgresql.conf, and a connection string by which the role logs in and
verifies them.  One authority signs all.  Without openssl the test is skipped.

=cut

package PgLeader::Certificates;

use strict;
use warnings;

use PostgreSQL::Test::Utils;
use Test::More;

my @new_key = qw(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes);

sub _make_one
{
	my ($keys, $name, $extension) = @_;
	my $path = "$keys/$name";

	append_to_file("$path.ext", "$extension\n");
	system_or_bail(
		qw(openssl req -new), @new_key,
		'-subj'   => "/CN=$name",
		'-keyout' => "$path.key",
		'-out'    => "$path.csr");
	system_or_bail(
		qw(openssl x509 -req -CAcreateserial),
		'-in'      => "$path.csr",
		'-CA'      => "$keys/root.crt",
		'-CAkey'   => "$keys/root.key",
		'-extfile' => "$path.ext",
		'-out'     => "$path.crt");
	chmod 0600, "$path.key";
	return;
}

sub make
{
	my (@names) = @_;

	plan skip_all => 'openssl, which makes the certificates, is not there'
	  if system_log('openssl', 'version') != 0;
	my $keys = PostgreSQL::Test::Utils::tempdir();
	system_or_bail(
		qw(openssl req -x509), @new_key,
		'-subj'   => '/CN=authority',
		'-keyout' => "$keys/root.key",
		'-out'    => "$keys/root.crt");
	_make_one($keys, 'server', 'subjectAltName = ' . join ',', @names);
	_make_one($keys, 'rep', 'extendedKeyUsage = clientAuth');

	my $conf = <<"END";
ssl = on
ssl_ca_file = '$keys/root.crt'
ssl_cert_file = '$keys/server.crt'
ssl_key_file = '$keys/server.key'
END
	return ($conf,
			"user=rep sslmode=verify-full sslrootcert=$keys/root.crt"
		  . " sslcert=$keys/rep.crt sslkey=$keys/rep.key");
}

1;
