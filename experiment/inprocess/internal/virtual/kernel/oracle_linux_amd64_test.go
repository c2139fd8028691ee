package kernel

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"unsafe"

	"github.com/vishvananda/netlink"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"
)

// These tests draw programs of system calls, and run each on our kernel and on Linux. All results, errors and data
// must be the same. The programs avoid the known differences, which the comments of packages kernel, memnet and memdisk
// list. No real power loss is compared. When you simulate another system call, add a step for it to these programs.

var (
	programs  = flag.Int("programs", 200, "how many programs of each kind are compared with Linux")
	firstSeed = flag.Int("first", 1, "the seed of the first program")
)

// A world is two hosts, of which the first has a disk.
type world interface {
	call(host int, number uintptr, args [6]uintptr) (int, error)
	// setCut makes the link from a host drop all packets, or heals it.
	setCut(from int, cut bool)
	setFull(full bool)
	dir() string
	// restart returns when only the disk is left of all that has been synced.
	restart()
}

// program draws its next step as it goes. So it is the same in two worlds until a result differs.
type program struct {
	world
	*rand.Rand
	lines []string
	// kept has the memory of all arguments, which is thus in the heap and does not move.
	kept []unsafe.Pointer
}

func newProgram(w world, seed int) *program {
	return &program{world: w, Rand: rand.New(rand.NewPCG(uint64(seed), 0))}
}

func oneOf[T any](p *program, choices ...T) T { return choices[p.IntN(len(choices))] }

func addressOf[T any](p *program, value *T) int {
	p.kept = append(p.kept, unsafe.Pointer(value))
	return int(uintptr(unsafe.Pointer(value)))
}

func (p *program) buffer(b []byte) int { return addressOf(p, unsafe.SliceData(b)) }

// vector splits a buffer in two.
func (p *program) vector(b []byte) *unix.Iovec {
	half := len(b) / 2
	return &[]unix.Iovec{{Base: unsafe.SliceData(b), Len: uint64(half)}, {Base: unsafe.SliceData(b[half:]), Len: uint64(len(b) - half)}}[0]
}

func (p *program) data(size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(p.Int())}).Read(b)
	return b
}

func (p *program) note(format string, a ...any) { p.lines = append(p.lines, fmt.Sprintf(format, a...)) }

// try makes a call, and returns its result or its negative errno.
func (p *program) try(host int, number uintptr, args ...int) int {
	var raw [6]uintptr
	for i, a := range args {
		raw[i] = uintptr(a)
	}
	n, err := p.call(host, number, raw)
	if err != nil {
		return -int(errnoOf(err))
	}
	return n
}

func (p *program) noteResult(number uintptr, details string, result int) int {
	p.note("%s %s = %s", systemCalls[number].name, details, cmp.Or(unix.ErrnoName(syscall.Errno(-result)), fmt.Sprint(result)))
	return result
}

// check ends a program whose world does not work.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

// inOwnNamespaces starts the test again in namespaces of its own, unless it is in them already.
func inOwnNamespaces(t *testing.T) bool {
	const variable = "STALEMATE_IN_NAMESPACES"
	if os.Getenv(variable) != "" {
		return true
	}
	t.Parallel()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$", fmt.Sprint("-programs=", *programs), fmt.Sprint("-first=", *firstSeed))
	cmd.Env = append(cmd.Environ(), variable+"=1", "TMPDIR="+t.TempDir())
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  unix.CLONE_NEWUSER | unix.CLONE_NEWNET | unix.CLONE_NEWNS,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
	out, err := cmd.CombinedOutput()
	switch {
	case cmd.ProcessState == nil, cmd.ProcessState.ExitCode() == statusWithoutNamespaces:
		t.Skipf("it needs user namespaces and veth: %v %s", err, out)
	case err != nil:
		t.Errorf("%v: %s", err, out)
	default:
		t.Logf("%s", out)
	}
	return false
}

const statusWithoutNamespaces = 77

// compareWithLinux runs the programs side by side, since they mostly sleep. Linux's answers depend on real time, so
// a program that differs is run there again, beside fewer others.
func compareWithLinux(t *testing.T, run func(*program), onLinux func(func(world))) {
	if !inOwnNamespaces(t) {
		return
	}
	if err := netlink.LinkAdd(&netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: "probe0"}, PeerName: "probe1"}); err != nil {
		fmt.Println(err)
		os.Exit(statusWithoutNamespaces)
	}
	var open []*comparison
	results := 0
	for seed := *firstSeed; seed < *firstSeed+*programs; seed++ {
		c := &comparison{seed: seed, run: run}
		inSimulation(t, seed%2 == 0, func(w world) { c.ours = c.linesIn(w) })
		open = append(open, c)
		results += len(c.ours)
	}
	t.Logf("%d programs with %d results", len(open), results)
	for _, sideBySide := range []int{100, 30, 30, 10, 10} {
		var running errgroup.Group
		running.SetLimit(sideBySide)
		for _, c := range open {
			running.Go(func() error {
				onLinux(func(w world) { c.linux = c.linesIn(w) })
				return nil
			})
		}
		check(running.Wait())
		open = slices.DeleteFunc(open, func(c *comparison) bool { return slices.Equal(c.ours, c.linux) })
		if len(open) == 0 {
			return
		}
		t.Logf("%d differ", len(open))
	}
	for _, c := range open {
		t.Error(c.firstDifference())
	}
}

type comparison struct {
	seed        int
	run         func(*program)
	ours, linux []string
}

func (c *comparison) linesIn(w world) []string {
	p := newProgram(w, c.seed)
	c.run(p)
	return append(p.lines, "the end")
}

func (c *comparison) firstDifference() string {
	same := 0
	for c.ours[same] == c.linux[same] {
		same++
	}
	return fmt.Sprintf("seed %d:\n%s\nours:  %s\nLinux: %s", c.seed, strings.Join(c.ours[:same], "\n"), c.ours[same], c.linux[same])
}
