package forensics

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/fourletter"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// emptyAnswers returns a fact for each empty file that is named like one with an answer. That is what nc leaves
// of a server that is down.
func emptyAnswers(answers []*kafkalogs.Fact, files []kafkalogs.Reading) (found []*kafkalogs.Fact) {
	for _, file := range files {
		namedAlike := func(f *kafkalogs.Fact) bool {
			beside := filepath.Dir(f.File) == filepath.Dir(file.File) && filepath.Ext(f.File) == filepath.Ext(file.File)
			return beside || filepath.Base(f.File) == filepath.Base(file.File) || withoutDigits(f.File) == withoutDigits(file.File)
		}
		if file.Lines == 0 && file.Skipped == "" && slices.ContainsFunc(answers, namedAlike) {
			server := &kafkalogs.Server{Mode: fourletter.Silent, Zxid: fourletter.Unknown}
			found = append(found, &kafkalogs.Fact{Kind: logfact.Asked, File: file.File, Line: 1, Text: "(empty)", Server: server})
		}
	}
	return found
}

func withoutDigits(name string) string {
	return strings.Join(strings.FieldsFunc(name, func(r rune) bool { return '0' <= r && r <= '9' }), "")
}

// caveats has what else may explain trouble in saved answers, or what to add.
var caveats = map[fourletter.TroubleKind]string{
	fourletter.StaleLeader:       "saved answers have no times, so make sure that they are of one moment and one ensemble",
	fourletter.TwoLeaders:        `in ZooKeeper, the line "Zxid" of srvr shows which is the stale leader`,
	fourletter.LeadersOfOneEpoch: "unless one server was asked twice, they have formed two ensembles",
	fourletter.OldEpoch:          "it follows another leader, perhaps of another ensemble",
	fourletter.NoLeader:          "if the ensemble has more servers, add their output of srvr",
}

func statusOf(f *kafkalogs.Fact) fourletter.Status {
	return fourletter.Status{Version: f.Server.Version, Mode: f.Server.Mode, Zxid: f.Server.Zxid, Znodes: f.Server.Znodes}
}

// markObservers corrects the mode of Keeper's observers.
func (a *analysis) markObservers(rounds []statusRound) {
	var observers []*kafkalogs.Fact
	var leaders statusRound // of the last round that has any
	for _, r := range rounds {
		if own := r.leaderAnswers(); len(own) > 0 {
			leaders = own
		}
		for _, f := range r {
			if slices.ContainsFunc(leaders, func(leader *kafkalogs.Fact) bool { return statusOf(f).Observes(statusOf(leader)) }) {
				f.Server.Mode = fourletter.Observer
				observers = append(observers, f)
			}
		}
	}
	if observers != nil {
		a.notChecked("whether %s is configured as an observer; Keeper also calls a leader standalone if its followers are silent", some(fourletter.Servers(a.rolesOf(observers))))
	}
}

func (a *analysis) rolesOf(answers []*kafkalogs.Fact) []fourletter.Role {
	return xslices.ConvertAll(answers, func(f *kafkalogs.Fact) fourletter.Role { return fourletter.RoleOf(a.servers[f.Server], statusOf(f)) })
}

// troublesOf returns what is wrong in any round, each once and the worst first.
func (a *analysis) troublesOf(rounds []statusRound) (all []fourletter.Trouble) {
	hasLeader := slices.ContainsFunc(rounds, func(r statusRound) bool { return len(r.leaderAnswers()) > 0 })
	told := map[string]bool{}
	for _, r := range rounds {
		if !hasLeader && fourletter.QuietLeader(a.rolesOf(r)) != "" {
			continue
		}
		mayLackLeader := hasLeader && len(r) < max(len(rounds[0]), len(rounds[len(rounds)-1]))
		for _, t := range fourletter.Troubles(a.rolesOf(r)) {
			if !told[t.Text] && (t.Kind != fourletter.NoLeader || !mayLackLeader) {
				told[t.Text] = true
				all = append(all, t)
			}
		}
	}
	slices.SortStableFunc(all, func(x, y fourletter.Trouble) int { return cmp.Compare(x.Kind, y.Kind) })
	if slices.ContainsFunc(all, isStaleLeader) { // then mntr, which has no epochs, adds nothing
		return slices.DeleteFunc(all, func(t fourletter.Trouble) bool { return t.Kind == fourletter.TwoLeaders })
	}
	return all
}

func isStaleLeader(t fourletter.Trouble) bool { return t.Kind == fourletter.StaleLeader }

