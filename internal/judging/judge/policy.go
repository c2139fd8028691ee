package judge

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/text/bom"
)

// This file loads the policy, a file (usually stalemate.yaml) that says what a project requires of
// its systems. It also tells the readers of histories which information these requirements need.

// NoPolicy is the file name with which the user asks for no policy at all.
const NoPolicy = "none"

// WithPolicy returns Options in which only the policy is set. name is the policy's file, or
// NoPolicy. If name is "", it uses stalemate.yaml in the working directory, if that exists.
func WithPolicy(name string) (Options, error) {
	if name == NoPolicy {
		return Options{policyDeclined: true}, nil
	}
	file := cmp.Or(name, policy.File)
	text, err := os.ReadFile(file)
	if name == "" && errors.Is(err, fs.ErrNotExist) {
		return Options{}, nil
	}
	if err != nil {
		return Options{}, fmt.Errorf("the policy: %w", err)
	}
	p, err := policy.Parse(file, text)
	if err != nil {
		return Options{}, fmt.Errorf("the policy: %w", err)
	}
	// The text is saved in run.json, which must be UTF-8, but a YAML file may be in UTF-16.
	return Options{Policy: p, policyText: string(bom.Decode(text)), policyFound: name == ""}, nil
}

// NamedPolicy returns the name that was passed to WithPolicy.
func (o *Options) NamedPolicy() string {
	switch {
	case o.policyDeclined:
		return NoPolicy
	case o.Policy == nil || o.policyFound:
		return ""
	}
	return o.Policy.Name
}

// Reading returns the options for parsing a history file, adjusted to the requirements in o. The
// parser may be lenient only about things on which the answer does not depend:
//
//   - Timed is set if a requirement limits a duration. The unit of the times must then be certain.
//   - BySession is set if it may matter which client and which node an operation belongs to.
//   - AllowsUntimed accepts operations without start times. It is never set together with a fail-on
//     condition. With a policy and no --require, the policy chooses the levels later, and these may
//     not need real time.
func (o *Options) Reading(parse convert.Options) convert.Options {
	parse = parse.ForCheck(o.Check)
	parse.Timed = parse.Timed || o.MaxOutage > 0 || o.MaxOverlap > 0
	parse.HasConditions = o.Policy != nil || len(o.FailOn) > 0 || o.MaxOverlap > 0
	if p := o.Policy; p != nil {
		// A file names no system, so only the policy's limits for all systems apply.
		limitsOutages := p.OutageLimitOf("").Limit > 0
		limitsOverlaps := p.MaxOverlap[policy.Every].Limit > 0
		parse.Timed = parse.Timed || limitsStaleness(p) || limitsOutages || limitsOverlaps
		parse.BySession = true
		parse.Strict = parse.Strict || p.StrictInput
		policyChoosesLevels := o.Check.Promise == ""
		parse.AllowsUntimed = (parse.AllowsUntimed || policyChoosesLevels) && len(p.FailOn) == 0
	}
	parse.AllowsUntimed = parse.AllowsUntimed && len(o.FailOn) == 0
	return parse
}

// limitsStaleness reports whether the policy limits staleness in an entry for all systems. Only
// these entries apply to a file, which names no system.
func limitsStaleness(p *policy.Policy) bool {
	for _, r := range p.Require[policy.Every] {
		if r.MaxStaleness > 0 || r.P99Staleness > 0 {
			return true
		}
	}
	return false
}
