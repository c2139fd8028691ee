package redis

import (
	"context"
	"errors"
	"strconv"

	"github.com/gomodule/redigo/redis"
)

// Reign implements systems.Reigning. The epoch is that of the Sentinels' configuration.
func (c *cluster) Reign(ctx context.Context) (leader string, epoch int64, err error) {
	for _, s := range c.sentinels {
		m, _ := redis.StringMap(c.ask(ctx, s, "SENTINEL", "MASTER", masterName))
		// The Sentinel that leads a failover has the new epoch before it has the new address.
		_, failingOver := m["failover-state"]
		if n, err := strconv.ParseInt(m["config-epoch"], 10, 64); err == nil && !failingOver && n >= epoch {
			leader = c.announced[m["ip"]+":"+m["port"]]
			epoch = n
		}
	}
	if leader == "" {
		return "", 0, errors.New("no Sentinel names a master")
	}
	return leader, epoch, nil
}
