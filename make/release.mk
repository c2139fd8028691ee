# Releases.

release: TAG = $(shell git describe --tags --exact-match 2>/dev/null)
release: completions manual ## build archives, packages, checksums and SBOMs into dist; it publishes nothing
	$(GO) run $(GORELEASER) release --clean --skip docker $(if $(TAG),--skip publish,--snapshot)

release-check: ## install and run each of those packages on an empty root
	scripts/release-check

publish: TAG = $(shell git describe --tags --exact-match)
publish: completions manual ## publish a tag's release and container image, with its section of CHANGELOG.md
	awk -v from='## [$(TAG:v%=%)]' '/^## /{on = index($$0, from) == 1; next} on' CHANGELOG.md >bin/notes.md
	@grep -q . bin/notes.md || { echo "CHANGELOG.md has no section [$(TAG:v%=%)]"; exit 1; }
	$(GO) run $(GORELEASER) release --clean --release-notes bin/notes.md

completions: build ## write the completions for shells into bin
	mkdir -p bin/completions
	for shell in bash zsh fish; do $(BIN) completion $$shell >bin/completions/stalemate.$$shell || exit 1; done

# What archives and packages contain besides the program. Files keep their paths, because links and help refer to them.
MANUAL := LICENSE README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md docs examples action.yml
# These examples import stalemate's source, so they load only in a clone.
NOT_IN_MANUAL := examples/in-process examples/tests/consistency_test.go

# The copy comes from Git, so that it lacks the programs and runs that trying an example leaves behind.
manual: ## copy the manual and the examples of the last commit into bin/manual
	rm -rf bin/manual
	mkdir -p bin/manual
	git -c tar.umask=022 archive --output bin/manual.tar HEAD -- $(MANUAL) $(NOT_IN_MANUAL:%=':!%')
	tar -xf bin/manual.tar -C bin/manual
