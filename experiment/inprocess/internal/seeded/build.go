package seeded

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/filelock"
)

// Program is the file of a test or of a main package, with the seeded runtime.
type Program string

// Command returns one that starts the program with a seed, on a day. Some programs seed themselves from the
// clock, so that starts within the first second of the day, depending on the seed.
func (p Program) Command(seed int64, day time.Time) *exec.Cmd {
	markUsed(p)
	start := day.Add(time.Duration(uint64(seed)%1e6) * time.Microsecond)
	cmd := exec.Command(string(p))
	cmd.Env = append(os.Environ(), fmt.Sprint(seedVariable, "=", uint64(seed)), fmt.Sprint(clockVariable, "=", start.UnixNano()), "GOMAXPROCS=1")
	return cmd
}

// Build returns the running test with the seeded runtime. dir is the directory of the test's
// package. It calls announce if the program is not in the cache. The error says why there can be none.
func Build(ctx context.Context, dir string, announce func()) (Program, error) {
	return buildProgram(ctx, dir, "", announce)
}

// BuildForDebugger is like Build, but the packages of the test's own module are not optimized.
func BuildForDebugger(ctx context.Context, dir string) (Program, error) {
	return buildProgram(ctx, dir, "-debug", func() {}, withoutOptimizations(mainModule))
}

// buildProgram builds the seeded program with the test's build flags and some more. variant tells such
// programs apart in the cache.
func buildProgram(ctx context.Context, dir, variant string, announce func(), flags ...string) (program Program, err error) {
	if err := checkSupported(runtime.Version()); err != nil {
		return "", err
	}
	self, err := sumOfFile("/proc/self/exe")
	if err != nil {
		return "", err
	}
	cache, err := cacheDir()
	if err != nil {
		return "", err
	}
	program = Program(filepath.Join(cache, self+variant+programSuffix))
	if markUsed(program) {
		return program, nil
	}
	tool, err := findGo(ctx, dir)
	if err != nil {
		return "", err
	}
	announce()
	err = inScratch(ctx, cache, func(scratch string) error {
		if markUsed(program) {
			return nil
		}
		built := filepath.Join(scratch, "seeded")
		checked := make(chan error)
		go func() { checked <- tool.checkSource(ctx, self, filepath.Join(scratch, "plain")) }()
		err := tool.buildSeeded(ctx, cache, built, flags)
		if err := cmp.Or(err, <-checked); err != nil {
			return err
		}
		return moveToCache(built, program)
	})
	return program, err
}

func moveToCache(built string, p Program) error {
	readAsHugePages(built)
	return os.Rename(built, string(p))
}

// inScratch gives a build an empty directory in the cache. Builds take turns, so that two do not both compile the
// standard library.
func inScratch(ctx context.Context, cache string, build func(scratch string) error) error {
	lock, err := awaitLock(ctx, filepath.Join(cache, "lock"))
	if err != nil {
		return err
	}
	defer lock.Close()
	removeUnused(cache)
	scratch := filepath.Join(cache, "scratch")
	if err := errors.Join(os.RemoveAll(scratch), os.Mkdir(scratch, 0o777)); err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	return build(scratch)
}

const programSuffix = ".test"

// userCache is read before any test has changed the environment.
var userCache, errNoUserCache = os.UserCacheDir()

func cacheDir() (string, error) {
	if errNoUserCache != nil {
		return "", errNoUserCache
	}
	dir := filepath.Join(userCache, "stalemate", "seeded", runtime.Version())
	return dir, os.MkdirAll(dir, 0o777)
}

func sumOfFile(name string) (string, error) {
	f, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, f)
	return fmt.Sprintf("%.16x", sum.Sum(nil)), err
}

// markUsed reports whether a program is in the cache.
func markUsed(p Program) bool { return os.Chtimes(string(p), time.Time{}, time.Now()) == nil }

// cacheRetention is how long a program stays in the cache after its last use. Each change of the source
// makes a new one, and the go command keeps what it has compiled for much longer.
const cacheRetention = time.Hour

func removeUnused(cache string) {
	entries, _ := os.ReadDir(cache) // the build reports a directory that cannot be used
	for _, e := range entries {
		if info, err := e.Info(); err == nil && filepath.Ext(e.Name()) == programSuffix && time.Since(info.ModTime()) > cacheRetention {
			_ = os.Remove(filepath.Join(cache, e.Name())) // the next build tries again
		}
	}
}

func awaitLock(ctx context.Context, name string) (*os.File, error) {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR, 0o666)
	if err != nil {
		return nil, err
	}
	for {
		ours, err := filelock.Lock(f)
		if ours {
			return f, nil
		}
		if err != nil || ctx.Err() != nil {
			return nil, errors.Join(err, context.Cause(ctx), f.Close())
		}
		time.Sleep(50 * time.Millisecond)
	}
}
