# The model test and the conservation test (docs/TESTING.md). Each has its own options, which mean the model test by default.
SOAK_TESTS = $(or $(TEST),$(if $(MODE)$(STEPS)$(OPTIONS)$(MODEL_SEEDS),model,model conservation))

.PHONY: soak
soak: all ## the model test and the conservation test in turn, as root (MINUTES=60 each; TEST=model or conservation)
	@for test in $(SOAK_TESTS); do \
	    BUILD=$(BUILD) LIMIT_FACTOR=$(LIMIT_FACTOR) bash tests/e2e/long/$${test}_soak.sh || exit; \
	done
