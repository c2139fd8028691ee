// Package naming gives each key one name in all parts of a report. The stories of a verdict call a partition of the
// run's own topic "partition 3". Its proofs and tables have the key as the history does, which programs rely on.
package naming

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// Key returns what reports on a verdict call a key. The verdict may be nil.
func Key(v *verdicts.Verdict, key string) string {
	if v == nil {
		return key
	}
	return cmp.Or(v.KeyNames[key], key)
}

// Anomaly returns an anomaly of a verdict as reports show it. It does not change its argument. The verdict may be nil.
func Anomaly(v *verdicts.Verdict, a *verdicts.Anomaly) *verdicts.Anomaly {
	if v == nil || (len(v.KeyNames) == 0 && len(v.MessageKeys) == 0) {
		return a
	}
	rename := replacerOf(v.KeyNames).Replace
	shown := *a
	shown.Key = Key(v, a.Key)
	shown.Text = rename(a.Text)
	shown.Claim = rename(a.Claim)
	shown.Cause = rename(a.Cause)
	if a.DeadEnd != nil {
		shown.DeadEnd = new(*a.DeadEnd)
		shown.DeadEnd.Summary = rename(a.DeadEnd.Summary)
	}
	shown.Cycle = slices.Clone(a.Cycle)
	for i := range shown.Cycle {
		link := &shown.Cycle[i]
		link.Label = rename(link.Label)
		link.Text = rename(link.Text)
	}
	shown.Witness = slices.Clone(a.Witness)
	for i := range shown.Witness {
		op := &shown.Witness[i]
		*op = Operation(v, *op)
		op.Text = rename(op.Text)
		if hasUnknownCall(v, op) {
			op.CallMS = nil
		}
	}
	return &shown
}

// Operation returns an operation with the name of its key. If it sent or fetched a message, it gets a label that says so.
func Operation(v *verdicts.Verdict, op verdicts.Witness) verdicts.Witness {
	_, isMessage := slices.BinarySearch(v.MessageKeys, op.Key) // a report calls this for each of its operations
	op.Key = Key(v, op.Key)
	switch {
	case !isMessage:
	case op.F == "write":
		op.Label = "send " + op.Value.Display() + " to " + op.Key
	case op.F != "read":
	case op.Outcome != "ok":
		op.Label = "fetch " + op.Key
	case op.Value.IsNil():
		op.Label = "fetch " + op.Key + ", empty"
	default:
		op.Label = "fetch " + op.Key + " up to " + op.Value.Display()
	}
	return op
}

// HasMessages reports whether a key holds messages. It accepts both names of a key. The verdict may be nil.
func HasMessages(v *verdicts.Verdict, key string) bool {
	if v == nil {
		return false
	}
	return v.Model == logModel || slices.ContainsFunc(v.MessageKeys, func(own string) bool { return key == own || key == Key(v, own) })
}

// HasOnlyMessages reports whether all registers of a run hold messages, and none the leader of a partition.
func HasOnlyMessages(v *verdicts.Verdict) bool {
	return len(v.MessageKeys) > 0 && v.Model != leadershipModel
}

// Version returns what reports call a version of a key. The verdict may be nil.
func Version(v *verdicts.Verdict, key string) string { return words.Version(HasMessages(v, key)) }

// The names of two data models.
const (
	logModel        = "log"
	leadershipModel = "leadership"
)

// replacerOf prefers the longest key, so that t-1 is not found in t-12.
func replacerOf(names map[string]string) *strings.Replacer {
	longestFirst := func(a, b string) int { return cmp.Compare(len(b), len(a)) }
	var pairs []string
	for _, key := range slices.SortedFunc(maps.Keys(names), longestFirst) {
		pairs = append(pairs, key, names[key])
	}
	return strings.NewReplacer(pairs...)
}

// hasUnknownCall reports whether an operation is a change of leader that clients only saw afterwards. It may have been
// made at any earlier time, so the history has its call at 0 s.
func hasUnknownCall(v *verdicts.Verdict, op *verdicts.Witness) bool {
	return op.F == "write" && op.Node == "" && op.CallMS != nil && *op.CallMS == 0 && v.Warns(verdicts.CodeLeadersAsSeen)
}
