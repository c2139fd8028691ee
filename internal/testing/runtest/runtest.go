// Package runtest keeps the runs of tests that fail, since a rare failure may not happen again.
package runtest

import (
	"os"
	"testing"
)

// Store returns a new folder for runs. It is removed when the test ends, unless that has failed. The
// test's output then says where it is.
func Store(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "stalemate-test-runs-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if entries, _ := os.ReadDir(dir); t.Failed() && len(entries) > 0 {
			t.Logf("the runs of this test are kept in %s", dir)
		} else if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}
