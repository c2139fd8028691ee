package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/reports/internal/naming"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Seconds formats a time of a verdict to a tenth of a second, or a shorter one to the millisecond.
func Seconds(ms *float64) string {
	if ms == nil {
		return "-"
	}
	if *ms < 100 {
		return timetext.SecondsWithoutUnit(timetext.FromMS(*ms), 3)
	}
	return timetext.SecondsWithoutUnit(timetext.FromMS(*ms), 1)
}

// Oldest formats the staleness of an episode in milliseconds.
func Oldest(e *verdicts.Episode) string {
	if e.StalenessMS == nil {
		return "-"
	}
	return Number(*e.StalenessMS)
}

// maxEpisodeRows is how many episodes a table has, unless all are asked for.
const maxEpisodeRows = 5

// episodeTable returns the worst episodes and a caption. The table is empty unless there are
// several.
func (j *Judged) episodeTable(limit int) (caption string, t *Table) {
	v := j.Verdict
	all := slices.DeleteFunc(j.Episodes(), func(e verdicts.Episode) bool { return e.IsOnlyStory() })
	t = NewTable("node", "path", "kind", "from s", "to s", "stale", "oldest ms", "fault")
	if len(all) < 2 {
		return "", t
	}
	for _, e := range all[:min(limit, len(all))] {
		t.Row(nodeCell(&e)+prefixed(" of ", naming.Key(v, e.Key)), e.Path, kindCell(&e), Seconds(e.FromMS), Seconds(e.ToMS),
			strconv.Itoa(e.StaleReads), Oldest(&e), faultNames(&e))
	}
	caption = "episodes of stale reads"
	if n := len(all) + v.MoreEpisodes; n > t.Len() {
		caption += fmt.Sprintf(" (%d of %d)", t.Len(), n)
	}
	if v.LowerBounds {
		caption += ", with lower bounds on their age"
	}
	return caption, t
}

// nodeCell names the node of an episode, or the two that contradict each other if neither is to blame.
func nodeCell(e *verdicts.Episode) string {
	var nodes []string
	blamesNobody := e.Divergence.IsTold() && e.Divergence.Blamed == ""
	if e.Kind == verdicts.EpisodeContradiction && blamesNobody && e.Divergence.Kind != divergence.Lost {
		for _, fact := range e.Divergence.Facts {
			if fact.Role == divergence.Conflicting {
				nodes = append(nodes, fact.Node)
			}
		}
	}
	return cmp.Or(strings.Join(unique(withoutEmpty(nodes...)), " or "), e.Node, "(unknown)")
}

func kindCell(e *verdicts.Episode) string {
	if e.Kind == verdicts.EpisodeContradiction && e.Divergence.IsTold() {
		return strings.ReplaceAll(string(e.Divergence.Kind), "-", " ")
	}
	if e.Open != nil && e.Kind == verdicts.EpisodeLag {
		return "maybe deposed"
	}
	return strings.ReplaceAll(string(e.Kind), "-", " ")
}

// faultNames names the faults that may have caused an episode, each name once.
func faultNames(e *verdicts.Episode) string {
	var names []string
	for _, f := range e.Faults() {
		names = xslices.AppendNew(names, f.Name)
	}
	return strings.Join(names, " or ")
}

func (p *printer) writeEpisodes(j *Judged) {
	if caption, t := j.episodeTable(p.limit(maxEpisodeRows, len(j.Verdict.Episodes))); t.Len() > 0 {
		t.dropEmptyColumns()
		t.fit(p.Width, "fault")
		p.WriteString("\n" + caption + "\n" + t.String())
	}
}

// maxTerms is how many leaders a report names.
const maxTerms = 8

// Leaders says who led when, and how exact the times are. It is empty if that is not recorded.
func Leaders(v *verdicts.Verdict) string {
	var terms []string
	doubt := 0.0
	for i, t := range v.Leaders[:min(len(v.Leaders), maxTerms)] {
		text := t.Node
		if t.Epoch != nil {
			text += fmt.Sprintf(" (epoch %d)", *t.Epoch)
		}
		if i > 0 && t.FromMS != nil && t.EarliestMS != nil {
			text += " from " + Seconds(t.FromMS) + " s"
			doubt = max(doubt, *t.FromMS-*t.EarliestMS)
		}
		terms = append(terms, text)
	}
	text := strings.Join(terms, ", ")
	switch n := len(v.Leaders); {
	case n == 1 && (v.MissingLeader != "" || slices.ContainsFunc(v.Episodes, func(e verdicts.Episode) bool { return e.Open != nil })):
		text += "; no other is recorded"
	case n == 1 && v.Tested != nil && v.Tested.LedKeys > 0:
		text += "; the cluster's leader never changed"
	case n == 1:
		text += "; the leader never changed"
	case n > maxTerms:
		text += fmt.Sprintf(" and %d more", n-maxTerms)
	}
	if doubt > 0 {
		text += "; a leader may have taken over up to " + Number(doubt) + " ms before the history shows it"
	}
	return text
}
