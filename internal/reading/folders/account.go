package folders

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// This file says what was taken and what was left.

// A reason says why an entry was left.
type reason string

// What was left for these reasons is known not to be another history, or not to be asked for.
const (
	unknown        reason = "not recognized as a history or a log of Kafka"
	empty          reason = "empty"
	ignored        reason = "ignored as asked"
	versionControl reason = "kept by version control"
	aReport        reason = "a report"
	special        reason = "not a regular file"
	repeated       reason = "reached twice through links"
	deadLink       reason = "a link to nothing"
	sameHistory    reason = "the same events in another form"
	incomplete     reason = "only some of the same events, or none"
	lacksPolls     reason = "Maelstrom leaves the last polls out of it"
	partOfRun      reason = "made from the history beside it"
	otherRun       reason = "not the latest run; name it to check it"
	copyOfRun      reason = "the same run in another folder"
	notOperations  reason = "only operations are checked"
	besideHistory  reason = "Kafka's logs; check them with --format kafka-logs"
	notLogs        reason = "a history, not a log of Kafka"
	clientLog      reason = "the log of a producer or consumer; name it to get the command that watches its topic"
	zooKeeperLog   reason = "ZooKeeper's own log, which shows no leaders of partitions; bring state-change.log and controller.log of each Kafka broker"
)

// harmless lists the reasons above. Any other keeps a folder from passing.
var harmless = []reason{
	unknown, aReport, ignored, versionControl, empty, special, repeated, deadLink, sameHistory, incomplete, lacksPolls, partOfRun, otherRun, copyOfRun,
	notOperations, besideHistory, notLogs, clientLog, zooKeeperLog,
}

// What was left for these reasons may hold a violation.
const (
	unreadable    reason = "could not be read"
	pipe          reason = "a pipe; name it to read it"
	packed        reason = "compressed, but not once with gzip or Zstandard; unpack it"
	pointer       reason = "a pointer of Git LFS, git-annex or DVC; fetch its file"
	archive       reason = "an archive; unpack it"
	binaryData    reason = "data in a binary format; save it as JSON or CSV"
	partlyRead    reason = "could not be read to its end"
	notRead       reason = "seems to have operations, but could not be read as a history; name it to see why"
	differs       reason = "its events differ from those of the history beside it; name it to check it"
	notUnderstood reason = "mentions leadership in a form that is not understood"
)

// entry is a file or folder that was left.
type entry struct {
	path string
	why  reason
}

func (s *search) leave(path string, why reason) {
	s.left = append(s.left, entry{path, why})
	s.settled[path] = true
}

// taken returns the files that were taken, and the folders of runs.
func (f *Found) taken() []string {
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
func (f *Found) Empty() (paths []string) {
	for _, e := range f.left {
		if e.why == empty {
			paths = append(paths, e.path)
		}
	}
	return paths
}

// Account says what was taken and what was left, and why. Unless all is set, long lists are cut short.
func (f *Found) Account(all bool) string {
	text := "took nothing from " + f.Folder
	if taken := f.taken(); len(taken) > 0 {
		text = fmt.Sprintf("took %s from %s", f.names(taken, all), f.Folder)
	}
	if len(f.left) > 0 {
		text += "; left " + f.grouped(f.left, all)
	}
	return text
}

// Doubt names what may be a history and was not read, and so keeps the folder from passing. It is ""
// if there is nothing.
func (f *Found) Doubt() string {
	open := slices.DeleteFunc(slices.Clone(f.left), func(e entry) bool { return slices.Contains(harmless, e.why) })
	if len(open) == 0 {
		return ""
	}
	return fmt.Sprintf("not all of %s was checked: %s; to do without, name the other files", f.Folder, f.grouped(open, false))
}

// Unexplained names what strict input does not accept: all that was not read for want of a known format,
// except in the folders of Jepsen's runs. It is "" if there is nothing.
func (f *Found) Unexplained() string {
	open := slices.DeleteFunc(slices.Clone(f.left), func(e entry) bool {
		isOfJepsen := slices.ContainsFunc(f.jepsenRuns, func(run string) bool { return within(e.path, run) })
		return slices.Contains(harmless, e.why) && (e.why != unknown || isOfJepsen)
	})
	if len(open) == 0 {
		return ""
	}
	return fmt.Sprintf("strict input needs a mapping for files in %s: %s; if they are no histories, list them in a file for --mapping, as in\n\nignore-files: [%q]",
		f.Folder, f.grouped(open, false), f.names([]string{open[0].path}, true))
}

// grouped lists entries by their reasons.
func (f *Found) grouped(entries []entry, all bool) string {
	var order []reason
	paths := map[reason][]string{}
	for _, e := range entries {
		if paths[e.why] == nil {
			order = append(order, e.why)
		}
		paths[e.why] = append(paths[e.why], e.path)
	}
	var groups []string
	for _, why := range order {
		groups = append(groups, fmt.Sprintf("%s (%s)", f.names(paths[why], all), why))
	}
	return strings.Join(groups, "; ")
}

// names lists paths as seen from the folder.
func (f *Found) names(paths []string, all bool) string {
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
