package runcheck

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file handles runs in which a fault erased a node's data as a side effect. Killing a
// container empties its tmpfs, and a replaced pod keeps only its persistent volumes. No system
// promises to survive such a wipe, so what goes wrong in that run must not be reported as the
// system's bug.

// describeFirstWipe describes the first fault that emptied a tmpfs or erased a pod's data. It
// returns "" if there was none.
func describeFirstWipe(info *runs.Info, h *histories.History) string {
	inPods := info.Settings["pods"] != ""
	if len(info.Tmpfs) == 0 && !inPods {
		return ""
	}
	// In a test of an application's leader election, the application's instances may lose their data.
	// The state of the election is in the store that they share, not on their disks.
	instances := h.Instances()
	for _, f := range h.FaultSpans() {
		f.Targets = slices.DeleteFunc(f.Targets, func(node string) bool { return slices.Contains(instances, node) })
		erasedData := len(f.Targets) > 0 && f.Traits.Any(histories.Wipes) && !f.Failed
		if inPods && erasedData {
			return fmt.Sprintf("%s erased the data of %s", f.Name, strings.Join(f.Targets, " and "))
		}
		i := slices.IndexFunc(f.Targets, func(node string) bool { return info.Tmpfs[node] != nil })
		if i >= 0 && (f.ShutsDown || f.Traits.Any(histories.Kills)) {
			return fmt.Sprintf("%s emptied the tmpfs %s of %s", f.Name, strings.Join(info.Tmpfs[f.Targets[i]], " and "), f.Targets[i])
		}
	}
	return ""
}

const tmpfsRemedy = "keep the data in a persistent volume, or use faults that pause or partition"

// addWipe adds a wipe to the verdict of its run. For a clean pass it is a warning. Otherwise it is a doubt, which names
// the wipe as the possible reason for what went wrong.
func addWipe(v *verdicts.Verdict, wipe string) {
	lostWrites := v.Lost != nil && v.Lost.Writes > 0
	diverged := v.Class == verdicts.ClassDivergent || v.Metadata.Differs()
	// A run can pass with these findings if no promise forbids them, but the wipe may have caused them.
	hasFindings := lostWrites || diverged || len(v.Tested.Crashes) > 0
	if v.Answer() == verdicts.Holds && !hasFindings {
		v.Warn(verdicts.CodeTmpfsEmptied, wipe+", so a restart with the data on disk was not tested; "+tmpfsRemedy)
		return
	}
	var consequence string
	switch {
	case len(v.Tested.NotRestarted) > 0:
		consequence = v.Tested.NotRestarted[0].Node + " did not come back"
	case len(v.Tested.Crashes) > 0:
		consequence = v.Tested.Crashes[0].Node + " ended"
	case lostWrites:
		consequence = "writes were lost"
	case v.Metadata.Differs():
		consequence = "the metadata differs"
	default:
		consequence = "the run did not pass"
	}
	v.Doubt(verdicts.CodeTmpfsEmptied, wipe+", which may be why "+consequence+"; "+tmpfsRemedy)
}
