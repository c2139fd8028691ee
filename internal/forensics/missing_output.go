package forensics

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// Saved output that is missing or was not understood may hide a difference. This file makes each such gap a doubt.

// withoutUnrecognized returns the files that were read, and the names of the others.
func withoutUnrecognized(all []kafkalogs.Reading) (read []kafkalogs.Reading, unrecognized []string) {
	for _, f := range all {
		if f.Transcript != nil && f.Transcript.IsUnrecognized {
			unrecognized = append(unrecognized, f.File)
		} else {
			read = append(read, f)
		}
	}
	return read, unrecognized
}

// placedLines counts lines in several files, and has the place of the first in each.
type placedLines struct {
	count  int
	places []string
}

func (p *placedLines) add(file string, lines logfact.LineCount) {
	if lines.Count > 0 {
		p.count += lines.Count
		p.places = append(p.places, fmt.Sprintf("%s:%d", file, lines.First))
	}
}

func (p *placedLines) String() string {
	return english.Count(p.count, "line") + ", first at " + some(p.places)
}

// reportTranscripts adds a doubt for each kind of gap in the saved output.
func (a *analysis) reportTranscripts(files []kafkalogs.Reading) {
	var unanswered []string
	var notUnderstood, cutShort placedLines
	for _, f := range files {
		if f.LastTime != "" && f.Client == nil {
			a.isServerLog[f.File] = true
		}
		if f.Transcript == nil {
			continue
		}
		a.transcripts[f.File] = f.Transcript
		for _, request := range f.Transcript.Unanswered {
			place := fmt.Sprintf("%s:%d", f.File, request.Line)
			if request.Server != "" {
				place += " (" + request.Server + ")"
			}
			unanswered = append(unanswered, place)
		}
		notUnderstood.add(f.File, f.Transcript.NotUnderstood)
		cutShort.add(f.File, f.Transcript.CutShort)
	}
	if unanswered != nil {
		text := "there is an error or nothing in place of an answer at " + some(unanswered)
		a.doubt("%s. That copy may differ from the others, so save it again", text)
		a.left = append(a.left, text)
	}
	if notUnderstood.count > 0 {
		a.doubt("some output was not understood, and was left out: %s", &notUnderstood)
	}
	if cutShort.count > 0 {
		a.doubt("some lines of partitions are cut short, so their ISRs were not compared: %s", &cutShort)
	}
}

// doubtFilesWithoutAnswers names the files that a failed command may have left. Beside logs such files are normal, because Kafka
// creates several logs that stay empty.
func (a *analysis) doubtFilesWithoutAnswers(c *copyComparison) {
	if slices.ContainsFunc(c.copies, func(held *metadataCopy) bool { return held.isFromLogs }) {
		return
	}
	var empty []string
	for _, f := range a.report.Files {
		transcript := a.transcripts[f.Name]
		isReported := transcript != nil && transcript.Unanswered != nil
		if f.Facts == 0 && !isReported && !a.isServerLog[f.Name] {
			empty = append(empty, f.Name)
		}
	}
	if empty != nil {
		a.doubt("there is no answer to compare in %s; save it again, or leave that file out", some(empty))
	}
	if a.unrecognized != nil {
		a.doubt("nothing was understood in %s; if that is no saved answer, leave it out with --ignore-files", some(a.unrecognized))
	}
}
