package canary

import (
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Path is a read path with its promise.
type Path struct {
	Name, Promise string
	// Breaks reports whether a finding of a kind breaks the promise.
	Breaks func(Kind) bool
	// Allows reports whether the user accepts a kind of finding, or Stuck, whatever the promise is. It may be nil.
	Allows func(Kind) bool
}

// forbids reports whether a finding of a kind counts against the path. No level excuses a lost write, or lag that
// does not end.
func (p *Path) forbids(kind Kind) bool {
	if p.Allows != nil && p.Allows(kind) {
		return false
	}
	return kind == Lost || kind == Stuck || p.Breaks(kind)
}

// Report follows a register: it passes on to a Judge what clients do, and says how each node
// does on each path, and which promises are broken. It may be used by any number of
// goroutines.
type Report struct {
	Nodes []string
	Paths []Path
	// MaxStaleness is how old an answer may be, whatever its path promises; 0 for any age.
	MaxStaleness time.Duration
	// AllowsLostWrites accepts that acknowledged writes are lost.
	AllowsLostWrites bool
	// Keep is for how long every operation is kept for an Excerpt; 0 for not at all.
	Keep time.Duration

	mu     sync.Mutex
	judge  Judge
	recent recent
	writer histories.Process // in excerpts
	places map[place]*standing
	shown  []fact
	told   bool // that all is well, once

	writes, reads int
	refused       int           // writes in a row that were not acknowledged
	why           string        // the last one was not
	acked         time.Time     // the last write, or when the first one began
	latest        time.Time     // when the last operation began
	longest       time.Duration // without an acknowledged write
	lost          []Finding     // not reported yet
	firstLost     Finding
	lostWrites    int
}

// place is a node on a read path.
type place struct{ node, path string }

// standing is how a node does on a path.
type standing struct {
	asked          int // while connected to the node; another one may have answered
	heard          int // the value of asked at the last answer
	answers, stale int
	lag, longest   time.Duration // by which the last answer was old, and the oldest one
	silent         int           // reads in a row without an answer
	why            string        // the last one had none
	divergent      bool          // no order explains one of its answers
	behind         episode       // of old answers that the path allows
	broken         episode       // of answers that break its promise
	worst          Finding       // the first that did
	breaks         int           // how many did
}

// Old answers are normal for a moment. Where they are allowed, they are reported only after
// enough of them in a row, and only if they are this old. An episode is over after enough right
// answers in a row, but not before it was reported: there may be many answers in a second.
const (
	enough = 3
	old    = time.Second
	// patience is how many times a client may ask without an answer from its own node before
	// what that answered is out of date.
	patience = 10
)

// episode is a row of wrong answers.
type episode struct {
	Finding           // the latest
	reads   int       // wrong answers; 0 if there is no episode
	right   int       // right answers in a row since
	told    bool      // Changes has looked at it, so it may end
	since   time.Time // the first wrong one
	lasted  time.Duration
}

// next adds an answer to the episode, with what is wrong about it, if anything is.
func (e *episode) next(op Op, wrong *Finding) {
	switch {
	case wrong != nil:
		if e.reads == 0 {
			e.since, e.told = op.Begun, false
		}
		e.Finding, e.right = *wrong, 0
		e.reads++
	case e.reads > 0:
		if e.right == 0 {
			e.lasted = op.Begun.Sub(e.since)
		}
		if e.right++; e.right >= enough && e.told {
			*e = episode{lasted: e.lasted}
		}
	}
}

func (r *Report) standing(node, path string) *standing {
	if r.places == nil {
		r.places = map[place]*standing{}
	}
	at := place{node, path}
	if r.places[at] == nil {
		r.places[at] = &standing{}
	}
	return r.places[at]
}

// Next returns the value of a write that begins; see Judge. Of op, only Node and Begun are known.
func (r *Report) Next(op Op) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.judge.open || r.judge.begun == 0 { // the last one may still take effect
		r.writer = r.recent.actor()
	}
	value := r.judge.Next()
	if r.latest = op.Begun; value == 1 {
		r.acked = op.Begun
	}
	r.note(op.Begun, histories.Event{Type: histories.Invoke, Process: r.writer, F: write, Value: histories.Int(value), Node: op.Node})
	return value
}

