// Command imitatemac runs tests on Linux with the code that we have for macOS, and with a temporary folder like a Mac's.
// It imitates neither the kernel nor the tools of macOS, so a pass does not show that the tests pass there.
//
//	imitatemac PACKAGE... [-- FLAG...]
//
// It skips the packages whose tests would do the same as without it. The flags are passed to go test.
// Run it in the root of the module.
package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/tool"
)

func main() {
	packages := os.Args[1:]
	var testFlags []string
	if i := slices.Index(packages, "--"); i >= 0 {
		testFlags = packages[i+1:]
		packages = packages[:i]
	}
	tool.ExitOnError("imitatemac", runTests(packages, testFlags))
}

func runTests(packages, testFlags []string) error {
	// The user's TMPDIR may already be longer than a Mac's.
	work, err := os.MkdirTemp("/tmp", "imitatemac-")
	if err != nil {
		return err
	}
	// If root runs the tests, PostgreSQL runs as the user nobody, and must be able to reach its files.
	if err := os.Chmod(work, 0o755); err != nil {
		return err
	}
	overlay, affected, err := writeOverlay(work)
	if err != nil {
		return err
	}
	tested, err := packagesThatLink(packages, affected)
	if err != nil {
		return err
	}
	tempDir, err := makeTempDir(work)
	if err != nil {
		return err
	}
	goFlags, err := tool.Output(exec.Command("go", "env", "GOFLAGS"))
	if err != nil {
		return err
	}

	test := exec.Command("go", slices.Concat([]string{"test"}, tested, testFlags)...)
	// The overlay is in GOFLAGS so that it also applies to the programs that tests build.
	test.Env = append(os.Environ(), "TMPDIR="+tempDir, "GOFLAGS="+goFlags+" -overlay="+overlay)
	test.Stdout = os.Stdout
	test.Stderr = os.Stderr
	if err := test.Run(); err != nil {
		return fmt.Errorf("go test: %w; the substituted files and what the tests left are in %s", err, work)
	}
	return os.RemoveAll(work)
}

// packagesThatLink returns the packages among the given ones whose test binaries contain an affected package.
func packagesThatLink(packages []string, affected map[string]bool) ([]string, error) {
	args := append([]string{"list", "-test", "-f", `{{.ImportPath}}{{range .Deps}},{{.}}{{end}}`}, packages...)
	list, err := tool.Output(exec.Command("go", args...))
	if err != nil {
		return nil, err
	}
	isAffected := func(dependency string) bool {
		path, _, _ := strings.Cut(dependency, " ") // "p [p.test]" is p with its tests
		return affected[strings.TrimSuffix(path, "_test")]
	}
	var found []string
	for line := range strings.SplitSeq(list, "\n") {
		fields := strings.Split(line, ",")
		path, isTestBinary := strings.CutSuffix(fields[0], ".test")
		if isTestBinary && slices.ContainsFunc(fields[1:], isAffected) {
			found = append(found, path)
		}
	}
	if len(found) == 0 {
		return nil, errors.New("none of these packages has tests that differ on macOS")
	}
	return found, nil
}

// tempDirLength leaves a Unix socket as little room for its name as it has on a Mac. There TMPDIR has 49 characters, and
// the path of a socket is limited to 104 bytes. Linux allows 108.
const tempDirLength = 49 + 108 - 104

// makeTempDir returns a value for TMPDIR. As on a Mac, it is long, leads through a symbolic link, and ends in a slash.
func makeTempDir(work string) (string, error) {
	target := filepath.Join(work, "private")
	if err := os.Mkdir(target, 0o755); err != nil {
		return "", err
	}
	link := filepath.Join(work, strings.Repeat("T", tempDirLength-len(work)-len("//")))
	return link + "/", os.Symlink(target, link)
}
