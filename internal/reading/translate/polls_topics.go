package translate

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// The epochs of a topic begin again at 0 when it is deleted and created again. This file renumbers them so that they
// keep rising. A node that stays with the deleted topic then lags, and a node that returns to it goes back.

// continueEpochs renumbers the epochs of each topic that was created again. If the deleted topic reached epoch 4, the
// new topic's epoch 0 becomes 5. An incarnation is the polls of one key between a creation and the next one.
func continueEpochs(o *output, log *pollLog) {
	hasIDs := o.Has(vocab.TopicID)
	if !hasIDs && hasRaftTerms(o.Plan) { // which never begin again
		return
	}
	byKey := make([][]*leaderPoll, len(log.keys.Values))
	for i := range log.polls {
		if p := &log.polls[i]; p.epoch != noEpoch {
			byKey[p.key] = append(byKey[p.key], p)
		}
	}
	needsDoubt := !hasIDs
	for key, polls := range byKey {
		incarnations := groupByRestarts(polls)
		if hasIDs {
			incarnations = groupByTopicID(o.Plan, polls)
		}
		if len(incarnations) < 2 {
			continue
		}
		if needsDoubt {
			o.Doubt("from line %d on, the epoch of %s begins again at every node; the log cannot show whether the topic was created again, so record its topic_id",
				o.Table.Line(incarnations[1][0].request.Last()), log.keys.Values[key])
			needsDoubt = false
		}
		o.Note("the epochs of a topic that is created again are counted on from those of the deleted one")
		next := int64(0)
		for _, incarnation := range incarnations {
			first := next
			for _, p := range incarnation {
				p.epoch += first
				next = max(next, p.epoch+1)
			}
		}
	}
}

// groupByTopicID returns the polls of each id, the oldest id first. A poll without an id belongs to its node's last one.
func groupByTopicID(decided *plan.Plan, polls []*leaderPoll) (incarnations [][]*leaderPoll) {
	var order []string
	byID := map[string][]*leaderPoll{}
	lastID := map[int32]string{}
	hasMoved := map[[2]string]bool{}
	for _, p := range polls {
		previous := lastID[p.node]
		id := cmp.Or(decided.Name(*p.request, vocab.TopicID), previous, cmp.Or(order...))
		if byID[id] == nil {
			order = append(order, id)
		}
		// The first poll may already show the new id, while another node is still to move there.
		from := slices.Index(order, previous)
		to := slices.Index(order, id)
		if previous != "" && to < from && !hasMoved[[2]string{id, previous}] {
			order[from], order[to] = order[to], order[from]
		}
		hasMoved[[2]string{previous, id}] = true
		lastID[p.node] = id
		byID[id] = append(byID[id], p)
	}
	return xslices.ConvertAll(order, func(id string) []*leaderPoll { return byID[id] })
}

// groupByRestarts returns the polls before and after each return to epoch 0. It returns nil unless all nodes
// returned equally often, since a node that does so alone has lost its state.
func groupByRestarts(polls []*leaderPoll) (incarnations [][]*leaderPoll) {
	restarts := map[int32]int{}
	latest := map[int32]int64{}
	for _, p := range polls {
		if p.isComplete() {
			if p.epoch == 0 && latest[p.node] > 0 {
				restarts[p.node]++
			}
			latest[p.node] = p.epoch
		}
		if len(incarnations) == restarts[p.node] {
			incarnations = append(incarnations, nil)
		}
		incarnations[restarts[p.node]] = append(incarnations[restarts[p.node]], p)
	}
	for node := range latest {
		if restarts[node] != len(incarnations)-1 {
			return nil
		}
	}
	return incarnations
}
