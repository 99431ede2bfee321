# Builds and installs pg_leaderctl; the Makefile of the source tree calls it.
# A program of libpq's: of the extension's sources it has ../common, the arithmetic of the membership
# from the core, and the decoders of the stored state.  Their objects lie here, apart from those of the server.

PROGRAM = pg_leaderctl
OBJS = $(patsubst %.c,%.o,$(sort $(wildcard *.c */*.c))) \
	$(patsubst ../common/%.c,common_%.o,$(sort $(wildcard ../common/*.c))) raft_membership.o raft_quorum.o \
	member_list.o state_record.o

EXTENSION_VERSION := $(shell sed -n "s/^default_version = '\(.*\)'/\1/p" ../../pg_leader.control)
PG_CPPFLAGS = -I.. -I$(libpq_srcdir) -DPG_LEADER_VERSION='"$(EXTENSION_VERSION)"'

# Every message gets the names of its nodes: see output/message.h.
PG_CPPFLAGS += -Dpg_log_generic=ctl_message_log
PG_LDFLAGS += -Wl,--wrap=pg_log_generic
ifneq ($(filter-out 0,$(WERROR)),)
PG_CFLAGS = -Wall -Wextra -Werror -Wno-unused-parameter -Wno-sign-compare \
	-Wno-missing-field-initializers
endif

# Debian keeps the static libraries in pkglibdir, others in libdir.
PG_LIBS_INTERNAL = -L$(pkglibdir) -L$(libdir) -lpgfeutils -lpgcommon -lpgport $(libpq_pgport)

EXTRA_CLEAN = $(OBJS:.o=.d)

# Bitcode is for what runs in a server.
override with_llvm = no

PG_CONFIG ?= pg_config
PGXS := $(shell $(PG_CONFIG) --pgxs)
override autodepend =

# This concerns packages, but PGXS would take it to mean that "install" does nothing.
override NO_INSTALL =
include $(PGXS)

# What the server was linked with is not needed, and perhaps not installed.
# PostgreSQL computes an HMAC by OpenSSL, if it has that.
override LIBS := $(filter -lcrypto,$(LIBS)) -ldl -lm

# As in the Makefile of the source tree: PGXS may know no dependencies.
$(OBJS): private override CFLAGS += -MMD -MP
-include $(OBJS:.o=.d)
$(OBJS): Makefile ../../pg_leader.control ../../build/flags

common_%.o: ../common/%.c
	$(CC) $(CFLAGS) $(CPPFLAGS) -DFRONTEND -c -o $@ $<

member_list.o: ../members/member_list.c
	$(CC) $(CFLAGS) $(CPPFLAGS) -DFRONTEND -c -o $@ $<
state_record.o: ../state/state_record.c
	$(CC) $(CFLAGS) $(CPPFLAGS) -DFRONTEND -c -o $@ $<

# The core is C99, and declares variables after statements.
raft_%.o: ../raft/%.c
	$(CC) $(CFLAGS) $(CPPFLAGS) -Wno-declaration-after-statement -c -o $@ $<

# {"name", major, minor} for each function and view, from the scripts of the versions.
# A script that leads back creates only what its version has had.
SCRIPTS := $(wildcard ../../sql/pg_leader--*.sql)
MEMBERS := $(shell grep -HoE '^CREATE (FUNCTION|VIEW) [a-z0-9_]+' $(SCRIPTS) | \
	sed -E 's/.*--([0-9]+)\.([0-9]+)\.sql:.* (.*)/{"\3", \1, \2},/')
client/extension.o: $(SCRIPTS)
client/extension.o: override CPPFLAGS += -DPG_LEADER_MEMBERS='$(MEMBERS)'

node/http_address.o: ../../build/with_http
ifeq ($(with_http),no)
node/http_address.o: override CPPFLAGS += -DWITHOUT_HTTP
endif

# Where bash-completion 2.12 looks for that of a program in bindir.
completiondir ?= $(dir $(bindir))share/bash-completion/completions
install: install-completion
uninstall: uninstall-completion

.PHONY: install-completion uninstall-completion
install-completion:
	$(INSTALL) -D -m 644 usage/completion.bash '$(DESTDIR)$(completiondir)/pg_leaderctl'
uninstall-completion:
	rm -f '$(DESTDIR)$(completiondir)/pg_leaderctl'

# Made by the Makefile of the source tree, but not by its dry run.
../../build/flags ../../build/with_http:
