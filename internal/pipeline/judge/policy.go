package judge

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"

	"github.com/stalemate-io/stalemate/internal/pipeline/formats"
	"github.com/stalemate-io/stalemate/policy"
)

// NoPolicy stands for no policy, in place of the name of a file.
const NoPolicy = "none"

// ReadPolicy reads the named policy. For "", that is stalemate.yaml in the working directory if it exists.
// It returns nil if there is no policy.
func ReadPolicy(name string) (*policy.Policy, error) {
	if name == NoPolicy {
		return nil, nil
	}
	p, err := policy.Read(cmp.Or(name, policy.File))
	if name == "" && errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("the policy: %w", err)
	}
	return p, nil
}

// Reading completes the options for reading files with what the requirements need.
func (o *Options) Reading(read formats.Options) formats.Options {
	read = read.ForCheck(o.Check)
	read.Timed = read.Timed || o.MaxOutage > 0 || o.MaxOverlap > 0
	if p := o.Policy; p != nil {
		read.Timed = read.Timed || boundsStaleness(p) || p.OutageLimitOf("").Limit > 0 || p.MaxOverlap[policy.Every].Limit > 0
		read.BySession = true
		read.Strict = read.Strict || p.StrictInput
		read.AllowsUntimed = (read.AllowsUntimed || o.Check.Promise == "") && len(p.FailOn) == 0
	}
	read.AllowsUntimed = read.AllowsUntimed && len(o.FailOn) == 0
	return read
}

// boundsStaleness reports whether a policy limits the staleness of any history.
func boundsStaleness(p *policy.Policy) bool {
	for _, r := range p.Require[policy.Every] {
		if r.MaxStaleness > 0 || r.P99Staleness > 0 {
			return true
		}
	}
	return false
}
