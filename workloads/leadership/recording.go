package leadership

import (
	"errors"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Recording records one client's operations, in the order in which they begin and end.
// After an operation of unknown outcome the client continues as a new process.
type Recording interface {
	// Invoke records that the client is about to do something.
	Invoke(histories.Event)
	// OK records that it happened; only the value, the version and the extra fields of
	// result are used.
	OK(result histories.Event)
	// Fail records that it certainly did not happen, Info that the outcome is unknown.
	Fail(why string)
	Info(why string)
}

// Record returns a Recording for a client of a Recorder. ended is called with the outcome
// of each operation.
func Record(c *histories.Client, ended func(histories.Type)) Recording {
	return &recording{client: c, ended: ended}
}

type recording struct {
	client *histories.Client
	open   *histories.Pending
	ended  func(histories.Type)
}

func (r *recording) Invoke(e histories.Event) { r.open = r.client.Invoke(e) }

func (r *recording) OK(result histories.Event) {
	r.open.OK(result)
	r.ended(histories.OK)
}

func (r *recording) Fail(why string) {
	r.open.Fail(errors.New(why))
	r.ended(histories.Fail)
}

func (r *recording) Info(why string) {
	r.open.Info(errors.New(why))
	r.ended(histories.Info)
}
