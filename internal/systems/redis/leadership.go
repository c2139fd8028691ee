package redis

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Leadership implements systems.ClusterAbilities.Leadership where no Sentinels are asked: each promotion begins a term.
func (d *directory) Leadership() systems.Leadership {
	return systems.Leadership{Nodes: d.names, Roles: d.askRole}
}

// Leadership implements systems.ClusterAbilities.Leadership. The Sentinels number the terms.
func (c *cluster) Leadership() systems.Leadership {
	l := c.directory.Leadership()
	l.Leaders = roles.FromReign(c.Reign)
	return l
}

func (d *directory) askRole(ctx context.Context, node string) ([]systems.OwnRole, error) {
	fields, err := d.fields(ctx, d.address(node), "replication")
	role := systems.OwnRole{Known: fields["role"] != "", Leads: fields["role"] == "master"}
	role.Unelected = fields["second_repl_offset"] == "-1" || (role.Leads && d.startedAsMaster(ctx, node)) // a promotion sets that offset
	return []systems.OwnRole{role}, err
}

// startedAsMaster reports whether a server has neither replicated nor been told its role since it started. From Redis 7, a
// master that restarts from its snapshot otherwise looks like a promoted replica.
func (d *directory) startedAsMaster(ctx context.Context, node string) bool {
	fields, _ := d.fields(ctx, d.address(node), "all") // without an answer, the offset decides
	return fields["total_net_repl_input_bytes"] == "0" && fields["cmdstat_replicaof"] == "" && fields["cmdstat_slaveof"] == ""
}

// LeaderOnly implements systems.ClusterAbilities.LeaderOnly. A replica answers reads too, but not on the path master: its
// clients check the role on each new connection, and a Sentinel closes all connections in the transaction
// that demotes a master. Somebody else's servers may be demoted in other ways.
func (*cluster) LeaderOnly() histories.LeaderOnly {
	return histories.LeaderOnly{Paths: []string{pathMaster}}
}