// Wrote records an acknowledged write.
func (r *Report) Wrote(op Op, version int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.longest = max(r.longest, op.Done.Sub(r.acked))
	r.writes, r.refused, r.acked = r.writes+1, 0, op.Done
	for _, f := range r.judge.Wrote(op, version) {
		if r.lostWrites == 0 {
			r.firstLost = f
		}
		r.lost = limit(append(r.lost, f))
		r.lostWrites += f.Writes
	}
	r.note(op.Done, histories.Event{Type: histories.OK, Process: r.writer, F: write, Value: histories.Int(op.Value), Node: op.Node, Version: known(version)})
}

// known returns a version as histories have it.
func known(version int64) histories.Version {
	if version == NoVersion {
		return histories.Version{}
	}
	return histories.At(version)
}

// Refused records a write that was not acknowledged.
func (r *Report) Refused(op Op, why error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.refused, r.why = r.refused+1, op.Node+": "+oneLine(why)
	r.note(op.Done, histories.Event{Type: histories.Info, Process: r.writer, F: write, Value: histories.Int(op.Value), Node: op.Node, Error: why.Error()})
}

func oneLine(err error) string { return strings.Join(strings.Fields(err.Error()), " ") }

// Request is a read that has begun.
type Request struct {
	Question
	Op
}

// Ask notes what is known before a read; see Judge. Of op, only Path, Begun and the Node to which
// the client is connected are known.
func (r *Report) Ask(op Op, c *Client) Request {
	r.mu.Lock()
	defer r.mu.Unlock()
	if c.process.Client == 0 {
		c.process = r.recent.actor()
	}
	r.latest = op.Begun
	q := r.judge.Ask(op.Path, c)
	r.note(op.Begun, histories.Event{Type: histories.Invoke, Process: c.process, F: read, Node: op.Node, Path: op.Path})
	return Request{q, op}
}

// Silent records that a read had no answer.
func (r *Report) Silent(q Request, done time.Time, why error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.standing(q.Node, q.Path)
	s.asked++
	s.silent, s.why = s.silent+1, oneLine(why)
	r.note(done, histories.Event{Type: histories.Fail, Process: q.client.process, F: read, Node: q.Node, Path: q.Path, Error: why.Error()})
}

// Read records an answer. Another node may have answered than the one asked.
func (r *Report) Read(q Request, op Op, version int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	value := histories.Nil // for a register that is gone
	if op.Value != 0 {
		value = histories.Int(op.Value)
	}
	r.note(op.Done, histories.Event{Type: histories.OK, Process: q.client.process, F: read, Value: value, Node: op.Node, Path: op.Path, Version: known(version)})
	r.reads++
	client := r.standing(q.Node, op.Path)
	client.asked++
	client.silent = 0
	s := r.standing(op.Node, op.Path)
	s.answers++
	s.heard = s.asked
	s.silent, s.lag = 0, 0
	var allowed, broken *Finding
	for _, f := range r.judge.Read(q.Question, op, version) {
		if f.Kind == Stale {
			s.stale++
			s.lag, s.longest, allowed = f.Lag, max(s.longest, f.Lag), &f
		}
		s.divergent = s.divergent || f.Kind == Regress || f.Kind == Phantom || f.Kind == Lost
		if broken == nil && r.breaks(f) {
			broken = &f
		}
	}
	if broken != nil {
		if s.breaks++; s.breaks == 1 {
			s.worst = *broken
		}
	}
	s.behind.next(op, allowed)
	s.broken.next(op, broken)
}

func (r *Report) breaks(f Finding) bool {
	if f.Kind == Stale && r.MaxStaleness > 0 && f.Lag > r.MaxStaleness {
		return true
	}
	for _, p := range r.Paths {
		if p.Name == f.Op.Path {
			return p.forbids(f.Kind)
		}
	}
	return false
}

// maxLag is how far a node may be behind on a path that allows lag, unless MaxStaleness allows more.
const maxLag = 45 * time.Second

// isStuck reports whether a node is behind on a path, and its latest stale answer was too old to be lag.
func (r *Report) isStuck(s *standing, p *Path) bool {
	return s.behind.reads > 0 && s.behind.Lag >= max(maxLag, r.MaxStaleness) && p.forbids(Stuck)
}

// Ready reports whether every node was asked a few times on each path, after a few writes.
func (r *Report) Ready() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, node := range r.Nodes {
		for _, p := range r.Paths {
			if r.standing(node, p.Name).asked < enough {
				return false
			}
		}
	}
	return r.writes >= enough
}
