# Builds the unit tests in C below build/core, with sanitizers; for
# check_core.sh.
#
#	src/test/core/test_*.c	link with the core
#	src/test/stories	one program, plays all stories there; links with the core
#	src/test/wire/test_*.c	link with core and wire
#	src/test/server/test_X.c	link with core, wire, X.c, which they test, what that
#							needs, and PostgreSQL's libraries for programs
#
# Other files beside the tests of core and wire help them: they are linked
# where they are used.  Core and wire are compiled without the server's include
# path.

PG_CONFIG ?= pg_config
BUILD := build/core

CC := gcc
SANITIZE := -fsanitize=address,undefined -fno-sanitize-recover=all
CFLAGS := -std=gnu99 -g -O1 -fno-omit-frame-pointer $(SANITIZE) -Isrc \
	-Wall -Wextra -Wdeclaration-after-statement \
	$(if $(filter-out 0,$(WERROR)),-Werror)

tests_in = $(patsubst src/%.c,$(BUILD)/%,$(sort $(wildcard $(1)/test_*.c)))
objects_of = $(patsubst src/%.c,$(BUILD)/%.o,$(wildcard $(1)/*.c))

RAFT_TESTS := $(call tests_in,src/test/core)
WIRE_TESTS := $(call tests_in,src/test/wire)
RAFT_OBJS := $(call objects_of,src/raft)
WIRE_OBJS := $(call objects_of,src/wire)
SERVER_OBJS := $(filter-out $(RAFT_OBJS) $(WIRE_OBJS),$(call objects_of,src) $(call objects_of,src/*) $(call objects_of,src/failover/*) $(call objects_of,src/bin/*))
RAFT_HELPERS := $(filter-out $(RAFT_TESTS:%=%.o),$(call objects_of,src/test/core))
WIRE_HELPERS := $(filter-out $(WIRE_TESTS:%=%.o),$(call objects_of,src/test/wire))

SERVER_INCLUDE := $(wildcard $(shell $(PG_CONFIG) --includedir-server 2>/dev/null)/postgres.h)
ifneq ($(SERVER_INCLUDE),)
SERVER_TESTS := $(call tests_in,src/test/server)
# Debian keeps the libraries in pkglibdir, an installation from source in libdir.
PG_LIBS := $(foreach library,libpgcommon.a libpgport.a,$(firstword \
	$(wildcard $(foreach dir,--pkglibdir --libdir,$(shell $(PG_CONFIG) $(dir))/$(library)))))
endif

# To be run at the top of the tree.
STORIES := $(BUILD)/test/stories/run_stories
STORY_OBJS := $(call objects_of,src/test/stories)

CORE_TESTS := $(RAFT_TESTS) $(WIRE_TESTS) $(STORIES)
TESTS := $(CORE_TESTS) $(SERVER_TESTS)

all: $(TESTS)
core: $(CORE_TESTS)
.SECONDARY:
.SECONDEXPANSION:
.PHONY: all core run run-core

run:
ifeq ($(SERVER_INCLUDE),)
	@echo "without src/test/server: no server headers found by $(PG_CONFIG)"
endif
	@prove -j $$(nproc) -e '' $(TESTS)

run-core:
	@prove -e '' $(CORE_TESTS)

$(BUILD)/%.o: src/%.c $(wildcard src/*.h src/*/*.h src/failover/*/*.h src/bin/*/*.h src/test/*/*.h)
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) -c -o $@ $<

# cmocka 2 has other names for some checks, which cmocka 1 does not know.
CFLAGS += -Wno-deprecated-declarations

# cmocka hands every test a parameter that few of them use.
$(TESTS:%=%.o): CFLAGS += -Wno-unused-parameter

# With the server's headers (-isystem: no warnings about these) and the
# warnings of the extension's own build.
$(SERVER_TESTS:%=%.o) $(SERVER_OBJS): CFLAGS += \
	-D_GNU_SOURCE -isystem $(dir $(SERVER_INCLUDE)) \
	-Wno-unused-parameter -Wno-sign-compare -Wno-missing-field-initializers

# Another PostgreSQL has other headers.
$(SERVER_TESTS:%=%.o) $(SERVER_OBJS): $(BUILD)/headers
$(BUILD)/headers: FORCE
	@mkdir -p $(@D)
	@echo '$(SERVER_INCLUDE)' | cmp -s - $@ || echo '$(SERVER_INCLUDE)' >$@
.PHONY: FORCE

# An archive, of which the linker takes what a test uses.
$(BUILD)/raft_helpers.a: $(RAFT_HELPERS)
$(BUILD)/wire_helpers.a: $(WIRE_HELPERS)
%.a:
	@mkdir -p $(@D)
	@rm -f $@
	ar rc $@ $^

$(STORIES): $(STORY_OBJS) $(BUILD)/raft_helpers.a $(RAFT_OBJS)
$(RAFT_TESTS): %: %.o $(BUILD)/raft_helpers.a $(RAFT_OBJS)
$(WIRE_TESTS): %: %.o $(BUILD)/wire_helpers.a $(RAFT_OBJS) $(WIRE_OBJS)
# X.o, in whatever folder of src/ that file lies.
object_of = $(patsubst src/%.c,$(BUILD)/%.o,$(wildcard src/$(1).c src/*/$(1).c src/failover/*/$(1).c))

# Ahead of the libraries, which they need.
$(BUILD)/test/server/test_contact $(BUILD)/test/server/test_member_notes: $(call object_of,diagnosis)
$(BUILD)/test/server/test_sql_address: $(call object_of,config) $(call object_of,peers)
$(BUILD)/test/server/test_queues: $(call object_of,member_list)
$(BUILD)/test/server/test_failover_state: $(call object_of,peer_status)
$(BUILD)/test/server/test_availability: $(call object_of,diagnosis) $(call object_of,lifecycle_rules)
$(addprefix $(BUILD)/test/server/test_,addresses receiver udp): $(call object_of,peers)
$(BUILD)/test/server/test_addresses: $(call object_of,address_notes) $(call object_of,host_names)
$(BUILD)/test/server/test_addresses $(BUILD)/test/server/test_sql_functions: $(call object_of,diagnosis)
$(addprefix $(BUILD)/test/server/test_,drive history exit_resignation lease_cell): $(call object_of,clock)
$(addprefix $(BUILD)/test/server/test_,drive exit_resignation): $(call object_of,lease_cell)
# What lies in shared memory, for shared_fixture.h.
SHARED_OBJS := $(filter-out %/server_layout.o %/statistics.o,$(call objects_of,src/shared)) $(call object_of,config) $(call object_of,member_list)
$(BUILD)/test/server/test_lifecycle: $(filter-out %/lifecycle.o,$(SHARED_OBJS))
$(BUILD)/test/server/test_leader_change: $(filter-out %/leader_change.o,$(SHARED_OBJS))
$(addprefix $(BUILD)/test/server/test_,addresses archive_retry commits database hook_command hook_runner logger member_name position receiver rejoin sql_functions state_process state_recovery stream stream_source switchover switchover_check): $(SHARED_OBJS)
$(addprefix $(BUILD)/test/server/test_,archive bootstrap wal_digest walsenders): $(SHARED_OBJS)
$(BUILD)/test/server/test_hook_runner: $(call object_of,hook_command)
$(addprefix $(BUILD)/test/server/test_,member_file state_file state_file_load): $(call object_of,member_file) $(call object_of,member_list)
$(BUILD)/test/server/test_member_file: $(call object_of,state_file) $(call object_of,state_record)
$(BUILD)/test/server/test_state_recovery: $(call object_of,state_past)
$(addprefix $(BUILD)/test/server/test_,archive_retry hook_process state_process): $(call object_of,child_process)
$(BUILD)/test/server/test_archive: $(foreach file,archive_backlog archive_files archive_gap conninfo,$(call object_of,$(file)))
$(BUILD)/test/server/test_archive_retry: $(call object_of,archive_restore)
$(BUILD)/test/server/test_switchover: $(call object_of,shutdown) $(call object_of,walsenders)
$(BUILD)/test/server/test_switchover: $(call object_of,transition) $(call object_of,sessions)
$(addprefix $(BUILD)/test/server/test_,rejoin switchover_check): $(call object_of,other_nodes)
$(BUILD)/test/server/test_switchover_check: $(RAFT_OBJS)
$(addprefix $(BUILD)/test/server/test_,stream stream_source): $(call object_of,timelines)
$(addprefix $(BUILD)/test/server/test_,stream stream_source): $(call object_of,divergence)
$(BUILD)/test/server/test_stream: $(call object_of,conninfo) $(call object_of,stream_source)
$(BUILD)/test/server/test_stream_source: $(call object_of,conninfo) $(call object_of,stream)
$(addprefix $(BUILD)/test/server/test_,rejoin stream stream_source timelines): $(call object_of,marker_file)
$(addprefix $(BUILD)/test/server/test_,rejoin rejoin_loss rejoin_save stream stream_source timelines): $(call object_of,rejoin_history)
$(addprefix $(BUILD)/test/server/test_,rejoin rejoin_files): $(call object_of,rejoin_checks)
$(BUILD)/test/server/test_rejoin: $(call object_of,rejoin_plan) $(call object_of,timelines)
$(BUILD)/test/server/test_rejoin_files: $(call object_of,tablespace_place)
$(BUILD)/test/server/test_rejoin_save: $(call object_of,config)
$(BUILD)/test/server/test_hook_process: $(foreach file,clock config process_tree,$(call object_of,$(file)))
$(filter-out %_load,$(SERVER_TESTS)): $(BUILD)/test/server/test_%: $(BUILD)/test/server/test_%.o \
	$$(call object_of,$$*) $(RAFT_OBJS) $(WIRE_OBJS) $(PG_LIBS)
$(BUILD)/test/server/test_state_file_load: %: %.o $(call object_of,state_file) \
	$(RAFT_OBJS) $(WIRE_OBJS) $(PG_LIBS)
$(BUILD)/test/server/test_event_format: $(call object_of,event_fields)
$(addprefix $(BUILD)/test/server/test_,database drive): $(BUILD)/raft_helpers.a $(RAFT_OBJS)
$(BUILD)/test/server/test_logger: $(foreach file,log_writer event_format event_fields,$(call object_of,$(file)))

# Connection strings are read by libpq itself.
ifneq ($(SERVER_INCLUDE),)
$(addprefix $(BUILD)/test/server/test_,conninfo.o stream.o stream_source.o) $(BUILD)/failover/stream/conninfo.o: CFLAGS += -isystem $(shell $(PG_CONFIG) --includedir)
$(addprefix $(BUILD)/test/server/test_,archive conninfo stream stream_source): LIBRARIES := -L$(shell $(PG_CONFIG) --libdir) -lpq
endif

$(TESTS):
	$(CC) $(CFLAGS) -o $@ $^ $(LIBRARIES) -lcmocka -lm
