package sim

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Fault is a fault as data. It can be written as text or generated from a Profile.
type Fault struct {
	// At is when it is injected. With On or Effect, it is when the fault begins
	// to wait for them.
	At time.Duration
	// For is how long it lasts; 0 means until everything is healed. Instant faults have
	// none.
	For  time.Duration
	Kind string
	// Nodes are the nodes that it affects. A name that begins with @ is a role (see
	// World.Role). The node that has it is determined when the fault is injected.
	Nodes []node.ID
	// Peers are the other ends of the links that it affects; none means all nodes
	// and servers of the store, but no clients.
	Peers []node.ID
	// Amount is a duration, for the kinds that take one.
	Amount time.Duration
	// PerMille is a share in thousandths, for the kinds that take one.
	PerMille int
	// Message and Nth select a message: the Nth one (from 1) of that kind (see
	// Envelope.Kind) that one of Nodes sends to one of Peers.
	Message string
	Nth     int
	// On injects the fault when a node traces something. Effect injects it when the first
	// of Nodes is about to make its Effect-th call (from 1) to its Env. Only some kinds
	// allow this (see Kind.Stops).
	On     *Trigger
	Effect int
}

// Trigger is the Nth time (from 1) that a node traces something.
type Trigger struct {
	Node node.ID // or a role; empty for any node
	What string
	Key  string // empty for any
	Nth  int
}

// Kind describes a kind of fault. Kinds that also exist in package nemesis have the same
// names there.
type Kind struct {
	Name string
	// The fields of a Fault that the kind uses besides Nodes.
	Links, Sides, Amount, PerMille, Message bool
	// Instant faults end at once and need no healing.
	Instant bool
	// Store faults affect servers of the store, not nodes.
	Store bool
	// Stops allows On and Effect.
	Stops bool

	traits histories.Traits
	inject func(*World, *Fault, []*host) (undo func())
}

const killing = histories.Kills | histories.Restarts

// kinds lists the kinds of faults. Their order matters: schedules generated from a seed
// depend on it.
var kinds = []Kind{
	{Name: "kill-node", traits: killing, Stops: true, inject: kill},                    // the node crashes, and boots again when the fault ends
	{Name: "pause-node", traits: histories.Pauses, Stops: true, inject: pauseNode},     // the node stops running
	{Name: "isolate-node", traits: histories.Cuts, Stops: true, inject: isolate},       // the node is cut off from all nodes and servers, but not from clients
	{Name: "cut-one-way", Links: true, Stops: true, inject: cut},                       // messages from the nodes to their peers are lost
	{Name: "halves", traits: histories.Cuts, Links: true, Sides: true, inject: halves}, // the two sides are cut off from each other
	{Name: "slow-link", Links: true, Amount: true, inject: slowLink},                   // messages take longer by Amount
	{Name: "hold-link", Links: true, inject: holdLink},                                 // messages are held back until the fault ends
	{Name: "lose", Links: true, PerMille: true, inject: lose},                          // PerMille of the messages are lost
	{Name: "duplicate", Links: true, PerMille: true, inject: duplicate},                // PerMille of the messages arrive twice
	{Name: "reorder", Links: true, inject: reorder},                                    // messages may overtake each other
	{Name: "lose-message", Links: true, Message: true, Instant: true},                  // one message is lost
	{Name: "delay-message", Links: true, Message: true, Amount: true, Instant: true},   // one message arrives later by Amount, and may be overtaken
	{Name: "double-message", Links: true, Message: true, Instant: true},                // one message arrives twice
	{Name: "slow-node", Amount: true, inject: slowNode},                                // each callback of the node takes Amount
	{Name: "slow-disk", Amount: true, inject: slowDisk},                                // each sync takes longer by Amount
	{Name: "clock-jump", Amount: true, Instant: true, inject: clockJump},               // the node's clock jumps ahead by Amount
	{Name: "clock-drift", PerMille: true, inject: clockDrift},                          // the node's clock is fast by PerMille, or slow if that is negative
	{Name: "expire-session", Instant: true, Stops: true, inject: expireSession},        // the store ends the node's session
	{Name: "store-lag", Amount: true, Store: true, inject: storeLag},                   // a server of the store applies writes later by Amount
}

func kindNamed(name string) *Kind {
	for i := range kinds {
		if kinds[i].Name == name {
			return &kinds[i]
		}
	}
	return nil
}

// Recorded returns the fault, once it has hit some nodes, as a history records it.
func (f *Fault) Recorded(targets []string) histories.Fault {
	r := histories.Fault{Name: f.Kind, Targets: targets, What: f.String(), Declared: true}
	if k := kindNamed(f.Kind); k != nil {
		r.Traits = k.traits
	}
	return r
}

// Validate returns an error if a field is missing, or does not belong to the kind.
func (f *Fault) Validate() error {
	k := kindNamed(f.Kind)
	switch {
	case k == nil:
		return fmt.Errorf("unknown fault %q; expected one of %s", f.Kind, kindNames())
	case f.At < 0 || f.For < 0:
		return errors.New("a fault cannot begin before 0 or last a negative time")
	case len(f.Nodes) == 0:
		return fmt.Errorf("%s needs a node", f.Kind)
	case len(f.Peers) > 0 && !k.Links:
		return fmt.Errorf("%s affects nodes, not links, and takes no peers", f.Kind)
	case k.Sides && len(f.Peers) == 0:
		return fmt.Errorf("%s needs two sides; expected a b | c d", f.Kind)
	case k.Amount && f.Amount <= 0:
		return fmt.Errorf("%s needs a duration above 0, such as 50ms", f.Kind)
	case !k.Amount && f.Amount != 0:
		return fmt.Errorf("%s takes no duration of its own", f.Kind)
	case k.PerMille && (f.PerMille == 0 || f.PerMille > 1000 || f.PerMille < 0 && f.Kind != "clock-drift" || f.PerMille <= -1000):
		return fmt.Errorf("%s needs a share up to 100%%, such as 20%%", f.Kind)
	case !k.PerMille && f.PerMille != 0:
		return fmt.Errorf("%s takes no share", f.Kind)
	case k.Message && (f.Message == "" || f.Nth < 1):
		return fmt.Errorf("%s needs a message, such as UpdateMetadata #1", f.Kind)
	case !k.Message && (f.Message != "" || f.Nth != 0):
		return fmt.Errorf("%s takes no message", f.Kind)
	case k.Instant && f.For != 0:
		return fmt.Errorf("%s ends at once; remove \"for %v\"", f.Kind, f.For)
	case (f.On != nil || f.Effect != 0) && !k.Stops:
		return fmt.Errorf("%s cannot wait for a trace or an effect", f.Kind)
	case f.On != nil && f.Effect != 0:
		return errors.New("a fault can wait for a trace or for an effect, but not for both")
	case f.On != nil && (f.On.What == "" || f.On.Nth < 1):
		return errors.New("a trigger needs an event and a number, such as store-write #1")
	case f.Effect < 0:
		return errors.New("effects are counted from 1")
	}
	return nil
}

func kindNames() string {
	names := xslices.ConvertAll(kinds, func(k Kind) string { return k.Name })
	return strings.Join(names, ", ")
}
