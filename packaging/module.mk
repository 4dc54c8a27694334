# Installation and the Debian package.

.PHONY: install uninstall deb dist
install: all ## programs, man pages, docs, units and completions below $(DESTDIR)$(PREFIX)
	@packaging/install.sh install $(BUILD) "$(DESTDIR)" "$(PREFIX)"

uninstall: ## remove them; videos and settings stay
	@packaging/install.sh uninstall $(BUILD) "$(DESTDIR)" "$(PREFIX)"

deb: ## a Debian package in build/, compiled with Debian's hardening flags in build/deb
	@packaging/deb.sh build

dist: ## the files of a release, built in clean Debian roots, in build/dist/TAG (TAG=v1.2.0 SIGNING_KEY=FINGERPRINT)
	@packaging/dist.sh "$(TAG)" "$(SIGNING_KEY)" "build/dist/$(TAG)"
