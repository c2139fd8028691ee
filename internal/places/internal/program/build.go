package program

import (
	"bytes"
	"context"
	"crypto/sha256"
	"debug/buildinfo"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
)

// module is the Go module of this program.
const module = "github.com/stalemate-io/stalemate"

// Origin says what a program is for and what it was built from, so that the same can be built for
// another platform.
type Origin struct {
	OS, arch string
	file     string
	dir      string // of the module when it was built; empty after -trimpath
	version  string // of the module; empty if it cannot be downloaded
	commit   string // empty if the go command recorded none
}

// This returns the origin of the running program.
func This() Origin {
	file, _ := os.Executable() // without it, reading the program fails
	o := Origin{OS: runtime.GOOS, arch: runtime.GOARCH, file: file}
	if _, source, _, ok := runtime.Caller(0); ok && filepath.IsAbs(source) {
		o.dir = filepath.Join(source, "..", "..", "..", "..", "..")
	}
	if info, ok := debug.ReadBuildInfo(); ok {
		o.version, o.commit = moduleVersionIn(info)
	}
	return o
}

// moduleVersionIn returns the version and the commit of the module in a build.
func moduleVersionIn(info *debug.BuildInfo) (version, commit string) {
	for _, m := range append([]*debug.Module{&info.Main}, info.Deps...) {
		if m.Path == module && m.Replace == nil && m.Version != "(devel)" && !strings.HasSuffix(m.Version, "+dirty") {
			version = m.Version
		}
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" && info.Main.Path == module {
			commit = s.Value
		}
	}
	return version, commit
}

// runsOn reports whether the program is for containers of a processor, which may be unknown.
func (o Origin) runsOn(arch string) bool {
	return o.OS == "linux" && (arch == "" || o.arch == arch)
}

// cachedBuild returns where the program's build for containers is kept, and whether it is there.
func (o Origin) cachedBuild(arch string) (file string, there bool, err error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", false, err
	}
	// Unlike its version, the content tells two builds of a changed checkout apart.
	content, err := os.ReadFile(o.file)
	if err != nil {
		return "", false, err
	}
	file = filepath.Join(cache, "stalemate", "programs", fmt.Sprintf("linux-%s-%.8x", arch, sha256.Sum256(content)))
	_, err = os.Stat(file)
	return file, err == nil, nil
}

func (o Origin) hasSource() bool {
	_, err := os.Stat(filepath.Join(o.dir, "cmd", "stalemate"))
	return o.dir != "" && err == nil
}

// checkCanBuild returns what is missing for a build, as far as it shows without trying.
func (o Origin) checkCanBuild() error {
	if _, err := exec.LookPath("go"); err != nil {
		return errors.New("the go command is not in PATH: install Go (https://go.dev/dl)")
	}
	switch {
	case o.hasSource() || o.version != "":
		return nil
	case o.dir != "":
		return fmt.Errorf("its source is no longer in %s", o.dir)
	}
	return errors.New("it records neither a version nor the folder of its source, which -trimpath removes")
}

// buildForContainers builds the program for containers, and says so first.
func (o Origin) buildForContainers(ctx context.Context, arch, file string, say io.Writer) error {
	if err := o.checkCanBuild(); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	work, err := os.MkdirTemp(filepath.Dir(file), "building-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	const note = "Building stalemate for containers (linux/%s) from %s. This is done once, and may take a few minutes.\n"
	if o.hasSource() {
		fmt.Fprintf(say, note, arch, o.dir)
	} else {
		fmt.Fprintf(say, note, arch, module+"@"+o.version)
		if o.dir, err = downloadSource(ctx, work, o.version); err != nil {
			return err
		}
	}
	built, stamp := filepath.Join(work, "stalemate"), "-buildvcs=auto"
	if o.commit == "" {
		stamp = "-buildvcs=false" // Git may be why none was recorded
	}
	compile := goCommand(ctx, o.dir, "build", stamp, "-gcflags=all=-dwarf=false", "-ldflags=-s -w", "-o", built, "./cmd/stalemate")
	compile.Env = append(compile.Env, "GOOS=linux", "GOARCH="+arch, "CGO_ENABLED=0")
	if out, err := compile.CombinedOutput(); err != nil {
		return fmt.Errorf("go build in %s: %w: %s", o.dir, err, bytes.TrimSpace(out))
	}
	info, err := buildinfo.ReadFile(built)
	if err != nil {
		return err
	}
	if _, commit := moduleVersionIn(info); commit != "" && commit != o.commit {
		return fmt.Errorf("it is of commit %.12s, and %s is now at %.12s: install it again", o.commit, o.dir, commit)
	}
	return os.Rename(built, file)
}

// downloadSource returns the folder with the source of a version. The go command runs in dir.
func downloadSource(ctx context.Context, dir, version string) (string, error) {
	var stderr bytes.Buffer
	c := goCommand(ctx, dir, "mod", "download", "-json", module+"@"+version)
	c.Stderr = &stderr
	out, err := c.Output()
	var got struct{ Dir, Error string }
	if unread := json.Unmarshal(out, &got); err != nil || unread != nil {
		return "", fmt.Errorf("its source cannot be downloaded: %w: %s", errors.Join(err, unread), strings.TrimSpace(got.Error+"\n"+stderr.String()))
	}
	return got.Dir, nil
}

// goCommand returns a go command without the user's flags and workspace, which are for other code.
func goCommand(ctx context.Context, dir string, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, "go", args...)
	c.Dir = dir
	c.Env = append(c.Environ(), "GOFLAGS=-mod=readonly", "GOWORK=off")
	return c
}
