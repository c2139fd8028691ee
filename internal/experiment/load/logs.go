package load

import (
	"context"
	"errors"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads/messages"
)

func checkLogs(s *Spec) error {
	switch {
	case len(s.Offer.Paths) > 1:
		return fmt.Errorf("the workload log has one way to read, and %s has %d", s.System.Describe().Name, len(s.Offer.Paths))
	case s.HasRate():
		return checkKeys(s)
	case s.Think <= 0:
		return fmt.Errorf("--think %v: expected a positive duration", s.Think)
	}
	return checkBrokers(s)
}

func beginLogs(ctx context.Context, e *Env) (Work, error) {
	if e.Cluster.Can.Logs == nil {
		return nil, errors.New("the system has no logs")
	}
	name, err := e.recordKeysAsLeftover()
	if err != nil {
		return nil, err
	}
	logs, err := e.Cluster.Can.Logs(ctx, name, e.Keys)
	if err != nil {
		return nil, errors.Join(err, e.removeRunData(systems.DataAbilities{}, false))
	}
	o := messages.Options{
		Clients: e.Clients, Rate: float64(e.Clients) / e.Think.Seconds(), Seed: uint64(e.Seed), Timeout: e.Timeout, Settle: e.Settle,
	}
	if e.HasRate() {
		o.Roles = []systems.Role{systems.Sender, systems.Reader}
		o.Clients, o.Rate = e.Clients*len(o.Roles)*len(logs.Nodes()), e.Rate
	}
	return &onKeys{messages.New(logs, e.Recorder, o), e, logs}, nil
}
