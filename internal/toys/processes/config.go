package processes

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// NodeConfig is the configuration of a node, which is stored as a JSON file.
type NodeConfig struct {
	// Self is the node's name: c1, c2, … for a controller, b1, b2, … for a
	// broker.
	Self    node.ID  `json:"self"`
	Cluster Settings `json:"cluster"`
	// Listen is the host:port at which the node listens.
	Listen string `json:"listen"`
	// Peers are the addresses at which this node reaches the others.
	Peers map[node.ID]string `json:"peers"`
	// Advertised are the addresses that clients are told.
	Advertised map[node.ID]string `json:"advertised"`
	// Store are the addresses at which this node reaches the servers of the coordination
	// service. Only push has one.
	Store []string `json:"store,omitempty"`
	// Disk is the folder of the node's disk. Trace is the file to which it appends its
	// trace, or empty for none.
	Disk  string `json:"disk"`
	Trace string `json:"trace,omitempty"`
}

// ReadConfig reads a node's configuration file.
func ReadConfig(path string) (NodeConfig, error) {
	var c NodeConfig
	text, err := os.ReadFile(path)
	if err != nil {
		return c, fmt.Errorf("node configuration: %w", err)
	}
	if err = json.Unmarshal(text, &c); err == nil {
		err = c.check()
	}
	if err != nil {
		return c, fmt.Errorf("node configuration %s: %w", path, err)
	}
	return c, nil
}

func (c *NodeConfig) check() error {
	if err := c.Cluster.Check(); err != nil {
		return err
	}
	if _, err := c.Role(); err != nil {
		return err
	}
	switch {
	case c.Listen == "":
		return errors.New(`no "listen": expected the host:port at which the node is reached`)
	case c.Disk == "":
		return errors.New(`no "disk": expected the folder that holds the node's disk`)
	case c.Cluster.System == "push" && len(c.Store) == 0:
		return errors.New(`no "store": expected the addresses of the ZooKeeper servers`)
	}
	for _, id := range c.Cluster.IDs() {
		if id != c.Self && c.Peers[id] == "" {
			return fmt.Errorf(`no address of %s in "peers": expected the host:port at which %s reaches it`, id, c.Self)
		}
	}
	return nil
}

func (c *NodeConfig) text() (string, error) {
	text, err := json.MarshalIndent(c, "", "  ")
	return string(text) + "\n", err
}

// Role returns the node's role, which is one of Roles.
func (c *NodeConfig) Role() (string, error) {
	switch {
	case slices.Contains(c.Cluster.ControllerIDs(), c.Self):
		return c.Cluster.System + "-controller", nil
	case slices.Contains(c.Cluster.BrokerIDs(), c.Self):
		return c.Cluster.System + "-broker", nil
	}
	return "", fmt.Errorf("no node %q: expected c1 to c%d or b1 to b%d", c.Self, c.Cluster.Controllers, c.Cluster.Brokers)
}
