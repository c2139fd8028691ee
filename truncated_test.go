package stalemate_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate"
)

// logForms has the header and the form of a line for each format of a log with one line per operation.
var logForms = map[string]struct{ header, line string }{
	"jsonl":          {"", `{"client":%d,"op":%q,"value":%d,"start_ms":%d,"end_ms":%d}`},
	"program output": {"starting up\n", `{"client":%d,"op":%q,"value":%d,"start_ms":%d,"end_ms":%d}`},
	"compose":        {"", `app-1  | {"client":%d,"op":%q,"value":%d,"start_ms":%d,"end_ms":%d}`},
	"csv":            {"client,op,value,start_ms,end_ms\n", "%d,%s,%d,%d,%d"},
	"logfmt":         {"", "client=%d op=%s value=%d start_ms=%d end_ms=%d"},
}

// healthyLog returns the text of writes that are each read back.
func healthyLog(header, line string) string {
	var text strings.Builder
	text.WriteString(header)
	for i := 1; i <= 5; i++ {
		fmt.Fprintf(&text, line+"\n", 1, "write", i, 100*i, 100*i+5)
		fmt.Fprintf(&text, line+"\n", 2, "read", i, 100*i+20, 100*i+25)
	}
	return text.String()
}

func passes(t *testing.T, content string) bool {
	t.Helper()
	name := filepath.Join(t.TempDir(), "history")
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	result, err := stalemate.CheckFile(t.Context(), name, stalemate.Options{})
	return err == nil && result.Answer == stalemate.Holds
}

func TestACutArchiveDoesNotPass(t *testing.T) {
	for format, form := range logForms {
		var archive bytes.Buffer
		w := gzip.NewWriter(&archive)
		fmt.Fprint(w, healthyLog(form.header, form.line))
		if err := w.Flush(); err != nil {
			t.Fatal(err)
		}
		if passes(t, archive.String()) {
			t.Errorf("%s: an archive passes that is cut off after a whole line", format)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		if !passes(t, archive.String()) {
			t.Errorf("%s: the whole archive does not pass", format)
		}
	}
}

func TestATornStaleReadDoesNotPass(t *testing.T) {
	for format, form := range logForms {
		healthy := healthyLog(form.header, form.line)
		if !passes(t, strings.TrimSuffix(healthy, "\n")) {
			t.Errorf("%s: a whole log without its last line end does not pass", format)
		}
		stale := fmt.Sprintf(form.line, 2, "read", 1, 900, 905)
		for length := strings.Index(stale, "read"); length <= len(stale); length++ {
			if passes(t, healthy+stale[:length]) {
				t.Errorf("%s: a log passes that ends in %q", format, stale[:length])
			}
		}
	}
}
