package prooftest

import "slices"

// ages is what a proof shows about the order of the states of one register.
type ages struct {
	*proof
	ops     []*operation
	older   map[[2]*operation]bool
	trusted func(read *operation) bool
}

// isOlder reports whether the proof shows that a wrote or saw an older state of a register than b.
func (p *proof) isOlder(a, b *operation) bool {
	return p.isOlderTrusting(func(*operation) bool { return true }, a, b)
}

// isOlderTrusting is like isOlder, but assumes only of some reads that their observers move forward.
func (p *proof) isOlderTrusting(trusted func(read *operation) bool, a, b *operation) bool {
	known := ages{proof: p, older: map[[2]*operation]bool{}, trusted: trusted}
	known.ops = filter(p.all, func(op *operation) bool { return op.key == a.key && !op.failed() && p.counts(op) })
	for size := -1; size < len(known.older) && !known.has(a, b); {
		size = len(known.older)
		for _, first := range known.ops {
			for _, second := range known.ops {
				if !known.has(first, second) && (known.isPlain(first, second) || known.follows(first, second)) {
					known.older[[2]*operation{first, second}] = true
				}
			}
		}
	}
	return known.has(a, b)
}

func (k *ages) has(a, b *operation) bool { return k.older[[2]*operation{a, b}] }

// isOnlySource reports whether no other write can have made the value that a compare-and-set expected.
func (k *ages) isOnlySource(write, cas *operation) bool {
	mayBeSource := func(op *operation) bool { return op != cas && !op.failed() && !cas.precedes(op) }
	return !cas.argument.IsNil() && slices.Equal(filter(k.writesOf(cas.key, cas.argument), mayBeSource), []*operation{write})
}

// isPlain reports whether two operations show their order by themselves.
func (k *ages) isPlain(a, b *operation) bool {
	switch {
	case hasLowerVersion(a, b):
		return true
	case b.function == "cas" && b.happened() && k.isOnlySource(a, b):
		return true
	case b.isUpdate():
		return a.precedes(b) || (b.function == "cas" && b.argument == a.state() && !k.isRepeated(a.key, a.state()))
	}
	return a.isRead() && a.precedesAtObserver(b) && a.result != b.result && k.trusted(a)
}

// follows reports whether the order of two operations follows from the known order of other operations.
func (k *ages) follows(a, b *operation) bool {
	isBetween := func(c *operation) bool {
		return (k.has(a, c) && (k.has(c, b) || k.isSame(c, b))) || (k.isSame(a, c) && k.has(c, b))
	}
	if some(k.ops, isBetween) || k.isOlderThanAllSources(a, b) {
		return true
	}
	if !a.isRead() || (b.isRead() && b.result.IsNil()) {
		return false
	}
	sources := k.sourcesOf(a)
	return (len(sources) > 0 || a.result.IsNil()) && every(sources, func(write *operation) bool { return k.has(write, b) })
}

// isOlderThanAllSources reports whether b is a read that saw a newer state than a's state, whichever write it saw.
func (k *ages) isOlderThanAllSources(a, b *operation) bool {
	if !b.isRead() || b.result.IsNil() {
		return false
	}
	sources := k.sourcesOf(b)
	return len(sources) > 0 && every(sources, func(write *operation) bool { return k.has(a, write) })
}

// sourcesOf returns the writes that a read may have seen.
func (k *ages) sourcesOf(read *operation) []*operation {
	timely := filter(k.writesOf(read.key, read.result), func(write *operation) bool { return !isFailedOrLate(read, write) })
	fitting := filter(timely, func(write *operation) bool { return !hasLowerVersion(read, write) && !hasLowerVersion(write, read) })
	if len(fitting) == 0 && !read.result.IsNil() { // its version is wrong, which is another anomaly
		return timely
	}
	return fitting
}

func (k *ages) isSame(a, b *operation) bool {
	isOnlySource := func(write, read *operation) bool {
		sources := k.sourcesOf(read)
		return read.isRead() && len(sources) == 1 && sources[0] == write
	}
	if a.state() != b.state() {
		return hasSameVersion(a, b)
	}
	return hasSameVersion(a, b) || !k.isRepeated(a.key, a.state()) || isOnlySource(a, b) || isOnlySource(b, a)
}
