package own

import (
	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Lists returns the lists of a run. Clients receive transactions like other operations:
//
//	{"id":3,"type":"invoke","f":"txn","value":[["append","s41-k0",7],["r","s41-k1",null]]}
//
// and answer with the same steps, with the list that each read.
//
//	{"id":3,"type":"ok","f":"txn","value":[["append","s41-k0",7],["r","s41-k1",[3,5]]]}
func (c *cluster) Lists(run string) systems.Keys { return c.Registers(run, "list-append") }

// changes reports whether an operation may change something.
func (op operation) changes() bool { return keyops.Changes(op.F, op.Value) }

// rename returns a transaction with other keys.
func rename(txn histories.Value, change func(key string) string) histories.Value {
	steps, _ := txn.AsTransaction()
	for i := range steps {
		steps[i].Key = histories.String(change(steps[i].Key.String()))
	}
	return histories.Transaction(steps...)
}
