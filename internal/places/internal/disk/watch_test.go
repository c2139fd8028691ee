//go:build linux && (amd64 || arm64)

package disk

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

// awaitWatch returns once the disk has a watch.
func (b *bench) awaitWatch() {
	until(func() bool {
		b.mu.Lock()
		defer b.mu.Unlock()
		return len(b.watches) > 0
	})
}

// fileOpsOf runs a process for each list of steps, and describes the operations that AwaitFileOp sees.
func fileOpsOf(t *testing.T, processes ...string) string {
	t.Helper()
	b := newBench(t)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var seen []string
	go func() {
		_, _ = b.AwaitFileOp(ctx, func(op, previous systems.FileOp) bool {
			seen = append(seen, fmt.Sprint(previous.Kind, ">", op.Kind, " ", op.Name))
			return false
		})
	}()
	b.awaitWatch()
	for _, steps := range processes {
		b.run(steps)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return strings.Join(seen, ", ")
}

func TestOnlyCallsThatChangeSomethingAreOperations(t *testing.T) {
	got := fileOpsOf(t,
		"reopen=empty write=abc size=9 size=2 reopen=append reopen=empty remove=none rename=none open=g sync rename=g syncdir remove=f open=../outside sync",
		"sync")
	want := "start>truncate f, truncate>truncate f, truncate>fsync g, fsync>rename g, rename>fsync data, fsync>remove f, start>fsync f"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// etcd goes on syncing its old database after it has renamed a received one over it.
func TestCallsOnADeletedFileAreNoOperations(t *testing.T) {
	got := fileOpsOf(t, "open=g write=abc map sync msync remove=g sync msync size=1 syncdir")
	if want := "start>fsync g, fsync>fsync g, fsync>remove g, remove>fsync data"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestACrashAtAnOperationKeepsItAndNothingLater(t *testing.T) {
	const steps = "await=go write=old open=g write=new rename=g open=h write=1 reopen=empty write=2 remove=h open=last"
	for kind, want := range map[systems.FileOpKind]string{
		systems.FileRename: "f=new", systems.FileTruncate: "f= h=1", systems.FileRemove: "f=2",
	} {
		for range 10 { // the kill races with the call
			b := newBench(t)
			cmd, _ := b.start("steps", steps)
			go func() {
				b.awaitWatch()
				check(os.WriteFile(b.dir+"/go", nil, 0o644))
			}()
			release := must(b.AwaitFileOp(patience.Context(t), func(op, _ systems.FileOp) bool { return op.Kind == kind }))
			check(cmd.Process.Kill())
			_ = cmd.Wait()
			release()
			var files []string
			for _, e := range must(os.ReadDir(b.dir)) {
				if e.Name() != "go" {
					files = append(files, e.Name()+"="+b.read(e.Name()))
				}
			}
			if got := strings.Join(files, " "); got != want {
				t.Fatalf("after %s: %q, want %q", kind, got, want)
			}
		}
	}
}
