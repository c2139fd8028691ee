package checker

import (
	"cmp"
	"fmt"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// apparentLossWarning returns a warning if acknowledged writes appear to be lost, and the verdict does not count them.
func apparentLossWarning(h *histories.History, d *descriptor, o *Options, v *Verdict) string {
	if v.Lost != nil || !d.object.Register || d.leaders {
		return ""
	}
	loss := findApparentLoss(h, d, o, v)
	lost := loss.Writes
	if len(lost) == 0 {
		return ""
	}
	count := fmt.Sprintf("%d acknowledged writes appear", len(lost))
	if len(lost) == 1 {
		count = "1 acknowledged write appears"
	}
	var example string
	if write := loss.FirstStranded; write != nil {
		example = fmt.Sprintf("At %s, %s acknowledged the first that its successor never returned", words.Moment(write.Return, write.Completed), words.Node(h.Nodes[write.Node]))
	} else {
		first := loss.FirstSetback
		subject := "the value"
		if key := h.Keys[first.Read.Key]; !key.IsNil() {
			subject = key.String()
		}
		example = fmt.Sprintf("At %.1f s, %s went back from %s to %s, and the newer values were never read again",
			float64(first.Read.Return)/1e9, subject, h.Data.Unpack(first.From.Result), h.Data.Unpack(first.Read.Result))
	}
	return count + " to be lost. " + example + ". To prove a loss, add elements to a set (--workload set), or send messages to a log (--workload log)"
}

// findApparentLoss returns the writes to registers that appear to be lost, by what a verdict has found.
func findApparentLoss(h *histories.History, d *descriptor, o *Options, v *Verdict) incident.ApparentLoss {
	var brokePromise func(path string) bool
	if wentBack := v.Levels[Linearizable] != Holds && (v.Levels[OrderedLag] != Holds || v.Levels[MonotonicReads] != Holds); wentBack {
		brokePromise = func(path string) bool { return cmp.Or(v.Paths[pathName(path)], v).Kept == Violated }
	}
	account := func() *leaders.Account { return o.accountOf(h, Model{d}) }
	return incident.FindApparentLoss(h, o.indexOf(h, Model{d}), account, v.episodesWithoutStory(), brokePromise)
}
