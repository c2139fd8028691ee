package memdisk

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/afero"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newDisk(o Options) *Disk {
	o.SyncTime = func() time.Duration { return 0 }
	o.Waiting = new(atomic.Int64)
	if o.MayFail == nil {
		o.MayFail = func() bool { return true }
	}
	return New(o)
}

// contents returns all files, and "/" for each directory.
func contents(t *testing.T, files afero.Fs) map[string]string {
	t.Helper()
	all := map[string]string{}
	must(t, afero.Walk(files, ".", func(name string, info fs.FileInfo, err error) error {
		all[name] = "/"
		if err == nil && !info.IsDir() {
			var text []byte
			text, err = afero.ReadFile(files, name)
			all[name] = string(text)
		}
		return err
	}))
	return all
}

// call does something random, and returns what a caller can see of it.
func call(files afero.Fs, rng *rand.Rand) string {
	name := func() string { return []string{"a", "b", "d", "d/a", "d/e", "d/e/a"}[rng.IntN(6)] }
	kind := func(err error) string { return fmt.Sprint(err == nil, errors.Is(err, fs.ErrNotExist)) }
	switch rng.IntN(8) {
	case 0:
		return kind(files.Mkdir(name(), 0o755))
	case 1:
		return fmt.Sprint(files.MkdirAll(name(), 0o755) == nil)
	case 2:
		return fmt.Sprint(files.Remove(name()) == nil)
	case 3:
		from := name()
		to := name()
		return fmt.Sprint(from == to || files.Rename(from, to) == nil)
	}
	flag := []int{os.O_RDONLY, os.O_RDWR, os.O_WRONLY | os.O_APPEND, os.O_RDWR | os.O_TRUNC, os.O_RDWR | os.O_EXCL}[rng.IntN(5)]
	if flag != os.O_RDONLY {
		flag |= os.O_CREATE
	}
	f, err := files.OpenFile(name(), flag, 0o644)
	if err != nil {
		return "not opened"
	}
	defer f.Close()
	if info, _ := f.Stat(); info.IsDir() {
		names, _ := f.Readdirnames(-1)
		return fmt.Sprint(len(names))
	}
	_, _ = f.Seek(int64(rng.IntN(9)), io.SeekStart)
	written, _ := f.WriteString("xyz"[rng.IntN(3):])
	truncated := rng.IntN(3) == 0 && f.Truncate(int64(rng.IntN(9))) == nil
	buffer := make([]byte, 4)
	read, err := f.ReadAt(buffer, int64(rng.IntN(9)))
	return fmt.Sprint(written, truncated, buffer[:read], kind(err))
}

func TestFilesBehaveAsThoseOfLinux(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("it compares with the files of Linux")
	}
	for seed := range uint64(40) {
		ours := newDisk(Options{}).Mount()
		theirs := afero.NewBasePathFs(afero.NewOsFs(), t.TempDir())
		for step := range uint64(60) {
			got := call(ours, rand.New(rand.NewPCG(seed, step)))
			want := call(theirs, rand.New(rand.NewPCG(seed, step)))
			if got != want || !maps.Equal(contents(t, ours), contents(t, theirs)) {
				t.Fatalf("seed %d, step %d: got %s and %q, want %s and %q", seed, step, got, contents(t, ours), want, contents(t, theirs))
			}
		}
	}
}

func write(t *testing.T, v *Volume, name, text string, synced bool) {
	t.Helper()
	f, err := v.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	must(t, err)
	_, err = f.WriteString(text)
	must(t, err)
	if synced {
		must(t, f.Sync())
	}
}

