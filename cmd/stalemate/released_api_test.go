package main

// These are programs written for b33a7ff, so they use deprecated API.

import (
	"errors"
	"math/big"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/policy"
	"github.com/stalemate-io/stalemate/runs"
)

// The example of docs/go-test.md, with a store that is up to date and one that is not.
func TestReleasedGoExampleWorks(t *testing.T) {
	t.Parallel()
	for value, want := range map[int64]checker.Answer{1: checker.Holds, 0: checker.Violated} {
		recorder := histories.NewRecorder(nil)
		client := recorder.Client()
		client.Invoke(histories.Event{F: "write", Key: histories.String("r1"), Value: histories.Int(1)}).OK(histories.Event{})
		pending := client.Invoke(histories.Event{F: "read", Key: histories.String("r1")})
		pending.OK(histories.Event{Value: histories.Int(value), Node: "replica"})
		history, err := recorder.History()
		if err != nil {
			t.Fatal(err)
		}
		verdict, err := checker.Check(history, checker.Options{Promise: checker.Linearizable, Default: histories.Int(0)})
		if err != nil {
			t.Fatal(err)
		}
		if verdict.Holds != want {
			t.Errorf("read %d: got %q, want %q: %s", value, verdict.Holds, want, verdict.Reason)
		}
	}
}

func holdsIsKept(t *testing.T, what string, v *checker.Verdict) {
	t.Helper()
	if v.Holds != v.Kept || (v.WithLog != nil && v.WithLog.Holds != v.WithLog.Kept) {
		t.Errorf("%s: Holds differs from Kept", what)
	}
	for name, p := range v.Paths {
		holdsIsKept(t, what+", path "+name, p)
	}
	if v.WithLog != nil && v.WithLog.Judgement != nil {
		holdsIsKept(t, what+", with its log", v.WithLog.Judgement)
	}
}

func TestReleasedFieldHoldsFollowsKept(t *testing.T) {
	t.Parallel()
	for _, info := range stored(t, "*/run.json") {
		dir := filepath.Dir(info)
		decoded, err := checker.ParseVerdict([]byte(fileIn(t, dir, runs.VerdictFile)), dir)
		if err != nil {
			t.Fatal(err)
		}
		holdsIsKept(t, dir+" decoded", decoded)
		ruling := policy.Ruling{Policy: "stalemate.yaml", Answer: checker.Undecided}
		for path := range decoded.Paths {
			ruling.Findings = append(ruling.Findings, policy.Finding{Path: path, Level: checker.OrderedLag, Answer: checker.Undecided})
		}
		holdsIsKept(t, dir+" under a policy", ruling.Applied(decoded))

		run, err := runs.Open(copyOfRun(t, dir))
		if err != nil {
			t.Fatal(err)
		}
		for _, run.Info.Outcome = range []runs.Outcome{runs.Finished, runs.Broken} {
			v, err := experiment.Judge(t.Context(), run, checker.Options{})
			if err != nil {
				t.Fatal(err)
			}
			holdsIsKept(t, dir+" "+string(run.Info.Outcome), v)
		}
	}
}

func TestReleasedNamesOpenRuns(t *testing.T) {
	t.Parallel()
	for _, dir := range stored(t, "zookeeper") {
		run, err := histories.OpenRun(dir)
		if err != nil {
			t.Fatal(err)
		}
		h, err := run.History()
		log, logErr := run.Log()
		if err := errors.Join(err, logErr); err != nil {
			t.Fatal(err)
		}
		got, want := checker.Resolve(h, log), readVerdict(t, dir).WithLog
		if got.Happened != want.Happened || got.Never != want.Never || got.Open != want.Open {
			t.Errorf("%s: resolved %+v, want %+v", dir, got, want)
		}
	}
}

func TestReleasedNamesWriteRuns(t *testing.T) {
	t.Parallel()
	store := t.TempDir()
	latest := func() runs.Info {
		t.Helper()
		run, err := runs.Open(filepath.Join(store, "latest"))
		if err != nil {
			t.Fatal(err)
		}
		return run.Info
	}
	if _, err := histories.CreateRun(store, histories.RunInfo{Name: "old", Seed: 1<<62 + 1}); err != nil {
		t.Fatal(err)
	}
	if got := latest(); got.Version != 1 || got.Seed != 1<<62+1 || got.Outcome != runs.Running {
		t.Errorf("created %+v", got)
	}

	later, err := runs.Create(store, runs.Info{Name: "new", Model: "register", MaxStaleness: time.Second, Warnings: []string{"slow"}})
	if err != nil {
		t.Fatal(err)
	}
	run, err := histories.OpenRun(later.Dir)
	if err != nil {
		t.Fatal(err)
	}
	run.Info.Model = ""
	if err := run.End(histories.Finished, errors.New("no disk")); err != nil {
		t.Fatal(err)
	}
	want := later.Info
	want.Model, want.Outcome, want.Error, want.Ended = "", runs.Broken, "no disk", run.Info.Ended
	if diff := cmp.Diff(want, latest()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestReleasedNamesMakeValues(t *testing.T) {
	t.Parallel()
	v := histories.List(histories.BigInt(new(big.Int).Lsh(big.NewInt(1), 64)), histories.Tagged("t", histories.Symbol("s")), histories.Char('c'))
	if got, want := string(v.AppendEDN([]byte("x"))), `x[18446744073709551616N #t s \c]`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got, err := histories.ParseJSON(string(v.AppendJSON(nil))); got != v || err != nil {
		t.Errorf("got %v, %v, want %v", got, err, v)
	}
	e := histories.Event{Type: histories.Invoke, F: "read"}
	if got, want := string(e.AppendJSON(nil)), `{"index":0,"time":0,"process":0,"type":"invoke","f":"read","value":null}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
