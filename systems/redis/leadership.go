package redis

import (
	"context"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/systems"
)

// Leadership implements systems.Governed where no Sentinels are asked: each promotion begins a term.
func (d *directory) Leadership() systems.Leadership {
	return systems.Leadership{Nodes: d.names, Roles: d.askRole}
}

// Leadership implements systems.Governed. The Sentinels number the terms.
func (c *cluster) Leadership() systems.Leadership {
	l := c.directory.Leadership()
	l.Leaders = roles.FromReign(c.Reign)
	return l
}

func (d *directory) askRole(ctx context.Context, node string) ([]systems.OwnRole, error) {
	fields, err := d.fields(ctx, d.address(node), "replication")
	return []systems.OwnRole{{
		Known: fields["role"] != "", Leads: fields["role"] == "master",
		Unelected: fields["second_repl_offset"] == "-1", // a promotion sets it
	}}, err
}

// LeaderOnly implements systems.Restricted. A replica answers reads too, but not on the path master: its
// clients check the role on each new connection, and a Sentinel closes all connections in the transaction
// that demotes a master. Somebody else's servers may be demoted in other ways.
func (*cluster) LeaderOnly() histories.LeaderOnly {
	return histories.LeaderOnly{Paths: []string{pathMaster}}
}
