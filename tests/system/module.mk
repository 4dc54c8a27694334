# The soaks (docs/TESTING.md). The model test and the conservation test have their own options, which mean the former by default.
SOAK_TESTS = $(or $(TEST),$(if $(MODE)$(STEPS)$(OPTIONS)$(MODEL_SEEDS),model,model conservation stress))

.PHONY: soak
soak: all ## the model test, the conservation test and the stress tests in turn, as root (MINUTES=60 each; TEST=model, conservation, year or stress)
	@for test in $(SOAK_TESTS); do \
	    if [ $$test = stress ]; then SOAK_MINUTES=$(or $(MINUTES),60) tests/release.sh $(BUILD) 'soak-*' long-cluster_chaos fuzz; \
	    else BUILD=$(BUILD) LIMIT_FACTOR=$(LIMIT_FACTOR) bash tests/e2e/long/$${test}_soak.sh; fi || exit; \
	done
