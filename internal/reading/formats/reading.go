package formats

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

// reading is the state of one pass over the files of a history.
type reading struct {
	Options
	input    *input
	notes    []string
	warnings []histories.Note

	// What the files are like.
	format    string
	flatKind  logKind
	changed   bool     // package histories alone would read something else
	keyed     bool     // values are [key value]
	hasKeys   bool     // a field has the key
	indexed   bool     // the file numbers its events
	touching  bool     // see FromIntervals
	unitKnown bool     // of the times
	fractions bool     // the times are read as seconds because they have some
	intervals bool     // records are whole operations
	untimed   bool     // nothing shows when operations were invoked
	explicit  bool     // records are events whose type says the outcome
	ownNames  bool     // and their fields have our names
	clients   []string // see Result.ClientNames
	anonymous bool     // see Result.Anonymous
	hasDates  bool
	partial   bool // some source is not known to be complete
	merging   bool // there are several sources
	isTable   bool // the present source is CSV, where an empty cell is like a missing field
	values    valueKinds
	clock     clock
	unread    error // why the beginning of a source cannot be parsed

	clientNumbers      []int // one for each name in clients
	hasInventedClients bool  // the names come from the translation of a flat log

	isEDN bool // the present source is EDN
	comma rune // between the columns of CSV

	// How records with a duration are read.
	timing             timing
	guessedTiming      Mapping       // selects the parts of it that the files leave open
	guessedUnit        time.Duration // of the times, if that is such a part
	guessedParts       openTiming    // the parts of the timing that an earlier file left open
	guessedValues      timing        // and what was chosen for them
	precision          precision
	hasCloseOperations bool // one is called so soon after the end of another that rounding may hide an overlap

	// What answers say about leaders.
	roleAnswers roleAnswers
	leaderScope LeaderScope // what they are about, or "" if that is still to be detected
	roleFields  []string
	roleAdvice  string // see Result.RoleAdvice
	resignation string // see Result.Resignation

	hostField          string // see layout.hostField
	possibleLabel      string // see layout.possibleLabel
	hasParallelClients bool   // some client has several operations at a time

	// The fields, of all sources so far.
	names           []string
	inputs, answers []string // the objects with the request, and with the answer
	outputs         []string // the fields with results
	valueFields     []string
	functionField   string
	ignored         []string // see Mapping.Ignore
	idle            []*idleField
	idleByName      map[string]*idleField
	idleParts       []idlePart
	pathOrKey       string // see layout.placeOrKey
	document

	// For the account of the mapping: what it says about these had an effect, and it says nothing about unexplained.
	usedFunctions, usedWords map[string]bool
	unexplained              Mapping

	// What the records show, and what they leave open.
	survey *survey
	premises
	questions []*question
	endings   endings
	omitted   omissions
	unchecked error // about a result that no choice would check
	// outdated is set if the pass has to be repeated, and failure is the first error about a record. In
	// both cases the remaining records are only surveyed. sawAll is set once all are.
	outdated, sawAll bool
	failure          error
	lastFile         *file // for advice on what the files lack

	steps     memo[string, string]
	absences  memo[histories.Value, bool]
	zeroAsNil bool              // the present cas has an expected value, which may have been read as none
	timeline  *timeline         // nil while events keep the file's order
	sessions  []int32           // see rejoinClients
	take      func(*item) error // receives the events in their final order
	converts  bool              // take needs all additional fields
	observer  *observer         // set for Explain
}

func (in *input) newReading(o Options) *reading {
	o.Unit = o.givenTimeUnit()
	if len(in.sources) > 1 || o.ClockError > 0 {
		o.Order = ByTime
	}
	r := &reading{Options: o, input: in, merging: len(in.sources) > 1, ignored: o.Ignore}
	r.resetLearned()
	r.earlier = in.survey
	r.leaderScope = cmp.Or(o.LeaderPer, in.detectedScope)
	if in.isObserved {
		r.observer = newObserver()
	}
	return r
}

// resetLearned discards what was learned from records.
func (r *reading) resetLearned() {
	r.survey = newSurvey()
	r.taken = map[fact]bool{}
	r.idle = nil
	r.idleByName = map[string]*idleField{}
	r.questions = nil
	r.endings = nil
	r.usedFunctions = map[string]bool{}
	r.usedWords = map[string]bool{}
	r.unexplained = Mapping{}
	r.absences = memo[histories.Value, bool]{}
}

// isJepsen reports whether the files are in Jepsen's format, whose events may have any further fields.
func (r *reading) isJepsen() bool {
	return r.ownNames && (r.format == histories.EDN.String() || r.format == histories.Text.String())
}

func (r *reading) addNote(format string, a ...any) {
	if len(a) == 0 && slices.Contains(r.notes, format) {
		return
	}
	if text := fmt.Sprintf(format, a...); !slices.Contains(r.notes, text) {
		r.notes = append(r.notes, text)
	}
}

// noteChange notes something that package histories does not do by itself.
func (r *reading) noteChange(format string, a ...any) {
	r.changed = true
	r.addNote(format, a...)
}

// readEvents passes the normalized events of all sources to r.take.
func (r *reading) readEvents(sources []Source) error {
	var flatLogs []*file
	for i := range sources {
		f := &file{reading: r, name: sources[i].Name, number: i}
		err := sources[i].withText(func(t text) error { return r.readRecords(t, f) })
		if err == nil || errors.Is(err, errEnough) {
			err = f.finishFile()
		}
		if err != nil {
			return cmp.Or(r.failure, err)
		}
		if f.logKind != notFlat {
			flatLogs = append(flatLogs, f)
		}
		r.lastFile = f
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
	if err := r.checkAsked(&item{file: sources[0].Name}, slices.Compact(r.names)); err != nil {
		return err
	}
	r.noteClientNames()
	r.noteIdleFields()
	r.noteIdleEntries()
	r.noteEndings()
	if r.timeline == nil {
		return nil
	}
	r.earlier = r.survey // for the facts that the timeline needs
	if r.merging {
		r.addNote("%d files are merged", len(sources))
	}
	return r.byTime()
}

// isProvisional reports whether a pass that has seen all records must be repeated.
func (r *reading) isProvisional() bool { return r.outdated || !r.confirmedBy(r.survey) }

// buildHistory returns the history of the events that read passes to r.take.
func (r *reading) buildHistory(read func() error) (*histories.History, error) {
	var b histories.Builder
	var write item // the last one, while none has a value
	valued := false
	position := 0
	r.take = func(it *item) error {
		if position == 0 && r.timeline != nil {
			b.Expect(r.timeline.n)
		}
		if err := b.AddAt(&it.Event, it.line); err != nil {
			return it.withLocation(err)
		}
		position++
		if !it.Process.IsClient() {
			r.findIdleParts(it)
		}
		if !valued && writesItsValue(it.F) {
			valued = !it.Value.IsNil()
			write = *it
		}
		return nil
	}
	if err := read(); err != nil || r.isProvisional() {
		return nil, err
	}
	if write.F != "" && !valued {
		return nil, r.lastFile.withMissingParts(write.errorf("expected a value, but no write has one; name its field with --field value=NAME"))
	}
	h, err := b.History()
	if err != nil {
		return nil, err
	}
	r.rejoinClients(h)
	h.ClockError = r.ClockError
	r.clock.rebaseTimes(h)
	h.Whole = !r.partial
	h.Notes = append(r.warnings, h.Notes...)
	if r.untimed {
		h.Notes = append(h.Notes, noRealTime)
	}
	h.Warnings = histories.Texts(h.Notes)
	return h, nil
}
