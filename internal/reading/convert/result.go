package convert

import (
	"cmp"
	"maps"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/flatlog"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Result is the first plausible reading of a history, and what was detected while reading it. An
// answer about it counts only after Confirm.
type Result struct {
	History *histories.History
	Notes   []string
	// RoutineNotes are those among Notes that only say how the input was understood.
	RoutineNotes []string
	// Summary has the routine notes that a pass shows even so, because they reveal a wrong guess.
	Summary []string
	// Direct is set if the history has the file's own events, in the file's order.
	Direct bool
	// ClientNames has the names that were replaced by numbers.
	ClientNames []string
	// Anonymous is set if the operations do not say whose they are.
	Anonymous bool
	// RoleAdvice says what to add to the files, in their own format, so that they show who led. It may be empty.
	RoleAdvice string
	// Resignation is an example of the event "resigns" in that format, if the files record only takeovers.
	Resignation string
	// FunctionAdvice says how to explain the functions that no built-in model has. It may be empty.
	FunctionAdvice string
	// Recipe says how to read the files, if a known tool wrote them. It may be empty.
	Recipe string

	flatKind  flatlog.Kind
	Initial   histories.Value
	origin    int64 // the time in the files that is time 0 of the history
	IsStrict  bool  // no pass may rest on an assumption
	Questions []*mapping.Question
	// Again reads the first records of each file with further choices. It is nil if that is impossible.
	Again func(choices mapping.Mapping, records int) (Result, error)
}

// IsTranslated reports whether the operations were derived from a log of messages, locks or polls.
func (r Result) IsTranslated() bool { return r.flatKind != flatlog.NotFlat }

// WholeFiles is the number of records that stands for all.
const WholeFiles = 0

// UnixTimes returns the times of the first and the last call in nanoseconds since 1970. ok is false if the
// clock of the files has another origin.
func (r Result) UnixTimes() (first, last int64, ok bool) {
	ops := r.History.Operations
	if len(ops) == 0 {
		return 0, 0, false
	}
	first = ops[0].Call + r.origin
	last = max(ops[len(ops)-1].Call, ops[len(ops)-1].Return) + r.origin
	return first, last, lexicon.UnixUnit(first, first, 1) == time.Nanosecond
}

// CheckOptions completes the options of a check with what the kind of the files implies. Nodes learn of a new
// leader one after another, so polls of leaders promise only ordered lag.
func (r Result) CheckOptions(o checker.Options) checker.Options {
	if r.flatKind != flatlog.LeaderPolls {
		return o
	}
	o.Model = cmp.Or(o.Model, checker.Leadership)
	if o.Promise == "" && o.Promises == nil {
		o.Promises = map[string]verdicts.Level{"": verdicts.OrderedLag}
	}
	return o
}

func (in *input) buildResult(o Options, h *histories.History, r *reading, direct bool) Result {
	got := Result{
		History: h, Notes: r.notes, RoutineNotes: r.routineNotes, Summary: r.summary, Direct: direct, ClientNames: r.clients, Anonymous: r.Anonymous,
		Initial: o.Initial, origin: r.clock.origin, IsStrict: o.Strict && !r.IsJepsen(), Questions: r.questions,
		flatKind: r.flatKind, FunctionAdvice: r.adviseOnFunctions(h), Recipe: r.recipe,
	}
	switch {
	case r.FormatName == histories.Text.String(): // its lines have no named fields
	case r.flatKind == flatlog.LeaderPolls:
		got.RoleAdvice = adviceOnPolls
	case r.hasOnlyRoleAnswers(h) && r.answersWithoutRole == 0 && !r.roleAnswers.haveEpochs():
		got.RoleAdvice = adviceOnTerms
	case !hasEvent(h, "leads"):
		got.RoleAdvice = r.roleAdvice
	case !hasEvent(h, "resigns"):
		got.Resignation = r.resignation
	}
	if in.sources[0].Reopen != nil {
		got.Again = func(choices mapping.Mapping, records int) (Result, error) {
			other := o
			other.Mapping = o.With(choices)
			other.Initial = cmp.Or(choices.ChosenInitial, o.Initial)
			other.Keyed = cmp.Or(choices.ChosenKeyed, o.Keyed)
			other.Order = cmp.Or(choices.ChosenOrder, o.Order)
			other.ClockError = cmp.Or(choices.ChosenClockError, o.ClockError)
			again := &input{sources: in.sources, survey: in.survey, late: in.late, calendar: in.calendar, cutLines: maps.Clone(in.cutLines), constantLabel: in.constantLabel, records: records}
			if records == WholeFiles {
				again.head = in.head
			}
			got, _, err := again.readHistory(other)
			return got, err
		}
	}
	return got
}
