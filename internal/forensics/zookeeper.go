package forensics

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/fourletter"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// factsOfServers returns copies of the facts about ZooKeeper's servers in the order of files and lines. A file that was read
// twice counts once.
func factsOfServers(facts []kafkalogs.Fact) (found []*kafkalogs.Fact) {
	copies := map[*kafkalogs.Server]*kafkalogs.Server{}
	for i := range facts {
		if s := facts[i].Server; s != nil {
			copies[s] = cmp.Or(copies[s], new(*s))
			f := facts[i]
			f.Server = copies[s]
			found = append(found, &f)
		}
	}
	byPlace := func(x, y *kafkalogs.Fact) int {
		return cmp.Or(cmp.Compare(x.File, y.File), x.Line-y.Line, cmp.Compare(x.Kind, y.Kind))
	}
	slices.SortFunc(found, byPlace)
	return slices.CompactFunc(found, func(x, y *kafkalogs.Fact) bool { return byPlace(x, y) == 0 })
}

// checkEnsemble judges the facts about ZooKeeper's servers. It comes before Kafka, so nothing else has been compared.
func (a *analysis) checkEnsemble(facts []*kafkalogs.Fact, files []kafkalogs.Reading) {
	of := func(k kafkalogs.Kind) []*kafkalogs.Fact {
		return slices.DeleteFunc(slices.Clone(facts), func(f *kafkalogs.Fact) bool { return f.Kind != k })
	}
	answers := of(logfact.Asked)
	if len(answers) == 0 { // a program has kept only the kinds that kafkalogs exports
		answers = of(kafkalogs.Counted)
	}
	answers = append(answers, emptyAnswers(answers, files)...)
	servers := a.answersByServer(answers)
	rounds, late := a.roundsOf(servers)
	a.markObservers(rounds)
	a.unmatched = "no two servers of an ensemble could be compared; add the output of srvr from each other server"
	if len(of(kafkalogs.Counted)) < len(answers) {
		a.unmatched = `the servers' data could not be compared; that takes the lines "Zxid" and "Node count" of srvr from each`
	}
	troubles := a.certainTroubles(rounds, late)
	if len(troubles) == 0 {
		a.tellOfQuietLeader(rounds)
	} else if troubles[0].Kind >= fourletter.NoLeader { // two ensembles may differ in any way
		a.emptyLeader(of(kafkalogs.Counted))
	}
	a.checkServerRoles(answers, troubles)
	a.serversThatGoBack(servers)
	if a.report.Doubts == nil { // otherwise different zxids may be worse than lag
		a.laggingServers(rounds)
	}
	a.digestMismatches(of(kafkalogs.Mismatched))
	a.znodeCounts(of(kafkalogs.Counted))
	a.refusedClients(of(kafkalogs.ClientAhead), answers)
	if a.report.compared() == 0 && a.report.Doubts == nil {
		a.doubt("%s", a.unmatched)
	}
	a.unmatched = ""
	a.notChecked("which znodes each server has, and their data; `stalemate watch zookeeper --addr HOST:PORT,… --compare / --once` compares them")
}

// serverName names a server by the prefix of its line, or else by its file.
func serverName(f *kafkalogs.Fact) string { return cmp.Or(f.Server.Name, f.File) }

// withoutCommands makes one name of zk1.srvr and zk1.mntr.
var withoutCommands = strings.NewReplacer("srvr", "", "mntr", "", "stat", "")

// byServer groups facts by the name of their server, in the order of the names.
func byServer(facts []*kafkalogs.Fact) [][]*kafkalogs.Fact {
	of := map[string][]*kafkalogs.Fact{}
	for _, f := range facts {
		name := withoutCommands.Replace(serverName(f))
		of[name] = append(of[name], f)
	}
	return xslices.ValuesByKey(of)
}

func (a *analysis) digestMismatches(facts []*kafkalogs.Fact) {
	for _, own := range byServer(facts) {
		first := own[0]
		at := ""
		if first.Server.Zxid != fourletter.Unknown {
			at = fmt.Sprintf(" at zxid %#x", first.Server.Zxid)
		}
		a.compared(Conflict)
		a.find(Conflict, "", fmt.Sprintf("the server of %s held other data than its leader%s: their digests did not match", serverName(first), at), first)
	}
}

