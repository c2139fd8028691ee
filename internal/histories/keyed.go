package histories

// pairs detects a history in which every value is [key value] but which is read without
// ReadOptions.Keyed: all its keys are then treated as one register, with thousands of
// reads that look stale. A read that requests [7 nil] and returns [7 3] is strong
// evidence; any other value disproves it, and ends the detection.
type pairs struct {
	not   bool
	reads int // answered in this way
}

// enoughPairs is the number of such reads after which their keys are no longer compared.
const enoughPairs = 1000

func (p *pairs) invoke(e *Event) {
	p.not = !e.Key.IsNil() || e.Value.kind != ListKind
	if e.F == "read" && !p.not && p.reads < enoughPairs {
		_, value, ok := e.Value.AsPair()
		p.not = !ok || !value.IsNil()
	}
}

// ok examines the answer to a read that was invoked with a value.
func (p *pairs) ok(e *Event, invoked Value) {
	if p.reads >= enoughPairs {
		return
	}
	asked, _, _ := invoked.AsPair()
	key, _, ok := e.Value.AsPair()
	p.not = !ok || key != asked
	p.reads++
}

// warning returns the warning about the history, if any.
func (p *pairs) warning() string {
	if p.not || p.reads == 0 {
		return ""
	}
	return "every value looks like [key value], and all count as values of one register; try --keyed"
}
