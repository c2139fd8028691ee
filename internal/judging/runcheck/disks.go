package runcheck

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// A simulated power loss undoes the writes that a node had not synced to disk. It cannot imitate a
// real one exactly. This file warns of the differences that affect how far a run's result can be
// trusted.
//
// A power loss spares data if it leaves that data on disk although it was not synced. It tears a
// write if it keeps only a part of it. Ext4Keeps counts the files whose new content it dropped after a
// truncation, and LeftEmpty the new files that kept their name but lost all their content.

// spareExplanations has the user's text for each reason why a power loss left unsynced data in
// place.
var spareExplanations = map[histories.SpareReason]string{
	histories.SparedMmap:        "written through mmap",
	histories.SparedMsync:       "msync synced another part of the file",
	histories.SparedSyncWrite:   "the file also has writes with O_SYNC or O_DSYNC",
	histories.SparedSyncfs:      "syncfs may have synced it",
	histories.SparedOrder:       "its folder was not synced, but a later sync or change of size of another file keeps the name on ext4",
	histories.SparedReplace:     "it replaced other content, and ext4 then writes it without a sync, although POSIX does not promise that",
	histories.SparedAge:         "old enough for the kernel to have written it",
	histories.SparedLimit:       "too much was unsynced",
	histories.SparedUnreadable:  "the node's memory or the file could not be read",
	histories.SparedPermission:  "stalemate may not open the file",
	histories.SparedUnsupported: "changed by a call that cannot be undone",
}

// diskWarnings returns warnings about the power losses among a run's faults. If one was milder than
// it could have been, the run has tested less than it seems. If one left a state that is rare on ext4,
// that may be the reason for a failure, so that warning is given only if the run has not passed.
func diskWarnings(t *verdicts.Tested, passed bool) (warnings []verdicts.Note) {
	var (
		reasons                           []histories.SpareReason
		sparedExamples                    []string // an example for each reason
		replacedExample, leftEmptyExample string
		shouldTear, didTear               bool
	)
	for _, f := range t.Faults {
		shouldTear = shouldTear || (f.TookEffect && f.Traits.Any(histories.Tears))
		for _, d := range f.Disks {
			didTear = didTear || d.Torn.Files > 0
			if d.Ext4Keeps.Files > 0 {
				replacedExample = cmp.Or(replacedExample, describeFiles(d.Node, d.Ext4Keeps))
			}
			if d.LeftEmpty.Files > 0 {
				leftEmptyExample = cmp.Or(leftEmptyExample, describeFiles(d.Node, d.LeftEmpty))
			}
			for _, s := range d.Spared {
				if !slices.Contains(reasons, s.Reason) {
					reasons = append(reasons, s.Reason)
					sparedExamples = append(sparedExamples, describeFiles(d.Node, s.FileCount)+" ("+cmp.Or(spareExplanations[s.Reason], string(s.Reason))+")")
				}
			}
		}
	}
	if len(sparedExamples) > 0 {
		warnings = append(warnings, newNote(verdicts.CodePowerLossMild, "a power loss spared what was not synced, so its loss was not tested: "+strings.Join(sparedExamples, "; ")))
	}
	if shouldTear && !didTear {
		warnings = append(warnings, newNote(verdicts.CodePowerLossMild, nemesis.TornPowerLoss+" dropped unsynced writes, but none was long enough to tear"))
	}
	if replacedExample != "" && !passed {
		warnings = append(warnings, newNote(verdicts.CodePowerLossHarsh, "a power loss dropped the content of "+replacedExample+
			", which was truncated and written again without a sync; "+
			"ext4 leaves such a file empty only if the power fails before it is closed, or just after that (auto_da_alloc)"))
	}
	if leftEmptyExample != "" && !passed {
		warnings = append(warnings, newNote(verdicts.CodePowerLossHarsh, "a power loss left "+leftEmptyExample+" empty; "+
			"ext4 would lose the content too, but usually also the name if the file is new, as folder-power-loss does"))
	}
	return warnings
}

// describeFiles returns a text such as "log and 2 more on n1".
func describeFiles(node string, c histories.FileCount) string {
	switch {
	case len(c.Names) == 0:
		return "files on " + node
	case c.Files > 1:
		return fmt.Sprintf("%s and %d more on %s", c.Names[0], c.Files-1, node)
	}
	return c.Names[0] + " on " + node
}
