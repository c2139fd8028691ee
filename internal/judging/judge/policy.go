package judge

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/policy"
)

// NoPolicy stands for no policy, in place of the name of a file.
const NoPolicy = "none"

// WithPolicy returns options that have only the named policy. For "", that is stalemate.yaml in the working
// directory if it exists.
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
	// YAML may be in UTF-16, which run.json cannot hold.
	text, _, err = transform.Bytes(unicode.BOMOverride(transform.Nop), text)
	return Options{Policy: p, policyText: string(text), policyFound: name == ""}, err
}

// NamedPolicy returns the argument that WithPolicy was given.
func (o *Options) NamedPolicy() string {
	switch {
	case o.policyDeclined:
		return NoPolicy
	case o.Policy == nil || o.policyFound:
		return ""
	}
	return o.Policy.Name
}

// Reading completes the options for reading files with what the requirements need.
func (o *Options) Reading(read formats.Options) formats.Options {
	read = read.ForCheck(o.Check)
	read.Timed = read.Timed || o.MaxOutage > 0 || o.MaxOverlap > 0
	if p := o.Policy; p != nil {
		read.Timed = read.Timed || limitsStaleness(p) || p.OutageLimitOf("").Limit > 0 || p.MaxOverlap[policy.Every].Limit > 0
		read.BySession = true
		read.Strict = read.Strict || p.StrictInput
		read.AllowsUntimed = (read.AllowsUntimed || o.Check.Promise == "") && len(p.FailOn) == 0
	}
	read.AllowsUntimed = read.AllowsUntimed && len(o.FailOn) == 0
	return read
}

// limitsStaleness reports whether a policy limits the staleness of any history.
func limitsStaleness(p *policy.Policy) bool {
	for _, r := range p.Require[policy.Every] {
		if r.MaxStaleness > 0 || r.P99Staleness > 0 {
			return true
		}
	}
	return false
}
