package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/text/shell"
	"github.com/stalemate-io/stalemate/policy"
	"github.com/stalemate-io/stalemate/runs"
)

// Judged is one history with the result of judging it. All reports are made from it.
type Judged struct {
	// Name of the history, as given by the user: a file or the folder of a run.
	Name string
	// Title is a name that stays the same when the same thing is judged again, so that
	// test results can be tracked over time: a run's name and not its folder.
	Title string
	// System that was tested; empty if unknown.
	System string
	// Run describes the run that recorded the history, and may be nil. Its versions let reports name a known bug.
	Run *runs.Info
	// InGo makes advice name the Options of package stalemate, and not flags.
	InGo bool
	// Source is the path of the file that holds the history; empty if there is none.
	// Lines means that its line n+1 holds event n.
	Source string
	Lines  bool
	// Again is the command that judges the history again.
	Again string
	// Verdict, and Ruling on it; nil if there is none, for the reason in Err.
	Verdict *checker.Verdict
	Ruling  *policy.Ruling
	Err     error
}

// title returns the title, or else the name.
func (j *Judged) title() string { return cmp.Or(j.Title, j.Name) }

// answer returns the answer that counts; empty if there is none.
func (j *Judged) answer() checker.Answer {
	if j.Err != nil {
		return ""
	}
	return j.Ruling.Answer
}

// result returns the result in a word.
func (j *Judged) result() string {
	if j.Err != nil {
		return "ERROR"
	}
	return Result(j.Ruling.Answer)
}

// anomaliesOf returns the anomalies that prove a finding: a few of each kind that it
// is based on. Kinds that every worse kind implies are only included if there is no
// worse one.
func anomaliesOf(f *policy.Finding) []checker.Anomaly {
	v := f.Verdict
	all := v.Anomalies
	if v.WithLog != nil && f.Level == "" {
		all = slices.Concat(v.WithLog.Anomalies, all)
	}
	var proof []checker.Anomaly
	for _, a := range all {
		if slices.Contains(f.Kinds, a.Kind) {
			proof = append(proof, a)
		}
	}
	return chosen(&checker.Verdict{Anomalies: proof}, checker.Violated, false)
}

// proofOf is like anomaliesOf, but if only a budget for staleness was exceeded, for
// which the checks keep no anomaly, it returns the stalest read.
func proofOf(f *policy.Finding) []checker.Anomaly {
	proof := anomaliesOf(f)
	if len(proof) > 0 || !slices.Contains(f.Kinds, checker.KindTooStale) {
		return proof
	}
	for _, a := range f.Verdict.Anomalies {
		if a.Kind == checker.KindStale {
			return []checker.Anomaly{a} // the worst come first
		}
	}
	return nil
}

// proofsOf is like proofOf, with the path and the answer of the finding.
func proofsOf(f *policy.Finding) (all []told) {
	proof := proofOf(f)
	for n := range proof {
		all = append(all, told{PathVerdict{f.Path, withLogCounts(f.Verdict)}, f.Counts(), &proof[n]})
	}
	return all
}

// findingText returns everything about a request that was not met, for readers who
// see nothing else: what was required, why it was not met, the proof, and what to do
// next.
func findingText(j *Judged, f *policy.Finding) string {
	p := newPrinter(TextOptions{Width: 100, named: j.Verdict})
	found := finding.For(j.Verdict, j.Ruling, f)
	if found.Incident != nil {
		p.wrap("", 0, found.Incident.Text)
		p.WriteByte('\n')
	}
	p.wrap("", 0, fmt.Sprintf("%s: %s, required by %s, is %s: %s.", j.Name, f.Name(), from(f.From), answerWord(f.Answer), f.Why))
	if f.Outage == nil && f.About != checker.AboutUntested && f.About != checker.AboutEntry {
		for _, t := range withProofFirst(proofsOf(f), &found) {
			p.anomaly(t.path, t.anomaly)
		}
	}
	if f.IsBrokenByMetadata() {
		p.metadataDifferences(f.Verdict)
	}
	if f.Outage != nil {
		for _, text := range outagesBeyond(f.Verdict, f.Outage) {
			p.WriteByte('\n')
			p.wrap("", 0, text)
		}
	}
	p.again(j.Again)
	return strings.TrimRight(p.String(), "\n")
}

// withLogCounts returns a verdict whose counts include those of the log.
func withLogCounts(v *checker.Verdict) *checker.Verdict {
	if v.WithLog == nil {
		return v
	}
	counts := map[checker.Kind]int{}
	for _, of := range []map[checker.Kind]int{v.AnomalyCounts, v.WithLog.AnomalyCounts} {
		for kind, n := range of {
			counts[kind] += n
		}
	}
	return &checker.Verdict{AnomalyCounts: counts}
}

// again writes how to reproduce the result.
func (p *printer) again(command string) {
	if command != "" {
		p.WriteString("\nTo check it again: " + clean(command) + "\n")
	}
}

// from returns who made the request.
func from(source string) string {
	if source == policy.Promise {
		return "the promise"
	}
	return source
}

// ShellWord quotes a word, if necessary, so that a shell reads it as one word.
func ShellWord(s string) string {
	return shell.Word(s)
}
