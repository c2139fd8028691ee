package main

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
)

// TestWhatPipelinesSee runs the files of testdata/ci on the first day of 2027:
// "file NAME" writes a file, "stalemate" runs the command lines of its input,
// "show" prints files.
func TestWhatPipelinesSee(t *testing.T) {
	cli.Now = func() time.Time { return time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC) }
	t.Cleanup(func() { cli.Now = time.Now })
	runDirectives(t, "testdata/ci")
}
