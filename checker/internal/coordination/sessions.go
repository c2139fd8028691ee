package coordination

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// session is what a history says about one session.
type session struct {
	id     string
	alive  *op // its acknowledged change with the highest zxid
	closed *op
	nodes  []*folderEntry   // the ephemeral ones
	shown  []observedChange // its changes of unknown outcome that must have happened
	// ended is the answer with the lowest zxid that shows the end of the session, because it lacks
	// the session's node named gone. had is the first answer that shows that node to exist.
	gone       string
	had, ended *op
}

func (c *historyCheck) sessionByID(id string) *session {
	if c.sessions[id] == nil {
		c.sessions[id] = &session{id: id}
	}
	return c.sessions[id]
}

func (s *session) aliveAt(zxid int64) bool { return s.alive != nil && s.alive.zxid >= zxid }

// sessionLivedAt reports whether a change or a node shows that a session lived at the zxid of an answer,
// or later.
func (c *historyCheck) sessionLivedAt(s *session, o *op) bool {
	return s.aliveAt(o.zxid) || slices.ContainsFunc(s.nodes, func(n *folderEntry) bool { return n.last.zxid >= o.zxid }) ||
		slices.ContainsFunc(s.shown, func(e observedChange) bool { return c.showsLater(e.change, e.unchanged, o) != nil })
}

func (s *session) endedBy(gone string, had, ended *op) {
	if s.ended == nil || ended.zxid < s.ended.zxid {
		s.gone = gone
		s.had = had
		s.ended = ended
	}
}

// mustHaveExpired reports whether the session must be over when a final read begins.
func (c *historyCheck) mustHaveExpired(s *session) bool {
	return !c.early && s.closed != nil && s.closed.Completed < c.final
}

// firstFinal returns the first final read among some answers, or nil.
func (c *historyCheck) firstFinal(answers []*op) *op {
	if n := slices.IndexFunc(answers, func(o *op) bool { return o.f == Read && o.Invoked > c.final }); n >= 0 {
		return answers[n]
	}
	return nil
}

func (c *historyCheck) findSessions() {
	for _, o := range c.answered.ops {
		if o.f != Read {
			c.sessionByID(o.session).alive = o
		}
	}
	for _, o := range c.ops {
		if o.f == Close && o.happened() {
			c.sessionByID(o.session).closed = o
		}
	}
}

// findOrphans finds ephemeral nodes that outlive their sessions.
//
//	create k/a, ephemeral, by s  zxid 1
//	create j/b, ephemeral, by s  zxid 2
//	read k                       zxid 3, lacks a
//	read j                       zxid 3, lists b
//
// Nobody deleted a, so s had ended by zxid 3. The end of a session is one change that removes all its
// nodes, so b is an orphan. Had the last read returned zxid 2, it would only be stale.
func (c *historyCheck) findOrphans(folders []answersByZxid) {
	for _, id := range slices.Sorted(maps.Keys(c.sessions)) {
		s := c.sessions[id]
		if s.ended != nil {
			c.Ended++
		}
		for _, n := range s.nodes {
			if s.ended != nil {
				for _, o := range folders[n.first.Key].between(n.first.zxid, n.last.zxid) {
					if o.listsChild(n.name) {
						o.noteOutlivedSession(s.ended)
					}
				}
			}
			switch {
			case n.final != nil && c.mustHaveExpired(s):
				c.reportAnomaly(verdicts.KindOrphan, n.name+" exists after its session was closed and the system had settled", n.create, s.closed, n.final)
			case s.ended != nil && n.last.zxid >= s.ended.zxid:
				n.orphan = true
				c.reportAnomaly(verdicts.KindOrphan, fmt.Sprintf("%s exists after its session had ended, as the absence of %s shows", n.name, s.gone), n.create, s.had, s.ended, n.last)
			}
		}
	}
}
