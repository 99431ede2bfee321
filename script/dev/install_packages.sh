#!/bin/bash
# install_packages.sh SET...
#
# Installs the Debian packages that a set of developer commands lacks:
#
#	build	make
#	core	make check-core
#	fuzz	make fuzz
#	demo	make demo
#	check	make check, make soak
#	memory	make check-memory
#	coverage	make coverage
#	stand	make check-stand, and the test stand
#	power	make check-data POWER=1
#	major	make check-major
#	calm	make check-data FAULTS=calm
#	systemd	make check-systemd
#	peers	what make failover WHAT=database and make bench BENCH='idle size' compare with
#	lint	make lint, make format
#	clients	load balancers, poolers, drivers and monitors that tests talk to if they are there
#	drivers	the same, and drivers for Java, Go, Node.js (from npm) and Python (from conda-forge)
#	docs	make docs
#	deb	make deb
#	chroot	make deb DEBIAN=13
#	check-deb	make check-deb
#	containers	make check-containers, except micromamba
#	repository	make apt-repository
#	dist	make dist
#	rpm	the test of the RPM
#	versions	make check-versions, except micromamba, which is not installed from here
#	cassert	make check-versions VERSIONS=cassert
#	unpacked	programs from a later release of Debian, as for make check-versions VERSIONS=19
#	upgrade	make check-upgrade
#
# What is needed is probed as a program, header or module, not as a package, so
# that a PostgreSQL of one's own, named by PG_CONFIG, counts.  With nothing
# missing there is no output, and neither privilege nor network is needed.
# With NO_INSTALL=1, or where there is no apt-get, it names what is missing and fails.
set -euo pipefail
. "$(dirname "$0")/environment.sh"

# Major version: of the pg_config in use, of an installed server, Debian's own.
pg_major()
{
	local major
	major=$("$PG_CONFIG" --version 2>/dev/null | sed -n 's/^PostgreSQL \([0-9]*\).*/\1/p') || true
	[ -n "$major" ] ||
		major=$(cd /usr/lib/postgresql 2>/dev/null && compgen -G '[0-9]*' | sort -n | tail -1) || true
	[ -n "$major" ] ||
		major=$(apt-cache show postgresql 2>/dev/null | sed -n 's/^Version: \([0-9]*\)+.*/\1/p' | head -1) || true
	echo "${major:-15}"
}

# An ordinary user's PATH lacks sbin, where Debian has haproxy and pgbouncer.
has_command()	{ PATH=$PATH:/usr/sbin:/sbin command -v "$1"; }
has_dh_addon()	{ [ -f "/usr/share/perl5/Debian/Debhelper/Sequence/$1.pm" ]; }
has_fuzzer()	{ clang-22 -fsanitize=fuzzer -x c -o /dev/null - <<<'int LLVMFuzzerTestOneInput(void) { return 0; }'; }
has_header()	{ echo "#include <$1>" | gcc -E -; }
has_library()	{ [ -z "$(LD_PRELOAD=$1 env true 2>&1)" ]; }
has_perl()		{ perl -M"$1" -e 1; }
has_profiler()	{ echo 'int main(void) { return 0; }' | clang-22 -fprofile-instr-generate -x c -o /dev/null -; }
has_python()	{ /usr/bin/python3 -c "import $1"; }
has_server()	{ [ -x "$("$PG_CONFIG" --bindir)/postgres" ]; }

# PGXS comes with Debian's client package already, the headers do not.
has_server_dev()
{
	[ -f "$("$PG_CONFIG" --pgxs)" ] && [ -f "$("$PG_CONFIG" --includedir-server)/postgres.h" ]
}

has_libpq()		{ [ -f "$("$PG_CONFIG" --includedir)/libpq-fe.h" ]; }
has_module()	{ [ -f "$("$PG_CONFIG" --pkglibdir)/$1.so" ]; }

