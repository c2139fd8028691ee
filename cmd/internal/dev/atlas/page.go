package main

import (
	_ "embed"
	"fmt"
	"html/template"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// renderSummary returns a table with a row for each system with its usual settings: which ways to read were never
// stale, which were only behind, and which contradicted each other, without power loss.
func renderSummary(done tallies) string {
	var b strings.Builder
	b.WriteString("\n| system | always the newest value | sometimes behind | contradictory | acknowledged writes lost |\n|---|---|---|---|---|\n")
	for _, s := range systems {
		runs := s.sumRuns(done, s.summaryFaults(), s.settings[0])
		paths, writesLost := map[verdicts.Class][]string{}, ""
		for _, c := range s.claims {
			class, text := c.describeRuns(runs)
			if c.Path == writes {
				writesLost = strings.TrimSuffix(text, " lost")
			} else {
				paths[class] = append(paths[class], c.summaryName())
			}
		}
		behind := slices.Concat(paths[verdicts.ClassOrderedLag], paths[verdicts.ClassUndecided])
		fmt.Fprintf(&b, "| %s | %s | %s | %s | %s |\n", s.headingWithVersions(done),
			strings.Join(paths[verdicts.ClassLinearizable], ", "), strings.Join(behind, ", "), strings.Join(paths[verdicts.ClassDivergent], ", "), writesLost)
	}
	return b.String()
}

//go:embed page.html
var pageText string

// renderPage returns the atlas as a self-contained HTML page.
func renderPage(done tallies) (string, error) {
	var b strings.Builder
	err := template.Must(template.New("page").Parse(pageText)).Execute(&b, buildSections(done))
	return b.String(), err
}
