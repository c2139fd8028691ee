package flatlog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// This file translates a table of what each node said about leaders to the model leadership. Each line is a read.
// The table has no writes, but somebody must have elected each leader in it, at an unknown time. So each pair of a
// leader and an epoch becomes a write of unknown outcome, which begins with the first poll. Each read also says whom
// its node took for the leader, from which the checker infers the terms. A poll that got no state is a read that
// failed, so that it counts for outages.

// A view is one node's knowledge about one key.
type view struct{ node, key string }

type keyEpoch struct {
	key   string
	epoch int64
}

const noEpoch = -1

// A poll is a question to one node, with its answer.
type poll struct {
	*Line
	view
	leader string // "" if the node named none
	epoch  int64  // or noEpoch
	// isAnswered is set if the node answered, even if it named no leader.
	isAnswered bool
	// isInStepBack is set if the epoch of this answer or of its node's next one is lower than that of the answer before.
	isInStepBack bool
}

func (p poll) isComplete() bool { return p.isAnswered && p.leader != "" && p.epoch != noEpoch }

// answeredPolls returns the polls in which a node answered.
func (g *flatLog) answeredPolls() []poll {
	return slices.DeleteFunc(g.parsePolls(), func(p poll) bool { return !p.isAnswered })
}

// parsePolls returns the lines in which a node was asked.
func (g *flatLog) parsePolls() (polls []poll) {
	nodes := g.fieldsOf("node")
	keys := g.keyFields()
	leader := g.fieldOf("leader")
	epoch := g.fieldOf("epoch")
	reportsFailure := g.failureTest()
	// Raft libraries such as etcd's report the leader 0 while there is none. In Kafka, 0 is a broker like any other.
	isZeroNobody := slices.Contains(lexicon.Words(epoch), "term") && !slices.ContainsFunc(g.lines, func(line *Line) bool { return joinKey(line, nodes) == "0" })
	areBrokers := len(nodes) == 1 && strings.Contains(vocab.Fold(nodes[0]), "broker")
	polls = make([]poll, 0, len(g.lines))
	nameOf := cell.Memoized(func(name string) string { return nodeName(name, areBrokers) })
	for _, line := range g.lines {
		p := poll{Line: line, leader: nameOf(cell.Word(line.Get(leader))), epoch: noEpoch}
		p.view = view{nameOf(joinKey(line, nodes)), cmp.Or(joinKey(line, keys), "leader")}
		if number, ok := parseCount(line.Get(epoch)); ok {
			p.epoch = number
		}
		if p.leader == "0" && isZeroNobody {
			p.leader = ""
		}
		isEmpty := p.epoch == noEpoch && cell.Word(line.Get(leader)) == "" && cell.Word(line.Get(epoch)) == ""
		// A failed poll may be logged with zeros. Any other epoch is an answer, whatever else its line reports.
		p.isAnswered = !isEmpty && (p.epoch > 0 || !reportsFailure(line) || saysNoLeader(line))
		wasAsked := slices.Contains(pollWords, line.function) && (p.node != "" || reportsFailure(line))
		if line.function != vocab.None && (p.isAnswered || wasAsked) {
			polls = append(polls, p)
		}
	}
	return polls
}

// saysNoLeader reports whether the error of a line is a broker's answer that it knows no leader.
func saysNoLeader(line *Line) bool {
	const leaderNotAvailable = 5 // Kafka's code
	return line.hasField(func(f histories.Field) bool {
		isAboutLeader := slices.Contains(lexicon.Words(cell.Word(f.Value)), "leader") || (f.Value == histories.Int(leaderNotAvailable) && lexicon.SubjectOf(f.Name) == "code")
		return namesOutcome(f.Name) && isAboutLeader
	})
}

// nodeName returns the name of a node, or "" for the ways to say that there is none, such as a spreadsheet's -1.
// Brokers that have only a number are called b1 and so on, as in runs.
func nodeName(name string, isBroker bool) string {
	switch {
	case slices.Contains([]string{"-1", "−1", "(1)", "1-"}, name) || vocab.IsAbsence(name):
		return ""
	case vocab.IsDigits(name) && isBroker:
		return "b" + name
	}
	return name
}

