# long.mk: a target for each part of "make check-long", whose file exists once the part has
# passed.  Called by check_long.sh, which gives these variables:
#
#	code, manual	the folders of results for this build, without and with its manual
#	seed			of the random parts
#
# "make list" prints the minutes, the name and the target of each part.

parts :=

define part_rule
parts += $(2):$(1):$($(3))/$(1).passed
$($(3))/$(1).passed: name := $(1)
$($(3))/$(1).passed: reads := $(3)
$($(3))/$(1).passed: command := $(strip $(4))
endef
part = $(eval $(part_rule))

include script/dev/mk/long_parts.mk

.PHONY: list
list:
	@printf '%s\n' $(parts) | tr : ' '

# A result counts only for the tree that was tested, so that must not have changed meanwhile.
# A part that is interrupted has neither passed nor failed.
.NOTPARALLEL:
%.passed:
	@printf '\n== %s\n' $(name)
	@mkdir -p $(@D)
	@unset MAKEFLAGS MAKELEVEL MFLAGS code manual seed; { $(command); } || { touch $*.failed; exit 1; }
	@script/dev/test/check_long.sh --is-current $(reads) $($(reads))
	@touch $@
