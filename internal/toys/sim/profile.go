package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Profile describes the faults of generated schedules.
type Profile struct {
	// Kinds are the kinds of faults that may happen. If it is empty, these are all kinds
	// for which the profile has targets.
	Kinds []string
	// Nodes and Servers are the nodes and the store's servers that faults may affect.
	Nodes, Servers []node.ID
	// Messages are the kinds of messages that faults may lose, delay or double one at a
	// time.
	Messages []string
	// Notes are the traces that may trigger a fault.
	Notes []string
	// Faults begin between From and Until. Every is the average time between them, and For
	// their average duration.
	From, Until time.Duration
	Every, For  time.Duration
}

// Schedule returns random faults for one run. Each run uses a random half of the kinds
// (swarm testing; Groce et al., ISSTA 2012): a run with few kinds of faults finds failures
// that a run with all kinds does not reach.
func (p Profile) Schedule(seed uint64) []Fault {
	r := stream(seed, "faults", 0)
	every, length := max(p.Every, time.Millisecond), max(p.For, time.Millisecond)
	swarm := p.swarm(r)
	if len(swarm) == 0 {
		return nil
	}
	var faults []Fault
	at := p.From
	for {
		at += round(Exponential(0, every).draw(r))
		if at >= p.Until {
			return faults
		}
		f := p.fault(r, swarm[r.IntN(len(swarm))])
		f.At = at
		if !kindNamed(f.Kind).Instant {
			f.For = max(time.Millisecond, round(Exponential(0, length).draw(r)))
		}
		faults = append(faults, f)
	}
}

// round keeps printed times short.
func round(d time.Duration) time.Duration { return d.Round(time.Millisecond) }

// swarm chooses the kinds of one run: each with probability 1/2, but at least one.
func (p Profile) swarm(r *rand.Rand) []*Kind {
	var able, chosen []*Kind
	for i := range kinds {
		k := &kinds[i]
		switch {
		case len(p.Kinds) > 0 && !slices.Contains(p.Kinds, k.Name):
		case k.Store && len(p.Servers) == 0, !k.Store && len(p.Nodes) == 0:
		case k.Message && len(p.Messages) == 0:
		case k.Name == "expire-session" && len(p.Servers) == 0:
		case k.Sides && len(p.Nodes) < 2:
		default:
			able = append(able, k)
		}
	}
	for _, k := range able {
		if r.IntN(2) == 0 {
			chosen = append(chosen, k)
		}
	}
	if len(chosen) == 0 && len(able) > 0 {
		chosen = append(chosen, able[r.IntN(len(able))])
	}
	return chosen
}

func (p Profile) fault(r *rand.Rand, k *Kind) Fault {
	f := Fault{Kind: k.Name}
	switch {
	case k.Store:
		f.Nodes = shuffled(r, p.Servers)[:1]
	case k.Sides:
		sides := shuffled(r, slices.Concat(p.Nodes, p.Servers))
		n := 1 + r.IntN(len(sides)-1)
		f.Nodes, f.Peers = sides[:n:n], sides[n:]
	case k.Links:
		f.Nodes = shuffled(r, p.Nodes)[:1]
		others := slices.DeleteFunc(slices.Concat(p.Nodes, p.Servers), func(id node.ID) bool { return id == f.Nodes[0] })
		if len(others) > 0 && (k.Message || r.IntN(2) == 0) {
			f.Peers = shuffled(r, others)[:1]
		}
	default:
		f.Nodes = shuffled(r, p.Nodes)[:1]
	}
	if k.Amount {
		f.Amount = amounts[k.Name].draw(r).Round(100 * time.Microsecond)
		f.Amount = max(f.Amount, 100*time.Microsecond)
	}
	if k.PerMille {
		f.PerMille = 1 + r.IntN(300)
		if k.Name == "clock-drift" && r.IntN(2) == 0 {
			f.PerMille = -f.PerMille
		}
	}
	if k.Message {
		f.Message, f.Nth = p.Messages[r.IntN(len(p.Messages))], 1+r.IntN(3)
	}
	if k.Stops {
		switch n := r.IntN(4); {
		case n == 0 && len(p.Notes) > 0:
			f.On = &Trigger{Node: f.Nodes[0], What: p.Notes[r.IntN(len(p.Notes))], Nth: 1 + r.IntN(2)}
		case n == 1 && k.Name != "expire-session":
			f.Effect = 1 + r.IntN(100)
		}
	}
	return f
}

// amounts are the distributions of Fault.Amount.
var amounts = map[string]Delay{
	"slow-link":     LogNormal(50*time.Millisecond, 1.2),
	"delay-message": LogNormal(2*time.Second, 1),
	"slow-node":     LogNormal(5*time.Millisecond, 1),
	"slow-disk":     LogNormal(100*time.Millisecond, 1.2),
	"clock-jump":    LogNormal(5*time.Second, 1),
	"store-lag":     LogNormal(500*time.Millisecond, 1),
}

// shuffled returns the nodes in random order.
func shuffled(r *rand.Rand, nodes []node.ID) []node.ID {
	nodes = slices.Clone(nodes)
	r.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes
}
