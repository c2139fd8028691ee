package notify

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// notified runs a command for notices, and returns what the notifier complained about.
func notified(t *testing.T, command string, timeout time.Duration, all ...Notice) string {
	t.Helper()
	complaints := make(chan string, len(all))
	n, err := New(command, func(text string) { complaints <- text })
	if err != nil {
		t.Skip(err)
	}
	n.timeout = timeout
	for _, x := range all {
		n.Send(x)
	}
	n.Close()
	close(complaints)
	said := ""
	for text := range complaints {
		said += text + "\n"
	}
	return said
}

func TestACommandIsToldWhatChanged(t *testing.T) {
	file := filepath.Join(t.TempDir(), "told")
	t.Setenv("TO", file)
	first := Notice{Event: Alarm, Key: "k", System: "kafka", Cluster: "c", Text: `it's "behind"`, Proof: "p; $(false)", Time: time.Unix(0, 0).UTC(), Details: []int{1}}
	said := notified(t, `{ echo "$STALEMATE_EVENT $STALEMATE_KEY $STALEMATE_SYSTEM $STALEMATE_CLUSTER $STALEMATE_TEXT $STALEMATE_PROOF $STALEMATE_TIME"; cat; } >>"$TO"`,
		time.Minute, first, Notice{Event: Resolved, Key: "k"})
	text, err := os.ReadFile(file)
	if err != nil || said != "" {
		t.Fatal(err, said)
	}
	lines := strings.Split(string(text), "\n")
	if want := `alarm k kafka c it's "behind" p; $(false) 1970-01-01T00:00:00Z`; len(lines) != 5 || lines[0] != want || !strings.HasPrefix(lines[2], "resolved k ") {
		t.Fatalf("told:\n%s\nwant first: %s", text, want)
	}
	var got Notice
	if err := json.Unmarshal([]byte(lines[1]), &got); err != nil || got.Text != first.Text || got.Proof != first.Proof || got.Event != Alarm || !got.Time.Equal(first.Time) {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestCommandsThatFailAreReported(t *testing.T) {
	for _, test := range []struct{ command, want string }{
		{"echo no route >&2; exit 7", `--notify failed for "x": exit status 7: no route`},
		{"exec sleep 1000", `--notify failed for "x": the command took too long and was killed`},
		{"yes", `--notify failed for "x": the command took too long and was killed: y`},
	} {
		var said string
		for limit := 200 * time.Millisecond; said != test.want+"\n" && limit < time.Minute; limit *= 4 { // a busy machine starts it late
			said = notified(t, test.command, limit, Notice{Text: "x"})
		}
		if said != test.want+"\n" {
			t.Errorf("%s: %.2000s", test.command, said)
		}
	}
}

func TestNoCommandOutlivesItsWatch(t *testing.T) {
	file := filepath.Join(t.TempDir(), "alive")
	t.Setenv("TO", file)
	var said string
	for limit := 500 * time.Millisecond; limit < time.Minute; limit *= 4 { // a busy machine starts it late
		said = notified(t, `(while :; do date +%N >"$TO"; sleep 0.01; done) & sleep 1000`, limit, Notice{Text: "x"}, Notice{Text: "y"})
		if _, err := os.Stat(file); err == nil {
			break
		}
	}
	if !strings.Contains(said, `"x": `) || !strings.Contains(said, `"y": there was no time left`) {
		t.Errorf("said: %s", said)
	}
	before, err := os.ReadFile(file)
	time.Sleep(100 * time.Millisecond)
	if after, _ := os.ReadFile(file); err != nil || string(after) != string(before) {
		t.Errorf("it still runs: %s, %s, %v", before, after, err)
	}
}
