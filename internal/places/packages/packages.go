package packages

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Software is something that servers run from.
type Software struct {
	// Name is the software's name for stalemate doctor --get, Title its name in
	// sentences.
	Name, Title string
	// Packages are the names of its packages, by the command that installs them:
	// apt-get, dnf, apk, pacman or brew.
	Packages map[string]string
	// Otherwise says what to do if there is no package.
	Otherwise string
	// Program is its program, if all servers run the same one, and Version matches the
	// program's answer to --version, with the version as the only group.
	Program string
	Version *regexp.Regexp
}

// MissingError reports software that was not found, and how to get it.
type MissingError struct {
	What   string // "Java", "ZooKeeper's jars"
	Looked string // where it was looked for
	Get    string // the command or setting that helps
}

func (e *MissingError) Error() string {
	return fmt.Sprintf("%s not found (%s); to get it: %s", e.What, e.Looked, e.Get)
}

// installers are the commands that install packages, each with the arguments before
// the packages' names.
var installers = []struct{ command, install string }{
	{apt, ""}, {"dnf", "dnf install -y "}, {"apk", "apk add "}, {"pacman", "pacman -S --needed "}, {brew, "brew install "},
}

const (
	apt  = "apt-get"
	brew = "brew"
)

// installer returns the command that this machine has for packages of the software, and
// how it installs them.
func (s Software) installer() (command, install string) {
	for _, i := range installers {
		if _, err := exec.LookPath(i.command); err == nil && s.Packages[i.command] != "" {
			install = i.install + s.Packages[i.command]
			if i.command != brew && os.Getuid() != 0 {
				install = "sudo " + install
			}
			return i.command, install
		}
	}
	return "", s.Otherwise
}

// Advice returns how to get the software on this machine: a command if there is one.
func (s Software) Advice() string {
	command, install := s.installer()
	if command == apt {
		return "stalemate doctor --get " + s.Name
	}
	return install
}

// File is a file of some software.
type File struct {
	Path string
	// Root is the folder in which the software was unpacked, with the same layout as /;
	// empty for installed software.
	Root string
}

// Files finds files by a pattern without the first slash, such as
// usr/lib/postgresql/*/bin/postgres. Installed files come before unpacked ones, and
// newer versions before older ones.
func (s Software) Files(pattern string) []File {
	var files []File
	for _, root := range []string{"", s.folder()} {
		paths, _ := filepath.Glob(filepath.Join("/", root, pattern)) // the patterns are well formed
		slices.SortFunc(paths, func(a, b string) int { return slices.Compare(numbers(b), numbers(a)) })
		for _, p := range paths {
			files = append(files, File{p, root})
		}
	}
	return files
}

// Find finds the software's program, and its version: the program given, else the one in PATH,
// else the one that Get unpacked.
func (s Software) Find(ctx context.Context, given string) (File, string, error) {
	missing := &MissingError{What: s.Title, Looked: "in PATH", Get: s.Advice()}
	if given != "" {
		missing.Looked = "as " + given
	}
	found := File{}
	path, err := exec.LookPath(cmp.Or(given, s.Program))
	if err == nil {
		if found.Path, err = filepath.Abs(path); err != nil { // nodes run in other folders
			return found, "", err
		}
	} else if unpacked := s.Files("usr/*bin/" + s.Program); given == "" && len(unpacked) > 0 {
		found = unpacked[0]
	} else {
		return found, "", missing
	}
	ask := exec.CommandContext(ctx, found.Path, "--version")
	ask.Env = found.Env()
	out, err := ask.Output()
	told := s.Version.FindSubmatch(out)
	if err != nil || told == nil {
		return found, "", fmt.Errorf("%s --version does not show the version of %s: %w", found.Path, s.Title, cmp.Or(err, errors.New("found none in its output")))
	}
	return found, string(told[1]), nil
}

// numbers returns the numbers in a path, one of which is a version.
func numbers(path string) (all []int) {
	for _, digits := range strings.FieldsFunc(path, func(r rune) bool { return r < '0' || r > '9' }) {
		n, _ := strconv.Atoi(digits)
		all = append(all, n)
	}
	return all
}

// Beside returns the path of another file of the same software, given its path when
// it is installed. A package may depend on software that was installed before it.
func (f File) Beside(path string) string {
	if unpacked := filepath.Join(f.Root, path); f.Root != "" && exists(unpacked) {
		return unpacked
	}
	return path
}

// Env returns the environment in which a program finds its libraries; nil means that of
// this program.
func (f File) Env() []string {
	if f.Root == "" {
		return nil
	}
	libraries, _ := filepath.Glob(filepath.Join(f.Root, "usr/lib/*-linux-*"))
	older, _ := filepath.Glob(filepath.Join(f.Root, "lib/*-linux-*"))
	return append(os.Environ(), "LD_LIBRARY_PATH="+strings.Join(append(libraries, older...), ":"))
}

// folder returns where the software's packages are unpacked. Some servers refuse to
// run as root, so what root unpacks must be where other users can read it.
func (s Software) folder() string { return filepath.Join(Cache(), "packages", s.Name) }

// Cache returns the folder for what was downloaded for servers.
func Cache() string {
	if os.Getenv("XDG_CACHE_HOME") == "" && os.Getuid() == 0 {
		return "/var/cache/stalemate"
	}
	dir, err := os.UserCacheDir()
	if err != nil {
		dir = os.TempDir()
	}
	return filepath.Join(dir, "stalemate")
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