func TestWhatACrashLeaves(t *testing.T) {
	long := string(bytes.Repeat([]byte("x"), 600))
	for name, test := range map[string]struct {
		cut  *systems.PowerCut
		want map[string]string
	}{
		"kill":         {nil, map[string]string{".": "/", "log": "synced" + long, "renamed": "new"}},
		"power loss":   {&systems.PowerCut{}, map[string]string{".": "/", "log": "synced", "renamed": ""}},
		"torn write":   {&systems.PowerCut{Tear: true}, map[string]string{".": "/", "log": ("synced" + long)[:sector], "renamed": ""}},
		"names undone": {&systems.PowerCut{Names: true}, map[string]string{".": "/", "log": "synced"}},
	} {
		d := newDisk(Options{})
		v := d.Mount()
		write(t, v, "log", "synced", true)
		write(t, v, "log", long, false)
		write(t, v, "temporary", "new", false)
		must(t, v.Rename("temporary", "renamed"))
		v.Detach()
		write(t, v, "log", "from a node that has crashed", true)
		must(t, v.Remove("renamed"))
		if test.cut != nil {
			loss, err := d.LosePower(t.Context(), *test.cut)
			must(t, err)
			if loss.Dropped.Files == 0 || (loss.Torn.Files > 0) != test.cut.Tear || (loss.Reverted.Files > 0) != test.cut.Names {
				t.Errorf("%s: the loss is %+v", name, loss)
			}
		}
		if got := contents(t, d.Mount()); !maps.Equal(got, test.want) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestASlowSyncCoversOnlyWhatCameBeforeIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDisk(Options{})
		v := d.Mount()
		hits, _, err := d.BreakDisk(systems.DiskFault{Delay: time.Second})
		must(t, err)
		time.AfterFunc(time.Second/2, func() { write(t, v, "log", " during", false) })
		began := time.Now()
		write(t, v, "log", "before", true)
		v.Detach()
		must(t, d.DropUnsynced(t.Context()))
		if got := contents(t, d.Mount())["log"]; got != "before" || time.Since(began) != time.Second || hits() != 1 {
			t.Errorf("%q is left after %v and %d hits", got, time.Since(began), hits())
		}
	})
}

func TestADiskThatCannotWaitFreezesItsNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var frozen atomic.Int64
		d := newDisk(Options{Freeze: func() func() {
			frozen.Add(1)
			return func() { frozen.Add(-1) }
		}})
		_, heal, err := d.BreakDisk(systems.DiskFault{Stalled: true})
		must(t, err)
		write(t, d.Mount(), "log", "x", true)
		during := frozen.Load()
		heal()
		if during != 1 || frozen.Load() != 0 {
			t.Errorf("frozen %d times during the stall, and %d after it", during, frozen.Load())
		}
	})
}

func TestInjectedErrors(t *testing.T) {
	d := newDisk(Options{})
	f, err := d.Mount().Create("log")
	must(t, err)
	_, heal, err := d.BreakDisk(systems.DiskFault{Full: true, Failing: true})
	must(t, err)
	_, full := f.WriteString("x")
	if failed := f.Sync(); !errors.Is(full, syscall.ENOSPC) || !errors.Is(failed, syscall.EIO) {
		t.Errorf("got %v and %v", full, failed)
	}
	heal()
	must(t, f.Sync())
}

// afterPowerLoss returns what is left of the file log.
func afterPowerLoss(t *testing.T, v *Volume) string {
	t.Helper()
	v.Detach()
	must(t, v.disk.DropUnsynced(t.Context()))
	return contents(t, v.disk.Mount())["log"]
}

func TestAFileThatIsRewrittenInPlaceMayBeLeftEmpty(t *testing.T) {
	v := newDisk(Options{}).Mount()
	write(t, v, "log", "old", true)
	must(t, afero.WriteFile(v, "log", []byte("new"), 0o644))
	if got := afterPowerLoss(t, v); got != "" {
		t.Errorf("%q is left", got)
	}
}

func TestAllThatWasFlushedSurvivesAPowerLoss(t *testing.T) {
	for seed := range uint64(200) {
		d := newDisk(Options{})
		v := d.Mount()
		for step := range uint64(60) {
			call(v, rand.New(rand.NewPCG(seed, step)))
			if step%20 == 19 {
				d.Flush()
			}
		}
		for name, n := range d.names {
			if !bytes.Equal(n.synced.whole(), n.data.whole()) {
				t.Fatalf("seed %d: %s has %v, and the disk %v", seed, name, n.data, n.synced)
			}
		}
	}
}

