package own

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// tell writes a file beside the experiment, for its commands to print.
func (l *led) tell(t *testing.T, name, text string) {
	t.Helper()
	path := filepath.Join(filepath.Dir(l.path), name)
	must(t, os.WriteFile(path+".new", []byte(text), 0o666))
	must(t, os.Rename(path+".new", path))
}

func TestWritersFollowTheLeaderOfAKey(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	const all = "PUT n1, PUT n2, PUT n3"
	for _, test := range []struct {
		name, before, after string
		homes               []string
		first, then         string // the nodes that answer
	}{
		{"the only writer leaves at once", "PUT n1", "PUT n1, PUT n2", []string{"n1"}, "1", "2"},
		{"also if nodes forward", all, all, []string{"n1"}, "1", "2"},
		{"one of several stays", "PUT n1", "PUT n1, PUT n2", []string{"n1", "n3"}, "11", "12"},
		{"until it is refused", all, "PUT n2, PUT n3", []string{"n1", "n3"}, "13", "23"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			l := startLed(t, test.before, "key-leader: cat leader\n")
			l.tell(t, "leader", "n1")
			writers := l.clients(t, aWrite, test.homes...)
			state := func() string {
				_, err := l.keys.LeadersOf(t.Context(), []string{aWrite.Key})
				must(t, err)
				return writers()
			}
			l.change(t, test.before, state, test.first)
			l.tell(t, "leader", "n2")
			l.change(t, test.after, state, test.then)
		})
	}
}
