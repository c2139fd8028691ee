package runcheck

import (
	"context"
	"os"
	"slices"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A run can be checked again later. The cause of an anomaly cannot always be found again, because it needs
// traces from the nodes, which may be gone, or a simulated system, which may have changed. So causes are
// inherited from the stored verdict.

// formerVerdictFile has the original verdict of a run in which an earlier release has replaced verdict.json.
const formerVerdictFile = "verdict.former.json"

// addCauses sets the causes of v's anomalies from the traces of the run's nodes, and otherwise from
// the stored verdict. Causes never change the answer, so an error only gives a warning.
func addCauses(ctx context.Context, run *runs.Run, v *verdicts.Verdict) {
	if len(allAnomalies(v)) == 0 {
		return
	}
	err := builtIn.ExplainAnomalies(ctx, run, v)
	// If the traces could be read, an anomaly without a cause is one that they do not explain. It gets no stored cause.
	if err == nil && slices.ContainsFunc(allAnomalies(v), func(a *verdicts.Anomaly) bool { return a.Cause != "" }) {
		return
	}
	if inherited := inheritCauses(run, v); err != nil && inherited {
		v.Warn(verdicts.CodeCausesUnchecked, "the causes of anomalies are those of the stored verdict: "+err.Error())
	} else if err != nil {
		v.Warn(verdicts.CodeCausesUnchecked, "the causes of anomalies are unknown: "+err.Error())
	}
	for _, e := range slices.Concat(v.Episodes, v.OtherDivergences) {
		if e.Proof != nil && e.Proof.Cause == "" { // v.Incident has the same pointer, and so gets the cause too
			e.Proof.Cause = findCause(v, e.Proof)
		}
	}
}

// allAnomalies returns the anomalies of a verdict and of its read paths.
func allAnomalies(v *verdicts.Verdict) (all []*verdicts.Anomaly) {
	for _, of := range v.Parts() {
		for i := range of.Anomalies {
			all = append(all, &of.Anomalies[i])
		}
	}
	return all
}

// findCause returns the cause that v gives for the same anomaly as a, or "". Two anomalies are the
// same if they have the same kind, key and witnessing operations.
func findCause(v *verdicts.Verdict, a *verdicts.Anomaly) string {
	same := func(x, y verdicts.Witness) bool {
		isSameEvent := x.Index == y.Index && x.Process == y.Process && x.Node == y.Node
		return isSameEvent && x.Value == y.Value // one event may send several messages
	}
	for _, b := range allAnomalies(v) {
		isSameAnomaly := a.Kind == b.Kind && a.Key == b.Key && slices.EqualFunc(a.Witness, b.Witness, same)
		if isSameAnomaly && b.Cause != "" {
			return b.Cause
		}
	}
	return ""
}

// readStoredVerdict returns the verdict in a file of the run's folder. If the file is missing or
// damaged, it returns an empty verdict, since a new check does not need it.
func readStoredVerdict(run *runs.Run, file string) *verdicts.Verdict {
	if text, err := os.ReadFile(run.Path(file)); err == nil {
		if v, err := migrate.ParseVerdict(text, file); err == nil {
			return v
		}
	}
	return &verdicts.Verdict{}
}

// inheritCauses copies stored causes to the anomalies that have none, and reports whether it copied
// any. A verdict with a divergence gets no cause of lag.
func inheritCauses(run *runs.Run, v *verdicts.Verdict) (inherited bool) {
	diverges := v.HasDivergence()
	for _, file := range []string{runs.VerdictFile, formerVerdictFile} {
		stored := readStoredVerdict(run, file)
		for _, a := range allAnomalies(v) {
			if a.Cause != "" {
				continue
			}
			a.Cause = findCause(stored, a)
			if diverges && CauseOfDivergence(a) == "" {
				a.Cause = ""
			}
			inherited = inherited || a.Cause != ""
		}
	}
	return inherited
}

// wasRecovered reports whether an earlier check had to recover the run's history from the nodes'
// disks.
func wasRecovered(run *runs.Run) bool {
	return readStoredVerdict(run, runs.VerdictFile).Warns(verdicts.CodeRecovered)
}
