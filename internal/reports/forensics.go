package reports

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/stalemate-io/stalemate/internal/forensics"
	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// Forensics writes what Kafka's logs show as text: the result in one sentence, each
// finding with the lines that show it, the nodes that appear in the files, how the
// files were understood, and what they cannot show. A brief text has only the lines of the
// first finding, and does not list the kinds of lines that were skipped.
func Forensics(w io.Writer, r *forensics.Report, o TextOptions) error {
	p := newPrinter(o)
	final := finalOfLogs(r)
	summary, reservations := logsHeadline(r, final)
	p.firstLine(Result(final.Answer), summary)
	p.writeReservations(reservations)
	p.writeDifferences(r.Differences, closingNotesOn(r.Differences))
	p.labelled("input: ", r.Input)
	shown, left := map[forensics.Kind]int{}, 0
	for i, f := range r.Findings {
		if shown[f.Kind]++; shown[f.Kind] > p.limit(mostFindings(f.Kind), forensics.MaxFindings) {
			left++
			continue
		}
		if p.Brief && i > 0 { // one proof is enough
			f.Lines = nil
		}
		p.finding(r, f)
	}
	for _, n := range r.Counts {
		left += max(0, n-forensics.MaxFindings)
	}
	lacksLines := p.Brief && len(r.Findings) > 1
	switch {
	case left > 0 && p.Verbose:
		fmt.Fprintf(p, "\nand %s of these kinds\n", counted(left, "more finding"))
	case left > 0 && lacksLines:
		fmt.Fprintf(p, "\nto see %s and the lines of each, add --verbose or --json\n", counted(left, "more finding"))
	case left > 0:
		fmt.Fprintf(p, "\nto see %s, add --verbose or --json\n", counted(left, "more finding"))
	case lacksLines:
		p.WriteString("\nto see the lines of each finding, add --verbose or --json\n")
	}
	if t := heard(r); t.Len() > 0 {
		p.WriteString("\n" + t.String())
	}
	p.WriteByte('\n')
	p.wrap("verdict on divergence: ", 2, logsVerdict(r))
	p.files(r.Files)
	for _, text := range r.Warnings {
		if !slices.Contains(r.Doubts, text) { // the headline has those
			p.wrap("warning: ", 9, text)
		}
	}
	p.wrap(notChecked, 2, r.NotChecked...)
	return p.flush(w)
}

// notChecked introduces something that the files cannot show.
const notChecked = "not checked: "

// heard returns a table with a row for each node that appears in the files.
func heard(r *forensics.Report) *Table {
	t := NewTable("node", "partitions", "changes of leader epoch")
	for _, ob := range r.Observers {
		t.Row(ob.Name, fmt.Sprint(ob.Partitions), fmt.Sprint(ob.Changes))
	}
	return t
}

func (p *printer) finding(r *forensics.Report, f forensics.Finding) {
	color := ""
	if f.Kind.Divergence() || f.Concern == forensics.LastingLag {
		color = red
	}
	p.title(color, findingHead(r, f))
	p.wrap("  ", 2, f.Text)
	for _, q := range f.Lines {
		p.wrap("    ", 6, fmt.Sprintf("%s:%d: %s", q.File, q.Line, q.Text))
	}
}

func findingHead(r *forensics.Report, f forensics.Finding) string {
	if n := r.Counts[f.Kind]; n > 1 {
		return fmt.Sprintf("%s (one of %d)", f.Kind, n)
	}
	return string(f.Kind)
}

// files writes how much of the files was understood: for all together, or for each.
func (p *printer) files(files []forensics.File) {
	if !p.Verbose && len(files) > 1 {
		all := forensics.File{Name: fmt.Sprintf("%d files", len(files))}
		kinds := map[string]int{}
		for _, f := range files {
			all.Lines += f.Lines
			all.Facts += f.Facts
			for _, o := range f.Ignored {
				kinds[o.Kind] += o.Count
			}
		}
		for kind, n := range kinds {
			all.Ignored = append(all.Ignored, kafkalogs.Other{Kind: kind, Count: n})
		}
		slices.SortFunc(all.Ignored, func(a, b kafkalogs.Other) int { return cmp.Or(b.Count-a.Count, cmp.Compare(a.Kind, b.Kind)) })
		files = []forensics.File{all}
	}
	for _, f := range files {
		p.wrap("", 2, fmt.Sprintf("%s: %s, %d of them about leadership.", f.Name, counted(f.Lines, "line"), f.Facts))
		if p.Brief {
			continue
		}
		for i, o := range f.Ignored {
			if i == mostIgnored && !p.Verbose {
				fmt.Fprintf(p, "  and lines of %s more; --json lists them\n", counted(len(f.Ignored)-mostIgnored, "kind"))
				break
			}
			p.wrap("  skipped: ", 4, fmt.Sprintf("%d × %s", o.Count, o.Kind))
		}
	}
}

// mostIgnored is the maximum number of kinds of ignored lines that are shown.
const mostIgnored = 3

var counted = english.Count
