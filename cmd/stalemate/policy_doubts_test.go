package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/forensics"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// truncatedGzip is the beginning of a compressed file. A folder that has it cannot pass.
const truncatedGzip = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03\xab"

func folderWith(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func policyFile(t *testing.T, text string) string {
	t.Helper()
	return filepath.Join(folderWith(t, map[string]string{policy.File: "version: 1\n" + text}), policy.File)
}

func requiring(level verdicts.Level) string {
	return fmt.Sprintf("require: {'*': {'*': %s}}\n", level)
}

func allowing(kinds ...verdicts.Kind) string {
	var entries []string
	for _, kind := range kinds {
		entries = append(entries, fmt.Sprintf("{anomaly: %s, reason: known, expires: 2999-01-01}", kind))
	}
	return "allow: [" + strings.Join(entries, ", ") + "]\n"
}

// timedOperation returns the JSONL of an operation that takes a tenth of a second.
func timedOperation(client, second int, f string, value int) string {
	const event = `{"time":%d,"process":%d,"type":%q,"f":%q,"value":%d,"node":"n%[2]d"}` + "\n"
	began := int64(second) * 1e9
	return fmt.Sprintf(event, began, client, "invoke", f, value) + fmt.Sprintf(event, began+1e8, client, "ok", f, value)
}

func TestAPolicyKeepsTheDoubtsOfAFolder(t *testing.T) {
	t.Parallel()
	const finalReads = `{"time":8000000000,"process":"nemesis","type":"info","f":"final-reads"}` + "\n"
	op := timedOperation
	disagreeing := folderWith(t, map[string]string{
		"client-0.jsonl": op(0, 1, "write", 1) + finalReads + op(0, 9, "read", 1),
		"client-1.jsonl": op(1, 2, "write", 2) + finalReads + op(1, 10, "read", 2),
	})
	// Alone, each client lags. Together, the final reads differ.
	lagging := folderWith(t, map[string]string{
		"client-0.jsonl": op(0, 1, "write", 1) + op(0, 2, "write", 2) + op(0, 3, "read", 1) + finalReads + op(0, 9, "read", 2),
		"client-1.jsonl": op(1, 4, "write", 3) + op(1, 5, "write", 4) + op(1, 6, "read", 3) + finalReads + op(1, 10, "read", 4),
	})
	good := script.EDN(t, "0: write 1") + finalReadsEvent + script.EDN(t, "1: read 1")
	regress := script.EDN(t, "0: write 1; 0: write 2; 0: read 2; 0: read 1")
	goodAndUnread := folderWith(t, map[string]string{"a.edn": good, "b.edn.gz": truncatedGzip})
	regressAndUnread := folderWith(t, map[string]string{"a.edn": regress, "b.edn.gz": truncatedGzip})
	const leads = "[2025-03-04 09:00:00,100] INFO [Broker id=%d] Leader p-0 starts at leader epoch 3 from offset 0 (state.change.logger)\n"
	twoLeaders := fmt.Sprintf(leads, 1) + fmt.Sprintf(leads, 2)
	logsAndUnread := folderWith(t, map[string]string{"state-change.log": twoLeaders, "state-change.log.1.gz": truncatedGzip})

	var divergences []verdicts.Kind
	for _, kind := range forensics.Kinds() {
		if kind.Divergence() {
			divergences = append(divergences, verdicts.Kind(kind))
		}
	}
	eventual := "--policy=" + policyFile(t, requiring(verdicts.Eventual))
	allowRegress := "--policy=" + policyFile(t, requiring(verdicts.OrderedLag)+allowing(verdicts.KindRegress))
	allowDivergence := "--policy=" + policyFile(t, allowing(divergences...))
	for _, c := range []struct {
		rule string
		args []string
		code int
	}{
		{"clients disagree when merged", []string{disagreeing, "--merge", eventual}, exitViolated},
		{"so their folder does not pass", []string{disagreeing, "--require=eventual"}, exitUndecided},
		{"nor with a policy", []string{disagreeing, eventual}, exitUndecided},
		{"lagging clients disagree when merged", []string{lagging, "--merge", eventual}, exitViolated},
		{"so their folder does not pass either", []string{lagging, "--require=eventual"}, exitUndecided},
		{"nor with a policy that asks for less than the promise", []string{lagging, eventual}, exitUndecided},
		{"one of them passes", []string{filepath.Join(lagging, "client-0.jsonl"), eventual}, exitHolds},
		{"a good history passes", []string{filepath.Join(goodAndUnread, "a.edn"), eventual}, exitHolds},
		{"not beside an unread file", []string{goodAndUnread, "--require=eventual"}, exitUndecided},
		{"nor beside it with a policy", []string{goodAndUnread, eventual}, exitUndecided},
		{"an allowed anomaly passes", []string{filepath.Join(regressAndUnread, "a.edn"), allowRegress}, exitHolds},
		{"an unread file counts if nothing is required", []string{regressAndUnread, "--require=none"}, exitUndecided},
		{"and if the anomaly is allowed", []string{regressAndUnread, allowRegress}, exitUndecided},
		{"an allowed divergence of logs passes", []string{filepath.Join(logsAndUnread, "state-change.log"), allowDivergence}, exitHolds},
		{"not beside an unread log", []string{logsAndUnread, allowDivergence}, exitUndecided},
	} {
		if out, code := stalemate(t, "", append([]string{"check"}, c.args...)...); code != c.code {
			t.Errorf("%s: exit code %d, want %d:\n%s", c.rule, code, c.code, out)
		}
	}
	if out, _ := stalemate(t, "", "report", goodAndUnread, eventual, "--format=markdown", "-o", "-"); !strings.Contains(out, "UNDECIDED") {
		t.Errorf("the report has lost the doubt:\n%s", out)
	}
}

// randomPolicy requires some levels of some paths, and allows none, most or all kinds of anomalies.
func randomPolicy(r *rand.Rand, levels []verdicts.Level, paths ...string) string {
	var required []string
	for _, path := range paths {
		if path == policy.Every || r.IntN(2) == 0 {
			required = append(required, fmt.Sprintf("'%s': %s", path, levels[r.IntN(len(levels))]))
		}
	}
	percent := []int{0, 80, 100}[r.IntN(3)]
	kinds := slices.DeleteFunc(verdicts.Kinds(), func(verdicts.Kind) bool { return r.IntN(100) >= percent })
	return "require: {'*': {" + strings.Join(required, ", ") + "}}\n" + allowing(kinds...)
}

func levelsOf(m checker.Model) []verdicts.Level {
	return slices.DeleteFunc(verdicts.Levels(), func(l verdicts.Level) bool { return m.Ask(l) != nil })
}

func TestNoPolicyPassesAFolderWithAnUnreadFile(t *testing.T) {
	t.Parallel()
	for _, p := range plantings {
		model, err := checker.ParseModel(p.model)
		if err != nil {
			t.Fatal(err)
		}
		terms := termsOfModels()[model]
		kinds := slices.Sorted(maps.Keys(p.kinds))
		passedAlone := 0
		for seed := range uint64(scale.Count(t, 200)) {
			r := rand.New(rand.NewPCG(seed, 56))
			var anomalies []string
			for range r.IntN(3) {
				anomalies = append(anomalies, p.kinds[kinds[r.IntN(len(kinds))]])
			}
			history := plant(t, r, anomalies) + deeds(t, "process=0", terms.write) + finalReadsEvent + deeds(t, "process=1 path=p", terms.fresh)
			dir := folderWith(t, map[string]string{"a.edn": history, "b.edn.gz": truncatedGzip})
			text := randomPolicy(r, levelsOf(model), policy.Every, "p", verdicts.Together)
			file := policyFile(t, text)
			if _, code := stalemate(t, "", "check", filepath.Join(dir, "a.edn"), "--model", p.model, "--policy", file); code == exitHolds {
				passedAlone++
			}
			if out, code := stalemate(t, "", "check", dir, "--model", p.model, "--policy", file); code == exitHolds {
				t.Fatalf("%s, seed %d: the folder passes with\n%s%s%s", p.model, seed, text, history, out)
			}
		}
		if passedAlone < scale.Floor(t, 40) {
			t.Errorf("%s: only %d histories pass without the unread file", p.model, passedAlone)
		}
	}
}

func TestNoPolicyPassesARunInDoubt(t *testing.T) {
	t.Parallel()
	const old = "testdata/stored/b33a7ff/zookeeper"
	sound := copyOfRun(t, old)
	failed := copyOfRun(t, old)
	replaceInFile(t, failed, runs.InfoFile, `"outcome": "finished"`, `"outcome": "failed"`)
	besideUnread := folderWith(t, map[string]string{"b.edn.gz": truncatedGzip})
	if err := os.CopyFS(filepath.Join(besideUnread, "run"), os.DirFS(old)); err != nil {
		t.Fatal(err)
	}
	passed := 0
	for seed := range uint64(scale.Count(t, 100)) {
		r := rand.New(rand.NewPCG(seed, 57))
		text := randomPolicy(r, levelsOf(checker.Register), policy.Every, "get", "sync", verdicts.Together)
		file := policyFile(t, text)
		if _, code := stalemate(t, "", "check", sound, "--policy", file); code == exitHolds {
			passed++
		}
		for _, dir := range []string{failed, besideUnread} {
			if out, code := stalemate(t, "", "check", dir, "--policy", file); code != exitViolated && code != exitUndecided {
				t.Fatalf("seed %d: exit code %d with\n%s%s", seed, code, text, out)
			}
		}
	}
	if passed < scale.Floor(t, 20) {
		t.Errorf("only %d policies pass the run without a doubt", passed)
	}
}
