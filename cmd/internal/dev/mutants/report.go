package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
)

// mutantStatus is what became of a mutant.
type mutantStatus int

const (
	caught    mutantStatus = iota
	explained              // it survived, and an entry says why
	survived               // it differed from the original in tests, and they passed
	unreached              // it differed in no test
	fates
)

func (f mutantStatus) String() string {
	return [...]string{"caught", "explained", "survived", "unreached"}[f]
}

func (m *mutant) status() mutantStatus {
	switch {
	case m.caughtBy != "":
		return caught
	case m.argument != "":
		return explained
	case m.passed > 0:
		return survived
	}
	return unreached
}

// printReport names the mutants that need a test, or all if verbose, and counts the mutants of each file. It
// returns how many need a test.
func printReport(w io.Writer, mutants []*mutant, verbose bool) (int, error) {
	var files []string
	counts := map[string][fates]int{}
	for _, m := range mutants {
		f := m.status()
		switch {
		case f == survived || f == unreached:
			fmt.Fprintf(w, "%v\tline %d\t%s\n", f, m.line, m.name())
		case verbose && f == caught:
			fmt.Fprintf(w, "%v\tline %d\t%s\tby %s\n", f, m.line, m.name(), m.caughtBy)
		case verbose:
			fmt.Fprintf(w, "%v\tline %d\t%s\t%s\n", f, m.line, m.name(), m.argument)
		}
		files = append(files, m.file)
		for _, row := range []string{m.file, "all"} {
			c := counts[row]
			c[f]++
			counts[row] = c
		}
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintf(t, "mutants\t%v\t%v\t%v\t%v\t  file\n", caught, explained, survived, unreached)
	for _, row := range append(slices.Compact(files), "all") {
		c := counts[row]
		fmt.Fprintf(t, "%d\t%d\t%d\t%d\t%d\t  %s\n", c[caught]+c[explained]+c[survived]+c[unreached], c[caught], c[explained], c[survived], c[unreached], row)
	}
	return counts["all"][survived] + counts["all"][unreached], t.Flush()
}

// leftIn returns the names of the mutants that need a test according to a report.
func leftIn(report string) map[string]bool {
	names := map[string]bool{}
	for line := range strings.SplitSeq(report, "\n") {
		if f := strings.Split(line, "\t"); len(f) == 3 && (f[0] == survived.String() || f[0] == unreached.String()) {
			names[f[2]] = true
		}
	}
	return names
}
