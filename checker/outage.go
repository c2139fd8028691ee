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

// measureOutages sets v.Outages and v.LongestOutage, if all operations of h have times. cutOff has
// the writes that a cut-off node acknowledged. Such a write does not end an outage if it was lost.
//
// If few requests succeeded even without faults, the history shows little. v then gets the doubt
// CodeStarved, which turns a pass into undecided.
func (v *draft) measureOutages(h *histories.History, d *catalog.Descriptor, cutOff loss.CutOffWrites) {
	cluster := outage.Cluster{History: h, Roles: d.RolesIn(h), ValuesAreLeaders: d.ValuesAreLeaders, HasBrokers: d.ValuesAreLeaders || d.Subject == verdicts.OfMessages}
	found, timed := cluster.Measure(cutOff.Lost)
	if !timed {
		return
	}
	v.Outages = []verdicts.Outage{}
	for _, p := range found.Periods {
		v.Outages = append(v.Outages, outageOf(&p))
	}
	slices.SortStableFunc(v.Outages, func(a, b verdicts.Outage) int { return cmp.Compare(*a.FromMS, *b.FromMS) })
	v.LongestOutage = &verdicts.LongestOutage{MS: words.MS(found.Longest), MostMS: words.MS(found.LongestPossible)}
	// The upper bound must also allow for the writes that are only possibly lost. MaybeLost has these
	// writes in addition to the lost ones.
	if len(cutOff.MaybeLost) > len(cutOff.Lost) {
		if possible := words.MS(cluster.LongestPossibleOfWrites(cutOff.MaybeLost)); possible > v.LongestOutage.MostMS {
			v.LongestOutage.MostMS = possible
			v.LongestOutage.IfWritesLost = true
		}
	}
	if found.Starved != "" {
		v.Doubt(verdicts.CodeStarved, found.Starved)
	}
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
