package comparecmd

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/postgres"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// scene is one part of the demo.
type scene struct {
	name, title string
	// text describes what happens, why explains the results of the reads.
	text, why string
	// fault happens once, for this long, during a load of this length.
	fault       string
	lasts, load time.Duration
	// stale are the paths that must have been stale, divergent those that must show no
	// single order, and rounds the maximum number of attempts.
	stale, divergent []string
	rounds           int
	// fresh are the paths that must never have been stale.
	fresh []string
}

// scenes returns the demo's scenes. Two ticks and a second is longer than followers
// tolerate a silent leader, so they elect another one.
func scenes() []scene {
	quorum := []string{zookeeper.PathWrite, zookeeper.PathCheck}
	return []scene{
		{
			name:  "demo-slow-follower",
			title: "slow follower",
			text:  "For three of six seconds, messages from the leader to one follower take 100 ms longer.",
			why:   "A get is answered from the follower's memory. A sync first waits for pending updates.",
			fault: "slow-link", lasts: 3 * time.Second, load: 6 * time.Second,
			stale:  []string{zookeeper.PathGet},
			rounds: 2,
			fresh:  append([]string{zookeeper.PathSync}, quorum...),
		},
		{
			name:      "demo-postgres",
			title:     "PostgreSQL with one synchronous standby",
			text:      "There are no faults. Clients append to lists on the primary, p1. Others read all lists at once, from p1 or from the standby, p2.",
			why:       "On the primary, a commit becomes visible when its wait for the standby ends, and these waits end in any order. On the standby, commits become visible in the order of the log.",
			load:      5 * time.Second,
			divergent: []string{verdicts.Together},
			rounds:    4,
			fresh:     []string{postgres.PathPrimary},
		},
		{
			name:  "demo-paused-leader",
			title: "paused leader",
			text:  "The leader is paused for three seconds, and the others elect a new one. When the old leader resumes, it does not know this for up to a tick: here, one second.",
			why:   "The resumed leader answers a sync by itself, without asking the other servers.",
			fault: "pause-leader", lasts: 3 * time.Second, load: 7 * time.Second,
			stale:  []string{zookeeper.PathGet, zookeeper.PathSync},
			rounds: 5,
			fresh:  quorum,
		},
		{
			name:  "demo-cut-off-leader",
			title: "cut-off leader",
			text:  "For four seconds, the leader is cut off from its followers, but not from its clients.",
			why:   "The old leader steps down up to a tick after its followers have given up on it.",
			fault: "isolate-leader", lasts: 4 * time.Second, load: 7 * time.Second,
			rounds: 1,
			fresh:  quorum,
		},
	}
}

// experiment returns the experiment of a scene. For ZooKeeper it does many operations on one
// register, so that little goes unnoticed.
func (s scene) experiment() experiment.Experiment {
	if s.fault == "" {
		x := experiment.New(postgres.NewSystem())
		x.Faults = "none"
		x.Name, x.Load, x.Read = s.name, s.load, postgres.PathPrimary+","+postgres.PathStandby
		x.Rate = 4000 // more than it can handle: commits have to overlap
		return x
	}
	ensemble := zookeeper.NewSystem()
	ensemble.TickTime = time.Second
	x := experiment.New(ensemble)
	x.Name, x.Keys, x.Rate = s.name, 1, 600
	x.Faults, x.FaultFor, x.FaultEvery, x.Load = s.fault, s.lasts, s.load, s.load
	return x
}

// missing returns what the scene should show and the verdict does not.
func (s scene) missing(v *verdicts.Verdict) []string {
	var missing []string
	for _, path := range s.stale {
		if p := v.Paths[path]; p == nil || p.StaleReads == 0 {
			missing = append(missing, "no stale "+path)
		}
	}
	for _, path := range s.divergent {
		if p := v.Paths[path]; p == nil || p.Class != verdicts.ClassDivergent {
			missing = append(missing, "no contradiction")
		}
	}
	for _, path := range s.fresh {
		if p := v.Paths[path]; p == nil || p.Reads == 0 {
			missing = append(missing, "no "+path+" returned")
		} else if p.StaleReads > 0 {
			missing = append(missing, fmt.Sprintf("%d stale reads by %s", p.StaleReads, path))
		}
	}
	return missing
}

// told returns a sentence with what was seen, and why.
func (s scene) told(v *verdicts.Verdict) string {
	if len(s.divergent) > 0 {
		return contradiction(v.Paths[s.divergent[0]]) + indented(s.why)
	}
	var stale, fresh []string
	for _, path := range shown(v) {
		p := v.Paths[path]
		switch {
		case p == nil || p.Reads == 0:
		case p.StaleReads > 0:
			stale = append(stale, path)
		default:
			fresh = append(fresh, path)
		}
	}
	said := "Nothing was stale."
	if len(stale) > 0 {
		said = "Stale: " + strings.Join(stale, ", ") + "; never stale: " + strings.Join(fresh, ", ") + "."
	}
	if node := worst(v.Paths[zookeeper.PathGet]); node.StaleReads > 0 {
		said += fmt.Sprintf(" Through %s, %d of %d gets were stale.", node.Name, node.StaleReads, node.Reads)
	}
	return indented(said) + "\n" + indented(s.why)
}

// indented wraps a text below a table.
func indented(text string) string { return "  " + cli.HangingIndent(2, text) }

// contradiction describes the first contradiction, step by step, and which client saw
// what.
func contradiction(v *verdicts.PathResult) string {
	if v == nil {
		return ""
	}
	for _, a := range v.Anomalies {
		if !a.Kind.Divergent() || len(a.Cycle) == 0 || a.Witness[0].F != "txn" {
			continue
		}
		var b strings.Builder
		fmt.Fprintln(&b, "  No order is possible: each step must come before the next, and the last before\n  the first.")
		for _, link := range a.Cycle {
			fmt.Fprintf(&b, "    %s\n", link.Text)
		}
		for i, w := range a.Witness {
			if steps, _ := w.Value.AsTransaction(); !slices.ContainsFunc(steps, histories.TxnStep.Changes) {
				fmt.Fprintf(&b, "  T%d only read, through %s.\n", i+1, w.Node)
			}
		}
		return b.String()
	}
	return ""
}

// worst returns the node with the most stale reads.
func worst(v *verdicts.PathResult) verdicts.Share {
	var most verdicts.Share
	if v == nil {
		return most
	}
	for _, node := range v.Nodes {
		if node.StaleReads > most.StaleReads {
			most = node
		}
	}
	return most
}
