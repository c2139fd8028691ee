package redis

import (
	"context"
	"errors"
	"strconv"

	"github.com/gomodule/redigo/redis"
)

// Reign implements systems.ClusterAbilities.Reign. The epoch is the Sentinels' configuration epoch.
func (c *cluster) Reign(ctx context.Context) (leader string, epoch int64, err error) {
	var views []map[string]string
	for _, s := range c.sentinels {
		view, _ := redis.StringMap(c.ask(ctx, s, "SENTINEL", "MASTER", masterName))
		views = append(views, view)
	}
	address, epoch, err := newestMaster(views)
	leader = c.announced[address]
	if err == nil && leader == "" {
		return "", 0, errors.New("no Sentinel names a master")
	}
	return leader, epoch, err
}

// newestMaster returns the master of the highest epoch in what Sentinels say about it. It fails if one of
// them may have promoted a successor already, since the others go on naming the old master meanwhile.
func newestMaster(views []map[string]string) (address string, epoch int64, err error) {
	var promoted int64 // the least epoch of that successor
	for _, view := range views {
		n, err := strconv.ParseInt(view["config-epoch"], 10, 64)
		if err != nil {
			continue
		}
		switch view["failover-state"] {
		case "":
			if n >= epoch {
				address = view["ip"] + ":" + view["port"]
				epoch = n
			}
		case "wait_promotion":
			promoted = max(promoted, n+1)
		case "reconf_slaves", "update_config": // it has the new epoch before it has the new address
			promoted = max(promoted, n)
		}
	}
	if epoch < promoted {
		return "", 0, errors.New("a Sentinel is replacing the master")
	}
	return address, epoch, nil
}
