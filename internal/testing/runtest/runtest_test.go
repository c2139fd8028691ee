package runtest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// endedTest is a test whose result is given.
type endedTest struct {
	testing.TB
	failed  bool
	cleanup func()
	output  string
}

func (e *endedTest) Failed() bool                    { return e.failed }
func (e *endedTest) Cleanup(f func())                { e.cleanup = f }
func (e *endedTest) Logf(format string, args ...any) { e.output += fmt.Sprintf(format, args...) }

func TestOnlyAFailingTestKeepsItsRuns(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	for _, failed := range []bool{false, true} {
		test := &endedTest{TB: t, failed: failed}
		store := Store(test)
		if err := os.Mkdir(filepath.Join(store, "run"), 0o777); err != nil {
			t.Fatal(err)
		}
		test.cleanup()
		_, err := os.Stat(store)
		if (err == nil) != failed || strings.Contains(test.output, store) != failed {
			t.Errorf("failed: %v, but %v, and the output is %q", failed, err, test.output)
		}
	}
}
