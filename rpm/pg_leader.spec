# A package for the PostgreSQL project's RPMs, with their names and paths.  At the top of the tree:
#
#   make dist PG_CONFIG=/usr/pgsql-17/bin/pg_config
#   rpmbuild -bb --define 'pgmajorversion 17' --define "_sourcedir $PWD/build" rpm/pg_leader.spec
#
# The package is built and installed in a test, on Debian and with Debian's PostgreSQL behind those paths.  It has
# not been installed on Red Hat or any of its relatives, and nothing has been tried under SELinux.

%{!?pgmajorversion: %{error:choose a PostgreSQL, as with --define 'pgmajorversion 17'}}
%{!?pginstdir: %global pginstdir /usr/pgsql-%{pgmajorversion}}
%global sname pg_leader

# The package must never silently lack the HTTP endpoint.
%global make_arguments PG_CONFIG=%{pginstdir}/bin/pg_config with_http=yes

# The example scripts bring their own Perl modules, which no other package may use.
%global __provides_exclude_from ^%{pginstdir}/share/
%global __requires_exclude_from ^%{pginstdir}/share/

# PGXS gives programs the path of their PostgreSQL's libraries, which this check would refuse.
%global __brp_check_rpaths %{nil}

Name:		%{sname}_%{pgmajorversion}
Version:	0.9.0
Release:	1%{?dist}
Summary:	High availability with automatic failover for PostgreSQL %{pgmajorversion}
License:	PostgreSQL
Source0:	%{sname}-%{version}.zip

BuildRequires:	gcc
BuildRequires:	gnutls-devel
BuildRequires:	go-md2man
BuildRequires:	libmicrohttpd-devel
BuildRequires:	make
BuildRequires:	openssl-devel
BuildRequires:	perl-interpreter
BuildRequires:	postgresql%{pgmajorversion}-devel
BuildRequires:	unzip
Requires:	postgresql%{pgmajorversion}-server
Requires(post):	%{_sbindir}/update-alternatives
Requires(postun):	%{_sbindir}/update-alternatives
Recommends:	nss_wrapper
Recommends:	perl

%description
Three or more servers that load this extension elect their primary by Raft,
without etcd, a monitor or an agent.  If the primary crashes or is cut off, a
standby that has every acknowledged commit is promoted.  The former primary is
rewound and rejoins as a standby.

The program pg_leaderctl makes a cluster with one command on each host, and then
operates it as one server.  An HTTP endpoint serves health checks for load
balancers and metrics for Prometheus.

%prep
%setup -q -n %{sname}-%{version}

%build
%make_build %{make_arguments}
bash script/dev/docs/man_page.sh >pg_leaderctl.1
sed -i 's|/usr/share/doc/[^ ]*/docs|%{pginstdir}/doc/%{sname}/docs|' pg_leaderctl.1

%install
%make_install %{make_arguments}
install -D -m 644 pg_leaderctl.1 %{buildroot}%{pginstdir}/share/man/man1/pg_leaderctl.1

# The pg_leaderctl of any version works with servers of all, so the newest one is linked.
%post
%{_sbindir}/update-alternatives \
	--install %{_bindir}/pg_leaderctl pgsql-pg_leaderctl %{pginstdir}/bin/pg_leaderctl %{pgmajorversion}0 \
	--slave %{_mandir}/man1/pg_leaderctl.1 pgsql-pg_leaderctlman %{pginstdir}/share/man/man1/pg_leaderctl.1 \
	--slave %{_datadir}/%{sname} pgsql-pg_leadershare %{pginstdir}/share/%{sname}

%postun
if [ "$1" -eq 0 ]; then
	%{_sbindir}/update-alternatives --remove pgsql-pg_leaderctl %{pginstdir}/bin/pg_leaderctl
fi

%files
%license LICENSE
%doc %{pginstdir}/doc/%{sname}
%{pginstdir}/bin/pg_leaderctl
%{pginstdir}/lib/%{sname}.so
%{pginstdir}/share/bash-completion
%{pginstdir}/share/extension/%{sname}--*.sql
%{pginstdir}/share/extension/%{sname}.control
%{pginstdir}/share/man/man1/pg_leaderctl.1
%{pginstdir}/share/%{sname}
