package runcheck

import (
	"context"
	"errors"
	"io/fs"
	"iter"
	"os"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/runs"
)

// Some parts of a verdict cannot always be computed again, and are taken from the stored one.
// Causes need traces that may be gone, or a simulated system that may have changed.

// formerVerdictFile keeps a verdict with another answer, or with causes that the present one lacks.
const formerVerdictFile = "verdict.former.json"

// addCauses adds to a run's anomalies the causes that only the traces of its nodes
// show, if there are such traces. Without them the verdict is just as good: it
// has the causes that were stored with the run, or says why it names none.
func addCauses(ctx context.Context, run *runs.Run, v *checker.Verdict) {
	numAnomalies := len(v.Anomalies)
	for _, path := range v.Paths {
		numAnomalies += len(path.Anomalies)
	}
	if numAnomalies == 0 {
		return
	}
	err := builtIn.ExplainAnomalies(ctx, run, v)
	if inherited := inheritCauses(run, v); err != nil && inherited {
		v.Warn(checker.CodeCausesUnchecked, "the causes of anomalies are those of the stored verdict: "+err.Error())
	} else if err != nil {
		v.Warn(checker.CodeCausesUnchecked, "the causes of anomalies are unknown: "+err.Error())
	}
	for _, e := range slices.Concat(v.Episodes, v.OtherDivergences) {
		if e.Proof != nil { // the incident shares it
			e.Proof.Cause = findCause(v, e.Proof)
		}
	}
}

// allAnomalies yields the anomalies of a verdict and of its paths.
func allAnomalies(v *checker.Verdict) iter.Seq[*checker.Anomaly] {
	return func(yield func(*checker.Anomaly) bool) {
		lists := [][]checker.Anomaly{v.Anomalies}
		for _, path := range v.Paths {
			if path != nil {
				lists = append(lists, path.Anomalies)
			}
		}
		for _, list := range lists {
			for i := range list {
				if !yield(&list[i]) {
					return
				}
			}
		}
	}
}

// findCause returns the cause that a verdict names for the anomaly of the same kind and proof.
func findCause(v *checker.Verdict, a *checker.Anomaly) string {
	same := func(x, y checker.Witness) bool {
		return x.Index == y.Index && x.Process == y.Process && x.Node == y.Node && x.Value == y.Value
	}
	for b := range allAnomalies(v) {
		if b.Cause != "" && a.Kind == b.Kind && a.Key == b.Key && slices.EqualFunc(a.Witness, b.Witness, same) {
			return b.Cause
		}
	}
	return ""
}

// readStoredVerdict returns a verdict in a run's folder and its text. One that is missing or
// damaged is empty, since checking the run again is the remedy for both.
func readStoredVerdict(run *runs.Run, file string) (*checker.Verdict, []byte) {
	if text, err := os.ReadFile(run.Path(file)); err == nil {
		if v, err := checker.ParseVerdict(text, file); err == nil {
			return v, text
		}
	}
	return &checker.Verdict{}, nil
}

// inheritCauses gives anomalies without a cause the one that is stored with the run, and
// reports whether there was any.
func inheritCauses(run *runs.Run, v *checker.Verdict) (inherited bool) {
	for _, file := range []string{runs.VerdictFile, formerVerdictFile} {
		stored, _ := readStoredVerdict(run, file)
		for a := range allAnomalies(v) {
			if a.Cause == "" {
				a.Cause = findCause(stored, a)
				inherited = inherited || a.Cause != ""
			}
		}
	}
	return inherited
}

// backUpStoredVerdict copies the stored verdict if v, which is about to replace it, has another answer or lacks one of its
// causes. An existing copy stays: it is the one closest to the run.
func backUpStoredVerdict(run *runs.Run, v *checker.Verdict) error {
	if _, err := os.Stat(run.Path(formerVerdictFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	stored, text := readStoredVerdict(run, runs.VerdictFile)
	if stored.Final != nil && v.Final != nil && stored.Final.Answer != v.Final.Answer {
		return run.WriteFile(formerVerdictFile, text)
	}
	for a := range allAnomalies(stored) {
		if a.Cause != "" && findCause(v, a) == "" {
			return run.WriteFile(formerVerdictFile, text)
		}
	}
	return nil
}

// wasRecovered reports whether an earlier check completed the run's history.
func wasRecovered(run *runs.Run) bool {
	stored, _ := readStoredVerdict(run, runs.VerdictFile)
	return stored.Warns(checker.CodeRecovered)
}
