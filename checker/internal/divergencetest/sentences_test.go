package divergencetest

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/divergence"
)

const (
	twoCopies = `(?:{r.who} and {p.who}|clients {r.client} and {p.client}|two reads of {r.who})`
	invention = `(?:At {r.at} )?{r.who} (?:{r.had}|had the element {n} in {r.key}), `
	// stuckPeers is the end of a finding that names other nodes with the same defect.
	stuckPeers = `(?:, like {p.who}(?: and {b.who})?)?`
)

// sentences has the summaries and steps of each kind of story. What the kind itself claims is in story.showsKind.
var sentences = map[divergence.Kind][]sentence{
	divergence.Skipped: {
		says(`(?:a transaction of )?{r.who} skipped {w.change}`, nil),
		says(`no broker had got {w.change} by (?:{b.at}|{b.sent})`, func(b binding) bool { return b.noBrokerHadItBy(b.b) }),
		reads("a", `had a later change`, func(b binding) bool {
			return some(b.changes, func(w *access) bool { return b.precedes(b.missed, w) && b.includes(b.a, w) })
		}),
		reads("r", `had skipped the earlier change`, nil),
		reads("r", `lacked the earlier change in the same transaction`, func(b binding) bool { return b.earlier.operation == b.r.operation }),
		reads("r", `lacked the earlier change, which no broker had got`, func(b binding) bool {
			return some(except(b.changes, b.missed), b.noBrokerHadItBy)
		}),
	},
	divergence.WentBack: {
		says(`{r.who} went back from {e.key} = {e.value} to {r.value}`, nil),
		says(`{r.who} went back from epoch {e.number} to epoch {r.number} of {r.key}`, nil),
		says(`{r.who} went back, and dropped {n} from {r.key}`, binding.isDropped),
		says(`{r.who} showed {w.change} before it was durable, and lost it in a crash`, binding.wasUndurable),
		reads("e", `showed that write before it was durable`, binding.wasUndurable),
		reads("r", `had dropped {n}`, binding.isDropped),
		reads("r", `had gone back`, func(b binding) bool { return b.isOlder(b.r, b.earlier) }),
		reads("r", `had gone back, although nothing was subtracted`, func(b binding) bool {
			return every(b.visible(b.r), func(w *access) bool { return number(w.value) >= 0 })
		}),
		reads("r", `had gone back to a value that was written only once`, binding.cameBack),
	},
	divergence.NeverCaughtUp: {
		says(`{r.who} never caught up with {w.change}`, func(b binding) bool { return b.neverHad(b.r) }),
		says(`{r.who} never caught up with the sum {n} of {r.key}`, binding.isTotal),
		says(`no broker got {w.change}`, func(b binding) bool { return b.noBrokerHadIt() }),
		reads("r", `still lacked that change, like every other broker`, func(b binding) bool { return b.noBrokerHadIt() }),
		reads("r", `(?:lacked that change|lacked additions)`+stuckPeers, func(b binding) bool {
			lacksIt := func(r *access) bool { return r == nil || (b.isFinal(r) && b.isWrong(r)) }
			return lacksIt(b.r) && lacksIt(b.p) && lacksIt(b.b) && b.p != b.r
		}),
	},
	divergence.OppositeOrders: {
		says(twoCopies+` (?:saw {a.change} and {b.change}|saw the changes of {a.key} to {a.value} and to {b.value}`+
			`|had the elements {a.value} and {b.value} of {a.key}) in opposite orders`, binding.areTwo),
		reads("r", `had got (?:{a.value} before {b.value}|{b.value} after {a.value})`, func(b binding) bool {
			return b.gotBefore(b.r, b.a, b.b)
		}),
		reads("r", `still lacked {a.change}`, func(b binding) bool { return b.a.isWrite && b.lacks(b.r, b.a) }),
	},
	divergence.TwoValues: {
		says(twoCopies+` disagreed on whether element number {n} of {r.key} is {n} or {n}`, func(b binding) bool {
			place := number(b.numbers[0]) - 1
			holds := func(r *access, v string) bool { return slices.Index(r.elements, v) == place }
			return holds(b.r, b.numbers[1]) && some(b.rivals, func(r *access) bool { return holds(r, b.numbers[2]) })
		}),
		says(twoCopies+` ended with different values of {r.key}, {r.value} and {p.value}`, func(b binding) bool {
			return every(b.rivals, b.isFinal)
		}),
		says(`(?:epoch|offset|version) {r.number} of {r.key} had two \w+, {r.value} and {p.value}`, func(b binding) bool {
			return b.r != b.p && b.r.version == b.p.version
		}),
		says(`At {r.at} {r.who} {r.had}, as version {r.number}`, nil),
		writes(`, as version {a.number}`, nil),
	},
	divergence.Lost: {
		says(`{w.change}(?: was acknowledged and then lost)?`, nil),
		says(`{w.change} was acknowledged, but consumers read past it`, func(b binding) bool { return b.wrong.version > b.w.version }),
		says(`{r.key} ended at {r.value} instead of {n}`, binding.isTotal),
		writes(`, but that write was lost`, func(b binding) bool { return b.a == b.missed }),
		writes(`, but that write was lost: the system's own log lacks it`, func(b binding) bool { return b.a == b.missed && b.isUnlogged(b.a) }),
		says(`{w.change} was acknowledged as version {w.number}, which now has the value {r.value}`, binding.isReplaced),
		says(`message {n} was acknowledged at offset {w.number} of {w.key}, which now has message {n}`, func(b binding) bool {
			return b.numbers[0] == b.w.value && b.numbers[1] == b.wrong.value && b.isReplaced()
		}),
		writes(`, as version {a.number}, in place of the lost write`, func(b binding) bool { return b.a == b.wrong && b.isReplaced() }),
		says(`At {r.at} {r.who} {r.had}, as version {r.number}, in place of the lost write`, binding.isReplaced),
		reads("r", `no longer had that write`, func(b binding) bool {
			return follows(b.earlier, b.r) && b.shows(b.earlier, b.missed) && b.lacks(b.r, b.missed)
		}),
		reads("p", `lacked that write`, func(b binding) bool { return b.isFinal(b.p) && b.lacks(b.p, b.missed) }),
		reads("p", `lacked that write, which no final read had`, func(b binding) bool {
			return b.lacks(b.p, b.missed) && len(b.finals()) > 0 && b.isInNoFinalRead()
		}),
		reads("r", `lacked additions, as every final read did`, func(b binding) bool { return every(b.finals(), b.isShort) }),
		says(`At {r.at} {r.who} {r.had}, and no consumer ever got message {w.value}`, func(b binding) bool {
			return !some(b.reads, func(r *access) bool { return b.shows(r, b.w) })
		}),
	},
	divergence.NeverWritten: {
		says(invention+`which no choice of the additions so far adds up to`, nil),
		says(invention+`which nobody wrote`, func(b binding) bool { return len(b.attempts()) == 0 }),
		says(invention+`which nobody had written yet`, func(b binding) bool {
			return some(b.attempts(), func(w *access) bool { return w.invoked > b.r.completed })
		}),
		says(invention+`whose write failed`, func(b binding) bool {
			return some(b.attempts(), func(w *access) bool { return w.outcome == "fail" && w.invoked < b.r.completed })
		}),
	},
	divergence.ConflictingWrites: {
		says(`a compare-and-set of {r.key} from {a.value} to {r.value} succeeded, although {b.change} also replaced {a.value}`, func(b binding) bool {
			return b.r.expected == b.a.value && b.replacesExpected(b.b)
		}),
		writes(`, which replaced {b.value}`, func(b binding) bool { return b.b.value == b.wrong.expected && b.replacesExpected(b.a) }),
		writes(`, on the condition that it was still {b.value}`, func(b binding) bool { return b.a == b.wrong && b.a.expected == b.b.value }),
	},
	divergence.Other: {
		says(`(?:the system|{r.who}) gave answers that no single order explains`, nil),
	},
}

