// Package plan has what package infer has decided about a history's files, in the form in which package translate needs
// it. Nothing in a plan is open.
package plan

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// Settings are what the user has said about the files and their check.
type Settings struct {
	mapping.Mapping
	// Keyed says whether values are [key value]. It is nil if the user has not said so.
	Keyed *bool
	// Initial is the initial value of the keys. It is a value, even if it looks like none.
	Initial histories.Value
	Order   mapping.Order
	// ClockError is how far the clocks of two clients may differ.
	ClockError time.Duration
	// MaxStaleness is the limit on the age of reads, or 0.
	MaxStaleness time.Duration
	// Timed is set if a verdict depends on durations, so that their unit must be certain.
	Timed bool
	// AllowsUntimed is set if what is required may be decided without real time, so that operations need no times.
	AllowsUntimed bool
	// BySession is set if a verdict may depend on which client asked and which node answered.
	BySession bool
	// HasConditions is set if more than a level is required, as by --fail-on or a policy.
	HasConditions bool
	// HasModel is set if the user has named the data model. KeepsFunctions is set if it is the user's own, so that
	// words such as insert may be its functions.
	HasModel, KeepsFunctions bool
	// HasHeader is set if a file is a table, whose empty cells are fields without a value.
	HasHeader bool
	// IsTentative is set if the user has yet to answer a question, which may change the roles.
	IsTentative bool
	// Tokens is set if the model needs the token that an acquire returns, even if it looks like a flag.
	Tokens bool
}

// A Plan says what each line of a table means.
type Plan struct {
	// Settings has the user's mapping, completed by the functions, words and units that were inferred.
	Settings
	Table *table.Table
	Kind  vocab.Kind
	// Fields has the columns of each role.
	Fields [vocab.RoleCount]table.Field
	// Requests are in the order of their first rows. A row that belongs to none is left out.
	Requests []Request
	// HasCalls is set if a request has one line for its call and one for its return.
	HasCalls bool
	// HasOwnNames is set if the lines are events with the names of our own format, or Jepsen's.
	HasOwnNames bool
	// IsUntimed is set if nothing shows when the requests ran, so that only the order within each client is known.
	IsUntimed bool
	Clock     Clock
	// Accounts is set if the reads of a bank have one field for each account.
	Accounts []BankAccount
	// Locks is set if the kind is vocab.Locks.
	Locks LockLog
}

// A BankAccount is an account with the column that has its balance.
type BankAccount struct {
	Name    string
	Balance *table.Column
}

// NoRow is the Return of a call that never returned.
const NoRow = -1

// A Request is a line, or a call with its return. Markers, messages, changes of a lock and polls are requests too.
type Request struct {
	*Function
	// Call and Return are rows. They are equal if the request has one line.
	Call, Return int32
	// Outcome is Returned if nothing says how the request ended, which counts as a success. It is never Called.
	Outcome vocab.Meaning
	// Declined is set if a node answered that the condition of a refused request was not met.
	Declined bool
}

// Succeeded reports whether the request happened, even if it found no value.
func (r Request) Succeeded() bool { return r.Outcome < vocab.Refused }

// Last returns the last row of the request.
func (r Request) Last() int { return int(max(r.Call, r.Return)) }

// A Function is what the requests with one word have in common.
type Function struct {
	// Word is the file's own word, and Name is ours; see vocab.Functions.
	Word, Name string
	// Source is set if the lines are no requests of clients, but markers of the nemesis, the cluster or another process.
	Source histories.Process
	// Argument has what the call passes. Result has what the return brings, and is empty if no field has that.
	Argument, Result table.Field
	// LacksVersion is set if the field of the version has only the zero of an unused field in these requests.
	LacksVersion bool
}

// IsMarker reports whether the lines are about faults, leaders or the final reads.
func (f *Function) IsMarker() bool { return !f.Source.IsClient() }

// Has reports whether some field has a role.
func (p *Plan) Has(role vocab.Role) bool { return len(p.Fields[role]) > 0 }

// HasSpans reports whether the requests have a start and an end, and not just one time or none.
func (p *Plan) HasSpans() bool {
	hasBothTimes := p.Has(vocab.Call) && p.Has(vocab.Return)
	return p.HasCalls || hasBothTimes || p.Has(vocab.Duration)
}

// Get returns what a request has in a role: in its return, or else in its call.
func (p *Plan) Get(r Request, role vocab.Role) histories.Value { return r.In(p.Fields[role]) }

// In returns what the request has in a field: in its return, or else in its call.
func (r Request) In(field table.Field) histories.Value {
	v := field.At(r.Last())
	if v.IsNil() && r.Return > r.Call {
		return field.At(int(r.Call))
	}
	return v
}

// Asked returns what the request has in a field: in its call, or else in its return.
func (r Request) Asked(field table.Field) histories.Value {
	v := field.At(int(r.Call))
	if v.IsNil() && r.Return > r.Call {
		return field.At(int(r.Return))
	}
	return v
}

// Answer returns the result of the request, or Nil.
func (r Request) Answer() histories.Value {
	if r.Return == NoRow {
		return histories.Nil
	}
	return r.Result.At(int(r.Return))
}

// Name returns the values of a request in some roles as one name, such as orders-0 for a topic and a partition.
func (p *Plan) Name(r Request, roles ...vocab.Role) (name string) {
	for _, role := range roles {
		part := p.Fields[role].Join(r.Last())
		if part == "" && r.Return > r.Call {
			part = p.Fields[role].Join(int(r.Call))
		}
		if name != "" && part != "" {
			name += "-"
		}
		name += part
	}
	return name
}
