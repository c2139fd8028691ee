package reports

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reports/internal/grid"
	"github.com/stalemate-io/stalemate/internal/text/junit"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// CompareJUnit writes many runs as test results: a suite for each kind of trouble,
// with a case for each requirement of each system. If runs broke it, the case is
// a failure; if none did but some are undecided, it is an error. c must have a Ruling.
func CompareJUnit(w io.Writer, c *Comparison) error {
	var suites []junit.Suite
	add := func(c junit.Case) {
		if n := len(suites); n == 0 || suites[n-1].Name != c.Class {
			suites = append(suites, junit.Suite{Name: c.Class})
		}
		suites[len(suites)-1].Add(c)
	}
	for i := range c.Ruling.Answers {
		a := &c.Ruling.Answers[i]
		name := a.name()
		excuse := ""
		if a.Counts() == verdicts.Holds && a.Allowed > 0 {
			excuse = a.Excused
		}
		system := a.System
		if !c.isSimulated() { // only with real nodes is a system judged both with and without a guard
			system = a.column()
		}
		text := fmt.Sprintf("%s requires of %s under %s: %s. %s runs; %s", from(a.From), grid.Subject(a.System, a.GuardOff), a.Trouble, name, a.tally(), c.explainUnmet(a))
		add(answeredCase(a.Trouble, system+" "+name, a.Counts(), excuse, "violated", junit.Result{
			Message: clean(a.tally() + " runs" + prefixed("; ", c.explainUnmet(a))),
			Text:    clean(text) + storyParagraphs(c.divergenceStoryFor(a)),
		}))
	}
	for _, missing := range c.missingCases() {
		add(missing)
	}
	return junit.Write(w, "stalemate compare", suites)
}

func anomalyRuns(r CompareRow) string { return cmp.Or(strings.Join(anomalyCounts(r), ", "), "none") }

// CompareMarkdown writes many runs as a job summary: the result and its reasons, and the table of troubles by systems. Their
// stories, the requirements and the read paths are folded away.
func CompareMarkdown(w io.Writer, c *Comparison) error {
	m := &markdown{room: MaxMarkdown - roomForEnd}
	o := c.Opening()
	g := grid.Of(c.Troubles)
	m.oneScreen(
		section{always, func(m *markdown) {
			m.part("## stalemate" + cmp.Or(prefixed(" compare: ", inline(o.Answer)), ": troubles by systems") + "\n\n")
		}},
		section{essential, func(m *markdown) { m.labelled("- ", o.Reasons) }},
		section{important, func(m *markdown) { m.paragraphs(o.Gaps...) }},
		section{always, func(m *markdown) { m.troubleTable(g) }},
		section{useful, func(m *markdown) { m.troubleLegend(g) }},
		section{folded, func(m *markdown) { m.comparisonDetails(c, g) }},
	)
	return m.write(w, "tables", "The JSON report contains everything.")
}

func (m *markdown) comparisonDetails(c *Comparison, g grid.Grid) {
	if len(g.Rows) > 0 {
		m.labelled("- ", g.Glossary())
	}
	for _, r := range g.Rows {
		m.troubleStories(r)
	}
	if c.Ruling != nil {
		m.part("## Requirements\n\n")
		m.table(c.Ruling.table())
	}
	if len(c.Rows) > 0 {
		m.part("## All read paths\n\n")
	}
	for _, paths := range c.PathTables() {
		m.part("### " + inline(paths.Title) + "\n\n")
		m.table(paths.Table)
	}
}

// CompareTable has the rows of one kind of trouble, or of one simulated system.
type CompareTable struct {
	Title string
	Table *Table
}

// PathTables returns the rows as a table for each kind of trouble. A simulated comparison has a
// table for each system instead, because the simulator gives the systems different faults.
func (c *Comparison) PathTables() (all []CompareTable) {
	for _, group := range groupRows(c.Rows, c.isSimulated()) {
		t := NewTable(group.labelHeading(), "path", "promise", "", "linear", "lag", "diverge", "undecided", "stale", "worst ms", "behind", "never", "anomalies")
		for _, r := range group.rows {
			word := "held"
			if r.Broken > 0 {
				word = "BROKEN"
			}
			t.Row(group.label(r), r.Path, r.promise(), word, fmt.Sprint(r.Linearizable), fmt.Sprint(r.OrderedLag), fmt.Sprint(r.Divergent), fmt.Sprint(r.Undecided),
				r.stale(), fmt.Sprintf("%.0f", r.LagWorstMS), fmt.Sprintf("%.0f", r.BehindMax), fmt.Sprint(r.NeverConverged), anomalyRuns(r))
		}
		all = append(all, CompareTable{group.title, t})
	}
	return all
}
