package convert

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/flatlog"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/infer/suspects"
	"github.com/stalemate-io/stalemate/internal/reading/infer/timing"
	"github.com/stalemate-io/stalemate/internal/reading/infer/values"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// reading is the state of one pass over the files of a history.
type reading struct {
	Options
	suspects.Evidence
	input *input
	notes []string
	// routineNotes are those among notes that addRoutineNote added.
	routineNotes []string
	warnings     []histories.Note

	// What the files are like.
	flatKind    flatlog.Kind
	translation *flatlog.Translation // of a flat log
	changed     bool                 // package histories alone would read something else
	indexed     bool                 // the file numbers its events
	unitKnown   bool                 // of the times
	fractions   bool                 // the times are read as seconds because they have some
	untimed     bool                 // nothing shows when operations were invoked
	clients     []string             // see Result.ClientNames
	hasDates    bool
	partial     bool // some source is not known to be complete
	merging     bool // there are several sources
	valueKinds  valueKinds
	clock       clock
	unread      error // why the beginning of a source cannot be parsed

	openLines map[string]int // by file; see split.Summary

	clientLabels  map[int32]int // see timeline.Findings.Labels
	clientNumbers []int         // one for each name in clients

	suppliesDuration bool                 // each operation has only one time
	programs         [][4]histories.Value // see noteProgram

	// How records with a duration are read.
	timings            timing.Chooser
	precision          timing.Precision
	hasCloseOperations bool // one is called so soon after the end of another that rounding may hide an overlap

	// What answers say about leaders.
	roleAnswers        roleAnswers
	leaderScope        mapping.LeaderScope // what they are about, or "" if that is still to be detected
	answersWithoutRole int
	roleFields         []string
	roleAdvice         string // see Result.RoleAdvice
	resignation        string // see Result.Resignation

	hostField          string // see layout.hostField
	possibleLabel      string // see layout.possibleLabel
	hasParallelClients bool   // some client has several operations at a time

	// The fields, of all sources so far.
	names         []string
	functionField string
	idleParts     []idlePart
	inferences    []*sharedInference
	document

	// For the account of the mapping: what it says about these had an effect, and it says nothing about unexplained.
	usedFunctions, usedWords map[string]bool
	unexplained              mapping.Mapping

	// What the records show, and what they leave open.
	survey.Premises
	questions mapping.QuestionList
	endings   endings
	// remarkCount counts the lines that are no requests, and firstRemark is the number of the first.
	remarkCount, firstRemark int
	omitted                  omissions
	// lineCount counts the records and the remarks, and skippedReturns the returns of the operations in omitted.
	lineCount, skippedReturns int
	summary                   []string // see Result.Summary
	unchecked                 error    // about a result that no choice would check
	// outdated is set if the pass has to be repeated, and failure is the first error about a record. In
	// both cases the remaining records are only surveyed. sawAll is set once all are.
	outdated, sawAll bool
	failure          error
	lastFile         *file

	// For the advice after an error. lacking is the file whose missing parts may have caused it.
	lacking        *file
	suggestion     *suggestion
	recipe         string
	recipeIsNeeded bool

	steps     cell.Memo[string, string]
	absences  *values.Absences
	zeroAsNil bool                       // the present cas has an expected value, which may have been read as none
	timeline  *timeline.Timeline         // nil while events keep the file's order
	sessions  []int32                    // see rejoinClients
	take      func(*timeline.Item) error // receives the events in their final order
	converts  bool                       // take needs all additional fields
	observer  *observer                  // set for Explain
}

func (in *input) newReading(o Options) *reading {
	o.Unit = o.givenTimeUnit()
	if len(in.sources) > 1 || o.ClockError > 0 {
		o.Order = mapping.ByTime
	}
	r := &reading{Options: o, input: in, merging: len(in.sources) > 1, openLines: map[string]int{}}
	r.Evidence = suspects.Evidence{Given: o.Mapping, InitialValue: o.Initial, NeedsSessions: o.BySession, Ignored: o.Ignore}
	r.timings = timing.Chooser{Unit: o.Unit, Timed: o.Timed}
	r.timings.DurationUnit, _ = vocab.ParseUnit(o.DurationUnit)
	r.resetLearned()
	r.Earlier = in.survey
	r.leaderScope = cmp.Or(o.LeaderPer, in.detectedScope)
	if in.isObserved {
		r.observer = newObserver()
	}
	return r
}

// resetLearned discards what was learned from records.
func (r *reading) resetLearned() {
	r.Survey = survey.New()
	r.Taken = map[survey.Fact]bool{}
	r.Idle = nil
	r.IdleByName = map[string]*suspects.IdleField{}
	r.questions = nil
	r.endings = nil
	r.usedFunctions = map[string]bool{}
	r.usedWords = map[string]bool{}
	r.unexplained = mapping.Mapping{}
	r.absences = &values.Absences{Premises: &r.Premises, Initial: r.Initial, Note: r.addRoutineNote}
}

func (r *reading) addNote(format string, a ...any) {
	if len(a) == 0 && slices.Contains(r.notes, format) {
		return
	}
	r.notes = xslices.AppendNew(r.notes, fmt.Sprintf(format, a...))
}

