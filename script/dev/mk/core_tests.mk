# Builds the unit tests in C below build/core, with sanitizers; for
# check_core.sh.
#
#	src/test/core, src/test/wire	link with core.a: core and wire, which are
#									compiled without the server's headers
#	src/test/stories				one program, which plays all stories there
#	src/test/server					link also with server.a: the rest of the extension
#	src/test/ctl					link with ctl.a: the commands of pg_leaderctl
#
# The linker takes from these archives what a test needs.  A function that the
# test defines itself takes the place of the product's, and what the test never
# calls is dropped, so that only the server's functions on its way need a stub.

PG_CONFIG ?= pg_config
BUILD := build/core

CC := gcc
SANITIZE := -fsanitize=address,undefined -fno-sanitize-recover=all
CFLAGS := -std=gnu23 -g1 -O1 -fno-omit-frame-pointer -ffunction-sections -fdata-sections $(SANITIZE) -Isrc \
	-Wall -Wextra -Wdeclaration-after-statement \
	$(if $(filter-out 0,$(WERROR)),-Werror)
LDFLAGS := -Wl,--gc-sections,--allow-multiple-definition

tests_in = $(patsubst src/%.c,$(BUILD)/%,$(sort $(wildcard $(1)/test_*.c)))
objects_of = $(patsubst src/%.c,$(BUILD)/%.o,$(sort $(wildcard $(addsuffix /*.c,$(1)))))

# To be run at the top of the tree.
STORIES := $(BUILD)/test/stories/run_stories
CORE_TESTS := $(call tests_in,src/test/core) $(call tests_in,src/test/wire) $(STORIES)

CORE_OBJS := $(call objects_of,src/raft src/wire)
FIXTURE_OBJS := $(filter-out $(CORE_TESTS:%=%.o),$(call objects_of,src/test/core src/test/stories))
SERVER_OBJS := $(filter-out $(CORE_OBJS) $(BUILD)/bin/%,$(call objects_of,src src/* src/failover/*))
CTL_OBJS := $(patsubst $(BUILD)/%,$(BUILD)/frontend/%,$(call objects_of,src/common src/bin/*)) \
	$(addprefix $(BUILD)/frontend/,raft/membership.o raft/quorum.o members/member_list.o state/state_record.o) \
	$(BUILD)/frontend/test/ctl/read_faults.o

SERVER_INCLUDE := $(wildcard $(shell $(PG_CONFIG) --includedir-server 2>/dev/null)/postgres.h)
ifneq ($(SERVER_INCLUDE),)
SERVER_TESTS := $(call tests_in,src/test/server)
CTL_TESTS := $(call tests_in,src/test/ctl)

# With the server's headers (-isystem: no warnings about these) and the
# warnings of the extension's own build.  To optimise would take longer than the
# tests, and could inline a function that a test replaces.
SERVER_CFLAGS := -O0 -D_GNU_SOURCE -DWITHOUT_HTTP -DWITHOUT_GNUTLS -isystem $(dir $(SERVER_INCLUDE)) \
	-isystem $(shell $(PG_CONFIG) --includedir) -isystem $(shell $(PG_CONFIG) --pkgincludedir)/internal \
	-Wno-unused-parameter -Wno-sign-compare -Wno-missing-field-initializers

# Debian keeps the libraries in pkglibdir, an installation from source in libdir.
PG_LIBS := -L$(shell $(PG_CONFIG) --pkglibdir) -L$(shell $(PG_CONFIG) --libdir) -lpgfeutils -lpgcommon -lpgport \
	-lpq $(filter -lssl -lcrypto,$(shell $(PG_CONFIG) --libs))
endif

TESTS := $(CORE_TESTS) $(SERVER_TESTS) $(CTL_TESTS)

all: $(TESTS)
core: $(CORE_TESTS)
.SECONDARY:
.PHONY: all core run-core run-ctl run-server FORCE

run-core: $(CORE_TESTS)
run-ctl: $(CTL_TESTS)
run-core run-ctl:
	@prove -j $$(nproc) -e '' $^

run-server: $(SERVER_TESTS) $(CTL_TESTS)
ifeq ($(SERVER_INCLUDE),)
	@echo "without src/test/server: no server headers found by $(PG_CONFIG)"
else
	@prove -j $$(nproc) -e '' $^
endif

$(BUILD)/%.o: src/%.c
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) -MMD -MP -c -o $@ $<

$(BUILD)/frontend/%.o: src/%.c
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) -MMD -MP -c -o $@ $<
-include $(shell find $(BUILD) -name '*.d' 2>/dev/null)

# A source file that has been removed leaves its name in these lists.
src/%.c: ;

# cmocka 2 has other names for some checks, which cmocka 1 does not know.
CFLAGS += -Wno-deprecated-declarations

# cmocka hands every test a parameter that few of them use.  To optimise a test
# would take longer than to run it.
$(TESTS:%=%.o): CFLAGS += -Wno-unused-parameter -O0

$(SERVER_TESTS:%=%.o) $(SERVER_OBJS): CFLAGS += $(SERVER_CFLAGS)

# As in src/bin/Makefile, but with assertions.  No test asks for a version.
$(CTL_TESTS:%=%.o) $(CTL_OBJS): CFLAGS += $(SERVER_CFLAGS) -DFRONTEND -Dpg_log_generic=ctl_message_log \
	-DUSE_ASSERT_CHECKING -DPG_LEADER_VERSION='"0.0"' -DPG_LEADER_MEMBERS='{"", 0, 0}'

# To instrument these takes longer than all their tests, so only
# "check_core.sh commands" does, in a BUILD of its own.  The tests of the
# upgrade include its sources, and are always instrumented.
ifndef SANITIZE_CTL
PLAIN_CTL_TESTS := $(filter-out $(BUILD)/test/ctl/test_upgrade_%,$(CTL_TESTS))
$(PLAIN_CTL_TESTS:%=%.o) $(CTL_OBJS): CFLAGS += -fno-sanitize=all
$(PLAIN_CTL_TESTS): private CFLAGS += -fno-sanitize=all
endif

# Another PostgreSQL has other headers.
$(SERVER_TESTS:%=%.o) $(SERVER_OBJS) $(CTL_TESTS:%=%.o) $(CTL_OBJS): $(BUILD)/headers
$(BUILD)/headers: FORCE
	@mkdir -p $(@D)
	@echo '$(SERVER_INCLUDE)' | cmp -s - $@ || echo '$(SERVER_INCLUDE)' >$@

$(BUILD)/core.a: $(FIXTURE_OBJS) $(CORE_OBJS)
$(BUILD)/server.a: $(SERVER_OBJS)
$(BUILD)/ctl.a: $(CTL_OBJS)
%.a:
	@rm -f $@
	ar qcsT $@ $^

$(CORE_TESTS): %: %.o $(BUILD)/core.a
$(SERVER_TESTS): %: %.o $(BUILD)/server.a $(BUILD)/core.a
$(SERVER_TESTS): LIBRARIES := $(PG_LIBS)
$(CTL_TESTS): %: %.o $(BUILD)/ctl.a
$(CTL_TESTS): LIBRARIES := -lpgfeutils $(PG_LIBS)

# The reads of these can be made to fail; see src/test/ctl/read_faults.h.
WRAPPED := access fopen lstat nftw open opendir pread read readdir readlink realpath scandir stat statvfs \
	fsync_fname fsync_parent_path pg_mkdir_p rmtree
$(CTL_TESTS): LDFLAGS += $(WRAPPED:%=-Xlinker --wrap=%) -u read_faults

# script/dev/test/guards.pl sets SWITCH to a further object.
$(TESTS): $(SWITCH)
	$(CC) $(CFLAGS) $(LDFLAGS) -o $@ $^ $(LIBRARIES) -lcmocka -lm
