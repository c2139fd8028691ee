package checker

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// Doubt records a reason why a history shows less than it seems to, such as a run that did not reach
// its end. It adds a warning, and turns all that holds into undecided: the promise and the levels,
// for each path, and with the system's own log. What is violated stays violated.
func (v *Verdict) Doubt(code Code, text string) {
	if !slices.Contains(v.Warnings, text) {
		v.Warn(code, text)
	}
	v.unsettle(Note{Code: code, Text: text})
	v.setHolds()
}

func (v *Verdict) unsettle(why Note) {
	for level, answer := range v.Levels {
		if answer == Holds {
			v.Levels[level] = Undecided
		}
	}
	v.StrongestHeld = []Level{}
	if v.Kept == Undecided && len(v.Doubts) == 0 { // the first doubt is always the one in Reason
		v.Doubts = []Note{{Code: CodeNotDecided, Text: v.Reason}}
	}
	if v.Kept == Holds {
		v.Kept, v.Reason = Undecided, why.Text
		if v.Verdict != ClassDivergent { // a divergence stays proven
			v.Verdict = ClassUndecided
		}
	}
	if v.Kept == Undecided && !slices.Contains(v.Doubts, why) {
		v.Doubts = append(slices.Clip(v.Doubts), why) // a path may share them with the whole
	}
	for _, path := range v.Paths {
		path.unsettle(why)
	}
	w := v.WithLog
	if w == nil {
		return
	}
	if w.Kept == Holds {
		w.Kept, w.Verdict, w.Reason = Undecided, ClassUndecided, why.Text
	}
	if w.Judgement != nil {
		w.Judgement.unsettle(why)
	}
}

// doubtBy gives the code for the reason of a verdict, if its promise is undecided.
func (v *Verdict) doubtBy(code Code) {
	if v.Kept == Undecided {
		v.Doubts = []Note{{Code: code, Text: v.Reason}}
	}
}

// alignDoubts makes sure that a verdict and its parts have doubts exactly if they are undecided.
func (v *Verdict) alignDoubts() {
	if v.Kept != Undecided {
		v.Doubts = nil
	}
	code := CodeNotDecided
	for _, path := range v.Paths {
		if path.alignDoubts(); len(path.Doubts) > 0 && path.Doubts[0].Code == CodeSearchLimit {
			code = CodeSearchLimit
		}
	}
	if len(v.Doubts) > 0 {
		code = v.Doubts[0].Code
	}
	v.doubtBy(code)
	if v.WithLog != nil && v.WithLog.Judgement != nil {
		v.WithLog.Judgement.alignDoubts()
	}
}

// review adds what concerns a history as a whole, after all checks and the system's own log have
// had their say. The verdict may be nil.
func (v *Verdict) review(h *histories.History, o Options) {
	if v == nil {
		return
	}
	v.alignDoubts()
	d := o.modelOf(v)
	if text := undone(h, d, v); text != "" {
		v.Warn(CodeMaybeLost, text)
	}
	if !settled(h) {
		v.Doubt(CodeUnsettled, "the system had not settled before the final reads")
	}
	// Clients of this model ask every node at the end.
	if final := finalReads(h); final != histories.Open && d.leaders {
		for _, why := range unanswered(h, final) {
			v.Doubt(CodeNoFinalAnswer, why)
		}
	}
}

// unanswered names the nodes that answered before a position in the history but not after
// it, over a path on which others did. Reads without an answer are not in a history. Only its leader
// answers for a key with data, and that may be another node by then.
func unanswered(h *histories.History, final int32) (why []string) {
	scopes := newScopes(h, findReigns(h, nil), true)
	type asked struct{ path, node int16 }
	before, after, paths := map[asked]bool{}, map[asked]bool{}, map[int16]bool{}
	for i := range h.Operations {
		op := &h.Operations[i]
		switch at := (asked{op.Path, op.Node}); {
		case op.F != histories.Read || op.Outcome != histories.Happened || !scopes.namesLeaders(op):
		case op.Invoked < final:
			before[at] = true
		default:
			after[at], paths[op.Path] = true, true
		}
	}
	if len(paths) == 0 {
		return []string{"no node answered the final reads"}
	}
	for at := range before {
		if paths[at.path] && !after[at] {
			why = append(why, fmt.Sprintf("%s answered none of the final reads over the path %s", h.Nodes[at.node], h.Paths[at.path]))
		}
	}
	slices.Sort(why)
	return why
}
