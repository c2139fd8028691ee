package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A run saves its requirements (flags such as --fail-on, and the text of its policy) in run.json,
// so that a later check can apply the same ones. This file converts between Options and that saved
// form, and compares requirements.
//
// Two fields have other names in the saved form: Options.OneOfMany is Trial, and Options.Now is At.
// That time is saved because a policy's allowances (its exceptions for known anomalies) can expire.

// Required returns the requirements to save in run.json. It returns nil if nothing is required
// besides the system's own promises.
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
	r.Allow = xslices.ConvertAll(o.Allow, policy.Allowance.String)
	if o.policyDeclined {
		r.Policy = NoPolicy
	}
	if o.Policy != nil {
		r.Policy = o.Policy.Name
		r.PolicyText = o.policyText
		r.At = o.Now.UTC().Round(0) // Round(0) strips the monotonic clock reading
	}
	return r
}

// withRequirements returns o with its requirements replaced by r, which may be nil for none. The
// checker's other options, such as the time limit, stay.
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
		if o.Check.Promise, err = verdicts.ParseLevel(r.Require); err != nil {
			return o, err
		}
	}
	for _, name := range r.FailOn {
		if o.FailOn, err = AddConditions(o.FailOn, name); err != nil {
			return o, err
		}
	}
	for _, text := range r.Allow {
		if o.Allow, err = AddAllowances(o.Allow, text); err != nil {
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

// AddConditions parses a comma-separated list of conditions, as --fail-on takes it, and appends the
// new ones to all.
func AddConditions(all []verdicts.About, list string) ([]verdicts.About, error) {
	for name := range strings.SplitSeq(list, ",") {
		about, err := policy.ParseCondition(strings.TrimSpace(name))
		if err != nil {
			return all, err
		}
		all = xslices.AppendNew(all, about)
	}
	return all, nil
}

// AddAllowances is like AddConditions for the list that --allow takes.
func AddAllowances(all []policy.Allowance, list string) ([]policy.Allowance, error) {
	for text := range strings.SplitSeq(list, ",") {
		allowance, err := policy.ParseAllowance(strings.TrimSpace(text))
		if err != nil {
			return all, err
		}
		all = xslices.AppendNew(all, allowance)
	}
	return all, nil
}

// withFlagsOf returns o with the flags of given added. A condition or an allowance joins the others, the stricter of two
// limits applies, and a level replaces the level of o.
func (o Options) withFlagsOf(given *Options) Options {
	o.Check.Promise = cmp.Or(given.Check.Promise, o.Check.Promise)
	o.Check.MaxStaleness = stricterLimit(o.Check.MaxStaleness, given.Check.MaxStaleness)
	o.MaxOutage = stricterLimit(o.MaxOutage, given.MaxOutage)
	o.MaxOverlap = stricterLimit(o.MaxOverlap, given.MaxOverlap)
	o.FailOn = union(o.FailOn, given.FailOn)
	o.Allow = union(o.Allow, given.Allow)
	o.ByWork = o.ByWork || given.ByWork
	o.OneOfMany = o.OneOfMany || given.OneOfMany
	return o
}

// withPolicyOf returns o with the policy of given in place of its own.
func (o Options) withPolicyOf(given *Options) Options {
	o.Policy = given.Policy
	o.policyText = given.policyText
	o.policyFound = given.policyFound
	o.policyDeclined = given.policyDeclined
	o.Now = given.Now
	return o
}

// stricterLimit returns the shorter of two limits, of which 0 is no limit.
func stricterLimit(a, b time.Duration) time.Duration {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

// union returns the elements of a, followed by those that only b has.
func union[T comparable](a, b []T) []T {
	all := slices.Clone(a)
	for _, element := range b {
		all = xslices.AppendNew(all, element)
	}
	return all
}

// hasSameElements reports whether two lists without duplicates differ at most in their order.
func hasSameElements[T comparable](a, b []T) bool {
	return len(a) == len(b) && len(union(a, b)) == len(a)
}

// hasExplicitRequirements reports whether the user has given any requirement. A policy that was
// merely found in the working directory does not count.
func (o *Options) hasExplicitRequirements() bool {
	hasLevel := o.Check.Promise != ""
	hasLimit := o.Check.MaxStaleness > 0 || o.MaxOutage > 0 || o.MaxOverlap > 0
	hasCondition := len(o.FailOn) > 0 || len(o.Allow) > 0 || o.ByWork
	return o.NamedPolicy() != "" || hasLevel || hasLimit || hasCondition
}

// hasSameRequirements reports whether o and other require the same.
func (o *Options) hasSameRequirements(other *Options) bool {
	sameConditions := o.ByWork == other.ByWork && hasSameElements(o.FailOn, other.FailOn) && hasSameElements(o.Allow, other.Allow)
	sameLimits := o.Check.MaxStaleness == other.Check.MaxStaleness && o.MaxOutage == other.MaxOutage && o.MaxOverlap == other.MaxOverlap
	return sameConditions && sameLimits && o.Check.Promise == other.Check.Promise && o.OneOfMany == other.OneOfMany && o.hasSamePolicy(other)
}

// hasSamePolicy reports whether o and other have policies with the same text, or both have none.
// Since a policy's allowances expire, the same ones must also be in force at o.Now and at
// other.Now.
func (o *Options) hasSamePolicy(other *Options) bool {
	if o.Policy == nil || other.Policy == nil {
		return o.Policy == other.Policy
	}
	expiredBetween := func(a policy.Allowance) bool { return a.Expired(o.Now) != a.Expired(other.Now) }
	return o.policyText == other.policyText && !slices.ContainsFunc(o.Policy.Allow, expiredBetween)
}