// certainTroubles returns the troubles of some rounds. A server that is down leaves nothing in its file, so its answers may
// belong to later rounds, as in late. A stale leader must be one either way.
func (a *analysis) certainTroubles(early, late []statusRound) []fourletter.Trouble {
	troubles := a.troublesOf(early)
	hasStaleLeader := slices.ContainsFunc(troubles, isStaleLeader)
	if hasStaleLeader && len(early) == 1 && early[0].mayBeOneServer() {
		a.doubt("%s has either a stale leader and a follower, or one server before and after an election; add the answers of the other servers", early[0][0].File)
		return slices.DeleteFunc(troubles, isStaleLeader)
	}
	otherwise := a.troublesOf(late)
	if hasStaleLeader != slices.ContainsFunc(otherwise, isStaleLeader) || (troubles == nil && otherwise != nil) {
		a.doubt("the roles changed, and not every server answered in each round, so nothing shows which answers are of one moment; ask all servers again")
		return slices.DeleteFunc(troubles, isStaleLeader)
	}
	return troubles
}

// checkServerRoles reports the servers that are not one ensemble with one leader.
func (a *analysis) checkServerRoles(answers []*kafkalogs.Fact, troubles []fourletter.Trouble) {
	roles := a.rolesOf(answers)
	lines := map[fourletter.Role]*kafkalogs.Fact{}
	for i, r := range slices.Backward(roles) {
		lines[r] = answers[i]
	}
	for _, t := range troubles {
		a.findings = append(a.findings, findingOfRoles(t, lines))
		a.doubt("%s", t.Text)
	}
	if len(troubles) == 0 && len(fourletter.Servers(roles)) == 2 {
		a.reserve("only two servers answered, and most ensembles have three or more")
	}
	a.doubtUntoldRoles(roles)
	if len(roles) > 0 {
		a.notChecked("any server but %s; one that was left out may lead too", some(fourletter.Servers(roles)))
	}
}

// emptyLeader reports a leader with far less data than a follower last had. The others will copy its data, which is graver
// than any server that is down.
func (a *analysis) emptyLeader(counts []*kafkalogs.Fact) {
	last := a.lastOfEachServer(counts)
	for _, leader := range statusRound(last).leaderAnswers() {
		i := slices.IndexFunc(last, func(f *kafkalogs.Fact) bool {
			return f.Server.Mode == fourletter.Follower && f.Server.Znodes > 2*leader.Server.Znodes+fewZnodes
		})
		if i < 0 {
			continue
		}
		summary := fmt.Sprintf("%s leads with only %d znodes, where %s had %d", a.servers[leader.Server], leader.Server.Znodes, a.servers[last[i].Server], last[i].Server.Znodes)
		a.findings = append(a.findings, newFinding(Roles, "", summary, leader, last[i]).
			withDetails("; unless so many were deleted or created in between, it was elected without its data"))
		a.doubt("%s", summary)
		return
	}
}

func (a *analysis) tellOfQuietLeader(rounds []statusRound) {
	for _, r := range rounds {
		if server := fourletter.QuietLeader(a.rolesOf(r)); server != "" {
			a.reserve("%s; if the ensemble has more servers, add their output of srvr", fourletter.DescribeQuietLeader(server))
			return
		}
	}
}

// doubtUntoldRoles names the servers with no mode in any answer. That is a doubt if most others have one.
// Otherwise the line was filtered from all answers to a command, or all servers refuse that command.
func (a *analysis) doubtUntoldRoles(all []fourletter.Role) {
	told := fourletter.Servers(slices.DeleteFunc(slices.Clone(all), func(r fourletter.Role) bool { return r.Mode == "" }))
	names := slices.DeleteFunc(fourletter.Servers(all), func(name string) bool {
		_, isTold := slices.BinarySearch(told, name)
		return isTold
	})
	if len(names) == 0 {
		return
	}
	a.notChecked(`the role of %s, for lack of the line "Mode" of srvr`, some(names))
	if len(told) > len(names) {
		a.doubt(`the answer of %s was refused or cut short; add the line "Mode" of srvr`, some(names))
	}
}

func findingOfRoles(t fourletter.Trouble, lines map[fourletter.Role]*kafkalogs.Fact) Finding {
	f := Finding{Kind: Roles, Summary: t.Text, Text: joinClauses(t.Text, caveats[t.Kind])}
	for _, r := range t.Roles[:min(len(t.Roles), MaxFindings)] {
		f.Lines = append(f.Lines, quote(lines[r]))
	}
	if t.Kind == fourletter.StaleLeader {
		f.Kind = StaleLeader
		f.node = t.Roles[0].Server
		if t.Roles[1].Mode == fourletter.Leader {
			f.successor = t.Roles[1].Server
		}
	}
	return f
}
