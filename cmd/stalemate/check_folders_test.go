package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestFolders(t *testing.T) {
	t.Parallel()
	log := func(options string) string {
		return "INFO jepsen.core: Command line:\nlein run test --bin node " + options + "\n"
	}
	call := func(client, at int, op, field string, value int) string {
		return fmt.Sprintf(`{"client": %d, "op": %q, "key": "a", %q: %d, "call": %d, "return": %d}`+"\n", client, op, field, value, at*1e6, at*1e6+1e5)
	}
	leads := func(broker int) string {
		return fmt.Sprintf("[2025-03-04 09:00:00,100] INFO [Broker id=%d] Leader p-0 starts at leader epoch 3 from offset 0 (state.change.logger)\n", broker)
	}
	fresh, stale := script.EDN(t, "0: write 1; 0: read 1"), script.EDN(t, "0: write 1; 0: write 2; 0: read 1")
	late := script.EDN(t, `0: "broadcast" 1`, "1: read []", "0: read [1]")
	dir := t.TempDir()
	for name, text := range map[string]string{
		"late/history.edn": late + script.EDN(t, "1: read [1]"), "late/jepsen.log": log("-w broadcast --node-count 2"),
		"lost/history.edn": late + script.EDN(t, "1: read []"), "lost/jepsen.log": log("-w broadcast --node-count 2"), "lost/results.edn": "{:valid? true}",
		"silent/history.edn": script.EDN(t, `0: "broadcast" 1 info`, "1: read []"), "silent/jepsen.log": log("-w broadcast"),
		"echo/history.edn": script.EDN(t, `0: "echo" 1`), "echo/jepsen.log": log("-w echo"),
		"strict.yaml": "version: 1\nrequire:\n  \"*\":\n    \"*\": linearizable\n",
		"two/a.edn":   fresh, "two/b.edn": stale,
		"packed/a.edn": fresh, "packed/b.edn.bz2": "BZh91AY",
		"none/notes.txt":                  "hello\n",
		"brokers/1/logs/state-change.log": leads(1), "brokers/2/logs/state-change.log.1": leads(2),
		"half/state-change.log": leads(1) + strings.Replace(leads(1), "epoch 3", "epoch 4", 1), "half/2.zip": "PK\x03\x04",
		"hidden/1.json": call(1, 1, "put", "value", 1) + call(1, 4, "get", "output", 1), "hidden/2.json": call(2, 2, "put", "value", 2) + call(2, 3, "get", "output", 2),
		"phantom/1.json": call(1, 1, "put", "value", 1) + call(1, 4, "get", "output", 2), "phantom/2.json": call(2, 2, "put", "value", 2) + call(2, 3, "get", "output", 2),
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		line string
		code int
		says string
	}{
		{"check late", exitHolds, "the promise is eventual"},
		{"check late --json", exitHolds, "took history.edn from late; left jepsen.log"},
		{"check late --require linearizable", exitViolated, "so the model is set"},
		{"check late --policy strict.yaml", exitViolated, "linearizable"},
		{"check late/history.edn", exitViolated, "try `stalemate check late`"},
		{"report late --format markdown -o -", exitHolds, "eventual"},
		{"convert late", exitHolds, "took history.edn"},
		{"check lost", exitViolated, "lacks the element 1"},
		{"check silent", exitUndecided, "no write was acknowledged"},
		{"check echo", exitFailed, "keeps no state"},
		{"check two", exitViolated, "took a.edn, b.edn from two"},
		{"report two", exitUsage, "expected one history, found 2"},
		{"check packed", exitUndecided, "b.edn.bz2"},
		{"check none", exitUsage, "left notes.txt"},
		{"check brokers", exitViolated, "took 1/logs/state-change.log, 2/logs/state-change.log.1"},
		{"check brokers/1 brokers/2 --json", exitViolated, "took logs/state-change.log.1 from brokers/2"},
		{"check brokers late", exitUsage, "`stalemate check brokers`"},
		{"check half", exitUndecided, "2.zip"},
		{"check hidden", exitUndecided, "try --merge"},
		{"check hidden/1.json hidden/2.json", exitHolds, "try --merge"},
		{"check hidden --merge", exitViolated, "stale"},
		{"check phantom/1.json phantom/2.json", exitViolated, "the verdict is linearizable; try --merge"},
		{"check phantom/1.json phantom/2.json --merge --verbose", exitHolds, "2 files are merged"},
	} {
		run := program(t, strings.Fields(c.line)...)
		run.Dir = dir
		out, said, code := outcome(t, run)
		if text := strings.Join(strings.Fields(out+said), " "); code != c.code || !strings.Contains(text, c.says) || strings.Contains(text, "try --initial") {
			t.Errorf("%s: exit code %d, want %d and %q:\n%s%s", c.line, code, c.code, c.says, out, said)
		}
	}
}
