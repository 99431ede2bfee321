/*-------------------------------------------------------------------------
 *
 * test_needed_settings.c
 *		The table of needed settings corrects each unsuitable value, in any spelling, and no other.
 *
 *-------------------------------------------------------------------------
 */
#define FRONTEND
#include "common/needed_settings.c"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define KEPT	"(kept)"

static const struct
{
	const char *name;
	const char *value;
	const char *correction;
	NeedFacts	facts;
}			cases[] = {
	{"fsync", NULL, KEPT},
	{"fsync", "on", KEPT},
	{"fsync", "o", KEPT},
	{"fsync", "nonsense", KEPT},
	{"FSync", "OF", "on"},
	{"fsync", "0", "on"},
	{"fsync", "off", KEPT, {.is_witness = true}},
	{"full_page_writes", "f", "on"},
	{"hot_standby", "no", "on"},
	{"wal_log_hints", NULL, "on"},
	{"wal_log_hints", "off", KEPT, {.has_checksums = true}},
	{"wal_level", "Minimal", "replica"},
	{"wal_level", "hot_standby", KEPT},
	{"wal_level", NULL, "logical", {.has_logical_slot = true}},
	{"max_wal_senders", "3", KEPT, {.senders = 3}},
	{"max_wal_senders", "2.6", KEPT, {.senders = 3}},
	{"max_wal_senders", "2", "10", {.senders = 3}},
	{"max_wal_senders", "many", KEPT, {.senders = 3}},
	{"max_wal_senders", "013", "12", {.senders = 12}},
	{"max_wal_senders", "0xc", KEPT, {.senders = 12}},
	{"max_replication_slots", "0", "10"},
	{"max_replication_slots", "1", KEPT},
	{"max_replication_slots", "1", "12", {.slots = 2}},
	{"max_worker_processes", "7", KEPT, {.workers = 7}},
	{"max_worker_processes", "6", "15", {.workers = 7}},
	{"max_worker_processes", "6", KEPT, {.workers = 7,.may_lack_worker = true}},
	{"max_worker_processes", "5", "15", {.workers = 7,.may_lack_worker = true}},
	{"max_worker_processes", "4", "14", {.workers = 6,.is_witness = true}},
	{"recovery_min_apply_delay", "0min", KEPT},
	{"recovery_min_apply_delay", "0.5h", "0"},
	{"primary_slot_name", "0", ""},
	{"recovery_target_name", "0", ""},
	{"restart_after_crash", "off", KEPT},
	{"synchronous_standby_names", "*", KEPT}
};

static void
test_corrections(void **state)
{
	for (size_t i = 0; i < lengthof(cases); i++)
	{
		const NeededSetting *setting = needed_settings_find(cases[i].name);
		const char *correction = needed_settings_judge(setting, cases[i].value, &cases[i].facts).correction;

		assert_string_equal(psprintf("%s = %s: %s", cases[i].name, cases[i].value, correction ? correction : KEPT),
							psprintf("%s = %s: %s", cases[i].name, cases[i].value, cases[i].correction));
		if (correction)
			assert_null(needed_settings_judge(setting, correction, &cases[i].facts).problem);
	}
	assert_null(needed_settings_find("work_mem"));
}

/* What palloc() returns is never freed here. */
const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_corrections),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests_name("needed_settings", tests, NULL, NULL);
}
