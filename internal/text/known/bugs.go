package known

import (
	"cmp"
	"go/version"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Symptom describes the failure that a result is about, and the run in which it happened.
type Symptom struct {
	Kind          verdicts.Kind
	Path          string // the read path that has the anomaly; empty if the run had only one
	IsAboutWrites bool   // all operations of the proof are writes
	IsLoss        bool
	Crashed       bool
	Faults        histories.Traits  // of all faults that took effect
	Settings      map[string]string // as in run.json
}

// Bug is a published bug. What is a clause that says what goes wrong. Version is the version that ran, and FixedIn
// is the next release that has the fix.
type Bug struct{ ID, What, Version, FixedIn string }

// dataLoss has the traits of faults that can explain missing data without any bug.
const dataLoss = histories.CutsPower | histories.Tears | histories.Wipes

// bugs has only those published bugs that a run can tell from other causes. For example, it lacks etcd-15271, because
// etcd-20221 also takes a watch back in time, and was fixed much later.
var bugs = []struct {
	system, id, what string
	// fixedIn maps the first version of each range that is known to have the bug to the release that ends the range.
	fixedIn map[string]string
	fits    func(Symptom) bool
}{
	{"nats", "NATS-4320", "a conditional write can succeed after another write has changed the key", map[string]string{"2.9.10": "2.9.21"}, func(s Symptom) bool {
		return s.Kind == verdicts.KindConflict && s.IsAboutWrites && !s.IsLoss && !s.Faults.Any(dataLoss)
	}},
	{"zookeeper", "ZOOKEEPER-4925", "a server that catches up can miss committed writes", map[string]string{"3.9.3": "3.9.4"}, func(s Symptom) bool {
		missesWrites := s.Kind == verdicts.KindFork || s.Kind == verdicts.KindStuck
		// A cache that is fed by watches forks in every version.
		readsServer := slices.Contains([]string{"get", "sync", "check", "write"}, cmp.Or(s.Path, s.Settings["read"]))
		return missesWrites && readsServer && s.Faults.Any(histories.Restarts|histories.Cuts) && !s.Faults.Any(dataLoss)
	}},
	{"etcd", "etcd-14370", "a single member acknowledges a write before it has saved it", map[string]string{"3.4.0": "3.4.21", "3.5.0": "3.5.5"}, func(s Symptom) bool {
		return s.IsLoss && s.Settings["size"] == "1" && s.Settings["compact"] != "true" && s.Faults.Any(histories.Kills) && !s.Faults.Any(histories.Wipes)
	}},
	{"etcd", "etcd-18089", "a watch can miss a delete after a compaction", map[string]string{"3.4.0": "3.4.34", "3.5.0": "3.5.16"}, func(s Symptom) bool {
		missesEvent := verdicts.Kind(s.Kind) == verdicts.KindPollSkip || verdicts.Kind(s.Kind) == verdicts.KindLostWrite
		return missesEvent && s.Settings["compact"] == "true" && s.Faults == 0
	}},
}

// BugThatFits returns the published bug that the system's version has and that causes the symptom. The arguments system
// and versions are as in run.json. No bug fits a run in which a server crashed, was upgraded or had settings of the user's.
func BugThatFits(system string, versions map[string]string, symptom Symptom) (Bug, bool) {
	if symptom.Crashed || symptom.Settings["upgrade-to"] != "" || symptom.Settings["set"] != "" {
		return Bug{}, false
	}
	ran := versions[system]
	for _, bug := range bugs {
		for first, fixed := range bug.fixedIn {
			if bug.system == system && !IsOlder(ran, first) && IsOlder(ran, fixed) && bug.fits(symptom) {
				return Bug{ID: bug.id, What: bug.what, Version: ran, FixedIn: fixed}, true
			}
		}
	}
	return Bug{}, false
}

// IsOlder reports whether a is a version such as 2.9.10, and older than b. Go's releases are numbered in the same way.
func IsOlder(a, b string) bool {
	return version.IsValid("go"+a) && version.Compare("go"+a, "go"+b) < 0
}
