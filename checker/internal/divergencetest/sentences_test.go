package divergencetest

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/divergence"
)

const (
	twoCopies = `(?:{r.who} and {p.who}|clients {r.client} and {p.client}|two reads of {r.who})`
	settledAt = `At {r.at}, after the system had settled, {r.who} (?:still )?{r.had}, although `
	invention = `(?:At {r.at} )?{r.who} (?:{r.had}|had the element {n} in {r.key}), `
)

// sentences has the summaries and sentences of each kind of story. What the kind itself claims is in story.showsKind.
var sentences = map[divergence.Kind][]sentence{
	divergence.Skipped: {
		says(`(?:[Aa] transaction of )?{r.who} skipped (?:a change|{w.change})`, nil),
		says(`At {a.at} {a.who} {a.had}, which includes the {b.value} {b.when}`, binding.aShowsB),
		says(`At {a.at} it {a.had}, which came after {b.value}, {b.when}`, func(b binding) bool {
			return b.includes(b.a, b.b) && !b.shows(b.a, b.b)
		}),
		says(`[Nn]o broker had got {w.change} by (?:{b.at}|{b.sent})`, func(b binding) bool { return b.noBrokerHadItBy(b.b) }),
		says(`{r.who} went on without it`, nil),
		says(`But it lacked the {w.value} {w.when}`, nil),
		says(`At {r.at} {r.who} (?:still )?{r.had}, although {w.happened}`, nil),
		says(`{p.who} had both changes by {p.at}`, func(b binding) bool {
			return every(b.changes, func(w *access) bool {
				return some(b.reads, func(r *access) bool {
					return sameCopy(r, b.p) && r.completed <= b.p.completed && b.has(r, w)
				})
			})
		}),
		says(`A copy that only lags gets changes in order`, nil),
	},
	divergence.WentBack: {
		says(`{r.who} went back, and {r.had}`, nil),
		says(`{r.who} went back(?: from {e.key} = {e.value} to {r.value})?`, nil),
		says(`{r.who} went back, and dropped {n} from {r.key}`, binding.isDropped),
		says(`At {r.at} the {n} was gone: it {r.had}`, binding.isDropped),
		says(`At {r.at} it {r.had}, which is older`, func(b binding) bool { return b.isOlder(b.r, b.earlier) }),
		says(`At {r.at} it {r.had}, although nothing was subtracted`, func(b binding) bool {
			return every(b.visible(b.r), func(w *access) bool { return number(w.value) >= 0 })
		}),
		says(`At {r.at} it {r.had} again, although that had been written only once`, binding.cameBack),
		says(`A copy that only lags never goes back`, nil),
	},
	divergence.NeverCaughtUp: {
		says(`{r.who} never caught up(?: with {w.change})?`, func(b binding) bool { return b.neverHad(b.r) }),
		says(`{r.who} never caught up with the sum {n} of {r.key}`, binding.isTotal),
		says(`[Nn]o broker got {w.change}`, func(b binding) bool { return b.noBrokerHadIt() }),
		says(settledAt+`{w.happened}`, nil),
		says(`{r.who}(?: and {p.who})? lacked it too`, func(b binding) bool {
			lacksIt := func(r *access) bool { return r != b.wrong && b.isFinal(r) && b.isWrong(r) }
			return lacksIt(b.r) && (b.p == nil || lacksIt(b.p))
		}),
	},
	divergence.OppositeOrders: {
		says(twoCopies+` (?:saw {a.change} and {b.change}|saw the changes of {a.key} to {a.value} and to {b.value}`+
			`|had the elements {a.value} and {b.value} of {a.key}) in opposite orders`, binding.areTwo),
		says(twoCopies+` applied two changes in opposite orders|Two appends were applied in opposite orders`, nil),
		says(`Two changes were applied in opposite orders: {a.change}, and {b.change}`, binding.areTwo),
		says(`At {r.at} {r.who} {r.had}, so it got {a.value} before {b.value}`, func(b binding) bool {
			return b.gotBefore(b.r, b.a, b.b)
		}),
		says(`At {a.at} {a.who} {a.had}, and at {r.at} it still {r.had}`, func(b binding) bool {
			return follows(b.a, b.r) || b.a.operation == b.r.operation
		}),
		says(`Copies that only lag get changes in the same order`, nil),
	},
	divergence.TwoValues: {
		says(twoCopies+` disagreed on whether element number {n} of {r.key} is {n} or {n}`, func(b binding) bool {
			place := number(b.numbers[0]) - 1
			holds := func(r *access, v string) bool { return slices.Index(r.elements, v) == place }
			return holds(b.r, b.numbers[1]) && some(b.rivals, func(r *access) bool { return holds(r, b.numbers[2]) })
		}),
		says(twoCopies+` ended with different values of {r.key}, {r.value} and {p.value}`, nil),
		says(`(?:epoch|offset|version) {r.number} of {r.key} had two \w+, {r.value} and {p.value}`, func(b binding) bool {
			return b.r != b.p && b.r.version == b.p.version
		}),
		says(`There were two \w+ for (?:epoch|offset|version) {r.number} of {r.key}`, nil),
		says(`One list went on in two ways|Copies that only lag agree on each \w+ that they have`, nil),
		says(`The copies still differed after the system had settled`, func(b binding) bool {
			return every(b.rivals, b.isFinal)
		}),
	},
	divergence.Lost: {
		says(`A write was lost|Acknowledged additions were lost|{w.change}(?: was acknowledged and then lost)?`, nil),
		says(`{r.key} ended at {r.value} instead of {n}`, binding.isTotal),
		says(`At {p.at} {p.who} {p.had}, which is older`, func(b binding) bool { return b.lacks(b.p, b.missed) }),
		says(`{p.who} {p.had} at {p.at}`, func(b binding) bool { return !b.shows(b.p, b.missed) }),
		says(`No consumer ever got message {w.value}`, func(b binding) bool {
			return !some(b.reads, func(r *access) bool { return b.shows(r, b.w) })
		}),
		says(`No final read had them all`, func(b binding) bool { return every(b.finals(), b.isShort) }),
		says(`No read had the write after the system had settled`, func(b binding) bool {
			return len(b.finals()) > 0 && b.isInNoFinalRead()
		}),
		says(`The system went on without the write`, func(b binding) bool { return b.isInNoFinalRead() }),
		says(`The system's own log lacks the write, so waiting will not bring it back`, func(b binding) bool {
			return b.isUnlogged(b.missed)
		}),
		says(`A consumer that only lags gets each message in its turn`, nil),
		says(`With mere lag, every acknowledged write arrives in the end`, nil),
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
		says(`That write was {a.when}`, func(b binding) bool { return b.a.isWrite }),
		says(`A copy that only lags has a value that was once written`, nil),
	},
	divergence.Other: {
		says(`(?:the system|{r.who}) gave answers that no single order explains`, nil),
	},
}