// znodeCounts compares the servers that are at the same zxid. The answers to mntr have none, so they are
// compared only with each other, and only if fewer servers gave better ones.
func (a *analysis) znodeCounts(facts []*kafkalogs.Fact) {
	byZxid := map[int64][]*kafkalogs.Fact{}
	for _, f := range facts {
		if f.Server.Mode == fourletter.Standalone {
			a.note("not compared, as the server is in no ensemble: %s:%d", f.File, f.Line)
			continue
		}
		byZxid[f.Server.Zxid] = append(byZxid[f.Server.Zxid], f)
	}
	withoutZxid := byZxid[fourletter.Unknown]
	delete(byZxid, fourletter.Unknown)
	withZxid := slices.Concat(slices.Collect(maps.Values(byZxid))...)
	if len(a.lastOfEachServer(withoutZxid)) > len(a.lastOfEachServer(withZxid)) {
		a.sameZxid(fourletter.Unknown, withoutZxid)
	} else {
		a.leaveUncompared("their answers have no zxid", withoutZxid, withZxid)
	}
	zxids := slices.Sorted(maps.Keys(byZxid))
	// A new leader reports the beginning of its epoch, such as 0x500000000. Until the first write, its followers
	// report the last transaction before that, and should hold the same data.
	if n := len(zxids); n > 1 && uint32(zxids[n-1]) == 0 {
		byZxid[zxids[n-2]] = append(byZxid[zxids[n-2]], byZxid[zxids[n-1]]...)
		zxids = zxids[:n-1]
	}
	var alone []*kafkalogs.Fact
	for _, zxid := range zxids {
		if last := a.lastOfEachServer(byZxid[zxid]); len(last) == 1 {
			alone = append(alone, last...)
		}
		a.sameZxid(zxid, byZxid[zxid])
	}
	if len(zxids) < 2 {
		return
	}
	a.leaveUncompared("no other server was at the same zxid", alone, nil)
	a.unmatched = "the servers were at different zxids, which is lag at most; only at equal zxids can their data be compared, which `stalemate watch zookeeper` does"
}

// laggingServers reports the last round in which the servers were at different writes.
func (a *analysis) laggingServers(rounds []statusRound) {
	byZxid := func(x, y *kafkalogs.Fact) int { return cmp.Compare(x.Server.Zxid, y.Server.Zxid) }
	for n, r := range slices.Backward(rounds) {
		r = slices.DeleteFunc(slices.Clone(r), func(f *kafkalogs.Fact) bool {
			return f.Server.Zxid == fourletter.Unknown || (f.Server.Mode == fourletter.Leader && uint32(f.Server.Zxid) == 0)
		})
		slices.SortStableFunc(r, byZxid)
		if len(r) < 2 || byZxid(r[0], r[len(r)-1]) == 0 || uint32(r[len(r)-1].Server.Zxid) == 0 {
			continue
		}
		oldest, newest := r[0], r[len(r)-1]
		summary := fmt.Sprintf("%s was at zxid %#x, and %s at %#x", a.servers[oldest.Server], oldest.Server.Zxid, a.servers[newest.Server], newest.Server.Zxid)
		a.compared(Behind)
		if before := a.sameAnswerWhileBehind(oldest, rounds[:n]); before != nil {
			summary = fmt.Sprintf("%s looks stuck: it stayed at zxid %#x while %s reached %#x", a.servers[oldest.Server], oldest.Server.Zxid, a.servers[newest.Server], newest.Server.Zxid)
			f := newFinding(Behind, "", summary, before, oldest, newest).
				withDetails("; it still lacks what others had a round earlier, so its clients read old data")
			f.Concern = SuspectedLastingLag
			a.findings = append(a.findings, f)
			return
		}
		a.findings = append(a.findings, newFinding(Behind, "", summary, oldest, newest).withDetails("; that is lag, or they were asked at different times"))
		return
	}
}

// sameAnswerWhileBehind returns an earlier answer of a server with the same zxid, from a round in which another server was
// ahead already. It returns nil if there is none.
func (a *analysis) sameAnswerWhileBehind(last *kafkalogs.Fact, earlier []statusRound) *kafkalogs.Fact {
	isSame := func(f *kafkalogs.Fact) bool {
		return a.servers[f.Server] == a.servers[last.Server] && f.Server.Zxid == last.Server.Zxid
	}
	isAhead := func(f *kafkalogs.Fact) bool { return f.Server.Zxid > last.Server.Zxid && uint32(f.Server.Zxid) != 0 }
	for _, r := range earlier {
		if i := slices.IndexFunc(r, isSame); i >= 0 && slices.ContainsFunc(r, isAhead) {
			return r[i]
		}
	}
	return nil
}

// leaveUncompared lists the servers of some facts as not checked, unless they gave one of the better answers.
func (a *analysis) leaveUncompared(why string, facts, better []*kafkalogs.Fact) {
	compared := map[string]bool{}
	for _, f := range better {
		compared[a.servers[f.Server]] = true
	}
	var names []string
	for _, f := range facts {
		if !compared[a.servers[f.Server]] {
			names = append(names, a.servers[f.Server])
		}
	}
	if names != nil {
		a.notChecked("the data of %s, as %s", some(slices.Compact(slices.Sorted(slices.Values(names)))), why)
	}
}

