package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Histories of transactions by client, in which T1 and T2 overlap.
const (
	writeSkew = `
{"process":0,"type":"invoke","f":"txn","value":[["r","x",null],["append","y",1]]}
{"process":1,"type":"invoke","f":"txn","value":[["r","y",null],["append","x",1]]}
{"process":0,"type":"ok","f":"txn","value":[["r","x",[]],["append","y",1]]}
{"process":1,"type":"ok","f":"txn","value":[["r","y",[]],["append","x",1]]}
{"process":0,"type":"invoke","f":"txn","value":[["r","x",null],["r","y",null]]}
{"process":0,"type":"ok","f":"txn","value":[["r","x",[1]],["r","y",[1]]]}
`
	longFork = `
{"process":0,"type":"invoke","f":"txn","value":[["append","x",1]]}
{"process":1,"type":"invoke","f":"txn","value":[["append","y",1]]}
{"process":2,"type":"invoke","f":"txn","value":[["r","x",null],["r","y",null]]}
{"process":3,"type":"invoke","f":"txn","value":[["r","x",null],["r","y",null]]}
{"process":0,"type":"ok","f":"txn","value":[["append","x",1]]}
{"process":1,"type":"ok","f":"txn","value":[["append","y",1]]}
{"process":2,"type":"ok","f":"txn","value":[["r","x",[1]],["r","y",[]]]}
{"process":3,"type":"ok","f":"txn","value":[["r","x",[]],["r","y",[1]]]}
`
	// The stale read of y once hid the order of x.
	misordered = `
{"process":0,"type":"invoke","f":"txn","value":[["append","y",1]]}
{"process":0,"type":"ok","f":"txn","value":[["append","y",1]]}
{"process":1,"type":"invoke","f":"txn","value":[["r","y",null]]}
{"process":1,"type":"ok","f":"txn","value":[["r","y",[]]]}
{"process":0,"type":"invoke","f":"txn","value":[["append","x",1],["append","x",2],["append","x",3]]}
{"process":0,"type":"ok","f":"txn","value":[["append","x",1],["append","x",2],["append","x",3]]}
{"process":1,"type":"invoke","f":"txn","value":[["r","x",null]]}
{"process":1,"type":"ok","f":"txn","value":[["r","x",[2,1,3]]]}
`
	onlyReads = `
{"process":0,"type":"invoke","f":"txn","value":[["r","x",null]]}
{"process":0,"type":"ok","f":"txn","value":[["r","x",1]]}
`
	twice = `
{"process":0,"type":"invoke","f":"txn","value":[["append","x",1]]}
{"process":0,"type":"ok","f":"txn","value":[["append","x",1]]}
{"process":0,"type":"invoke","f":"txn","value":[["append","x",1],["r","x",null]]}
{"process":0,"type":"ok","f":"txn","value":[["append","x",1],["r","x",[1,1]]]}
`
)

func TestCheckJudgesTransactions(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "history.jsonl")
	for _, c := range []struct {
		history string
		args    []string
		code    int
		want    []string
	}{
		{writeSkew, nil, exitViolated, []string{"FAIL: write skew (key x and key y, event 1).", "verdict not serializable; required and broken: linearizable", "weakest broken: repeatable-read", "T1 read key x before T2 appended 1"}},
		{writeSkew, []string{"--require", "snapshot-isolation"}, exitHolds, []string{"required and held: snapshot-isolation"}},
		{writeSkew, []string{"--require", "serializable", "--model", "list-append"}, exitViolated, []string{"required and broken: serializable"}},
		{longFork, []string{"--require", "read-committed"}, exitHolds, []string{"Add --fail-on divergence to fail on this.", "verdict divergent; required and held: read-committed", "PASS: clients 2 and 3 saw the append of 1 to x and the append of 1 to y in opposite orders, which is allowed.", "weakest broken: repeatable-read, prefix-consistent"}},
		{longFork, []string{"--require", "snapshot-isolation"}, exitViolated, []string{"long-fork", "T1 appended 1 to key x, which T3 read"}},
		{longFork, []string{"--require", "monotonic-reads"}, exitUsage, []string{"monotonic-reads is about single objects"}},
		{longFork, []string{"--initial", "0"}, exitUsage, []string{"every key begins empty"}},
		{longFork, []string{"--engine", "porcupine"}, exitUsage, []string{"does not know transactions"}},
		{strings.NewReplacer("append", "w", "[1]", "1", "[]", "null").Replace(longFork), nil, exitViolated, []string{"model rw-register", "FAIL: clients 2 and 3 saw the change of x to 1 and the change of y to 1 in opposite orders.", "weakest broken: repeatable-read, prefix-consistent", "T1 wrote 1 to key x, which T3 read"}},
		{strings.NewReplacer("append", "w", "[1]", "1", "[]", "null").Replace(writeSkew), []string{"--require", "serializable"}, exitViolated, []string{"FAIL: write skew (key x and key y, event 1).", "required and broken: serializable"}},
		{strings.NewReplacer("append", "w", "[1,1]", "1").Replace(twice), nil, exitHolds, []string{"model registers"}},
		{strings.NewReplacer("append", "w", "[1,1]", "1").Replace(twice), []string{"--model", "rw-register"}, exitUsage, []string{"found 1 written to x by the transactions"}},
		{misordered, []string{"--require", "serializable"}, exitViolated, []string{"divergent", "weakest broken: read-uncommitted", "misordered-appends"}},
		{onlyReads, nil, exitViolated, []string{"divergent", "model rw-register"}},
		{onlyReads, []string{"--initial", `{"x" 1}`}, exitUndecided, []string{"the history has no write", "model rw-register"}},
		{twice, nil, exitUsage, []string{"found 1 appended to x by the transactions at event 0 and at event 2"}},
		{strings.ReplaceAll(longFork, "append", "add"), []string{"--model", "list-append"}, exitUsage, []string{"expected a list of steps [:append key element]"}},
	} {
		if err := os.WriteFile(file, []byte(strings.TrimSpace(c.history)), 0o600); err != nil {
			t.Fatal(err)
		}
		out, said, code := outcome(t, program(t, append([]string{"check", file}, c.args...)...))
		text := strings.Join(strings.Fields(out+said), " ")
		if code != c.code {
			t.Errorf("%v: exit code %d, want %d: %s", c.args, code, c.code, text)
		}
		for _, want := range c.want {
			if !strings.Contains(text, want) {
				t.Errorf("%v: want %q in %s", c.args, want, text)
			}
		}
	}
}

func TestCheckTellsOfTransactionsAsJSON(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "history.jsonl")
	if err := os.WriteFile(file, []byte(strings.TrimSpace(writeSkew)), 0o600); err != nil {
		t.Fatal(err)
	}
	out, said, _ := outcome(t, program(t, "check", file, "--json"))
	var v verdicts.Verdict
	if err := json.Unmarshal([]byte(out), &v); err != nil {
		t.Fatal(err, said)
	}
	if v.Levels[verdicts.SnapshotIsolation] != verdicts.Holds || v.Levels[verdicts.Serializable] != verdicts.Violated || v.AnomalyCounts["write-skew"] != 1 {
		t.Errorf("levels %v, anomalies %v", v.Levels, v.AnomalyCounts)
	}
	if a := v.Anomalies[0]; a.Kind != "write-skew" || len(a.Witness) != 2 || len(a.Cycle) != 2 || a.Cycle[0].To != a.Cycle[1].From {
		t.Errorf("the proof is %+v", a)
	}
}
