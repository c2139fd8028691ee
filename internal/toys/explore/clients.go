package explore

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/workloads/data"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// movers is how many clients move leaders in the workload data.
const movers = 2

// drawn returns clients that act at random and record their operations in the plan.
func (s *Search) drawn(k *toys.Cluster, p *Plan) ([]protocol.Client, error) {
	record := func() leadership.Recording { return k.Recording() }
	o := leadership.Options{
		Brokers: k.Brokers, Controllers: k.Controllers, Partitions: k.Partitions, Paths: k.Paths,
		Clients: s.Clients, From: warmup, Until: p.Heal, Final: p.Final,
		Issued: func(op leadership.Op) { p.Ops = append(p.Ops, op) },
	}
	if p.Workload != toys.Data {
		clients, err := leadership.NewClients(o, record)
		return append(clients, leadership.NewFinalClients(o, record)...), err
	}
	o.Clients, o.Writers = movers, movers
	clients, err := leadership.NewClients(o, unrecorded)
	if err != nil {
		return nil, err
	}
	o.First, o.Clients, o.Writers = movers, s.Clients, 0
	who, err := data.NewClients(o, record)
	return slices.Concat(clients, who, data.NewFinalClients(o, record)), err
}

// scripted returns clients that perform the operations of the plan.
func (p *Plan) scripted(k *toys.Cluster) ([]protocol.Client, error) {
	record := func() leadership.Recording { return k.Recording() }
	o := leadership.Options{Controllers: k.Controllers}
	if p.Workload != toys.Data {
		return leadership.NewScript(p.Ops, o, record)
	}
	var moves, rest []leadership.Op
	for _, op := range p.Ops {
		if op.Do == leadership.Produce || op.Do == leadership.Fetch {
			rest = append(rest, op)
		} else {
			moves = append(moves, op)
		}
	}
	clients, err := leadership.NewScript(moves, o, unrecorded)
	if err != nil {
		return nil, err
	}
	who, err := data.NewScript(rest, leadership.Options{Brokers: k.Brokers}, record)
	return append(clients, who...), err
}

// unrecorded returns a recording that records nothing. Clients that move leaders use it in
// the workload data, whose history contains only values.
func unrecorded() leadership.Recording { return discard{} }

type discard struct{}

func (discard) Invoke(histories.Event) {}
func (discard) OK(histories.Event)     {}
func (discard) Fail(string)            {}
func (discard) Info(string)            {}
