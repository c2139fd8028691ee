//go:build linux && (amd64 || arm64)

package disk

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

// TestMain is also the program on the disk.
func TestMain(m *testing.M) {
	switch append(os.Args, "")[1] {
	case "random":
		for w := range writers {
			go writeAtRandom(must(strconv.Atoi(os.Args[2])), w)
		}
		select {}
	case "rearrange":
		rearrange(must(strconv.Atoi(os.Args[2])))
		unix.Exit(0)
	case "dial":
		dialAround(must(strconv.Atoi(os.Args[2])))
		unix.Exit(0)
	case "steps":
		doSteps(strings.Fields(os.Args[2]))
		unix.Exit(0)
	}
	m.Run()
}

// writeInShortLivedThread returns when the thread that wrote has ended, unless that is the main thread, which cannot end.
func writeInShortLivedThread(fd int, text string) {
	wrote := make(chan int)
	go func() {
		runtime.LockOSThread() // the thread ends with this goroutine
		must(unix.Write(fd, []byte(text)))
		wrote <- unix.Gettid()
	}()
	thread := <-wrote
	for thread != os.Getpid() && unix.Access("/proc/self/task/"+strconv.Itoa(thread), 0) == nil {
		time.Sleep(time.Millisecond)
	}
}

// doSteps works on the file f, and prints the errors.
func doSteps(steps []string) {
	runtime.LockOSThread() // so that each call shows the disk that the one before has ended
	open := func(name string, flags int) int { return must(unix.Open(name, unix.O_RDWR|unix.O_CREAT|flags, 0o644)) }
	fd := open("f", 0)
	first := fd
	var memory []byte
	for _, step := range steps {
		var err error
		switch verb, arg, _ := strings.Cut(step, "="); verb {
		case "open":
			fd = open(arg, 0)
		case "reopen":
			fd = open("f", map[string]int{"append": unix.O_APPEND, "empty": unix.O_TRUNC, "sync": unix.O_DSYNC}[arg])
		case "write":
			_, err = unix.Write(fd, []byte(arg))
		case "threadwrite":
			writeInShortLivedThread(fd, arg)
		case "writev":
			_, err = unix.Writev(fd, bytes.Split([]byte(arg), nil))
		case "pages":
			_, err = unix.Write(fd, bytes.Repeat([]byte("x"), pageSize*must(strconv.Atoi(arg))))
		case "sync":
			err = unix.Fsync(fd)
		case "size":
			err = unix.Ftruncate(fd, must(strconv.ParseInt(arg, 10, 64)))
		case "allocate":
			err = unix.Fallocate(fd, 0, 0, 100)
		case "rename":
			err = unix.Rename(arg, "f")
		case "pwrite":
			_, err = unix.Pwrite(fd, []byte(arg), 0)
		case "badwritev":
			_, _, _ = unix.Syscall(unix.SYS_WRITEV, uintptr(fd), 1, 1)
		case "punch":
			err = unix.Fallocate(fd, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 0, 100)
		case "copy":
			_, err = unix.CopyFileRange(open(arg, 0), nil, fd, new(int64), 100, 0)
		case "map":
			flags := map[string]int{"": unix.MAP_SHARED, "private": unix.MAP_PRIVATE, "anonymous": unix.MAP_SHARED | unix.MAP_ANONYMOUS}[arg]
			memory, err = unix.Mmap(fd, 0, pageSize, unix.PROT_READ|unix.PROT_WRITE, flags)
		case "store":
			memory[0]++
		case "msync":
			err = unix.Msync(memory, map[string]int{"": unix.MS_SYNC, "async": unix.MS_ASYNC}[arg])
		case "syncfs":
			err = unix.Syncfs(must(unix.Open(arg, unix.O_RDONLY, 0)))
		case "syncdir":
			err = unix.Fsync(must(unix.Open(".", unix.O_RDONLY, 0)))
		case "mode":
			err = unix.Fchmod(fd, uint32(must(strconv.ParseUint(arg, 8, 32))))
		case "remove":
			err = unix.Unlink(arg)
		case "close":
			err = errors.Join(unix.Close(first), unix.Close(fd))
		case "hide":
			err = unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0)
		case "await":
			for unix.Access(arg, 0) != nil {
				time.Sleep(time.Millisecond)
			}
		default:
			panic(step)
		}
		if err != nil {
			fmt.Printf("%s: %v;", step, err)
		}
	}
}

type bench struct {
	*Disk
	t   *testing.T
	dir string
}

func newBench(t *testing.T) *bench {
	if err := Find(t.Context()); err != nil {
		t.Skip(err)
	}
	control := must(filepath.EvalSymlinks(t.TempDir()))
	dir := filepath.Join(control, "data")
	check(os.Mkdir(dir, 0o755))
	b := &bench{New(Config{Control: control, Owner: -1, Folders: []string{dir}, Log: dir + "/log", Names: true}), t, dir}
	b.age(0)
	t.Cleanup(b.Close)
	return b
}

// age moves the disk's clock, which otherwise stands still.
func (b *bench) age(by time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.cache.now().Add(by)
	b.cache.now = func() time.Time { return now }
}

func (b *bench) start(args ...string) (*exec.Cmd, io.Reader) {
	self := must(os.Executable())
	cmd := exec.CommandContext(b.t.Context(), self, append(append(b.config.Wrap(".."), self), args...)...)
	cmd.Dir, cmd.Stderr = b.dir, os.Stderr
	out := must(cmd.StdoutPipe())
	check(b.Start(cmd.Start, func() error { return nil }))
	return cmd, out
}

