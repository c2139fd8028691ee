package forensics

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// compareNamedControllers compares which controller the copies name. With ZooKeeper, all must name the same. With KRaft, and
// during a migration, each broker names a random broker, so a difference counts only if the files show that ZooKeeper is in use.
// It reports whether the comparison counted.
func (a *analysis) compareNamedControllers(comparison *copyComparison) bool {
	var readings []itemReading
	usesZooKeeper := comparison.hasElectionInZooKeeper
	usesKRaft := comparison.hasElectionInQuorum || isMigrating(comparison.copies)
	hasControllerZnode := false
	for _, c := range comparison.copies {
		usesZooKeeper = usesZooKeeper || c.Kind == kafkameta.ZooKeeper
		usesKRaft = usesKRaft || c.Kind == kafkameta.MetadataLog
		if c.Controller == kafkameta.Unknown {
			continue
		}
		hasControllerZnode = hasControllerZnode || c.Kind == kafkameta.ZooKeeper
		value := id(c.Controller)
		if c.Controller == kafkameta.NoLeader {
			value = "none"
		}
		readings = append(readings, c.readingOf(value, c.Lines[logfact.TheController]))
	}
	if usesKRaft || len(readings) < 2 {
		return false
	}
	history := itemHistory{seriesOf(readings), haveDifferentValues}
	current := history.current()
	switch {
	case !haveDifferentValues(current):
	case !usesZooKeeper:
		a.reserve("the brokers name different controllers, which is normal only with KRaft. With ZooKeeper, add `get /controller` from its shell")
	case !hasControllerZnode:
		a.findings = append(a.findings, findingOnControllers(Differ, current))
		a.doubt("brokers name different controllers, which is normal only during a migration to KRaft. Add `get /controller` from ZooKeeper's shell")
	default:
		a.reportDifferentControllers(history)
	}
	return usesZooKeeper
}

func haveDifferentValues(readings []itemReading) bool {
	return slices.ContainsFunc(readings, func(r itemReading) bool { return r.value != readings[0].value })
}

func (a *analysis) reportDifferentControllers(history itemHistory) {
	lasted, advice := history.judgeLasting(minLasting)
	if lasted > 0 {
		a.findings = append(a.findings, findingOnControllers(Conflict, history.current()).withDetails("; %s", lastingReason(lasted)))
		return
	}
	a.findings = append(a.findings, findingOnControllers(Differ, history.current()))
	a.doubt("%s", advice)
}

func findingOnControllers(k Kind, readings []itemReading) Finding {
	var d kafkameta.Difference
	var lines []Quote
	isQuoted := map[string]bool{}
	for _, r := range readings {
		d.Cells = append(d.Cells, kafkameta.Cell{Source: r.held.Source, Value: r.value})
		if !isQuoted[r.value] {
			lines = append(lines, Quote{r.held.File, r.line, r.held.Lines[logfact.TheController].Text})
		}
		isQuoted[r.value] = true
	}
	f := newFinding(k, "", "the copies differ on the controller: "+d.Values())
	f.Lines = lines
	return f
}
