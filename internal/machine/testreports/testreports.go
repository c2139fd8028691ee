// Package testreports keeps what a failed Go test has found, in a folder that outlives the test.
package testreports

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stalemate-io/stalemate/internal/machine/outfile"
)

// Variable names the folder for the reports of all tests.
const Variable = "STALEMATE_REPORTS"

// PageFile is the name of a report.
const PageFile = "report.html"

// HuntDir is the name of a hunt's folder, within its test's folder.
const HuntDir = "hunt"

// PackageDir is the working directory before any test has changed it. go test sets it to the package's directory.
var PackageDir, _ = os.Getwd()

var (
	notInName = regexp.MustCompile(`[^\pL\pN_-]+`)
	// taken counts the folders of each name that this process has handed out.
	taken   = map[string]int{}
	takenMu sync.Mutex
)

// Name returns the name of a test in a form that can name a folder.
func Name(t testing.TB) string { return notInName.ReplaceAllString(t.Name(), "-") }

// Pattern returns the value of go test's flag -run that chooses only the test with a name.
func Pattern(test string) string {
	parts := strings.Split(test, "/")
	for i, part := range parts {
		parts[i] = "^" + regexp.QuoteMeta(part) + "$"
	}
	return strings.Join(parts, "/")
}

// NewDir returns an empty folder for a test. It replaces the folder of an earlier go test, unless a hunt has kept a
// finding there. The next hunt might not find it again.
func NewDir(t testing.TB) (string, error) {
	for {
		dir := reserveFolderName(t, Name(t))
		if findings, _ := os.ReadDir(filepath.Join(dir, HuntDir, "findings")); len(findings) == 0 {
			return makeEmptyFolder(dir)
		}
	}
}

// NewPlayDir is like NewDir for a test that plays a schedule. It leaves the folder of a hunt alone, and any
// other that has the schedule.
func NewPlayDir(t testing.TB, schedule string) (string, error) {
	for {
		if dir := reserveFolderName(t, Name(t)+".play"); !folderContains(dir, schedule) {
			return makeEmptyFolder(dir)
		}
	}
}

// folderContains reports whether a file is in a folder or below it.
func folderContains(dir, file string) bool {
	wanted, _ := os.Stat(file) // os.SameFile takes nil
	found := false
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, _ error) error {
		found = found || os.SameFile(info, wanted)
		return nil
	})
	return found
}

// reserveFolderName returns the path of a folder that this process has not handed out.
func reserveFolderName(t testing.TB, name string) string {
	dir := filepath.Join(reportsRoot(t), name)
	takenMu.Lock()
	defer takenMu.Unlock()
	taken[dir]++
	if n := taken[dir]; n > 1 {
		return fmt.Sprintf("%s.%d", dir, n)
	}
	return dir
}

// makeEmptyFolder creates or empties a folder, and returns it.
func makeEmptyFolder(dir string) (string, error) {
	marker := filepath.Join(dir, markerFile)
	if entries, _ := os.ReadDir(dir); len(entries) > 0 {
		if text, _ := os.ReadFile(marker); string(text) != markerText {
			return "", fmt.Errorf("%s has files that stalemate did not write; set %s to another folder", dir, Variable)
		}
	}
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o777)); err != nil {
		return "", err
	}
	return dir, outfile.Owned(marker).Write([]byte(markerText))
}

// The marker shows that a folder may be replaced, and keeps it out of git.
const (
	markerFile = ".gitignore"
	markerText = "# stalemate replaces this folder whenever its test fails.\n*\n"
)

// Remove removes a folder from NewDir, and the one above it if that is then empty.
func Remove(dir string) error {
	err := os.RemoveAll(dir)
	if os.Getenv(Variable) == "" && !keepsArtifacts() {
		_ = os.Remove(filepath.Dir(dir)) // other tests may have left reports
	}
	return err
}

func keepsArtifacts() bool {
	f := flag.Lookup("test.artifacts")
	return f != nil && f.Value.String() == "true"
}

func reportsRoot(t testing.TB) string {
	dir := os.Getenv(Variable)
	switch {
	case filepath.IsAbs(dir):
		return dir
	case dir == "" && keepsArtifacts():
		return t.ArtifactDir()
	}
	return filepath.Join(PackageDir, cmp.Or(dir, "stalemate-reports"))
}

// Keep writes a report to a new folder, beside a copy of a run unless that is "". It returns lines that say
// where these are, or why they could not be kept.
func Keep(t testing.TB, run string, write func(io.Writer) error) string {
	dir, err := NewDir(t)
	if err == nil && run != "" {
		err = copyRun(dir, run)
	}
	if err == nil {
		err = outfile.Owned(filepath.Join(dir, PageFile)).WriteWith(write)
	}
	if err != nil {
		return fmt.Sprintf("\nThe report could not be kept: %v", err)
	}
	return "\nreport  " + filepath.Join(dir, PageFile)
}

// copyRun copies the files of a run and the logs of its nodes, but not their data.
func copyRun(to, from string) error {
	for _, pattern := range []string{"*", "nodes/*/*.log"} {
		names, _ := fs.Glob(os.DirFS(from), pattern) // which is well formed
		for _, name := range names {
			if info, err := os.Stat(filepath.Join(from, name)); err != nil || !info.Mode().IsRegular() {
				continue
			}
			if err := copyFile(filepath.Join(to, name), filepath.Join(from, name)); err != nil {
				return err
			}
		}
	}
	return nil
}

func copyFile(to, from string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	if err := os.MkdirAll(filepath.Dir(to), 0o777); err != nil {
		return err
	}
	return outfile.Owned(to).WriteWith(func(w io.Writer) error {
		_, err := io.Copy(w, source)
		return err
	})
}
