package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"
)

// Whoever installs a release has no clone in which to look a page up.
func TestReleasesContainThePagesThatHelpNames(t *testing.T) {
	t.Parallel()
	var release struct {
		Archives []struct{ Files []yaml.Node } // each is a path, or a mapping that moves files
		Packages []struct {
			Contents []struct{ Src, Dst string }
		} `yaml:"nfpms"`
	}
	if err := yaml.Unmarshal([]byte(fileIn(t, root, ".goreleaser.yaml")), &release); err != nil {
		t.Fatal(err)
	}
	archived, packaged := map[string]bool{}, map[string]bool{}
	for _, file := range release.Archives[0].Files {
		archived[file.Value] = true
	}
	for _, file := range release.Packages[0].Contents {
		packaged[file.Src] = file.Dst == "/usr/share/doc/stalemate/"+file.Src
	}

	pageName := regexp.MustCompile(`\w+/[\w/-]+\.md\b`)
	named := map[string]bool{}
	walk(newRoot(), func(c *cobra.Command) {
		for _, page := range pageName.FindAllString(c.Long+"\n"+c.Flags().FlagUsages(), -1) {
			named[page] = true
		}
	})
	if len(named) == 0 {
		t.Fatal("help names no page")
	}
	for page := range named {
		folder, _, _ := strings.Cut(page, "/")
		if !archived[page] && !archived[folder] {
			t.Errorf("help names %s, which the archives in .goreleaser.yaml lack", page)
		}
		if !packaged[page] && !packaged[folder] {
			t.Errorf("help names %s, which the packages in .goreleaser.yaml lack", page)
		}
	}
}
