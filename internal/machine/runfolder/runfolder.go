// Package runfolder creates the folders of runs, and names the files in them. It imports nothing from this module.
package runfolder

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"time"
)

// ClientsFile has what the clients of a run have seen so far, if only the end of the run shows what the system
// committed. The history is then made from both.
const ClientsFile = "clients.jsonl"

// DemoPage is the page that the demo saves in the store. DemoMark is an empty file in the folder of each
// run of a demo that saved this page.
const (
	DemoPage = "troubles.html"
	DemoMark = "demo"
)

// ServerLog has what a node printed. It is in the node's own folder.
const ServerLog = "server.log"

// runTime is the name of a run's folder: its start in UTC, to the millisecond.
const runTime = "20060102T150405.000Z"

// Start returns the start of a run as it is stored. The zero time means now.
func Start(t time.Time) time.Time {
	if t.IsZero() {
		t = time.Now()
	}
	return t.UTC().Round(0)
}

// Create creates and returns the folder <store>/<name>/<start>.
func Create(store, name string, start time.Time) (string, error) {
	if name == "" || name == "latest" || name != filepath.Base(name) || strings.HasPrefix(name, ".") {
		return "", fmt.Errorf("expected a run's name that can be a folder's and is not %q, found %q", "latest", name)
	}
	parent := filepath.Join(store, name)
	if err := os.MkdirAll(parent, 0o777); err != nil {
		return "", err
	}
	return makeRunDir(parent, start)
}

// MarkLatest points the links "latest" to a folder that Create returned.
func MarkLatest(dir string) error {
	parent, base := filepath.Dir(dir), filepath.Base(dir)
	if err := replaceSymlink(base, filepath.Join(parent, "latest")); err != nil {
		return err
	}
	return replaceSymlink(filepath.Join(filepath.Base(parent), base), filepath.Join(filepath.Dir(parent), "latest"))
}

// makeRunDir creates the folder for a start time; if two runs start within one
// millisecond, the later one gets the next free name.
func makeRunDir(parent string, start time.Time) (string, error) {
	for range 1000 {
		dir := filepath.Join(parent, start.Format(runTime))
		err := os.Mkdir(dir, 0o777)
		if !errors.Is(err, fs.ErrExist) {
			return dir, err
		}
		start = start.Add(time.Millisecond)
	}
	return "", fmt.Errorf("%s: expected a free name for the run's folder, found runs at every millisecond", parent)
}

// datedName matches the folder of a run. Jepsen names its runs in the same way, and may share the folder "store".
var datedName = regexp.MustCompile(`^\d{8}T\d{6}`)

// isLinkToRun reports whether a path is a symbolic link to the folder of a run, which may have been renamed.
func isLinkToRun(path string) bool {
	target, err := os.Readlink(path)
	if err != nil {
		return false
	}
	_, err = os.Stat(filepath.Join(path, "run.json"))
	return err == nil || datedName.MatchString(filepath.Base(target))
}

// linking keeps the runs of one process from using the same temporary link at once.
var linking sync.Mutex

// replaceSymlink points a symbolic link to a target atomically, so that readers see the old one or
// the new one. An existing file that is not a link to a run is left alone.
func replaceSymlink(target, path string) error {
	if _, err := os.Stat(path); err == nil && !isLinkToRun(path) {
		return fmt.Errorf("%s: expected a link to the newest run, found something else; move it away", path)
	}
	if runtime.GOOS == "windows" {
		// Creating links requires a privilege there, and a link to a folder cannot be
		// replaced atomically. If that fails, the run continues without the link.
		_ = os.Remove(path)
		_ = os.Symlink(target, path)
		return nil
	}
	linking.Lock()
	defer linking.Unlock()
	next := fmt.Sprintf("%s.%d.tmp", path, os.Getpid())
	if err := os.Remove(next); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Symlink(target, next); err != nil {
		return err
	}
	return os.Rename(next, path)
}
