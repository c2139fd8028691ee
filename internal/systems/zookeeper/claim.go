package zookeeper

import (
	"context"
	"errors"
)

// This file queries a server for whether it believes that it leads, and in which epoch. A run polls
// that to see how long a deposed leader keeps its role after a successor was elected.

// Claim implements systems.ClusterAbilities.Claim for servers that the run has started.
func (e *Ensemble) Claim(ctx context.Context, node string) (epoch int64, leads bool, err error) {
	return claimFromStatus(Ask(ctx, e.ClientAddr(node)))
}

// Claim implements systems.ClusterAbilities.Claim for servers that the user runs. node is an address.
func (r *Remote) Claim(ctx context.Context, node string) (epoch int64, leads bool, err error) {
	return claimFromStatus(ask(ctx, r.access, node))
}

// claimFromStatus converts the result of a srvr command into the results of Claim. The epoch is the
// upper half of the zxid. A server without a quorum does not lead, so its refusal is no error.
func claimFromStatus(s Status, err error) (int64, bool, error) {
	if errors.Is(err, ErrNotServing) {
		return 0, false, nil
	}
	return int64(s.Zxid >> 32), s.Leads(), err
}
