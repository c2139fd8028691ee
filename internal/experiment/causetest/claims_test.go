package causetest

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"
)

// miss is what a cause is about: a read that lacks a committed change.
type miss struct {
	node     string
	returned int64 // the epoch that the read returned
	change   change
	// began and ended are the times of the read.
	began, ended time.Duration
}

// A claim checks one form of sentence. named has what the groups of its pattern have matched. The result is the time
// from which the sentence was true, or says why it is false.
type claim struct {
	pattern *regexp.Regexp
	check   func(r *record, m miss, named []string) (since time.Duration, err error)
}

func sentence(pattern string) *regexp.Regexp { return regexp.MustCompile("^" + pattern + "$") }

const (
	aController = `(c\d+)`
	aBroker     = `(b\d+)`
	aNumber     = `(\d+)`
)

var claims = []claim{
	{sentence(`lost: the push from ` + aController + ` did not reach ` + aBroker + `(?: before ` + aController + ` was killed)?`), checkLost},
	{sentence(`(never sent|lag only): ` + aController + ` queued the push for ` + aBroker + `( behind one that was lost)?, and (.*)`), checkUnsent},
	{sentence(`never sent: the change was committed, and no controller had pushed it to ` + aBroker), checkNotPushed},
	{sentence(`snapshot older than in-flight change: ` + aController + ` had read the state before the write of its predecessor ` +
		aController + ` was committed, and (.*)`), checkSnapshot},
	{sentence(`rejected by a fence: ` + aBroker + ` refused the push from ` + aController + ` for its stale (controller|broker) epoch`), checkRejected},
	{sentence(`applied out of order(, from a deposed controller)?: ` + aBroker + ` applied epoch ` + aNumber + ` from ` + aController +
		` after epoch ` + aNumber + `, because the push arrived late`), checkLatePush},
	{sentence(`overtaken: a later change reached ` + aBroker + ` before the push from ` + aController), checkOvertaken},
	{sentence(`lag only: the push from ` + aController + ` had not reached ` + aBroker + ` yet`), checkUnderWay},
	{sentence(`lag only: ` + aController + ` had not pushed the change yet`), checkNotPushedYet},
	{sentence(`lag only: ` + aController + ` answered from memory and did not know its successor`), checkDeposedController},
	{sentence(`lag only: ` + aController + ` answered from memory, which did not have the change yet`), checkOwnWrite},
	{sentence(`lag only: ([bc]\d+) had not applied the record yet`), checkNotApplied},
	{sentence(`answered by a deposed leader: ` + aBroker + ` still served (\S+), ` + aNumber + ` ms after epoch ` + aNumber +
		` was committed, in which it does not lead`), checkDeposedBroker},
}

// check returns the time from which a cause was true of a miss, or says why it is false.
func (r *record) check(cause string, m miss) (time.Duration, error) {
	for _, c := range claims {
		if named := c.pattern.FindStringSubmatch(cause); named != nil {
			return c.check(r, m, named[1:])
		}
	}
	return 0, errors.New("the test does not know this sentence")
}

func number(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64) // the pattern allows only digits
	return n
}

// errIfHadChange rejects a claim that a change did not get to a broker, if it is about another broker, or the change did get there.
func (r *record) errIfHadChange(m miss, broker string) error {
	if broker != m.node {
		return fmt.Errorf("the read was at %s", m.node)
	}
	if held := r.heldBefore(broker, m.change.key, m.began); held >= m.change.epoch {
		return fmt.Errorf("%s had held epoch %d", broker, held)
	}
	return nil
}

// firstPush returns the first push of the missed change. A cause must be about that one: a later push, such as that of
// the next controller, only repairs what went wrong before.
func (r *record) firstPush(m miss, controller, broker string) (*pushed, error) {
	if err := r.errIfHadChange(m, broker); err != nil {
		return nil, err
	}
	all := r.pushesOf(broker, m.change.key, m.change.epoch)
	switch {
	case len(all) == 0:
		return nil, errors.New("no push contains the change")
	case all[0].from != controller:
		return nil, fmt.Errorf("the change was first pushed by %s", all[0].from)
	case r.lastElection(controller, all[0].queued) < 0:
		return nil, fmt.Errorf("%s had not been elected", controller)
	}
	return all[0], nil
}

func checkLost(r *record, m miss, named []string) (time.Duration, error) {
	p, err := r.firstPush(m, named[0], named[1])
	switch {
	case err != nil:
		return 0, err
	case first(p.lost) > m.ended:
		return 0, errors.New("no attempt was dropped")
	case first(p.arrived) < m.began:
		return 0, errors.New("the push had arrived")
	case named[2] == "":
		return first(p.sent), nil
	}
	killed := r.killedAt(named[2], p.queued)
	if named[2] != p.from || killed > m.ended {
		return 0, errors.New("the sender had not been killed")
	}
	return killed, nil
}

