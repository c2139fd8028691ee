package seeded

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"flag"
	"fmt"
	"go/printer"
	"go/token"
	_ "net/http" // so that the build compiles the places in it
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

var (
	portDir       = flag.String("port", "", "compare Go's source with the digests, and keep the overlay in this `directory`")
	recordDigests = flag.Bool("record", false, "with -port, note that all changed declarations have been read")
)

// digestsFile has a line for each form of a patched declaration that somebody has read, with the first release that had it.
const digestsFile = "testdata/digests.txt"

// digestOf ignores comments and layout, except for a place that is in no declaration.
func digestOf(p insertionPoint, text []byte) (string, error) {
	if p.in != "" {
		declaration, err := p.declarationIn(text)
		if err != nil {
			return "", err
		}
		var printed bytes.Buffer
		if err := printer.Fprint(&printed, token.NewFileSet(), declaration); err != nil {
			return "", err
		}
		text = printed.Bytes()
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(bytes.Join(bytes.Fields(text), nil))), nil
}

// TestPort lists all that a port to this version of Go has to look at.
func TestPort(t *testing.T) {
	if *portDir == "" {
		needs.Declare(t, needs.Caller) // make port-go runs it
	}
	tool, err := findGo(t.Context(), ".")
	if err != nil {
		t.Fatal(err)
	}
	compareDigests(t, filepath.Join(tool.settings.GOROOT, "src"))
	if err := tool.buildSeeded(t.Context(), *portDir, filepath.Join(*portDir, "seeded.test"), nil); err != nil {
		t.Error(err)
	}
}

func compareDigests(t *testing.T, source string) {
	known, err := os.ReadFile(digestsFile)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range changes {
		for _, p := range c.places {
			text, unread := os.ReadFile(filepath.Join(source, p.file))
			digest, err := digestOf(p, text)
			name := cmp.Or(p.in, "(all)")
			line := fmt.Appendf(nil, "%s %s %s ", p.file, name, digest)
			if unread != nil || err != nil || bytes.Contains(known, line) { // the build reports a place that is gone
				continue
			}
			known = fmt.Appendf(known, "%s%s\n", line, runtime.Version())
			if !*recordDigests {
				t.Errorf("read again: %s in %s\n  %s", name, filepath.Join(source, p.file), c.reason)
			}
		}
	}
	if *recordDigests {
		if err := os.WriteFile(digestsFile, slices.Concat(slices.SortedFunc(bytes.Lines(known), bytes.Compare)...), 0o666); err != nil {
			t.Error(err)
		}
	}
}
