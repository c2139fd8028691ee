package explain

import (
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// messageDeed describes a read or a write of a register that stands for the last message of a partition.
func (x *Explainer) messageDeed(op *histories.Operation, partition string) string {
	message := func(d histories.Datum) string { return "message " + x.History.Label(x.History.Data.Unpack(d)) }
	switch {
	case op.F == histories.Write:
		return "send of " + message(op.Argument) + " to " + partition
	case op.Outcome != histories.Happened:
		return "fetch from " + partition
	case op.Result == model.NilDatum:
		return "fetch from " + partition + " that found no message"
	}
	return "fetch from " + partition + " that ended with " + message(op.Result)
}
