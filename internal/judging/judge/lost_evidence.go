package judge

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A run's folder can lose files or their ends, for example in an interrupted copy. The violation may have been in
// the lost part, so what is left must not pass. This file finds such losses.

const endOfHistory = "the end of " + runs.HistoryFile

func lostEvidenceDoubt(lost string) verdicts.Note {
	return verdicts.Note{Code: verdicts.CodeFilesUnread, Text: "the run's folder has lost " + lost}
}

// findLostEvidence names what the run recorded and its new verdict v has not seen, or returns "". stored is the
// verdict in the folder, or nil. isComparable is false if v was checked with other settings, such as only one read path.
func (s *Subject) findLostEvidence(stored, v *verdicts.Verdict, isComparable bool) string {
	// A run that was killed or has failed may never have written its closing line, and has a doubt of its own.
	endedEarly := runcheck.EndedEarly(&s.Run.Info)
	if !endedEarly && lacksEnd(s.History.Notes) {
		return endOfHistory
	}
	hasPassed := stored != nil && stored.Answer() == verdicts.Holds && !differs(stored.Final, verdicts.Holds)
	if hasPassed || !isComparable {
		return ""
	}
	hadLog := stored != nil && stored.WithLog != nil
	if (hadLog && v.WithLog == nil) || s.countLoggedWrites() < s.Run.Info.LoggedWrites {
		return "all or a part of " + runs.LogFile
	}
	if stored != nil && v.Operations < stored.Operations {
		return "a part of " + runs.HistoryFile
	}
	return ""
}

// countLoggedWrites returns how many writes the system's own log has in the run's folder.
func (s *Subject) countLoggedWrites() int {
	if err := s.load(); err != nil || s.Log == nil {
		return 0
	}
	return len(s.Log.Writes)
}

// lacksEnd reports whether the warnings from reading a history say that it has no closing line. Other tools write
// whole files like that, but a run does not.
func lacksEnd(warnings []histories.Note) bool {
	return slices.ContainsFunc(warnings, func(n histories.Note) bool {
		return n.Code == histories.CodeCutOff || n.Code == histories.CodeTruncated
	})
}

// DoubtsOfRunHistory returns a doubt if file is the history in a run's folder, and is known to be incomplete. warnings
// are those from reading it. So a run does not pass merely because a command is given this file instead of the folder.
func DoubtsOfRunHistory(file string, warnings []histories.Note) []verdicts.Note {
	if filepath.Base(file) != runs.HistoryFile {
		return nil
	}
	run, err := runs.Open(filepath.Dir(file))
	switch {
	case err != nil:
		return nil
	case runcheck.EndedEarly(&run.Info):
		return []verdicts.Note{{Code: verdicts.CodeUnfinished, Text: "the run that recorded this history did not finish"}}
	case lacksEnd(warnings):
		return []verdicts.Note{lostEvidenceDoubt(endOfHistory)}
	}
	return nil
}

// DoubtsOfOrphan returns a doubt, which prevents a pass, if file is the history of a run that did
// not pass and whose run.json is missing. Only run.json says what was required of the run. Without
// these requirements, the same history might now pass.
func DoubtsOfOrphan(file string) []verdicts.Note {
	if filepath.Base(file) != runs.HistoryFile {
		return nil
	}
	s := OfRun(&runs.Run{Dir: filepath.Dir(file)})
	v, _ := s.storedVerdict()
	isVerdictOfRun := v != nil && v.Tested != nil && v.Final != nil
	if !isVerdictOfRun || v.Final.Answer == verdicts.Holds {
		return nil
	}
	text := fmt.Sprintf("this is a run with the answer %s, but its %s is missing; to check the history alone, name the file", formatAnswer(v.Final), runs.InfoFile)
	return []verdicts.Note{{Code: verdicts.CodeFilesUnread, Text: text}}
}
