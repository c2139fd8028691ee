// Package repeat decides whether a simulation repeated a stored history, whichever release
// recorded it.
package repeat

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Digest returns the SHA-256 of what clients and the nemesis did, as JSONL with indexes from 0.
// Other processes only observe a run, and a release may record more of them. The traits of faults
// are left out too: in the simulator they follow from the name, and earlier releases had none.
func Digest(events []histories.Event) (string, error) {
	return digestEvents(sourceFromSlice(events), nil)
}

// ReadDigest is like Digest for a history in JSONL.
func ReadDigest(r io.Reader) (string, error) {
	return digestEvents(func(take func(*histories.Event) error) error {
		_, err := histories.ReadEvents(r, histories.ReadOptions{Format: histories.JSONL}, take)
		return err
	}, nil)
}

// Matches reports whether some release would have given the events this digest.
func Matches(events []histories.Event, stored string) (bool, error) {
	for _, merged := range [][]histories.Event{events, withCommitsOfTimedOutRequests(events)} {
		for _, form := range []func(*histories.Event){nil, requestAsValue} {
			if sum, err := digestEvents(sourceFromSlice(merged), form); err != nil || sum == stored {
				return err == nil, err
			}
		}
	}
	return false, nil
}

// requestAsValue puts an event in the form of run.json 1, in which the request for another
// leader is the value of the write until the answer replaces it.
func requestAsValue(e *histories.Event) {
	i := slices.IndexFunc(e.Extra, func(f histories.Field) bool { return f.Name == "request" })
	if i < 0 {
		return
	}
	if e.Value.IsNil() {
		e.Value = e.Extra[i].Value
	}
	e.Extra = slices.Concat(e.Extra[:i], e.Extra[i+1:])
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

// digestEvents returns a SHA-256 digest of the events. It first applies form, unless that is nil, to a
// copy of each event.
func digestEvents(events eventSource, form func(*histories.Event)) (string, error) {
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
		if form != nil {
			form(&e)
		}
		return w.Write(&e)
	})
	if err := errors.Join(err, w.Close()); err != nil {
		return "", err
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}
