package flatlog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file infers the mapping of a table of what each node said about leaders.

var (
	polledKeyNames = slices.Concat([]string{"cluster", "group", "key", "range", "resource"}, logNames)
	askedNodeNames = slices.Concat(vocab.Roles["node"], strings.Fields("askedbroker queriedbroker asked observer reporter source member bootstrap"), vocab.HostNames)
	pollWords      = []string{"", "poll", "metadata", "describe", "status", "leader"}
)

func (g *flatLog) findPollWordField() string {
	return g.findField("f", slices.Concat(vocab.Roles["f"], vocab.OtherFunctionNames)...)
}

func (g *flatLog) isLeaderPolls() bool {
	leader := g.findField("leader", vocab.Roles["leader"]...)
	if leader == "" || g.findField("node", askedNodeNames...) == "" || g.findField("value", vocab.Roles["value"]...) != "" {
		return false
	}
	isAnswer := func(line *Line) bool { return !line.Get(leader).IsNil() && !line.Get(g.times[0]).IsNil() }
	function := g.findPollWordField()
	isOther := func(line *Line) bool {
		word := line.Get(function)
		marker, _ := vocab.MarkerOf(cell.Word(word))
		if marker != "" || line.isOwnEvent || (line.Get(leader).IsNil() && vocab.IsAboutLifecycle(cell.Word(word))) {
			return false
		}
		isFlagOfLeader := cell.IsFlag(line.Get(leader)) && !cell.IsNumber(line.Get(leader))
		return isFlagOfLeader || !slices.Contains(append(pollWords, vocab.None), g.foldedFunction(word))
	}
	return slices.ContainsFunc(g.lines, isAnswer) && !slices.ContainsFunc(g.lines, isOther)
}

func (g *flatLog) inferPolls() error {
	g.assign("f", g.findPollWordField())
	if err := g.sortLines(); err != nil {
		return err
	}
	g.assign("leader", g.findField("leader", vocab.Roles["leader"]...))
	g.assign("node", g.findField("node", askedNodeNames...))
	g.assign("epoch", g.findField("epoch", vocab.Roles["epoch"]...))
	g.assign("scope")
	g.assign("key", g.findFields(polledKeyNames...)...)
	g.takeStandardField("topic id", "topicid", "topicuuid")
	if g.fieldOf("epoch") == "" {
		return g.lines[0].errorf("this table says whom each %s took for the leader, but without epochs a node that lags looks like one that disagrees; "+
			"record the epoch or term of each answer in a field such as leader_epoch, or name its field with --field epoch=NAME", g.fieldOf("node"))
	}
	g.inferFailures(g.lines)
	if !slices.ContainsFunc(g.names, g.isFree) {
		return nil
	}
	if polls := g.answeredPolls(); len(polls) > 0 {
		g.askAboutPollColumns(polls)
	}
	return nil
}

// askAboutPollColumns tries each free column as a part of the key, as a part of the node's name, and as the epoch.
func (g *flatLog) askAboutPollColumns(polls []poll) {
	lines := xslices.ConvertAll(polls, func(p poll) *Line { return p.Line })
	nodes := xslices.ConvertAll(polls, func(p poll) string { return p.node })
	misfits := countPollMisfits(polls)
	for _, c := range g.freeColumns(lines) {
		isShared, splitsNode := c.relateTo(nodes)
		var choices []mapping.Choice
		// Each misfit is a violation. So a choice matters only if it removes some, or if it can show another kind.
		offer := func(choice mapping.Choice, isPlausible bool) {
			if !isPlausible && misfits == 0 {
				return
			}
			switch other := countPollMisfits(g.withChoice(choice.Mapping).answeredPolls()); {
			case other > misfits || (other == misfits && !isPlausible):
				return
			case !isPlausible:
				choice.Support = mapping.UnlikelyExcuse
			}
			choices = append(choices, choice)
		}
		formsGroups := c.formsGroups(nodes, true) && !c.isLedFromOutside(polls)
		if c.namesGroup() || c.isPolledInTurn(nodes) || formsGroups {
			isNamedLikeKey := c.namesGroup() || (!c.namesCircumstance() && !c.isSetting(splitsNode) && (isShared || splitsNode))
			offer(g.asKey(c, "each of its values has its own leader"), isNamedLikeKey || (formsGroups && misfits > 0))
		}
		if splitsNode && c.isPolledInTurn(nodes) {
			asNode := withFields("node", append(g.fieldsOf("node"), c.name)...)
			offer(mapping.Choice{Text: "it is a part of the node's name", Mapping: asNode}, lexicon.NamesMachine(c.name) && misfits > 0)
		}
		if !g.given.IsRoleGiven("epoch") && vocab.IsCalled(c.name, vocab.Roles["epoch"]...) {
			offer(mapping.Choice{Text: "it is the epoch of the leader", Mapping: withFields("epoch", c.name), MayNotFit: true}, vocab.Fold(c.name) != "epoch" && misfits > 0)
		}
		g.askAboutColumn(c, lines[0], choices)
	}
}

// isLedFromOutside reports whether an answer names a leader that is polled only under other values of the column. The
// column then divides one cluster, as a zone does.
func (c column) isLedFromOutside(polls []poll) bool {
	isPolled := map[view]bool{}
	for i, p := range polls {
		isPolled[view{node: p.node}] = true
		isPolled[view{p.node, c.values[i]}] = true
	}
	for i, p := range polls {
		if isPolled[view{node: p.leader}] && !isPolled[view{p.leader, c.values[i]}] {
			return true
		}
	}
	return false
}

// countPollMisfits counts the answers that name a second leader for an epoch, or an older epoch than their node did before.
func countPollMisfits(polls []poll) (misfits int) {
	leaders := map[keyEpoch]string{}
	latest := map[view]int64{}
	for _, p := range polls {
		if !p.isComplete() && p.epoch <= 0 {
			continue
		}
		at := keyEpoch{p.key, p.epoch}
		leaders[at] = cmp.Or(leaders[at], p.leader)
		if leaders[at] != cmp.Or(p.leader, leaders[at]) || p.epoch < latest[p.view] {
			misfits++
		}
		latest[p.view] = p.epoch
	}
	return misfits
}
