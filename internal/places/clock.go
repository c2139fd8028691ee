package places

import (
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/places/packages"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// ClockVariable names a file in the environment of a Command with OwnClock. The file has two
// numbers, and is replaced when they change: the sum of all jumps forward in nanoseconds, and the
// clock's rate.
const ClockVariable = "STALEMATE_CLOCK"

// faketimeVariable names libfaketime if it is in none of the usual places.
const faketimeVariable = "STALEMATE_LIBFAKETIME"

const clockFile = "clock"

// Faketime is the library that changes the wall clock of a process.
var Faketime = packages.Software{
	Name: "libfaketime", Title: "libfaketime",
	Packages:  map[string]string{"apt-get": "libfaketime", "dnf": "libfaketime", "apk": "libfaketime"},
	Otherwise: "on Linux, build github.com/wolfcw/libfaketime and set " + faketimeVariable + " to libfaketimeMT.so.1",
}

// FindFaketime returns the library's file.
func FindFaketime() (string, error) {
	if runtime.GOOS != "linux" {
		return "", errors.New("clock faults of real servers need Linux, and this is " + runtime.GOOS +
			"; they work everywhere in the simulator: stalemate run kraft --faults clock-ahead")
	}
	if path := os.Getenv(faketimeVariable); path != "" {
		if _, err := os.Stat(path); err != nil {
			return "", fmt.Errorf("%s: %w", faketimeVariable, err)
		}
		return filepath.Abs(path)
	}
	for _, dir := range []string{"usr/lib/*64*", "usr/lib64", "usr/lib", "usr/local/lib"} {
		if found := Faketime.Files(dir + "/faketime/libfaketimeMT.so.1"); len(found) > 0 {
			return found[0].Path, nil
		}
	}
	return "", &packages.MissingError{What: "libfaketime for clock faults", Looked: "in /usr/lib and " + faketimeVariable, Get: Faketime.Advice()}
}

// nodeClock is a file that tells a node, or libfaketime in it, how wrong its clock is.
type nodeClock struct {
	own  bool // see Command.OwnClock
	file string

	mu     sync.Mutex
	offset time.Duration
	rates  []float64
}

// wrapCommand returns a command that runs c with the clock.
// libfaketime caches the clock's file, so a server sees a jump up to two seconds late.
func (k *nodeClock) wrapCommand(c local.Command) (local.Command, error) {
	if c.Env = slices.Clone(c.Env); c.Env == nil {
		c.Env = os.Environ()
	}
	file := resolveSymlinks(k.file)
	if k.own {
		c.Env = append(c.Env, ClockVariable+"="+file)
		return c, nil
	}
	if c.NotRoot {
		file = controlInherited + "/" + clockFile
	}
	library, err := FindFaketime()
	if linksJemalloc(c.Path) {
		library += " libc.so.6" // for its malloc: jemalloc and libfaketime each need the other to start
	}
	c.Env = slices.DeleteFunc(c.Env, func(v string) bool { return strings.HasPrefix(v, "FAKETIME") })
	c.Env = append(c.Env, "LD_PRELOAD="+strings.TrimSpace(library+" "+os.Getenv("LD_PRELOAD")),
		"FAKETIME_TIMESTAMP_FILE="+file, "FAKETIME_CACHE_DURATION=1", "NO_FAKE_STAT=1",
		// With any other combination, Java hangs or spins.
		"FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0")
	c.Litter = []string{"/dev/shm/faketime_shm_", "/dev/shm/sem.faketime_sem_"}
	return c, err
}

// linksJemalloc reports whether a program loads both jemalloc and glibc, as Debian's Redis does.
func linksJemalloc(program string) bool {
	f, err := elf.Open(program)
	if err != nil {
		return false
	}
	defer f.Close()
	libraries, _ := f.ImportedLibraries()
	return slices.Contains(libraries, "libjemalloc.so.2") && slices.Contains(libraries, "libc.so.6")
}

// write replaces the file in one step.
func (k *nodeClock) write() error {
	text := fmt.Sprintf("%+f\n", k.offset.Seconds())
	if k.own {
		rate := 1.0
		for _, r := range k.rates {
			rate *= r
		}
		text = fmt.Sprintln(int64(k.offset), rate)
	}
	next := k.file + ".new"
	if err := errors.Join(os.WriteFile(next, []byte(text), 0o644), os.Chmod(next, 0o644)); err != nil {
		return err
	}
	return os.Rename(next, k.file)
}

func (m *machine) SkewClock(offset time.Duration, rate float64) (heal func() error, err error) {
	k := &m.clock
	process, _ := m.node.member.(*local.Member)
	switch {
	case m.has&systems.Clocks == 0 || !(rate > 0) || (k.own && offset < 0) || (!k.own && (rate != 1 || process == nil)):
		return nil, fmt.Errorf("the clock of %s cannot have the offset %v and the rate %v", m.node.Name, offset, rate)
	case !k.own:
		if err := usesFaketime(fmt.Sprint(process.Pid())); err != nil {
			return nil, err
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.offset, k.rates = k.offset+offset, append(k.rates, rate)
	return sync.OnceValue(func() error {
		k.mu.Lock()
		defer k.mu.Unlock()
		i := slices.Index(k.rates, rate)
		k.rates = slices.Delete(k.rates, i, i+1)
		if !k.own { // an own clock is monotonic
			k.offset -= offset
		}
		return k.write()
	}), k.write()
}

// usesFaketime returns an error if a process or one of its descendants would keep the real time.
func usesFaketime(pid string) error {
	proc := "/proc/" + pid
	program, _ := os.Readlink(proc + "/exe")
	f, err := elf.Open(proc + "/exe")
	if err != nil {
		return nil // it does not run
	}
	defer f.Close()
	if f.Section(".go.buildinfo") != nil || !slices.ContainsFunc(f.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
		return fmt.Errorf("%s: %w", program, ErrOwnTime)
	}
	children, _ := os.ReadFile(proc + "/task/" + pid + "/children")
	for child := range strings.FieldsSeq(string(children)) {
		if err := usesFaketime(child); err != nil {
			return err
		}
	}
	return nil
}
