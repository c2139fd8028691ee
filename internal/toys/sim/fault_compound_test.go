package sim

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

func TestOnlyAPowerLossDropsUnsyncedWrites(t *testing.T) {
	for traits, want := range map[histories.Traits]int{killing: 20, killing | histories.CutsPower: 0} {
		w := New(Config{})
		h, _ := w.addHost("n")
		h.boot = func(node.Env) node.Machine { return idleMachine{} }
		h.start()
		for range 20 {
			h.env.Disk().Append("log", []byte{1})
		}
		w.Inject(histories.Fault{Name: "fault", Traits: traits}, []Fault{{Kind: "kill-node", Nodes: []node.ID{"n"}}})()
		if got := len(h.disk.seen.logs["log"]); got != want {
			t.Errorf("%v: %d records are left, expected %d", traits, got, want)
		}
	}
}

func TestAnInjectedFaultThatMetNothingSaysSo(t *testing.T) {
	for _, part := range []Fault{{Kind: "slow-disk"}, {Kind: "delay-message", Message: "Push", Peers: []node.ID{"n"}}} {
		w := New(Config{})
		if err := w.Add("n", func(node.Env) node.Machine { return idleMachine{} }); err != nil {
			t.Fatal(err)
		}
		part.Nodes = []node.ID{"n"}
		part.Amount = time.Second
		w.Inject(histories.Fault{Name: "fault"}, []Fault{part})
		w.Run(time.Second)
		w.Heal()
		if spans := histories.FaultSpans(w.History()); len(spans) != 1 || spans[0].NoEffect == "" {
			t.Errorf("%s: recorded as %+v", part.Kind, spans)
		}
	}
}

type idleMachine struct{}

func (idleMachine) Start()                                            {}
func (idleMachine) Receive(node.ID, node.Message, func(node.Message)) {}
