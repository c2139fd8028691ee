package own

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/driving/preflight"
)

// tryRouting checks the setting role before the first client needs it to find the leader of a key.
func (r *registers) tryRouting(ctx context.Context, o Preflight) error {
	if !r.asksKeyRoles() {
		return nil
	}
	if _, err := r.proberFor(ctx, ""); err != nil { // which writes the key
		return err
	}
	return r.tryRoles(ctx, &preflight.Checks[exchange]{Settle: o.Settle, ArrivalTimeout: arrivalTimeout}, firstKey)
}

// tryRoles checks the setting role, if there is one.
func (r *registers) tryRoles(ctx context.Context, checks *preflight.Checks[exchange], key string) error {
	if r.role == nil {
		return nil
	}
	return checks.Repeat(ctx, 0, func() error {
		if wrong := r.wrongRoles(r.currentRoles(ctx, key)); wrong != nil {
			return wrong.asRetryable()
		}
		return nil
	})
}

// currentRoles asks all candidates whether they lead a key, or the cluster if the setting role is about that.
func (r *registers) currentRoles(ctx context.Context, key string) []roleAnswer {
	if r.asksKeyRoles() {
		return r.askAllRoles(ctx, r.prefix+key)
	}
	return r.roleAsker().askAllRoles(ctx, "")
}

// showRoles returns what each candidate was asked, and what it answered.
func (f *file) showRoles(answers []roleAnswer) string {
	var text strings.Builder
	for i, node := range f.roleCandidates() {
		a := answers[i]
		fmt.Fprintf(&text, "%s, role\n  asked     %s\n  answered  %s\n  taken as  %s\n", node, oneLineExcerpt(a.asked), cmp.Or(oneLineExcerpt(a.answered), "nothing"), a.takenAs())
	}
	return text.String()
}

// wrongRoles returns an error unless the answers fit a healthy cluster.
func (r *registers) wrongRoles(answers []roleAnswer) *PreflightError {
	var leaders []string
	var misread error
	followers := 0
	broken := false
	for i, a := range answers {
		misread = cmp.Or(misread, a.misread)
		broken = broken || notFound(a.failed) || errors.As(a.failed, new(*endedError))
		if a.Leads {
			leaders = append(leaders, r.roleCandidates()[i])
		} else if a.Known {
			followers++
		}
	}
	wrong := func(problem, remedy string) *PreflightError {
		problem += "\n" + strings.TrimSpace(r.showRoles(answers))
		return &PreflightError{File: r.path, Line: r.line["role"], Key: "role", problem: errors.New(problem), remedy: remedy}
	}
	mayPass := func(e *PreflightError) *PreflightError {
		e.Unserved = !broken
		return e
	}
	switch writer := r.onlyWriter(); {
	case misread != nil:
		return wrong("an answer is not a role", misread.Error())
	case len(leaders)+followers == 0 && r.role.byClient() && r.runsPrograms():
		return wrong("no node tells its role", `let the client answer the operation role with the value "leader" or "follower"`)
	case len(leaders)+followers == 0:
		return wrong("no node tells its role", "check that the question reaches the node, and gets the answer leader or follower")
	case len(leaders) == 0:
		return mayPass(wrong("no node says that it leads", "check what a leader answers"))
	case len(leaders) > 1 && !r.asksKeyRoles():
		return wrong("several nodes say that they lead", "ask only the node at ${address} about itself; if each key has a leader of its own, add ${key}")
	case len(leaders) > 1:
		return wrong("several nodes say that they lead one key", "ask only the node at ${address} whether it leads ${key}")
	case followers == 0 && len(answers) > 1:
		return mayPass(wrong("no node says that it follows", "a node that does not lead must answer follower, since silence tells nothing"))
	case writer != "" && writer != leaders[0]:
		return wrong(fmt.Sprintf("%s says that it leads, but the leader is %s", leaders[0], writer), "check that leader and follower are not swapped, and the settings leader and writes")
	case r.role.term != "" && !slices.ContainsFunc(answers, hasTerm):
		return wrong("the leader tells no term", "its answer has no number at "+r.role.term)
	}
	return nil
}

func hasTerm(a roleAnswer) bool {
	_, has := a.Epoch.Get()
	return has
}

// onlyWriter returns the leader of all keys if it is fixed or alone accepts writes, and otherwise "".
func (c *cluster) onlyWriter() string {
	if !c.isSharded() && slices.Contains(c.servingNodes(), c.leader) {
		return c.leader
	}
	if s := c.writeScout.Load(); s != nil {
		node, _ := s.newestLeader()
		return node
	}
	return ""
}