// addRoutineNote adds a note that only says how the input was understood. It neither leaves an operation out, nor
// assumes anything that the other interpretations do not test.
func (r *reading) addRoutineNote(format string, a ...any) {
	r.addNote(format, a...)
	r.routineNotes = xslices.AppendNew(r.routineNotes, fmt.Sprintf(format, a...))
}

// noteChange notes something that package histories does not do by itself.
func (r *reading) noteChange(format string, a ...any) {
	r.changed = true
	r.addRoutineNote(format, a...)
}

// readEvents passes the normalized events of all sources to r.take.
func (r *reading) readEvents(sources []split.Source) error {
	var flatLogs []*file
	for i := range sources {
		f := &file{reading: r, name: sources[i].Name, number: i}
		r.lastFile = f
		err := sources[i].WithText(f.readSource)
		if err == nil || errors.Is(err, errEnough) {
			err = f.finishFile()
		}
		if err != nil {
			return cmp.Or(r.failure, err)
		}
		if f.logKind != flatlog.NotFlat {
			flatLogs = append(flatLogs, f)
		}
	}
	if len(flatLogs) > 0 {
		if err := r.convertFlatLogs(flatLogs); err != nil {
			return cmp.Or(r.failure, err)
		}
	}
	r.sawAll = true
	if r.failure != nil || r.isProvisional() {
		return r.failure
	}
	r.noteMembers()
	slices.Sort(r.names)
	if err := r.checkAsked(&timeline.Item{File: sources[0].Name}, slices.Compact(r.names)); err != nil {
		return err
	}
	r.noteIdleFields()
	r.noteIdleEntries()
	r.noteEndings()
	r.noteLines()
	if r.timeline == nil {
		return nil
	}
	r.Earlier = r.Survey // for the facts that the timeline needs
	if r.merging {
		r.addRoutineNote("%d files are merged", len(sources))
	}
	return r.byTime()
}

// isProvisional reports whether a pass that has seen all records must be repeated.
func (r *reading) isProvisional() bool { return r.outdated || !r.ConfirmedBy(r.Survey) }

// buildHistory returns the history of the events that read passes to r.take.
func (r *reading) buildHistory(read func() error) (*histories.History, error) {
	var b histories.Builder
	var write timeline.Item // the last one, while none has a value
	valued := false
	position := 0
	var callers []int32
	origins := &origins{numbers: map[wording]int32{}}
	r.take = func(it *timeline.Item) error {
		if position == 0 && r.timeline != nil {
			b.Expect(r.timeline.N)
			histories.ExpectFaults(&b, r.timeline.Faults())
			origins.operations = make([]origin, 0, r.timeline.N)
			callers = make([]int32, 0, r.timeline.N)
		}
		if err := b.AddAt(&it.Event, it.Line); err != nil {
			return it.WithLocation(err)
		}
		if it.Type == histories.Invoke && it.Process.IsClient() && it.Line > 0 {
			origins.add(position, it, r.merging)
			callers = append(callers, int32(it.Process.Client))
		}
		position++
		if !it.Process.IsClient() {
			r.findIdleParts(it)
		}
		if !valued && vocab.WritesItsValue(it.F) {
			valued = !it.Value.IsNil()
			write = *it
		}
		return nil
	}
	if err := read(); err != nil || r.isProvisional() {
		return nil, err
	}
	if write.F != "" && !valued {
		r.lacking = r.lastFile
		return nil, write.Errorf("expected a value, but no write has one; name its field with --field value=NAME%s", r.lastFile.listCandidates())
	}
	h, err := b.History()
	if err != nil {
		return nil, err
	}
	r.rejoinClients(h)
	r.nameClients(h, callers)
	h.Origins = origins
	h.ClockError = r.ClockError
	r.clock.rebaseTimes(h)
	h.Whole = !r.partial
	h.NilMayBeUnknown = r.IsJepsen()
	h.Notes = append(r.warnings, h.Notes...)
	if r.untimed {
		h.Notes = append(h.Notes, noRealTime)
	}
	return h, nil
}

// findConstantLabel returns the field that was read as the node, if all records show that it may be a mere label. Taking
// it for the node would turn the lag of several servers into one server that goes back. Without a role, it is left to
// suspectNode, so the result still says if the answer depends on it.
func (r *reading) findConstantLabel() string {
	if r.possibleLabel == "" || len(r.roleAnswers.all) > 0 {
		return ""
	}
	// A label may be only on the calls, or only on the returns. Where it is, no record lacks it.
	isOnSide := map[bool]bool{}
	for _, g := range r.Survey.Groups {
		isOnSide[g.Calls] = isOnSide[g.Calls] || g.Fields[r.possibleLabel] != nil
	}
	values := map[histories.Value]bool{}
	for _, g := range r.Survey.Groups {
		if !isOnSide[g.Calls] {
			continue
		}
		for _, c := range g.ValueCounts(r.possibleLabel) {
			values[c.Value] = true
		}
	}
	if len(values) != 1 {
		return ""
	}
	return r.possibleLabel
}
