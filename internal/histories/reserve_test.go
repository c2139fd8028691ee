package histories

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// The beginning of a large file decides how much space is reserved. A wrong guess must not
// change the history.
func TestLargeFilesAreReadLikePipes(t *testing.T) {
	needs.Declare(t, needs.Long)
	type part struct{ transactions, padding int }
	dense, sparse := part{3 * chunkSize, 0}, part{1200, leastSample / 1000}
	for name, parts := range map[string][]part{"guess too high": {dense, sparse}, "guess too low": {sparse, dense}} {
		t.Run(name, func(t *testing.T) {
			var text bytes.Buffer
			const event = `{"process":%d,"type":%q,"f":"txn","value":[["append",%d,1],["r",%[3]d,%s]]}%s` + "\n"
			fmt.Fprintf(&text, event, 1, "invoke", 0, "null", "") // open while the operations are moved
			key := 0
			for _, p := range parts {
				for range p.transactions {
					key++
					fmt.Fprintf(&text, event, 0, "invoke", key, "null", strings.Repeat(" ", p.padding))
					fmt.Fprintf(&text, event, 0, "ok", key, "[1],7", "")
				}
			}
			fmt.Fprintf(&text, event, 1, "ok", 0, "[1]", "")
			file := filepath.Join(t.TempDir(), "history.jsonl")
			if err := os.WriteFile(file, text.Bytes(), 0o600); err != nil {
				t.Fatal(err)
			}
			got, err := ReadFile(file, ReadOptions{})
			if err != nil {
				t.Fatal(err)
			}
			want, err := ReadHistory(&text, ReadOptions{})
			if err != nil {
				t.Fatal(err)
			}
			if len(got.Operations) != key+1 || !reflect.DeepEqual(got, want) {
				t.Errorf("the histories differ: %d operations from the file, %d from the pipe", len(got.Operations), len(want.Operations))
			}
			if parts[0] == dense && cap(got.Operations) == len(got.Operations) {
				t.Error("no space was reserved")
			}
		})
	}
}
