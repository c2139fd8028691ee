package convert

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/english"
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

	kind      vocab.Kind
	Initial   histories.Value
	origin    int64 // the time in the files that is time 0 of the history
	Questions []*mapping.Question
	// Again reads the files with further choices.
	Again func(choices mapping.Mapping) (Result, error)
	// Screen shows the questions to the user.
	Screen Screen
}

// IsTranslated reports whether the operations were derived from a log of messages, locks or polls.
func (r Result) IsTranslated() bool { return r.kind > vocab.Requests }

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
	if r.kind != vocab.Polls {
		return o
	}
	o.Model = cmp.Or(o.Model, checker.Leadership)
	if o.Promise == "" && o.Promises == nil {
		o.Promises = map[string]verdicts.Level{"": verdicts.OrderedLag}
	}
	return o
}

func (in *input) resultOf(r *reading) Result {
	summary := r.noteLines()
	o := r.options
	got := Result{
		History: r.history, Notes: r.account.Notes, RoutineNotes: r.account.RoutineNotes, Summary: summary, Direct: r.isDirect,
		ClientNames: r.summary.ClientNames, Anonymous: r.summary.Anonymous,
		FunctionAdvice: r.adviseOnFunctions(),
		kind:           r.plan.Kind, Initial: r.summary.Initial, origin: r.summary.Origin, Questions: r.account.Questions,
	}
	if in.sources[0].Reopen == nil { // a warning of the history says that its times run backwards
		got.Questions = slices.DeleteFunc(got.Questions, func(q *mapping.Question) bool { return q.ID == "order" })
	}
	got.RoleAdvice, got.Resignation = r.adviseOnRoles()
	if len(got.Questions) > 0 {
		got.Screen = r.screen(got.Questions)
	}
	got.Again = func(choices mapping.Mapping) (Result, error) {
		other, err := in.read(o.withChoices(choices).normalized(len(in.sources)))
		if err != nil {
			return Result{}, err
		}
		return in.resultOf(other), nil
	}
	return got
}

// noteLines says how many lines there are, which were left out, and how the first ones were read. It returns the routine
// notes among these, which reveal a wrong guess.
func (r *reading) noteLines() (summary []string) {
	var reasons []string
	leftOut := 0
	for _, reason := range slices.Sorted(maps.Keys(r.account.LeftOut)) {
		reasons = append(reasons, fmt.Sprintf("%s: %d", reason, r.account.LeftOut[reason]))
		leftOut += r.account.LeftOut[reason]
	}
	count := r.records.table.Len()
	for _, notInTable := range r.records.account.LeftOut {
		count += notInTable
	}
	noun := cmp.Or(map[string]string{"csv": "row", "json": "record", "edn": "record"}[r.records.format], "line")
	lines := english.Count(count, noun)
	if leftOut > 0 && !r.isDirect {
		r.account.Note("%s, %d used; left out are %s", lines, count-leftOut, strings.Join(reasons, "; "))
	}
	if r.plan.HasOwnNames && r.plan.Kind <= vocab.Requests {
		return nil
	}
	if leftOut == 0 {
		summary = append(summary, lines+", all used")
	}
	if len(r.summary.Examples) > 0 {
		summary = append(summary, strings.Join(r.summary.Examples, "; "))
	}
	for _, text := range summary {
		r.account.Describe("%s", text)
	}
	return summary
}
