package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// This file translates a table of what each node said about leaders to the model leadership. Each line is a read.
// The table has no writes, but somebody must have elected each leader in it, at an unknown time. So each pair of a
// leader and an epoch becomes a write of unknown outcome, which begins with the first poll. Each read also says whom
// its node took for the leader, from which the checker infers the terms.

var (
	polledKeyNames = slices.Concat([]string{"cluster", "group", "key", "range", "resource"}, logNames)
	askedNodeNames = slices.Concat(vocab.Roles["node"], []string{"askedbroker", "queriedbroker", "asked", "observer", "reporter", "source", "member", "bootstrap"}, vocab.HostNames)
)

func (g *flatLog) isLeaderPolls() bool {
	leader := g.findField("leader", vocab.Roles["leader"]...)
	if leader == "" || g.findField("node", askedNodeNames...) == "" || g.findField("value", vocab.Roles["value"]...) != "" {
		return false
	}
	function := g.findField("f", slices.Concat(vocab.Roles["f"], vocab.OtherFunctionNames)...)
	isOther := func(line flatLine) bool {
		marker, _ := markerOf(cell.Word(line.Get(function)))
		if marker != "" || split.IsOwnEvent(line.Record) {
			return false
		}
		word := g.foldedFunction(line.Get(function))
		isFlagOfLeader := cell.IsFlag(line.Get(leader)) && !cell.IsNumber(line.Get(leader))
		return isFlagOfLeader || !slices.Contains([]string{"", "poll", "metadata", "describe", "status", "leader"}, word)
	}
	return !slices.ContainsFunc(g.lines, isOther)
}

func (g *flatLog) translatePolls() error {
	if err := g.sortLines(g.takeField("f", slices.Concat(vocab.Roles["f"], vocab.OtherFunctionNames)...)); err != nil {
		return err
	}
	leader := g.takeField("leader", vocab.Roles["leader"]...)
	node := g.takeField("node", askedNodeNames...)
	epoch := g.takeField("epoch", vocab.Roles["epoch"]...)
	keys := g.takeKeyFields(polledKeyNames...)
	if epoch == "" {
		return g.lines[0].errorf("this table says whom each %s took for the leader, but without epochs a node that lags looks like one that disagrees; "+
			"record the epoch or term of each answer in a field such as leader_epoch, or name its field with --field epoch=NAME", node)
	}
	// A poller may ask for the keys one after another, and log them with one time. So the order across keys is not checked.
	g.addRecord(g.lines[0], eventRecord(histories.Cluster, "ordered-per-key", histories.List(histories.String("")))...)
	incarnations := newIncarnations(g.takeField("", "topicid", "topicuuid"))
	// Raft libraries such as etcd's report the leader 0 while there is none. In Kafka, 0 is a broker like any other.
	isZeroNobody := strings.Contains(vocab.Fold(epoch), "term") &&
		!slices.ContainsFunc(g.lines, func(line flatLine) bool { return cell.Word(line.Get(node)) == "0" })
	g.leaderScope = mapping.LeaderPerCluster
	if len(keys) > 0 || incarnations.field != "" {
		g.leaderScope = mapping.LeaderPerKey
	}
	hasLaterEpoch := map[string]bool{}
	restartsEpochs := false
	isWritten := map[[2]string]bool{}
	var reads []flatLine
	for _, line := range g.lines {
		number, hasEpoch := parseCount(line.Get(epoch))
		name := nodeName(line.Get(leader), node)
		// A failed poll may be logged with zeros. Any other epoch is an answer, whatever else its line reports.
		isPlaceholder := number == 0 && g.reportsFailure(line)
		if !hasEpoch || name == "" || (name == "0" && isZeroNobody) || isPlaceholder {
			continue
		}
		key := incarnations.qualifyKey(cmp.Or(joinKey(line.Record, keys), "leader"), line)
		restartsEpochs = restartsEpochs || (number == 0 && hasLaterEpoch[key+" "+cell.Word(line.Get(node))])
		hasLaterEpoch[key+" "+cell.Word(line.Get(node))] = number > 0
		value := fmt.Sprintf("%s/%d", name, number)
		answer := []histories.Field{textField("key", key), textField("value", value), {Name: "version", Value: histories.Int(number)}}
		if !isWritten[[2]string{key, value}] {
			isWritten[[2]string{key, value}] = true
			writer := fmt.Sprintf("election %d", len(isWritten))
			g.addRecord(g.lines[0], append(answer, textField("process", writer), textField("f", "write"), textField("outcome", "unknown"))...)
		}
		asked := nodeName(line.Get(node), node)
		if asked == "" {
			return line.errorf("expected the node that answered in the field %s, found none", node)
		}
		read := []histories.Field{textField("process", "poller of "+asked), textField("f", "read"), textField("outcome", "ok"), textField("node", asked)}
		said := []histories.Field{textField("leader", name), {Name: "epoch", Value: histories.Int(number)}}
		line.Fields = slices.Concat(g.timesOf(line), answer, read, said)
		reads = append(reads, line)
	}
	if len(reads) == 0 {
		return g.lines[0].errorf("expected a leader in the field %s and a number in %s, found no line with both", leader, epoch)
	}
	g.translated = append(g.translated, reads...)
	g.addNote("polls of leaders: each line is what one %s said about %s and %s; each election counts as a write of unknown outcome", node, leader, epoch)
	if len(keys) > 0 {
		g.addNote("each %s has its own leader, and the order across them is not checked", strings.Join(keys, " and "))
	}
	if incarnations.hasSeveral {
		g.addNote("a topic with a new %s counts as another topic; the answer assumes that no node stays with the old one, or returns to it", incarnations.field)
	}
	if restartsEpochs && incarnations.field == "" {
		g.addNote("an epoch went back to 0, and the answer assumes that nothing was deleted and created again; if a topic was, record its topic_id")
	}
	g.addNote("to fail on a node that stays behind, set a limit such as --max-staleness 10s")
	if len(reads) < len(g.lines) {
		g.addNote("polls that are left out, because they failed, or have no leader or no epoch: %d", len(g.lines)-len(reads))
	}
	return nil
}

// incarnations tells a re-created topic, whose epochs begin again at 0, from the deleted one with the same name.
type incarnations struct {
	field      string            // has the id of the topic; may be ""
	firstID    map[string]string // by key
	hasSeveral bool
}

func newIncarnations(field string) *incarnations {
	return &incarnations{field: field, firstID: map[string]string{}}
}

// qualifyKey adds the id in a line to its key, unless it is the first id of that key.
func (in *incarnations) qualifyKey(key string, line flatLine) string {
	id := cell.Word(line.Get(in.field))
	in.firstID[key] = cmp.Or(in.firstID[key], id)
	if id == "" || id == in.firstID[key] {
		return key
	}
	in.hasSeveral = true
	return fmt.Sprintf("%s (%s)", key, id)
}

// nodeName returns the name of a node, or "" for the ways to say that there is none. Brokers that have only a
// number are called b1 and so on, as in runs. field is the field with the nodes that were asked.
func nodeName(v histories.Value, field string) string {
	name := cell.Word(v)
	switch {
	case name == "-1" || vocab.IsAbsence(name):
		return ""
	case vocab.IsDigits(name) && strings.Contains(vocab.Fold(field), "broker"):
		return "b" + name
	}
	return name
}
