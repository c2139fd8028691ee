package formats

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/split"
)

// ReadFile is like Read for one file, which may be compressed.
func ReadFile(ctx context.Context, name string, o convert.Options) (Result, error) {
	text, file, err := openFile(ctx, name)
	if err != nil {
		return Result{}, err
	}
	defer file.Close()
	defer text.Close()
	source := split.Source{Name: name, Text: text}
	if info, err := os.Lstat(name); err == nil && info.Mode().IsRegular() {
		source.Reopen = func() (*histories.Plaintext, io.Closer, error) { return openFile(ctx, name) }
	}
	return Read(o, source)
}

func openFile(ctx context.Context, name string) (*histories.Plaintext, io.Closer, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, nil, err
	}
	text, err := histories.Decompress(interruptible{file, ctx})
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("%s: %w", name, err), file.Close())
	}
	return text, file, nil
}

// interruptible is a file whose reading ends when ctx is done.
type interruptible struct {
	*os.File
	ctx context.Context
}

func (f interruptible) Read(b []byte) (int, error) {
	if err := f.ctx.Err(); err != nil {
		return 0, err
	}
	return f.File.Read(b)
}
