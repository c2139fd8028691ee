package translate

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// An output collects operations and other events in any order.
type output struct {
	*plan.Plan
	*plan.Account
	Summary
	timeline *timeline.Timeline
	// keepsExtras is set if events keep the additional fields that no check reads.
	keepsExtras bool
	// isByFile is set if the positions of the lines stand in for times; see span.
	isByFile bool
	// firstTime is the earliest time so far. lastTime is the latest of all, once endOfLog has found it.
	firstTime int64
	lastTime  *int64
	shared    table.Dictionary[sharedFields]
	// exemplified has the functions of the examples.
	exemplified []*plan.Function
}

// An operation is what a request means in a history.
type operation struct {
	// client is a name or a number. It is "" if the operation belongs to no session.
	client                string
	at                    plan.Span
	f                     string
	key, argument, result histories.Value
	outcome               histories.Type
	node                  string
	version               histories.Version
	group                 string
	said                  histories.RoleAnswer
}

// sharedFields are the additional fields that many events have in common.
type sharedFields struct {
	group string
	said  histories.RoleAnswer
}

func (s sharedFields) fields() []histories.Field {
	if s.group != "" {
		return []histories.Field{{Name: vocab.GroupField, Value: histories.String(s.group)}}
	}
	return slices.Clip(s.said.Fields())
}

// numberOf returns the number of some fields for timeline.Item.Shared.
func (o *output) numberOf(s sharedFields) int32 {
	if s == (sharedFields{}) {
		return 0
	}
	number, _ := o.shared.Number(s)
	return number + 1
}

// span returns when a request ran. If the lines give the order, a call is at twice the number of its row, and a
// return one later. The events get their real times when they are in order.
func (o *output) span(r plan.Request) (plan.Span, error) {
	if o.isByFile {
		return plan.Span{Call: 2 * int64(r.Call), Return: 2*int64(r.Last()) + 1, Ended: r.Return != plan.NoRow}, nil
	}
	return o.Span(r)
}

// addOperation adds the operation that a request stands for.
func (o *output) addOperation(r plan.Request, op operation) error {
	var call, done timeline.Item
	o.setEvents(r, &op, &call, &done)
	return o.addEvents(op.client, &call, &done)
}

// setEvents sets the call and the completion of an operation. One that happened, but has no end, lasts until the log ends.
func (o *output) setEvents(r plan.Request, op *operation, call, done *timeline.Item) {
	*call = timeline.Item{File: o.fileOf(r), Line: o.Table.Line(int(r.Call))}
	call.F = op.f
	call.Node = op.node
	call.Key = op.key
	*done = *call

	call.Time = op.at.Call
	call.Value = op.argument
	call.Word = wordForProofs(r.Word, op.f)
	call.Shared = o.numberOf(sharedFields{group: op.group})

	done.Line = o.Table.Line(r.Last())
	done.Type = op.outcome
	done.Value = op.result
	done.Version = op.version
	done.Shared = o.numberOf(sharedFields{said: op.said})
	switch {
	case op.at.Ended:
		done.Time = op.at.Return
	case op.outcome == histories.OK:
		done.Time = o.endOfLog()
	default:
		done.Time = max(op.at.Call, op.at.Return)
	}
	if r.Return == plan.NoRow && op.outcome == histories.Info {
		done.Type = 0
	}
}

func (o *output) addEvents(client string, call, done *timeline.Item) error {
	o.Anonymous = o.Anonymous || client == ""
	o.noteTime(call.Time)
	o.noteTime(done.Time)
	return o.timeline.AddOperation(timeline.Client{File: call.File, Name: client}, call, done)
}

// addEvent adds an event that is no operation. Its time, and its field earliest, are on the clock of the files.
func (o *output) addEvent(r plan.Request, e histories.Event) error {
	if e.Type == 0 {
		e.Type = histories.Info
	}
	o.noteTime(e.Time)
	o.timeline.AddFault(&timeline.Item{Event: e, File: o.fileOf(r), Line: o.Table.Line(int(r.Call))})
	return nil
}

func (o *output) noteTime(t int64) {
	if t > timeline.UnknownStart {
		o.firstTime = min(o.firstTime, t)
	}
}

// endOfLog returns the latest time of all requests.
func (o *output) endOfLog() int64 {
	if o.lastTime == nil {
		o.lastTime = new(int64(math.MinInt64))
		for _, r := range o.Requests {
			if at, err := o.span(r); err == nil {
				*o.lastTime = max(*o.lastTime, at.Call, at.Return)
			}
		}
	}
	return *o.lastTime
}

func (o *output) fileOf(r plan.Request) string { return o.Table.Files[o.Table.FileOf(int(r.Call))] }

// errorAt returns an error with the place of a request.
func (o *output) errorAt(r plan.Request, format string, args ...any) error {
	return o.Table.Errorf(int(r.Call), format, args...)
}

// wantsExample reports whether addExample would use a request. The examples show different functions.
func (o *output) wantsExample(r plan.Request) bool {
	const maxExamples = 3
	return len(o.Examples) < maxExamples && !slices.Contains(o.exemplified, r.Function)
}

// addExample says how a request was read, if it is the first with its function.
func (o *output) addExample(r plan.Request, format string, args ...any) {
	if o.wantsExample(r) {
		o.exemplified = append(o.exemplified, r.Function)
		o.Examples = append(o.Examples, fmt.Sprintf("line %d: ", o.Table.Line(int(r.Call)))+fmt.Sprintf(format, args...))
	}
}

// wordForProofs returns a file's word for a function, or "" if it is our own word, a code or a whole statement.
func wordForProofs(word, function string) string {
	if word == function || vocab.IsDigits(word) || strings.ContainsRune(word, ' ') {
		return ""
	}
	return word
}
