package split

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// Source is one file of a history.
type Source struct {
	Name string
	// Argument is what a command line calls the file, if that is not its name.
	Argument string
	Text     *histories.Plaintext
	// Reopen returns the text once more, and what to close after it. It is nil for a pipe, whose text is
	// then kept in memory if it may be needed again.
	Reopen func() (*histories.Plaintext, io.Closer, error)

	calendar *logprefix.Calendar
}

// ShareCalendar makes the times without a year or a date comparable between some sources.
func ShareCalendar(sources []Source) *logprefix.Calendar {
	shared := new(logprefix.Calendar)
	for i := range sources {
		sources[i].calendar = shared
	}
	return shared
}

// MakeRereadable prepares a source for being read more than once.
func (s *Source) MakeRereadable() error {
	if s.Reopen != nil {
		return nil
	}
	const maxUncompressedBytes = 1 << 20
	kept, err := io.ReadAll(io.LimitReader(s.Text, maxUncompressedBytes))
	if err == nil && (len(kept) == maxUncompressedBytes || s.Text.Cut()) {
		kept, err = s.compress(kept)
	}
	if bad, ok := errors.AsType[*histories.InputError](err); ok {
		return &histories.InputError{File: s.Name, Message: bad.Message}
	}
	if err != nil {
		return fmt.Errorf("%s: %w", s.Name, err)
	}
	s.Text = nil
	s.Reopen = func() (*histories.Plaintext, io.Closer, error) {
		again, err := histories.Decompress(bytes.NewReader(kept))
		return again, io.NopCloser(nil), err
	}
	return nil
}

// compress returns the compressed text of a source, whose beginning was already read.
func (s *Source) compress(beginning []byte) ([]byte, error) {
	var kept bytes.Buffer
	w, err := zstd.NewWriter(&kept, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<16))
	if err != nil {
		return nil, err
	}
	if _, err := io.Copy(w, io.MultiReader(bytes.NewReader(beginning), s.Text)); err != nil {
		return nil, err
	}
	finish := w.Close
	if s.Text.Cut() {
		finish = w.Flush // without its end, the copy is cut off as well
	}
	err = finish()
	return kept.Bytes(), err
}

// WithText calls use with the text of a source, in which leading comments are empty lines.
func (s *Source) WithText(use func(Text) error) error {
	whole := s.Text
	s.Text = nil
	if whole == nil {
		again, file, err := s.Reopen()
		if err != nil {
			return err
		}
		defer file.Close()
		defer again.Close()
		whole = again
	}
	plain, err := blankLeadingComments(whole)
	if err != nil {
		return err
	}
	return use(Text{Name: s.Name, Plaintext: plain, IsCut: whole.Cut, calendar: s.calendar})
}

// Text is a source that is being read.
type Text struct {
	Name string
	*histories.Plaintext
	IsCut    func() bool
	calendar *logprefix.Calendar // may be nil
}

func (t Text) errorAt(line int, format string, a ...any) error {
	return &histories.InputError{File: t.Name, Line: line, Message: fmt.Sprintf(format, a...)}
}
