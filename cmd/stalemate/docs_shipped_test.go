package main

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// shippedPaths lists the files and folders that releases contain besides the program, and the exceptions among them.
type shippedPaths struct{ included, excluded []string }

// readShippedPaths returns what "make manual" copies to bin/manual, from where releases take it.
func readShippedPaths(t *testing.T) shippedPaths {
	t.Helper()
	variable := func(name string) []string {
		list := regexp.MustCompile(`(?m)^` + name + ` := (.+)$`).FindStringSubmatch(makefiles(t))
		if list == nil {
			t.Fatal("no makefile sets ", name)
		}
		return strings.Fields(list[1])
	}
	return shippedPaths{included: variable("MANUAL"), excluded: variable("NOT_IN_MANUAL")}
}

// contain reports whether a file or folder of the repository is in a release.
func (paths shippedPaths) contain(file string) bool {
	if _, err := os.Stat(filepath.Join(root, file)); err != nil {
		return false
	}
	covers := func(listed string) bool { return file == listed || strings.HasPrefix(file, listed+"/") }
	return slices.ContainsFunc(paths.included, covers) && !slices.ContainsFunc(paths.excluded, covers)
}

// A release has no source of stalemate, so each Go file in it needs a module that does not point to a clone.
func TestReleasesContainOnlyGoExamplesThatLoad(t *testing.T) {
	t.Parallel()
	shipped := readShippedPaths(t)
	found := 0
	for _, source := range sourceFiles(t) {
		file := strings.TrimPrefix(source, "../../")
		if path.Ext(file) != ".go" || !shipped.contain(file) {
			continue
		}
		found++
		module := path.Join(path.Dir(file), "go.mod")
		if !shipped.contain(module) || strings.Contains(fileIn(t, root, module), "=> .") {
			t.Errorf("%s does not load in a release; add it to NOT_IN_MANUAL in make/release.mk", file)
		}
	}
	if found == 0 {
		t.Fatal("releases contain no example in Go")
	}
}

func TestReleasesContainTheManual(t *testing.T) {
	t.Parallel()
	config := fileIn(t, root, ".goreleaser.yaml")
	for kind, entry := range map[string]string{
		"archives": "- {src: bin/manual, dst: .}",
		"packages": "- {src: bin/manual, dst: /usr/share/doc/stalemate, type: tree}",
	} {
		if !strings.Contains(config, entry) {
			t.Errorf("the %s in .goreleaser.yaml lack the entry %q", kind, entry)
		}
	}
	shipped := readShippedPaths(t)
	for _, file := range shipped.included {
		if !shipped.contain(file) {
			t.Errorf("MANUAL in make/release.mk lists %s, which does not exist", file)
		}
	}
}

// Whoever installs a release has no clone in which to look a page up.
func TestReleasesContainThePagesThatHelpNames(t *testing.T) {
	t.Parallel()
	shipped := readShippedPaths(t)
	pageName := regexp.MustCompile(`\w+/[\w/-]+\.md\b`)
	named := 0
	walk(newRoot(), func(c *cobra.Command) {
		for _, page := range pageName.FindAllString(c.Long+"\n"+c.Flags().FlagUsages(), -1) {
			named++
			if !shipped.contain(page) {
				t.Errorf("the help of %s names %s, which releases lack", c.CommandPath(), page)
			}
		}
	})
	if named == 0 {
		t.Fatal("help names no page")
	}
}

// Pages are shipped whole, so TestLinksInDocumentsLeadSomewhere has checked the anchors of these links.
func TestReleasesContainWhatTheirPagesLinkTo(t *testing.T) {
	t.Parallel()
	shipped := readShippedPaths(t)
	links := 0
	for _, d := range documents(t) {
		if !shipped.contain(d.path) {
			continue
		}
		for _, m := range link.FindAllStringSubmatch(d.text, -1) {
			file, _, _ := strings.Cut(m[1], "#")
			if file == "" || strings.Contains(file, "://") {
				continue
			}
			links++
			if !shipped.contain(path.Join(path.Dir(d.path), file)) {
				t.Errorf("%s: the link %s is dead in a release; name the file without a link, or add it to MANUAL in make/release.mk", d.path, m[1])
			}
		}
	}
	if links == 0 {
		t.Fatal("no shipped page has a link")
	}
}

func TestReleasesContainTheExamplesThatCommandsUse(t *testing.T) {
	t.Parallel()
	shipped := readShippedPaths(t)
	exampleFile := regexp.MustCompile(`(?:^|\s)(examples/[\w/-]+\.\w+)`)
	used := 0
	for _, d := range documents(t) {
		for _, line := range d.lines {
			for _, m := range exampleFile.FindAllStringSubmatch(line, -1) {
				used++
				file := m[1]
				if !shipped.contain(file) {
					t.Errorf("%s: %q uses %s, which releases lack", d.path, line, file)
				}
			}
		}
	}
	if used == 0 {
		t.Fatal("no command uses an example")
	}
}
