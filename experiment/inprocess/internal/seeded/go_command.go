package seeded

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"go/version"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"
)

// IsForThisPlatform reports whether the seeded runtime exists for this system and processor.
const IsForThisPlatform = runtime.GOOS+"/"+runtime.GOARCH == testedPlatform

func checkSupported(goVersion string) error {
	if !IsForThisPlatform {
		return fmt.Errorf("it is for %s, not %s/%s", testedPlatform, runtime.GOOS, runtime.GOARCH)
	}
	release, _, _ := strings.Cut(goVersion, " ") // experiments may follow
	if !slices.Contains(testedVersions, version.Lang(release)) {
		return fmt.Errorf("it is for %s, not %s", strings.Join(testedVersions, " and "), release)
	}
	return nil
}

// goCommand builds the running test again, or a main package.
type goCommand struct {
	program, dir string
	env          []string
	// verb is the subcommand that writes a program. arguments are the flags of the build, and then the package.
	verb, arguments []string
	settings        struct{ GOROOT, GOMODCACHE, GOFLAGS, GOVERSION string }
}

// firstEnvironment is the test's environment before it has changed any variable.
var firstEnvironment = os.Environ()

// The program itself knows recordedFlags. The others are only on the command line of go test. So is -ldflags
// under -trimpath.
var (
	recordedFlags     = []string{"-asan", "-asmflags", "-gcflags", "-ldflags", "-msan", "-race", "-tags", "-trimpath"}
	unrecordedFlags   = []string{"-coverpkg", "-ldflags", "-mod", "-modfile"}
	recordedVariables = []string{"CGO_ENABLED", "GOAMD64", "GOEXPERIMENT"}
)

func findGo(ctx context.Context, dir string) (*goCommand, error) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return nil, errors.New("the test was not built by the go command")
	}
	g := &goCommand{program: "go", dir: dir, env: slices.Clone(firstEnvironment), verb: []string{"test", "-c"}, arguments: []string{"-vet=off"}}
	for _, s := range info.Settings {
		if slices.Contains(recordedFlags, s.Key) {
			g.arguments = append(g.arguments, s.Key+"="+s.Value)
		}
		if slices.Contains(recordedVariables, s.Key) {
			g.env = append(g.env, s.Key+"="+s.Value)
		}
	}
	if mode := testing.CoverMode(); mode != "" {
		g.arguments = append(g.arguments, "-covermode="+mode)
	}
	g.addArgumentsOfParent(strings.TrimSuffix(info.Path, ".test"))
	return g, g.readSettings(ctx)
}

func (g *goCommand) readSettings(ctx context.Context) error {
	text, err := g.run(ctx, nil, "env", "-json", "GOROOT", "GOMODCACHE", "GOFLAGS", "GOVERSION")
	if err != nil {
		return err
	}
	err = json.Unmarshal(text, &g.settings)
	g.program = filepath.Join(g.settings.GOROOT, "bin", "go") // the one that GOTOOLCHAIN has chosen
	return err
}

// addArgumentsOfParent adds the unrecordedFlags of the go command that runs the test, with the directory to which
// they are relative. It then adds the package, or its files. If it gets them wrong, checkSource fails.
func (g *goCommand) addArgumentsOfParent(pkg string) {
	var files []string
	parent := fmt.Sprint("/proc/", os.Getppid())
	line, _ := os.ReadFile(parent + "/cmdline")
	words := strings.Split(string(line), "\x00")
	for i, word := range words[:len(words)-1] {
		name, value, joined := strings.Cut(word, "=")
		if !joined {
			value = words[i+1]
		}
		if slices.Contains(unrecordedFlags, name) {
			g.arguments = append(g.arguments, name+"="+value)
			g.dir, _ = os.Readlink(parent + "/cwd")
		}
		if pkg == packageOfFiles && !joined && filepath.Ext(word) == ".go" {
			files = append(files, word)
			g.dir, _ = os.Readlink(parent + "/cwd")
		}
	}
	if files == nil {
		files = []string{pkg}
	}
	g.arguments = append(g.arguments, files...)
}

func (g *goCommand) run(ctx context.Context, env []string, arguments ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, g.program, arguments...)
	cmd.Dir = g.dir
	cmd.Env = slices.Concat(g.env, env)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // so that it removes its files
	cmd.WaitDelay = 2 * time.Second
	out, err := cmd.Output()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return nil, fmt.Errorf("go %s failed:\n%s", arguments[0], bytes.TrimSpace(exit.Stderr))
	}
	return out, err
}

// checkSource returns an error unless the source and the flags give a program with a sum. Otherwise the trials
// would run other code than the test was built from. It writes that program to a file.
func (g *goCommand) checkSource(ctx context.Context, sum, file string) error {
	asRun := []string{"test", "-count=1", "-exec", `sh -c 'cp "$0" "$STALEMATE_COPY"'`}
	asKept := []string{"test", "-c", "-o", file} // which also has the symbols for a debugger
	for _, how := range [][]string{asRun, asKept} {
		if _, err := g.run(ctx, []string{"STALEMATE_COPY=" + file}, append(how, g.arguments...)...); err != nil {
			return err
		}
		if found, err := sumOfFile(file); err != nil || found == sum {
			return err
		}
	}
	return errors.New("building the test again gives another program, so its source has changed or a flag of its build is unknown")
}

// buildSeeded writes the program with the seeded runtime to a file, and the overlay beside it. more follows the arguments.
func (g *goCommand) buildSeeded(ctx context.Context, cache, file string, more []string) error {
	if strings.Contains(g.settings.GOFLAGS, "-overlay=") {
		return errors.New("GOFLAGS has an overlay already")
	}
	goroot := g.settings.GOROOT
	env := []string{"GOGC=400"} // the compiler is faster so
	if inside, err := filepath.Rel(g.settings.GOMODCACHE, goroot); err == nil && filepath.IsLocal(inside) {
		// GOTOOLCHAIN keeps its releases in the module cache, where the go command allows no overlay.
		goroot = filepath.Join(cache, fmt.Sprintf("go-%.8x", sha256.Sum256([]byte(goroot))))
		if err := os.Symlink(g.settings.GOROOT, goroot); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		env = append(env, "GOROOT="+goroot)
	}
	overlay, err := writeOverlay(goroot, filepath.Dir(file))
	if err != nil {
		return err
	}
	_, err = g.run(ctx, env, slices.Concat(g.verb, []string{"-overlay", overlay, "-o", file}, g.arguments, more)...)
	return err
}
