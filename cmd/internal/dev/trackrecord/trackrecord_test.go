package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/generated"
)

const root = "../../../.."

func TestThePageShowsTheResults(t *testing.T) {
	all, err := readResults(filepath.Join(root, resultsFile))
	if err != nil {
		t.Fatal(err)
	}
	old, err := os.ReadFile(filepath.Join(root, pageFile))
	if err != nil {
		t.Fatal(err)
	}
	if text, err := generated.Replace(string(old), target, renderTables(all)); err != nil || text != string(old) {
		t.Errorf("%s is out of date (%v): run make track-record", pageFile, err)
	}
	for _, a := range (runner{}).allAttempts() {
		delete(all, a.Name)
	}
	for name := range all {
		t.Errorf("no attempt is named %q", name)
	}
}

func TestSchedulesHaveTheirCommands(t *testing.T) {
	for _, b := range bugs {
		if flags, err := scheduleFlags(root, b); err != nil || strings.Contains(strings.Join(flags, " "), "#") {
			t.Errorf("%s: flags %q, %v", b.id, flags, err)
		}
	}
}

func TestABugIsFoundOnlyIfTheFixedVersionPasses(t *testing.T) {
	for _, c := range []struct {
		affected, fixed tally
		found           bool
	}{
		{tally{5, 1, 4}, tally{5, 0, 5}, true},
		{tally{5, 5, 0}, tally{5, 0, 3}, true},
		{tally{5, 0, 5}, tally{5, 0, 5}, false},
		{tally{5, 5, 0}, tally{5, 1, 4}, false},
		{tally{5, 5, 0}, tally{5, 0, 2}, false},
		{tally{5, 5, 0}, tally{}, false},
	} {
		name := bugs[0].huntName()
		table := bugTable(results{name: {Attempt: name, Seen: true, Searched: time.Minute, Affected: c.affected, Fixed: c.fixed}})
		if strings.Contains(table, "**found**") != c.found || strings.Contains(table, "found 1 of these") != c.found {
			t.Errorf("%+v:\n%s", c, table)
		}
	}
}

func TestASymptomMayBeInTheLogOfANode(t *testing.T) {
	dir := t.TempDir()
	verdict := `{"tested": {"not_restarted": [{"why": "it ended by itself", "log": "java.io.EOFException"}]}}`
	if err := os.WriteFile(filepath.Join(dir, "verdict.json"), []byte(verdict), 0o666); err != nil {
		t.Fatal(err)
	}
	for symptom, want := range map[string]bool{"EOFException": true, "last zxid": false} {
		if shown, _, err := (bug{symptom: regexp.MustCompile(symptom)}).classifyRun(dir); shown != want || err != nil {
			t.Errorf("%s: got %v, %v", symptom, shown, err)
		}
	}
}

func TestASymptomDoesNotCountBesideWhatTheBugCannotCause(t *testing.T) {
	b, dir := bug{symptom: anomalyPattern("conflict"), unless: anomalyPattern("orphan")}, t.TempDir()
	for kinds, want := range map[string]bool{`"conflict": 1`: true, `"conflict": 1, "orphan": 1`: false} {
		verdict := `{"verdict": "divergent", "promise": "ordered-lag", "holds": "violated", "levels": {"ordered-lag": "violated"}, "anomaly_counts": {` + kinds + `}}`
		if err := os.WriteFile(filepath.Join(dir, "verdict.json"), []byte(verdict), 0o666); err != nil {
			t.Fatal(err)
		}
		if shown, _, err := b.classifyRun(dir); shown != want || err != nil {
			t.Errorf("%s: got %v, %v", kinds, shown, err)
		}
	}
}

func TestOnlyBrokenPromisesShowASymptom(t *testing.T) {
	const (
		held  = `{"verdict": "linearizable", "promise": "ordered-lag", "holds": "holds", "levels": {"ordered-lag": "holds"}}`
		stale = `{"verdict": "ordered-lag", "promise": "linearizable", "holds": "violated", "levels": {"linearizable": "violated"}, "anomaly_counts": {"stale": 1}}`
		fork  = `{"verdict": "divergent", "promise": "ordered-lag", "holds": "violated", "levels": {"ordered-lag": "violated"}, "anomaly_counts": {"fork": 1}}`
		free  = `{"verdict": "divergent", "promise": "none", "holds": "holds", "levels": {"none": "holds"}, "anomaly_counts": {"fork": 1}}`
	)
	b, dir := bug{system: "zookeeper", symptom: anomalyPattern("fork")}, t.TempDir()
	for _, c := range []struct {
		get, sync        string
		shown, onlyKnown bool
	}{
		{held, stale, false, true}, {fork, stale, true, false}, {stale, held, false, false},
	} {
		verdict := fmt.Sprintf(`{"paths": {"get": %s, "sync": %s, "watch": %s}}`, c.get, c.sync, free)
		if err := os.WriteFile(filepath.Join(dir, "verdict.json"), []byte(verdict), 0o666); err != nil {
			t.Fatal(err)
		}
		if shown, onlyKnown, err := b.classifyRun(dir); shown != c.shown || onlyKnown != c.onlyKnown || err != nil {
			t.Errorf("got %v, %v, %v for %s", shown, onlyKnown, err, verdict)
		}
	}
}

func TestAHuntThatMissedIsNotForgotten(t *testing.T) {
	all := results{}
	found := result{Attempt: bugs[0].huntName(), Trials: 7, Seen: true, Affected: tally{3, 3, 0}, Fixed: tally{3, 0, 3}}
	all.add(found)
	all.add(found)
	if note := otherHuntsNote(all); note != "" {
		t.Errorf("no hunt missed the bug, but the note is %q", note)
	}
	all.add(result{Attempt: found.Attempt, Trials: 7})
	all.add(found)
	all.add(found)
	if note := otherHuntsNote(all); !strings.Contains(note, bugs[0].id) {
		t.Errorf("a hunt missed the bug, but the note is %q", note)
	}
}
