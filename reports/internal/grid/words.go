package grid

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/systems"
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
	if g.hasEntry(Entry.showsLag) {
		text += " Real runs also give the age of the oldest answer."
	}
	if g.hasEntry(func(e Entry) bool { return e.untestedRuns() > 0 }) {
		text += " A run whose faults never triggered the trouble has not tested it, and is not counted."
	}
	if g.hasEntry(func(e Entry) bool { return e.Place == systems.Simulator }) {
		text += " " + DifferentFaults
	}
	return text
}

// Moral holds whatever was run.
const Moral = "With Kafka's guards, most troubles give only lag. The exception is a reordered push, against which there is no guard."

// Findings says under which troubles the brokers of each column diverged. It is silent on a column without a decided run.
func (g Grid) Findings() string {
	var clauses []string
	for n, head := range g.Columns {
		var diverged []string
		decided := 0
		for _, r := range g.Rows {
			e := r.Entries[n]
			if e.Cell != nil {
				decided += e.testedRuns() - e.testedRunsWith(checker.ClassUndecided)
			}
			if e.Class() == checker.ClassDivergent {
				diverged = append(diverged, r.Trouble)
			}
		}
		if head == push {
			head = guardedPush
		}
		if len(diverged) > 0 {
			clauses = append(clauses, head+" diverged under "+english.List(slices.Compact(diverged)))
		} else if decided > 0 {
			clauses = append(clauses, head+" did not diverge")
		}
	}
	if len(clauses) == 0 {
		return ""
	}
	return "Going by the brokers' caches, " + strings.Join(clauses, "; ") + "."
}

// Glossary explains the table to a reader who knows only Kafka.
func (g Grid) Glossary() []string {
	all := []string{"Clients move the leaders of partitions, and ask each broker who leads: that is the read path broker. " +
		"Linearizable: no answer was old. Ordered lag: some were, but one order of the changes explains them all. " +
		"Divergent: a broker skipped a change, went back, or stayed wrong."}
	if !g.hasSystem(push) && !g.hasSystem(kraft) {
		return all
	}
	return append(all,
		"push and kraft are stalemate's small models of Kafka. In push, a controller writes each change to ZooKeeper, which is the real one unless "+
			"the run is simulated, and pushes it to each broker. In kraft, brokers fetch one ordered log.",
		"A guard is a protection that Kafka has. The column push has all of them. A trouble switches off the one that prevents it, "+
			"to show what that guard is for; --guards-on keeps it on. A dash means that no guard was switched off.",
		"The read paths quorum and leader are additions of these models. Real KRaft has no linearizable read.")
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
