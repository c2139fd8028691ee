// Package histories records what the clients of a system saw, so that [github.com/stalemate-io/stalemate.Check] can
// check it.
//
// An operation is two events. The client records an invoke before it sends a request, and a completion after it has
// learned the outcome:
//
//	recorder := histories.NewRecorder(nil)
//	client := recorder.Client()
//	pending := client.Invoke(histories.Event{F: "write", Key: histories.String("x"), Value: histories.Int(1)})
//	// Send the request here.
//	pending.OK(histories.Event{Node: "n1"})
//	history, err := recorder.History()
//
// Only the order of the events says what happened before what. The recorded interval of an operation contains the
// real one, so a delay in recording may hide a violation, but cannot create one.
package histories

import impl "github.com/stalemate-io/stalemate/internal/histories"

// History is what a [Recorder] has recorded. Pass it to a check. Its fields and methods are for stalemate's own
// packages, and may change.
type History = impl.History

// Event describes one half of an operation. Set those of these fields that apply:
//
//	F        what is done, such as "read", "write" or "cas"
//	Key      the register, lock or partition; leave it out if there is only one
//	Value    the argument in an invoke, and the result in a completion
//	Node     the server that answered
//	Path     the way to read, such as "local" or "quorum", if the system has several
//	Version  the version that the system returned with the value: see [At]
//
// The recorder sets the index, the time, the process and the type.
type Event = impl.Event

// Value is a key, an argument or a result. The zero Value is nil, which a read returns for a key that does not exist.
// Values can be compared with ==. The methods AsInt, AsString and Elements return what a value contains, and
// [encoding/json.Unmarshal] makes a value of any other JSON.
type Value = impl.Value

// Int returns a whole number as a value.
func Int(n int64) Value { return impl.Int(n) }

// String returns a text as a value.
func String(s string) Value { return impl.String(s) }

// List returns a list as a value. For example, the argument of a compare-and-set is List(expected, next).
func List(elements ...Value) Value { return impl.List(elements...) }

// At returns n as a value for the field Version of an [Event]. n is the number by which the system orders its writes,
// such as a zxid or a revision. It must not be negative.
func At(n int64) impl.Version { return impl.At(n) }
