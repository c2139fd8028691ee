package incident

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// This file has the signs that events give: what nodes said about their roles, and kills.

func (a *Account) addReports(reports []histories.RoleReport) {
	for _, r := range reports {
		if l := a.leaderships[r.Key]; l != nil {
			n := a.ensureRecord(l, r.Node)
			n.signs = append(n.signs, a.signsOf(r, n)...)
			if held, _ := termsAround(n.terms, r.At.Position); held != nil && r.Kind == histories.ClaimReport {
				held.claims = append(held.claims, r)
			}
		}
	}
}

// signsOf returns the signs of a report. n has those of the earlier ones.
func (a *Account) signsOf(r histories.RoleReport, n *nodeRecord) []sign {
	var last sign
	if len(n.signs) > 0 {
		last = n.signs[len(n.signs)-1]
	}
	noticed := a.instant(r.At.Latest, r.At.Position)
	claim := sign{a.instant(max(r.At.Earliest, last.at.time), r.At.Position), leading, Claimed}
	if !a.timed && r.At.Earliest < r.At.Latest {
		claim.role = unknownRole // the bound cannot be related to operations
	}
	resignation := sign{noticed, following, resigned}
	switch {
	case r.Kind == histories.ElectionReport:
		return []sign{{noticed, leading, elected}}
	case r.Kind == histories.ClaimReport:
		return []sign{claim}
	case last.from == resigned:
		return []sign{resignation}
	case last.from == "": // it may have led in a term that is not recorded
		return []sign{{noticed, unknownRole, resigned}, resignation}
	case !r.Dated && last.from == Claimed: // the node is polled, so it gave up at any time since then
		return []sign{resignation}
	case !r.Dated && n.wasKilledBetween(last.at.position, r.At.Position): // it may only have been slow to say so
		claim.role = unknownRole
	}
	return []sign{claim, resignation}
}

// addKills adds a sign for each kill, since a node starts as a follower. But a leader that is back before
// it is replaced may go on as it was.
func (a *Account) addKills(n *nodeRecord) {
	var signs []sign
	for _, f := range n.faults {
		if r, _ := termsAround(n.terms, f.Start); f.Kills() && (r == nil || r.endedWith(f)) {
			signs = append(signs, sign{a.instant(min(feltAt(f), f.To-f.Healing), f.Start), following, killed})
		}
	}
	n.addSigns(signs)
}

// endedWith reports whether a kill ended the term, or came after it.
func (r *leaderTerm) endedWith(kill *recorded.Fault) bool {
	return kill == r.fault || kill.Stop > r.after.recordedAt()
}

func (n *nodeRecord) wasKilledBetween(from, to int32) bool {
	return slices.ContainsFunc(n.faults, func(f *recorded.Fault) bool { return f.Kills() && from < f.Start && f.Stop < to })
}

// wasKilledSince reports whether the node had lost a term together with its process when an operation was sent.
func (n *nodeRecord) wasKilledSince(r *leaderTerm, op *histories.Operation) bool {
	return slices.ContainsFunc(n.faults, func(f *recorded.Fault) bool { return f.Kills() && f.Start < op.Invoked && r.endedWith(f) })
}

// wasDead reports whether the node had been killed and not restarted when an operation was sent.
func (n *nodeRecord) wasDead(op *histories.Operation) bool {
	return slices.ContainsFunc(n.faults, func(f *recorded.Fault) bool { return f.Kills() && f.Overlaps(op.Invoked, op.Invoked) })
}

// mayBeOldClaim reports whether the event that begins a term may be the claim of a deposed leader. It has no epoch,
// and nothing shows that its node had given up its last term, or that the leader in between had lost its own.
func (a *Account) mayBeOldClaim(r *leaderTerm) bool {
	n := r.record()
	earlier, _ := termsAround(n.terms, r.Began.Position-1)
	role, from := n.roleAt(a.instant(r.Began.Latest, r.Began.Position-1))
	old := r.before
	switch {
	case earlier == nil || (role == following && from != refused) || (r.Epoch != histories.Version{} && old.Epoch != histories.Version{}):
		return false
	case old.mayBeOldClaim:
		return true
	}
	isDatedLater := r.dated && r.Began.Earliest > old.Began.Latest
	hadResigned := old.Resigned != nil && old.Resigned.Position < r.Began.Position
	hadFault := old.lostToFault() && old.fault.Start > old.Began.Position
	return !isDatedLater && !hadResigned && !hadFault
}
