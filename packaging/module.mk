# Installation and the Debian package.

.PHONY: install uninstall deb
install: all ## programs, man pages, units and completions below $(DESTDIR)$(PREFIX)
	@packaging/install.sh install $(BUILD) "$(DESTDIR)" "$(PREFIX)"

uninstall: ## remove them; films and settings stay
	@packaging/install.sh uninstall $(BUILD) "$(DESTDIR)" "$(PREFIX)"

deb: all ## a Debian package in build/
	@packaging/deb.sh $(BUILD) build
