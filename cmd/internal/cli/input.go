package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reports"
)

// Input is a text that a command reads: a file, a pipe or the standard input. It is
// opened only once, since a pipe can be read only once; Head shows how the text
// begins without consuming it.
type Input struct {
	*histories.Plaintext
	Name   string
	Files  []io.Closer
	IsFile bool // it is a regular file, which can be opened again by its name
	ctx    atomic.Pointer[context.Context]
}

// SetContext replaces the context that interrupts reading. An input may be opened to detect its format long before its
// turn comes, and gets its own --timeout only then.
func (in *Input) SetContext(ctx context.Context) { in.ctx.Store(&ctx) }

func (in *Input) currentContext() context.Context { return *in.ctx.Load() }

// OpenInput opens the file that an argument names, or the standard input for "-".
func OpenInput(c *cobra.Command, name string) (*Input, error) {
	return OpenInputWithin(c.Context(), c, name)
}

// OpenInputWithin is like OpenInput. Reading is interrupted once ctx is done.
func OpenInputWithin(ctx context.Context, c *cobra.Command, name string) (*Input, error) {
	in := &Input{Name: name}
	in.SetContext(ctx)
	r := c.InOrStdin()
	if name == "-" {
		in.Name = reports.StandardInput
	} else {
		file, err := openFile(ctx, name)
		if err != nil {
			return nil, err
		}
		r, in.Files = file, []io.Closer{file}
	}
	if file, ok := r.(*os.File); ok {
		info, err := file.Stat()
		switch {
		case err != nil:
			return nil, errors.Join(err, in.Close())
		case info.IsDir():
			return nil, errors.Join(fmt.Errorf("%s: expected a file, found a folder", name), in.Close())
		case !info.Mode().IsRegular():
			pipe := newInterruptiblePipe(file, in.currentContext)
			r, in.Files = pipe, append(in.Files, pipe)
		default:
			r = &interruptibleFile{File: file, current: in.currentContext}
			// On some systems, opening /dev/stdin again continues where the last reader stopped.
			in.IsFile = name != "-" && !strings.HasPrefix(name, "/dev/")
		}
	}
	text, err := histories.Decompress(r)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", in.Name, err), in.Close())
	}
	in.Plaintext = text
	return in, nil
}

// Close closes the file, and leaves the standard input open.
func (in *Input) Close() (err error) {
	if in.Plaintext != nil {
		in.Plaintext.Close()
	}
	for _, f := range in.Files {
		err = errors.Join(err, f.Close())
	}
	return err
}

// ReadSmall reads the whole of a text that is always small.
func ReadSmall(c *cobra.Command, name string) ([]byte, error) {
	in, err := OpenInput(c, name)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	const most = 256 << 20
	text, err := io.ReadAll(io.LimitReader(in, most+1))
	if err == nil && len(text) > most {
		err = fmt.Errorf("the input is larger than %d MB", most>>20)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", in.Name, err)
	}
	return text, nil
}

// AsSource converts an opened input for package formats. If the input is a regular file, the reader
// can use open to read it a second time.
func (in *Input) AsSource(open func(name string) (*Input, error)) split.Source {
	s := split.Source{Name: in.Name, Text: in.Plaintext}
	if in.Name == reports.StandardInput {
		s.Argument = "-"
	}
	if in.IsFile {
		s.Reopen = func() (*histories.Plaintext, io.Closer, error) {
			again, err := open(in.Name)
			if err != nil {
				return nil, nil, err
			}
			return again.Plaintext, again, nil
		}
	}
	return s
}
