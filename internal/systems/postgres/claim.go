package postgres

import "context"

// Claim implements systems.ClusterAbilities.Claim. The epoch of a primary is its timeline.
func (d *directory) Claim(ctx context.Context, node string) (epoch int64, leads bool, err error) {
	epoch, err = d.ask(ctx, node, timeline)
	return epoch, epoch > 0, err
}

// Elects implements systems.ClusterAbilities.Elects: only a failover promotes a standby.
func (d *directory) Elects() bool { return false }
