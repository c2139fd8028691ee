package histories

import (
	"io"

	impl "github.com/stalemate-io/stalemate/internal/histories"
)

// Recorder records what clients do, as it happens. Any number of goroutines may use it.
//
// A recorder keeps the first error of its writer, or the first misuse, and Close and History return it. Nothing is
// recorded after that, so that an incomplete history is never mistaken for a complete one.
type Recorder struct{ recorder *impl.Recorder }

// NewRecorder returns a recorder that keeps the history in memory if w is nil. Otherwise it writes each event to w as
// one line of JSON before the recording call returns, so a program that is killed loses at most its last line. Check
// such a file with [github.com/stalemate-io/stalemate.CheckFile].
func NewRecorder(w io.Writer) *Recorder { return &Recorder{impl.NewRecorder(w)} }

// Client returns a new client. Use one for each goroutine.
func (r *Recorder) Client() *Client { return &Client{r.recorder.Client()} }

// Note records something that no client did, such as a fault or a change of leader. The page on file formats in the
// manual lists these events.
func (r *Recorder) Note(e Event) { r.recorder.Note(e) }

// Close marks the history as complete. It does not close the writer. Operations that are still open have an unknown
// outcome.
func (r *Recorder) Close() error { return r.recorder.Close() }

// History closes a recorder that has no writer, and returns what it has recorded. Call it only once.
func (r *Recorder) History() (*History, error) { return r.recorder.History() }

// Client records the operations of one goroutine, which does one operation at a time.
type Client struct{ client *impl.Client }

// Invoke records that an operation is about to be sent. Call it before you send anything.
func (c *Client) Invoke(e Event) *Pending { return &Pending{c.client.Invoke(e)} }

// Pending is an operation whose outcome is not recorded yet. Call exactly one of its methods.
type Pending struct{ pending *impl.Pending }

// OK records that the operation happened. Call it after the response has arrived. Fields that the event leaves empty
// keep their value from Invoke. A transaction that reads must repeat its steps, with the values that it read.
func (p *Pending) OK(e Event) { p.pending.OK(e) }

// Fail records that the operation did not happen and never will. If you are not sure of that, call Info.
func (p *Pending) Fail(err error) { p.pending.Fail(err) }

// Info records that the outcome is unknown, as after a timeout. The operation may have happened, or may still happen.
func (p *Pending) Info(err error) { p.pending.Info(err) }