// commonSentences can be in several kinds of stories.
var commonSentences = []sentence{
	says(`These reads name no node, so their client counts as one copy`, func(b binding) bool { return b.wrong.node == "" }),
	says(`At {a.at} {a.who} {a.had}`, func(b binding) bool { return !b.a.isWrite }),
	says(`At {a.at} {a.who} {a.had}, {b.when}`, binding.aShowsB),
	says(`(?:At {a.at}|After {a.sent}) {a.who} acknowledged {a.change}`, func(b binding) bool {
		return b.a.isWrite && b.a.outcome == "ok"
	}),
	says(`{a.who} {a.had} at {a.at}, and then {b.value} at {b.at}`, func(b binding) bool { return follows(b.a, b.b) }),
	says(`{a.who} already {a.had} at {a.at}`, func(b binding) bool { return b.shows(b.a, b.missed) }),
	says(`{p.who} {p.had} at {p.at}`, func(b binding) bool { return !sameCopy(b.p, b.wrong) && b.isRight(b.p) }),
	says(settledAt+`the additions acknowledged by {a.at} make {n}`, func(b binding) bool {
		return b.isFinal(b.r) && b.sumBy(b.r.key, b.a.completed) == number(b.numbers[0])
	}),
	says(`{r.who} is wrong, since {a.change} came first`, func(b binding) bool {
		b.culprit = b.r
		return b.Blamed == b.r.node && b.isAgainstOrder(b.r, b.a)
	}),
	says(`The history does not show which of them is wrong|Only one of them can be right`, func(b binding) bool {
		return b.Blamed == ""
	}),
	says(`A copy that only lags catches up once the faults are over`, func(b binding) bool { return b.isFinal(b.wrong) }),
	says(`A list that only lags is the beginning of the newer one`, func(b binding) bool { return b.data == lists }),
}