# need PACKAGE WHY PROBE...
#
# The probe must look for something that PACKAGE itself ships (see dpkg -S), not
# one of its dependencies, which may be installed without it.
need()
{
	local package=$1 why=$2
	shift 2
	"$@" >/dev/null 2>&1 && return 0
	case " ${missing[*]-} " in
		*" $package "*) return 0 ;;
	esac
	missing+=("$package")
	reasons+=("$why")
}

# require_version PROGRAM MAJOR OPTION: for a program of which Debian may have only an older version.
require_version()
{
	local found
	found=$("$1" "$3" 2>/dev/null | grep -oE '[0-9]+' | head -n 1) || true
	[ "${found:-0}" -ge "$2" ] ||
		die "the tests need $1 $2 or later in PATH, which has ${found:+version }${found:-none}; see CONTRIBUTING.md"
}

need_set()
{
	case $1 in
		core)
			require_version gcc 16 -dumpversion
			need make "runs the build" has_command make
			need libc6-dev "the C library's headers" has_header stdio.h
			need perl "runs the tests (prove)" has_command prove
			need libcmocka-dev "unit tests in C" has_header cmocka.h
			;;
		fuzz)
			need_set core
			need_set build
			need clang-22 "compiles with libFuzzer" has_command clang-22
			need libclang-rt-22-dev "libFuzzer and the sanitizers" has_fuzzer
			;;
		build)
			need make "runs the build" has_command make
			need gcc "compiles" has_command gcc
			need libc6-dev "the C library's headers" has_header stdio.h
			need "postgresql-server-dev-$major" "PostgreSQL's headers and PGXS" has_server_dev
			need libpq-dev "libpq's headers, for pg_leaderctl" has_libpq
			;;
		demo)
			need_set build
			need "postgresql-$major" "the server that pg_leader runs in" has_server
			need procps "looks at processes" has_command ps
			need util-linux "drops root privileges" has_command setpriv
			need libnss-wrapper "gives a name to a user ID that has none" has_library libnss_wrapper.so
			;;
		check)
			need_set core
			need_set demo
			need libmicrohttpd-dev "serves HTTP" has_header microhttpd.h
			need libgnutls28-dev "serves it by TLS" has_header gnutls/gnutls.h
			need libipc-run-perl "PostgreSQL's TAP test modules" has_perl IPC::Run
			need libio-pty-perl "emulates a terminal, in tests" has_perl IO::Pty
			need iproute2 "makes network namespaces, in tests" has_command ip
			need util-linux "runs tests in namespaces of their own" has_command unshare
			need mount "makes small file systems, in tests" has_command mount
			need openssl "makes certificates, in tests" has_command openssl
			need pgbackrest "backs up the database, in tests" has_command pgbackrest
			need_set repository
			;;
		memory)
			need_set check
			need binutils "looks for AddressSanitizer in a library" has_command nm
			need valgrind "watches programs" has_command valgrind
			;;
		coverage)
			need_set check
			need clang-22 "compiles with counters" has_command clang-22
			need libclang-rt-22-dev "keeps the counters in files" has_profiler
			need llvm-22 "reads these files" has_command llvm-cov-22
			;;
		stand)
			need_set check
			need iptables "drops packets (ebtables), rejects them" has_command ebtables
			need iptables "drops packets (ebtables), rejects them" has_command iptables
			need nftables "loses packets by chance" has_command nft
			;;
		power)
			need_set stand
			need e2fsprogs "makes disks that lose power" has_command mkfs.ext4
			need xfsprogs "makes disks that lose power" has_command mkfs.xfs
			need btrfs-progs "makes disks that lose power" has_command mkfs.btrfs
			;;
		cassert)
			need_set check
			need bzip2 "unpacks PostgreSQL's source" has_command bzip2
			need bison "generates its parsers" has_command bison
			need flex "generates its scanners" has_command flex
			need libssl-dev "OpenSSL's headers" has_header openssl/ssl.h
			;;
		unpacked)
			need patchelf "makes them load the libraries that come with them" has_command patchelf
			need debian-archive-keyring "verifies their packages" test -f /usr/share/keyrings/debian-archive-keyring.gpg
			;;
		major)
			need e2fsprogs "makes disks that lose power" has_command mkfs.ext4
			;;
		calm)
			need_set check
			need e2fsprogs "makes disks of limited bandwidth" has_command mkfs.ext4
			need nbdkit "limits their bandwidth" has_command nbdkit
			need libnbd-bin "connects them to loop devices" has_command nbdfuse
			;;
		systemd)
			need_set stand
			need systemd "runs servers as services" test -x /lib/systemd/systemd
			need postgresql-common "Debian's services of PostgreSQL" has_command pg_createcluster
			;;
		peers)
			need_set check
			need patroni "manages the servers that it compares with" has_command patroni
			need python3-etcd "connects Patroni to etcd" has_python etcd
			need etcd-server "keeps what Patroni agrees on" has_command etcd
			# Not for every version of PostgreSQL
			! apt-cache show "postgresql-$major-auto-failover" >/dev/null 2>&1 || {
				need pg-auto-failover-cli "manages servers in another way" has_command pg_autoctl
				need "postgresql-$major-auto-failover" "its monitor" has_module pgautofailover
			}
			;;
		lint)
			need_set core
			need_set build
			need libmicrohttpd-dev "serves HTTP" has_header microhttpd.h
			need libgnutls28-dev "serves it by TLS" has_header gnutls/gnutls.h
			need pg-bsd-indent "lays out C" has_command pg_bsd_indent
			need perltidy "lays out Perl" has_command perltidy
			need shellcheck "checks shell scripts" has_command shellcheck
			need yamllint "checks the role for Ansible" has_command yamllint
			need cppcheck "checks C" has_command cppcheck
			need mypy "checks the types of Python" has_python mypy
			need python3-psycopg "has types for it" has_python psycopg
			need python3-psycopg-pool "has types for it" has_python psycopg_pool
			;;
		clients)
			need haproxy "leads clients to the leader, in tests" has_command haproxy
			need curl "asks the HTTP endpoint by TLS, in tests" has_command curl
			need prometheus "scrapes the nodes and tries alert rules, in tests" has_command prometheus
			need pgbouncer "pools connections, in tests" has_command pgbouncer
			need barman "backs up the database, in tests" has_command barman
			need prometheus-postgres-exporter "scrapes the servers, in tests" has_command prometheus-postgres-exporter
			need iputils-arping "announces a virtual address, in tests" has_command arping
			need python3-psycopg2 "connects Python" has_python psycopg2
			need python3-sqlalchemy "pools its connections" has_python sqlalchemy
			need python3-psycopg "connects Python in another way" has_python psycopg
			need python3-psycopg-pool "pools those connections" has_python psycopg_pool
			need python3-asyncpg "connects Python without libpq" has_python asyncpg
			! has_command javac >/dev/null || need_set jdbc
			;;
		jdbc)
			need libpostgresql-jdbc-java "connects Java" test -e /usr/share/java/postgresql.jar
			need libhikaricp-java "pools its connections" test -e /usr/share/java/HikariCP.jar
			;;
		drivers)
			require_version node 26 --version
			need_set clients
			need_set jdbc
			need default-jdk-headless "compiles Java" has_command javac
			need golang-go "compiles Go" has_command go
			need golang-github-jackc-pgx-v4-dev "connects Go" test -d /usr/share/gocode/src/github.com/jackc/pgx/v4
			need golang-golang-x-sys-dev "sets options of sockets" test -d /usr/share/gocode/src/golang.org/x/sys
			;;
		docs)
			need mkdocs "makes a web site of the manual" has_command mkdocs
			need mkdocs-material "is the site's theme" test -f /usr/share/mkdocs/themes/material/mkdocs_theme.yml
			need python3-pymdownx "gives headings their anchors" has_python pymdownx
			need go-md2man "makes the man page" has_command go-md2man
			;;
		deb)
			need_set build
			need libmicrohttpd-dev "serves HTTP" has_header microhttpd.h
			need libgnutls28-dev "serves it by TLS" has_header gnutls/gnutls.h
			need dpkg-dev "builds Debian packages" has_command dpkg-buildpackage
			need debhelper "builds Debian packages" has_command dh
			need postgresql-common "builds for each version of PostgreSQL" has_command pg_buildext
			need postgresql-server-dev-all "debhelper's rules for extensions" has_dh_addon pgxs_loop
			need go-md2man "makes the man page" has_command go-md2man
			need lintian "checks Debian packages" has_command lintian
			;;
		chroot)
			need debootstrap "installs Debian into a directory" has_command debootstrap
			need util-linux "makes namespaces" has_command unshare
			;;
		check-deb)
			need_set chroot
			need mount "mounts an overlay on it" has_command mount
			need iproute2 "connects network namespaces" has_command ip
			need libipc-run-perl "runs commands on the hosts" has_perl IPC::Run
			need "postgresql-client-$major" "writes to their database" test -x "/usr/lib/postgresql/$major/bin/psql"
			;;
		containers)
			need_set build
			need_set check-deb
			need buildah "builds the image" has_command buildah
			need podman "runs its containers" has_command podman
			need runc "is their runtime" has_command runc
			need catatonit "is their init process" has_command catatonit
			need netavark "makes their network" test -x /usr/lib/podman/netavark
			need aardvark-dns "resolves their names" test -x /usr/lib/podman/aardvark-dns
			need iptables "publishes their ports" has_command iptables
			need dnsmasq-base "is the host's DNS server" has_command dnsmasq
			need xz-utils "packs an initialization script" has_command xz
			need zstd "packs an initialization script" has_command zstd
			need openssl "makes secrets and keys" has_command openssl
			need procps "looks at processes" has_command pgrep
			;;
		repository)
			need apt-utils "makes the indexes of a repository" has_command apt-ftparchive
			need gpg "signs them" has_command gpg
			need gpg-agent "keeps the secret key" has_command gpg-agent
			;;
		dist)
			need_set build
			need git "packs the last commit" has_command git
			need unzip "unpacks the distribution, to try it" has_command unzip
			;;
		rpm)
			need_set check
			need rpm "builds and installs the package" has_command rpmbuild
			need zip "packs its source" has_command zip
			need unzip "unpacks that" has_command unzip
			need go-md2man "makes the man page" has_command go-md2man
			;;
		versions)
			need_set check
			;;
		upgrade)
			need_set check
			need git "extracts the last release" has_command git
			;;
		*) die "\"$1\" is no set of packages" ;;
	esac
}

