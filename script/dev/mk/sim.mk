# Builds the simulator below build/sim: build/sim/fast/sim optimised,
# build/sim/safe/sim with sanitizers; for sim.sh.  KIND says which.

KIND ?= fast
BUILD := build/sim/$(KIND)

CC := gcc
ifeq ($(KIND),safe)
OPTIMISE := -g1 -O1 -fno-omit-frame-pointer -fsanitize=address,undefined \
	-fno-sanitize-recover=all
else
OPTIMISE := -g -O3 -flto=auto
endif
CFLAGS := -std=gnu23 $(OPTIMISE) -Isrc -Wall -Wextra \
	-Wdeclaration-after-statement $(if $(filter-out 0,$(WERROR)),-Werror)

# Of the extension, what hosts run as servers do; server/ has the few words of
# the server's headers that it takes.
SERVER_SOURCES := src/pipeline/drive.c src/pipeline/exit_resignation.c src/shared/lease_cell.c \
	src/state/state_past.c
SOURCES := $(wildcard src/raft/*.c src/wire/*.c src/test/sim/*.c) $(SERVER_SOURCES)
OBJS := $(patsubst src/%.c,$(BUILD)/%.o,$(sort $(SOURCES)))

$(BUILD)/sim: $(OBJS)
	$(CC) $(CFLAGS) -o $@ $^

$(filter-out $(BUILD)/raft/%.o $(BUILD)/wire/%.o,$(OBJS)): CFLAGS += \
	-Isrc/test/sim/server

$(BUILD)/%.o: src/%.c script/dev/mk/sim.mk
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) -MMD -MP -c -o $@ $<
-include $(OBJS:.o=.d)
