package zookeeper

import (
	"context"
	"errors"
)

// Claim implements systems.Claiming.
func (e *Ensemble) Claim(ctx context.Context, node string) (epoch int64, leads bool, err error) {
	return claimFromStatus(Ask(ctx, e.ClientAddr(node)))
}

// Claim implements systems.Claiming.
func (r *Remote) Claim(ctx context.Context, node string) (epoch int64, leads bool, err error) {
	return claimFromStatus(ask(ctx, r.access, node))
}

func claimFromStatus(s Status, err error) (int64, bool, error) {
	if errors.Is(err, ErrNotServing) {
		return 0, false, nil
	}
	return int64(s.Zxid >> 32), s.Leads(), err
}
