package bubble

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/kernel"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file tells the user what the nodes have done beyond the reach of faults.

// maxCallersPerRemark is how many callers are named for one text.
const maxCallersPerRemark = 3

// withRemark adds a remark to a list, unless that says as much already.
func withRemark(all []kernel.Remark, r kernel.Remark) []kernel.Remark {
	alike := 0
	for _, other := range all {
		if other.Kind() == r.Kind() {
			return all
		}
		if other.Text == r.Text {
			alike++
		}
	}
	if alike >= maxCallersPerRemark {
		return all
	}
	return append(slices.Clip(all), r)
}

func sendRemark(r kernel.Remark) { sendNote(workerMessage{Remark: &r}) }

// addRemarksTo adds them to the warnings of a run, which may be nil.
func (a *requestOutcome) addRemarksTo(run *runs.Run) error {
	if run == nil {
		return nil
	}
	var texts []string
	if a.earlyCrash != nil {
		texts = append(texts, a.earlyCrash.Story)
	}
	for _, r := range a.remarks {
		texts = append(texts, r.String())
	}
	return folder.Warn(run, folder.Notes(verdicts.CodeSystemRemark, texts...))
}

// Caveats returns a line for each thing that the nodes have done, and that limits what a pass or a finding means.
func (l *Lab) Caveats() (lines []string) {
	for _, r := range l.currentKnowledge().remarks {
		lines = append(lines, "Note: "+r.String()+".")
	}
	slices.Sort(lines)
	return lines
}

// CheckPass returns an error if the nodes need the seeded runtime, there is none, and the user has not
// agreed to that. go test hides the log of a test that passes, so a line there would not tell the user.
func (l *Lab) CheckPass() error {
	if l.IsSeeded() || !*seededFlag || l.Caveats() == nil {
		return nil
	}
	return errors.New("nothing was found, but some faults could not reach the nodes\n" + strings.Join(l.Caveats(), "\n") +
		"\nRun the test on linux/amd64 with the go command, or accept this with -stalemate.seeded=false.")
}

// remarkOnRealResources is called without the seeded runtime, while nodes run. No kernel of ours sees their calls then.
func (v *synctestTime) remarkOnRealResources() {
	if files, _ := fs.Glob(os.DirFS(nodesDir), "*/*"); files != nil { // the pattern is valid
		sendRemark(kernel.Remark{Text: "without the seeded runtime, the files in Node.Dir got no faults"})
	}
	if countRealSockets() > v.earlySockets {
		sendRemark(kernel.Remark{Text: "without the seeded runtime, the sockets of package net got no faults"})
	}
}

// countRealSockets returns 0 on a system without /dev/fd.
func countRealSockets() (count int) {
	names, _ := filepath.Glob("/dev/fd/*") // the pattern is valid
	for _, name := range names {
		if info, err := os.Stat(name); err == nil && info.Mode()&fs.ModeSocket != 0 {
			count++
		}
	}
	return count
}