// commonSentences can be in several kinds of stories.
var commonSentences = []sentence{
	reads("a", "", func(b binding) bool { return !b.a.isWrite }),
	writes("", nil),
	writes(`, which brought the acknowledged sum to {n}`, func(b binding) bool { return b.sumBy(b.a.key, b.a.completed) == number(b.numbers[0]) }),
	says(`At {r.at} {r.who} was wrong, since {a.change} came first`, func(b binding) bool {
		b.culprit = b.r
		return b.Blamed == b.r.node && b.isAgainstOrder(b.r, b.a)
	}),
}

// healings are the steps which say that a story has healed.
var healings = []sentence{
	reads("h", `was right about {h.key} again`, func(b binding) bool { return follows(b.wrong, b.h) && b.isRight(b.h) }),
	reads("h", `had moved on`, func(b binding) bool {
		return every(b.rivals, func(r *access) bool { return r.version < b.h.version && (r.isWrite || follows(r, b.h)) })
	}),
	reads("a", `agreed with {b.who} again`, func(b binding) bool {
		return b.eachRivalReads(func(_, later *access) bool { return later.value == b.a.value })
	}),
	reads("a", `had got the other change too, like {b.who}`, func(b binding) bool {
		return b.eachRivalReads(func(r, later *access) bool {
			return every(b.changes, func(w *access) bool { return !b.lacks(r, w) || b.has(later, w) })
		})
	}),
}

