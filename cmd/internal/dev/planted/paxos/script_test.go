package paxos

import (
	"io"
	"log"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/afero"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

// A script drives three nodes step by step, without their goroutines. At first, n1 leads and x is 0.
type script struct {
	t          *testing.T
	n1, n2, n3 *Store
}

func play(t *testing.T, bug planted.Bug, steps func(*script)) {
	synctest.Test(t, func(t *testing.T) {
		start := func(name string, peers ...string) *Store {
			return open(&inprocess.Node{Name: name, Peers: peers, Files: afero.NewMemMapFs(), Log: log.New(io.Discard, "", 0)}, bug)
		}
		c := &script{t, start("n1", "n2", "n3"), start("n2", "n1", "n3"), start("n3", "n1", "n2")}
		c.elect(c.n1, c.n2, c.n3)
		c.write("x", "0", c.n1, c.n2, c.n3)
		ticks(c.n1, c.n2, c.n3)
		steps(c)
	})
}

// prove checks that some steps harm a client with the bug, and not without it.
func prove(t *testing.T, bug planted.Bug, harms func(*script) bool) {
	for _, b := range []planted.Bug{planted.None, bug} {
		play(t, b, func(c *script) {
			if harm := harms(c); harm != (b == bug) {
				c.t.Errorf("with the bug %q, harm is %v", b, harm)
			}
		})
	}
}

func restart(s *Store) *Store { return open(s.node, s.bug) }

// deliver gives some nodes their packets, and drops the others.
func deliver(from *Store, packets []packet, nodes ...*Store) {
	for _, p := range packets {
		if i := slices.IndexFunc(nodes, func(s *Store) bool { return s.node.Name == p.to }); i >= 0 {
			nodes[i].receive(from.node.Name, parseMessage(string(p.text)))
		}
	}
}

// exchange lets some nodes talk until they are silent.
func exchange(nodes ...*Store) {
	for busy := true; busy; {
		busy = false
		for _, s := range nodes {
			packets := s.flush()
			busy = busy || len(packets) > 0
			deliver(s, packets, nodes...)
		}
	}
}

// ticks lets the first node repeat what it has to.
func ticks(nodes ...*Store) {
	for range 3 {
		nodes[0].tick()
		exchange(nodes...)
	}
}

// campaignLater starts a campaign when all grants have ended.
func campaignLater(s *Store) {
	time.Sleep(grantTime)
	s.campaign()
}

// elect makes the first node the leader.
func (c *script) elect(nodes ...*Store) {
	for range 2 {
		campaignLater(nodes[0])
		ticks(nodes...)
		if nodes[0].lead != nil {
			return
		}
	}
	c.t.Fatal("no leader")
}

func submit(s *Store, f, key, value string) <-chan answer {
	answers := make(chan answer, 1)
	s.serve(inprocess.Op{F: f, Key: key, Value: value}, answers)
	return answers
}

// writes reports whether the first node acknowledges a write.
func writes(key, value string, nodes ...*Store) bool {
	answers := submit(nodes[0], "write", key, value)
	exchange(nodes...)
	return len(answers) == 1 && (<-answers).err == nil
}

func (c *script) write(key, value string, nodes ...*Store) {
	if !writes(key, value, nodes...) {
		c.t.Fatalf("the write of %s to %s was not acknowledged", value, key)
	}
}

// fill writes enough for a snapshot.
func (c *script) fill(nodes ...*Store) {
	for range snapshotEvery {
		c.write("filler", "1", nodes...)
	}
}

func finishSnapshot(s *Store) {
	m := <-s.snapshots
	s.saveSnapshot(m)
	s.compact(m.applied)
}

// readX returns "" if the node refuses.
func readX(s *Store) string { return (<-submit(s, "read", "x", "")).value }

func TestTheLeaseIsAsLongAsTheDriftAllows(t *testing.T) {
	play(t, planted.None, func(c *script) {
		limit := time.Duration(grantTime.Seconds() / (1 + MaxDrift) * (1 - MaxDrift) * float64(time.Second))
		time.Sleep(limit - time.Millisecond)
		before := readX(c.n1)
		time.Sleep(time.Millisecond)
		if after := readX(c.n1); before != "0" || after != "" {
			c.t.Errorf("read %q before the limit, and %q at it", before, after)
		}
	})
}

func TestTheInvariantSeesDisagreement(t *testing.T) {
	for name, damage := range map[string]func(*Store){
		"command": func(s *Store) { s.choose(vote{slot: 2, command: "other write x 1"}) },
		"data":    func(s *Store) { s.set("x", "2") },
	} {
		play(t, planted.None, func(c *script) {
			check := Invariant()
			c.write("x", "1", c.n1, c.n2)
			if err := check(map[string]*Store{"n1": c.n1, "n2": c.n2, "n3": c.n3}); err != nil {
				c.t.Fatal(err)
			}
			damage(c.n3)
			if check(map[string]*Store{"n3": c.n3}) == nil {
				c.t.Errorf("missed the other %s", name)
			}
		})
	}
}
