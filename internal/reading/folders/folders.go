// Package folders searches a folder for what can be checked: histories, runs, and Kafka's logs.
// It accounts for every entry, as taken or as left for a reason. A folder passes only if everything in
// it that may be a history was read. So a text is left without a doubt only if it has no operations
// up to its end, and whatever cannot be looked into is a doubt, wherever it is.
//
// Files are recognized by their content. Names count only where another program fixes them: in
// the stores of Jepsen, Maelstrom and stalemate, and in the reports of etcd's robustness tests.
package folders

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// History is one thing to check.
type History struct {
	// Name is its file. For a run of stalemate, or if there are several files, it is their folder.
	Name string
	// Files are merged by time if there are several. A run of stalemate has none.
	Files []string
	// Folder is set if the files must be named by their folder to get the same result again.
	Folder string
	// Test is what Jepsen or Maelstrom recorded about the history.
	Test Test
}

// Found is what a folder holds. At most one of Histories and Logs is set.
type Found struct {
	Folder     string
	Histories  []History
	Logs       []string // of Kafka
	left       []skippedEntry
	jepsenRuns []string
}

// Options say what to search for.
type Options struct {
	// Read is how histories are going to be read.
	Read convert.Options
	// PreferLogs takes Kafka's logs. Without it, they are taken only if there is no history.
	PreferLogs bool
}

// maxEntries limits the search of a folder that was named by mistake, such as a home.
const maxEntries = 100_000

type search struct {
	Found
	Options
	ctx     context.Context
	root    string          // Folder without links
	seen    map[string]bool // paths without links
	settled map[string]bool // paths that were taken or left before their turn
	entries int
	texts   []string // files that begin like nothing known
	// vocabularies has the first words of each of the first histories.
	vocabularies [][]string
}

// Search searches a folder and its subfolders, and follows links. Of a store, it takes the latest
// run.
func Search(ctx context.Context, folder string, o Options) (*Found, error) {
	folder = filepath.Clean(folder)
	s := &search{Found: Found{Folder: folder}, Options: o, ctx: ctx, root: resolvePath(folder), seen: map[string]bool{}, settled: map[string]bool{}}
	if err := s.visitPath(folder); err != nil {
		return nil, err
	}
	if o.PreferLogs {
		for _, h := range s.Histories {
			s.skipPath(h.Name, notLogs)
		}
		s.Histories = nil
	} else {
		s.findHistories()
	}
	if len(s.Histories) == 0 {
		s.scanTexts()
		return &s.Found, ctx.Err()
	}
	for _, path := range s.texts {
		s.skipPath(path, unknown)
	}
	for _, path := range s.Logs {
		s.skipPath(path, besideHistory)
	}
	s.Logs = nil
	return &s.Found, ctx.Err()
}

// findHistories takes a second look at the files that did not begin like a history.
func (s *search) findHistories() {
	if len(s.Histories) > 0 || len(s.Logs) == 0 {
		s.adoptTexts()
	}
	for _, path := range s.texts {
		if !s.settled[path] && s.ctx.Err() == nil {
			s.searchToEnd(path)
		}
	}
	for _, path := range s.Logs { // a console may show Kafka first, and then a test
		if s.hasTextEvents(path) {
			s.searchToEnd(path)
		}
	}
	isSettled := func(path string) bool { return s.settled[path] }
	s.texts = slices.DeleteFunc(s.texts, isSettled)
	s.Logs = slices.DeleteFunc(s.Logs, isSettled)
}

// resolvePath returns the absolute path without links, or "" if a link leads nowhere.
func resolvePath(path string) string {
	path, err := filepath.Abs(path)
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	if err != nil {
		return ""
	}
	return path
}

// isWithin reports whether a path is a folder or lies below it.
func isWithin(path, folder string) bool {
	rel, err := filepath.Rel(folder, path)
	return err == nil && filepath.IsLocal(rel)
}

func containsAny(folder string, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return !isMissing(filepath.Join(folder, name)) })
}

// IsRun reports whether a folder is a run of stalemate.
func IsRun(folder string) bool { return containsAny(folder, runs.InfoFile) }

