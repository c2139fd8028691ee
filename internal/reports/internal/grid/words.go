package grid

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// DifferentFaults warns against comparing the lags of simulated systems.
const DifferentFaults = "The simulator gives push and kraft different faults, aimed at the weak points of each design. " +
	"So their verdicts can be compared, but their lags cannot."

// Legend says how to read the table.
func (g Grid) Legend() string {
	text := "A cell has the worst verdict on what the brokers answered"
	if g.hasEntry(func(e Entry) bool { return e.testedRuns() > 1 }) {
		text += ", and in how many runs"
	}
	text += "."
	if g.hasEntry(Entry.sawNoStaleRead) {
		text += " Every broker's cache can lag, but a run may miss that by chance."
	}
	if g.hasEntry(func(e Entry) bool { return e.untestedRuns() > 0 }) {
		text += " A run whose faults never triggered the trouble has not tested it, and is not counted."
	}
	return text
}

// Moral holds whatever was run.
const Moral = "KRaft removes divergence, not lag. With ZooKeeper, Kafka's guards prevent most divergences, but none stops a reordered push."

// Glossary explains the table to a reader who knows only Kafka.
func (g Grid) Glossary() []string {
	all := []string{"Clients move the leaders of partitions, and ask each broker who leads: that is the read path broker. " +
		"Ordered lag: answers may be old, but one order of the changes explains them all. " +
		"Divergent: a broker skipped a change, went back, or stayed wrong."}
	if !g.hasSystem(push) && !g.hasSystem(kraft) {
		return all
	}
	if g.hasEntry(func(e Entry) bool { return e.Place == systems.Simulator }) {
		all = append(all, DifferentFaults)
	}
	return append(all,
		"push and kraft are stalemate's toy versions of Kafka. In push, a controller writes each change to ZooKeeper, which is the real one unless "+
			"the run is simulated, and pushes it to each broker. In kraft, brokers fetch one ordered log.",
		"A guard is a protection that Kafka has. The column push has all of them. A trouble switches off the one that prevents it, "+
			"to show what that guard is for; --guards-on keeps it on. A dash means that no guard was switched off.",
		"The read paths quorum and leader are additions of these toys. Real KRaft has no linearizable read.")
}

func (g Grid) hasSystem(system string) bool {
	return g.hasEntry(func(e Entry) bool { return e.System == system })
}

// hasEntry reports whether any entry with a cell matches.
func (g Grid) hasEntry(matches func(Entry) bool) bool {
	return slices.ContainsFunc(g.Rows, func(r Row) bool {
		return slices.ContainsFunc(r.Entries, func(e Entry) bool { return e.Cell != nil && matches(e) })
	})
}
