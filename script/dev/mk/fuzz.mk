# Builds the fuzz targets, src/test/fuzz/fuzz_NAME.c, as BUILD/fuzz/NAME, from the
# objects of core_tests.mk; for fuzz.sh.
#
#	CC=clang BUILD=... SANITIZE='-fsanitize=fuzzer,...'	with libFuzzer
#	nothing		with a main() that goes through the files that it is given

all-fuzzers:

include script/dev/mk/core_tests.mk

FUZZ_OBJS := $(patsubst src/%.c,$(BUILD)/%.o,$(wildcard src/test/fuzz/*.c))
FUZZ_MAIN := $(BUILD)/test/fuzz/fuzz_main.o
FUZZERS := $(patsubst $(BUILD)/test/fuzz/fuzz_%.o,$(BUILD)/fuzz/%,$(filter-out $(FUZZ_MAIN),$(FUZZ_OBJS)))

# Those that need nothing of PostgreSQL's; where there are no headers, the only ones.
CORE_FUZZERS := $(addprefix $(BUILD)/fuzz/,cluster core pieces wire)
SERVER_FUZZERS := $(filter-out $(CORE_FUZZERS),$(FUZZERS))
ifeq ($(SERVER_INCLUDE),)
FUZZERS := $(CORE_FUZZERS)
endif

.PHONY: all-fuzzers
all-fuzzers: $(FUZZERS)

# clang does not know gnu_printf, which PostgreSQL's headers name for gcc.
CFLAGS += -Wno-ignored-attributes

$(FUZZERS): $(BUILD)/fuzz/%: $(BUILD)/test/fuzz/fuzz_%.o $(if $(findstring fuzzer,$(SANITIZE)),,$(FUZZ_MAIN))

$(BUILD)/fuzz/cluster: $(filter %/stage.o %/stage_checks.o %/stage_print.o,$(STORY_OBJS))
$(CORE_FUZZERS): $(BUILD)/raft_helpers.a $(RAFT_OBJS) $(WIRE_OBJS)

ifneq ($(SERVER_INCLUDE),)
objects = $(foreach file,$(1),$(call object_of,$(file)))

# What includes headers of libpq's, and is linked with it.
LIBPQ_FUZZERS := $(addprefix $(BUILD)/fuzz/,config conninfo join print secret servers)
LIBPQ_OBJS := $(LIBPQ_FUZZERS:$(BUILD)/fuzz/%=$(BUILD)/test/fuzz/fuzz_%.o) \
	$(call objects,conninfo bin/node/address bin/cluster/config bin/cluster/config_file bin/node/files bin/node/join_file bin/output/steps bin/output/json bin/node/secret bin/cluster/servers bin/output/table)

$(SERVER_FUZZERS:$(BUILD)/fuzz/%=$(BUILD)/test/fuzz/fuzz_%.o): CFLAGS += \
	-D_GNU_SOURCE -isystem $(dir $(SERVER_INCLUDE)) \
	-Wno-unused-function -Wno-unused-parameter -Wno-sign-compare -Wno-missing-field-initializers
$(LIBPQ_OBJS): CFLAGS += -isystem $(shell $(PG_CONFIG) --includedir) \
	-isystem $(shell $(PG_CONFIG) --pkgincludedir)/internal
$(LIBPQ_FUZZERS): LIBRARIES := -L$(shell $(PG_CONFIG) --libdir) -lpq

$(BUILD)/fuzz/config: $(call objects,bin/cluster/config bin/cluster/config_file)
$(BUILD)/fuzz/conninfo: $(call objects,conninfo)
$(BUILD)/fuzz/history: $(call objects,marker_file rejoin_history timelines)
$(BUILD)/fuzz/join: $(call objects,bin/node/address bin/node/files bin/node/join_file bin/output/steps) \
	$(wildcard $(dir $(firstword $(PG_LIBS)))libpgfeutils.a)
$(BUILD)/fuzz/log: $(call objects,event_fields event_format) \
	$(patsubst %,$(BUILD)/test/replay/%.o,log_reader session)
$(BUILD)/fuzz/member: $(SHARED_OBJS) $(call objects,auth member_name)
$(BUILD)/fuzz/nodes: $(call objects,member_list)
$(BUILD)/fuzz/output: $(call objects,hook_output)
$(BUILD)/fuzz/peers: $(call objects,config hook_command member_list peers)
$(BUILD)/fuzz/plan: $(SHARED_OBJS) $(call objects,marker_file other_nodes rejoin rejoin_checks rejoin_history rejoin_plan timelines)
$(BUILD)/fuzz/fork: $(call objects,rejoin_history)
$(BUILD)/fuzz/print: $(call objects,bin/output/json bin/output/table) \
	$(wildcard $(dir $(firstword $(PG_LIBS)))libpgfeutils.a)
$(BUILD)/fuzz/secret: $(call objects,auth bin/node/secret)
$(BUILD)/fuzz/servers: $(call objects,bin/cluster/config bin/cluster/config_file bin/cluster/servers)
$(BUILD)/fuzz/slots: $(call objects,slot_list)
$(BUILD)/fuzz/state: $(call objects,member_file member_list state_file state_record)
$(SERVER_FUZZERS): $(RAFT_OBJS) $(WIRE_OBJS) $(PG_LIBS)
endif

$(FUZZERS):
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) -o $@ $^ $(LIBRARIES) -lcmocka -lm
