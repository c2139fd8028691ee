package processes

import (
	"cmp"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/push"
)

// Settings describe a cluster. All of its nodes have the same.
type Settings struct {
	// System is push or kraft.
	System string `json:"system"`
	// Controllers, Brokers and Partitions are the numbers of controllers (c1, c2, …), of
	// brokers (b1, b2, …), and of partitions of the only topic, t.
	Controllers int `json:"controllers"`
	Brokers     int `json:"brokers"`
	Partitions  int `json:"partitions"`
	// SessionTimeout is the silence after which a controller or a broker is considered
	// dead. Default 6 s.
	SessionTimeout time.Duration `json:"session_timeout"`
	// Off and On switch guards of the system by name.
	Off []string `json:"guards_off,omitempty"`
	On  []string `json:"guards_on,omitempty"`
}

// Systems lists the names of the systems.
func Systems() []string { return []string{"push", "kraft"} }

// WithDefaults returns the settings with defaults instead of zero values.
func (s Settings) WithDefaults() Settings {
	s.SessionTimeout = cmp.Or(s.SessionTimeout, 6*time.Second)
	return s
}

// Check returns an error if the settings are invalid.
func (s Settings) Check() error {
	switch s.System {
	case "push":
		cfg, err := s.Push()
		if err != nil {
			return err
		}
		return cfg.Validate()
	case "kraft":
		cfg, err := s.Kraft()
		if err != nil {
			return err
		}
		return cfg.Validate()
	}
	return fmt.Errorf("unknown system %q; expected push or kraft", s.System)
}

// ControllerIDs lists the controllers' names.
func (s Settings) ControllerIDs() []node.ID { return protocol.IDs(protocol.Controller, s.Controllers) }

// BrokerIDs lists the brokers' names.
func (s Settings) BrokerIDs() []node.ID { return protocol.IDs(protocol.Broker, s.Brokers) }

// IDs lists the names of all nodes, controllers first.
func (s Settings) IDs() []node.ID { return append(s.ControllerIDs(), s.BrokerIDs()...) }

// Topic lists the partitions of the cluster's topic.
func (s Settings) Topic() []protocol.Partition { return protocol.Partitions("t", s.Partitions) }

// Paths lists the read paths that the system has.
func (s Settings) Paths() []protocol.ReadPath {
	if s.System == "kraft" {
		return []protocol.ReadPath{protocol.ReadBroker, protocol.ReadLeader, protocol.ReadQuorum}
	}
	return []protocol.ReadPath{protocol.ReadBroker, protocol.ReadLeader}
}

// Kraft returns the configuration of kraft's nodes.
func (s Settings) Kraft() (kraft.Config, error) {
	s = s.WithDefaults()
	cfg := kraft.Cluster(s.Controllers, s.Brokers, s.Partitions)
	cfg.SessionTimeout = s.SessionTimeout
	cfg.HeartbeatInterval = s.SessionTimeout / 4
	return cfg, s.guards(&cfg.Guards)
}

// Push returns the configuration of push's nodes.
func (s Settings) Push() (push.Config, error) {
	cfg := push.Cluster(s.Controllers, s.Brokers, s.Partitions)
	return cfg, s.guards(&cfg.Guards)
}

func (s Settings) guards(g interface{ Set(string, bool) error }) error {
	for _, name := range s.Off {
		if err := g.Set(name, false); err != nil {
			return err
		}
	}
	for _, name := range s.On {
		if err := g.Set(name, true); err != nil {
			return err
		}
	}
	return nil
}