func (g *flatLog) translatePolls() error {
	polls := g.parsePolls()
	if !slices.ContainsFunc(polls, poll.isComplete) {
		return g.lines[0].errorf("expected a leader in the field %s and a number in %s, found no line with both", g.fieldOf("leader"), g.fieldOf("epoch"))
	}
	g.describe("polls of leaders: each line is what one %s said about %s and %s; each election counts as a write of unknown outcome",
		g.fieldOf("node"), g.fieldOf("leader"), g.fieldOf("epoch"))
	g.RecordMapping = g.RecordMapping.With(mapping.Mapping{Fields: map[string]string{"leader": "leader", "epoch": "epoch"}, LeaderPer: mapping.LeaderPerCluster})
	if keys := g.keyFields(); len(keys) > 0 {
		g.RecordMapping.LeaderPer = mapping.LeaderPerKey
		g.addNote("each %s has its own leader, and the order across them is not checked", strings.Join(keys, " and "))
	}
	g.continueEpochs(polls)
	g.doubtLeaderlessNodes(polls)
	// A poller may ask for the keys one after another, and log them with one time. So the order across keys is not checked.
	g.addRecord(g.lines[0], eventRecord(histories.Cluster, "ordered-per-key", histories.List(histories.String("")))...)
	markStepsBack(polls, g.fieldOf("epoch"))
	failed, err := g.addPollOperations(polls)
	if err != nil {
		return err
	}
	if g.MaxStaleness == 0 {
		g.addNote("a node fails once it has been behind for 45 s; for another limit, add a flag such as --max-staleness 10s")
	}
	g.LeftOut["polls that failed or show neither a leader nor a lag, which count only for outages"] += failed
	g.LeftOut["lines that are no polls"] += len(g.lines) - len(polls)
	return nil
}

// addPollOperations adds a write for each elected state, and then a read for each poll. It counts the reads that failed.
func (g *flatLog) addPollOperations(polls []poll) (failed int, err error) {
	states := newElectedStates(polls)
	values := map[electedState]string{}
	pollerOf := cell.Memoized(func(node string) string { return "the poller of " + node })
	earlier := g.translated
	var writes []*Line
	g.translated = make([]*Line, 0, len(polls))
	for _, p := range polls {
		leader, epoch, isEvidence := states.stateShownBy(p)
		process, node, key := textField("process", pollerOf(p.node)), textField("node", p.node), textField("key", p.key)
		if !isEvidence {
			g.addRecord(p.Line, process, textField("f", "read"), node, key, textField("outcome", "fail"))
			failed++
			continue
		}
		if p.node == "" {
			return 0, p.errorf("expected the node that answered in the field %s, found none", g.fieldOf("node"))
		}
		if len(g.Examples) < maxExamples {
			g.addExample(p.Line, "%s names %s as the leader%s in epoch %d", p.node, cmp.Or(leader, "nobody"), strings.TrimSuffix(" of "+p.key, " of leader"), epoch)
		}
		state := electedState{keyEpoch{p.key, epoch}, cmp.Or(leader, vocab.None)}
		value, isWritten := values[state]
		if !isWritten {
			value = fmt.Sprintf("%s/%d", state.leader, epoch)
			values[state] = value
			fields := append(g.appendTimes(nil, g.lines[0]), key, textField("value", value), intField("version", epoch),
				textField("process", fmt.Sprintf("election %d", len(values))), textField("f", "write"), textField("outcome", "unknown"))
			writes = append(writes, p.withFields(g.translatedTable, fields))
		}
		g.addRecord(p.Line, key, textField("value", value), intField("version", epoch), process, textField("f", "read"), node,
			textField("outcome", "ok"), textField("leader", p.leader), intField("epoch", epoch))
	}
	g.translated = slices.Concat(earlier, writes, g.translated)
	for _, record := range g.translated {
		record.word = noWord // one line gives a read and a write, so its word fits neither
	}
	return failed, nil
}

// An electedState is a leader with its epoch.
type electedState struct {
	keyEpoch
	leader string
}

// markStepsBack finds the answers between which a node's epoch went back, whether or not they name a leader. A node
// that starts up may answer with zeros, which are no epoch.
func markStepsBack(polls []poll, epochField string) {
	last := map[view]*poll{}
	for i := range polls {
		p := &polls[i]
		if logged, _ := parseCount(p.Get(epochField)); !p.isComplete() && (!p.isAnswered || logged <= 0) {
			continue
		}
		if before := last[p.view]; before != nil && p.epoch < before.epoch {
			before.isInStepBack = true
			p.isInStepBack = true
		}
		last[p.view] = p
	}
}