func (b *bench) run(steps string) string {
	cmd, out := b.start("steps", steps)
	text := must(io.ReadAll(out))
	check(cmd.Wait())
	return string(text)
}

func (b *bench) read(name string) string {
	data, _ := os.ReadFile(filepath.Join(b.dir, name))
	return string(data)
}

// cut checks the content of a file after a power loss.
func (b *bench) cut(name, want string) {
	b.t.Helper()
	must(b.LosePower(b.t.Context(), systems.PowerCut{}))
	if got := b.read(name); got != want {
		b.t.Errorf("%s has %.40q, want %.40q", name, got, want)
	}
}

// until is for goroutines beside a test, whose own wait has a deadline.
func until(cond func() bool) {
	for !cond() {
		time.Sleep(time.Millisecond)
	}
}

func TestWhatAPowerLossLeaves(t *testing.T) {
	for _, c := range []struct{ steps, file, want string }{ // a semicolon begins another process
		{"write=a", "f", ""},
		{"write=a sync write=b", "f", "a"},
		{"write=abc sync reopen write=x writev=yzzz", "f", "abc"},
		{"pages=3 sync reopen writev=yz", "f", strings.Repeat("x", 3*pageSize)},
		{"write=a sync reopen=append write=b", "f", "a"},
		{"write=a sync allocate", "f", "a" + zeros(99)},
		{"write=abc sync write=d size=2", "f", "ab"},
		{"write=abc sync reopen write=d reopen=empty write=wxyz", "f", ""},
		{"write=a reopen=sync write=bc", "f", "bc"},
		{"open=g write=a sync write=b rename=g write=c", "f", "ab"},
		{"write=a open=g write=b sync rename=g", "f", "b"},
		{"write=a open=g sync", "f", ""},
		{"write=a; sync", "f", "a"},
		{"write=a; reopen=append write=b", "f", ""},
		{"open=log write=a", "log", "a"},
		{"open=../data2 write=a", "../data2", "a"},
	} {
		t.Run(c.steps, func(t *testing.T) {
			b := newBench(t)
			for steps := range strings.SplitSeq(c.steps, ";") {
				b.run(steps)
			}
			b.cut(c.file, c.want)
		})
	}
}

func TestErrors(t *testing.T) {
	for want, f := range map[string]systems.DiskFault{
		"sync: input/output error;": {Failing: true}, "write=a: no space left on device;": {Full: true},
	} {
		b := newBench(t)
		hits, heal := b.Break(f)
		if got := b.run("write=a sync open=log write=b sync"); got != want || hits() != 1 || !b.Erred() {
			t.Errorf("%+v: %q in %d hits, want %q", f, got, hits(), want)
		}
		b.cut("f", "")
		heal()
		b.run("write=c sync")
		b.cut("f", "c")
	}
}

func TestSlowSyncs(t *testing.T) {
	b, began := newBench(t), time.Now()
	hits, _ := b.Break(systems.DiskFault{Delay: 50 * time.Millisecond})
	b.run("write=a sync write=b sync")
	if hits() != 2 || time.Since(began) < 100*time.Millisecond {
		t.Errorf("%d syncs were delayed, in %v", hits(), time.Since(began))
	}
	b.cut("f", "ab")
}

func TestAStalledSyncCountsOnlyIfItEnds(t *testing.T) {
	for _, want := range []string{"", "a"} {
		b := newBench(t)
		hits, heal := b.Break(systems.DiskFault{Stalled: true})
		cmd, _ := b.start("steps", "write=a sync")
		patience.Until(t, "the stalled sync", func() bool { return hits() > 0 })
		if want == "" {
			check(cmd.Process.Kill())
			_ = cmd.Wait()
		}
		heal()
		_ = cmd.Wait()
		b.cut("f", want)
	}
}

func TestPowerLossAtASync(t *testing.T) {
	b := newBench(t)
	cmd, _ := b.start("steps", "await=go sync open=1.wal write=a sync write=b sync write=c sync")
	go func() {
		until(func() bool { b.mu.Lock(); defer b.mu.Unlock(); return len(b.watches) > 0 })
		check(os.WriteFile(b.dir+"/go", nil, 0o644))
	}()
	release := must(b.AwaitSync(patience.Context(t), "*.wal", 2))
	check(cmd.Process.Kill())
	_ = cmd.Wait()
	release()
	b.cut("1.wal", "a")
}

func TestLimitsWriteTheOldestFileBack(t *testing.T) {
	var files string
	for i := range maxFiles {
		files += fmt.Sprintf(" open=%d write=b", i)
	}
	for _, more := range []string{files, fmt.Sprintf(" open=g size=%d pages=%d open=0 write=b", 2*maxPages*pageSize, maxPages+1)} {
		b := newBench(t)
		b.run("write=a")
		b.age(time.Second)
		b.run(more)
		check(b.awaitEnd(t.Context()))
		if log := b.cache.log; len(log.files) > maxFiles || log.pages > maxPages {
			t.Errorf("the log has %d files and %d pages", len(log.files), log.pages)
		}
		if got := b.report(systems.PowerCut{}); !strings.Contains(got, "; limit f") || b.read("f") != "a" || b.read("0") != "" {
			t.Errorf("f has %q and 0 has %q: %s", b.read("f"), b.read("0"), got)
		}
	}
}
