package hunt

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// describeRun describes a run and its verdict.
func describeRun(run *runs.Run, v *verdicts.Verdict, r *policy.Ruling) string {
	var text strings.Builder
	judged := reports.Judged{Name: "the run", Verdict: v, Ruling: r}
	_ = judged.Text(&text, reports.TextOptions{Width: 100}) // a Builder does not fail
	if run.Info.Crashes != nil && run.Info.Error != "" {
		return versionAndSettingSections(run) + markdownSection("Proof", text.String()) + markdownSection("How the run ended", run.Info.Error)
	}
	return versionAndSettingSections(run) + markdownSection("Proof", text.String())
}

func versionAndSettingSections(run *runs.Run) string {
	return markdownSection("Versions", formatPairs(run.Info.Versions)) + markdownSection("Settings", formatPairs(run.Info.Settings))
}

// firstProofTime returns when the first proof of a symptom was complete, or 0.
func firstProofTime(s Symptom, r *policy.Ruling) (first time.Duration) {
	if s.isUnproven() {
		return 0
	}
	for _, f := range r.Findings {
		if f.Counts() != verdicts.Violated || f.Reads == nil || f.IsBrokenByMetadata() || (s.Paths != nil && !slices.Contains(s.Paths, f.Path)) {
			continue
		}
		isAboutIncident := f.Verdict != nil && f.Added() && f.Outage == nil
		if isAboutIncident && first == 0 {
			first = startOfIncident(f.Verdict.Incident)
		}
		for _, a := range f.Reads.Anomalies {
			last := proofEnd(a)
			if slices.Contains(f.Kinds, a.Kind) && (s.Cause == "" || s.Cause == runcheck.CauseOfDivergence(&a)) && last > 0 && (first == 0 || last < first) {
				first = last
			}
		}
	}
	return first
}

// proofEnd returns when an anomaly had certainly happened, or 0 if its witness does not tell. A write that the system's log
// lacks was lost at some time after its answer, and a write without an answer may take effect at any time.
func proofEnd(a verdicts.Anomaly) (last time.Duration) {
	for _, w := range a.Witness {
		if w.ReturnMS == nil || a.Kind == verdicts.KindLogLost {
			return 0
		}
		last = max(last, millisToDuration(*w.ReturnMS))
	}
	return last
}

// healTimeAfter returns when the faults around a moment had ended. Servers log most while they recover.
func healTimeAfter(moment time.Duration, faults []verdicts.TestedFault) time.Duration {
	last := moment
	for _, f := range faults {
		if moment > 0 && f.FromMS != nil && f.ToMS != nil && millisToDuration(*f.FromMS) < moment+time.Second {
			last = max(last, millisToDuration(*f.ToMS))
		}
	}
	return last
}

func millisToDuration(ms float64) time.Duration { return time.Duration(ms * float64(time.Millisecond)) }

// troubleStartTime returns when the trouble began whose proof was complete at a moment: at the start of that
// proof, or with the first fault that may have caused an episode up to then.
func troubleStartTime(moment time.Duration, v *verdicts.Verdict) time.Duration {
	first := moment
	for _, of := range v.Parts() {
		for _, a := range of.Anomalies {
			if f, ok := serverlog.FocusOnProof(a); ok && (f.To-moment).Abs() < time.Millisecond {
				first = min(first, f.From)
			}
		}
	}
	for _, e := range v.Episodes {
		f, ok := serverlog.FocusOn(e)
		if !ok || moment < f.From-time.Millisecond || moment > f.To+time.Millisecond {
			continue
		}
		for _, fault := range e.Faults() {
			if fault.FromMS != nil {
				first = min(first, millisToDuration(*fault.FromMS))
			}
		}
	}
	return first
}

// logsBetween returns the rarest lines of all nodes from a second before one time to a second after
// another. If both are 0, it returns the rarest lines of the whole run.
func logsBetween(log serverlog.Log, from, to time.Duration) string {
	const maxLines, width = 75, 300
	from = max(0, from-time.Second)
	title := fmt.Sprintf("Logs from %s to %s", timetext.Time(from), timetext.Time(to+time.Second))
	if to == 0 {
		title = "Logs"
		to = math.MaxInt64 - time.Second
	}
	lines, leftOut, err := log.Rarest(from, to+time.Second, maxLines)
	if err != nil || len(lines) == 0 {
		return "" // simulated nodes have none
	}
	if leftOut > 0 {
		title += fmt.Sprintf(", without the %d most common lines", leftOut)
	}
	text := xslices.ConvertAll(lines, func(l serverlog.Line) string {
		return fmt.Sprintf("%.3f %s  %.*s", l.At.Seconds(), l.Node, width, l.Text)
	})
	return markdownSection(title, strings.Join(text, "\n"))
}

// startOfIncident returns when the first wrong read of an incident returned, or 0 if that is not known. incident may be nil.
func startOfIncident(incident *verdicts.Incident) time.Duration {
	if incident == nil || incident.IsOnlyStory() || incident.FromMS == nil {
		return 0
	}
	return millisToDuration(*incident.FromMS)
}
