package coordination

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// This file turns a replay that reached the end into the certificate for the verifier.
//
// The replay makes a change of unknown outcome as soon as it can, whether or not an answer needs it. But each read that
// lacks the change after that would be stale. So the certificate has only the changes that are needed, and has each as
// late as it can be: before the answer that needs it, or before its session or its epoch ends.

// decision is something that a replay did before the answers with a zxid. If none of its pointers is set, it only
// began an epoch.
type decision struct {
	zxid  int64
	epoch int64 // the current one afterwards
	ended *session
	won   *op // an election, of any outcome
	// needed is a change of unknown outcome that had to be made by then, and node is the one that it creates or deletes.
	needed *op
	node   *folderEntry
}

// decide notes a decision that has led to the state s.
func (r *orderSearch) decide(s *serviceState, d decision) {
	d.zxid = s.zxid
	d.epoch = s.epoch
	r.decisions = append(r.decisions, d)
}

// hiddenSteps returns the certificate.
func (r *orderSearch) hiddenSteps() []verify.HiddenStep {
	endAt := map[*session]int{}
	for n, d := range r.decisions {
		if d.ended != nil {
			endAt[d.ended] = n
		}
	}
	// Each step has the index of the decision at which it is taken.
	type placedStep struct {
		verify.HiddenStep
		at int
	}
	var changes, others []placedStep
	for n, d := range r.decisions {
		switch {
		case d.ended != nil:
			others = append(others, placedStep{verify.HiddenStep{Zxid: d.zxid, EndsSession: d.ended.id}, n})
		case d.won != nil && !d.won.happened():
			others = append(others, placedStep{verify.HiddenStep{Zxid: d.zxid, Op: d.won.index, Epoch: epochWon(r.decisions[n:])}, n})
		case d.needed != nil:
			at := r.deadlineOf(n, endAt)
			ownerEnd, hasOwnerEnded := endAt[r.sessionByID(d.node.create.session)]
			isGoneAlready := d.node.create.ephemeral && hasOwnerEnded && ownerEnd <= at
			if d.needed.f == Create || !isGoneAlready {
				changes = append(changes, placedStep{verify.HiddenStep{Zxid: r.decisions[at].zxid, Op: d.needed.index}, at})
			}
		}
	}
	all := slices.Concat(changes, others)
	slices.SortStableFunc(all, func(a, b placedStep) int { return cmp.Compare(a.at, b.at) })
	return xslices.ConvertAll(all, func(step placedStep) verify.HiddenStep { return step.HiddenStep })
}

// deadlineOf returns the index of the decision before which the change that the decision n needs must be made.
func (r *orderSearch) deadlineOf(n int, endAt map[*session]int) int {
	change := r.decisions[n].needed
	if end, hasEnded := endAt[r.sessionByID(change.session)]; hasEnded {
		n = min(n, end)
	}
	if change.epoch == 0 {
		return n
	}
	return sort.Search(n, func(i int) bool { return r.decisions[i].epoch > change.epoch })
}

// epochWon returns the epoch that the election in the first of some decisions began. The replay may have raised that
// epoch later, when a change named it.
func epochWon(decisions []decision) int64 {
	epoch := decisions[0].epoch
	for _, d := range decisions[1:] {
		if d.won != nil {
			break
		}
		epoch = d.epoch
	}
	return epoch
}
