# explore.mk: builds the explorer of the core.  Called by explore.sh.
#
#	SOURCE		tree that has raft/, wire/ and test/explore/: src, or a copy of it
#				in which a bug was planted
#	BUILD		where the products go
#	SANITIZE	flags for the compiler, or nothing

SOURCE := src
BUILD := build/explore/plain
SANITIZE :=

CC := gcc
CFLAGS := -std=gnu23 -g -O2 $(SANITIZE) -I$(SOURCE) \
	-Wall -Wextra -Wdeclaration-after-statement -Wno-override-init \
	$(if $(filter-out 0,$(WERROR)),-Werror)

SOURCES := $(sort $(wildcard $(SOURCE)/raft/*.c $(SOURCE)/wire/*.c $(SOURCE)/test/explore/*.c) \
	$(SOURCE)/test/core/small_cluster.c)
OBJS := $(SOURCES:$(SOURCE)/%.c=$(BUILD)/%.o)

$(BUILD)/explore: $(OBJS)
	$(CC) $(CFLAGS) -o $@ $^

$(BUILD)/%.o: $(SOURCE)/%.c \
		$(wildcard $(SOURCE)/raft/*.h $(SOURCE)/wire/*.h $(SOURCE)/test/core/*.h $(SOURCE)/test/explore/*.h)
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) -c -o $@ $<
