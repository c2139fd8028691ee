package reports

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/reports/internal/naming"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// FailoverCaption returns the sentence above a FailoverTable.
func FailoverCaption(v *verdicts.Verdict) string {
	if v.Election != nil && v.Election.OfLocks {
		return "changes of holder, with the overlap of the old holder and the new one, in seconds"
	}
	return "failovers, with the overlap of each old leader and its successor, in seconds"
}

// FailoverTable returns a table of the first failovers of a verdict. If none was measured, it
// has the changes of leader, without paths and overlaps.
func FailoverTable(v *verdicts.Verdict, limit int) *Table {
	if v.Election != nil {
		return takeoverTable(v.Election, limit)
	}
	if v.Failovers == nil && v.Tested != nil {
		return LeaderTable(v.Tested, limit)
	}
	t := NewTable("old", "new", "path", "first write", "last answer", "overlap", "asked", "answered", "stale")
	for _, f := range v.Failovers {
		t.Row(f.Old+prefixed(" of ", naming.Key(v, f.Key)), f.New, pathCell(f), secondsToHundredths(f.FirstWriteMS), secondsToHundredths(f.LastAnswerMS), overlapCell(f),
			readsCell(f, f.Reads), strconv.Itoa(f.Answered+f.Writes), readsCell(f, f.StaleReads))
	}
	t.keepFirst(limit)
	if !slices.ContainsFunc(v.Failovers, func(f verdicts.Failover) bool { return pathCell(f) != "" }) {
		t.fit(0, "path")
	}
	return t
}

// writesCell stands in the place of a path for the writes that an old leader acknowledged.
const writesCell = "(writes)"

func pathCell(f verdicts.Failover) string {
	if f.OfWrites {
		return writesCell
	}
	return f.Path
}

func readsCell(f verdicts.Failover, count int) string {
	if f.OfWrites {
		return "-"
	}
	return strconv.Itoa(count)
}

func secondsToHundredths(ms *float64) string {
	if ms == nil {
		return "-"
	}
	return timetext.SecondsWithoutUnit(timetext.FromMS(*ms), 2)
}

// isWideOpen reports whether an open read could change the overlap by more than a tenth.
func isWideOpen(f verdicts.Failover) bool {
	return f.Open != nil && f.Open.OverlapMS != nil && (f.OverlapMS == nil || *f.Open.OverlapMS > *f.OverlapMS*1.1)
}

func overlapCell(f verdicts.Failover) string {
	if isWideOpen(f) {
		return secondsToHundredths(cmp.Or(f.OverlapMS, new(0.0))) + " to " + secondsToHundredths(f.Open.OverlapMS)
	}
	if f.UntilHealed {
		return secondsToHundredths(f.OverlapMS) + "+"
	}
	return secondsToHundredths(f.OverlapMS)
}

// FailoverNotes returns the sentences below a FailoverTable: how to read it, the worst and the median
// of each path, and what bounds the overlap.
func FailoverNotes(v *verdicts.Verdict) []string {
	if v.Election != nil {
		return takeoverNotes(v.Election)
	}
	if len(v.Failovers) == 0 {
		return nil
	}
	has := func(what func(verdicts.Failover) bool, text string) string {
		if slices.ContainsFunc(v.Failovers, what) {
			return text
		}
		return ""
	}
	legend := withoutEmpty(
		"The overlap runs from the successor's first write to the old leader's last answer. Asked and answered count the reads that were sent to the old leader after that write.",
		has(func(f verdicts.Failover) bool { return f.StaleReads > f.Answered }, "Stale also counts earlier reads, which missed an earlier write."),
		has(func(f verdicts.Failover) bool { return f.OverlapMS != nil && *f.OverlapMS < 0 }, "A negative overlap is the margin by which it stopped in time."),
		has(func(f verdicts.Failover) bool { return f.UntilHealed && !isWideOpen(f) }, "With +, it still answered when the fault was healed, so a longer fault may give a longer overlap."),
		has(isWideOpen, "A range ends at an answer that may have been a deposed leader's."),
	)
	notes := []string{strings.Join(legend, " ")}
	for _, o := range overlapsByPath(v) {
		notes = append(notes, asSentence(o.text))
	}
	return withoutEmpty(append(notes, v.OverlapBound)...)
}

// overlapOnPath returns the overlaps on the path of a finding's deposed leader, or else on the worst one. It is empty if
// none was measured.
func overlapOnPath(v *verdicts.Verdict, f *finding.Finding) string {
	all := overlapsByPath(v)
	if len(all) == 0 {
		return ""
	}
	return all[max(0, slices.IndexFunc(all, func(o pathOverlap) bool { return f.HasDeposedLeader() && o.path == f.Incident.Path }))].text
}

type pathOverlap struct{ path, text string }

// overlapsByPath says for each path on which an overlap or a margin was measured how bad it was, the
// worst path first.
func overlapsByPath(v *verdicts.Verdict) (overlaps []pathOverlap) {
	byPath := map[string][]verdicts.Failover{}
	worstFirst := func(a, b verdicts.Failover) int { return cmp.Compare(*b.OverlapMS, *a.OverlapMS) }
	for _, f := range v.Failovers {
		if f.OverlapMS != nil {
			byPath[pathCell(f)] = append(byPath[pathCell(f)], f)
		}
	}
	for _, f := range v.Failovers {
		hasOverlap := slices.ContainsFunc(byPath[pathCell(f)], func(known verdicts.Failover) bool { return *known.OverlapMS > 0 })
		if f.Open != nil && !hasOverlap { // no margin is the worst, then
			delete(byPath, pathCell(f))
		}
	}
	for _, all := range byPath {
		slices.SortStableFunc(all, worstFirst)
	}
	paths := slices.Sorted(maps.Keys(byPath))
	slices.SortStableFunc(paths, func(a, b string) int { return worstFirst(byPath[a][0], byPath[b][0]) })
	for _, path := range paths {
		all := byPath[path]
		text := overlapText(all[0])
		switch median := overlapText(all[(len(all)-1)/2]); {
		case median != text:
			text = fmt.Sprintf("worst %s, median %s", text, median)
		case len(all) > 1:
			text = "worst " + text
		}
		if all[0].OfWrites {
			text = "writes: " + text
		} else if path != "" {
			text = "path " + path + ": " + text
		}
		overlaps = append(overlaps, pathOverlap{path, text})
	}
	return overlaps
}

// overlapText returns an overlap or a margin in words.
func overlapText(f verdicts.Failover) string {
	switch overlap := *f.OverlapMS; {
	case overlap <= 0:
		return "margin " + spanText(-overlap)
	case f.UntilHealed || isWideOpen(f):
		return "overlap at least " + spanText(overlap)
	}
	return "overlap " + spanText(*f.OverlapMS)
}

// spanText formats a length of time that is given in milliseconds.
func spanText(ms float64) string { return timetext.Length(timetext.FromMS(ms)) }

// maxFailoverRows is how many rows the table has, unless all are asked for.
const maxFailoverRows = 15

func (p *printer) writeFailovers(v *verdicts.Verdict) {
	t := FailoverTable(v, p.limit(maxFailoverRows, math.MaxInt))
	if t.Len() == 0 {
		return
	}
	t.dropEmptyColumns()
	t.fit(p.Width, "at s", "asked", "answered")
	p.WriteByte('\n')
	p.wrap("", 0, FailoverCaption(v))
	p.WriteString(t.String())
	p.wrap("", 0, FailoverNotes(v)...)
}
