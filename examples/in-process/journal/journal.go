// Package journal keeps the records of a store in a file, as lines of JSON.
package journal

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"

	"github.com/spf13/afero"
)

// Journal only grows. Its methods may be called from any goroutine.
type Journal[R any] struct {
	file afero.File
	// lock is a channel, because waiting for a mutex would keep a sync from taking virtual time.
	lock chan struct{}
	err  error
}

// Open calls replay with each record of a file, and drops a last one that a power loss has torn.
func Open[R any](files afero.Fs, name string, replay func(R) error) (*Journal[R], error) {
	file, err := files.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(file)
	if err != nil {
		return nil, err
	}
	text = text[:bytes.LastIndexByte(text, '\n')+1]
	for line := range bytes.Lines(text) {
		var record R
		if err := json.Unmarshal(line, &record); err != nil {
			return nil, err
		}
		if err := replay(record); err != nil {
			return nil, err
		}
	}
	// What a process wrote before it crashed may not be durable yet.
	return &Journal[R]{file: file, lock: make(chan struct{}, 1)}, errors.Join(file.Truncate(int64(len(text))), file.Sync())
}

// Add returns once a record is durable. After an error, nothing is known about the end of the file, so all
// later calls fail too.
func (j *Journal[R]) Add(record R) error {
	line, err := json.Marshal(record)
	if err != nil {
		return err
	}
	j.lock <- struct{}{}
	defer func() { <-j.lock }()
	if j.err == nil {
		_, j.err = j.file.Write(append(line, '\n'))
	}
	if j.err == nil {
		j.err = j.file.Sync()
	}
	return j.err
}
