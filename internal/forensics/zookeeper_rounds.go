package forensics

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/fourletter"
)

// An answer to srvr says neither which server gave it, nor when. This file infers both from how the answers were saved.

// statusRound has the answers of one pass over the servers. They count as simultaneous.
type statusRound []*kafkalogs.Fact

func (r statusRound) leaderAnswers() statusRound {
	return slices.DeleteFunc(slices.Clone(r), func(f *kafkalogs.Fact) bool { return f.Server.Mode != fourletter.Leader })
}

// answersByServer returns each server's answers in their order, and names the servers. A file without names has the
// answers of one server, or of a loop over the servers. Each answer of a loop is named by its line. So are answers that
// all have the same name, such as localhost:9181.
func (a *analysis) answersByServer(answers []*kafkalogs.Fact) (servers [][]*kafkalogs.Fact) {
	a.servers = map[*kafkalogs.Server]string{}
	groups := byServer(answers)
	hadElection := electionExplainsModes(groups)
	for _, own := range groups {
		isOneServer := len(own) == 1 || (len(groups) > 1 && (own[0].Server.Name != "" || hadElection || hasOneMode(own)))
		for i, f := range own {
			a.servers[f.Server] = serverName(own[0])
			if !isOneServer {
				a.servers[f.Server] = fmt.Sprintf("%s:%d", f.File, f.Line)
				servers = append(servers, own[i:i+1])
			}
		}
		if isOneServer {
			servers = append(servers, own)
		}
	}
	return servers
}

func hasOneMode(answers []*kafkalogs.Fact) bool {
	modes := map[string]bool{}
	for _, f := range answers {
		modes[f.Server.Mode] = true
	}
	delete(modes, "")
	return len(modes) <= 1
}

// smallestEnsemble is the fewest servers that a round is taken to have.
const smallestEnsemble = 3

func epochOfAnswer(f *kafkalogs.Fact) int64 { return fourletter.RoleOf("", statusOf(f)).Epoch() }

// electionExplainsModes reports whether each group is one server whose mode may have changed, rather than one round. If
// it can be either, the reading with less trouble counts.
func electionExplainsModes(groups [][]*kafkalogs.Fact) bool {
	var newest int64
	for _, f := range slices.Concat(groups...) {
		newest = max(newest, epochOfAnswer(f))
	}
	var asRounds []statusRound
	for _, own := range groups {
		has := func(mode string) bool {
			return slices.ContainsFunc(own, func(f *kafkalogs.Fact) bool { return f.Server.Mode == mode && epochOfAnswer(f) == newest })
		}
		if newest > 0 && has(fourletter.Leader) && has(fourletter.Follower) {
			return false
		}
		if len(own) > 1 {
			asRounds = append(asRounds, own)
		}
	}
	early, _ := inRounds(groups)
	fitsBetter := len(groups) >= smallestEnsemble && troubleIn(early) < troubleIn(asRounds)
	return len(asRounds) > 1 && (len(early) < smallestEnsemble || fitsBetter)
}

// troubleIn counts what would be wrong if some groups of answers were rounds.
func troubleIn(rounds []statusRound) (n int) {
	for _, r := range rounds {
		var roles []fourletter.Role
		for i, f := range r {
			roles = append(roles, fourletter.RoleOf(strconv.Itoa(i), statusOf(f)))
		}
		n += len(fourletter.Troubles(roles))
	}
	return n
}

// inRounds puts the first answer of each server into the first round, and so on. In late, it is their last answers that
// share a round. The two differ only if some servers answered less often.
func inRounds(servers [][]*kafkalogs.Fact) (early, late []statusRound) {
	maxAnswers := 0
	for _, own := range servers {
		maxAnswers = max(maxAnswers, len(own))
	}
	early = make([]statusRound, maxAnswers)
	late = make([]statusRound, maxAnswers)
	for _, own := range servers {
		for i, f := range own {
			early[i] = append(early[i], f)
			late[maxAnswers-len(own)+i] = append(late[maxAnswers-len(own)+i], f)
		}
	}
	return early, late
}

// roundsOf is like inRounds, but also finds the rounds among servers that seem to have answered once.
func (a *analysis) roundsOf(servers [][]*kafkalogs.Fact) (early, late []statusRound) {
	early, late = inRounds(servers)
	if len(early) != 1 {
		return early, late
	}
	rounds := hiddenRounds(early[0])
	if len(rounds) > 1 {
		a.doubtUnlikeRounds(rounds)
	}
	return rounds, rounds
}

// hiddenRounds splits answers whose servers all seem to differ, if they fall into rounds of one size with one leader each.
// They may do so by their command, by their place in a loop, or by a word of their file names.
func hiddenRounds(all statusRound) (rounds []statusRound) {
	leaders := all.leaderAnswers()
	if len(leaders) < 2 || leaders[0].Server.Name != leaders[1].Server.Name {
		return []statusRound{all}
	}
	byCommand := splitBy(all, func(i int) bool { return all[i].Server.Zxid == fourletter.Unknown })
	if len(byCommand) == 2 && len(byCommand[0].leaderAnswers()) > 0 && len(byCommand[1].leaderAnswers()) > 0 && all.isLoop() {
		return append(hiddenRounds(byCommand[0]), hiddenRounds(byCommand[1])...)
	}
	candidates := splitsByFileName(all)
	if all.isLoop() {
		candidates = [][]statusRound{splitBy(all, func(i int) int { return i * len(leaders) / len(all) })}
	}
	slices.SortStableFunc(candidates, func(x, y []statusRound) int { return troubleIn(x) - troubleIn(y) })
	for _, rounds := range candidates {
		if rounds != nil && !slices.ContainsFunc(rounds, func(r statusRound) bool { return !r.isWhole() || len(r) != len(rounds[0]) }) {
			return rounds
		}
	}
	return []statusRound{all}
}

