package policy

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/forensics"
	"github.com/stalemate-io/stalemate/internal/text/known"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// An allowance accepts a known weakness. It comes from a policy, from --allow, or from a built-in system whose makers
// document the weakness. This file says what an allowance covers, and allow.go applies allowances to findings.

// These names allow several kinds of anomalies at once.
const (
	// LostWrites allows acknowledged writes to be lost.
	LostWrites = verdicts.Kind(verdicts.AboutLostWrites)
	// Divergence allows results that no single order explains, but no lost writes.
	Divergence = verdicts.Kind(verdicts.AboutDivergence)
)

// Allowance excuses anomalies of one kind.
type Allowance struct {
	// Kind is the kind of anomaly, as in verdict.json, or LostWrites or Divergence.
	Kind verdicts.Kind
	// System and Path limit where the allowance applies; Every, the default, means
	// everywhere.
	System, Path string
	// Reason is empty for an allowance of --allow.
	Reason string
	// Expires is the last day on which a policy's allowance is valid, in UTC. Other allowances do not expire.
	Expires time.Time
	// Line of the policy file.
	Line int
}

// ParseAllowance parses KIND or KIND:PATH, as --allow takes it.
func ParseAllowance(text string) (Allowance, error) {
	name, path, hasPath := strings.Cut(text, ":")
	if !hasPath {
		path = Every
	}
	if path == "" {
		return Allowance{}, fmt.Errorf("expected the name of a read path after %q", text)
	}
	kind, err := parseKind(name)
	return Allowance{Kind: kind, System: Every, Path: path}, err
}

// String is the reverse of ParseAllowance.
func (a Allowance) String() string {
	if a.Path == Every {
		return string(a.Kind)
	}
	return string(a.Kind) + ":" + a.Path
}

// parseKind returns the kind that can be allowed under a name.
func parseKind(name string) (verdicts.Kind, error) {
	kinds := Allowable()
	if !slices.Contains(kinds, verdicts.Kind(name)) {
		return "", fmt.Errorf("unknown anomaly %q; %s", name, suggest.Listed(name, kinds, "stalemate help anomalies"))
	}
	return verdicts.Kind(name), nil
}

// Allowable lists every kind that can be allowed: those of histories and those of
// Kafka's logs, which share most of their names.
func Allowable() []verdicts.Kind {
	all := append([]verdicts.Kind{LostWrites, Divergence}, verdicts.Kinds()...)
	for _, k := range forensics.Kinds() {
		if k.Divergence() && !slices.Contains(all, verdicts.Kind(k)) {
			all = append(all, verdicts.Kind(k))
		}
	}
	return all
}

// Expired reports whether the allowance has expired at a time.
func (a Allowance) Expired(now time.Time) bool {
	return !a.Expires.IsZero() && !now.UTC().Before(a.Expires.AddDate(0, 0, 1))
}

// outlasts reports whether a expires later than another allowance.
func (a Allowance) outlasts(other Allowance) bool {
	if other.Expires.IsZero() {
		return false
	}
	return a.Expires.IsZero() || a.Expires.After(other.Expires)
}

// Covers reports whether the allowance applies to a kind of anomaly in a system and path.
func (a Allowance) Covers(kind verdicts.Kind, system, path string) bool {
	isKind := a.Kind == kind || a.Kind == groupOf(kind)
	isSystem := a.System == Every || a.System == system
	isPath := a.Path == Every || a.Path == path
	return isKind && isSystem && isPath
}

// excuse says why an anomaly that the allowance covers does not count.
func (a Allowance) excuse() string {
	switch {
	case a.Reason == "" && a.Expires.IsZero():
		return a.String() + " is allowed by --allow"
	case a.Expires.IsZero():
		return fmt.Sprintf("%s is allowed: %s", a.Kind, a.Reason)
	}
	return fmt.Sprintf("%s is allowed until %s: %s", a.Kind, a.Expires.Format(time.DateOnly), a.Reason)
}

var lossKinds = []verdicts.Kind{
	verdicts.KindLost, verdicts.KindLostCommit, verdicts.KindLogLost, verdicts.KindRolledBack, verdicts.KindLostWrite, verdicts.KindOffsetReused,
	verdicts.Kind(forensics.LostRecords),
}

// ShowsLoss reports whether an anomaly of a kind is a lost write.
func ShowsLoss(kind verdicts.Kind) bool { return slices.Contains(lossKinds, kind) }

// groupOf returns LostWrites or Divergence if that name covers a kind, and otherwise "".
func groupOf(kind verdicts.Kind) verdicts.Kind {
	switch {
	case ShowsLoss(kind):
		return LostWrites
	case kind.Divergent(), kind.OfLog(), forensics.Kind(kind).Divergence():
		return Divergence
	}
	return ""
}

// BuiltInAllowances returns the documented weaknesses of a built-in system.
func BuiltInAllowances(system string) (all []Allowance) {
	for _, w := range known.BySystem[system].Weaknesses {
		all = append(all, Allowance{Kind: w.Kind, System: system, Path: w.Path, Reason: w.Reason})
	}
	return all
}

// allowancesOf returns all allowances that apply to a request. Each weakness of a built-in system is a divergence, so the
// condition divergence withdraws them.
func allowancesOf(p *Policy, r Request) []Allowance {
	all := slices.Clone(r.Flags.Allow)
	if p != nil {
		all = append(all, p.Allow...)
	}
	failsOnDivergence := slices.Contains(r.Flags.FailOn, verdicts.AboutDivergence) || hasRequirement(p.historyRequirements(r.System), verdicts.AboutDivergence)
	if !failsOnDivergence {
		all = append(all, BuiltInAllowances(r.System)...)
	}
	return all
}
