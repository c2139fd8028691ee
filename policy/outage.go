package policy

import (
	"fmt"
	"slices"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/checker"
)

// OutageLimit is the longest time for which no write, or no read, may succeed.
type OutageLimit struct {
	Limit time.Duration
	// Line of the file.
	Line int
}

// OutageLimitOf returns the limit for a system, or the zero OutageLimit. p may be nil.
func (p *Policy) OutageLimitOf(system string) OutageLimit {
	if p == nil {
		return OutageLimit{}
	}
	if l, ok := p.MaxOutage[system]; ok {
		return l
	}
	return p.MaxOutage[Every]
}

// maxOutage reads either one duration, or a mapping with one for each system.
func (p *parser) maxOutage(n *yaml.Node, out *Policy) error {
	out.MaxOutage = map[string]OutageLimit{}
	read := func(system string, value *yaml.Node) error {
		l := OutageLimit{Line: value.Line}
		err := p.duration(value, &l.Limit)
		out.MaxOutage[system] = l
		return err
	}
	if n.Kind != yaml.MappingNode || len(n.Content) == 0 {
		return read(Every, n)
	}
	return p.entries(n, func(system, value *yaml.Node) error {
		if system.Value == string(checker.Writes) || system.Value == string(checker.Reads) {
			return p.fail(system, "expected the name of a system, found %q; one limit applies to both writes and reads", system.Value)
		}
		return read(system.Value, value)
	})
}

// outages judges the limits on outages: that of the verdict itself, and that of the policy.
func (j *judge) outages(v *checker.Verdict) {
	add := func(l *checker.OutageLimit, from string) {
		f := Finding{Asked: "outage at most " + l.Limit.String(), About: AboutOutages, From: from, Answer: l.Kept, Why: l.Reason, Verdict: v, Outage: l}
		j.ruling.Findings = append(j.ruling.Findings, f)
	}
	if v.OutageLimit != nil {
		add(v.OutageLimit, "--max-outage")
	}
	if l := j.policy.OutageLimitOf(j.system); l.Limit > 0 {
		add(v.LimitOutages(l.Limit), fmt.Sprintf("%s:%d", j.policy.Name, l.Line))
	}
}

// OutageLimit returns the limit on outages with the worst answer, or nil.
func (r *Ruling) OutageLimit() (worst *checker.OutageLimit) {
	for _, f := range r.Findings {
		if f.Outage != nil && (worst == nil || Worse(f.Answer, worst.Kept)) {
			worst = f.Outage
		}
	}
	return worst
}

// WithoutOutages returns the ruling without its limits on outages.
func (r *Ruling) WithoutOutages() *Ruling {
	if r.OutageLimit() == nil {
		return r
	}
	rest := &Ruling{Policy: r.Policy, Answer: checker.Holds, Notes: r.Notes}
	rest.Findings = slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool { return f.Outage != nil })
	rest.settle()
	return rest
}
