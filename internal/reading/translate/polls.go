package translate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file translates a table of what each node said about leaders to the model leadership. Each line is a read.
// The table has no writes, but somebody must have elected each leader in it, at an unknown time. So each pair of a
// leader and an epoch becomes a write of unknown outcome, which begins with the first poll. Each read also says whom
// its node took for the leader, from which the checker infers the terms. A poll that got no state is a read that
// failed, so that it counts for outages.

// A pollLog has the polls in the order of their times, and the names of their nodes and keys.
type pollLog struct {
	polls       []leaderPoll
	nodes, keys table.Dictionary[string]
}

// A view is one node's knowledge about one key.
type view struct{ node, key int32 }

const (
	// nobody is the number of the node without a name.
	nobody  = 0
	noEpoch = -1
	// wholeCluster is the key of polls that name none.
	wholeCluster = "the cluster"
)

// A leaderPoll is a question to one node, with its answer.
type leaderPoll struct {
	request *plan.Request
	at      plan.Span
	view
	epoch  int64
	leader int32
	// isAnswered is set if the node answered, even if it named no leader.
	isAnswered bool
	// isInStepBack is set if the epoch of this answer or of its node's next one is lower than in the answer before.
	isInStepBack bool
}

func (p leaderPoll) isComplete() bool { return p.leader != nobody && p.epoch != noEpoch }

// The functions of the operations have no word, since one line may give a read and a write.
var (
	pollRead     = &plan.Function{Name: "read"}
	electedWrite = &plan.Function{Name: "write"}
)

func translatePolls(o *output, requests []plan.Request) error {
	log, err := readPolls(o, requests)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(log.polls, leaderPoll.isComplete) {
		return o.Table.Errorf(0, "expected a leader in the field %s and a number in %s, found no line with both", o.Fields[vocab.Leader], o.Fields[vocab.Epoch])
	}
	continueEpochs(o, log)
	doubtLeaderlessNodes(o, log)
	// A poller may ask for the keys one after another, and log them with one time. So the order across keys is not checked.
	first := log.polls[0]
	perKey := histories.Event{Time: first.at.Call, Process: histories.Cluster, F: "ordered-per-key", Value: histories.List(histories.String(""))}
	if err := o.addEvent(*first.request, perKey); err != nil {
		return err
	}
	return addPollOperations(o, log)
}

func readPolls(o *output, requests []plan.Request) (*pollLog, error) {
	log := &pollLog{polls: make([]leaderPoll, 0, len(requests))}
	log.nodes.Number("")
	areBrokers := strings.Contains(vocab.Fold(o.Fields[vocab.Node].String()), "broker")
	numberOf := cell.Memoized(func(name string) int32 {
		number, _ := log.nodes.Number(polledNodeName(name, areBrokers))
		return number
	})
	// Raft libraries such as etcd's report the leader 0 while there is none. In Kafka, 0 is a broker like any other.
	isZeroNobody := hasRaftTerms(o.Plan) && !slices.ContainsFunc(requests, func(r plan.Request) bool { return o.Plan.Name(r, vocab.Node) == "0" })
	meansNobody := cell.Memoized(func(leader string) bool {
		return (leader == "0" && isZeroNobody) || o.MeaningOf(histories.String(leader)) >= vocab.Absent
	})
	for i, r := range requests {
		at, err := o.span(r)
		if err != nil {
			return nil, err
		}
		p := leaderPoll{request: &requests[i], at: at, epoch: noEpoch}
		p.node = numberOf(o.Plan.Name(r, vocab.Node))
		p.key, _ = log.keys.Number(cmp.Or(o.Plan.Name(r, vocab.Scope, vocab.Key), wholeCluster))
		leader, logged := o.Plan.Name(r, vocab.Leader), o.Get(r, vocab.Epoch)
		epoch, hasEpoch := plan.ParseCount(logged)
		isEmpty := leader == "" && cell.Word(logged) == ""
		// A failed poll may be logged with zeros. Any other epoch is an answer, whatever else its line reports.
		p.isAnswered = !isEmpty && (epoch > 0 || r.Succeeded() || saysNoLeader(o.Plan, r))
		if p.isAnswered && hasEpoch {
			p.epoch = epoch
		}
		if p.isAnswered && !meansNobody(leader) {
			p.leader = numberOf(leader)
		}
		log.polls = append(log.polls, p)
	}
	slices.SortFunc(log.polls, func(a, b leaderPoll) int {
		return cmp.Or(cmp.Compare(a.at.Call, b.at.Call), cmp.Compare(a.request.Call, b.request.Call))
	})
	return log, nil
}

