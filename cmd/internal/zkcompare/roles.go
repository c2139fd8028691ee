package zkcompare

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/fourletter"
	"github.com/stalemate-io/stalemate/workloads/canary"
)

// fetchRoles asks each server what it takes itself for. The mode is empty if its answer does not say.
func (e Ensemble) fetchRoles(ctx context.Context) (roles []fourletter.Role) {
	servers := e.Servers
	if e.QuietLeader != "" {
		servers = append(slices.Clip(servers), e.QuietLeader)
	}
	answers := askEach(servers, func(server string) (fourletter.Status, bool) {
		answer, err := e.Send(ctx, server, "srvr")
		status, _ := fourletter.Parse(answer) // compareMismatches doubts an answer that cannot be parsed
		if err != nil {
			status.Mode = fourletter.Silent
		}
		return status, true
	})
	markObservers(answers)
	for _, server := range slices.Sorted(maps.Keys(answers)) {
		roles = append(roles, fourletter.RoleOf(server, answers[server]))
	}
	return roles
}

// markObservers corrects the mode of Keeper's observers.
func markObservers(statuses map[string]fourletter.Status) {
	all := slices.Collect(maps.Values(statuses))
	for server, s := range statuses {
		if slices.ContainsFunc(all, s.Observes) {
			s.Mode = fourletter.Observer
			statuses[server] = s
		}
	}
}

// roleFindings is what one round shows of the roles.
type roleFindings struct {
	// split says how more than one server takes itself for the one that orders writes. open has all other trouble.
	split, open []string
	// untold holds the servers that answered without a role.
	untold map[string]bool
}

// judgeRoles reports only trouble that is still there when the servers are asked again. They do not answer at the
// same instant, so one set of answers may have a leader from before an election and one from after it.
func (e Ensemble) judgeRoles(ctx context.Context) roleFindings {
	roles := e.fetchRoles(ctx)
	found := roleFindings{untold: map[string]bool{}}
	for _, r := range roles {
		found.untold[r.Server] = r.Mode == ""
	}
	first := fourletter.Troubles(roles)
	if first == nil || (e.QuietLeader != "" && fourletter.QuietLeader(roles) == e.QuietLeader) {
		return found
	}
	for _, t := range fourletter.Troubles(e.fetchRoles(ctx)) {
		splits := t.Kind == fourletter.StaleLeader || t.Kind == fourletter.TwoLeaders || t.Kind == fourletter.Apart
		confirmed := slices.ContainsFunc(first, func(earlier fourletter.Trouble) bool {
			return earlier.Kind == t.Kind && slices.Equal(fourletter.Servers(earlier.Roles), fourletter.Servers(t.Roles))
		})
		if splits && confirmed {
			found.split = append(found.split, t.Text)
		} else {
			found.open = append(found.open, t.Text)
		}
	}
	return found
}

func (w *Watch) compareRoles(ctx context.Context) {
	found := w.ensemble.judgeRoles(ctx)
	if ctx.Err() != nil {
		return // the servers are not to blame for their silence
	}
	w.updateState(func() {
		w.roles = found
		if w.everSplit == nil {
			w.everSplit = found.split
		}
	})
}

// changeOfOpenRoles announces the trouble that raises no alarm, if that has changed. The lock is held.
func (w *Watch) changeOfOpenRoles() []canary.Change {
	text := strings.Join(w.roles.open, "; ")
	if text == w.shownOpenRoles {
		return nil
	}
	w.shownOpenRoles = text
	text = cmp.Or(text, "all servers serve again")
	return []canary.Change{{What: text, Text: text}}
}