// electedStates knows which leader each epoch had, and follows the polls in their order.
type electedStates struct {
	leaders   map[keyEpoch]string
	lastEpoch map[view]int64 // of each leader
	// newest and shown have the newest epoch with a leader so far: of each key, and in each view.
	newest map[string]int64
	shown  map[view]poll
}

func newElectedStates(polls []poll) *electedStates {
	s := &electedStates{leaders: map[keyEpoch]string{}, lastEpoch: map[view]int64{}, newest: map[string]int64{}, shown: map[view]poll{}}
	for _, p := range polls {
		if p.isComplete() {
			s.leaders[keyEpoch{p.key, p.epoch}] = cmp.Or(s.leaders[keyEpoch{p.key, p.epoch}], p.leader)
			s.lastEpoch[view{p.leader, p.key}] = max(s.lastEpoch[view{p.leader, p.key}], p.epoch)
		}
	}
	return s
}

// stateShownBy returns the state that a node had in the next poll. An answer that lacks the leader or the epoch is
// evidence only if it shows a step back, or a lag: another node has already named the leader of a later epoch. Otherwise the node may
// be ahead, as a candidate of Raft is that raises its term in vain.
func (s *electedStates) stateShownBy(p poll) (leader string, epoch int64, isEvidence bool) {
	if p.isComplete() {
		s.newest[p.key] = max(s.newest[p.key], p.epoch)
		s.shown[p.view] = p
		return p.leader, p.epoch, true
	}
	epoch = p.epoch
	if last, hasLed := s.lastEpoch[view{p.leader, p.key}]; hasLed {
		epoch = last
	}
	previous, hasPrevious := s.shown[p.view]
	leader = s.leaders[keyEpoch{p.key, epoch}]
	switch {
	case p.isInStepBack:
	case !p.isAnswered || epoch == noEpoch || epoch >= s.newest[p.key]:
		return "", 0, false
	case hasPrevious && epoch < previous.epoch:
		return "", 0, false
	case hasPrevious && epoch == previous.epoch:
		leader = previous.leader
	}
	return leader, epoch, leader != "" || epoch > 0
}

// doubtLeaderlessNodes doubts a log in which a node names no leader until the end, while another node keeps naming
// one. No read can stand for such an answer, because it is not an older state.
func (g *flatLog) doubtLeaderlessNodes(polls []poll) {
	const defaultPatience = 10 * time.Second
	// A gap has the first and the last of a node's answers without a leader, since its last one with a leader. Only
	// answers count before which some other node has named one again.
	type gap struct{ first, last poll }
	gaps := map[view]*gap{}
	var views []view
	lastNamed := map[string]int{} // the number of the poll, by key
	lastAnswer := map[view]int{}
	for i, p := range polls {
		switch {
		case !p.isAnswered:
			continue
		case p.leader != "":
			lastNamed[p.key] = i + 1
			delete(gaps, p.view)
		case lastNamed[p.key] <= lastAnswer[p.view]:
		case gaps[p.view] == nil:
			gaps[p.view] = &gap{p, p}
			views = append(views, p.view)
		default:
			gaps[p.view].last = p
		}
		lastAnswer[p.view] = i + 1
	}
	for _, v := range views {
		if found := gaps[v]; found != nil && g.timeBetween(found.first.Line, found.last.Line) > cmp.Or(g.MaxStaleness, defaultPatience) {
			g.addDoubt("from line %d to the end, %s names no leader, although another node does for %s; the log cannot show that %[2]s caught up",
				found.first.Line.Line, v.node, timetext.Lag(g.timeBetween(found.first.Line, found.last.Line)))
			return
		}
	}
}

// timeBetween returns the time from one line to another. Numbers without any sign of their unit count as seconds, so
// that a long time is not overlooked.
func (g *flatLog) timeBetween(from, to *Line) time.Duration {
	unit, isKnown := g.timeUnit()
	if !isKnown {
		unit = time.Second
	}
	return time.Duration(nanoseconds(cell.Stamp{Whole: to.at.Whole - from.at.Whole, Part: to.at.Part - from.at.Part}, unit))
}
