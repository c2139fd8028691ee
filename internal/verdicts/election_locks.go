package verdicts

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/words"
)

// This file has what a verdict says about leases, fencing tokens and terms, and the words for locks. A lock is checked as
// an election: its holder is the leader.

// MaxSetbacks limits how many setbacks an Election lists.
const MaxSetbacks = 20

// Setback is a grant whose fencing token, or an election whose term, is not higher than an earlier one.
type Setback struct {
	// Key names the lock or the shard, if the history does.
	Key string `json:"key,omitempty"`
	// OfTerm is set if the numbers are terms, and not fencing tokens.
	OfTerm  bool          `json:"of_term,omitempty"`
	Earlier NumberedGrant `json:"earlier"` // The grant with the highest number so far, or with the same number.
	Later   NumberedGrant `json:"later"`   // The grant whose number is too low.
}

// NumberedGrant says that an instance got a lock or the lead, with a token or a term.
type NumberedGrant struct {
	Node   string  `json:"node"`            // The instance.
	Number int64   `json:"number"`          // The token or the term.
	AtMS   float64 `json:"at_ms"`           // When the grant was recorded.
	Place  string  `json:"place,omitempty"` // Where it stands in the log, such as "line 4".
}

// Noun returns "term" or "fencing token".
func (s *Setback) Noun() string {
	if s.OfTerm {
		return "term"
	}
	return "fencing token"
}

// Summary says in a clause what went wrong.
func (s *Setback) Summary() string {
	earlier := words.Node(s.Earlier.Node)
	later := words.Node(s.Later.Node)
	if s.Earlier.Number == s.Later.Number {
		return fmt.Sprintf("the %s %d%s was given out twice: to %s%s, and to %s%s",
			s.Noun(), s.Later.Number, ofKey(s.Key), earlier, InPlace(s.Earlier.Place), later, InPlace(s.Later.Place))
	}
	return fmt.Sprintf("the %s%s went back: %s got %d%s, after %s had got %d%s",
		s.Noun(), ofKey(s.Key), later, s.Later.Number, InPlace(s.Later.Place), earlier, s.Earlier.Number, InPlace(s.Earlier.Place))
}

// EarlyGrant describes a lease that had not run out when another instance got the lock.
type EarlyGrant struct {
	LeaseMS float64 `json:"lease_ms"` // The length of the lease.
	LeftMS  float64 `json:"left_ms"`  // How much of it was left.
}

// InPlace returns a place in a log in brackets, with a space before them. It returns "" if the place is unknown.
func InPlace(place string) string {
	if place == "" {
		return ""
	}
	return " (" + place + ")"
}

// LockName returns what a sentence calls the lock with a key, which may be empty.
func LockName(key string) string {
	if key == "" {
		return "the lock"
	}
	return "the lock " + key
}

func ofKey(key string) string {
	if key == "" {
		return ""
	}
	return " of " + key
}

// lockSummary is Summary for a lock.
func (t *Takeover) lockSummary() string {
	lock := LockName(t.Key)
	switch {
	case t.Crowd != nil:
		return fmt.Sprintf("two or more of %s held %s %s", words.Nodes(t.Crowd.Nodes), lock, t.LengthText())
	case t.WorkedUnlocked != "":
		holder := t.Old
		if holder == t.WorkedUnlocked {
			holder = t.New
		}
		return fmt.Sprintf("%s worked without %s, while %s held it", words.Node(t.WorkedUnlocked), lock, words.Node(holder))
	case t.EarlyGrant != nil:
		return fmt.Sprintf("%s got %s %s before the lease of %s ran out, and both held it %s",
			words.Node(t.New), lock, OverlapLength(t.EarlyGrant.LeftMS), words.Node(t.Old), t.LengthText())
	}
	return fmt.Sprintf("%s both held %s %s", t.bothNames(), lock, t.LengthText())
}

// Deed returns what both instances did during an overlap.
func (t *Takeover) Deed() string {
	if t.OfLock {
		return "held " + LockName(t.Key)
	}
	return "acted as leader" + ofKey(t.Key)
}

// changesText counts the changes of leader, or of a lock's holder.
func (e *Election) changesText() string {
	if e.OfLocks {
		return words.Plural(e.Changes, "change") + " of holder"
	}
	return words.Plural(e.Changes, "change") + " of leader"
}

// noOverlapText says that there was no overlap.
func (e *Election) noOverlapText() string {
	if e.OfLocks {
		return "no two instances held a lock at once"
	}
	return "no two instances acted as leader at once"
}
