# Build, installation, and every developer command of pg_leader.
# "make help" prints the first block of lines that begin with "#:", and with ALL=1 all of them.
#
#: pg_leader: high availability with automatic failover for PostgreSQL
#:
#: Most used  (PG_CONFIG=/path/to/pg_config chooses the PostgreSQL)
#:   make                 build the extension; WERROR=1 turns warnings into errors,
#:                        with_llvm=yes adds bitcode for JIT; with_http=yes demands
#:                        libmicrohttpd, and with_http=no does without the HTTP endpoint
#:   make install         install it into that PostgreSQL, with pg_leaderctl, scripts and documents
#:   make uninstall       remove what that has installed
#:   make clean           remove all that was built
#:   make deb             Debian packages for that PostgreSQL, checked by lintian;
#:                        DEBIAN=13 builds for that release and its PostgreSQL instead (root)
#:   make demo            three servers on loopback: kills the primary under load, and shows
#:                        when writes resume; KEEP=1 leaves them running
#:   make check           each main feature once, on a temporary installation (4 minutes);
#:                        PROVE_TESTS='t/001_x.pl' or REGRESS=x runs only those,
#:                        PROVE_FLAGS='-j 4 -v' are options for prove
#:   make docs            the manual as a web site in build/site; fails on a broken link
#:   make format          lay out C and Perl, renew typedefs.list and the generated pages
#:   make lint            layout, layers, exports, static analysis, hygiene
#:   make help ALL=1      also how to publish, all other tests, and the benchmarks

