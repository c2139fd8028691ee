package explore

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Failure is what went wrong in a run. Failures of different runs are the same if they are
// equal.
type Failure struct {
	// Path is the read path on which clients saw it, or Inside if an invariant of the
	// system was violated.
	Path string `json:"path"`
	// Kind is the kind of the anomaly, or the invariant.
	Kind string `json:"kind"`
	// Cause is the cause without details, or empty if unknown.
	Cause string `json:"cause,omitempty"`
}

// Inside is the Path of failures that only the system's invariants show.
const Inside = "inside"

// Compare orders failures.
func (f Failure) Compare(g Failure) int {
	return cmp.Or(cmp.Compare(f.Path, g.Path), cmp.Compare(f.Kind, g.Kind), cmp.Compare(f.Cause, g.Cause))
}

// String returns the failure in words.
func (f Failure) String() string {
	s := f.Path + " " + f.Kind
	if f.Cause != "" {
		s += ": " + f.Cause
	}
	return s
}

// uncaused returns the failure without its cause, as in a run without a trace.
func (f Failure) uncaused() Failure { return Failure{Path: f.Path, Kind: f.Kind} }

var notInNames = regexp.MustCompile(`[^a-z0-9]+`)

// Slug returns the failure as part of a file name.
func (f Failure) Slug() string {
	return strings.Trim(notInNames.ReplaceAllString(strings.ToLower(f.Path+" "+f.Kind+" "+f.Cause), "-"), "-")
}

// failures lists the failures in a verdict on some events.
func (p *Plan) failures(v *verdicts.Verdict, events []histories.Event) []Failure {
	if v == nil {
		return nil
	}
	var out []Failure
	for path, over := range v.Paths {
		out = append(out, p.failuresOver(path, over)...)
	}
	if len(v.Paths) == 0 {
		out = p.failuresOver(pathOf(events), &v.PathResult)
	}
	return out
}

// pathOf returns the first read path in some events.
func pathOf(events []histories.Event) string {
	for i := range events {
		if events[i].Path != "" {
			return events[i].Path
		}
	}
	return ""
}

func (p *Plan) failuresOver(path string, v *verdicts.PathResult) []Failure {
	if v.Kept != verdicts.Violated {
		return nil
	}
	var out []Failure
	apart := false
	for i := range v.Anomalies {
		a := &v.Anomalies[i]
		if p.Workload == toys.Data && acrossKeys(a) {
			apart = true
			continue
		}
		if a.Kind.Breaks(v.Promise) {
			out = append(out, Failure{path, string(a.Kind), causeOf(a)})
		}
	}
	if len(out) == 0 && !apart {
		out = append(out, Failure{Path: path, Kind: "not " + string(v.Promise)})
	}
	return out
}

// causeOf returns the cause of an anomaly as a case names it. Cases have one name for all late pushes.
func causeOf(a *verdicts.Anomaly) string {
	if cause := toys.CauseOf(a); cause != toys.CauseSuperseded {
		return cause
	}
	return toys.CauseOutOfOrder
}

// acrossKeys reports whether the witness of an anomaly contains several keys. Such
// anomalies are no failures of the workload data, since partitions are independent: a
// broker may be the leader of one, and a deposed leader of another.
func acrossKeys(a *verdicts.Anomaly) bool {
	return slices.ContainsFunc(a.Witness, func(w verdicts.Witness) bool { return w.Key != a.Witness[0].Key })
}

// general returns the error of an invariant without names, numbers and details.
func general(err error) string {
	text := strings.TrimPrefix(err.Error(), "at ")
	_, text, _ = strings.Cut(text, ": ")
	text = names.ReplaceAllString(text, "…")
	for strings.HasPrefix(text, "…") || strings.HasPrefix(text, "from leader") {
		// As in "c1 has stopped: c1 in epoch 7: two leaders in one epoch: …".
		_, rest, more := strings.Cut(text, ": ")
		if !more {
			break
		}
		text = rest
	}
	text, _, _ = strings.Cut(text, ":")
	return text
}

var names = regexp.MustCompile(`\bt-[0-9]+\b|\b[bcsx]?[0-9]+\b`)

// invariants lists violated invariants of the system. Clients may not have noticed them.
func invariants(k *toys.Cluster, audit *push.Audit) ([]Failure, error) {
	if err := k.Broken(); err != nil {
		return []Failure{{Inside, "invariant", general(err)}}, nil
	}
	if audit == nil {
		return nil, nil
	}
	found, err := audit.Faults(toys.Writes(k.Store()))
	if err != nil {
		return nil, err
	}
	var out []Failure
	for _, f := range found {
		// No guard prevents these, and the reads of clients show more.
		if f.Kind != push.CacheRegress {
			out = append(out, Failure{Path: Inside, Kind: string(f.Kind)})
		}
	}
	return out, nil
}
