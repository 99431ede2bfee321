# replay.mk: builds the program that replays algorithm logs.  Called by
# replay.sh.
#
#	SOURCE		tree that has the core, log/event_fields.c, log/event_format.c
#				and test/replay/: src, or a copy of it in which a bug was planted
#	BUILD		where the products go

SOURCE := src
BUILD := build/replay

CC := gcc
CFLAGS := -std=gnu23 -g -O0 -I$(SOURCE) \
	-Wall -Wextra -Wdeclaration-after-statement \
	$(if $(filter-out 0,$(WERROR)),-Werror)

SOURCES := $(sort $(wildcard $(SOURCE)/raft/*.c $(SOURCE)/test/replay/*.c) \
	$(SOURCE)/log/event_fields.c $(SOURCE)/log/event_format.c)
OBJS := $(SOURCES:$(SOURCE)/%.c=$(BUILD)/%.o)

$(BUILD)/replay: $(OBJS)
	$(CC) $(CFLAGS) -o $@ $^

$(BUILD)/%.o: $(SOURCE)/%.c $(wildcard $(SOURCE)/log/event_*.h $(SOURCE)/raft/*.h $(SOURCE)/test/replay/*.h)
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) -c -o $@ $<
