package reports

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
)

// Tested says in a line what a run tested.
func Tested(t *checker.Tested) string {
	outcomes := func(o checker.Outcomes) string {
		return fmt.Sprintf("%d ok, %d failed, %d unknown", o.OK, o.Failed, o.Unknown)
	}
	faults, effective := "no faults", 0
	for _, f := range t.Faults {
		if f.TookEffect {
			effective++
		}
	}
	if len(t.Faults) > 0 {
		faults = fmt.Sprintf("%d of %s took effect", effective, counted(len(t.Faults), "fault"))
	}
	var activity []string
	for _, event := range slices.Sorted(maps.Keys(t.Activity)) {
		activity = append(activity, counted(t.Activity[event], strings.ReplaceAll(event, "-", " ")))
	}
	return "writes: " + outcomes(t.Writes) + "; reads: " + outcomes(t.Reads) + "; " + faults + prefixed("; ", strings.Join(activity, ", "))
}

// FaultTable returns a table of what the first faults of a run did.
func FaultTable(tested *checker.Tested, limit int) *Table {
	t := NewTable("fault", "from s", "to s", "effect", "leader", "no write s", "no read s")
	for i, f := range tested.Faults {
		if i == limit {
			t.Row(fmt.Sprintf("and %d more", len(tested.Faults)-i))
			break
		}
		effect, leader := "none", "unknown"
		if f.TookEffect {
			effect = "yes"
		}
		if f.LeaderChanged != nil {
			leader = map[bool]string{true: "changed", false: "same"}[*f.LeaderChanged]
		}
		t.Row(f.Name+prefixed(" ", strings.Join(f.Targets, " ")), Seconds(f.FromMS), Seconds(f.ToMS), effect, leader,
			Seconds(&f.WritesUnavailableMS), Seconds(&f.ReadsUnavailableMS))
	}
	return t
}

func (p *printer) faults(v *checker.Verdict) {
	if v.Tested == nil || len(v.Tested.Faults) == 0 {
		return
	}
	limit := maxFaults
	if p.Verbose {
		limit = len(v.Tested.Faults)
	}
	t := FaultTable(v.Tested, limit)
	t.fit(p.Width, "to s")
	p.WriteString("\nwhat each fault did, and for how long no write or read succeeded\n" + t.String())
	for _, n := range v.Tested.NotRestarted {
		p.WriteByte('\n')
		p.wrap("", 0, n.String()+". "+logCaption(n))
		for line := range strings.Lines(n.Log) {
			p.WriteString("  " + clean(strings.TrimSpace(line)) + "\n")
		}
	}
}

// logCaption returns the sentence above the log of a node that did not restart.
func logCaption(n checker.NotRestarted) string {
	if n.Log == "" {
		return "It left no log."
	}
	return "The end of its log:"
}