var aDroppedQueue = sentence(`dropped it unsent: (.*)`)

func checkUnsent(r *record, m miss, named []string) (time.Duration, error) {
	name, isBlocked, ending := named[0], named[3] != "", named[4]
	p, err := r.firstPush(m, named[1], named[2])
	switch {
	case err != nil:
		return 0, err
	case p.queued > m.ended:
		return 0, errors.New("the push had not been queued")
	case first(p.sent) < m.began:
		return 0, errors.New("the push had been sent")
	case name == "never sent" && len(p.sent) > 0:
		return 0, errors.New("the push was sent later")
	case name == "lag only" && len(p.sent) == 0:
		return 0, errors.New("the push was never sent")
	case isBlocked && !r.isBehindLostPush(p, m.began) && !r.isBehindLostPush(p, m.ended): // the queue may move during the read
		return 0, errors.New("no earlier push was lost")
	}
	killed := r.killedAt(p.from, p.queued)
	switch {
	case ending == "was killed before it sent it" && killed <= m.ended:
		return killed, nil
	case ending == "had not sent it yet" && killed >= m.began-r.slack:
		return p.queued, nil
	case aDroppedQueue.MatchString(ending):
		return p.queued, nil
	}
	return 0, fmt.Errorf("it is not true that %s %s", p.from, ending)
}

// isBehindLostPush reports whether the last push that had left the same queue by a time lost an attempt.
func (r *record) isBehindLostPush(p *pushed, at time.Duration) bool {
	var head *pushed
	for _, other := range r.pushes {
		isSameQueue := other.from == p.from && other.to == p.to && other.term == p.term
		isAhead := other.queued <= p.queued && first(other.sent) <= at
		if isSameQueue && isAhead && (head == nil || first(other.sent) > first(head.sent)) {
			head = other
		}
	}
	return head != nil && first(head.lost) <= at
}

func checkNotPushed(r *record, m miss, named []string) (time.Duration, error) {
	for _, p := range r.pushesOf(named[0], m.change.key, m.change.epoch) {
		if first(p.sent) < m.began {
			return 0, fmt.Errorf("%s had pushed it", p.from)
		}
	}
	return m.change.at, r.errIfHadChange(m, named[0])
}

var (
	notPushed    = sentence(`no controller had pushed that change to ` + aBroker)
	pushedOlder  = sentence(`pushed epoch ` + aNumber + ` to ` + aBroker + `, which had had epoch ` + aNumber)
	answeredFrom = sentence(`answered from that state`)
)

func checkSnapshot(r *record, m miss, named []string) (time.Duration, error) {
	successor, predecessor, ending := named[0], named[1], named[2]
	elected := r.lastElection(successor, m.change.at)
	if m.change.writer != predecessor {
		return 0, fmt.Errorf("%q wrote the change", m.change.writer)
	}
	if elected <= r.lastElection(predecessor, m.change.at) {
		return 0, fmt.Errorf("%s had not replaced %s when the change was committed", successor, predecessor)
	}
	if broker := notPushed.FindStringSubmatch(ending); broker != nil {
		return checkNotPushed(r, m, broker[1:])
	}
	if older := pushedOlder.FindStringSubmatch(ending); older != nil {
		_, arrived, err := r.setback(m, older[2], successor, number(older[1]), number(older[3]))
		return arrived, err
	}
	if !answeredFrom.MatchString(ending) || successor != m.node {
		return 0, fmt.Errorf("it is not true that %s %s", successor, ending)
	}
	return m.change.at, nil
}

func checkRejected(r *record, m miss, named []string) (time.Duration, error) {
	p, err := r.firstPush(m, named[1], named[0])
	if err != nil {
		return 0, err
	}
	// The push has arrived, and firstPush has seen that the cache did not take it.
	arrived := first(p.arrived)
	if arrived > m.ended {
		return 0, errors.New("the push had not arrived")
	}
	for _, other := range r.pushes {
		if other.to == p.to && other.term > p.term && first(other.arrived) <= m.ended {
			return arrived, nil
		}
	}
	if named[2] == "controller" {
		return 0, errors.New("the broker had heard of no later controller")
	}
	return arrived, nil
}