// lastWrongReads are the steps which say that a copy was wrong in its last read. If that was a final read, the
// divergence has lasted.
var lastWrongReads = []sentence{
	reads("l", `was still wrong`, func(b binding) bool { return b.staysWrong(b.l) }),
	reads("l", `was still wrong about {l.key}`, func(b binding) bool { return b.isOfOtherKey(b.l) && b.staysWrong(b.l) }),
	reads("l", `still lacked the other change`, func(b binding) bool {
		return some(b.changes, func(w *access) bool { return b.lacks(b.l, w) })
	}),
	reads("a", `still disagreed with {b.who}`, func(b binding) bool {
		return b.isFinal(b.a) && b.isFinal(b.b) && b.a.key == b.b.key && b.a.value != b.b.value
	}),
}

// wasUndurable reports whether the missed write was never acknowledged, was shown by a node that then
// crashed, and was never shown again.
func (b binding) wasUndurable() bool {
	hasRestarted := slices.ContainsFunc(b.events[b.earlier.invoked:b.wrong.completed], func(e event) bool { return e.fault == "stop-kill "+b.wrong.node })
	isShownLater := func(r *access) bool {
		isLast := !some(b.readsOf(r.key), func(later *access) bool { return sameCopy(later, r) && later.invoked > r.invoked })
		return r.invoked > b.wrong.invoked && b.shows(r, b.missed) && (isLast || !b.data.hasElements())
	}
	return b.ShowedUndurableWrite && b.missed.outcome == "info" && b.shows(b.earlier, b.missed) && hasRestarted && !some(b.reads, isShownLater)
}

// replacesExpected reports whether a write replaced the only write of the value that the conflicting compare-and-set expected.
func (s *story) replacesExpected(w *access) bool {
	cas := s.wrong
	sources := those(s.visible(cas), func(source *access) bool { return source.value == cas.expected })
	if len(sources) != 1 || w == cas || !w.isWrite || w.key != cas.key || w.outcome != "ok" || cas.outcome != "ok" {
		return false
	}
	return w.expected == cas.expected || (s.precedes(sources[0], w) && s.precedes(w, cas))
}

func (b binding) areTwo() bool  { return b.a != b.b && (b.r == nil || b.r != b.p) }
func (b binding) isTotal() bool { return number(b.numbers[0]) == b.sumBy(b.r.key, b.r.invoked) }

// isReplaced reports whether the wrong access has the version of the lost write, and another value.
func (b binding) isReplaced() bool {
	return b.wrong.key == b.missed.key && b.wrong.version == b.missed.version && b.wrong.value != b.missed.value
}

func (b binding) isDropped() bool {
	return slices.Contains(b.earlier.elements, b.numbers[0]) && !slices.Contains(b.r.elements, b.numbers[0])
}

// attempts returns the writes of the value or element that a sentence calls invented.
func (b binding) attempts() []*access {
	value := b.r.value
	if len(b.numbers) > 0 {
		value = b.numbers[0]
	}
	return those(b.writes, func(w *access) bool { return w.key == b.r.key && w.value == value })
}

// eachRivalReads reports whether both copies gave a fitting answer between their contradiction and its healing.
func (b binding) eachRivalReads(fits func(rival, later *access) bool) bool {
	return every(b.rivals, func(r *access) bool {
		return some(b.readsOf(r.key), func(later *access) bool {
			return (later == r || follows(r, later)) && later.completed <= b.a.completed && fits(r, later)
		})
	})
}
