package outage

// silenceChain joins attempts to silences. It is told of attempts and successes in the order of time.
type silenceChain struct {
	// pause is the longest one that a silence goes on over, and listed the shortest silence in found.
	pause, listed int64
	found         []unavailablePeriod
	longest       int64

	open    bool
	current unavailablePeriod
	// failing is set if an attempt of the open silence does not succeed. failingUntil is the last end
	// of such attempts.
	failing      bool
	failingUntil int64
}

// addAttempt adds an attempt. ok says whether it will succeed.
func (c *silenceChain) addAttempt(from, until int64, ok bool) {
	if pause := from - c.current.to; c.open && pause > 0 {
		allowed := c.pause
		if ok {
			allowed = min(allowed, until-from)
		}
		if !c.failing || pause > allowed {
			c.closeSilence()
		}
	}
	if !c.open {
		c.open = true
		c.current = unavailablePeriod{from: from, to: until}
		c.failing = false
	}
	c.current.to = max(c.current.to, until)
	if !ok {
		c.failing = true
		c.failingUntil = max(c.failingUntil, until)
	}
}

// addSuccess ends the open silence. Attempts that still wait begin the next one.
func (c *silenceChain) addSuccess(at int64) {
	if !c.open {
		return
	}
	until := c.current.to
	c.current.to = min(until, at)
	c.closeSilence()
	if until > at {
		c.open = true
		c.current = unavailablePeriod{from: at, to: until}
		c.failing = c.failingUntil > at
	}
}

// closeShortSilenceBefore ends the open silence if it is too short to be listed, and no attempt lasts until some time.
func (c *silenceChain) closeShortSilenceBefore(at int64) {
	if c.current.to < at && c.current.to-c.current.from < c.listed {
		c.closeSilence()
	}
}

func (c *silenceChain) closeSilence() {
	if !c.open {
		return
	}
	c.open = false
	length := c.current.to - c.current.from
	c.longest = max(c.longest, length)
	if length >= c.listed {
		c.found = append(c.found, c.current)
	}
}

// timeHeap is a heap with the earliest time first. Package heap would allocate for each of them.
type timeHeap []int64

func (h *timeHeap) push(t int64) {
	all := append(*h, t)
	i := len(all) - 1
	for i > 0 && all[(i-1)/2] > t {
		all[i] = all[(i-1)/2]
		i = (i - 1) / 2
	}
	all[i] = t
	*h = all
}

func (h *timeHeap) pop() int64 {
	all := *h
	first := all[0]
	n := len(all) - 1
	last := all[n]
	i := 0
	for child := 1; child < n; child = 2*i + 1 {
		if child+1 < n && all[child+1] < all[child] {
			child++
		}
		if all[child] >= last {
			break
		}
		all[i] = all[child]
		i = child
	}
	all[i] = last
	*h = all[:n]
	return first
}
