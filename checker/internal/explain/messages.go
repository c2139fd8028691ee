package explain

import (
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// MessageKeys returns the keys to which messages were sent. The other keys of a run on Kafka hold the leader of a partition.
func MessageKeys(h *histories.History) map[int32]bool {
	keys := map[int32]bool{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F != histories.Write || op.Argument == model.NilDatum || keys[op.Key] {
			continue
		}
		if _, _, namesLeader := words.Leadership(h.Data.Unpack(op.Argument)); !namesLeader {
			keys[op.Key] = true
		}
	}
	return keys
}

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
