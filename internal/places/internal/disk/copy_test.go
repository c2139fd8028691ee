//go:build linux && (amd64 || arm64)

package disk

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/foldercopy"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/patience"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

func (b *bench) copyNow(t *testing.T) systems.DiskCopy {
	return must(b.Copy(patience.Context(t), b.dir, func(string) bool { return false }))
}

// describeFolder returns the mode, the content and the first name of each entry, read in the plainest way.
func describeFolder(dir string) map[string]string {
	entries := readTree(dir)
	firstNames := map[uint64]string{}
	described := map[string]string{}
	for _, path := range slices.Sorted(maps.Keys(entries)) {
		n := entries[path]
		described[path] = fmt.Sprint(n.Mode, n.Target)
		if n.Mode.IsRegular() {
			firstNames[n.Inode] = cmp.Or(firstNames[n.Inode], path)
			described[path] += firstNames[n.Inode] + " " + string(must(os.ReadFile(filepath.Join(dir, path))))
		}
	}
	return described
}

// differenceFrom restores a copy, and returns the paths at which it differs from a folder.
func differenceFrom(dir string, files foldercopy.Folder) (paths []string) {
	restored := must(os.MkdirTemp("", ""))
	defer os.RemoveAll(restored)
	check(files.Restore(restored, foldercopy.Owner{User: -1, Group: -1}))
	got, want := describeFolder(restored), describeFolder(dir)
	for path := range maps.Keys(got) {
		if got[path] != want[path] {
			paths = append(paths, path)
		}
	}
	for path := range maps.Keys(want) {
		if got[path] == "" {
			paths = append(paths, path)
		}
	}
	return paths
}

// The disk is copied at every operation, so each copy takes most of its blocks from the one before.
func TestCopiesAreWhatAKillAndAPowerLossLeave(t *testing.T) {
	if _, err := os.Stat("/dev/shm"); err == nil {
		t.Setenv("TMPDIR", "/dev/shm") // real syncs would only take time
	}
	b := newBench(t)
	copies, losses := 0, 0
	rounds := scale.Count(t, 60)
	for seed := range rounds {
		end := b.ObserveFileOps(func(op, _ systems.FileOp) func() {
			return func() {
				_, resume := b.Break(systems.DiskFault{Off: true})
				defer resume()
				copies++
				if paths := differenceFrom(b.dir, b.copyNow(t).Killed); paths != nil {
					t.Errorf("seed %d: at %v, the copy differs in %q", seed, op, paths)
				}
			}
		})
		cmd, out := b.start("rearrange", strconv.Itoa(seed))
		must(io.Copy(io.Discard, out))
		check(cmd.Wait())
		end()
		c := b.copyNow(t)
		if paths := differenceFrom(b.dir, c.Killed); paths != nil {
			t.Fatalf("seed %d: the copy differs in %q", seed, paths)
		}
		loss := must(b.LosePower(t.Context(), systems.PowerCut{}))
		if paths := differenceFrom(b.dir, c.PowerLost); paths != nil {
			t.Fatalf("seed %d: the copy differs from a power loss in %q", seed, paths)
		}
		if c.Loss.Dropped.Bytes != loss.Dropped.Bytes {
			t.Fatalf("seed %d: the copy drops %+v, and a power loss %+v", seed, c.Loss.Dropped, loss.Dropped)
		}
		losses += min(1, loss.Dropped.Files)
	}
	if copies < rounds || losses < rounds/5 {
		t.Errorf("%d copies and %d losses are too few to show anything", copies, losses)
	}
}

// A write that was under way when the disk stopped must be in the copy, or a later copy would take its blocks for unchanged.
func TestACopyWaitsForTheWritesOfAllThreads(t *testing.T) {
	b := newBench(t)
	cmd, out := b.start("random", "1")
	go func() { _, _ = io.Copy(io.Discard, out) }()
	defer func() { _ = cmd.Wait() }()
	defer func() { check(cmd.Process.Kill()) }()
	for round := range scale.Count(t, 40) {
		time.Sleep(time.Millisecond)
		_, resume := b.Break(systems.DiskFault{Off: true})
		c, err := b.Copy(patience.Context(t), b.dir, func(string) bool { return false })
		time.Sleep(2 * time.Millisecond)
		if err == nil {
			if paths := differenceFrom(b.dir, c.Killed); paths != nil {
				t.Errorf("copy %d differs in %q", round, paths)
			}
		}
		resume()
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestEachKindOfChangeReachesTheNextCopy(t *testing.T) {
	b := newBench(t)
	b.run("pages=9 open=g write=other")
	for _, steps := range []string{
		"pwrite=a", "pwrite=b", "reopen=append write=c", "writev=de", "size=20000", "size=90000", "pages=30", "copy=g", "punch", "reopen=empty write=f",
		"allocate", "map store", "map store store", "open=h write=new rename=h", "remove=f open=f write=x",
	} {
		b.copyNow(t)
		b.run(steps)
		if paths := differenceFrom(b.dir, b.copyNow(t).Killed); paths != nil {
			t.Errorf("after %s, the copy differs in %q", steps, paths)
		}
	}
}

func TestZerosAndUnchangedBlocksCostACopyNothing(t *testing.T) {
	b := newBench(t)
	check(os.WriteFile(filepath.Join(b.dir, "filled"), bytes.Repeat([]byte{0}, 8<<20), 0o644))
	b.run("pages=8 size=" + strconv.Itoa(64<<30))
	first := b.copyNow(t).Killed
	b.run("pwrite=new")
	second := b.copyNow(t).Killed
	f, filled := second[1], second[2]
	if f.Size != 64<<30 || len(f.Blocks) != 2 || filled.Size != 8<<20 || len(filled.Blocks) != 0 {
		t.Fatalf("%s has %d blocks, and %s has %d", f.Path, len(f.Blocks), filled.Path, len(filled.Blocks))
	}
	if !strings.HasPrefix(f.Text(), "newx") || f.Blocks[1] != first[1].Blocks[1] {
		t.Error("the second copy must have its own first block, and share the other")
	}
}

// The removal of a folder that is not empty fails, and so is no crash point.
func TestAnObserverStopsTheDiskOnlyAtOperationsThatHappen(t *testing.T) {
	b := newBench(t)
	check(os.MkdirAll(filepath.Join(b.dir, "full", "inner"), 0o755))
	var seen []string
	end := b.ObserveFileOps(func(op, _ systems.FileOp) func() {
		return func() { seen = append(seen, fmt.Sprint(op.Kind, " ", op.Name, ": ", b.read("f"))) }
	})
	b.run("write=1 sync write=2 remove=full open=g write=3 rename=g pwrite=4")
	end()
	if got, want := strings.Join(seen, ", "), "fsync f: 1, rename g: 3"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
