package canary

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// fact is something that is wrong now.
type fact struct {
	what string // identifies it
	text string
	over func() string // says that it is over
	// alarm and unknown are as in Change.
	alarm, unknown bool
}

// facts lists what is wrong now. The lock is held.
func (r *Report) facts() (all []fact) {
	if r.refused >= enough {
		all = append(all, fact{"writes", "writes are not acknowledged: " + r.why, func() string { return "writes are acknowledged again" }, false, true})
	}
	for _, node := range r.Nodes {
		var silent []string
		why := ""
		for _, p := range r.Paths {
			s := r.standing(node, p.Name)
			if s.silent >= 2 {
				silent, why = append(silent, p.Name), cmp.Or(why, s.why)
			}
			where := node + " on " + p.Name
			over := func(text string, e *episode) func() string {
				return func() string {
					if e.reads > 0 {
						return where + " no longer answers"
					}
					return fmt.Sprintf("%s %s, after %s", where, text, short(e.lasted))
				}
			}
			switch {
			case s.silent == 0 && s.asked-s.heard > patience: // other nodes answer in its place
			case s.broken.reads > 0:
				all = append(all, fact{"broken " + where, r.accuse(s.broken.Finding, p), over("keeps its promise again", &s.broken), true, false})
			case r.isStuck(s, &p):
				all = append(all, fact{"behind " + where, stuckText(s), over("has caught up", &s.behind), true, false})
			case s.behind.reads >= enough && s.behind.Lag >= old:
				all = append(all, fact{"behind " + where, fmt.Sprintf("%s, as %s allows: %s", s.behind.title(), p.allowsLagBy(), s.behind.Proof()), over("has caught up", &s.behind), false, false})
			}
		}
		if len(silent) > 0 {
			all = append(all, fact{"silent " + node, fmt.Sprintf("no answer from %s on %s: %s", node, strings.Join(silent, ", "), why), func() string { return node + " answers again" }, false, true})
		}
	}
	return all
}

// stuckText says that a node does not catch up, and proves it.
func stuckText(s *standing) string {
	return fmt.Sprintf("%s, and does not catch up: %s", s.behind.title(), s.behind.Proof())
}

// allowsLagBy names what allows the stale reads of a path.
func (p *Path) allowsLagBy() string {
	if p.Breaks(Stale) {
		return "--allow"
	}
	return p.Promise
}

// Change says that something began or ended.
type Change struct {
	// Key is the same for the beginning and the end.
	Key string
	// What says what happened. Text is the same for a screen, where an alarm stands out.
	What, Text string
	Over       bool
	// Alarm reports that a promise is broken, and Unknown that something cannot be read or
	// written.
	Alarm, Unknown bool
	// Final reports that it has no end: writes stay lost.
	Final bool
}

// Changes returns the changes since the last call.
func (r *Report) Changes() (changes []Change) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.facts()
	has := func(list []fact, f fact) bool {
		return slices.ContainsFunc(list, func(g fact) bool { return f.what == g.what })
	}
	for _, f := range r.lost {
		changes = append(changes, Change{Key: "lost", What: f.Proof(), Alarm: !r.AllowsLostWrites, Final: true})
	}
	r.lost = nil
	for _, f := range now {
		// A node that was behind keeps its fact when it gets stuck, and that begins an alarm.
		wasShown := slices.ContainsFunc(r.shown, func(g fact) bool { return f.what == g.what && f.alarm == g.alarm })
		if !wasShown {
			changes = append(changes, Change{Key: f.what, What: f.text, Alarm: f.alarm, Unknown: f.unknown})
		}
	}
	for _, f := range r.shown {
		if !has(now, f) {
			changes = append(changes, Change{Key: f.what, What: f.over(), Over: true, Alarm: f.alarm, Unknown: f.unknown})
		}
	}
	if len(now) == 0 && r.heard() && (!r.told || len(r.shown) > 0) {
		r.told = true
		changes = append(changes, Change{What: "every node answers, and every path keeps its promise"})
	}
	for i := range changes {
		c := &changes[i]
		if c.Text = c.What; c.Alarm && !c.Over {
			c.Text = "ALARM: " + c.What
		}
	}
	r.shown = now
	for _, s := range r.places {
		s.broken.told, s.behind.told = true, true
	}
	return changes
}

// heard reports whether the last read of every node on every path had an answer.
func (r *Report) heard() bool {
	for _, node := range r.Nodes {
		for _, p := range r.Paths {
			if s := r.standing(node, p.Name); s.asked == 0 || s.silent > 0 {
				return false
			}
		}
	}
	return true
}

// accuse says which promise was broken, and proves it.
func (r *Report) accuse(f Finding, p Path) string {
	promise := fmt.Sprintf("%s promises %s", p.Name, p.Promise)
	switch {
	case f.Kind == Stale && !p.forbids(Stale):
		promise = fmt.Sprintf("at most %s is allowed", r.MaxStaleness)
	case !p.Breaks(f.Kind):
		promise = "no level allows that"
	}
	return fmt.Sprintf("%s, but %s: %s", f.title(), promise, f.Proof())
}

// Headline says how consistent the answers were so far, in the words of a verdict.
func (r *Report) Headline() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.headline()
}