#:
#: Publish
#:   make apt-repository  the packages for Debian 12 and 13 as a repository for apt, signed with
#:                        gpg's key KEY=fingerprint (root); it is in build/apt, or in REPOSITORY=dir,
#:                        whose earlier versions stay
#:   make dist            what PGXN takes: a zip of the last commit, tried by a build
#:
#: Test more
#:   make check-all       that and all other deterministic tests; none may be skipped (root)
#:   make check-long      upgrades, fresh random seeds, fuzzers, memory checkers, all
#:                        versions of PostgreSQL, the package (root; hours).  It runs
#:                        what has not passed on this product yet, and says what is left;
#:                        MINUTES=40 limits the time, STAGES='upgrade memory' chooses stages,
#:                        SEED=n sets the seed, JOBS=n the number of parts at once,
#:                        and AGAIN=1 repeats what has passed
#:
#: Parts of these
#:   make check-core      what needs no server: unit tests, stories, a short run of
#:                        simulator and explorer, the fuzz corpus; with sanitizers
#:   make check-data      clients write to a replicated database, and note what they are told,
#:                        while its servers fail in every way; SECONDS=120, NODES=3, SEED=n
#:                        chooses the faults; LAYOUT=changing also adds, removes and replaces
#:                        nodes, and LAYOUT=witness has two nodes and a witness; LAYOUT=readme is the
#:                        quick start's cluster without settings, under a connector, pooled readers,
#:                        clients of a sequence and an unlogged table; CONSUMERS=1 adds
#:                        a subscription, pg_recvlogical and pg_receivewal; POWER=1 has pauses, and
#:                        power cuts that lose what was not synced (root); FAULTS=slow has slow
#:                        disks, bad links and harmful workloads instead (SECONDS=1200 for all
#:                        of them), and FAULTS=busy saturates the primary with pgbench; FAULTS=calm
#:                        has backups and other chores on disks of limited bandwidth, which must
#:                        not move the primary, and then volumes that hang (root); FAULTS='crash loop'
#:                        crashes each primary in turn, CRASHES=30 times; IMPATIENT=1 has more
#:                        clients than connections, which cancel, time out and vanish, and
#:                        IMPATIENT=unconfirmed adds some that commit without waiting; COMMIT=name
#:                        tries the programs of another commit
#:   make check-operator  a careless operator runs commands at random, on hosts whose volumes go
#:                        missing, move or are copied; SECONDS=120, SEED=n is the first episode,
#:                        STEPS=n cuts each short, and COMMIT=name tries the programs of another commit
#:   make check-memory    a failover and a rewind while AddressSanitizer, and then valgrind,
#:                        watch the servers; TOOL=asan or TOOL=valgrind for one of them
#:   make check-stand     test stand of five nodes in network namespaces: every scenario
#:                        of script/test_stand/scenarios (root)
#:   make check-systemd   servers under a real systemd, which must not notice that a former
#:                        primary restarts in place (root)
#:   make check-upgrade   clusters of versions 0.1 to 0.8, or of RELEASES='0.2 0.3', made from
#:                        this repository's history, are upgraded node by node while they run
#:   make check-deb       the package's life in a Debian without a compiler, under systemd:
#:                        installed, a cluster of three, upgraded, removed; and setup
#:                        and failovers on three hosts (root); PARTS=patroni for one part,
#:                        PARTS=ansible for the role, or only its SCENARIOS='rebuild upgrade';
#:                        DEBIAN=13 for that release and its PostgreSQL (3 GiB),
#:                        CHROOT=dir says where (build/chroot, 1 GiB)
#:   make check-containers   builds the image, and runs the recipes of config/container under
#:                        a writing client (root, micromamba); CHROOT=dir says where (5 GiB)
#:   make check-versions  make check on PostgreSQL 15 to 18, or on VERSIONS='17 18'; those
#:                        not installed come from conda-forge (needs micromamba);
#:                        CHROOTS=dir says where (build/postgres, 200 MB each);
#:                        VERSIONS=cassert builds Debian's source with assertions, and
#:                        VERSIONS=19 unpacks Debian's newest packages of that version
#:   make check-major     "pg_leaderctl upgrade" from PostgreSQL FROM=15 to TO=18, which come
#:                        as for check-versions; STEP_STRIDE=23 kills it at fewer steps
#:   make soak            TAP tests over and over, for HOURS=1 or until one fails
#:   make bench           medians, and ratios to a peer measured in the same run; ROUNDS=20,
#:                        BENCH=name for one file of bench/, whose head says more
#:   make bench BASE=commit   a crash, a switchover, pgbench and idle nodes, beside that commit
#:   make bench BENCH=size   how long a database in use accepts no writes, beside pg_promote()
#:                        and Patroni; ROUNDS=7, CASES, FAULTS, SYSTEMS, BASE=commit
#:   make bench BENCH=crowd   a switchover with 2,000 connections, and with seven nodes; ROUNDS=7
#:   make bench BENCH=files   how soon a former primary streams again, with 100,000 files
#:   make bench BENCH=distance   commits without a quorum, with standbys 20 ms away; ROUNDS=5
#:   make bench BENCH=rejoin   how long a rewind takes; ROUNDS=7, BASE=commit
#:   make bench BENCH=upgrade   what a major upgrade costs, beside pg_upgrade; ROUNDS=3, TO=18
#:   make bench BENCH=sick   how long clients suffer from a slow disk, a lossy link or a cut-off
#:                        primary, beside Patroni; ROUNDS=3, FAULTS, SYSTEMS
#:   make bench BENCH=proxy   the pause through HAProxy, beside that of the servers; ROUNDS=5
#:   make bench BENCH=https   what HAProxy's checks cost with TLS and without, and beside
#:                        clients that stall; ROUNDS=5
#:   make bench BENCH=peers   "size" of an empty database beside all peers, for an hour
#:   make failover        kill the leader of three nodes 50 times and measure how
#:                        long it takes; KILLS=n, WHAT=power kills all at once,
#:                        WHAT=database is "size" of an empty database with every fault
#:   make idle            what three idle nodes cost, over SECONDS=60
#:   make installcheck    regression and TAP tests, as an ordinary user, after
#:                        make install
#:
#: Try to break the core
#:   make sim             simulate clusters with every fault there is, SEEDS=n of them
#:                        from FIRST=n on, with NODES=n, STEPS=n events each, in JOBS=n
#:                        processes; SEED=n TRACE=1 replays one, event by event;
#:                        MEMBERSHIP=1 changes the membership in every seed;
#:                        STUDY=failover|quiet measures, SELFCHECK=1 breaks the clocks
#:   make explore         every interleaving of small clusters; BOUNDS=big for larger
#:                        ones, BOUNDS=planted to see each run catch a planted bug
#:   make fuzz            any bytes at all for whatever parses something, and for the core:
#:                        libFuzzer, for SECONDS=600 in all; TARGETS='wire state' for
#:                        some of src/test/fuzz only
#:   make mutants         break each rule of docs/internals/correctness.md, and check that a test fails;
#:                        MUTANTS='name name' for some of src/test/mutants only, or MUTANTS=guards for
#:                        those that are derived from the guards of the code that deletes data
#:   make replay          feed the core what algorithm logs of real servers say that it
#:                        was given, and compare: LOG=file or LOG='file file ...'
#:   make coverage        the lines of each folder that the unit, regression and TAP tests reach;
#:                        PROVE_TESTS, REGRESS and MAJOR_TESTS choose tests, UNIT=0 leaves
#:                        out the unit tests, ADD=1 adds to the results of earlier runs
#:
#: The demo, the tests and the lint share one build for each version of PostgreSQL, in
#: build/pgVERSION, which is not optimized.  With OPTIMIZE=1 they use what "make" builds.
#:
#: All but "make", "make install" and "make clean" install the Debian packages that
#: they lack first.  With NO_INSTALL=1 nothing is installed, by apt, debootstrap or
#: micromamba: a command names what it lacks, and fails.  What starts servers drops
#: root by itself.

