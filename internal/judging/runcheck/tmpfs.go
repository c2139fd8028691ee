package runcheck

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/runs"
)

// A kill empties the tmpfs of a container, and a pod keeps only its volumes. No system promises to survive
// that, so whatever goes wrong in such a run is not held against it.

// describeFirstWipe describes the first fault of a run that emptied a tmpfs or a pod, or returns "".
func describeFirstWipe(info *runs.Info, h *histories.History) string {
	inPods := info.Settings["pods"] != ""
	if len(info.Tmpfs) == 0 && !inPods {
		return ""
	}
	instances := h.Instances() // whose election is kept in the store
	for _, f := range h.FaultSpans() {
		f.Targets = slices.DeleteFunc(f.Targets, func(node string) bool { return slices.Contains(instances, node) })
		if inPods && len(f.Targets) > 0 && f.Traits.Any(histories.Wipes) && !f.Failed {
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

// discountAfterWipe returns the verdict of a run in which a tmpfs was emptied. Only a pass stands.
func discountAfterWipe(v *checker.Verdict, wipe string) *checker.Verdict {
	lost := v.Lost != nil && v.Lost.Writes > 0
	if v.Answer() == checker.Holds && v.Verdict != checker.ClassDivergent && !lost && !v.Metadata.Differs() && len(v.Tested.Crashes) == 0 {
		v.Warn(checker.CodeTmpfsEmptied, wipe+", so a restart with the data on disk was not tested; "+tmpfsRemedy)
		return v
	}
	var consequence string
	switch {
	case len(v.Tested.NotRestarted) > 0:
		consequence = v.Tested.NotRestarted[0].Node + " did not come back"
	case len(v.Tested.Crashes) > 0:
		consequence = v.Tested.Crashes[0].Node + " ended"
	case lost:
		consequence = "writes were lost"
	case v.Metadata.Differs():
		consequence = "the metadata differs"
	default:
		consequence = "the run did not pass"
	}
	w := v.Withdrawn(checker.CodeTmpfsEmptied, wipe+", which may be why "+consequence+"; "+tmpfsRemedy)
	tested := *v.Tested
	tested.Crashes = nil
	tested.NotRestarted = nil
	w.Tested = &tested
	return w
}
