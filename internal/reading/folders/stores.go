package folders

import (
	"bytes"
	"crypto/sha256"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/runs"
)

// A store has a folder for each test, and in that one for each run, named by its time. Jepsen,
// Maelstrom and stalemate agree on this.

// storeLinks point to the run that ended last, and to the one that began last.
var storeLinks = []string{"latest", "current"}

// datedName matches the name of a run: its date and time, and the zone if it has one.
var datedName = regexp.MustCompile(`^(2\d{7}T\d{6}(?:\.\d+)?)(Z|[+-]\d\d(?::?\d\d)?)?`)

func isDated(path string) bool { return datedName.MatchString(filepath.Base(path)) }

// storedRun is the folder of a run in a store.
type storedRun struct {
	path  string
	real  string // the path without links
	began time.Time
	zoned bool
}

// parseRun reads the time in the name of a run.
func parseRun(path string) (_ storedRun, ok bool) {
	parts := datedName.FindStringSubmatch(filepath.Base(path))
	if parts == nil {
		return storedRun{}, false
	}
	zone := strings.ReplaceAll(parts[2], ":", "")
	switch len(zone) {
	case 0:
		zone = "Z"
	case len("+09"):
		zone += "00"
	}
	began, err := time.Parse("20060102T150405Z0700", parts[1]+zone)
	return storedRun{path, resolvePath(path), began, parts[2] != ""}, err == nil
}

// widestZone is how far a local time can be from UTC.
const widestZone = 14 * time.Hour

// beganBefore reports whether a run certainly began before another. 12:00+0900 is before 05:00Z. If only
// one of them has a zone, the other may be in any.
func (r storedRun) beganBefore(other storedRun) bool {
	if r.zoned != other.zoned {
		return r.began.Add(widestZone).Before(other.began)
	}
	return r.began.Before(other.began)
}

// visitStore visits the latest run and leaves the others, if dir is a store or the folder of one test.
// If it is not certain which run is the latest, it visits each that may be. That includes the one to
// which the link points.
func (s *search) visitStore(dir string, paths []string) error {
	all, links := s.storeEntries(paths)
	if len(all) == 0 {
		return nil
	}
	var taken []string
	for _, link := range links {
		run := standsFor(link, all)
		if run == "" { // it is searched like any other entry
			continue
		}
		s.settled[link] = true
		isLatest := link == filepath.Join(dir, storeLinks[0])
		copied := resolvePath(link) != resolvePath(run)
		switch {
		case isLatest && copied:
			taken = append(taken, link)
			s.skipPath(run, copyOfRun)
		case isLatest:
			taken = append(taken, link)
			s.settled[run] = true
		case copied:
			s.skipPath(link, copyOfRun)
		}
	}
	for _, run := range all {
		switch {
		case s.settled[run.path]:
		case slices.ContainsFunc(all, run.beganBefore):
			s.skipPath(run.path, otherRun)
		default:
			s.settled[run.path] = true
			taken = append(taken, run.path)
		}
	}
	for _, path := range taken {
		if err := s.visitPath(path); err != nil {
			return err
		}
	}
	return nil
}

// storeEntries returns the runs among some paths and one level below, and the entries that are
// named like links to them.
func (s *search) storeEntries(paths []string) (all []storedRun, links []string) {
	isLink := func(path string) bool { return slices.Contains(storeLinks, filepath.Base(path)) }
	for _, path := range paths {
		if s.settled[path] {
			continue
		}
		entries := []string{path}
		if !isDated(path) && !isLink(path) && IsFolder(path) {
			entries, _ = listFolder(path) // an error shows when the folder is visited
		}
		for _, entry := range entries {
			run, dated := parseRun(entry)
			switch {
			case s.settled[entry]:
			case isLink(entry):
				links = append(links, entry)
			case dated && (IsRun(entry) || isJepsenRun(entry)):
				all = append(all, run)
			}
		}
	}
	return all, links
}

// standsFor returns the run to which an entry is a link, or "". Archives turn a link into a copy.
func standsFor(link string, all []storedRun) string {
	target := resolvePath(link)
	for _, run := range all {
		if run.real == target {
			return run.path
		}
	}
	for _, run := range slices.Backward(all) {
		if isCopy(link, run.path) {
			return run.path
		}
	}
	return ""
}

// isCopy reports whether two folders have the same names in them, and the same histories.
func isCopy(dir, original string) bool {
	entries, _ := os.ReadDir(dir)
	originals, _ := os.ReadDir(original)
	if !slices.EqualFunc(entries, originals, func(a, b os.DirEntry) bool { return a.Name() == b.Name() }) {
		return false
	}
	for _, path := range existingPaths(original, slices.Concat(historyFiles, compressedToo(logFile), []string{runs.InfoFile, runs.HistoryFile})) {
		sum := checksum(path)
		if sum == nil || !bytes.Equal(sum, checksum(filepath.Join(dir, filepath.Base(path)))) {
			return false
		}
	}
	return true
}

// checksum returns the hash of a regular file, or nil if it cannot be read.
func checksum(path string) []byte {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	hash := sha256.New()
	if _, err := io.Copy(hash, file); err != nil {
		return nil
	}
	return hash.Sum(nil)
}
