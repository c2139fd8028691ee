package watchcmd

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// withholdingPatience is how long a watch waits for its turn at a broker before it reports that it has none. Watches that run
// at the same time keep each other waiting for moments.
const withholdingPatience = 10 * time.Second

// withheldRequests says which brokers are not sent the requests that could block them, and why. Any of them prevents a pass.
type withheldRequests struct {
	sentences []string
	// mayEndSoon means that none has lasted for withholdingPatience.
	mayEndSoon bool
}

// describeWithholdings returns one sentence for each reason. It leaves out the addresses at which no broker is asked any more.
func describeWithholdings(all []inflight.Withholding, brokerAt func(address string) (int32, bool)) (withheld withheldRequests) {
	brokersByReason := map[string][]string{}
	hasLasted := false
	for _, w := range all {
		if id, isBroker := brokerAt(w.Node); isBroker {
			brokersByReason[w.Reason] = append(brokersByReason[w.Reason], fmt.Sprint("broker ", id))
			hasLasted = hasLasted || time.Since(w.Since) >= withholdingPatience
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(brokersByReason)) {
		const format = "%s got no request that could block a thread, because %s"
		withheld.sentences = append(withheld.sentences, fmt.Sprintf(format, english.List(brokersByReason[reason]), reason))
	}
	withheld.mayEndSoon = withheld.sentences != nil && !hasLasted
	return withheld
}

// delay makes a watch wait at its end for a turn that may still come.
func (w withheldRequests) delay(current *step) {
	if w.mayEndSoon {
		current.ready = false
		current.isPending = true
	}
}

// lasting returns the sentences, once they are more than a passing state.
func (w withheldRequests) lasting() []string {
	if w.mayEndSoon {
		return nil
	}
	return w.sentences
}
