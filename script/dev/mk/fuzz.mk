# Builds the fuzz targets, src/test/fuzz/fuzz_NAME.c, as BUILD/fuzz/NAME, from the
# objects of core_tests.mk; for fuzz.sh.
#
#	CC=clang-22 BUILD=... SANITIZE='-fsanitize=fuzzer,...'	with libFuzzer
#	nothing		with a main() that goes through the files that it is given

all-fuzzers:

include script/dev/mk/core_tests.mk

FUZZ_OBJS := $(patsubst src/%.c,$(BUILD)/%.o,$(wildcard src/test/fuzz/*.c))
FUZZ_MAIN := $(BUILD)/test/fuzz/fuzz_main.o
FUZZERS := $(patsubst $(BUILD)/test/fuzz/fuzz_%.o,$(BUILD)/fuzz/%,$(filter-out $(FUZZ_MAIN),$(FUZZ_OBJS)))

# Those that need nothing of PostgreSQL's; where there are no headers, the only ones.
CORE_FUZZERS := $(addprefix $(BUILD)/fuzz/,cluster core pieces report wire)
SERVER_FUZZERS := $(filter-out $(CORE_FUZZERS),$(FUZZERS))
ifeq ($(SERVER_INCLUDE),)
FUZZERS := $(CORE_FUZZERS)
endif

.PHONY: all-fuzzers
all-fuzzers: $(FUZZERS)

# clang does not know gnu_printf, which PostgreSQL's headers name for gcc.
CFLAGS += -Wno-ignored-attributes

# libFuzzer's tables would keep each function of an object, also those that need a running server.
LDFLAGS += -Wl,-z,start-stop-gc

$(FUZZERS): $(BUILD)/fuzz/%: $(BUILD)/test/fuzz/fuzz_%.o $(if $(findstring fuzzer,$(SANITIZE)),,$(FUZZ_MAIN))
$(CORE_FUZZERS): $(BUILD)/core.a

ifneq ($(SERVER_INCLUDE),)
# pg_leaderctl, with objects of its own of what it shares with the server.
PROGRAM_OBJS := $(call objects_of,src/bin/*) $(patsubst $(BUILD)/%,$(BUILD)/bin/%,$(call objects_of,src/common))
PROGRAM_FUZZERS := $(addprefix $(BUILD)/fuzz/,apply config join print secret servers)

$(BUILD)/program.a: $(PROGRAM_OBJS)
$(BUILD)/bin/common/%.o: src/common/%.c
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) -DFRONTEND -MMD -MP -c -o $@ $<

$(PROGRAM_OBJS) $(SERVER_FUZZERS:$(BUILD)/fuzz/%=$(BUILD)/test/fuzz/fuzz_%.o): CFLAGS += $(SERVER_CFLAGS) \
	-isystem $(shell $(PG_CONFIG) --pkgincludedir)/internal -Wno-unused-function \
	-DPG_LEADER_VERSION='""' -DPG_LEADER_MEMBERS='{0}'
$(PROGRAM_OBJS): $(BUILD)/headers

$(PROGRAM_FUZZERS): $(BUILD)/program.a
$(BUILD)/fuzz/log: $(patsubst %,$(BUILD)/test/replay/%.o,log_reader session)
$(SERVER_FUZZERS): $(BUILD)/server.a $(BUILD)/core.a
$(SERVER_FUZZERS): LIBRARIES := -lpgfeutils $(PG_LIBS)
endif

$(FUZZERS):
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(LDFLAGS) -o $@ $^ $(LIBRARIES) -lcmocka -lm