// sameZxid compares the numbers of znodes in the answers with one zxid, which may be unknown.
func (a *analysis) sameZxid(zxid int64, facts []*kafkalogs.Fact) {
	last := a.lastOfEachServer(facts)
	if len(last) < 2 {
		return
	}
	counts := map[string]string{}
	for _, f := range last {
		counts[a.servers[f.Server]] = fmt.Sprint(f.Server.Znodes)
	}
	kind := Differ
	var text, advice string
	switch contrast := fourletter.Contrast(counts); {
	case zxid == fourletter.Unknown && contrast == "":
		a.compared(Differ)
		return
	case contrast == "":
		a.compared(Conflict)
		return
	case zxid == fourletter.Unknown:
		text = "the number of znodes is " + contrast
		advice = "; mntr has no zxid, so that may be lag: add the output of srvr"
	case a.provesDivergence(zxid, facts):
		kind = Conflict
		text = fmt.Sprintf("the servers hold different data: at zxid %#x, the number of znodes is %s", zxid, contrast)
	default:
		text = fmt.Sprintf("at zxid %#x, the number of znodes is %s", zxid, contrast)
		advice = "; an election, a write in progress or a different version may explain that, " +
			"so ask each server again in a few seconds, or after the next write, and append its answer to its own file"
	}
	a.compared(kind)
	a.findings = append(a.findings, newFinding(kind, "", text, last...).withDetails("%s", advice))
	if kind == Differ {
		a.doubt("%s", text)
	}
}

// provesDivergence reports whether two servers differ at one zxid, and nothing else explains it. Each version has its
// own system znodes. While a server applies a transaction, its count changes before its zxid does, and no field of
// the answer shows that. So each server must have given its count twice, and no other.
func (a *analysis) provesDivergence(zxid int64, facts []*kafkalogs.Fact) bool {
	answers := map[string][]*kafkalogs.Server{}
	for _, f := range facts {
		if f.Server.Zxid == zxid {
			answers[a.servers[f.Server]] = append(answers[a.servers[f.Server]], f.Server)
		}
	}
	steady := map[string]int64{} // the number of znodes, by version
	for _, own := range answers {
		first := own[0]
		if len(own) < 2 || slices.ContainsFunc(own, func(s *kafkalogs.Server) bool { return s.Outstanding > 0 || s.Znodes != first.Znodes }) {
			continue
		}
		if n, ok := steady[first.Version]; ok && n != first.Znodes {
			return true
		}
		steady[first.Version] = first.Znodes
	}
	return false
}

// lastOfEachServer returns the last of each server's answers.
func (a *analysis) lastOfEachServer(facts []*kafkalogs.Fact) (found []*kafkalogs.Fact) {
	last := map[string]*kafkalogs.Fact{}
	for _, f := range facts {
		last[a.servers[f.Server]] = f
	}
	return slices.DeleteFunc(slices.Clone(facts), func(f *kafkalogs.Fact) bool { return last[a.servers[f.Server]] != f })
}

// refusedClients reports the servers that were behind a client. That is lag if some server has what the
// client saw. The lines alone do not show that.
func (a *analysis) refusedClients(facts, statuses []*kafkalogs.Fact) {
	for _, own := range byServer(facts) {
		worst := slices.MaxFunc(own, func(x, y *kafkalogs.Fact) int {
			return cmp.Compare(x.Server.ClientZxid-x.Server.Zxid, y.Server.ClientZxid-y.Server.Zxid)
		})
		text := ""
		summary := fmt.Sprintf("the server of %s was at zxid %#x, and refused a client that had seen %#x", serverName(worst), worst.Server.Zxid, worst.Server.ClientZxid)
		if len(own) > 1 {
			text += fmt.Sprintf("; it refused %d times", len(own)) + durationClause(own[0], own[len(own)-1])
		}
		switch {
		case slices.ContainsFunc(statuses, func(f *kafkalogs.Fact) bool { return f.Server.Zxid >= worst.Server.ClientZxid }):
			text += "; the ensemble has reached that zxid"
		case slices.ContainsFunc(statuses, func(f *kafkalogs.Fact) bool { return f.Server.Zxid != fourletter.Unknown }):
			a.doubt("a client had seen zxid %#x, which no server's status has; unless those are older, the ensemble lost data or was created again", worst.Server.ClientZxid)
		default:
			a.doubt("a client had seen zxid %#x: that is lag if another server has it, and otherwise the ensemble lost data or was created again; "+
				"add the output of srvr from each server", worst.Server.ClientZxid)
		}
		a.compared(Behind)
		a.findings = append(a.findings, newFinding(Behind, "", summary, worst).withDetails("%s", text))
	}
}
