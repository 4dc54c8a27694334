# Installation and the Debian package.

.PHONY: install uninstall deb
install: all ## programs, man pages, docs, units and completions below $(DESTDIR)$(PREFIX)
	@packaging/install.sh install $(BUILD) "$(DESTDIR)" "$(PREFIX)"

uninstall: ## remove them; videos and settings stay
	@packaging/install.sh uninstall $(BUILD) "$(DESTDIR)" "$(PREFIX)"

deb: ## a Debian package in build/, compiled with Debian's hardening flags in build/deb
	@packaging/deb.sh build
