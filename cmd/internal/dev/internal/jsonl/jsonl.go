// Package jsonl reads and writes the files in which commands keep their results, one JSON value on
// each line. It also handles files that have a single value.
package jsonl

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
)

// Read calls add with each value of the file, in order. It skips blank lines. A file that does not
// exist has no values.
func Read[T any](file string, add func(T)) error {
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	n := 0
	for line := range bytes.Lines(text) {
		n++
		if len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		var v T
		if err := json.Unmarshal(line, &v); err != nil {
			return fmt.Errorf("%s:%d: %w", file, n, err)
		}
		add(v)
	}
	return nil
}

// Write replaces the file with the values, in the order of their keys.
func Write[T any](file string, values map[string]T) error {
	var text bytes.Buffer
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if err := json.NewEncoder(&text).Encode(values[key]); err != nil {
			return err
		}
	}
	return os.WriteFile(file, text.Bytes(), 0o644)
}

// Append adds a line to the file, which it creates if necessary.
func Append[T any](file string, value T) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(f).Encode(value), f.Close())
}

// ReadOne returns the only value of a file, which may span lines.
func ReadOne[T any](file string) (value T, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return value, err
	}
	if err := json.Unmarshal(text, &value); err != nil {
		return value, fmt.Errorf("%s: %w", file, err)
	}
	return value, nil
}

// WriteOne replaces the file with a single value.
func WriteOne[T any](file string, value T) error { return Write(file, map[string]T{"": value}) }
