# Tests on other platforms. They need root and debootstrap; tests/platforms/tree.sh describes the trees.
PLATFORM ?= debian13 debian12 arm64 linux6.12 smart package dist systemd docker setup12 setup13 turns
# Arguments of a make that runs in a Debian tree instead of the usual sequence, such as "test-e2e CASE=s3_".
IN_TREE  ?=

.PHONY: test-platforms
test-platforms: all ## Debian 13, Debian 12 and arm64, each in its own tree, Linux 6.12, SMART and `setup` in QEMU, and hosts with systemd and Docker (PLATFORM=debian13; IN_TREE="test-e2e CASE=word")
	@failed=; for platform in $(PLATFORM); do echo "== $$platform"; \
	    if [ $$platform = arm64 ]; then tests/platforms/arm64.sh; \
	    elif [ $$platform = linux6.12 ]; then BUILD=$(BUILD) tests/platforms/kernel.sh; \
	    elif [ $$platform = smart ]; then BUILD=$(BUILD) tests/platforms/smart.sh; \
	    elif [ $$platform != $${platform#setup} ]; then BUILD=$(BUILD) tests/platforms/setup.sh $${platform#setup}; \
	    elif [ $$platform = turns ]; then BUILD=$(BUILD) tests/platforms/turns.sh; \
	    elif [ $$platform = package ]; then tests/platforms/package.sh; \
	    elif [ $$platform = dist ]; then BUILD=$(BUILD) tests/platforms/dist.sh; \
	    elif [ $$platform = systemd ] || [ $$platform = docker ]; then BUILD=$(BUILD) tests/platforms/life.sh $$platform; \
	    else BUILD=$(BUILD) tests/platforms/debian.sh $$platform $(IN_TREE); fi || failed="$$failed $$platform"; \
	done; [ -z "$$failed" ] || { echo "failed:$$failed"; exit 1; }
