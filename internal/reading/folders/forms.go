package folders

import (
	"bytes"
	"hash/maphash"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/internal/reading/split"
)

// Jepsen writes the events of a run up to three times: as history.edn, as history.txt and in its
// log. One form is checked. The others are read too, and compared with it.

// form is one file with the events of a run.
type form struct {
	path string
	// events has a digest of each event of a client.
	events []uint64
	// logged is set if the file is a log, or the saved output of a test.
	logged bool
	// why is set if the file may have more events than could be read.
	why skipReason
}

// takeForm takes the best of the forms of one history. paths are in the order of preference. A
// later form is taken only if it continues an earlier one, which was then cut off.
func (s *search) takeForm(paths []string, test Test) {
	if len(paths) == 1 {
		s.takeRecorded(paths[0], test)
		return
	}
	forms := xslices.ConvertAll(paths, func(path string) form { return s.readForm(path, test) })
	best := forms[0]
	for _, f := range forms[1:] {
		lacksEvents := len(best.events) == 0 && best.why != notRead // of the latter, the reader says what it needs
		continues := best.why == "" && len(f.events) > len(best.events) && f.includes(best)
		if (lacksEvents && (len(f.events) > 0 || f.why == notRead)) || continues {
			best = f
		}
	}
	for _, f := range forms {
		switch {
		case f.path == best.path:
			s.takeRecorded(f.path, test)
		case f.why != "":
			s.skipPath(f.path, f.why)
		case !best.includes(f) && isNamedByJepsen(f.path):
			s.skipPath(f.path, differs)
		case !best.includes(f): // it is another history
			s.addHistory(f.path, test)
		case len(f.events) < len(best.events):
			s.skipPath(f.path, incomplete)
		case test.pollsInText && slices.Contains(compressedToo("history.edn"), filepath.Base(f.path)):
			s.skipPath(f.path, lacksPolls)
		default:
			s.skipPath(f.path, sameHistory)
		}
	}
}

// takeRecorded takes the history of a test. A run that was aborted has the events only in its log.
func (s *search) takeRecorded(path string, test Test) {
	if isLog(path) {
		test.Notes = append(slices.Clip(test.Notes), "the events are those in Jepsen's log, and have no times; if the test was aborted, its end was not checked")
	}
	s.addHistory(path, test)
}

// includes reports whether f has all events of another form, and in the same order. Workers write to
// a log at the same time, so its order does not count.
func (f form) includes(other form) bool {
	if len(other.events) > len(f.events) {
		return false
	}
	if !other.logged {
		return slices.Equal(f.events[:len(other.events)], other.events)
	}
	unmatched := map[uint64]int{}
	for _, e := range f.events {
		unmatched[e]++
	}
	for _, e := range other.events {
		unmatched[e]--
		if unmatched[e] < 0 {
			return false
		}
	}
	return true
}

// readForm reads the events of a form.
func (s *search) readForm(path string, test Test) form {
	f := form{path: path}
	if _, why := readHead(path); why != "" {
		if why != empty && why != unknown {
			f.why = why
		}
		return f
	}
	f.logged = isLog(path) || (!isNamedByJepsen(path) && s.hasTextEvents(path))
	err := s.readEvents(path, func(e *histories.Event) {
		// Maelstrom leaves the results of the last polls out of history.edn.
		withValue := (e.Type == histories.Invoke || e.Type == histories.OK) && !(test.pollsInText && e.F == "poll")
		f.events = append(f.events, hashEvent(e, withValue))
	})
	if err == nil {
		return f
	}
	matches := new(operationFinder).scanLine
	if isLog(path) { // which also prints the options of the test
		matches = isTextEvent
	}
	if found, err := s.hasMatchingLine(path, matches); found || err != nil {
		f.why = notRead
	}
	return f
}

// readEvents passes the events of clients in a file to take.
func (s *search) readEvents(path string, take func(*histories.Event)) error {
	return withText(s.ctx, path, func(text *histories.Plaintext) error {
		_, _, err := formats.Events(s.Read, split.Source{Name: path, Text: text}, nil, func(e *histories.Event) error {
			if e.Process.IsClient() {
				take(e)
			}
			return nil
		})
		return err
	})
}

var digestSeed = maphash.MakeSeed()

// hashEvent hashes an event in a way that all forms agree on. They differ in quotes, in the order
// within maps and sets, and in whether a key is part of the value, so only the words count.
func hashEvent(e *histories.Event, withValue bool) uint64 {
	var h maphash.Hash
	h.SetSeed(digestSeed)
	h.WriteString(strconv.Itoa(e.Process.Client) + " " + strconv.Itoa(int(e.Type)) + " " + e.F)
	if !withValue {
		return h.Sum64()
	}
	text := e.Value.String()
	if !e.Key.IsNil() {
		text = e.Key.String() + " " + text
	}
	words := bytes.FieldsFunc([]byte(text), func(r rune) bool { return r < 128 && !isNamePart(byte(r)) })
	if bytes.IndexByte([]byte(text), '{') >= 0 {
		slices.SortFunc(words, bytes.Compare)
	}
	for _, word := range words {
		h.WriteByte(' ')
		h.Write(word)
	}
	return h.Sum64()
}

// existingPaths returns the path of each name that exists in dir. A dangling link counts.
func existingPaths(dir string, names []string) (paths []string) {
	for _, name := range names {
		path := filepath.Join(dir, name)
		if _, err := os.Lstat(path); err == nil {
			paths = append(paths, path)
		}
	}
	return paths
}
