package convert

import (
	"cmp"
	"errors"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/infer/suspects"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// input is the files of one history, and what earlier readings have learned about them.
type input struct {
	sources []split.Source
	// head is the reading of the beginning of the only source, if package histories might read it.
	head *reading
	// survey is the survey of the last pass, if that pass saw all records.
	survey *survey.Survey
	// late has the records of each source that brought a new field after the sample.
	late [][]split.Record
	// merged has what the first records of all sources show together. It is nil if there is only one.
	merged   *layout.MergedSample
	calendar *logprefix.Calendar
	// signals has the signals of all sources together. One client's file may lack a flag that is
	// omitted if false.
	signals []roleOfField
	// cutLines has the last line of each file in which that has no line end and cannot be read.
	cutLines map[string]int
	// constantLabel is set once a pass has found that a field such as instance has only one value.
	constantLabel string
	// detectedScope is set once a pass has found what the roles on answers are about.
	detectedScope mapping.LeaderScope
	// otherScope is set if the other scope would explain the answers too.
	otherScope *mapping.Support
	isTrial    bool // see getsFurther
	isObserved bool // see Explain
	records    int  // how many of each source are read, or WholeFiles
}

func newInput(o Options, sources []split.Source) (*input, error) {
	if err := o.Mapping.Validate(); err != nil {
		return nil, err
	}
	in := &input{sources: slices.Clone(sources), late: make([][]split.Record, len(sources)), cutLines: map[string]int{}}
	in.calendar = split.ShareCalendar(in.sources)
	if len(sources) == 1 && o.allowsDirect() {
		in.head = probeOwnFormat(o, sources[0].Text.Head())
	}
	return in, nil
}

// hasRecords reports whether a pass found any record in the file at which it ended.
func (r *reading) hasRecords() bool { return r.lastFile != nil && len(r.lastFile.raw) > 0 }

// mayBeReadAgain reports whether a history may need a second pass, or have a second reading.
func (in *input) mayBeReadAgain(o Options) bool {
	return !in.needsNoChange(o) || !in.head.hasRecords() || len(in.head.Idle) > 0 || in.head.valueKinds.appends || o.Timed || o.Strict || in.isShort()
}

// isShort reports whether the first source costs next to nothing to keep.
func (in *input) isShort() bool { return len(in.sources[0].Text.Head()) < 32<<10 }

// makeRereadable prepares all sources for being read more than once.
func (in *input) makeRereadable() error {
	for i := range in.sources {
		if err := in.sources[i].MakeRereadable(); err != nil {
			return err
		}
	}
	return nil
}

func (in *input) needsNoChange(o Options) bool {
	return in.head != nil && !in.head.changed && o.allowsDirect()
}

// readHistory reads the files with some options, and returns the last pass too.
func (in *input) readHistory(o Options) (Result, *reading, error) {
	var h *histories.History
	var r *reading
	var err error
	direct := in.needsNoChange(o)
	if direct {
		r = in.newDirectReading(o)
		h, err = r.readDirect(&in.sources[0])
	} else {
		h, r, err = in.readRecords(o)
	}
	if _, isRefused := errors.AsType[*histories.InputError](err); isRefused && direct && in.hasLateRemarks(o) {
		in.head = nil
		return in.readHistory(o)
	}
	if err != nil {
		return Result{}, r, r.withPatternAdvice(o, r.withAdvice(o, r.withFlagAdvice(err)))
	}
	if err := r.reviewHistory(h); err != nil {
		return Result{}, r, err
	}
	r.noteFinalReads(h)
	r.noteExamples(h)
	got := in.buildResult(o, h, r, direct)
	if got.FunctionAdvice != "" {
		got.FunctionAdvice = cmp.Or(in.adviseOnSentences(o, h), got.FunctionAdvice)
	}
	return got, r, nil
}

// hasLateRemarks reports whether a file in our own format has a line such as a summary after its beginning. Package
// histories refuses that.
func (in *input) hasLateRemarks(o Options) bool {
	return in.sources[0].Reopen != nil && in.head.hasRecords() && len(in.sampleSource(o, 0, in.head.lastFile.remarks.Has)) > 0
}

// readRecords returns the history of the records. It takes a second pass if the roles on answers turn out to be about keys.
func (in *input) readRecords(o Options) (h *histories.History, r *reading, err error) {
	pass := func(r *reading) (err error) {
		h, err = r.buildHistory(func() error { return r.readEvents(in.sources) })
		return err
	}
	r, err = in.untilSettled(o, pass)
	if err != nil || r.leaderScope != "" || !r.hasOnlyRoleAnswers(h) {
		return h, r, err
	}
	in.detectedScope, in.otherScope = suspects.DetectLeaderScope(h)
	if in.detectedScope == mapping.LeaderPerCluster {
		return h, r, nil
	}
	r, err = in.untilSettled(o, pass)
	return h, r, err
}

// confirmReadings returns an error unless the readings of the files agree, and otherwise what to note about them.
func (in *input) confirmReadings(o Options, confirm confirmer) (notes []string, err error) {
	r, err := in.untilSettled(o, func(r *reading) error {
		r.converts = true
		r.take = func(*timeline.Item) error { return nil }
		return r.readEvents(in.sources)
	})
	if err != nil {
		return nil, r.withPatternAdvice(o, r.withAdvice(o, r.withFlagAdvice(err)))
	}
	r.AskAboutIdleFields(nil, &r.questions)
	r.askAboutMembers()
	isSettled := len(mapping.OpenQuestions(r.questions)) == 0 || confirm == nil
	if isSettled && len(r.roleAnswers.all) == 0 {
		return nil, nil
	}
	got, _, err := in.readHistory(o) // which also detects what the roles are about
	if err != nil || confirm == nil {
		return nil, err
	}
	hasSeveral, err := confirm(got)
	if hasSeveral {
		notes = []string{"there are several ways to interpret the file, and a check without flags gives one answer for all; see check --explain-input"}
	}
	return notes, err
}

// findCutLine reports whether the error of a pass is about a last line without an end, and leaves that out from then on.
func (in *input) findCutLine(r *reading, err error) bool {
	bad, ok := errors.AsType[*histories.InputError](err)
	const maxLinesOfOneRecord = 2 // with a header
	if !ok || in.cutLines == nil || bad.Line <= maxLinesOfOneRecord || bad.Line != r.openLines[bad.File] || in.cutLines[bad.File] != 0 {
		return false
	}
	in.cutLines[bad.File] = bad.Line
	return true
}

// maxPasses limits how often a history is read until its survey confirms what was assumed.
const maxPasses = 5

// untilSettled makes passes over the files until one has relied on nothing that all records contradict.
func (in *input) untilSettled(o Options, pass func(*reading) error) (r *reading, err error) {
	in.merged = in.newMergedSample(o)
	for range maxPasses {
		r = in.newReading(o)
		hadLeapDay := in.calendar.HasLeapDay()
		err = pass(r)
		// The days of March that were read before a February 29 have got the wrong date.
		if in.findCutLine(r, err) || in.calendar.HasLeapDay() != hadLeapDay {
			return in.untilSettled(o, pass)
		}
		if !r.sawAll {
			return r, err
		}
		in.survey = r.Survey
		if label := r.findConstantLabel(); label != "" && in.constantLabel == "" {
			in.constantLabel = label
			continue
		}
		if !r.isProvisional() {
			return r, err
		}
	}
	if err != nil {
		return r, err
	}
	return r, &histories.InputError{File: in.sources[0].Name, Message: "the records contradict every way to interpret their fields; name the roles with --field, and the outcomes with --word"}
}

func (in *input) newDirectReading(o Options) *reading {
	r := in.newReading(o)
	r.unread = in.head.unread
	r.lastFile = in.head.lastFile
	r.FormatName = in.head.FormatName
	r.Survey.Written = in.head.Survey.Written // only events with further fields are going to be surveyed
	r.notes = slices.Clone(in.head.notes)
	r.indexed = in.head.indexed
	r.roleAdvice = in.head.roleAdvice
	r.resignation = in.head.resignation
	r.AreValuesKeyed = in.head.AreValuesKeyed || (o.Keyed != nil && *o.Keyed)
	r.Explicit = true
	r.OwnNames = true
	return r
}

// readDirect lets package histories read a source, and surveys the fields that it does not know.
func (r *reading) readDirect(s *split.Source) (h *histories.History, err error) {
	err = s.WithText(func(t split.Text) error {
		h, err = histories.ReadHistoryFunc(t.Plaintext, r.directReadOptions(t), func(e *histories.Event, _, line int) {
			r.surveyEvent(e, t.Name, line)
		})
		return err
	})
	if err != nil {
		return nil, err
	}
	if !r.indexed && r.FormatName == histories.JSONL.String() {
		explainClosingLine(h)
	}
	for _, e := range h.Faults {
		r.findIdleParts(&timeline.Item{Event: e, File: s.Name})
	}
	r.noteIdleFields()
	return h, nil
}

// explainClosingLine adds to the warning about a file that may be cut off how a complete file ends.
func explainClosingLine(h *histories.History) {
	for i, note := range h.Notes {
		if note.Code == histories.CodeCutOff {
			h.Notes[i].Text += `. If your own script wrote all of it, ignore this, or end it with the line {"end":true,"events":N}, where N counts its events`
		}
	}
}

func (in *input) directEvents(o Options, take func(*histories.Event) error) (notes []string, warnings []histories.Note, err error) {
	r := in.newDirectReading(o)
	err = in.sources[0].WithText(func(t split.Text) error {
		summary, err := histories.ReadEvents(t.Plaintext, r.directReadOptions(t), take)
		warnings = summary.Notes
		return err
	})
	return r.notes, warnings, r.withFlagAdvice(err)
}

func (r *reading) directReadOptions(t split.Text) histories.ReadOptions {
	return histories.ReadOptions{Format: r.Format, Keyed: r.AreValuesKeyed, Name: t.Name, Literal: true}
}
