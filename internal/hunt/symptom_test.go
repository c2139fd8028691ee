package hunt

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func crashSymptoms(all ...verdicts.Crash) []Symptom {
	v := verdicttest.OfHistory(verdicts.HistoryResult{Tested: &verdicts.Tested{Crashes: all}})
	v.Nodes = []verdicts.Share{{Name: "east"}, {Name: "west"}}
	return Symptoms("etcd", v, &policy.Ruling{}, true)
}

func TestCrashesAreFindingsByTheirLine(t *testing.T) {
	long := "panic: " + strings.Repeat("very ", 55)
	found := crashSymptoms(
		verdicts.Crash{Node: "east", Line: "panic: west lacks entry 7 of /a/wal"},
		verdicts.Crash{Node: "west", Line: "panic: east lacks entry 123 of /b/wal", Fault: "kill-node"},
		verdicts.Crash{Node: "east", Line: long + "old"},
		verdicts.Crash{Node: "east", Line: long + "new"},
	)
	s, names := &State{}, map[string]bool{}
	for _, symptom := range found {
		if !symptom.Crash() || s.findingFor(symptom) != nil {
			t.Fatalf("%v is not new after %v", symptom, s.Findings)
		}
		f := &Finding{Symptom: symptom}
		s.Findings, names[f.name()] = append(s.Findings, f), true
		if len(f.name()) > 100 {
			t.Errorf("the folder is named %s", f.name())
		}
	}
	if len(found) != 3 || len(names) != 3 || found[0].String() != "a node exits: panic: west lacks entry 7 of /a/wal" {
		t.Errorf("found %v in the folders %v", found, names)
	}
}

// The paths together have a finding of their own if the check of a single path with the system's log ran out of time.
func TestAKnownStaleReadIsNoNewFindingOfThePathsTogether(t *testing.T) {
	for _, c := range []struct {
		broken []string
		isNew  bool
	}{
		{[]string{"sync", verdicts.Together}, false},
		{[]string{verdicts.Together}, true},
		{[]string{"sync", "check", verdicts.Together}, true},
	} {
		var ruling policy.Ruling
		for _, path := range c.broken {
			ruling.Findings = append(ruling.Findings, policy.Finding{Path: path, Level: verdicts.Linearizable, Asked: "linearizable", Answer: verdicts.Violated})
		}
		found := Symptoms("zookeeper", &verdicts.Verdict{}, &ruling, false)
		if slices.ContainsFunc(found, func(s Symptom) bool { return !s.Known }) != c.isNew {
			t.Errorf("with %v broken: %+v", c.broken, found)
		}
	}
}

// diverged returns the symptoms of a run whose path broker has a fork with each of the causes.
func diverged(causes ...string) []Symptom {
	v := verdicttest.OfReads(verdicts.PathResult{
		Class:     verdicts.ClassDivergent,
		Anomalies: []verdicts.Anomaly{{Kind: verdicts.KindStale, Cause: toys.CauseRejected}},
	})
	for _, cause := range causes {
		v.Anomalies = append(v.Anomalies, verdicts.Anomaly{Kind: verdicts.KindFork, Cause: cause})
	}
	broken := policy.Finding{Path: "broker", Level: verdicts.OrderedLag, Answer: verdicts.Violated, Basis: policy.WholeOf(v)}
	return Symptoms("push", v, &policy.Ruling{Findings: []policy.Finding{broken}}, false)
}

func TestADivergenceDoesNotHideOneWithAnotherCause(t *testing.T) {
	s := &State{}
	for _, c := range []struct {
		causes []string
		news   string
	}{
		{[]string{toys.CauseLag + ": on its way"}, "divergence on broker"},
		{[]string{"lost: to b1", "lost: to b2"}, "divergence on broker: lost"},
		{[]string{"lost: to b3", "never sent: to b1", ""}, "divergence on broker: never sent"},
		{[]string{"never sent: to b2"}, ""},
		{[]string{""}, ""},
	} {
		news := ""
		for _, symptom := range diverged(c.causes...) {
			if s.findingFor(symptom) == nil {
				s.Findings = append(s.Findings, &Finding{Symptom: s.withoutKnownPaths(symptom)})
				news += s.Findings[len(s.Findings)-1].String()
			}
		}
		if news != c.news {
			t.Errorf("%q: found %q, want %q", c.causes, news, c.news)
		}
	}
	stored, lost, unsent := s.Findings[0], s.Findings[1], s.Findings[2]
	if lost.isRepeatedBy(unsent.Symptom) || lost.isRepeatedBy(stored.Symptom) || !stored.isRepeatedBy(lost.Symptom) {
		t.Error("shrinking must keep the cause of a finding, if it has one")
	}
}

func TestAStoredCrashWithoutALineStillRepeats(t *testing.T) {
	var f Finding
	if err := json.Unmarshal([]byte(`{"what": "a node does not restart"}`), &f); err != nil {
		t.Fatal(err)
	}
	again := crashSymptoms(verdicts.Crash{Node: "east", Fault: "kill-node", Line: "panic: torn"})
	if !f.isRepeatedBy(again[0]) || !f.Crash() || f.name() != "a-node-does-not-restart" {
		t.Errorf("%v in %s is not like %v", f.Symptom, f.name(), again)
	}
}
