package processes

import (
	"github.com/stalemate-io/stalemate/internal/toys/kraft"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/wire"
)

// Roles lists the roles that a node can have.
func Roles() []string {
	return []string{"push-controller", "push-broker", "kraft-controller", "kraft-broker"}
}

// role is the logic of a node, for one boot.
type role struct {
	boot node.New
	// machine is the result of boot, which package wire wraps.
	machine node.Machine
	// retire shuts down the machine cleanly, and then calls done. It is nil if the node can
	// simply be stopped.
	retire func(m node.Machine, self node.ID, done func())
}

// new returns a machine that peers and Kafka's clients can use.
func (r *role) new(env node.Env) node.Machine {
	return wire.ForClients(func(env node.Env) node.Machine {
		r.machine = r.boot(env)
		return r.machine
	})(env)
}

func (c *NodeConfig) role() (*role, error) {
	name, err := c.Role()
	if err != nil {
		return nil, err
	}
	r := &role{}
	if c.Cluster.System == "kraft" {
		cfg, err := c.Cluster.Kraft()
		if err != nil {
			return nil, err
		}
		if r.boot = kraft.NewBroker(cfg); name == "kraft-controller" {
			r.boot, r.retire = kraft.NewController(cfg), resign
		}
		return r, nil
	}
	cfg, err := c.Cluster.Push()
	if err != nil {
		return nil, err
	}
	if r.boot, r.retire = push.NewBroker(cfg), shutdown; name == "push-controller" {
		r.boot, r.retire = push.NewController(cfg), nil
	}
	return r, nil
}

// resign makes an active controller resign, so that the others elect a new one at once.
func resign(m node.Machine, _ node.ID, done func()) {
	m.(*kraft.Controller).Replica().Resign()
	done()
}

// shutdown makes a broker hand over the partitions that it leads.
func shutdown(m node.Machine, self node.ID, done func()) {
	m.Receive(self, &push.ShutdownRequest{}, func(node.Message) { done() })
}