// isWhole reports whether a round has one leader and an odd number of voters, as ensembles do.
func (r statusRound) isWhole() bool {
	voters := slices.DeleteFunc(slices.Clone(r), func(f *kafkalogs.Fact) bool {
		return f.Server.Mode == fourletter.Observer || f.Server.Mode == fourletter.Standalone
	})
	return len(r.leaderAnswers()) == 1 && len(voters)%2 == 1
}

func (r statusRound) isLoop() bool { return r[0].File == r[1].File }

// mayBeOneServer reports whether some answers may all come from one server that led at first, and later followed.
func (r statusRound) mayBeOneServer() bool {
	return len(byServer(r)) == 1 && len(r) < smallestEnsemble && len(r.leaderAnswers()) == 1 && r[0].Server.Mode == fourletter.Leader
}

// splitBy groups answers by a key of their index. It returns nil if a group is too small for a round.
func splitBy[K comparable](all statusRound, key func(int) K) []statusRound {
	rounds := groupBy(all, key)
	if slices.ContainsFunc(rounds, func(r statusRound) bool { return len(r) < smallestEnsemble }) {
		return nil
	}
	return rounds
}

// groupBy groups elements by a key of their index. The groups are in the order of their first elements.
func groupBy[S ~[]E, E any, K comparable](all S, key func(int) K) (groups []S) {
	index := map[K]int{}
	for i, element := range all {
		k := key(i)
		if _, known := index[k]; !known {
			index[k] = len(groups)
			groups = append(groups, nil)
		}
		groups[index[k]] = append(groups[index[k]], element)
	}
	return groups
}

// splitsByFileName returns the ways to split files by one word of their names, such that the other words repeat in each
// part. The names 1/zk1.txt to 2/zk3.txt can be split so, and zk1.txt to zk6.txt cannot.
func splitsByFileName(all statusRound) (splits [][]statusRound) {
	wordOfName := regexp.MustCompile(`\d+|\pL+`)
	names := make([][]string, len(all))
	longest := 0
	for i, f := range all {
		names[i] = wordOfName.FindAllString(f.File, -1)
		longest = max(longest, len(names[i]))
	}
	for at := range longest {
		rests := map[string]bool{}
		rounds := splitBy(all, func(i int) (word string) {
			rest := slices.Clone(names[i])
			if len(rest) == longest { // the first round may lack the word, as in zk1.txt and zk1-again.txt
				word = rest[at]
				rest = slices.Delete(rest, at, at+1)
			}
			rests[strings.Join(rest, " ")] = true
			return word
		})
		if len(rounds)*len(rests) == len(all) {
			splits = append(splits, rounds)
		}
	}
	return splits
}

// doubtUnlikeRounds reports hidden rounds that may as well be different ensembles.
func (a *analysis) doubtUnlikeRounds(rounds []statusRound) {
	leaders := slices.Concat(rounds...).leaderAnswers()
	for i, next := range leaders[1:] {
		if first := leaders[i]; !mayBeOneEnsemble(first, next) {
			summary := fmt.Sprintf("%s and %s each say that they lead, and may be of two ensembles", a.servers[first.Server], a.servers[next.Server])
			a.findings = append(a.findings, newFinding(Roles, "", summary, first, next).withDetails("; if one ensemble was asked twice, append each server's answers to its own file"))
			a.doubt("%s", summary)
			return
		}
	}
	a.reserve("the answers are taken for those of one ensemble that was asked more than once, although they do not name their servers")
}

// fewZnodes is by how many znodes even a small ensemble may change between two rounds.
const fewZnodes = 10

// mayBeOneEnsemble reports whether the answers of two leaders are about the same data.
func mayBeOneEnsemble(first, next *kafkalogs.Fact) bool {
	x, y := first.Server, next.Server
	switch {
	case x.Zxid == y.Zxid && x.Zxid != fourletter.Unknown:
		return x.Znodes == y.Znodes
	case goesBack(first, next), x.Znodes == fourletter.Unknown:
		return false
	}
	return fourletter.Near(x.Znodes, y.Znodes) || max(x.Znodes, y.Znodes)-min(x.Znodes, y.Znodes) <= fewZnodes
}

// goesBack reports whether a later answer in a file has an older zxid. A new leader reports the beginning of its
// epoch, which is no write, so it may rightly go back from there with the same data.
func goesBack(first, next *kafkalogs.Fact) bool {
	x, y := first.Server, next.Server
	return first.File == next.File && y.Zxid != fourletter.Unknown && y.Zxid < x.Zxid && (uint32(x.Zxid) != 0 || x.Znodes != y.Znodes)
}

// serversThatGoBack reports the first step back of each server.
func (a *analysis) serversThatGoBack(servers [][]*kafkalogs.Fact) {
	for _, own := range servers {
		own = slices.DeleteFunc(slices.Clone(own), func(f *kafkalogs.Fact) bool { return f.Server.Zxid == fourletter.Unknown })
		for i := 1; i < len(own); i++ {
			if first, next := own[i-1], own[i]; goesBack(first, next) {
				summary := fmt.Sprintf("%s went back from zxid %#x to %#x", a.servers[first.Server], first.Server.Zxid, next.Server.Zxid)
				a.findings = append(a.findings, newFinding(Differ, "", summary, first, next).
					withDetails("; it lost data or was created again, unless these answers are of two servers or in the wrong order"))
				a.doubt("%s", summary)
				break
			}
		}
	}
}
