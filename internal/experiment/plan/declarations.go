package plan

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// Declarations returns the events that say what is known in advance about the leaders and the read paths of the system.
func (p *Plan) Declarations() (events []histories.Event) {
	if only := p.Work.Offer.LeaderOnly; only.Writes || len(only.Paths) > 0 {
		events = append(events, only.Event())
	}
	names := p.Site.System.Describe().Guarantees
	if p.Site.Kind == systems.Simulator { // it sees every election
		names = append(slices.Clip(names), lexicon.AllTakeovers)
	}
	if len(names) > 0 {
		events = append(events, histories.Guarantees(names...))
	}
	ordered := xslices.Filter(p.Work.Offer.Paths, func(path systems.Path) bool { return path.OrderedPerKey })
	perKey := xslices.ConvertAll(ordered, func(path systems.Path) string { return path.Name })
	if len(perKey) > 0 {
		events = append(events, histories.OrderedPerKey(perKey...))
	}
	return events
}
