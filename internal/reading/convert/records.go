package convert

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/infer"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// records is what package split has found in the files of a history.
type records struct {
	table *table.Table
	// format and syntax describe the last file.
	format string
	syntax split.Syntax
	// account has the notes on the formats, and counts the lines that are not in the table.
	account plan.Account
	// isPartial is set if some file is not known to be complete, and isUntimed if its format has no invokes.
	isPartial, isUntimed bool
	// lists are the members of JSON documents that have the records, and members are the others.
	lists   []string
	members []histories.Field
	// openLines has the last line of each file in which that has no line end.
	openLines map[string]int
	// openRows are the rows of these lines.
	openRows []int
	// recipe says how to read a file that a known tool wrote. It may be empty.
	recipe string
}

// splitSources puts the records of all sources into one table. After an error, the result has the records before it.
func (in *input) splitSources(o Options) (*records, error) {
	all := newRecords()
	hadLeapDay := in.calendar.HasLeapDay()
	for i := range in.sources {
		if in.sources[i].Reopen == nil {
			return all, errPipeIsGone
		}
		err := in.sources[i].WithText(func(t split.Text) error { return all.addFile(o, t, in.cutLines[t.Name], math.MaxInt) })
		if err != nil {
			return all, err
		}
	}
	if in.calendar.HasLeapDay() != hadLeapDay { // the days of March that were read before February 29 have the wrong date
		return in.splitSources(o)
	}
	return all, nil
}

// recordsFor returns the records of the sources. They are split again only if the options change the result.
func (in *input) recordsFor(o Options) (*records, error) {
	splitBy := mapping.Mapping{Patterns: o.Patterns, Fields: map[string]string{"list": o.Fields["list"]}}.FormatFlags()
	if known := in.cache[splitBy]; known != nil {
		return known, nil
	}
	all, err := in.splitSources(o)
	if err == nil {
		in.cache[splitBy] = all
	}
	return all, err
}

// leaveOutCutLine reports whether an error is about a last line without an end, and leaves that out from then on.
func (in *input) leaveOutCutLine(all *records, err error) bool {
	const maxLinesOfOneRecord = 2 // with a header
	bad, ok := errors.AsType[*histories.InputError](err)
	if !ok || bad.Line <= maxLinesOfOneRecord {
		return false
	}
	if bad.Line != all.openLines[bad.File] || in.cutLines[bad.File] != 0 {
		return false
	}
	in.cutLines[bad.File] = bad.Line
	clear(in.cache)
	return true
}

// decide returns the plan for the records. It asks nothing about the further fields of our own format.
func (all *records) decide(s plan.Settings, a *plan.Account) (*plan.Plan, error) {
	if isFromRecorder(all.table) {
		s.Ignore = slices.Concat(s.Ignore, remarks)
	}
	s.HasHeader = all.syntax.Comma != 0
	p, err := infer.Decide(all.table, s, a)
	p.IsUntimed = p.IsUntimed || all.isUntimed
	if p.HasOwnNames && p.Kind == vocab.Requests {
		a.Questions = slices.DeleteFunc(a.Questions, func(q *mapping.Question) bool { return isOwnField(q.Field) && !q.NeedsUser })
	}
	return p, err
}

// isFromRecorder reports whether the records begin with the fields that our recorder writes, in its order.
func isFromRecorder(t *table.Table) bool {
	return strings.HasPrefix(strings.Join(t.Names(), " "), "index time process type f ")
}

// checkOpenRows returns an error if a last line without an end has no function. It must not be skipped like a summary.
func (all *records) checkOpenRows(p *plan.Plan) error {
	for _, row := range all.openRows {
		if p.Has(vocab.Function) && p.Fields[vocab.Function].At(row).IsNil() && !p.HasCalls {
			return all.table.Errorf(row, "expected a function in the last line, which has no line end")
		}
	}
	return nil
}

// errEnough ends the splitting of a text of which only the first records are needed.
var errEnough = errors.New("enough records")

// addFile adds the records of a text, until the table has maxRows.
func (all *records) addFile(o Options, t split.Text, cutLine, maxRows int) error {
	all.table.BeginFile(t.Name)
	firstRow := all.table.Len()
	var samples jmeterSamples
	take := func(rec split.Record) error {
		switch all.table.Len() {
		case maxRows:
			return errEnough
		case firstRow:
			all.recipe = cmp.Or(all.recipe, recipeFor(o, rec))
			samples = newJMeterSamples(rec)
		}
		reason, err := samples.whyNoRequest(rec)
		if err != nil {
			return &histories.InputError{File: t.Name, Line: rec.Line, Message: err.Error()}
		}
		if reason != "" {
			all.account.LeaveOut(reason, 1)
			return nil
		}
		return all.table.Add(rec)
	}
	splitter := split.Splitter{Format: o.Format, CSV: o.CSV, Mapping: o.Mapping, CutLine: cutLine, Begin: all.adoptSyntax, Take: take}
	summary, err := splitter.Split(t)
	all.adoptSummary(t.Name, summary)
	if lastRow := all.table.Len() - 1; lastRow >= firstRow {
		if all.table.Line(lastRow) == summary.OpenLine {
			all.openRows = append(all.openRows, lastRow)
		}
		return err
	}
	all.recipe = cmp.Or(all.recipe, recipeFor(o, split.Record{Fields: summary.Members})) // a span looks like a document
	return cmp.Or(err, error(&histories.InputError{File: t.Name, Message: "expected a history, found no event"}))
}

func (all *records) adoptSyntax(s split.Syntax) {
	all.syntax = s
	all.isUntimed = all.isUntimed || s.IsUntimed
	if s.Note != "" {
		all.account.Describe("%s", s.Note)
	}
	if s.List != "" {
		all.lists = xslices.AppendNew(all.lists, s.List)
	}
}

func (all *records) adoptSummary(file string, s split.Summary) {
	all.format = s.Format
	all.isPartial = all.isPartial || !s.IsWhole
	all.members = append(all.members, s.Members...)
	all.openLines[file] = s.OpenLine
	all.account.Warnings = append(all.account.Warnings, s.Notes...)
	all.account.LeaveOut("lines that are no requests", len(s.Remarks))
}

// newAccount returns a copy of the account, for one reading of the records.
func (all *records) newAccount() *plan.Account {
	a := all.account
	return &plan.Account{Notes: slices.Clip(a.Notes), RoutineNotes: slices.Clip(a.RoutineNotes), Warnings: slices.Clip(a.Warnings), LeftOut: maps.Clone(a.LeftOut)}
}

// splitHead returns the first records of a text. Errors are left for the real reading.
func splitHead(o Options, name string, head []byte) *records {
	const maxRows = 200
	first := newRecords()
	comments := split.LeadingCommentsLength(head)
	plain, err := histories.Decompress(bytes.NewReader(append(split.EmptyLines(head[:comments]), head[comments:]...)))
	if err == nil {
		_ = first.addFile(o, split.Text{Name: name, Plaintext: plain, IsCut: plain.Cut}, 0, maxRows)
	}
	return first
}

func newRecords() *records { return &records{table: new(table.Table), openLines: map[string]int{}} }