// ownKeyHealed are the sentences which say that the story's own key was right again. Unless another ending follows
// them, the outcome is Healed.
var ownKeyHealed = []sentence{
	says(`All copies agreed after the system had settled: each {a.had}`, func(b binding) bool {
		return b.isFinal(b.a) && every(b.finals(), func(r *access) bool {
			return r.value == b.a.value || some(b.finals(), func(later *access) bool { return sameCopy(r, later) && later.invoked > r.invoked })
		})
	}),
	says(`By {h.at} {h.who} was right about {h.key} again: it {h.had}`, func(b binding) bool {
		return follows(b.wrong, b.h) && b.isRight(b.h)
	}),
	says(`By {h.at} {h.who} had moved on: it {h.had}`, func(b binding) bool {
		return every(b.rivals, func(r *access) bool { return r.version < b.h.version && (r.isWrite || follows(r, b.h)) })
	}),
	says(`They agreed again by {a.at}: both {b.had}`, func(b binding) bool {
		return b.eachRivalReads(func(_, later *access) bool { return later.value == b.b.value })
	}),
	says(`By {a.at} each had got the other change too`, func(b binding) bool {
		return b.eachRivalReads(func(r, later *access) bool {
			return every(b.changes, func(w *access) bool { return !b.lacks(r, w) || b.has(later, w) })
		})
	}),
}

// endings are the sentences that tell each outcome.
var endings = map[divergence.Outcome][]sentence{
	divergence.Healed: {
		says(`This had healed by {h.at}, when {h.who} {h.had}`, func(b binding) bool {
			return follows(b.wrong, b.h) && b.isRight(b.h)
		}),
		says(`This had healed by {h.at}, when {h.who} had caught up on {h.key} too`, func(b binding) bool {
			return b.isOfOtherKey(b.h) && b.isRight(b.h)
		}),
	},
	divergence.Lasted: {
		says(`But {l.who} stayed wrong about {l.key}: at {l.at}, after the system had settled, it {l.had}`, func(b binding) bool {
			return b.isFinal(b.l) && b.isOfOtherKey(b.l) && b.staysWrong(b.l)
		}),
		says(`It was still wrong in the end, at {l.at}`, func(b binding) bool { return b.isFinal(b.l) && b.staysWrong(b.l) }),
		says(`This never healed: the system had settled by then`, func(b binding) bool {
			return b.isFinal(b.wrong) && b.staysWrong(b.wrong)
		}),
		says(`This never healed: a change was still missing after the system had settled`, func(b binding) bool {
			return some(b.facts, func(r *access) bool {
				return b.isFinal(r) && some(b.changes, func(w *access) bool { return b.lacks(r, w) })
			})
		}),
		says(`They still differed after the system had settled`, func(b binding) bool {
			last := those(b.finals(), func(f *access) bool {
				return some(b.rivals, func(r *access) bool { return r.owner() == f.owner() })
			})
			return some(last, func(f *access) bool { return f.value != last[0].value || f.version != last[0].version })
		}),
		says(`This cannot heal, since a delivery cannot be taken back`, func(b binding) bool {
			return b.data == logs && some(b.facts, func(a *access) bool { return !a.isWrite })
		}),
	},
	divergence.Unknown: {
		says(`It is not known whether this healed`, nil),
		says(`But {l.who} was still wrong in its last answer about {l.key}: at {l.at} it {l.had}`, func(b binding) bool {
			return b.isOfOtherKey(b.l) && b.staysWrong(b.l)
		}),
		says(`This had not healed by its last answer, at {l.at}`, func(b binding) bool { return b.staysWrong(b.l) }),
	},
}

func (b binding) aShowsB() bool { return !b.a.isWrite && b.b.isWrite && b.shows(b.a, b.b) }
func (b binding) areTwo() bool  { return b.a != b.b && (b.r == nil || b.r != b.p) }
func (b binding) isTotal() bool { return number(b.numbers[0]) == b.sumBy(b.r.key, b.r.invoked) }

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
