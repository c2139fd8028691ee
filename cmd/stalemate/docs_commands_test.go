package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/rootcmd"
)

// TestDocumentsShowEveryCommand compares the table of commands with the program. With -rewrite it replaces the table.
func TestDocumentsShowEveryCommand(t *testing.T) {
	t.Parallel()
	const page = "docs/reference/commands.md"
	const heading = "| command | does |\n|---|---|\n"
	var rows strings.Builder
	for _, c := range newRoot().Commands() {
		if c.IsAvailableCommand() {
			fmt.Fprintf(&rows, "| `%s` | %s |\n", c.CommandPath(), c.Short)
		}
	}
	shown := fileIn(t, root, page)
	before, rest, _ := strings.Cut(shown, heading)
	_, after, _ := strings.Cut(rest, "\n\n")
	switch want := before + heading + rows.String() + "\n" + after; {
	case rewrite():
		write(t, root, page, want)
	case shown != want:
		t.Errorf("%s is out of date; -rewrite changes it to:\n%s", page, &rows)
	}
}

func TestHelpExplainsEachModel(t *testing.T) {
	t.Parallel()
	for _, m := range checker.Models() {
		if rootcmd.ModelMeanings[m.String()] == "" {
			t.Errorf("modelMeanings lacks %s", m)
		}
	}
}
