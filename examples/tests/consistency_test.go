//go:build examples

package tests

import (
	"testing"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment"
)

// The service keeps its promises, or the test fails with what happened and leaves a report.
func TestConsistency(t *testing.T) {
	x, err := experiment.ReadFile("../cache/cache.yaml")
	if err != nil {
		t.Fatal(err)
	}
	x.Store = t.TempDir()
	result, err := stalemate.Run(t.Context(), x, stalemate.Options{})
	stalemate.Require(t, result, err)
}
