package nats

import (
	"context"
	"fmt"

	"github.com/stalemate-io/stalemate/systems"
)

// Adoption implements systems.Adopting.
func (s *System) Adoption() systems.Adoption {
	return systems.Adoption{Port: 4222, Serves: s.serves, Connect: s.adopt}
}

func (s *System) serves(ctx context.Context, address string) error {
	c, err := s.on(systems.Foreign{address})
	if err != nil {
		return &systems.DeniedError{Err: err}
	}
	return c.serves(ctx, address)
}

func (s *System) adopt(ctx context.Context, hosts systems.Adopted) (systems.Running, error) {
	c, err := s.on(hosts)
	if err != nil {
		return nil, err
	}
	var first string
	for i, node := range c.Nodes() {
		conn, _, err := c.dial(node)
		if err != nil {
			return nil, err
		}
		name := conn.ConnectedClusterName()
		conn.Close()
		if i == 0 {
			first = name
		} else if name != first || name == "" {
			return nil, fmt.Errorf("expected the servers of one cluster, but %s and %s belong to different ones", c.Nodes()[0], node)
		}
	}
	return c, c.serves(ctx, c.Nodes()[0])
}
