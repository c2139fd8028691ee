//go:build unix

package local

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
)

func TestACrashIsExplainedByItsOwnLife(t *testing.T) {
	m := &Member{Name: "n1"}
	log := filepath.Join(t.TempDir(), "server.log")
	for _, life := range []struct{ script, want string }{
		{"echo 'panic: first'; exit 2", "panic: first"},
		{"echo second; exit 1", "second"},
		{"exit 3", "exit status 3"},
		{"echo fourth; kill -KILL $$", "signal: killed"},
	} {
		m.Replace(Command{Path: "sh", Args: []string{"-c", life.script}, Log: log})
		if err := m.Start(); err != nil {
			t.Fatal(err)
		}
		ended(t, m.process)
		// A fault that meets the dead node has to tell, since it will restart the node.
		for _, err := range []error{m.Died(), m.Kill(t.Context()), m.Pause(), m.Resume()} {
			died, ok := errors.AsType[*DiedError](err)
			if !ok || died.Line != life.want || strings.Contains(died.Tail, "\n") {
				t.Errorf("%s: got %#v in %v, want %q", life.script, died, err, life.want)
			}
		}
	}
}