MODULE_big = pg_leader
EXTENSION = pg_leader
DATA = $(sort $(wildcard sql/pg_leader--*.sql))

CORE_OBJS = $(patsubst %.c,%.o,$(sort $(wildcard src/raft/*.c src/wire/*.c)))
SERVER_OBJS = $(filter-out $(CORE_OBJS) src/bin/% src/test/%, \
	$(patsubst %.c,%.o,$(sort $(wildcard src/*.c src/*/*.c src/failover/*/*.c))))
OBJS = $(CORE_OBJS) $(SERVER_OBJS)

SHLIB_EXPORTS = src/exports.txt
PG_CPPFLAGS = -Isrc -I$(libpq_srcdir)
SHLIB_LINK = $(libpq) $(filter -lssl -lcrypto,$(LIBS))
ifneq ($(filter-out 0,$(WERROR)),)
PG_CFLAGS = -Wall -Wextra -Werror
endif

# sql/ holds the extension's scripts beside the inputs of the regression tests.
REGRESS = $(filter-out pg_leader--%,$(sort $(basename $(notdir $(wildcard sql/*.sql)))))
REGRESS_OPTS = --temp-instance=tmp_regress --temp-config=regress.conf
TAP_TESTS = 1

EXTRA_CLEAN = build tmp_regress $(OBJS:.o=.d)

# Beside the extension: what users run, and what they read.  Both lie in the
# order of this tree, so that the scripts find each other, and the links and the
# commands of the documents hold.
SCRIPT_TREE = $(sort $(patsubst $(srcdir)/%,%,$(shell find $(srcdir)/script $(srcdir)/config \
	-path $(srcdir)/script/dev -prune -o -type f ! -name '*~' ! -name '.*' -print)))
DOCUMENT_TREE = README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md LICENSE src/README.md src/failover/README.md \
	src/internals/README.md t/README.md $(sort $(patsubst $(srcdir)/%,%,$(wildcard \
	$(srcdir)/docs/*/*.md $(srcdir)/docs/*/*.svg)))
script_folder = $(datadir)/pg_leader
document_folder = $(docdir)/pg_leader

# Bitcode only on demand: it needs clang, and doubles the time of a build.
ifeq ($(origin with_llvm),undefined)
override with_llvm = no
endif

PG_CONFIG ?= pg_config
DEV = script/dev

# PGXS has a target "check" of its own that only says "not supported", and
# redefining it draws a warning.  So: only goals of ours - PGXS is not needed,
# and perhaps not installed yet; "check" among others - each goal gets a make
# of its own, in order; anything else - PGXS.
OUR_GOALS = apt-repository bench check check-all check-containers check-core check-data check-deb check-long \
	check-major check-memory check-operator check-stand check-systemd check-upgrade check-versions coverage deb demo \
	dist docs explore failover format fuzz help idle lint mutants replay sim soak
GOALS := $(or $(MAKECMDGOALS),all)
.DEFAULT_GOAL := all
.PHONY: $(OUR_GOALS)

ifneq ($(filter check,$(GOALS)),)
ifneq ($(filter-out $(OUR_GOALS),$(GOALS)),)
EACH_ALONE = yes
endif
endif

ifdef EACH_ALONE

.PHONY: $(GOALS)
.NOTPARALLEL:
$(GOALS):
	@$(MAKE) --no-print-directory $@

else

ifneq ($(filter-out $(OUR_GOALS),$(GOALS)),)
PGXS := $(shell $(PG_CONFIG) --pgxs 2>/dev/null)
SERVER_H := $(shell $(PG_CONFIG) --includedir-server 2>/dev/null)/postgres.h
ifeq ($(and $(wildcard $(PGXS)),$(wildcard $(SERVER_H))),)
$(error no server headers found by "$(PG_CONFIG)": install postgresql-server-dev-NN (15 to 19, \
the version of your server), or say PG_CONFIG=...; "make demo" and "make check" install what they need)
endif

# Its own tracking of dependencies takes files of the same name in two folders for one; see below.
override autodepend =

# To PGXS, NO_INSTALL means that "install" does nothing.  So it is hidden from PGXS, but not from the scripts.
given_no_install := $(NO_INSTALL)
override NO_INSTALL :=
include $(PGXS)
override NO_INSTALL := $(given_no_install)
export NO_INSTALL

# The tests share two modules with the test stand.
PG_PROVE_FLAGS += -I $(abspath $(srcdir))/script/test_stand/lib

# The HTTP endpoint is built if the compiler finds libmicrohttpd's header.
ifeq ($(with_http),)
override with_http := $(shell $(CC) $(CPPFLAGS) -E -include microhttpd.h -x c /dev/null >/dev/null 2>&1 && echo yes)
ifeq ($(with_http),)
override with_http := no
all: without-http
.PHONY: without-http
without-http: all-lib pg_leaderctl
	@echo "libmicrohttpd was not found, so pg_leader is built without its HTTP endpoint"
endif
endif
ifeq ($(with_http),yes)
SHLIB_LINK += -lmicrohttpd
else ifeq ($(with_http),no)
src/http/server.o: private override CPPFLAGS += -DWITHOUT_HTTP
else
$(error with_http must be "yes" or "no")
endif

# Its TLS also needs the header of GnuTLS 3.6.3 or later, which libmicrohttpd's usually brings along.
with_gnutls := $(shell [ $(with_http) = yes ] && $(CC) $(CPPFLAGS) -E -include gnutls/gnutls.h -x c /dev/null \
	2>/dev/null | grep -q gnutls_priority_init2 && echo yes || echo no)
ifeq ($(with_gnutls),yes)
SHLIB_LINK += -lgnutls
else
src/auth/tls_context.o: private override CPPFLAGS += -DWITHOUT_GNUTLS
endif

# Warnings that PostgreSQL's own headers draw; the core includes none of them.
ifneq ($(filter-out 0,$(WERROR)),)
$(SERVER_OBJS): private override CFLAGS += -Wno-unused-parameter -Wno-sign-compare \
	-Wno-missing-field-initializers
endif

# Distributions build PostgreSQL without dependency tracking, and PGXS follows
# suit.  So the compiler is asked here which headers each object needs.  A change
# of the flags or of the server rebuilds all, as a package's headers may be old.
$(OBJS): private override CFLAGS += -MMD -MP
-include $(OBJS:.o=.d)
$(OBJS): build/flags
build/flags: FORCE
	@mkdir -p build; echo "$(VERSION) $(CC) $(CFLAGS) $(CPPFLAGS)" > $@.new; \
	cmp -s $@.new $@ && rm $@.new || mv $@.new $@
src/http/server.o src/auth/tls_context.o: build/with_http
build/with_http: FORCE
	@mkdir -p build; grep -qsx $(with_http),$(with_gnutls) $@ || echo $(with_http),$(with_gnutls) > $@
.PHONY: FORCE
FORCE:

# pg_leaderctl is a program of its own, with a Makefile of its own.
all: pg_leaderctl
install: install-pg_leaderctl
uninstall: uninstall-pg_leaderctl
clean distclean maintainer-clean: clean-pg_leaderctl

.PHONY: pg_leaderctl install-pg_leaderctl uninstall-pg_leaderctl clean-pg_leaderctl
pg_leaderctl: build/flags build/with_http
	@$(MAKE) --no-print-directory -C src/bin all with_http=$(with_http)
install-pg_leaderctl: pg_leaderctl
	@$(MAKE) --no-print-directory -C src/bin install with_http=$(with_http)
uninstall-pg_leaderctl clean-pg_leaderctl:
	@$(MAKE) --no-print-directory -C src/bin $(@:-pg_leaderctl=)

# $(call install_tree,FILES,FOLDER): what begins with "#!" is a program, also
# where a zip was unpacked without the files' modes.
define install_tree
@for file in $(1); do \
	read -r first <"$(srcdir)/$$file"; \
	case $$first in '#!'*) mode=755 ;; *) mode=644 ;; esac; \
	$(INSTALL) -D -m $$mode "$(srcdir)/$$file" "$(DESTDIR)$(2)/$$file" || exit; \
done
endef

# $(call uninstall_tree,FILES,FOLDER): what else lies there is somebody's own.
define uninstall_tree
@rm -f $(addprefix '$(DESTDIR)$(2)'/,$(1))
@[ ! -d '$(DESTDIR)$(2)' ] || find '$(DESTDIR)$(2)' -depth -type d -empty -delete
endef

install: install-scripts install-documents
uninstall: uninstall-scripts uninstall-documents

.PHONY: install-scripts install-documents uninstall-scripts uninstall-documents
install-scripts:
	$(call install_tree,$(SCRIPT_TREE),$(script_folder))
uninstall-scripts:
	$(call uninstall_tree,$(SCRIPT_TREE),$(script_folder))

# The documents link to the scripts as if these lay beside them.
install-documents:
	$(call install_tree,$(DOCUMENT_TREE),$(document_folder))
	@ln -sfn '$(script_folder)/script' '$(DESTDIR)$(document_folder)/script'
	@ln -sfn '$(script_folder)/config' '$(DESTDIR)$(document_folder)/config'
uninstall-documents:
	$(call uninstall_tree,$(DOCUMENT_TREE) script config,$(document_folder))
	@rmdir '$(DESTDIR)$(docdir)' 2>/dev/null || true

else

check:
	@$(DEV)/install_packages.sh check $$([ "$$(id -u)" -ne 0 ] || echo stand)
	@$(DEV)/test/check.sh quick

endif

PEER_SYSTEMS = pg_leader pg_leader_fastest floor patroni patroni_default=3 pg_auto_failover pg_auto_failover_default=3

# Variables of the command line reach bench.sh through the environment.
bench:
	@$(DEV)/install_packages.sh $(if $(filter idle peers sick size,$(BENCH)),peers,check) \
		$(if $(filter proxy sick,$(BENCH)),stand) $(if $(filter https,$(BENCH)),clients)
ifeq ($(BENCH),peers)
	@CASES=empty FAULTS='kill host' SYSTEMS='$(PEER_SYSTEMS)' \
		$(DEV)/test/bench.sh $(or $(ROUNDS),7) size
else
	@$(DEV)/test/bench.sh \
		$(or $(ROUNDS),$(if $(filter sick upgrade,$(BENCH)),3),$(if $(filter proxy distance https,$(BENCH)),5),$(if \
		$(filter size crowd rejoin,$(BENCH)),7,20)) $(BENCH)
endif

check-all:
	@$(DEV)/install_packages.sh check stand calm systemd clients upgrade
	@$(DEV)/test/check.sh quick rest

check-long:
	@[ "$$(id -u)" -eq 0 ] || { echo 'some of these tests need root; "make check" does not' >&2; exit 1; }
	@$(DEV)/install_packages.sh check stand versions
	@$(DEV)/test/check_long.sh

check-containers:
	@$(DEV)/install_packages.sh containers
	@$(DEV)/package/check_containers.sh

check-core:
	@$(DEV)/install_packages.sh core
	@$(DEV)/test/as_test_user.sh $(DEV)/test/check_core.sh

check-data:
	@$(DEV)/install_packages.sh check $$([ "$$(id -u)" -ne 0 ] || echo stand $(if $(filter-out 0,$(POWER)),power) \
		$(filter calm,$(FAULTS)))
	@$(DEV)/test/with_commit.sh "$(COMMIT)" \
		$(if $(filter-out 0,$(POWER))$(filter calm,$(FAULTS)),$(DEV)/test/with_disks.sh) \
		$(DEV)/test/as_test_user.sh $(DEV)/test/check_data.sh $(or $(SECONDS),120) $(or $(NODES),3) \
		"$(SEED)" "$(WAYS)" "$(FAULTS)" "$(LAYOUT)" "$(CONSUMERS)" "$(POWER)" "$(IMPATIENT)"

check-operator:
	@$(DEV)/install_packages.sh check $$([ "$$(id -u)" -ne 0 ] || echo stand)
	@$(DEV)/test/with_commit.sh "$(COMMIT)" \
		$(DEV)/test/as_test_user.sh $(DEV)/test/check_operator.sh $(or $(SECONDS),120) "$(SEED)" "$(STEPS)"

check-deb: deb
	@$(DEV)/install_packages.sh check-deb
	@$(DEV)/package/check_deb.sh

check-major:
	@$(DEV)/install_packages.sh versions $(if $(filter 19,$(TO)),unpacked)
	@$(DEV)/test/check_major.sh $(or $(FROM),15) $(or $(TO),18)

check-memory:
	@$(DEV)/install_packages.sh memory
	@OPTIMIZE=0 $(DEV)/test/as_test_user.sh $(DEV)/test/check_memory.sh $(TOOL)

check-stand:
	@$(DEV)/install_packages.sh stand
	@SCENARIOS=all $(DEV)/test/check_stand.sh $(PROVE_TESTS)

check-systemd:
	@$(DEV)/install_packages.sh systemd
	@$(DEV)/test/check_stand.sh t/710_systemd.pl

check-upgrade:
	@$(DEV)/install_packages.sh upgrade
	@$(DEV)/upgrade/check_upgrade.sh

check-versions:
	@$(DEV)/install_packages.sh versions $(patsubst 19,unpacked,$(filter cassert 19,$(VERSIONS)))
	@$(DEV)/test/check_versions.sh $(VERSIONS)

coverage:
	@$(DEV)/install_packages.sh coverage $$([ "$$(id -u)" -ne 0 ] || echo stand systemd clients)
	@$(DEV)/test/coverage.sh

deb:
	@$(DEV)/install_packages.sh $(if $(DEBIAN),chroot,deb)
	@$(DEV)/package/$(if $(DEBIAN),build_deb_in_chroot.sh,build_deb.sh)

apt-repository:
	@$(DEV)/install_packages.sh repository
	@$(DEV)/package/apt_repository.sh "$$KEY" "$$REPOSITORY"

dist:
	@$(DEV)/install_packages.sh dist
	@$(DEV)/package/dist.sh

explore:
	@$(DEV)/install_packages.sh core
	@$(DEV)/test/explore.sh $(BOUNDS)

fuzz:
	@$(DEV)/install_packages.sh fuzz
	@$(DEV)/test/fuzz.sh $(or $(SECONDS),600) $(TARGETS)

mutants:
	@$(DEV)/install_packages.sh check
	$(if $(filter-out guards,$(or $(MUTANTS),all)),@$(DEV)/test/mutants.sh $(filter-out guards,$(MUTANTS)))
	$(if $(filter guards,$(or $(MUTANTS),guards)),@$(DEV)/test/guards.pl run)

replay:
	@$(DEV)/install_packages.sh core
	@$(DEV)/test/replay.sh $(LOG)

sim:
	@$(DEV)/install_packages.sh core
	@$(DEV)/test/sim.sh

demo:
	@$(DEV)/install_packages.sh demo
	@KEEP="$(KEEP)" $(DEV)/test/as_test_user.sh $(DEV)/demo.sh

failover:
	@$(DEV)/install_packages.sh $(if $(BASE),check,$(if $(filter database,$(WHAT)),peers,check))
ifeq ($(WHAT),database)
	@CASES=empty FAULTS="$(or $(FAULTS),kill stop switchover backend immediate host)" \
		SYSTEMS="$(or $(SYSTEMS),pg_leader $(if $(BASE),base floor,floor patroni))" \
		$(DEV)/test/bench.sh $(or $(KILLS),50) size
else
	@$(DEV)/test/bench.sh $(or $(KILLS),50) election
endif

idle:
	@$(DEV)/install_packages.sh check
	@$(DEV)/test/bench.sh $$((($(or $(SECONDS),60) + 2) / 3)) idle

soak:
	@$(DEV)/install_packages.sh check
	@$(DEV)/test/as_test_user.sh $(DEV)/test/soak.sh

format:
	@$(DEV)/install_packages.sh lint
	@$(DEV)/lint/list_typedefs.sh > typedefs.list.new && mv typedefs.list.new typedefs.list
	@$(DEV)/lint/format.sh
	@$(DEV)/lint/lifecycle_page.sh > lifecycle.md.new && mv lifecycle.md.new docs/internals/lifecycle.md
	@perl $(DEV)/lint/findings_page.pl docs/reference/findings.md > findings.md.new && \
		mv findings.md.new docs/reference/findings.md

docs:
	@$(DEV)/install_packages.sh docs
	@$(DEV)/docs/site.sh

lint:
	@$(DEV)/install_packages.sh lint
	@$(DEV)/lint/lint.sh

help:
	@sed -n '$(if $(filter-out 0,$(ALL)),,/^$$/q; )s/^#: \{0,1\}//p' Makefile

endif
