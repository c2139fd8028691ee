package judge

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/policy"
	"github.com/stalemate-io/stalemate/runs"
)

// This file converts between Options and the requirements that run.json keeps.

// Required returns the requirements for run.json, or nil if there are none besides the promises.
func (o *Options) Required() *runs.Required {
	if !o.hasExplicitRequirements() && o.Policy == nil {
		return nil
	}
	r := &runs.Required{
		Require: string(o.Check.Promise), MaxStaleness: o.Check.MaxStaleness, MaxOutage: o.MaxOutage, MaxOverlap: o.MaxOverlap, Trial: o.OneOfMany,
		ByWork: o.ByWork,
	}
	for _, about := range o.FailOn {
		r.FailOn = append(r.FailOn, string(about))
	}
	if o.policyDeclined {
		r.Policy = NoPolicy
	}
	if o.Policy != nil {
		r.Policy = o.Policy.Name
		r.PolicyText = o.policyText
		r.At = o.Now.UTC().Round(0)
	}
	return r
}

// withRequirements returns the options with other requirements, which may be nil. The options that only say how to
// check, such as the time limit, stay.
func (o Options) withRequirements(r *runs.Required) (_ Options, err error) {
	if r == nil {
		r = &runs.Required{}
	}
	o = Options{
		Check: o.Check, MaxOutage: r.MaxOutage, MaxOverlap: r.MaxOverlap, ByWork: r.ByWork, OneOfMany: r.Trial, Now: r.At,
		policyText: r.PolicyText, policyDeclined: r.Policy == NoPolicy,
	}
	o.Check.Promise = ""
	o.Check.MaxStaleness = r.MaxStaleness
	if shortest := min(r.MaxStaleness, r.MaxOutage, r.MaxOverlap); shortest < 0 {
		return o, fmt.Errorf("expected a limit above zero, found %v", shortest)
	}
	if r.Require != "" {
		if o.Check.Promise, err = checker.ParseLevel(r.Require); err != nil {
			return o, err
		}
	}
	for _, name := range r.FailOn {
		if o.FailOn, err = AddConditions(o.FailOn, name); err != nil {
			return o, err
		}
	}
	switch {
	case r.Policy != "" && !o.policyDeclined:
		o.Policy, err = policy.Parse(r.Policy, []byte(r.PolicyText))
	case r.PolicyText != "":
		err = fmt.Errorf("expected the name of a file in policy, found %q", r.Policy)
	}
	return o, err
}

// AddConditions adds those of a list that is separated by commas, as --fail-on takes it.
func AddConditions(all []checker.About, list string) ([]checker.About, error) {
	for name := range strings.SplitSeq(list, ",") {
		about, err := policy.ParseCondition(strings.TrimSpace(name))
		if err != nil {
			return all, err
		}
		if !slices.Contains(all, about) {
			all = append(all, about)
		}
	}
	return all, nil
}

// hasExplicitRequirements reports whether the user has named a requirement. A policy that merely lies in the
// working directory does not count.
func (o *Options) hasExplicitRequirements() bool {
	return o.NamedPolicy() != "" || o.Check.Promise != "" || max(o.Check.MaxStaleness, o.MaxOutage, o.MaxOverlap) > 0 || len(o.FailOn) > 0 || o.ByWork
}

// hasSameRequirements reports whether two options have the same requirements.
func (o *Options) hasSameRequirements(other *Options) bool {
	sameConditions := o.ByWork == other.ByWork && slices.Equal(slices.Sorted(slices.Values(o.FailOn)), slices.Sorted(slices.Values(other.FailOn)))
	sameLimits := o.Check.MaxStaleness == other.Check.MaxStaleness && o.MaxOutage == other.MaxOutage && o.MaxOverlap == other.MaxOverlap
	return sameConditions && sameLimits && o.Check.Promise == other.Check.Promise && o.OneOfMany == other.OneOfMany && o.hasSamePolicy(other)
}

// hasSamePolicy reports whether two policies have the same text, and the same allowances in force.
func (o *Options) hasSamePolicy(other *Options) bool {
	if o.Policy == nil || other.Policy == nil {
		return o.Policy == other.Policy
	}
	expiredBetween := func(a policy.Allowance) bool { return a.Expired(o.Now) != a.Expired(other.Now) }
	return o.policyText == other.policyText && !slices.ContainsFunc(o.Policy.Allow, expiredBetween)
}
