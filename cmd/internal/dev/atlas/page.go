package main

import (
	_ "embed"
	"fmt"
	"html/template"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
)

// readTables writes a table for each system with its settings: a row for each way to read, a
// column for each fault.
func readTables(done tallies) string {
	var b strings.Builder
	for _, s := range buildSections(done) {
		fmt.Fprintf(&b, "\n## %s\n", s.Heading)
		for i, t := range s.Tables {
			// What a system documents is the same for all its settings.
			showsClaims := i == 0
			columns := t.Faults
			if showsClaims {
				columns = slices.Concat([]string{"documented"}, t.Faults)
			}
			fmt.Fprintf(&b, "\n    %s\n\n| | %s |\n|---|%s\n", t.Command, strings.Join(columns, " | "), strings.Repeat("---|", len(columns)))
			for _, r := range t.Rows {
				says := r.Says
				if r.Page != "" {
					says = fmt.Sprintf("[%s](%s)", r.Says, r.Page)
				}
				fmt.Fprintf(&b, "| %s |", r.Path)
				if showsClaims {
					fmt.Fprintf(&b, " %s |", says)
				}
				for _, c := range r.Cells {
					text := c.Text
					if c.Class == checker.ClassDivergent {
						first, rest, _ := strings.Cut(text, " ")
						text = "**" + first + "** " + rest
					}
					fmt.Fprintf(&b, " %s |", text)
				}
				b.WriteString("\n")
			}
		}
	}
	return b.String()
}

// renderSummary returns a table with a row for each system with its usual settings: which ways to read were never
// stale, which were only behind, and which contradicted each other, without power loss.
func renderSummary(done tallies) string {
	var b strings.Builder
	b.WriteString("\n| system | always the newest value | sometimes behind | contradictory | acknowledged writes lost |\n|---|---|---|---|---|\n")
	for _, s := range systems {
		runs := s.sumRuns(done, s.summaryFaults(), s.settings[0])
		paths, writesLost := map[checker.Class][]string{}, ""
		for _, c := range s.claims {
			class, text := c.describeRuns(runs)
			if c.Path == writes {
				writesLost = strings.TrimSuffix(text, " lost")
			} else {
				paths[class] = append(paths[class], c.summaryName())
			}
		}
		behind := slices.Concat(paths[checker.ClassOrderedLag], paths[checker.ClassUndecided])
		fmt.Fprintf(&b, "| %s | %s | %s | %s | %s |\n", s.headingWithVersions(done),
			strings.Join(paths[checker.ClassLinearizable], ", "), strings.Join(behind, ", "), strings.Join(paths[checker.ClassDivergent], ", "), writesLost)
	}
	return b.String()
}

//go:embed page.html
var pageText string

// renderPage returns the atlas as a self-contained HTML page.
func renderPage(done tallies) (string, error) {
	t, err := template.New("page").Parse(pageText)
	if err != nil {
		return "", err
	}
	var b strings.Builder
	err = t.Execute(&b, buildSections(done))
	return b.String(), err
}
