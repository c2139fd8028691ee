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
	HasCAS        bool   // one of them is a compare-and-set
	IsLoss        bool
	Crashed       bool
	Faults        []verdicts.TestedFault
	// LeaderChanges is nil if the run does not know who led.
	LeaderChanges []verdicts.LeaderChange
	Settings      map[string]string // as in run.json
}

// hadFault reports whether a fault with one of some traits certainly acted. A power loss that dropped nothing has
// still killed its targets.
func (s Symptom) hadFault(traits histories.Traits) bool {
	return slices.ContainsFunc(s.Faults, func(f verdicts.TestedFault) bool {
		return f.Traits.Any(traits) && (f.TookEffect || f.Traits.Any(histories.CutsPower))
	})
}

// mayHaveHadFault reports whether a fault with one of some traits was tried. A fault without any traits counts too,
// since it may be an error of the disk, which can explain missing data.
func (s Symptom) mayHaveHadFault(traits histories.Traits) bool {
	return slices.ContainsFunc(s.Faults, func(f verdicts.TestedFault) bool { return f.Traits.Any(traits) || f.Traits == 0 })
}

// keptItsLeader reports whether the leader is known never to have changed, or nothing was done to change it.
func (s Symptom) keptItsLeader() bool {
	isKnown := s.LeaderChanges != nil || len(s.Faults) == 0
	return isKnown && len(s.LeaderChanges) == 0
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
	{"nats", "NATS-4320", "a conditional write can succeed after another write has changed the key", map[string]string{"2.9.10": "2.9.21"}, fitsNATS4320},
	{"zookeeper", "ZOOKEEPER-4925", "a server that catches up can miss committed writes", map[string]string{"3.9.3": "3.9.4"}, fitsZooKeeper4925},
	{"etcd", "etcd-14370", "a single member acknowledges a write before it has saved it", map[string]string{"3.4.0": "3.4.21", "3.5.0": "3.5.5"}, fitsEtcd14370},
	{"etcd", "etcd-18089", "a watch can miss a delete after a compaction", map[string]string{"3.4.0": "3.4.34", "3.5.0": "3.5.16"}, fitsEtcd18089},
}

// fitsNATS4320 needs a replicated stream, whose leader checked the condition only before it proposed the write. After a
// change of leader, another bug has the same symptom, and was fixed only in 2.11.0 (pull request 6194).
func fitsNATS4320(s Symptom) bool {
	casConflicts := s.Kind == verdicts.KindConflict && s.IsAboutWrites && s.HasCAS
	mayHaveLostData := s.IsLoss || s.mayHaveHadFault(dataLoss)
	hasOneLeaderOfReplicas := s.Settings["size"] != "1" && s.keptItsLeader()
	return casConflicts && hasOneLeaderOfReplicas && !mayHaveLostData
}

// fitsZooKeeper4925 needs a server that caught up and then became the leader, since only a leader passes the gap in its
// cache on. After an error of the disk, ZOOKEEPER-4882 has the same symptom, and 3.9.4 does not fix that.
func fitsZooKeeper4925(s Symptom) bool {
	// A cache that is fed by watches forks in every version.
	readsServer := slices.Contains([]string{"get", "sync", "check", "write"}, cmp.Or(s.Path, s.Settings["read"]))
	serverMissesWrites := readsServer && (s.Kind == verdicts.KindFork || s.Kind == verdicts.KindStuck)
	caughtUpAndLed := s.hadFault(histories.Restarts|histories.Cuts) && len(s.LeaderChanges) > 0
	return serverMissesWrites && caughtUpAndLed && !s.mayHaveHadFault(dataLoss)
}

// fitsEtcd14370 needs a single member that was killed. A power loss fits too, since etcd must sync before it answers.
// With compaction, a watch that misses an event looks like a loss.
func fitsEtcd14370(s Symptom) bool {
	isKilledAlone := s.Settings["size"] == "1" && s.hadFault(histories.Kills)
	hasOtherCause := s.Settings["compact"] == "true" || s.mayHaveHadFault(histories.Wipes)
	return s.IsLoss && isKilledAlone && !hasOtherCause
}

// fitsEtcd18089 needs compaction, and no fault of any kind: other bugs make a watch miss events after a fault.
func fitsEtcd18089(s Symptom) bool {
	missesEvent := s.Kind == verdicts.KindPollSkip || s.Kind == verdicts.KindLostWrite
	return missesEvent && s.Settings["compact"] == "true" && len(s.Faults) == 0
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
