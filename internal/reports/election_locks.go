package reports

import (
	"cmp"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file has what reports say about locks, leases, tokens and terms. A lock is checked as an election.

func lockAdvice(t *verdicts.Takeover) string {
	switch {
	case t.WorkedUnlocked != "":
		return "Let a holder stop working before its lease runs out or it releases the lock, and let the resource refuse work with an old fencing token."
	case t.EarlyGrant != nil:
		return "Let the lock service keep a lease until it runs out, also across its own restarts and failovers. " +
			"If the old holder had died or released the lock, add a line crashed or released for it."
	}
	return "Let a holder stop before its lease or session can expire, and let the lock service keep a grant across its own restarts and failovers."
}

func setbackAdvice(e *verdicts.Election) string {
	if e.Setbacks[0].OfTerm {
		return "Let each election raise the term, and store the term before a leader acts in it."
	}
	return "Take each token from one counter that survives restarts and failovers of the lock service."
}

// otherSetbacks returns a sentence about the setbacks that the headline does not name, if there are any.
func otherSetbacks(e *verdicts.Election, f *finding.Finding) []string {
	count := len(e.Setbacks) + e.MoreSetbacks
	switch {
	case count > 0 && f.Incident != nil:
		return []string{"Besides, " + e.Setbacks[0].Summary() + "."}
	case count > 1:
		return []string{fmt.Sprintf("That is the first of %d numbers that were too low. Next, %s.", count, e.Setbacks[1].Summary())}
	}
	return nil
}

func lateReleaseCaveat(e *verdicts.Election) string {
	return counted(e.LateReleases, "release") + " came after the lease had run out and another instance had taken over. " +
		"That is safe only if the old holder had stopped working. If holders renew their leases without logging it, set --field lease=none."
}

func locksTested(e *verdicts.Election) string {
	return counted(len(e.Instances), "instance") + ", " + counted(max(e.Keys, 1), "lock") + ", " + counted(e.Changes, "change") + " of holder"
}

func marginNote(e *verdicts.Election) string {
	if e.OfLocks {
		return "The margin is for how long the lock was free."
	}
	return "The margin is how long before that the old leader had stopped."
}

func keyHeading(e *verdicts.Election) string {
	if e.OfLocks {
		return "lock"
	}
	return "key"
}

var lockClassWords = map[verdicts.Class]string{verdicts.ClassOneLeader: "one holder", verdicts.ClassTwoLeaders: "two holders"}

func electionClassWord(e *verdicts.Election, class verdicts.Class) string {
	switch {
	case class == verdicts.ClassDivergent && len(e.Setbacks) > 0:
		return e.Setbacks[0].Noun() + "s out of order"
	case e.OfLocks:
		return cmp.Or(lockClassWords[class], ClassWord(class))
	}
	return ClassWord(class)
}

// askedText returns the name of a requirement. The defaults of an election have other names if it has locks, tokens or terms.
func (j *Judged) askedText(f *policy.Finding) string {
	e := j.Verdict.Election
	if e == nil || f.From != policy.Promise || f.ByWork {
		return f.Asked
	}
	text := f.Asked
	switch {
	case f.About == verdicts.AboutUntested && e.OfLocks:
		return "a change of holder"
	case f.About != verdicts.AboutOneLeader:
		return text
	case e.OfLocks:
		text = "one holder at a time"
	}
	switch {
	case e.Tokens > 0:
		return text + ", with rising tokens"
	case e.Terms > 0:
		return text + ", with rising terms"
	}
	return text
}
