package own

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// startedStore is a built-in system whose servers are processes of this run.
type startedStore interface {
	systems.Running
	ServerGroup() *places.Group
}

// startStore starts a built-in store, unless the file has its nodes.
func (c *cluster) startStore(ctx context.Context) error {
	if !c.store.isStarted() {
		return nil
	}
	running, err := c.store.system.Start(ctx, systems.Processes, c.dir, c.needs)
	if err != nil {
		return fmt.Errorf("starting %s: %w", c.store.title, err)
	}
	c.startedStore = running.(startedStore)
	c.storeCluster = running
	return nil
}

// isStartedServer reports whether a name belongs to a server which startStore has started.
func (c *cluster) isStartedServer(name string) bool {
	return c.startedStore != nil && slices.Contains(c.startedStore.Nodes(), name)
}

// asksStore reports whether the leader of the store can be found out. Our clients of built-in systems do not reach
// processes with their own addresses.
func (f *file) asksStore() bool { return f.store.system != nil && !f.ownAddresses() && !f.foreign }

// connectStore waits until the file's own nodes of a built-in store serve.
func (c *cluster) connectStore(ctx context.Context) (err error) {
	if !c.asksStore() || c.store.isStarted() {
		return nil
	}
	for _, node := range c.store.nodes {
		if err := c.awaitFirstStart(ctx, node, c.awaitStoreServer); err != nil {
			return err
		}
	}
	c.storeCluster, err = c.storeAdoption().Connect(ctx, storeHosts{c.hosts(), c})
	return err
}

func (c *cluster) storeAdoption() systems.Adoption {
	return c.store.system.Abilities().Adoption()
}

func (c *cluster) awaitStoreServer(ctx context.Context, node string) error {
	serves := c.storeAdoption().Serves
	return systems.Await(ctx, c, node+" to serve as "+c.store.title, func() error { return serves(ctx, storeHosts{of: c}.ClientAddr(node)) })
}

// storeHosts are the nodes of the store, as its built-in system takes them.
type storeHosts struct {
	systems.Hosts
	of *cluster
}

func (h storeHosts) Nodes() []string { return h.of.store.serverNames() }
func (storeHosts) Close() error      { return nil }

// ClientAddr returns "" for a container that cannot be reached, and the system then says that it does not serve.
func (h storeHosts) ClientAddr(node string) string {
	if h.of.adopted == nil {
		return h.of.address(node)
	}
	address, _ := h.of.adopted.Reach(net.JoinHostPort(node, strconv.Itoa(h.of.storeAdoption().Port)))
	return address
}

func (h storeHosts) Named(host string) string {
	if h.of.adopted == nil {
		return ""
	}
	return h.of.adopted.Locate(host)
}

func (storeHosts) ReadFile(context.Context, string, string) ([]byte, error) {
	return nil, errors.ErrUnsupported
}

// StoreLeader implements systems.ClusterAbilities.StoreLeader.
func (c *cluster) StoreLeader(ctx context.Context) (string, error) {
	if c.storeCluster == nil {
		return "", errors.New("the store's leader is not known")
	}
	return c.storeCluster.Leader(ctx)
}

// StoreName implements systems.ClusterAbilities.StoreName.
func (f *file) StoreName() string { return f.store.name() }
