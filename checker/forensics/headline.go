package forensics

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
)

// reason returns the sentence with which the report begins. Roles and dropped records come first.
func (a *analysis) reason() string {
	r := &a.report
	news := clauses(a.news...)
	switch {
	case r.Verdict == Undecided && slices.Contains(a.news, r.Because):
		return news
	case r.Verdict == Undecided:
		return clauses(news, r.Because)
	case r.Divergences() > r.Counts[LostRecords]:
		return clauses(news, "no single order of changes explains what these nodes wrote")
	case r.Verdict == OrderedLag && r.Counts[Deposed] == 0:
		return clauses("one order of changes explains what these nodes wrote, and some were behind", news)
	case r.Verdict != OneOrder:
		return news
	case news != "":
		return "it explains what these nodes wrote, but " + news
	}
	return "it explains what these nodes wrote; they may still have been behind in ways that these files do not show"
}

// clauses joins the texts that are not empty.
func clauses(texts ...string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return text == "" }), "; ")
}

// episodeKinds has the kinds of findings that can be an incident.
var episodeKinds = map[Kind]checker.EpisodeKind{
	Conflict: checker.EpisodeContradiction, Zombie: checker.EpisodeContradiction, Regress: checker.EpisodeContradiction, Fork: checker.EpisodeContradiction,
	LostRecords: checker.EpisodeRolledBack, StaleLeader: checker.EpisodeDeposedLeader, Deposed: checker.EpisodeDeposedLeader,
	Lost: checker.EpisodeLag, Behind: checker.EpisodeLag,
}

// incidentOf tells the first such finding as a history's verdict would, or returns nil. Logs have no reads to count.
func incidentOf(findings []Finding) *checker.Incident {
	i := slices.IndexFunc(findings, func(f Finding) bool { return episodeKinds[f.Kind] != "" })
	if i < 0 {
		return nil
	}
	f := findings[i]
	e := checker.Episode{Node: f.node, Kind: episodeKinds[f.Kind], Key: f.Partition, Text: f.Text}
	if e.Kind == checker.EpisodeDeposedLeader {
		e.DeposedLeader = true
		e.Evidence = checker.EvidenceClaimed
	}
	if f.successor != "" {
		e.Successor = &checker.Term{Node: f.successor}
	}
	return &checker.Incident{Episode: e}
}
