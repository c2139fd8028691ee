// Package program finds the files with which this program runs in a container. If the container is for
// another platform, it builds the program for that.
package program

import (
	"bytes"
	"context"
	"debug/elf"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/inert"
)

// Variable is the environment variable that names the program for containers.
const Variable = "STALEMATE_CONTAINER_PROGRAM"

// Path is where a container has the program, and LibraryDir where it has its shared libraries.
const (
	Path       = "/stalemate"
	LibraryDir = "/libraries"
)

// Check returns the error of Files, as far as it shows without a build.
func (o Origin) Check(ctx context.Context, arch string) error {
	program, ready, err := o.find(arch, func(string) error { return o.checkCanBuild() })
	if err == nil && ready {
		_, err = programFiles(ctx, program, arch)
	}
	return err
}

// Loader returns the path of the dynamic loader among the results of Files, or "" for a static program.
func Loader(files map[string]string) string {
	for name := range files {
		if name != Path && path.Dir(name) != LibraryDir {
			return name
		}
	}
	return ""
}

// Files returns the files that this program needs in an empty container, by their
// paths there.
func (o Origin) Files(ctx context.Context, arch string) (map[string]string, error) {
	program, _, err := o.find(arch, func(file string) error { return o.buildForContainers(ctx, arch, file, inert.NewWriter(os.Stderr)) })
	if err != nil {
		return nil, err
	}
	return programFiles(ctx, program, arch)
}

// find returns the file of this program for containers. If that has yet to be built, it is
// not ready, and missing is called.
func (o Origin) find(arch string, missing func(file string) error) (file string, ready bool, err error) {
	if named := os.Getenv(Variable); named != "" {
		file, err = filepath.Abs(named)
		return file, true, err
	}
	if o.runsOn(arch) {
		return o.file, true, nil
	}
	if file, ready, err = o.cachedBuild(arch); err == nil && !ready {
		err = missing(file)
	}
	if err != nil {
		return "", false, fmt.Errorf("containers need stalemate for linux/%s, and this one, for %s/%s, cannot build it: %w; "+
			"or set %s to the program of the same version for linux/%[1]s, from a release or from GOOS=linux GOARCH=%[1]s CGO_ENABLED=0 go build ./cmd/stalemate",
			arch, o.OS, o.arch, err, Variable)
	}
	return file, ready, nil
}

// programFiles is filesOf with a remedy in its error.
func programFiles(ctx context.Context, program, arch string) (map[string]string, error) {
	files, err := filesOf(ctx, program, arch)
	if err != nil {
		return nil, fmt.Errorf("containers cannot run %s: %w; build stalemate with GOOS=linux GOARCH=%s CGO_ENABLED=0, and set %s to the file",
			program, err, arch, Variable)
	}
	return files, nil
}

// filesOf returns a program and, if it is linked dynamically, its loader and libraries.
func filesOf(ctx context.Context, program, arch string) (map[string]string, error) {
	loader, err := LoaderOf(program, arch)
	if err != nil {
		return nil, err
	}
	files := map[string]string{Path: program}
	if loader == "" {
		return files, nil
	}
	if runtime.GOOS != "linux" {
		return nil, fmt.Errorf("it needs shared libraries of Linux, and this is %s", runtime.GOOS)
	}
	// This is what ldd does, with glibc and with musl.
	list, err := exec.CommandContext(ctx, loader, "--list", program).CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("listing its shared libraries: %w: %s", err, bytes.TrimSpace(list))
	}
	files[loader] = loader
	for _, library := range listedLibrary.FindAllStringSubmatch(string(list), -1) {
		files[path.Join(LibraryDir, library[1])] = library[2]
	}
	return files, nil
}

// listedLibrary matches the name and the file of a library in a loader's list.
var listedLibrary = regexp.MustCompile(`(?m)^\s*([^/\s]+) => (.+) \(0x[0-9a-f]+\)$`)

// LoaderOf returns the dynamic loader of a Linux program; empty for a static one.
func LoaderOf(program, arch string) (string, error) {
	file, err := os.Open(program)
	if err != nil {
		return "", err
	}
	defer file.Close()
	f, err := elf.NewFile(file)
	if err != nil {
		return "", fmt.Errorf("it is not a Linux program: %w", err)
	}
	machines := map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64}
	if want, known := machines[arch]; known && f.Machine != want {
		return "", fmt.Errorf("it is for %v, the containers for %s", f.Machine, arch)
	}
	for _, p := range f.Progs {
		if p.Type == elf.PT_INTERP {
			name, err := io.ReadAll(p.Open())
			return strings.TrimRight(string(name), "\x00"), err
		}
	}
	return "", nil
}
