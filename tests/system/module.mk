# The model test of the whole system (docs/TESTING.md).
.PHONY: soak
soak: all ## the model test with new seeds, as root (MINUTES=60; MODE=embedded or cluster; STEPS="...": replay)
	@BUILD=$(BUILD) LIMIT_FACTOR=$(LIMIT_FACTOR) bash tests/e2e/long/model_soak.sh
