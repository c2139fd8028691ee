package forensics

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/fourletter"
	"github.com/stalemate-io/stalemate/internal/logfact"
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

// nameServers names the server of each answer. Answers without a name are of one server if they share a file and
// a mode, and other files have answers too. Otherwise they come from a loop over the servers, and each is named by its line.
// So are answers that all have the same name, such as localhost:9181.
func nameServers(answers []*kafkalogs.Fact) map[*kafkalogs.Server]string {
	names := map[*kafkalogs.Server]string{}
	groups := byServer(answers)
	for _, own := range groups {
		mode := ""
		for _, f := range own {
			mode = cmp.Or(mode, f.Server.Mode)
		}
		oneMode := !slices.ContainsFunc(own, func(f *kafkalogs.Fact) bool { return f.Server.Mode != "" && f.Server.Mode != mode })
		oneAnswer := !slices.ContainsFunc(own, func(f *kafkalogs.Fact) bool { return f.Server != own[0].Server })
		oneServer := oneAnswer || (len(groups) > 1 && (oneMode || own[0].Server.Name != ""))
		for _, f := range own {
			names[f.Server] = serverName(own[0])
			if !oneServer {
				names[f.Server] = fmt.Sprintf("%s:%d", f.File, f.Line)
			}
		}
	}
	return names
}

// caveats has what else may explain trouble in saved answers, or what to add.
var caveats = map[fourletter.TroubleKind]string{
	fourletter.StaleLeader:       "saved answers have no times, so make sure that they are of one moment and one ensemble",
	fourletter.TwoLeaders:        `in ZooKeeper, the line "Zxid" of srvr shows which is the stale leader`,
	fourletter.LeadersOfOneEpoch: "unless one server was asked twice, they have formed two ensembles",
	fourletter.NoLeader:          "if the ensemble has more servers, add their output of srvr",
}

// roles reports the servers that are not one ensemble with one leader.
func (a *analysis) roles(answers []*kafkalogs.Fact) {
	var roles, untold []fourletter.Role
	lines := map[fourletter.Role]*kafkalogs.Fact{}
	for _, f := range answers {
		r := fourletter.RoleOf(a.servers[f.Server], fourletter.Status{Version: f.Server.Version, Mode: f.Server.Mode, Zxid: f.Server.Zxid})
		if lines[r] == nil {
			lines[r] = f
			roles = append(roles, r)
		}
		if r.Mode == "" {
			untold = append(untold, r)
		}
	}
	var texts []string
	for _, t := range fourletter.Troubles(roles) {
		if isOneLeaderAskedAgain(t, roles) {
			a.note("taken for one leader that was asked more than once: %s", some(fourletter.Servers(t.Roles)))
			continue
		}
		texts = append(texts, t.Text)
		a.findings = append(a.findings, findingOfRoles(t, lines))
	}
	if texts != nil {
		a.news = append(a.news, clauses(texts...))
		a.doubt("%s", clauses(texts...))
	}
	if texts == nil && len(fourletter.Servers(roles)) == 2 {
		a.news = append(a.news, "only two servers answered, and most ensembles have three or more")
	}
	a.doubtUntoldRoles(untold, roles)
	if roles != nil {
		a.notChecked("any server but %s; one that was left out may lead too", some(fourletter.Servers(roles)))
	}
}

// doubtUntoldRoles names the servers with no mode in any answer. That is a doubt if most others have one.
// Otherwise the line was filtered from all answers to a command, or all servers refuse that command.
func (a *analysis) doubtUntoldRoles(untold, all []fourletter.Role) {
	told := fourletter.Servers(slices.DeleteFunc(slices.Clone(all), func(r fourletter.Role) bool { return r.Mode == "" }))
	names := slices.DeleteFunc(fourletter.Servers(untold), func(name string) bool { return slices.Contains(told, name) })
	if len(names) == 0 {
		return
	}
	a.notChecked(`the role of %s, for lack of the line "Mode" of srvr`, some(names))
	if len(told) > len(names) {
		a.doubt(`the answer of %s was refused or cut short; add the line "Mode" of srvr`, some(names))
	}
}

func findingOfRoles(t fourletter.Trouble, lines map[fourletter.Role]*kafkalogs.Fact) Finding {
	f := Finding{Kind: Roles, Text: clauses(t.Text, caveats[t.Kind])}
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

// isOneLeaderAskedAgain reports whether several leaders are explained by several rounds of questions, which were saved
// under different names. Each round of srvr has a leader of the same epoch, and as many followers, at least two. One round
// of mntr, which has no epochs, may come on top.
func isOneLeaderAskedAgain(t fourletter.Trouble, all []fourletter.Role) bool {
	if t.Kind != fourletter.TwoLeaders && t.Kind != fourletter.LeadersOfOneEpoch {
		return false
	}
	withZxid := func(roles []fourletter.Role, mode string) int {
		return len(fourletter.Servers(slices.DeleteFunc(slices.Clone(roles), func(r fourletter.Role) bool { return r.Mode != mode || r.Zxid == fourletter.Unknown })))
	}
	rounds, followers := withZxid(t.Roles, fourletter.Leader), withZxid(all, fourletter.Follower)
	return rounds > 0 && len(t.Roles) <= rounds+1 && followers >= 2*rounds && followers%(2*rounds) == 0
}
