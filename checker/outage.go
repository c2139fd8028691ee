package checker

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/loss"
	"github.com/stalemate-io/stalemate/checker/internal/outage"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// measuredOutages is the zero value unless all operations of a history have times.
type measuredOutages struct {
	all     []verdicts.Outage
	longest *verdicts.LongestOutage
	// doubts is set if few requests succeeded even without faults, so that the history shows little.
	doubts []verdicts.Note
}

// measureOutages finds the periods in which no request succeeded. cutOff has the writes that a cut-off node
// acknowledged. Such a write does not end an outage if it was lost.
func measureOutages(h *histories.History, d *catalog.Descriptor, cutOff loss.CutOffWrites) (m measuredOutages) {
	cluster := outage.Cluster{History: h, Roles: d.RolesIn(h), ValuesAreLeaders: d.ValuesAreLeaders, HasBrokers: d.ValuesAreLeaders || d.Subject == verdicts.OfMessages}
	found, timed := cluster.Measure(cutOff.Lost)
	if !timed {
		return m
	}
	m.all = []verdicts.Outage{}
	for _, p := range found.Periods {
		m.all = append(m.all, outageOf(&p))
	}
	slices.SortStableFunc(m.all, func(a, b verdicts.Outage) int { return cmp.Compare(*a.FromMS, *b.FromMS) })
	m.longest = &verdicts.LongestOutage{MS: words.MS(found.Longest), MostMS: words.MS(found.LongestPossible)}
	// The upper bound must also allow for the writes that are only possibly lost. MaybeLost has these
	// writes in addition to the lost ones.
	if len(cutOff.MaybeLost) > len(cutOff.Lost) {
		if possible := words.MS(cluster.LongestPossibleOfWrites(cutOff.MaybeLost)); possible > m.longest.MostMS {
			m.longest.MostMS = possible
			m.longest.IfWritesLost = true
		}
	}
	if found.Starved != "" {
		m.doubts = []verdicts.Note{{Code: verdicts.CodeStarved, Text: found.Starved}}
	}
	return m
}

func outageOf(p *outage.Period) verdicts.Outage {
	o := verdicts.Outage{
		Of: p.Service, FromMS: new(words.MS(p.From)), ToMS: new(words.MS(p.To)), LengthMS: words.MS(p.To - p.From),
		Majority: p.Majority, OnlyNodesTried: p.OnlyNodesTried, LostWrites: p.LostWrites,
	}
	for _, f := range p.Faults {
		o.Faults = append(o.Faults, verdicts.OutageFault{Fault: faultOf(&f.FaultSpan), Whole: f.Whole, OnlyTargetsAsked: f.OnlyTargetsAsked, Majority: f.Majority})
	}
	o.Text = o.Describe()
	return o
}
