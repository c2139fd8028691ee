package kafka

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/links"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
)

// Each broker listens for clients, and for other nodes; a controller of the quorum
// only listens for other nodes, at its first port.
const (
	clientPort = iota
	internalPort
)

// launchStore starts the servers of ZooKeeper in the same place as the nodes.
func (c *Cluster) launchStore(ctx context.Context) (err error) {
	o := zookeeper.Options{
		Servers: c.options.Controllers, TickTime: time.Second, Dir: storeIn(c.options.Dir),
		Home: c.installation.Libs, Java: c.installation.Java, Needs: c.options.Needs,
	}
	if session := c.options.SessionTimeout; session < 2*o.TickTime { // ZooKeeper would grant two ticks instead
		o.TickTime = session / 2
		o.InitLimit = int(10 * time.Second / o.TickTime)
	}
	if c.store, err = zookeeper.LaunchIn(ctx, c.place, o, c.options.StoreImage); err == nil {
		c.options.StoreImage = c.store.Image()
	}
	return err
}

// install gives every node its addresses and its folder.
func (c *Cluster) install(ctx context.Context) (err error) {
	layout := places.Layout{
		Dir: c.options.Dir, Ports: []int{9092, 9093}, Log: runfolder.ServerLog, Others: c.Dependencies(), OneAddress: true,
		Names: protocol.Names(c.ids), MeasureClocks: true, Needs: c.options.Needs,
	}
	if c.Group, err = c.place.Group(ctx, layout); err != nil {
		return err
	}
	if c.store != nil {
		c.DependOn(c.store.Group)
	}
	for _, id := range c.ids {
		if c.at[id], err = c.addressesOf(id); err != nil {
			return err
		}
	}
	store, err := c.storeAddresses()
	if err != nil {
		return err
	}
	bootstrap, err := c.formatMetadataLog(ctx, store)
	if err != nil {
		return err
	}
	for _, id := range c.ids {
		p := c.at[id]
		files := c.configFiles(id, p, store, c.installation.Version)
		if c.upgrade != nil {
			maps.Copy(files, c.configFiles(id, p.upgraded(), store, c.upgrade.installation.Version))
		}
		if c.options.Mode == KRaft {
			files[metaFile] = metaProperties(c.id, p.number, p.firstDirectory)
		}
		if id[0] == 'c' {
			maps.Copy(files, bootstrap)
		}
		command := c.installation.command(c.options.Image, javaArguments(c.options, c.installation, p))
		if err := c.Members[string(id)].Install(ctx, files, command); err != nil {
			return err
		}
	}
	return nil
}

// addressesOf returns a node's addresses; other nodes reach it through a proxy if there
// are any.
func (c *Cluster) addressesOf(id protocol.ID) (p place, err error) {
	n, internal := c.Members[string(id)], internalPort
	if id[0] == 'c' {
		internal = clientPort
	}
	p = place{number: int(id.Number()), home: n.Home, internal: n.Listen(internal), listen: n.Listen(clientPort), client: n.Client()}
	if c.options.DynamicQuorum && id[0] == 'c' {
		p.firstDirectory = newUUID()
	}
	route := links.Route{To: string(id), Target: n.Inside(internal)}
	if slices.Contains(c.Pushed(), string(id)) {
		route.Frames = c.holds.on(id)
	}
	p.inside, err = c.Reach(route)
	return p, err
}

// storeAddresses lists where nodes reach the servers that keep the metadata, in the
// form that a broker needs: the servers of ZooKeeper, or the voters of the quorum.
func (c *Cluster) storeAddresses() (addresses []string, err error) {
	if c.options.Mode == KRaft {
		for _, id := range c.options.ControllerIDs() {
			address := c.at[id].inside
			if !c.options.DynamicQuorum {
				address = fmt.Sprintf("%d@%s", c.at[id].number, address)
			}
			addresses = append(addresses, address)
		}
		return addresses, nil
	}
	for _, server := range c.store.Nodes() {
		address, err := c.Reach(links.Route{To: server, Target: c.store.Inside(server)})
		if err != nil {
			return nil, err
		}
		addresses = append(addresses, address)
	}
	return addresses, nil
}

// configFiles returns the files that configure a node for a version of Kafka, by their paths in its folder.
func (c *Cluster) configFiles(id protocol.ID, p place, store []string, version string) map[string]string {
	properties := brokerProperties(c.options, p, store)
	if id[0] == 'c' {
		properties = controllerProperties(c.options, version, p, store)
	}
	logging := log4j1
	if numbersOf(version)[0] >= 4 {
		logging = log4j2
	}
	return map[string]string{path.Join(p.configFolder, propertiesFile): properties, path.Join(p.configFolder, loggingFile): logging}
}
