package forensics

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/histories/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/fourletter"
)

// ensemble judges the facts about ZooKeeper's servers.
func (a *analysis) ensemble(facts []kafkalogs.Fact) {
	byKind := map[kafkalogs.Kind][]*kafkalogs.Fact{}
	for i := range facts {
		byKind[facts[i].Kind] = append(byKind[facts[i].Kind], &facts[i])
	}
	if len(facts) > 0 {
		a.unmatched = "no two servers of an ensemble could be compared; add the output of srvr from each"
	}
	a.digestMismatches(byKind[kafkalogs.Mismatched])
	a.znodeCounts(byKind[kafkalogs.Counted])
	a.refusedClients(byKind[kafkalogs.ClientAhead], byKind[kafkalogs.Counted])
}

// serverName names a server by the prefix of its line, or else by its file.
func serverName(f *kafkalogs.Fact) string { return cmp.Or(f.Server.Name, f.File) }

// byServer groups facts by the name of their server, in the order of the names.
func byServer(facts []*kafkalogs.Fact) (groups [][]*kafkalogs.Fact) {
	of := map[string][]*kafkalogs.Fact{}
	for _, f := range facts {
		of[serverName(f)] = append(of[serverName(f)], f)
	}
	for _, name := range slices.Sorted(maps.Keys(of)) {
		groups = append(groups, of[name])
	}
	return groups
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
// compared only with each other, and only if there are no better ones.
func (a *analysis) znodeCounts(facts []*kafkalogs.Fact) {
	byZxid := map[int64][]*kafkalogs.Fact{}
	for _, f := range facts {
		if f.Server.Mode == "standalone" {
			a.note("not compared, as the server is in no ensemble: %s:%d", f.File, f.Line)
			continue
		}
		byZxid[f.Server.Zxid] = append(byZxid[f.Server.Zxid], f)
	}
	if len(byZxid) > 1 {
		a.leaveUncompared("their answers have no zxid", byZxid[fourletter.Unknown], facts)
		delete(byZxid, fourletter.Unknown)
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
		if len(byZxid[zxid]) == 1 {
			alone = append(alone, byZxid[zxid]...)
		}
		a.sameZxid(zxid, byZxid[zxid])
	}
	if len(zxids) < 2 {
		return
	}
	a.leaveUncompared("no other server was at the same zxid", alone, nil)
	oldest, newest := byZxid[zxids[0]][0], byZxid[zxids[len(zxids)-1]][0]
	a.compared(Behind)
	a.find(Behind, "", fmt.Sprintf("%s was at zxid %#x, and %s at %#x; that is lag, or they were asked at different times",
		distinctServerName(oldest, facts), oldest.Server.Zxid, distinctServerName(newest, facts), newest.Server.Zxid), oldest, newest)
	a.unmatched = "the servers were at different zxids, which is lag at most; only at equal zxids can their data be compared, which `stalemate watch zookeeper` does"
}

// leaveUncompared lists the servers of some facts as not checked, unless they gave another answer among all.
func (a *analysis) leaveUncompared(why string, facts, all []*kafkalogs.Fact) {
	var names []string
	for _, f := range facts {
		if !slices.ContainsFunc(all, func(g *kafkalogs.Fact) bool { return serverName(g) == serverName(f) && g.Server.Zxid != f.Server.Zxid }) {
			names = append(names, distinctServerName(f, facts))
		}
	}
	if names != nil {
		a.notChecked("the data of %s, as %s", some(names), why)
	}
}

// distinctServerName names the server of a fact so that it differs from those of the others.
func distinctServerName(f *kafkalogs.Fact, others []*kafkalogs.Fact) string {
	if slices.ContainsFunc(others, func(g *kafkalogs.Fact) bool { return g != f && serverName(g) == serverName(f) }) {
		return fmt.Sprintf("%s:%d", f.File, f.Line)
	}
	return serverName(f)
}

// sameZxid compares the numbers of znodes in the answers with one zxid, which may be unknown.
func (a *analysis) sameZxid(zxid int64, facts []*kafkalogs.Fact) {
	if len(facts) < 2 {
		return
	}
	counts := map[string]string{}
	for _, f := range facts {
		counts[distinctServerName(f, facts)] = fmt.Sprint(f.Server.Znodes)
	}
	kind := Differ
	var text string
	switch contrast := fourletter.Contrast(counts); {
	case zxid == fourletter.Unknown && contrast == "":
		a.compared(Differ)
		return
	case contrast == "":
		a.compared(Conflict)
		return
	case zxid == fourletter.Unknown:
		text = "the number of znodes is " + contrast + "; mntr has no zxid, so that may be lag: add the output of srvr"
	case provesDivergence(zxid, facts):
		kind = Conflict
		text = fmt.Sprintf("the servers hold different data: at zxid %#x, the number of znodes is %s", zxid, contrast)
	default:
		text = fmt.Sprintf("at zxid %#x, the number of znodes is %s; an election, a write in progress or a different version may explain that, so ask again after the next write", zxid, contrast)
	}
	a.compared(kind)
	a.find(kind, "", text, facts...)
	if kind == Differ {
		a.doubt("%s", text)
	}
}

// provesDivergence reports whether two answers with one zxid differ, and nothing else explains it. A server
// counts its znodes a moment after it reads its zxid, and each version has its own system znodes.
func provesDivergence(zxid int64, facts []*kafkalogs.Fact) bool {
	idle := map[string]int64{} // the number of znodes, by version
	for _, f := range facts {
		if f.Server.Outstanding > 0 || f.Server.Zxid != zxid {
			continue
		}
		if n, ok := idle[f.Server.Version]; ok && n != f.Server.Znodes {
			return true
		}
		idle[f.Server.Version] = f.Server.Znodes
	}
	return false
}

// refusedClients reports the servers that were behind a client. That is lag if some server has what the
// client saw. The lines alone do not show that.
func (a *analysis) refusedClients(facts, statuses []*kafkalogs.Fact) {
	for _, own := range byServer(facts) {
		worst := slices.MaxFunc(own, func(x, y *kafkalogs.Fact) int {
			return cmp.Compare(x.Server.ClientZxid-x.Server.Zxid, y.Server.ClientZxid-y.Server.Zxid)
		})
		text := fmt.Sprintf("the server of %s was at zxid %#x, and refused a client that had seen %#x", serverName(worst), worst.Server.Zxid, worst.Server.ClientZxid)
		if len(own) > 1 {
			text += fmt.Sprintf("; it refused %d times", len(own)) + durationClause(own[0], own[len(own)-1])
		}
		switch {
		case slices.ContainsFunc(statuses, func(f *kafkalogs.Fact) bool { return f.Server.Zxid >= worst.Server.ClientZxid }):
			text += "; the ensemble has reached that zxid"
		case slices.ContainsFunc(statuses, func(f *kafkalogs.Fact) bool { return f.Server.Zxid != fourletter.Unknown }):
			a.doubt("a client had seen zxid %#x, which no server's status has; unless those are older, the ensemble lost data or was created again", worst.Server.ClientZxid)
		default:
			a.unmatched = fmt.Sprintf("a client had seen zxid %#x: that is lag if another server has it, and otherwise the ensemble lost data or was created again; "+
				"add the output of srvr from each server", worst.Server.ClientZxid)
		}
		a.compared(Behind)
		a.find(Behind, "", text, worst)
	}
}
