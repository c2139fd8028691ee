package judge

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"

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

// NeedsTimes reports whether a requirement depends on the times in a history, and not only on its order.
func (o *Options) NeedsTimes() bool {
	if o.Check.MaxStaleness > 0 || o.MaxOutage > 0 || o.MaxOverlap > 0 {
		return true
	}
	p := o.Policy
	return p != nil && (boundsStaleness(p) || p.OutageLimitOf("").Limit > 0 || p.MaxOverlap[policy.Every].Limit > 0)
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
