package folders

import (
	"path/filepath"
	"slices"
)

// This file searches the folder of one run of Jepsen or Maelstrom.

const (
	logFile     = "jepsen.log"
	resultsFile = "results.edn"
)

var (
	historyFiles = compressedToo("history.edn", "history.txt")
	// binaryFiles hold the whole test, in a form that only Jepsen reads.
	binaryFiles = []string{"test.jepsen", "test.fressian"}
	// derivedEntries repeat parts of the history: the verdict, the history of each key, the proofs of
	// anomalies, and the messages that Maelstrom's nodes got.
	derivedEntries = slices.Concat(compressedToo(resultsFile), binaryFiles, []string{"independent", "elle", "node-logs", "net-journal"})
)

func isJepsenRun(dir string) bool {
	if containsAny(dir, compressedToo(logFile)...) || containsAny(dir, binaryFiles...) {
		return true
	}
	return containsAny(dir, historyFiles...) && (containsAny(dir, resultsFile) || isDated(resolvePath(dir)))
}

func isLog(path string) bool { return slices.Contains(compressedToo(logFile), filepath.Base(path)) }

func isNamedByJepsen(path string) bool {
	return isLog(path) || slices.Contains(historyFiles, filepath.Base(path))
}

// jepsenRun takes the history of a run, and searches the rest of its folder like any other.
func (s *search) jepsenRun(dir string, paths []string) error {
	s.jepsenRuns = append(s.jepsenRuns, dir)
	test := TestIn(dir)
	forms := s.formsIn(dir, paths, test)
	for _, path := range paths {
		if slices.Contains(forms, path) {
			s.settled[path] = true
		} else if slices.Contains(derivedEntries, filepath.Base(path)) {
			s.skipPath(path, partOfRun)
		}
	}
	before := len(s.Histories)
	if err := s.visitStore(dir, paths); err != nil {
		return err
	}
	if err := s.visitAll(paths); err != nil {
		return err
	}
	// Jepsen also leaves a log without events where it is started, above its store.
	if len(forms) == 1 && isLog(forms[0]) && len(s.Histories) > before && !isDated(resolvePath(dir)) {
		if f := s.readForm(forms[0], test); len(f.events) == 0 && f.why == "" {
			s.skipPath(forms[0], unknown)
			return nil
		}
	}
	if len(forms) > 0 {
		s.takeForm(forms, test)
	}
	return nil
}

// formsIn returns the files that may have the events of a run, the best first. The history may have
// been renamed or converted, and the output of the test saved.
func (s *search) formsIn(dir string, paths []string, test Test) []string {
	names := historyFiles
	if test.pollsInText {
		names = compressedToo("history.txt", "history.edn")
	}
	forms := existingPaths(dir, names)
	for _, path := range paths {
		if isLog(path) || slices.Contains(forms, path) || slices.Contains(derivedEntries, filepath.Base(path)) {
			continue
		}
		if head, _ := readHead(path); s.isHistory(path, head) || (head != nil && s.hasTextEvents(path)) {
			forms = append(forms, path)
		}
	}
	forms = append(forms, existingPaths(dir, compressedToo(logFile))...)
	if len(forms) == 0 { // the reader explains that it cannot read these
		binary := existingPaths(dir, binaryFiles)
		return binary[:min(1, len(binary))]
	}
	return forms
}

func (s *search) hasTextEvents(path string) bool {
	head, _ := readHead(path)
	if isReport(path, head) {
		return false
	}
	found, _ := s.hasMatchingLine(path, isTextEvent) // an error shows when the file is visited
	return found
}
