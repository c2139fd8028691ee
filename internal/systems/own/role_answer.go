package own

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/driving/rolelines"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// The words with which a node may tell its role.
var (
	leaderWords   = []string{"leader", "primary", "master", "true"}
	followerWords = []string{"follower", "replica", "standby", "secondary", "slave", "candidate", "learner", "observer", "false"}
)

// roleAnswer is what came of asking a node for its role.
type roleAnswer struct {
	systems.OwnRole
	said
	failed  error // why there is no answer, if that is known
	misread error // what is wrong with the answer
}

// parseRole reads a word for a role, perhaps followed by a term. An empty text tells no role.
func parseRole(text string) (role systems.OwnRole, err error) {
	words := strings.Fields(strings.ToLower(strings.ReplaceAll(text, `"`, "")))
	if len(words) == 0 || slices.Equal(words, []string{"unknown"}) {
		return role, nil
	}
	role.Leads = slices.Contains(leaderWords, words[0])
	role.Known = role.Leads || slices.Contains(followerWords, words[0])
	var term uint64
	if len(words) == 2 {
		term, err = strconv.ParseUint(words[1], 10, 63)
	}
	if !role.Known || len(words) > 2 || err != nil {
		return systems.OwnRole{}, fmt.Errorf("expected leader or follower, perhaps followed by a term, found %q", oneLineExcerpt(text))
	}
	if len(words) == 2 && role.Leads {
		role.Epoch = histories.At(int64(term))
	}
	return role, nil
}

// roleText returns a value as parseRole takes it.
func roleText(v histories.Value) string {
	if v.IsNil() {
		return ""
	}
	return v.String()
}

// textOf returns the role in a node's reply to the request, as parseRole takes it.
func (q *roleQuestion) textOf(r *reply, node string) string {
	succeeded := r.status/100 == 2
	word := roleText(r.valueAtOrBody(q.value))
	switch {
	case r.status == q.followerStatus:
		word = followerWords[0]
	case q.followerStatus != 0 && succeeded:
		word = leaderWords[0]
	case q.leaderWord == "":
	case strings.EqualFold(strings.Trim(word, `"`), strings.ReplaceAll(q.leaderWord, rolelines.OwnName, node)):
		word = leaderWords[0]
	case succeeded || (q.value != "" && word != ""): // the text of an error is no role
		word = followerWords[0]
	}
	if _, err := parseRole(word); word == "" || (err != nil && !succeeded) {
		return ""
	}
	if q.term == "" {
		return word
	}
	return word + " " + roleText(r.valueAt(q.term))
}

// takenAs says what was made of the answer.
func (a roleAnswer) takenAs() string {
	term, numbered := a.Epoch.Get()
	switch {
	case a.Leads && numbered:
		return fmt.Sprint("leader in term ", term)
	case a.Leads:
		return "leader"
	case a.Known:
		return "follower"
	case a.failed != nil:
		return "unknown: " + oneLineExcerpt(a.failed.Error())
	}
	return "unknown"
}
