package toys

import (
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/workloads/data"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// addClients adds the clients of the trial's workload to a cluster. readAgain adds further
// clients, which repeat the final reads at once.
func (t *Trial) addClients(k *Cluster, heal time.Duration) (readAgain func() error, _ error) {
	o := leadership.Options{
		Brokers: k.Brokers, Controllers: k.Controllers, Partitions: k.Partitions, Paths: k.Paths,
		Clients: t.Clients, Think: t.Think, From: t.Warmup, Until: heal, Final: heal + t.Settle,
	}
	if t.ReadPaths != nil {
		o.Paths = t.ReadPaths
	}
	working, last := leadership.NewClients, leadership.NewFinalClients
	switch t.Workload {
	case "", Leadership:
	case Data:
		working, last = data.NewClients, data.NewFinalClients
	default:
		return nil, fmt.Errorf("no workload %q; expected %s or %s", t.Workload, Leadership, Data)
	}
	record := func() leadership.Recording { return k.Recording() }
	clients, err := working(o, record)
	if err != nil {
		return nil, err
	}
	final := last(o, record)
	if len(final) > 0 { // only brokers are read once more
		k.At(o.Final, func() { k.Record(leadership.FinalReads()) })
	}
	readAgain = func() error {
		again := o
		again.First = len(clients) + len(final) // so that the new clients have other names
		again.Final = 0
		event := leadership.FinalReads()
		event.Extra = []histories.Field{{Name: lexicon.Again, Value: histories.Bool(true)}}
		k.Record(event)
		return join(k.World, last(again, record))
	}
	return readAgain, join(k.World, append(clients, final...))
}

// join adds clients to a world.
func join(w *sim.World, clients []protocol.Client) error {
	for _, c := range clients {
		if err := w.AddClient(node.Client(c)); err != nil {
			return err
		}
	}
	return nil
}