func (r *Report) headline() string {
	stale, divergent, breaks := 0, false, 0
	var longest time.Duration
	var at place
	for where, s := range r.places {
		stale, breaks, divergent = stale+s.stale, breaks+s.breaks, divergent || s.divergent
		if s.longest > longest {
			longest, at = s.longest, where
		}
	}
	text := "linearizable so far"
	switch {
	case r.reads == 0:
		return "no answers yet"
	case r.lostWrites > 0:
		text = fmt.Sprintf("divergent: acknowledged writes are lost, at least %d", r.lostWrites)
	case divergent:
		text = "divergent: no single order explains the answers"
	case stale > 0:
		text = fmt.Sprintf("ordered lag so far: at most %s, at %s on %s", short(longest), at.node, at.path)
	}
	isAlarm := func(f fact) bool { return f.alarm }
	hasForbiddenLoss := r.lostWrites > 0 && !r.AllowsLostWrites
	switch {
	case breaks > 0, hasForbiddenLoss, slices.ContainsFunc(r.facts(), isAlarm):
		return text + "; a promise was broken"
	case divergent, r.lostWrites > 0:
		return text + ", which is allowed"
	}
	return text + "; every path keeps its promise"
}

// Screen shows how each node does on each path.
func (r *Report) Screen() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var b strings.Builder
	fmt.Fprintf(&b, "%s\nwrites: %d, reads: %d\n", r.headline(), r.writes, r.reads)
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, p := range r.Paths {
		fmt.Fprint(table, "\t", p.Name)
	}
	fmt.Fprintln(table)
	for _, node := range r.Nodes {
		fmt.Fprint(table, "  ", node)
		for _, p := range r.Paths {
			fmt.Fprint(table, "\t", r.standing(node, p.Name))
		}
		fmt.Fprintln(table)
	}
	_ = table.Flush()
	for _, f := range r.facts() {
		fmt.Fprintln(&b, " ", f.text)
	}
	return strings.TrimSuffix(b.String(), "\n")
}

func (s *standing) String() string {
	switch {
	case s.silent > 0:
		return "no answer"
	case s.answers == 0:
		return "-"
	case s.lag > 0:
		return short(s.lag) + " old"
	}
	return "newest"
}

// blind is how long there may be no acknowledged write before nobody can tell what nodes miss.
const blind = 45 * time.Second

// Verdict returns which promises were broken, and what is not known. If both are empty, every
// promise was kept.
func (r *Report) Verdict() (wrong, open []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.lostWrites > 0 && !r.AllowsLostWrites {
		wrong = append(wrong, r.firstLost.Proof())
	}
	for _, node := range r.Nodes {
		for _, p := range r.Paths {
			s := r.standing(node, p.Name)
			if s.breaks > 0 {
				wrong = append(wrong, fmt.Sprintf("%s (wrong answers: %d)", r.accuse(s.worst, p), s.breaks))
			} else if r.isStuck(s, &p) {
				wrong = append(wrong, stuckText(s))
			}
		}
	}
	for _, f := range r.facts() {
		if f.unknown {
			open = append(open, f.text)
		}
	}
	for _, node := range r.Nodes {
		var early []string
		for _, p := range r.Paths {
			if s := r.standing(node, p.Name); s.silent == s.asked && s.silent < 2 { // others are among the facts
				early = append(early, p.Name)
			}
		}
		if len(early) > 0 {
			open = append(open, fmt.Sprintf("no answer yet from %s on %s", node, strings.Join(early, ", ")))
		}
	}
	if longest := max(r.longest, r.latest.Sub(r.acked)); longest > blind {
		open = append(open, fmt.Sprintf("no write was acknowledged for %s", short(longest)))
	}
	if r.reads == 0 {
		open = append(open, "there was no answer")
	}
	if r.writes == 0 && len(open) == 0 {
		open = append(open, "no write was acknowledged, so no read could have been stale")
	}
	return wrong, open
}

// title says what a node did.
func (f Finding) title() string {
	where := fmt.Sprintf("%s on %s", f.Op.Node, f.Op.Path)
	switch f.Kind {
	case Regress:
		return where + " went back to an older value"
	case Backwards:
		return where + " returned an older value than its client had read before"
	case Phantom:
		return where + " returned a value that nobody had written"
	case Lost:
		return where + " lacks acknowledged writes"
	}
	return fmt.Sprintf("%s is behind by %s", where, short(f.Lag))
}

const clock = "15:04:05.000"

// Proof says who wrote and read what, and when.
func (f Finding) Proof() string {
	if f.Kind == Lost && f.Op.Path == "" {
		return fmt.Sprintf("acknowledged writes are lost: %s wrote %d at %s on a state without %d, which %s had acknowledged at %s; lost writes: %d",
			f.Op.Node, f.Op.Value, f.Op.Done.Format(clock), f.Missed.Value, f.Missed.Node, f.Missed.Done.Format(clock), f.Writes)
	}
	answer := fmt.Sprintf("asked at %s, it returned %d", f.Op.Begun.Format(clock), f.Op.Value)
	if f.Op.Value == 0 {
		answer = fmt.Sprintf("asked at %s, it did not have the key", f.Op.Begun.Format(clock))
	}
	if f.Kind == Phantom {
		return answer
	}
	if f.Kind == Lost {
		answer += fmt.Sprintf(", which was written on a state without %d", f.Missed.Value)
	}
	what := "returned"
	if f.Missed.Path == "" {
		what = "acknowledged"
	}
	return fmt.Sprintf("%s; %s had %s %d at %s", answer, f.Missed.Node, what, f.Missed.Value, f.Missed.Done.Format(clock))
}

// short formats a duration for people.
func short(d time.Duration) string {
	if d < time.Minute {
		return d.Round(time.Millisecond).String()
	}
	return d.Round(time.Second).String()
}
