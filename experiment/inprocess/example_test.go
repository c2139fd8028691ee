package inprocess_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"testing"
	"time"

	"github.com/spf13/afero"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

// fileStore keeps each value in a file. It has a bug: it never syncs.
type fileStore struct {
	files afero.Fs
}

var fileCluster = inprocess.Cluster[fileStore]{
	Nodes: []string{"n1"},
	Start: func(_ context.Context, node *inprocess.Node) (fileStore, error) {
		return fileStore{node.Files}, nil
	},
	Do: func(_ context.Context, s fileStore, op inprocess.Op) (string, error) {
		if op.F == "write" {
			return "", afero.WriteFile(s.files, op.Key, []byte(op.Value), 0o600)
		}
		value, err := afero.ReadFile(s.files, op.Key)
		if errors.Is(err, fs.ErrNotExist) {
			return "", nil
		}
		return string(value), err
	},
	Invariant: func() func(map[string]fileStore) error {
		maxFiles := 0 // each trial has its own
		return func(nodes map[string]fileStore) error {
			for name, s := range nodes {
				files, _ := afero.ReadDir(s.files, ".")
				if len(files) < maxFiles {
					return fmt.Errorf("%s has lost a key", name)
				}
				maxFiles = len(files)
			}
			return nil
		}
	},
}

// This hunt fails its test, and prints the faults that lose a write.
func Example() {
	var t *testing.T // your test's t
	fileCluster.Hunt(t, 30*time.Second)
}