// setback returns the push with which a controller set a broker back to the epoch that the read returned.
func (r *record) setback(m miss, broker, controller string, older, newer int64) (*pushed, time.Duration, error) {
	if broker != m.node || older != m.returned || newer < m.change.epoch {
		return nil, 0, fmt.Errorf("%s returned epoch %d, and lacked %d", m.node, m.returned, m.change.epoch)
	}
	cache := r.caches[copyOf{broker, m.change.key}]
	for i, s := range slices.Backward(cache) {
		hadNewer := slices.ContainsFunc(cache[:i], func(earlier sample) bool { return earlier.value == newer })
		if s.value != older || s.at > m.ended || !hadNewer {
			continue
		}
		isThen := func(at time.Duration) bool { return (at - s.at).Abs() <= r.slack }
		for _, p := range r.pushesOf(broker, m.change.key, older) {
			if p.from == controller && slices.ContainsFunc(p.arrived, isThen) {
				return p, s.at, nil
			}
		}
	}
	return nil, 0, errors.New("no such push set the broker back")
}

func checkLatePush(r *record, m miss, named []string) (time.Duration, error) {
	isCalledDeposed, newer := named[0] != "", number(named[4])
	late, arrived, err := r.setback(m, named[1], named[3], number(named[2]), newer)
	if err != nil {
		return 0, err
	}
	for _, p := range r.pushesOf(m.node, m.change.key, newer) {
		fitsTerms := p.term == late.term
		if isCalledDeposed {
			fitsTerms = p.term > late.term
		}
		if fitsTerms && first(p.arrived) <= arrived {
			return arrived, nil
		}
	}
	return 0, errors.New("the controllers' epochs are not as the cause says")
}

func checkOvertaken(r *record, m miss, named []string) (time.Duration, error) {
	p, err := r.firstPush(m, named[1], named[0])
	if err != nil {
		return 0, err
	}
	if first(p.arrived) < m.began || len(p.arrived) == 0 {
		return 0, errors.New("the push did not arrive late")
	}
	for _, c := range r.changes {
		if c.order > m.change.order && r.heldBefore(m.node, c.key, m.ended) >= c.epoch {
			return p.queued, nil
		}
	}
	return 0, errors.New("the broker had no later change")
}

func checkUnderWay(r *record, m miss, named []string) (time.Duration, error) {
	p, err := r.firstPush(m, named[0], named[1])
	switch {
	case err != nil:
		return 0, err
	case first(p.sent) > m.ended:
		return 0, errors.New("the push had not been sent")
	case first(p.arrived) < m.began:
		return 0, errors.New("the push had arrived")
	case len(p.arrived) == 0:
		return 0, errors.New("the push never arrived")
	}
	return first(p.sent), nil
}

func checkNotPushedYet(r *record, m miss, named []string) (time.Duration, error) {
	p, err := r.firstPush(m, named[0], m.node)
	switch {
	case err != nil:
		return 0, err
	case m.change.writer != p.from:
		return 0, fmt.Errorf("%q wrote the change", m.change.writer)
	case first(p.sent) < m.began:
		return 0, errors.New("the push had been sent")
	}
	return m.change.at, nil
}

func checkDeposedController(r *record, m miss, named []string) (time.Duration, error) {
	replaced := r.replacedAt(named[0], m.began)
	switch {
	case named[0] != m.node:
		return 0, fmt.Errorf("the read was at %s", m.node)
	case replaced > m.change.at:
		return 0, errors.New("it had not been replaced when the change was committed")
	case m.change.writer == m.node:
		return 0, errors.New("it wrote the change itself")
	}
	return replaced, nil
}

func checkOwnWrite(_ *record, m miss, named []string) (time.Duration, error) {
	if named[0] != m.node || m.change.writer != m.node {
		return 0, fmt.Errorf("the read was at %s, and %q wrote the change", m.node, m.change.writer)
	}
	return m.change.at, nil
}

func checkNotApplied(r *record, m miss, named []string) (time.Duration, error) {
	if named[0] != m.node {
		return 0, fmt.Errorf("the read was at %s", m.node)
	}
	if end := valueAt(r.logEnds[m.node], m.began); end > m.change.order {
		return 0, fmt.Errorf("it had applied the log up to offset %d, and the record is at %d", end, m.change.order)
	}
	return m.change.at, nil
}

// checkDeposedBroker is for the workload data, whose versions are offsets. So of m.change it uses only the key.
func checkDeposedBroker(r *record, m miss, named []string) (time.Duration, error) {
	c, ok := r.change(named[1], number(named[3]))
	switch {
	case named[0] != m.node || named[1] != m.change.key:
		return 0, fmt.Errorf("the read was of %s at %s", m.change.key, m.node)
	case !ok || c.leader == m.node:
		return 0, errors.New("no such epoch deposed it")
	case (m.began - c.at).Milliseconds() != number(named[2]):
		return 0, fmt.Errorf("the epoch was committed %v before the read", m.began-c.at)
	case m.change.writer == m.node:
		return 0, errors.New("the broker itself had acknowledged what the read lacks")
	}
	return c.at, nil
}
