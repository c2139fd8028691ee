package serve

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/inert"
)

// heartbeat is how often a live view gets an update if the history does not grow.
const heartbeat = time.Second

// live sends the current state of a history as server-sent events, until the run is
// over and judged or the client disconnects.
func (s *Server) live(w http.ResponseWriter, r *http.Request) (err error) {
	x, err := s.opened(r)
	if err != nil {
		return err
	}
	select {
	case s.watching <- struct{}{}:
		defer func() { <-s.watching }()
	default:
		http.Error(w, fmt.Sprintf("%d live views are open; close one", maxWatching), http.StatusServiceUnavailable)
		return nil
	}
	f := &follower{store: s.store, id: x.ID, tally: newTally()}
	defer func() { err = errors.Join(err, f.close()) }()
	w.Header().Set("Content-Type", "text/event-stream")
	out := http.NewResponseController(w)
	ticker := time.NewTicker(s.o.Every)
	defer ticker.Stop()
	var sent time.Time
	var before [3]any // what was sent last
	for {
		behind, err := f.read()
		if err != nil {
			return send(w, out, "trouble", err.Error())
		}
		done, outcome := f.over()
		if now := [3]any{f.name, f.at, outcome}; now != before || time.Since(sent) > heartbeat {
			shot := f.tally.snapshot()
			shot.Outcome = outcome
			if err := send(w, out, "tally", shot); err != nil {
				return nil // the client has disconnected
			}
			before, sent = now, time.Now()
		}
		if done && !behind {
			return send(w, out, "over", outcome)
		}
		if behind {
			if r.Context().Err() != nil {
				return nil
			}
			continue
		}
		select {
		case <-ticker.C:
		case <-r.Context().Done():
			return nil
		}
	}
}

// send sends one event.
func send(w io.Writer, out *http.ResponseController, name string, data any) error {
	text, err := json.Marshal(data)
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintf(w, "event: %s\ndata: %s\n\n", name, inert.JSON(text)); err != nil {
		return err
	}
	return out.Flush()
}

// follower reads a history as it grows.
type follower struct {
	store *store
	id    string
	tally *tally

	name string // of the file that it reads
	file *os.File
	at   int64  // how far the file was read
	rest []byte // of a line that is not complete yet
}

const (
	// maxStep is how much is read before the client gets an update.
	maxStep = 8 << 20
	// maxLine is the maximum length of a line.
	maxLine = 4 << 20
)

// read counts what was written since the last call. It reports whether there is more
// to read immediately.
func (f *follower) read() (behind bool, err error) {
	if err := f.choose(); err != nil || f.file == nil {
		return false, err
	}
	chunk := make([]byte, 1<<18)
	for step := 0; step < maxStep; {
		n, err := f.file.ReadAt(chunk, f.at)
		f.at += int64(n)
		step += n
		f.lines(chunk[:n])
		if len(f.rest) > maxLine {
			return false, fmt.Errorf("%s: expected lines of at most %d MB", f.name, maxLine>>20)
		}
		if err == io.EOF {
			return false, nil
		}
		if err != nil {
			return false, err
		}
	}
	return true, nil
}

func (f *follower) lines(text []byte) {
	for part := range bytes.Lines(text) {
		f.rest = append(f.rest, part...)
		if bytes.HasSuffix(part, []byte("\n")) {
			f.tally.add(f.rest)
			f.rest = f.rest[:0]
		}
	}
}

// choose opens the history or, until there is one, what the clients have seen. A file
// that replaces the other is counted from its start.
func (f *follower) choose() error {
	for _, name := range []string{runs.HistoryFile, runfolder.ClientsFile} {
		if name == f.name {
			return nil
		}
		file, err := f.store.file(path.Join(f.id, name))
		if errors.Is(err, errNotHere) {
			continue
		}
		if err != nil {
			return err
		}
		if err := f.close(); err != nil {
			return errors.Join(err, file.Close())
		}
		f.name, f.file, f.at, f.rest, f.tally = name, file, 0, nil, newTally()
		return nil
	}
	return nil
}

func (f *follower) close() error {
	if f.file == nil {
		return nil
	}
	return f.file.Close()
}

// over reports whether the run is finished, and how it ended: it has a verdict, even
// if it was killed, or it will have none.
func (f *follower) over() (bool, string) {
	r, err := f.store.open(f.id)
	if err != nil {
		return false, "" // it may just be being written
	}
	return r.Verdict != nil || !f.store.awaitsVerdict(f.id, r.Info.Outcome), string(r.Info.Outcome)
}
