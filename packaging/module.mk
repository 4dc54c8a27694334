# Installation and the Debian package.

.PHONY: install uninstall deb reference
install: all ## programs, man pages, docs, units and completions below $(DESTDIR)$(PREFIX)
	@packaging/install.sh install $(BUILD) "$(DESTDIR)" "$(PREFIX)"

uninstall: ## remove them; videos and settings stay
	@packaging/install.sh uninstall $(BUILD) "$(DESTDIR)" "$(PREFIX)"

deb: ## a Debian package in build/, compiled with Debian's hardening flags in build/deb
	@packaging/deb.sh build

reference: all ## update the manual's reference of options from the programs' tables
	@packaging/reference.py $(BUILD) docs/reference/OPTIONS.md >$(BUILD)/OPTIONS.md
	@cp $(BUILD)/OPTIONS.md docs/reference/OPTIONS.md
