package toys

import (
	"cmp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Confirm says whether the family's moment came in a trial of the workload leadership. It returns nil for storm, which has none.
func (f Family) Confirm(o *Outcome) *runs.Trouble {
	trouble, ok := troubles.Named(f.Name)
	if !ok {
		return nil
	}
	return new(trouble.Confirm(o.Events, faultsOf(o), ""))
}

// matchTroubleToStory makes a verdict describe the moment of its trouble that concerns the broker and the
// partition of its incident, if there was one.
func matchTroubleToStory(v *verdicts.Verdict, o *Outcome) {
	if v.Tested == nil || v.Tested.Trouble == nil || !v.Tested.Trouble.MomentCame || v.Incident == nil {
		return
	}
	trouble, ok := troubles.Named(v.Tested.Trouble.Name)
	read := wrongReadOf(&v.Incident.Episode)
	if !ok || read == nil {
		return
	}
	wrong := troubles.WrongRead{Broker: read.Node, Partition: read.Key, Epoch: *read.Version, At: durationFromMS(*read.ReturnMS)}
	v.Tested.Trouble.Text = cmp.Or(trouble.MomentBefore(wrong, o.Events, faultsOf(o)), v.Tested.Trouble.Text)
}

// wrongReadOf returns the wrong read of an episode's story, or else the last read of its proof, or nil.
func wrongReadOf(e *verdicts.Episode) *verdicts.Witness {
	if e.Divergence.IsTold() || e.Proof == nil {
		return witnessOf(e, divergence.WrongRead)
	}
	for _, w := range slices.Backward(e.Proof.Witness) {
		if w.F == "read" && w.Version != nil && w.ReturnMS != nil {
			return &w
		}
	}
	return nil
}

// faultsOf returns the effects of all faults of a trial.
func faultsOf(o *Outcome) []troubles.Fault {
	faults := troubles.FaultsIn(o.Events)
	brokers := brokersIn(o.Events)
	for _, span := range troubles.Spans(o.Events) {
		if i := slices.IndexFunc(o.Faults, func(f sim.Fault) bool { return f.String() == span.What }); i >= 0 {
			faults = append(faults, effectsOf(o.Faults[i], span, brokers)...)
		}
	}
	return faults
}

// resendAfter is the longest that a node of either toy waits for the answer to a request that was lost.
const resendAfter = 2 * time.Second

// effectsOf returns what a fault of a family did, unless troubles.FaultsIn knows that.
func effectsOf(f sim.Fault, span histories.FaultSpan, brokers []string) (faults []troubles.Fault) {
	from := time.Duration(span.From)
	to := time.Duration(span.To)
	add := func(effect troubles.Effect, nodes []string, until time.Duration) {
		for _, node := range nodes {
			faults = append(faults, troubles.Fault{Effect: effect, Node: node, From: from, To: until})
		}
	}
	// The targets of a fault that hits a message are its sender and its receiver.
	hitBrokers := slices.DeleteFunc(slices.Clone(span.Targets), func(node string) bool { return !slices.Contains(brokers, node) })
	switch f.Kind {
	case "lose-message":
		add(troubles.UpdatesLost, hitBrokers, from+resendAfter)
	case "delay-message":
		add(troubles.UpdatesHeld, hitBrokers, from+f.Amount)
	case "cut-one-way": // from the controller
		add(troubles.UpdatesLost, protocol.Names(f.Peers), to)
	case "hold-link": // to the store
		add(troubles.CannotCommit, span.Targets, to)
	case "pause-node":
		add(troubles.CannotCommit, span.Targets, to)
		add(troubles.UpdatesLost, brokers, to)
	}
	return faults
}

// brokersIn lists the brokers that clients have asked.
func brokersIn(events []histories.Event) (brokers []string) {
	for i := range events {
		if e := &events[i]; e.Type == histories.Invoke && e.Path == string(protocol.ReadBroker) && !slices.Contains(brokers, e.Node) {
			brokers = append(brokers, e.Node)
		}
	}
	return brokers
}
