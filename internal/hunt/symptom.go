package hunt

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Symptom is what tells one finding from another.
type Symptom struct {
	What  string   `json:"what"`
	Paths []string `json:"paths,omitempty"`
	// Cause is why nodes diverged, if the system can tell.
	Cause string `json:"cause,omitempty"`
	// Culprit is who gave the wrong answers, if that is known.
	Culprit Culprit `json:"culprit,omitempty"`
	// Known is true for behaviour that the system's makers know of.
	Known bool `json:"known,omitempty"`
	// Line is the fatal line of a crash, and Gist what tells it from other lines. A crash
	// without them is like any other with its What.
	Line string `json:"line,omitempty"`
	Gist string `json:"gist,omitempty"`
}

const (
	lostWrites      = "lost writes"
	divergence      = "divergence"
	notRestarted    = "a node does not restart"
	exited          = "a node exits"
	brokenInvariant = lab.BrokenInvariant
	noRecovery      = "no recovery"
)

// byKind lists the models in which anomalies of different kinds have different causes.
var byKind = []string{"log", "coordination"}

// knownStale reports whether a read path of a system is known not to be linearizable.
func knownStale(system, path string) bool {
	return slices.ContainsFunc(describeTarget(system).Workloads, func(w systems.Workload) bool {
		return slices.ContainsFunc(w.Paths, func(p systems.Path) bool { return p.Name == path && p.KnownStale })
	})
}

// Diverged reports whether no single order explains what clients saw.
func (s Symptom) Diverged() bool { return s.What == divergence }

// Crash reports whether a server ended by itself.
func (s Symptom) Crash() bool { return s.What == notRestarted || s.What == exited }

// shortLabel is like String, but short enough for the name of a folder.
func (s Symptom) shortLabel() string {
	if s.Line == "" {
		return s.String()
	}
	kind := "crash"
	if s.What == brokenInvariant {
		kind = "invariant"
	}
	return fmt.Sprintf("%s %.40s %08x", kind, s.Gist, crc32.ChecksumIEEE([]byte(s.Gist)))
}

func (s Symptom) String() string {
	if s.Line != "" {
		return s.What + ": " + s.Line
	}
	text := s.What
	if len(s.Paths) > 0 {
		text += " on " + strings.Join(s.Paths, ", ")
	}
	if s.Cause != "" {
		text += ": " + s.Cause
	}
	return text
}

// NoRecovery reports whether the cluster only failed to recover in time.
func (s Symptom) NoRecovery() bool { return s.What == noRecovery }

// isRepeatedBy reports whether a run with the symptom o repeats a run with s. If s has no cause, any will do.
func (s Symptom) isRepeatedBy(o Symptom) bool {
	if s.Line != "" && o.Line != "" {
		return s.Gist == o.Gist
	}
	return s.What == o.What && (s.Cause == "" || s.Cause == o.Cause) && (len(s.Paths)+len(o.Paths) == 0 || s.sharesPath(o))
}

func (s Symptom) sharesPath(o Symptom) bool {
	return slices.ContainsFunc(s.Paths, func(p string) bool { return slices.Contains(o.Paths, p) })
}

