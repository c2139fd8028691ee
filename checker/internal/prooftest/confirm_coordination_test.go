package prooftest

import "cmp"

// In these patterns, the first group is the name of a node.
var ofCoordination = []confirmer{
	claim("conflict", "two changes have one zxid", pair(func(a, b *operation) bool { return a.isUpdate() && b.isUpdate() && a.zxid() == b.zxid() })),
	claim("conflict", "had been reached before", pair(func(a, b *operation) bool { return a.precedes(b) && b.isUpdate() && a.zxid() >= b.zxid() })),
	claim("conflict", `only the (?:first|second) has (\w+)`, func(p *proof) bool {
		a, b := p.named()[0], p.named()[1]
		return a.zxid() == b.zxid() && p.hasNode(a) != p.hasNode(b) && p.hasNode(a) == p.says("the first has")
	}),
	claim("dual-leader", "", func(p *proof) bool {
		return p.showsPair(func(a, b *operation) bool {
			return b.function == "elect" && b.happened() && a.zxid() <= b.zxid() && p.showsEpoch(a, b.epoch())
		})
	}),
	claim("two-leaders", "", func(p *proof) bool {
		return p.showsPair(func(a, b *operation) bool {
			return a.function == "elect" && b.function == "elect" && a.zxid() <= b.zxid() && p.showsAlive(a, b)
		})
	}),
	claim("unfenced", "after its successor", func(p *proof) bool {
		return p.showsPair(func(fence, change *operation) bool {
			return change.function != "elect" && change.epoch() > 0 && p.showsEpoch(fence, change.epoch()+1) && p.showsAfter(change, fence)
		})
	}),
	claim("phantom lost", "the session that asked", func(p *proof) bool {
		return p.showsPair(func(end, change *operation) bool {
			return change.isUnknown() && p.showsAfter(change, end) && some(p.all, func(owned *operation) bool {
				return owned.session() == change.session() && owned.name() != "" && p.showsGone(owned.name(), end)
			})
		})
	}),
	claim("unfenced", "nobody had won", func(p *proof) bool {
		change := p.shown[0]
		return change.epoch() > 0 && !some(p.all, func(op *operation) bool {
			return op.function == "elect" && p.mayComeBefore(op, change) && (op.isUnknown() || op.epoch() == change.epoch())
		})
	}),
	claim("phantom", `^(\w+) is listed twice`, func(p *proof) bool { return hasRepeats(field(p.shown[0].result, "children")) }),
	claim("phantom", `^(\w+) exists`, func(p *proof) bool {
		seen := p.lastNamed()
		return p.hasNode(seen) && !some(p.all, func(op *operation) bool { return p.makesNode(op) && p.mayComeBefore(op, seen) })
	}),
	claim("phantom", `^(\w+) exists, but nobody created`, func(p *proof) bool { return !some(p.all, p.makesNode) }),
	claim("undeleted", `^(\w+) exists after it was deleted`, func(p *proof) bool {
		return p.showsPair(func(a, b *operation) bool {
			return p.deletesNode(a) && a.happened() && p.hasNode(b) && a.zxid() <= b.zxid()
		})
	}),
	claim("undeleted", `^(\w+) exists after a read had found it deleted`, func(p *proof) bool {
		return p.hasNode(p.lastNamed()) && p.showsGone(p.said[1], p.lastNamed())
	}),
	claim("lost", `^(\w+) is missing`, func(p *proof) bool {
		read := p.lastNamed()
		isDeleted := some(p.all, func(op *operation) bool { return p.deletesNode(op) && op.happened() && op.zxid() <= read.zxid() })
		return !p.hasNode(read) && p.showsGone(p.said[1], read) && !isDeleted
	}),
	claim("lost", `^(\w+) is missing.*nobody had deleted it`, func(p *proof) bool {
		return !some(p.all, func(op *operation) bool { return p.deletesNode(op) && p.mayComeBefore(op, p.lastNamed()) })
	}),
	claim("lost", `^(\w+) is missing while`, func(p *proof) bool {
		return some(p.shown, func(op *operation) bool { return p.makesNode(op) && p.showsAlive(op, p.lastNamed()) })
	}),
	claim("lost", `^(\w+) goes missing later`, func(p *proof) bool {
		return p.showsPair(func(read, end *operation) bool {
			return read.isRead() && p.hasNode(read) && end.removes(p.said[1]) && read.zxid() <= end.zxid()
		})
	}),
	claim("orphan", `^(\w+) exists after.*closed`, func(p *proof) bool {
		isSettled := some(p.shown, func(op *operation) bool { return p.isFinal(op) && op.zxid() <= p.lastNamed().zxid() })
		return p.hasNode(p.lastNamed()) && isSettled && p.showsPair(func(made, closed *operation) bool {
			return p.makesNode(made) && closed.function == "close" && closed.happened() && closed.session() == made.session()
		})
	}),
	claim("orphan", `^(\w+) exists after.*the absence of (\w+) shows`, func(p *proof) bool {
		isSameOwner := somePair(p.shown, p.all, func(a, b *operation) bool {
			return p.makesNode(a) && b.name() == p.said[2] && a.session() == b.session()
		})
		return isSameOwner && some(p.shown, func(op *operation) bool { return p.hasNode(op) && p.showsGone(p.said[2], op) })
	}),
	claim("orphan", `^(\w+) exists again`, func(p *proof) bool {
		read := p.lastNamed()
		return p.hasNode(read) && some(p.shown, func(op *operation) bool { return op.removes(p.said[1]) && op.zxid() <= read.zxid() })
	}),
	claim("regress", "", func(p *proof) bool {
		read := p.lastNamed()
		return some(p.shown, func(seen *operation) bool {
			isSame := seen.session() == read.session() && (!read.session().IsNil() || seen.observer() == read.observer())
			return isSame && seen.precedes(read) && seen.zxid() > read.zxid()
		})
	}),
	claim("stale stuck", "", func(p *proof) bool {
		return p.showsPair(func(known, read *operation) bool {
			return read.isRead() && read.node == p.Node && known.precedes(read) && known.zxid() > read.zxid() && (p.Kind == "stale" || p.isFinal(read))
		})
	}),
	claim("missed-watch", "", func(p *proof) bool {
		first, second := p.shown[0], p.shown[1]
		isNotified, isWatched := field(second.result, "notified").AsBool()
		return first.session() == second.session() && first.zxid() < second.zxid() && isWatched && !isNotified
	}),
}