find_missing()
{
	missing=()
	reasons=()
	local set
	for set; do
		need_set "$set"
	done
}

say_missing()
{
	local i
	for i in "${!missing[@]}"; do
		printf '    %-28s %s\n' "${missing[i]}" "${reasons[i]}"
	done
}

# Quiet, unless it fails.
apt_get()
{
	local output
	output=$("${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -qq -y \
		-o DPkg::Lock::Timeout=300 "$@" 2>&1) && return 0
	printf '%s\n' "$output" >&2
	return 1
}

# Debian's server package creates a cluster "main" and starts it, and others start
# services too.  Nobody has asked for a running server, so that is switched off
# while we install, and all put back as it was: what the machine does later is its
# owner's affair.
createcluster_conf=/etc/postgresql-common/createcluster.conf
service_policy=/usr/sbin/policy-rc.d
restore=()

restore_machine()
{
	local file
	for file in "${restore[@]}"; do
		case $file in
			"$service_policy") "${as_root[@]}" rm -f "$file" ;;
			*) "${as_root[@]}" mv -f "$file.before_pg_leader" "$file" ;;
		esac
	done
}

install_missing()
{
	trap restore_machine EXIT
	if [ ! -e "$service_policy" ]; then
		restore+=("$service_policy")
		printf '#!/bin/sh\nexit 101\n' | "${as_root[@]}" tee "$service_policy" >/dev/null
		"${as_root[@]}" chmod 755 "$service_policy"
	fi
	case " ${missing[*]} " in
		*" postgresql-$major "* | *" postgresql-$major-auto-failover "*)
			apt_get install --no-install-recommends postgresql-common
			"${as_root[@]}" cp -p "$createcluster_conf" "$createcluster_conf.before_pg_leader"
			restore+=("$createcluster_conf")
			echo 'create_main_cluster = false' | "${as_root[@]}" tee -a "$createcluster_conf" >/dev/null
			;;
	esac
	apt_get install --no-install-recommends "${missing[@]}"
	echo "Installed."
}