// visitPath takes or skips one file or folder.
func (s *search) visitPath(path string) error {
	s.entries++
	if s.entries > maxEntries {
		return fmt.Errorf("%s: expected at most %d files and folders in it, found more; name a folder further down", s.Folder, maxEntries)
	}
	real := resolvePath(path)
	info, err := os.Stat(path)
	switch name := filepath.Base(path); {
	case path != s.Folder && s.isIgnored(path):
		s.skipPath(path, ignored)
	case err != nil && slices.Contains(storeLinks, name):
		s.skipPath(path, deadLink)
	case err != nil:
		s.skipPath(path, unreadable)
	case s.seen[real], real != s.root && isWithin(s.root, real):
		s.skipPath(path, repeated)
	case info.IsDir() && path != s.Folder && slices.Contains([]string{".git", ".hg", ".svn"}, name):
		s.skipPath(path, versionControl)
	case info.IsDir():
		s.seen[real] = true
		return s.visitFolder(path)
	default:
		s.seen[real] = true
		s.visitFile(path)
	}
	return s.ctx.Err()
}

// isIgnored reports whether the mapping has a pattern for the name of an entry, or for its path in the folder.
func (s *search) isIgnored(file string) bool {
	inFolder := filepath.ToSlash(s.listPaths([]string{file}, true))
	return slices.ContainsFunc(s.Read.IgnoreFiles, func(pattern string) bool {
		byName, _ := path.Match(pattern, filepath.Base(file)) // a bad pattern matches nothing
		byPath, _ := path.Match(pattern, inFolder)
		return byName || byPath
	})
}

// visitFolder searches a folder that has not been seen before.
func (s *search) visitFolder(dir string) error {
	paths, err := listFolder(dir)
	switch {
	case err != nil && dir == s.Folder:
		return err
	case err != nil:
		s.skipPath(dir, unreadable)
		return nil
	case s.PreferLogs: // the nodes' logs may be in any run
	case IsRun(dir):
		s.Histories = append(s.Histories, History{Name: dir})
		return nil
	case isJepsenRun(dir):
		return s.jepsenRun(dir, paths)
	case isEtcdReport(paths):
		paths = s.etcdReport(dir, paths)
	default:
		if err := s.visitStore(dir, paths); err != nil {
			return err
		}
		if forms := existingPaths(dir, historyFiles); len(forms) > 0 {
			s.takeForm(forms, Test{})
		}
	}
	return s.visitAll(paths)
}

// visitAll visits each path that the search has not yet taken or skipped.
func (s *search) visitAll(paths []string) error {
	for _, path := range paths {
		if s.settled[path] {
			continue
		}
		if err := s.visitPath(path); err != nil {
			return err
		}
	}
	return nil
}

// listFolder returns the paths in a folder. Links come last, so that a file is known by its own name.
func listFolder(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	var paths, links []string
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if e.Type()&os.ModeSymlink != 0 {
			links = append(links, path)
		} else {
			paths = append(paths, path)
		}
	}
	return append(paths, links...), err
}

// operationsFile has the operations of one client in a report of etcd's robustness tests.
const operationsFile = "operations.json"

func isEtcdClient(path string) bool {
	return strings.HasPrefix(filepath.Base(path), "client-") && IsFolder(path)
}

func isEtcdReport(paths []string) bool {
	return slices.ContainsFunc(paths, func(path string) bool { return isEtcdClient(path) && containsAny(path, operationsFile) })
}

// etcdReport takes the operations of all clients of a report as one history, as they share one clock.
// It returns the entries that are still to be visited.
func (s *search) etcdReport(dir string, paths []string) (others []string) {
	h := History{Name: dir, Folder: dir}
	for _, path := range paths {
		if !isEtcdClient(path) {
			others = append(others, path)
			continue
		}
		files, err := listFolder(path)
		if err != nil {
			s.skipPath(path, unreadable)
		}
		for _, file := range files {
			_, why := readHead(file)
			switch name := filepath.Base(file); {
			case slices.Contains(compressedToo("watch.json"), name):
				s.skipPath(file, notOperations)
			case !slices.Contains(compressedToo(operationsFile), name):
				others = append(others, file)
			case why == empty:
				s.skipPath(file, empty)
			default:
				h.Files = append(h.Files, file)
			}
		}
	}
	if len(h.Files) > 0 {
		s.Histories = append(s.Histories, h)
	}
	return others
}

// IsFolder reports whether a path is a folder, or a link to one.
func IsFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// compressedToo returns the names, each followed by the names of its compressed forms.
func compressedToo(names ...string) (all []string) {
	for _, name := range names {
		all = append(all, name, name+".gz", name+".zst")
	}
	return all
}
