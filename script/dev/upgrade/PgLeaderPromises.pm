
=head1 NAME

PgLeaderPromises - what users call, as lists that two versions can be compared by

=head1 DESCRIPTION

Each function returns phrases, one for each thing that somebody may rely on.
They are taken from a server that runs or a program that is built, so that
nobody has to keep them.  A phrase of an older version that a newer one lacks is
a promise broken.

=cut

package PgLeaderPromises;

use strict;
use warnings;

use IPC::Run;
use JSON::PP;
use PostgreSQL::Test::Utils;

=over

=item PgLeaderPromises::broken(\@old, \@new)

What the old version has, and the new one has not; dies if the old one has
nothing.

=cut

sub broken
{
	my ($old, $new) = @_;

	die "there is nothing to compare with" unless @$old;
	my %kept = map { $_ => 1 } @$new;
	return grep { !$kept{$_} } @$old;
}

=item PgLeaderPromises::objects($cluster, $id)

Functions with their types, columns, and who may call them; views with their
columns, whose order counts for C<SELECT *>.

=cut

sub objects
{
	my ($cluster, $id) = @_;

	return map { $_->[0] } @{
		$cluster->ask($id, <<'SQL')
WITH member AS (
	SELECT objid, classid FROM pg_depend
	WHERE refclassid = 'pg_extension'::regclass AND deptype = 'e' AND
		refobjid = (SELECT oid FROM pg_extension WHERE extname = 'pg_leader')
), function AS (
	SELECT p.*, format('%s(%s)', proname,
			regexp_replace(pg_get_function_arguments(p.oid), '(, )?OUT .*', '')) AS call
	FROM pg_proc p JOIN member ON objid = p.oid AND classid = 'pg_proc'::regclass
)
SELECT format('%s returns %s', call, pg_get_function_result(oid))
FROM function WHERE proargmodes IS NULL
UNION ALL
SELECT format('%s, column %s: %s %s', call, position, name, format_type(type, NULL))
FROM function,
	 unnest(proargnames, proallargtypes) WITH ORDINALITY AS c (name, type, position)
WHERE proargmodes IS NOT NULL
UNION ALL
SELECT format('%s can be called by %s', call, role)
FROM function, unnest(ARRAY['public', 'pg_monitor']) AS role
WHERE has_function_privilege(role, oid, 'EXECUTE')
	-- In 0.5, these were granted to those roles, but did nothing for them.
	AND proname !~ '^pg_leader_(propose_config|confirm_config|note_zone_move|run_note)$'
UNION ALL
SELECT format('view %s, column %s: %s %s', c.relname, a.attnum, a.attname,
			  format_type(a.atttypid, a.atttypmod))
FROM member JOIN pg_class c ON c.oid = objid AND classid = 'pg_class'::regclass
	JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0
UNION ALL
SELECT format('view %s can be read by pg_monitor', relname)
FROM member JOIN pg_class c ON c.oid = objid AND classid = 'pg_class'::regclass
WHERE has_table_privilege('pg_monitor', c.oid, 'SELECT')
SQL
	};
}

=item PgLeaderPromises::settings($cluster, $id, $old_id)

Settings with their types, units, words, and when they take effect.

=item PgLeaderPromises::ranges($cluster, $id)

The bounds of those that are numbers: a hash of pairs.

=cut

sub settings
{
	my ($cluster, $id) = @_;

	return map { $_->[0] } @{
		$cluster->ask($id, <<'SQL')
SELECT concat_ws(' ', name, 'is', vartype, unit) FROM pg_settings
WHERE name LIKE 'pg\_leader.%'
UNION ALL
SELECT format('%s takes "%s"', name, word) FROM pg_settings, unnest(enumvals) AS word
WHERE name LIKE 'pg\_leader.%'
UNION ALL
SELECT format('%s can be changed by a reload', name) FROM pg_settings
WHERE name LIKE 'pg\_leader.%' AND context <> 'postmaster'
SQL
	};
}

sub ranges
{
	my ($cluster, $id) = @_;

	return map { $_->[0] => [ @$_[ 1, 2 ] ] } @{
		$cluster->ask($id, <<'SQL')
SELECT name, min_val, max_val FROM pg_settings
WHERE name LIKE 'pg\_leader.%' AND min_val IS NOT NULL
SQL
	};
}

=item PgLeaderPromises::program($path)

Commands and options of a program, from what it says about itself.

=cut

sub program
{
	my ($path) = @_;

	# Up to 0.6, --help has no value, and lists everything.
	my ($status, $help) = _run($path, '--help=all');
	($status, $help) = _run($path, '--help') if $status != 0;
	die "$path --help failed" if $status != 0;

	# Words that begin a line, and options wherever one does.
	my $commands = join '', $help =~ /^Commands.*:\n((?:  .*\n)+)/mg
	  or die "$path --help has no commands";
	my @options;
	foreach my $line ($help =~ /^\s{2,6}(-.*)/mg)
	{
		push @options, $line =~ /(?:^|, )(--?[\w?][\w-]*(?:\[?=)?)/g;
	}

	# An option whose value is optional also works without one.
	push @options, map { /(.*)\[=$/ } @options;
	return ((map { "command $_" } $commands =~ /^  ([\w-]+)/mg),
		(map { "option $_" } @options));
}

=item PgLeaderPromises::answers($path, @calls)

What the program answers to each of these lists of arguments: its exit status,
and with C<--json> the keys of its object.

=cut

sub answers
{
	my ($path, @calls) = @_;
	my @answers;

	foreach my $call (@calls)
	{
		my ($status, $out) = _run($path, @$call);
		push @answers, "\"@$call\" ends with status $status";
		push @answers,
		  map { "\"@$call\" has $_" } _keys(decode_json($out), '')
		  if grep { $_ eq '--json' } @$call;
	}
	return @answers;
}

sub _run
{
	my @command = @_;
	my ($out, $err) = ('', '');

	IPC::Run::run(\@command, '<', \undef, '>', \$out, '2>', \$err,
		IPC::Run::timeout($PostgreSQL::Test::Utils::timeout_default));
	die "@command was ended by a signal" if $? & 127;
	return ($? >> 8, $out);
}

# Paths of all keys; the elements of a list count as one.
sub _keys
{
	my ($value, $path) = @_;

	return map { _keys($_, "$path\[]") } @$value if ref $value eq 'ARRAY';
	return $path eq '' ? () : $path unless ref $value eq 'HASH';
	return map { _keys($value->{$_}, "$path.$_") } sort keys %$value;
}

=item PgLeaderPromises::log_keys($text)

The keys of each event in an algorithm log.  Keys may come at an event's end,
so each is named with the one before it.

=back

=cut

sub log_keys
{
	my ($text) = @_;
	my %found;

	foreach my $line (split /\n/, $text)
	{
		my ($event) = $line =~ / event=(\S+)/ or die "no event: $line";
		my $before = 'nothing';
		$line =~ s/"(?:[^"\\]|\\.)*"//g;
		foreach my $key ($line =~ /(?:^| )([\w-]+)=/g)
		{
			$found{"event $event has $key after $before"} = 1;
			$before = $key;
		}
	}
	return sort keys %found;
}

1;