func hasRaftTerms(p *plan.Plan) bool {
	return slices.Contains(lexicon.Words(p.Fields[vocab.Epoch].String()), "term")
}

// saysNoLeader reports whether the error of a poll is a broker's answer that it knows no leader.
func saysNoLeader(p *plan.Plan, r plan.Request) bool {
	const leaderNotAvailable = "5" // Kafka's code
	words := lexicon.Words(p.Name(r, vocab.Error, vocab.Outcome))
	return slices.Contains(words, "leader") || slices.Contains(words, leaderNotAvailable)
}

// polledNodeName returns the name of a node, or "" for the ways to say that there is none, such as a spreadsheet's -1.
// Brokers that have only a number are called b1 and so on, as in runs.
func polledNodeName(name string, isBroker bool) string {
	switch {
	case slices.Contains([]string{"-1", "−1", "(1)", "1-"}, name) || vocab.Fold(name) == "":
		return ""
	case vocab.IsDigits(name) && isBroker:
		return "b" + name
	}
	return name
}

// addPollOperations adds a read for each poll, and a write for each state that they show.
func addPollOperations(o *output, log *pollLog) error {
	markStepsBack(o.Plan, log.polls)
	states := newElectedStates(log.polls)
	values := map[electedState]histories.Value{}
	pollerOf := cell.Memoized(func(node string) string { return "the poller of " + node })
	hasKeys := o.Has(vocab.Scope) || o.Has(vocab.Key)
	shown := 0
	for _, p := range log.polls {
		node, key := log.nodes.Values[p.node], log.keys.Values[p.key]
		r := *p.request
		read := operation{client: pollerOf(node), at: p.at, f: pollRead.Name, key: histories.String(key), node: node, outcome: histories.Fail}
		if state, isEvidence := states.shownBy(p); isEvidence {
			if p.node == nobody {
				return o.Table.Errorf(r.Last(), "expected the node that answered in the field %s, found none", o.Fields[vocab.Node])
			}
			leader := log.nodes.Values[state.leader]
			shown++
			if o.wantsExample(r) {
				o.addExample(r, "%s names %s as the leader%s in epoch %d", node, cmp.Or(leader, "nobody"), strings.TrimSuffix(" of "+key, " of "+wholeCluster), state.epoch)
			}
			read.version = histories.At(state.epoch)
			if values[state].IsNil() {
				values[state] = histories.String(fmt.Sprintf("%s/%d", cmp.Or(leader, vocab.None), state.epoch))
				r.Function = electedWrite
				write := operation{
					client: fmt.Sprintf("election %d", len(values)), at: log.polls[0].at, f: electedWrite.Name,
					key: read.key, argument: values[state], version: read.version, outcome: histories.Info,
				}
				if err := o.addOperation(r, write); err != nil {
					return err
				}
			}
			read.result, read.outcome = values[state], histories.OK
			read.said = histories.RoleAnswer{Leader: log.nodes.Values[p.leader], Epoch: read.version, IsOfKey: hasKeys}
		}
		r.Function = pollRead
		if err := o.addOperation(r, read); err != nil {
			return err
		}
	}
	o.LeaveOut("polls that failed or show neither a leader nor a lag, which count only for outages", len(log.polls)-shown)
	return nil
}
