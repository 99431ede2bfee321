# long_parts.mk: the parts of "make check-long", for long.mk.
#
#	$(call part,NAME,MINUTES,READS,COMMAND)
#
# NAME is that of a stage, or STAGE/PART.  MINUTES is a rough guess for two processors; the shortest
# parts run first, so that a short run has a result too.  READS is "manual" if the part executes
# pages of the manual, and otherwise "code".  No part should take much more than half an hour,
# because one that is interrupted has to begin again.

data := make check-data SEED=$(seed)

$(foreach release,0.1 0.2 0.3 0.4 0.5 0.6 0.7, \
	$(call part,upgrade/$(release),3,code,make check-upgrade RELEASES=$(release)))
$(foreach batch,0 1 2 3, \
	$(call part,simulator/$(batch),4,code,make sim SEEDS=5000 FIRST=$(shell expr $(seed) + 5000 \* $(batch))))
$(call part,explorer,20,code,make explore)
$(call part,fuzzers,14,code,make fuzz)
$(call part,planted-bugs,10,code,make explore BOUNDS=planted)

# The mutants, by the beginning of the path of their test.
mutants_with = $(basename $(notdir $(shell grep -lE '^Test: $(1)' src/test/mutants/*.mutant)))
mutants_without = $(filter-out $(call mutants_with,$(1)),$(call mutants_with,))
$(foreach folder,server ctl, \
	$(call part,mutants/$(folder)-1,20,manual, \
		make mutants MUTANTS='$(wordlist 1,120,$(call mutants_with,src/test/$(folder)/))') \
	$(call part,mutants/$(folder)-2,20,manual, \
		make mutants MUTANTS='$(wordlist 121,9999,$(call mutants_with,src/test/$(folder)/))'))
$(call part,mutants/guards,15,manual,make mutants MUTANTS=guards)
$(call part,mutants/simulator,15,manual,make mutants MUTANTS='$(call mutants_with,src/test/sim)')
$(call part,mutants/tap,25,manual,make mutants MUTANTS='$(call mutants_with,t/)')
$(call part,mutants/core,8,manual,make mutants MUTANTS='$(call mutants_without,(src/test/(server|ctl|sim)|t/))')

$(call part,data,13,code,$(data))
$(call part,data-changing,14,code,$(data) LAYOUT=changing)
$(call part,data-fixed,13,code,$(data) LAYOUT=fixed)
$(call part,data-witness,13,code,$(data) LAYOUT=witness)
$(call part,data-consumers,13,code,$(data) CONSUMERS=1)
$(call part,data-power,15,code,$(data) POWER=1)
$(call part,data-impatient,31,code,$(data) IMPATIENT=1 SECONDS=1800)
$(call part,data-impatient-power,31,code,$(data) IMPATIENT=1 POWER=1 SECONDS=1800)
$(call part,data-impatient-unconfirmed,31,code,$(data) IMPATIENT=unconfirmed SECONDS=1800)
$(call part,data-crash-loop,7,code,$(data) FAULTS='crash loop' CRASHES=200 SECONDS=1)
$(call part,data-slow,22,code,$(data) FAULTS=slow SECONDS=1200)
$(call part,data-busy,12,code,$(data) FAULTS=busy SECONDS=600)
$(call part,data-calm,28,code,$(data) FAULTS=calm SECONDS=1200)

# $(call on_server,VERSION,COMMAND): with a PostgreSQL that check-versions provides.
on_server = ONLY_BUILD=1 THEN='$(2) PG_CONFIG=$$$$NEW_PG_CONFIG' make check-versions VERSIONS=$(1)
$(call part,data-cassert,25,code,$(call on_server,cassert,$(data)))
$(call part,data-cassert-impatient,28,code,$(call on_server,cassert,$(data) IMPATIENT=1))
$(call part,data-19,16,code,$(call on_server,19,$(data) CONSUMERS=1))

# This run has to fail, and for that reason.
$(call part,data-unsynced,3,code,! $(data) POWER=unsynced >build/long/unsynced.out 2>&1 && \
	grep 'acknowledged commits are lost' build/long/unsynced.out || ! cat build/long/unsynced.out)

$(foreach half,0 1, \
	$(call part,operator/$(half),31,code,make check-operator SECONDS=1800 SEED=$(shell expr $(seed) + 1000 \* $(half))))
$(call part,stand,8,code,make check-stand SEED=$(seed) PROVE_TESTS=t/708_stand_nemesis.pl)
$(call part,lasting-faults,18,code,RETRIES=50 make check PROVE_TESTS=t/378_lasting_faults.pl)
$(call part,further-cases,10,manual,script/dev/install_packages.sh check clients && \
	script/dev/test/check.sh further)
$(call part,interrupted-setup,15,code,make check PROVE_TESTS='t/650_*.pl t/652_*.pl')
$(call part,second-site,2,manual,WAY_BACK=1 make check PROVE_TESTS=t/835_second_site.pl)
$(call part,needed-settings,5,code,EACH_SETTING=1 make check PROVE_TESTS=t/331_needed_settings.pl)
$(foreach mode,idle-on idle-off busy-on busy-off, \
	$(call part,giving-way/$(mode),6,code, \
		TEST_DATA=/var/tmp FAULT_MODES=$(mode) make check PROVE_TESTS=t/336_hung_primary.pl))
$(call part,clients,4,manual,script/dev/install_packages.sh lint drivers && script/dev/lint/lint.sh drivers && \
	DRIVERS=all NO_SKIP=1 make check PROVE_TESTS=t/814_runbooks_clients.pl)
$(call part,haproxy-13,8,code,script/dev/install_packages.sh unpacked && folder=$$$$(mktemp -d) && \
	trap 'rm -rf "$$$$folder"' EXIT && chmod 755 "$$$$folder" && \
	script/dev/debian_program.sh haproxy "$$$$folder/haproxy" && \
	PATH="$$$$folder/haproxy/bin:$$$$PATH" HAPROXY_VERSION=3.0 \
	make check PROVE_TESTS='t/824_*.pl t/825_*.pl t/826_*.pl')
$(call part,leaks,4,code,script/dev/install_packages.sh check && script/dev/test/check.sh leaks)
$(call part,failed-reads,30,code,script/dev/install_packages.sh check && \
	script/dev/test/as_test_user.sh env FAULT_STRIDE=1 script/dev/test/check_core.sh server)
$(call part,memory/asan,3,code,make check-memory TOOL=asan)
$(call part,memory/commands,4,code,script/dev/install_packages.sh check && \
	script/dev/test/as_test_user.sh script/dev/test/check_core.sh commands)
$(call part,memory/valgrind,12,code,make check-memory TOOL=valgrind)
$(foreach version,15 16 17 18, \
	$(call part,versions/$(version),6,manual,make check-versions VERSIONS=$(version)))
$(call part,versions/19,30,manual,make check-versions VERSIONS=19)
$(foreach from,15 17 18,$(foreach file,$(sort $(wildcard t/major/*.pl)), \
	$(call part,major-$(from)/$(basename $(notdir $(file))),$(if $(findstring interrupted,$(file)),25,3),manual, \
		make check-major FROM=$(from) TO=$(if $(filter 18,$(from)),19,18) MAJOR_TESTS=$(file))))
deb_parts := life readme empty primary tls recovery major
$(call part,deb,25,manual,make check-deb PARTS='$(deb_parts)')
$(call part,deb-13,26,manual,make check-deb PARTS='$(deb_parts)' DEBIAN=13)
$(call part,patroni,12,manual,make check-deb PARTS='patroni move')
$(call part,patroni-13,13,manual,make check-deb PARTS='patroni move' DEBIAN=13)
$(call part,ansible,20,manual,make check-deb PARTS=ansible)
$(call part,ansible-13,21,manual,make check-deb PARTS=ansible DEBIAN=13)
$(call part,containers,31,manual,make check-containers)
