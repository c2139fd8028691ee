// Package bench lets make hunt-bench measure the examples. A test of your own needs none of it.
package bench

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

// result is what the file OUTCOME gets.
type result struct {
	inprocess.Outcome
	SamePlays int
}

// OneTry hunts a cluster. If the variable PLAYS is set, it plays that many seeds twice instead.
func OneTry[S any](t *testing.T, c inprocess.Cluster[S]) {
	file := os.Getenv("OUTCOME")
	if file == "" {
		t.Skip("make hunt-bench runs it")
	}
	var r result
	if seeds, err := strconv.Atoi(os.Getenv("PLAYS")); err == nil {
		r.SamePlays = countSamePlays(t, c, seeds)
	} else {
		r.Outcome = c.Search(t, time.Minute)
		t.Log(r.Summary)
	}
	for _, f := range r.Findings {
		t.Log(f.Text)
	}
	text, err := json.Marshal(r)
	if err == nil {
		err = os.WriteFile(file, text, 0o666)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func countSamePlays[S any](t *testing.T, c inprocess.Cluster[S], seeds int) (same int) {
	for seed := 1; seed <= seeds; seed++ {
		c.Settings = map[string]string{"seed": strconv.Itoa(seed), "time": "30s", "rate": "10", "fault-for": "3s", "fault-rest": "1s"}
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			const faults = "isolate-node,pause-node,kill-node,power-loss-node"
			first := sumsOfRun(t, c.Run(t, faults).Dir)
			if second := sumsOfRun(t, c.Run(t, faults).Dir); first == second {
				same++
			} else {
				t.Logf("the plays differ:\n%s\n%s", first, second)
			}
		})
	}
	return same
}

func sumsOfRun(t *testing.T, dir string) (sums string) {
	for _, name := range []string{"history.jsonl", "servers.tsv", "messages.txt"} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		sums += fmt.Sprintf("%s %.8x ", name, sha256.Sum256(text))
	}
	return sums
}