// Symptoms returns what is wrong with a run, the worst first.
func Symptoms(system string, v *verdicts.Verdict, r *policy.Ruling, died bool) (all []Symptom) {
	for _, f := range r.Findings {
		if f.Counts() != verdicts.Violated {
			continue
		}
		isDefaultAgainstLoss := f.About == verdicts.AboutLostWrites && f.From == policy.Default
		if isDefaultAgainstLoss || slices.Contains(f.Kinds, verdicts.KindLost) || slices.Contains(f.Kinds, verdicts.KindLogLost) {
			all = []Symptom{{What: lostWrites, Culprit: presentLeader}} // which explains the rest
			break
		}
		s := Symptom{What: "not " + f.Asked}
		causes := []string{""}
		if f.Level == "" { // such as a limit
			s.What = "violated: " + f.Asked
		}
		if f.IsBrokenByMetadata() {
			all = withSymptom(all, symptomOfMetadata(v.Metadata), "")
			continue
		}
		if slices.Contains(byKind, v.Model) && len(f.Kinds) > 0 {
			s.What = string(f.Kinds[0])
		} else if f.Level != "" && f.Reads != nil && f.Reads.Class == verdicts.ClassDivergent {
			s.What = divergence
			causes = causesOf(f.Reads)
		} else if f.Level == verdicts.Linearizable && f.Path != "" {
			// A stale read on one path is stale among all paths too.
			isExplained := f.Path == verdicts.Together && slices.ContainsFunc(all, func(o Symptom) bool { return o.Known })
			s.Known = knownStale(system, f.Path) || isExplained
		}
		if !s.Known {
			s.Culprit = culpritOf(v, f.Path, s.Diverged())
		}
		for _, s.Cause = range causes {
			all = withSymptom(all, s, f.Path)
		}
	}
	if all == nil && r.Answer == verdicts.Violated {
		all = []Symptom{{What: "a broken promise"}}
	}
	var down []verdicts.NotRestarted
	if v.Tested != nil {
		down = v.Tested.NotRestarted
	}
	switch crashed := crashSymptomsOfRun(v); {
	case crashed != nil:
		all = append(all, crashed...)
	case len(down) > 0: // a slow machine can cause this, and must not hide a node that cannot start
		all = append(all, Symptom{What: noRecovery})
	case died:
		all = append(all, Symptom{What: exited})
	case !slices.ContainsFunc(all, func(s Symptom) bool { return s.What == lostWrites || s.What == divergence }) &&
		(v.Warns(verdicts.CodeNeverResumed) || v.Warns(verdicts.CodeUnsettled)):
		all = append(all, Symptom{What: noRecovery})
	}
	return all
}

// symptomOfMetadata tells lasting differences in Kafka's metadata apart by what differs, and not by where.
func symptomOfMetadata(m *kafkameta.Settled) Symptom {
	if len(m.Hazards) > 0 {
		return Symptom{What: divergence, Cause: m.FindingKind()}
	}
	return Symptom{What: divergence, Cause: "a lasting difference in " + m.Differences[0].Item.Field.Plural()}
}

// withSymptom adds a symptom on a path, which may be empty. A divergence comes first.
func withSymptom(all []Symptom, s Symptom, path string) []Symptom {
	i := slices.IndexFunc(all, func(o Symptom) bool { return o.What == s.What && o.Known == s.Known && o.Cause == s.Cause })
	if i < 0 {
		i = len(all)
		if s.What == divergence {
			i = 0
		}
		all = slices.Insert(all, i, s)
	}
	if path != "" {
		all[i].Paths = xslices.AppendNew(all[i].Paths, path)
	}
	return all
}

// causesOf returns the different causes of a divergence, or an empty one if none is known.
func causesOf(v *verdicts.PathResult) (causes []string) {
	for i := range v.Anomalies {
		a := &v.Anomalies[i]
		if cause := runcheck.CauseOfDivergence(a); a.Kind.Breaks(verdicts.OrderedLag) && !slices.Contains(causes, cause) && cause != "" {
			causes = append(causes, cause)
		}
	}
	if causes == nil {
		return []string{""}
	}
	return causes
}

// crashSymptomsOfRun returns a symptom for each different crash of a run.
func crashSymptomsOfRun(v *verdicts.Verdict) (all []Symptom) {
	if len(reports.Crashes(v)) == 0 {
		return nil
	}
	var nodes []string
	for _, f := range v.Tested.Faults {
		nodes = append(nodes, f.Targets...)
	}
	for _, n := range v.Nodes {
		nodes = append(nodes, n.Name)
	}
	return symptomsOfCrashes(reports.Crashes(v), nodes)
}

// symptomsOfCrashes is like crashSymptomsOfRun. nodes are further names that may differ between alike lines.
func symptomsOfCrashes(crashed []verdicts.Crash, nodes []string) (all []Symptom) {
	for _, c := range crashed {
		nodes = append(nodes, c.Node)
	}
	for _, c := range crashed {
		s := Symptom{What: exited, Line: c.Line, Gist: crash.Gist(c.Line, nodes)}
		if c.Fault != "" {
			s.What = notRestarted
		}
		if !slices.ContainsFunc(all, s.isRepeatedBy) {
			all = append(all, s)
		}
	}
	return all
}

// isUnproven reports whether the symptom breaks no promise, so that its run is only undecided.
func (s Symptom) isUnproven() bool {
	return s.Crash() || s.What == noRecovery
}
