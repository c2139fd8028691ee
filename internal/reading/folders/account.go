package folders

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// This file says what was taken and what was left.

// A skipReason says why the search skipped a file or folder.
type skipReason string

// What was left for these reasons is known not to be another history, or not to be asked for.
const (
	unknown        skipReason = "not recognized as a history or a log of Kafka"
	empty          skipReason = "empty"
	ignored        skipReason = "ignored as asked"
	versionControl skipReason = "kept by version control"
	aReport        skipReason = "a report"
	special        skipReason = "not a regular file"
	repeated       skipReason = "reached twice through links"
	deadLink       skipReason = "a link to nothing"
	sameHistory    skipReason = "the same events in another form"
	incomplete     skipReason = "only some of the same events, or none"
	lacksPolls     skipReason = "Maelstrom leaves the last polls out of it"
	partOfRun      skipReason = "made from the history beside it"
	otherRun       skipReason = "not the latest run; name it to check it"
	copyOfRun      skipReason = "the same run in another folder"
	notOperations  skipReason = "only operations are checked"
	besideHistory  skipReason = "Kafka's logs; check them with --format kafka-logs"
	notLogs        skipReason = "a history, not a log of Kafka"
	clientLog      skipReason = "the log of a producer or consumer; name it to get the command that watches its topic"
	zooKeeperLog   skipReason = "ZooKeeper's own log, which shows no leaders of partitions; bring state-change.log and controller.log of each Kafka broker"
)

// harmless lists the reasons above. Any other keeps a folder from passing.
var harmless = []skipReason{
	unknown, aReport, ignored, versionControl, empty, special, repeated, deadLink, sameHistory, incomplete, lacksPolls, partOfRun, otherRun, copyOfRun,
	notOperations, besideHistory, notLogs, clientLog, zooKeeperLog,
}

// What was left for these reasons may hold a violation.
const (
	unreadable    skipReason = "could not be read"
	pipe          skipReason = "a pipe; name it to read it"
	packed        skipReason = "compressed, but not once with gzip or Zstandard; unpack it"
	pointer       skipReason = "a pointer of Git LFS, git-annex or DVC; fetch its file"
	archive       skipReason = "an archive; unpack it"
	binaryData    skipReason = "data in a binary format; save it as JSON or CSV"
	partlyRead    skipReason = "could not be read to its end"
	notRead       skipReason = "seems to have operations, but could not be read as a history; name it to see why"
	differs       skipReason = "its events differ from those of the history beside it; name it to check it"
	notUnderstood skipReason = "mentions leadership in a form that is not understood"
)

// skippedEntry is a file or folder that the search skipped.
type skippedEntry struct {
	path string
	why  skipReason
}

func (s *search) skipPath(path string, why skipReason) {
	s.left = append(s.left, skippedEntry{path, why})
	s.settled[path] = true
}

// takenPaths returns the files that were taken, and the folders of runs.
func (f *Found) takenPaths() []string {
	paths := slices.Clone(f.Logs)
	for _, h := range f.Histories {
		paths = append(paths, h.Files...)
		if h.Files == nil {
			paths = append(paths, h.Name)
		}
	}
	return paths
}

// Empty returns the files that were left for being empty.
func (f *Found) Empty() []string { return f.leftBecause(empty) }

// Unrecognized returns the files that were left because their format is unknown.
func (f *Found) Unrecognized() []string { return f.leftBecause(unknown) }

func (f *Found) leftBecause(why skipReason) (paths []string) {
	for _, e := range f.left {
		if e.why == why {
			paths = append(paths, e.path)
		}
	}
	return paths
}

// Account says what was taken and what was left, and why. Unless all is set, long lists are cut short.
func (f *Found) Account(all bool) string {
	text := "took nothing from " + f.Folder
	if taken := f.takenPaths(); len(taken) > 0 {
		text = fmt.Sprintf("took %s from %s", f.listPaths(taken, all), f.Folder)
	}
	if len(f.left) > 0 {
		text += "; left " + f.listByReason(f.left, all)
	}
	return text
}

// Doubt names what may be a history and was not read, and so keeps the folder from passing. It is ""
// if there is nothing.
func (f *Found) Doubt() string {
	open := slices.DeleteFunc(slices.Clone(f.left), func(e skippedEntry) bool { return slices.Contains(harmless, e.why) })
	if len(open) == 0 {
		return ""
	}
	return fmt.Sprintf("not all of %s was checked: %s; to do without, name the other files", f.Folder, f.listByReason(open, false))
}

// Unexplained names what strict input does not accept: all that was not read for want of a known format,
// except in the folders of Jepsen's runs. It is "" if there is nothing.
func (f *Found) Unexplained() string {
	open := slices.DeleteFunc(slices.Clone(f.left), func(e skippedEntry) bool {
		isOfJepsen := slices.ContainsFunc(f.jepsenRuns, func(run string) bool { return isWithin(e.path, run) })
		return slices.Contains(harmless, e.why) && (e.why != unknown || isOfJepsen)
	})
	if len(open) == 0 {
		return ""
	}
	return fmt.Sprintf("strict input needs a mapping for files in %s: %s; if they are no histories, list them in a file for --mapping, as in\n\nignore-files: [%q]",
		f.Folder, f.listByReason(open, false), f.listPaths([]string{open[0].path}, true))
}

// listByReason lists entries by their reasons.
func (f *Found) listByReason(entries []skippedEntry, all bool) string {
	var order []skipReason
	paths := map[skipReason][]string{}
	for _, e := range entries {
		if paths[e.why] == nil {
			order = append(order, e.why)
		}
		paths[e.why] = append(paths[e.why], e.path)
	}
	var groups []string
	for _, why := range order {
		groups = append(groups, fmt.Sprintf("%s (%s)", f.listPaths(paths[why], all), why))
	}
	return strings.Join(groups, "; ")
}

// listPaths lists paths as seen from the folder.
func (f *Found) listPaths(paths []string, all bool) string {
	const few = 3
	more := ""
	if !all && len(paths) > few+1 {
		paths, more = paths[:few], fmt.Sprintf(" and %d more", len(paths)-few)
	}
	names := slices.Clone(paths)
	for i, path := range paths {
		if rel, err := filepath.Rel(f.Folder, path); err == nil {
			names[i] = rel
		}
	}
	return strings.Join(names, ", ") + more
}
