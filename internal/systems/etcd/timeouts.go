package etcd

import (
	"context"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
)

// lease is a request for a lease or for its end, and the answer.
type lease struct {
	ID      int64 `json:"ID,string,omitempty"`
	Seconds int64 `json:"TTL,string,omitempty"`
}

// askTakeover returns how long the members may take to replace their leader, or 0 if they do not
// tell. No request returns the election timeout, but a member lengthens each lease to one and a half
// times that, rounded up to seconds.
func (c *cluster) askTakeover(ctx context.Context) time.Duration {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	shortest, _ := roster.Ask(ctx, c.Nodes(), func(ctx context.Context, node string) (int64, error) {
		m := newMember(node, c.ClientAddr(node), c.access)
		defer m.close()
		var granted lease
		if err := m.call(ctx, "lease/grant", lease{Seconds: 1}, &granted); err != nil {
			return 0, err
		}
		_ = m.call(ctx, "lease/revoke", lease{ID: granted.ID}, &struct{}{}) // or else it expires
		return granted.Seconds, nil
	})
	return takeoverFor(time.Duration(slices.Max(append(shortest, 0))) * time.Second)
}

// takeoverFor returns the takeover of members whose leases are at least that long. Followers wait for
// up to two election timeouts.
func takeoverFor(shortestLease time.Duration) time.Duration {
	if shortestLease == 0 {
		return 0
	}
	election := shortestLease * 2 / 3
	return (2*election + time.Second).Truncate(time.Second)
}
