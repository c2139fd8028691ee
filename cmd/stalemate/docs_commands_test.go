package main

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/rootcmd"
)

func TestHelpExplainsEachModel(t *testing.T) {
	t.Parallel()
	for _, m := range checker.Models() {
		if rootcmd.ModelMeanings[m.String()] == "" {
			t.Errorf("modelMeanings lacks %s", m)
		}
	}
}