# Debian's node-postgres cannot be installed beside a Node.js from elsewhere, and has no types.
install_node_modules()
{
	local module wanted=() privilege=()
	for module in pg@8.23.1 @types/pg@8.23.1 typescript@7.1.2; do
		grep -qs "\"version\": \"${module##*@}\"" "/usr/local/lib/node_modules/${module%@*}/package.json" ||
			wanted+=("$module")
	done
	[ ${#wanted[@]} -gt 0 ] || return 0
	check_may_install "${wanted[*]} from npm"
	[ "$(id -u)" -eq 0 ] || privilege=(sudo)
	echo "Installing from npm into /usr/local: ${wanted[*]}"
	"${privilege[@]}" npm install --global --prefix /usr/local --ignore-scripts --silent "${wanted[@]}"
}

# Debian's psycopg 3 is too old for a list of hosts.
install_newer_psycopg()
{
	local prefix=/usr/local/lib/conda-psycopg privilege=() micromamba
	! "$prefix/bin/python" -c 'import psycopg_pool' 2>/dev/null || return 0
	check_may_install "psycopg from conda-forge"
	micromamba=$(command -v micromamba) || die "micromamba is needed to install psycopg from conda-forge"
	[ "$(id -u)" -eq 0 ] || privilege=(sudo)
	echo "Installing from conda-forge into $prefix: psycopg"
	"${privilege[@]}" "$micromamba" create -q -y -p "$prefix" --override-channels -c conda-forge \
		'psycopg>=3.2' psycopg-pool
}

install_debian_packages()
{
	major=$(pg_major)
	find_missing "$@"
	[ ${#missing[@]} -gt 0 ] || return 0

	if [ "${NO_INSTALL:-0}" != 0 ] || ! command -v apt-get >/dev/null; then
		echo "Missing on this machine; the names are those of Debian's packages:" >&2
		say_missing >&2
		check_may_install "these packages; please install them yourself"
		die "only Debian's packages can be installed from here; please install these yourself"
	fi

	as_root=()
	if [ "$(id -u)" -ne 0 ]; then
		as_root=(sudo)
		if ! command -v sudo >/dev/null || ! sudo true; then
			echo "Missing on this machine:" >&2
			say_missing >&2
			die "neither root nor allowed to sudo; as root: apt-get install --no-install-recommends ${missing[*]}"
		fi
	fi

	# Parts of "make check-long" run side by side.
	exec 9</etc/apt
	flock 9
	echo "Installing Debian packages${as_root[0]:+ through sudo}, for: $*"
	apt_get update || echo "apt-get update failed; going on with the package lists that are there" >&2
	major=$(pg_major)
	find_missing "$@"
	say_missing
	[ ${#missing[@]} -eq 0 ] || install_missing 9<&-

	find_missing "$@"
	if [ ${#missing[@]} -gt 0 ]; then
		say_missing >&2
		die "still missing after the installation"
	fi
}

[ $# -gt 0 ] || die "say which set of packages: build, core, fuzz, demo, check, memory, coverage, stand, power," \
	"major, calm, systemd, peers, lint, clients, drivers, docs, deb, chroot, check-deb, containers, dist, versions," \
	"cassert, upgrade"
[ "$PG_CONFIG" = pg_config ] || "$PG_CONFIG" --version >/dev/null ||
	die "PG_CONFIG=$PG_CONFIG cannot be run"

install_debian_packages "$@"
if [[ " $* " == *" drivers "* ]]; then
	install_node_modules
	install_newer_psycopg
fi
