package forensics

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func (r *Report) setSummaryAndReason() {
	var found []string
	for i, f := range r.Findings {
		isSafeguard := f.Kind == Fenced || f.Kind == Refused
		if !isSafeguard && (i == 0 || f.Kind != r.Findings[i-1].Kind || f.Kind == Roles) {
			found = append(found, f.Summary)
		}
	}
	switch {
	case found != nil:
		r.Summary = found[0]
	case r.Verdict == Undecided:
		r.Summary = "these files do not show whether the nodes agreed"
	case r.hasUncomparedCopies:
		r.Summary = "one order of changes explains what could be compared"
		found = []string{r.Summary}
	default:
		r.Summary = "one order of changes explains what these nodes wrote"
		found = []string{r.Summary}
	}
	found = xslices.AppendNew(found, r.Because)
	r.Reason = joinClauses(append(found, r.Reservations...)...)
}

// stillLeadingFirst sorts the brokers that still lead a partition before the other nodes that are behind.
func stillLeadingFirst(x, y Finding) int {
	stillLeads := func(f *Finding) bool { return f.Kind == Behind && f.successor != "" }
	return xslices.TrueFirst(stillLeads(&x), stillLeads(&y))
}

// joinClauses joins the non-empty texts with semicolons.
func joinClauses(texts ...string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return text == "" }), "; ")
}

// episodeKinds has the kinds of findings that can be an incident.
var episodeKinds = map[Kind]verdicts.EpisodeKind{
	Conflict: verdicts.EpisodeContradiction, Zombie: verdicts.EpisodeContradiction, Regress: verdicts.EpisodeContradiction, Fork: verdicts.EpisodeContradiction,
	LostRecords: verdicts.EpisodeRolledBack, StaleLeader: verdicts.EpisodeDeposedLeader, Deposed: verdicts.EpisodeDeposedLeader,
	Lost: verdicts.EpisodeLag, Behind: verdicts.EpisodeLag,
}

// incidentOf tells the first such finding as a history's verdict would, or returns nil. Logs have no reads to count.
func incidentOf(findings []Finding) *verdicts.Incident {
	i := slices.IndexFunc(findings, func(f Finding) bool { return episodeKinds[f.Kind] != "" })
	if i < 0 {
		return nil
	}
	f := findings[i]
	e := verdicts.Episode{Node: f.node, Kind: episodeKinds[f.Kind], Key: f.Partition, Text: f.Text}
	if e.Kind == verdicts.EpisodeDeposedLeader {
		e.DeposedLeader = true
		e.Evidence = verdicts.EvidenceClaimed
	}
	if f.successor != "" {
		e.Successor = &verdicts.Term{Node: f.successor}
	}
	return &verdicts.Incident{Episode: e}
}
