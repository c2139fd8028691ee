package failover

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

func acknowledgesWrite(e *histories.Event) bool {
	if e.Type != histories.OK {
		return e.Error == leadership.Accepted
	}
	return isWrite(e)
}

func isWrite(e *histories.Event) bool {
	if e.F != "txn" {
		return functions.Named(e.F).Writes()
	}
	if steps, ok := e.Value.AsTransaction(); ok {
		return slices.ContainsFunc(steps, histories.TxnStep.Changes)
	}
	return logsSentTo(e) != nil
}

// logsSentTo returns the logs that the steps of an operation send messages to. Such a step is a list,
// such as [send 3 17] for the log 3.
func logsSentTo(e *histories.Event) (logs []string) {
	steps, _ := e.Value.Elements()
	for _, step := range steps {
		parts, _ := step.Elements()
		if len(parts) != 3 {
			continue
		}
		if f, _ := parts[0].Name(); f == "send" {
			logs = append(logs, keyName(parts[1]))
		}
	}
	return logs
}

// keyName returns a key as users write it, and wholeCluster for none.
func keyName(key histories.Value) string {
	if name, ok := key.AsString(); ok {
		return name
	}
	if key.IsNil() {
		return wholeCluster
	}
	return key.String()
}
