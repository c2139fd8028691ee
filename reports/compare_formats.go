package reports

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/junit"
)

// CompareJUnit writes many runs as test results: a suite for each kind of trouble,
// with a case for each read path of each system. If runs broke a promise, the case is
// a failure; if none did but some are undecided, it is an error. With a ruling there
// is a case for each request instead, and the requests decide.
func CompareJUnit(w io.Writer, c *Comparison) error {
	rows, ruling := c.Rows, c.Ruling
	var suites []junit.Suite
	add := func(c junit.Case) {
		if n := len(suites); n == 0 || suites[n-1].Name != c.Class {
			suites = append(suites, junit.Suite{Name: c.Class})
		}
		suites[len(suites)-1].Add(c)
	}
	if ruling != nil {
		for i := range ruling.Answers {
			a := &ruling.Answers[i]
			name := a.name()
			excuse := ""
			if a.Counts() == checker.Holds && a.Allowed > 0 {
				excuse = a.Excused
			}
			add(answeredCase(a.Trouble, a.System+" "+name, a.Counts(), excuse, "violated", junit.Result{
				Message: a.tally() + " runs",
				Text:    clean(fmt.Sprintf("%s requires of %s under %s: %s. %s runs; %s", a.From, a.System, a.Trouble, name, a.tally(), a.worst())),
			}))
		}
		rows = nil
	}
	for _, r := range rows {
		answer, said := checker.Holds, junit.Result{Text: clean(rowText(r))}
		switch {
		case r.Broken > 0:
			answer, said.Message = checker.Violated, fmt.Sprintf("the promise was broken in %d of %d runs", r.Broken, r.Runs)
		case r.Undecided > 0 && r.Promise != checker.None:
			answer, said.Message = checker.Undecided, fmt.Sprintf("%d of %d runs are undecided", r.Undecided, r.Runs)
		}
		add(answeredCase(r.Trouble, fmt.Sprintf("%s %s: %s", r.System, r.Path, r.promise()), answer, "", "promise broken", said))
	}
	for _, missing := range c.missingCases() {
		add(missing)
	}
	return junit.Write(w, "stalemate compare", suites)
}

// rowText returns everything about a row, for readers who see nothing else.
func rowText(r CompareRow) string {
	return fmt.Sprintf("Under %s, the path %s of %s promised %s. Of %d runs %d were linearizable, %d ordered lag, %d divergent, %d undecided; "+
		"%s of the reads were stale, the worst by %.0f ms and %.0f versions; in %d runs a node stayed wrong. Runs with anomalies: %s.",
		r.Trouble, r.Path, r.System, r.promise(), r.Runs, r.Linearizable, r.OrderedLag, r.Divergent, r.Undecided,
		r.stale(), r.LagWorstMS, r.BehindMax, r.NeverConverged, anomalyRuns(r))
}

func anomalyRuns(r CompareRow) string {
	var out []string
	for _, kind := range slices.Sorted(maps.Keys(r.Anomalies)) {
		out = append(out, fmt.Sprintf("%s %d", kind, r.Anomalies[kind]))
	}
	if len(out) == 0 {
		return "none"
	}
	return strings.Join(out, ", ")
}

// CompareMarkdown writes many runs as a job summary: a table for each kind of
// trouble, after the requests of the policy, if there is one.
func CompareMarkdown(w io.Writer, c *Comparison) error {
	rows, ruling := c.Rows, c.Ruling
	m := &markdown{room: MaxMarkdown - roomForEnd}
	broken := 0
	for _, r := range rows {
		if r.Broken > 0 {
			broken++
		}
	}
	answer := "every promise held"
	if broken > 0 {
		answer = fmt.Sprintf("%d of %d rows broke a promise", broken, len(rows))
	}
	if ruling != nil {
		answer = "policy " + inline(ruling.Policy) + ": " + answerWord(ruling.Answer)
	}
	switch {
	case len(c.Failed) > 0 && len(rows) == 0:
		answer = "ERROR, every run failed"
	case len(c.Failed) > 0:
		answer = fmt.Sprintf("ERROR, %d of the runs failed; in the others, %s", len(c.Failed), answer)
	}
	m.part("## stalemate compare: " + answer + "\n\n")
	for _, line := range c.missing() {
		m.part(inline(line) + "\n\n")
	}
	if ruling != nil {
		m.table(ruling.table())
		for i := range ruling.Answers {
			if worst := ruling.Answers[i].worst(); worst != "" {
				m.part("- " + inline(fmt.Sprintf("%s under %s, %s", ruling.Answers[i].System, ruling.Answers[i].Trouble, worst)) + "\n")
			}
		}
		for _, note := range ruling.Notes {
			m.part("- " + inline(note) + "\n")
		}
		m.part("\n")
	}
	for i := 0; i < len(rows); {
		n := i
		for n < len(rows) && rows[n].Trouble == rows[i].Trouble {
			n++
		}
		m.part("### " + inline(rows[i].Trouble) + "\n\n")
		t := NewTable("system", "path", "promise", "", "linear", "lag", "diverge", "undecided", "stale", "worst ms", "behind", "never", "anomalies")
		for _, r := range rows[i:n] {
			word := "held"
			if r.Broken > 0 {
				word = "BROKEN"
			}
			t.Row(r.System, r.Path, r.promise(), word, fmt.Sprint(r.Linearizable), fmt.Sprint(r.OrderedLag), fmt.Sprint(r.Divergent), fmt.Sprint(r.Undecided),
				r.stale(), fmt.Sprintf("%.0f", r.LagWorstMS), fmt.Sprintf("%.0f", r.BehindMax), fmt.Sprint(r.NeverConverged), anomalyRuns(r))
		}
		m.table(t)
		i = n
	}
	return m.write(w, "tables", "The JSON report contains everything.")
}
