// Package repeat decides whether a simulation repeated a stored history.
package repeat

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
)

// Digest returns the SHA-256 of what clients and the nemesis did, as JSONL with indexes from 0.
// Other processes only observe a run, and a release may record more of them. The traits of faults
// are left out too: in the simulator they follow from the name.
func Digest(events []histories.Event) (string, error) {
	return digestEvents(sourceFromSlice(events))
}

// ReadDigest is like Digest for a history in JSONL.
func ReadDigest(r io.Reader) (string, error) {
	return digestEvents(func(take func(*histories.Event) error) error {
		_, err := histories.ReadEvents(r, histories.ReadOptions{Format: histories.JSONL}, take)
		return err
	})
}

// Matches reports whether a stored digest is that of the events, in any form in which they may have been stored.
func Matches(events []histories.Event, stored string) (bool, error) {
	for recording := range migrate.RecordingsOf(events) {
		digest, err := Digest(recording)
		if err != nil {
			return false, err
		}
		if digest == stored {
			return true, nil
		}
	}
	return false, nil
}

// An eventSource passes events to take until it fails.
type eventSource func(take func(*histories.Event) error) error

func sourceFromSlice(events []histories.Event) eventSource {
	return func(take func(*histories.Event) error) (err error) {
		for i := 0; i < len(events) && err == nil; i++ {
			err = take(&events[i])
		}
		return err
	}
}

// digestEvents returns a SHA-256 digest of the events.
func digestEvents(events eventSource) (string, error) {
	sum := sha256.New()
	w, err := histories.NewWriter(sum, histories.JSONL)
	if err != nil {
		return "", err
	}
	var e histories.Event
	index := 0
	err = events(func(next *histories.Event) error {
		if !next.Process.IsClient() && next.Process != histories.Nemesis {
			return nil
		}
		e = *next
		e.Index = index
		index++
		if e.Process == histories.Nemesis {
			e.Extra = slices.DeleteFunc(slices.Clone(e.Extra), func(f histories.Field) bool { return f.Name == "traits" })
		}
		return w.Write(&e)
	})
	if err := errors.Join(err, w.Close()); err != nil {
		return "", err
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}
