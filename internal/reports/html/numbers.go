package html

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// numbersView has the tables and plots of the page. Each table has its heads in the first row.
type numbersView struct {
	Requirements, Paths, Nodes, Convergence, Failovers, Faults [][]string
	RulingNotes, FailoverNotes                                 []string
	HasTogether, IsLogShort                                    bool
	RecordsBehind, Confirmed, Leaders, Tested, NodesOf         string
	Log                                                        string // what the system's own log adds
	NotRestarted                                               []verdicts.NotRestarted
	Episodes                                                   []verdicts.Episode
	Outages                                                    []outage
	Staleness                                                  []*plot
	Plots                                                      []*plot
}

// minPlotted is the fewest operations whose latency and rate are worth a plot, and minStalePlotted the fewest stale reads.
const (
	minPlotted      = 200
	minStalePlotted = 10
)

func newNumbersView(in Input, d *picture) numbersView {
	v := in.Verdict
	j := in.judged()
	n := numbersView{
		Paths: j.PathTable().Rows(), Convergence: reports.ConvergenceTable(v, maxListed).Rows(),
		Failovers: reports.FailoverTable(v, maxListed).Rows(), FailoverNotes: reports.FailoverNotes(v),
		HasTogether: v.Paths[verdicts.Together] != nil, RecordsBehind: reports.RecordsBehind(v), Confirmed: reports.Confirmed(v), Leaders: reports.Leaders(v),
		Tested: reports.Checked(v), Episodes: listedEpisodes(in), Outages: newOutages(v), Staleness: d.staleness(),
	}
	if first := pathsOf(in)[0]; first.Verdict.StaleReads > 0 && len(first.Verdict.Nodes) > 1 {
		n.Nodes = reports.NodeTable(v, first.Verdict).Rows()
		n.NodesOf = first.Name
	}
	if reports.ListsRequirements(j.Ruling) {
		n.Requirements = reports.RequirementTable(j.Ruling).Rows()
		n.RulingNotes = reports.RulingNotes(j.Ruling)
	}
	if v.WithLog != nil {
		n.Log = reports.WithLogText(v)
		n.IsLogShort = !v.WithLog.Complete
	}
	if v.Tested != nil {
		n.Tested = reports.Tested(v.Tested)
		n.Faults = reports.FaultTable(v.Tested, maxListed).Rows()
		n.NotRestarted = v.Tested.NotRestarted
	}
	if v.Election != nil {
		n.Tested = reports.ElectionTested(v.Election)
	} else if len(in.History.Operations) >= minPlotted {
		n.Plots = slices.DeleteFunc([]*plot{d.latency(), d.rate()}, func(p *plot) bool { return p == nil })
	}
	return n
}