func (op *operation) zxid() int64 { return integer(field(op.result, "zxid")) }

func (op *operation) epoch() int64 {
	return integer(cmp.Or(field(op.argument, "epoch"), field(op.result, "epoch")))
}

func (op *operation) session() value {
	return cmp.Or(field(op.argument, "session"), field(op.result, "session"))
}

func (op *operation) name() string {
	name, _ := field(op.argument, "name").Name()
	return name
}

// finds reports whether an answer shows that a node existed.
func (op *operation) finds(name string) bool {
	isListed := some(elements(field(op.result, "children")), func(child value) bool { return child.String() == name })
	return op.happened() && (isListed || op.name() == name)
}

// removes reports whether an answer shows that a node was absent. An election can only be won then.
func (op *operation) removes(name string) bool {
	return (op.isRead() && !op.finds(name)) || (op.function == "elect" && op.finds(name))
}

func (p *proof) lastNamed() *operation {
	named := p.named()
	return named[len(named)-1]
}

func (p *proof) hasNode(op *operation) bool { return op.finds(p.said[1]) }
func (p *proof) makesNode(op *operation) bool {
	return op.name() == p.said[1] && op.function != "delete"
}
func (p *proof) deletesNode(op *operation) bool {
	return op.name() == p.said[1] && op.function == "delete"
}

// showsGone reports whether the witness shows that a node had come and gone by the zxid of an answer.
func (p *proof) showsGone(name string, by *operation) bool {
	return p.showsPair(func(had, gone *operation) bool {
		return had.finds(name) && gone.removes(name) && had.zxid() <= gone.zxid() && gone.zxid() <= by.zxid()
	})
}

// showsAlive reports whether the session of an operation made a change at the zxid of an answer, or later.
func (p *proof) showsAlive(owner, at *operation) bool {
	return some(p.shown, func(op *operation) bool {
		return op.isUpdate() && op.happened() && op.session() == owner.session() && op.zxid() >= at.zxid()
	})
}

// showsEpoch reports whether an epoch had begun by an answer. A read shows that if it lists the node of a leader who is gone.
func (p *proof) showsEpoch(answer *operation, epoch int64) bool {
	if !answer.isRead() {
		return answer.happened() && answer.epoch() >= epoch
	}
	return p.showsPair(func(won, next *operation) bool {
		return won.function == "elect" && won.epoch()+1 >= epoch && answer.finds(won.name()) && next.function == "elect" && next.isUnknown()
	})
}

// showsAfter reports whether a change took effect at the zxid of an answer, or later.
func (p *proof) showsAfter(change, answer *operation) bool {
	if change.happened() {
		return answer.zxid() <= change.zxid()
	}
	return some(p.shown, func(op *operation) bool {
		lacksChange := op.finds(change.name()) == (change.function == "delete")
		return op.happened() && op.zxid() >= answer.zxid() && (op.precedes(change) || lacksChange)
	})
}

// mayComeBefore reports whether an answer can include a change.
func (p *proof) mayComeBefore(change, answer *operation) bool {
	if change.happened() {
		return change.zxid() < answer.zxid() || (change.zxid() == answer.zxid() && answer.isRead())
	}
	isPassed := func(op *operation) bool { return op.happened() && op.precedes(change) && op.zxid() >= answer.zxid() }
	return change.isUnknown() && !some(p.all, isPassed)
}
