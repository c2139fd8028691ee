package own

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Elects reports whether Leader can ever return another node.
func (c *cluster) Elects() bool { return !c.leaderless() && !slices.Contains(c.Nodes(), c.leader) }

// Leader returns the node that the file names, else the one that last began to accept writes if
// not all do, else the one that the file's command prints.
func (c *cluster) Leader(ctx context.Context) (string, error) {
	if slices.Contains(c.Nodes(), c.leader) {
		return c.leader, nil
	}
	if s := c.writeScout.Load(); s != nil {
		switch node, all := s.newest(); {
		case node == "":
			return "", errors.New("no node accepts writes")
		case !all || c.leader == "":
			return node, nil
		}
	}
	if c.leader == "" {
		return "", errors.New("the leader is not known")
	}
	began := time.Now()
	out, err := c.execute(ctx, c.leader, c.clientValues("", "", c.address, c.proxy), commandTime)
	if errors.Is(err, context.DeadlineExceeded) && time.Since(began) >= hangTime {
		c.hangs.Add(1)
		return "", errors.New(c.leaderHangs())
	}
	if err != nil {
		return "", fmt.Errorf("leader: %w", err)
	}
	name := strings.TrimSpace(out)
	if !slices.Contains(c.Nodes(), name) {
		return "", fmt.Errorf("leader: expected the name of a node, found %q", name)
	}
	return name, nil
}

// hangTime is how long the command leader must have run before it was ended, to count as hanging.
const hangTime = 1500 * time.Millisecond

// leaderHangs describes a command leader that does not end, with the remedy.
func (f *file) leaderHangs() string {
	return fmt.Sprintf("%s:%d: the command leader hung. It should ask several nodes, each with a short timeout such as curl -m 0.3", f.path, f.line["leader"])
}
