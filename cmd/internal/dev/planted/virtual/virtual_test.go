package virtual

import (
	"encoding/json"
	"os"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
)

// TestOneTry is how make hunt-bench hunts in virtual time. The flags of package inprocess give the time and the seed.
func TestOneTry(t *testing.T) {
	file := os.Getenv("OUTCOME")
	if file == "" {
		t.Skip("make hunt-bench runs it")
	}
	cluster := Raft(planted.Bug(os.Getenv("BUG")))
	if os.Getenv("STORE") == "isr" {
		cluster = ISR(planted.Bug(os.Getenv("BUG")))
	}
	outcome := cluster.Search(t, time.Minute)
	t.Log(outcome.Summary)
	for _, f := range outcome.Findings {
		t.Log(f.Text)
	}
	text, err := json.Marshal(outcome)
	if err == nil {
		err = os.WriteFile(file, text, 0o666)
	}
	if err != nil {
		t.Fatal(err)
	}
}
