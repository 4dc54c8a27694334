# The simulation of the trash's retention rules (docs/internals/RETENTION.md). Its program has the deliberate errors
# built in (-DPX_MUTANTS, by the rule in tests/sim/module.mk); the unit test runs the product's object files.
RETENTION_SIM_SRCS := $(filter-out %_main.c,$(sort $(wildcard tests/retention/*.c)))

.PHONY: sim-retention
sim-retention: $(BUILD)/sim-retention ## simulated years of the trash's retention rules, and their mutants: SEED=1 [INCIDENT=name]
	@$< $(SEED) $(INCIDENT) && $< --mutants

$(BUILD)/sim-retention: $(call objects,$(RETENTION_SIM_SRCS) tests/retention/matrix_main.c) \
    $(patsubst %.c,$(BUILD)/obj/mutants/%.o,$(meta/retention_SRCS)) $(call archives,common/base)
	@echo "  LD    $@"
	@$(CC) $(ALL_LDFLAGS) -o $@ $^ $(ALL_LIBS)

tests/unit/tests/test_retention_year_EXTRA := $(RETENTION_SIM_SRCS)