func TestALaterSyncDoesNotMakeUpForAFailedOne(t *testing.T) {
	for reaction, want := range map[string]string{"sync again": "a", "write again": "ab", "restart": "ab"} {
		d := newDisk(Options{})
		v := d.Mount()
		write(t, v, "log", "a", true)
		write(t, v, "log", "b", false)
		f, err := v.OpenFile("log", os.O_RDWR, 0)
		must(t, err)
		_, heal, err := d.BreakDisk(systems.DiskFault{Failing: true})
		if err != nil || f.Sync() == nil {
			t.Fatal("the sync has not failed:", err)
		}
		heal()
		switch reaction {
		case "write again":
			_, err = f.WriteAt([]byte("b"), 1)
			must(t, err)
		case "restart":
			v.Detach()
			v = d.Mount()
		}
		write(t, v, "log", "", true)
		if before, after := contents(t, v)["log"], afterPowerLoss(t, v); before != "ab" || after != want {
			t.Errorf("%s: %q before the power loss, and %q after it", reaction, before, after)
		}
	}
}

func TestAFullDiskTakesAPartOfAnAppend(t *testing.T) {
	d := newDisk(Options{})
	v := d.Mount()
	write(t, v, "log", "a", true)
	f, err := v.OpenFile("log", os.O_WRONLY|os.O_APPEND, 0)
	must(t, err)
	_, _, err = d.BreakDisk(systems.DiskFault{Full: true})
	must(t, err)
	if n, err := f.Write(make([]byte, 600)); n != sector-1 || !errors.Is(err, syscall.ENOSPC) || len(contents(t, v)["log"]) != sector {
		t.Errorf("wrote %d bytes: %v", n, err)
	}
}

func TestTemporaryFilesCanBeRemovedWhileTheyAreListed(t *testing.T) {
	v := newDisk(Options{}).Mount()
	for range 10 {
		_, err := afero.TempFile(v, "", "")
		must(t, err)
	}
	must(t, v.RemoveAll("")) // which does nothing
	dir, err := v.Open(os.TempDir())
	must(t, err)
	removed := 0
	for names, _ := dir.Readdirnames(2); names != nil; names, _ = dir.Readdirnames(2) {
		for _, name := range names {
			must(t, v.Remove(os.TempDir()+"/"+name))
			removed++
		}
	}
	if removed != 10 {
		t.Errorf("%d of 10 were listed", removed)
	}
}

func TestATornPowerLossKeepsAnySubsetOfPagesButNoGapInAnAppend(t *testing.T) {
	for synced, want := range map[int][]string{3: {"...", "..x", ".x.", ".xx", "x..", "x.x", "xx.", "xxx"}, 0: {"", "x", "xx", "xxx"}} {
		seen := map[string]bool{}
		for seed := range uint64(300) {
			v := newDisk(Options{}).Mount()
			write(t, v, "log", strings.Repeat(".", synced*page), true)
			f := v.OpenMirror("log", 0, 0)
			for i := range int64(3) {
				_, err := f.WriteAt([]byte("x"), i*page)
				must(t, err)
			}
			v.Detach()
			_, err := v.disk.LosePower(t.Context(), systems.PowerCut{Tear: true, Seed: ^seed})
			must(t, err)
			pages := ""
			for data := range slices.Chunk([]byte(contents(t, v.disk.Mount())["log"]), page) {
				pages += string(data[:1])
			}
			seen[pages] = true
		}
		if got := slices.Sorted(maps.Keys(seen)); !slices.Equal(got, want) {
			t.Errorf("with %d synced pages: %q", synced, got)
		}
	}
}

func TestASyncSavesOtherNamesOnlyIfItNeedsTheJournal(t *testing.T) {
	for name, c := range map[string]struct {
		written string
		sync    func(*File) error
		after   time.Duration
		saves   bool
	}{
		"fsync of nothing":          {"", (*File).Sync, 0, false},
		"fsync of an overwrite":     {"b", (*File).Sync, 0, true},
		"fdatasync of an overwrite": {"b", (*File).SyncData, 0, false},
		"fdatasync of an append":    {"bb", (*File).SyncData, 0, true},
		"a late fdatasync":          {"b", (*File).SyncData, commitInterval, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			v := newDisk(Options{}).Mount()
			write(t, v, "log", "a", true)
			must(t, v.Mkdir("other", 0o700))
			time.Sleep(c.after)
			f := v.OpenMirror("log", 0, 0)
			_, err := f.WriteString(c.written)
			must(t, errors.Join(err, c.sync(f)))
			v.Detach()
			loss, err := v.disk.LosePower(t.Context(), systems.PowerCut{Names: true})
			if err != nil || (loss.Reverted.Files == 0) != c.saves {
				t.Errorf("%s: %+v, %v", name, loss, err)
			}
		})
	}
}
