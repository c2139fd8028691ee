package nemesis

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// In some systems each key has a leader of its own, besides the leader of the whole cluster. For
// example, each Kafka partition is a key that one broker leads, while the controller leads the
// cluster. This file implements the target "key-leader", as in the fault kill-key-leader.

// keyLeaderTarget selects the leader of the key that the user has named, or else the node that
// leads the most keys. chooseKeyLeader makes that choice.
var keyLeaderTarget = target{name: AtKeyLeader}

// maxKeysInMessage is how many keys a message lists by name.
const maxKeysInMessage = 4

// keyLeadersNeeded returns an error if a cluster of this shape has no leaders of keys.
func keyLeadersNeeded(s systems.Shape) error {
	if !s.KeyLeaders {
		return errors.New("the clients of this workload use no key that has a leader of its own")
	}
	return nil
}

// chooseKeyLeader returns the node that a fault should hit. If the user has named a key (a.key),
// the result is that key's leader. Otherwise it is one of the nodes that lead the most keys. Nodes
// that other faults have already hit (a.spared) are never chosen.
//
// subject names the node for the fault's description, as in "b2, the leader of t-0 and t-3,".
func (a aim) chooseKeyLeader(ctx context.Context) (node, subject string, err error) {
	if a.keyLeaders == nil {
		return "", "", ErrNoLeader
	}
	var leaders map[string]string
	// Poll until some key has a leader. Only awaitLeader's retries are needed, not its result.
	_, err = awaitLeader(ctx, func(context.Context) (string, error) {
		leaders = a.keyLeaders()
		if len(leaders) == 0 {
			return "", errors.New("no key has one")
		}
		return "", nil
	})
	if err != nil {
		return "", "", err
	}
	keysOf := map[string][]string{}
	keys := slices.Sorted(maps.Keys(leaders))
	for _, key := range keys {
		keysOf[leaders[key]] = append(keysOf[leaders[key]], key)
	}
	candidates := nodesLeadingMostKeys(keysOf, a.spared)
	if a.key != "" {
		if leaders[a.key] == "" {
			return "", "", fmt.Errorf("no key %.40q has a leader: expected one such as %s", a.key, strings.Join(keys[:min(len(keys), maxKeysInMessage)], ", "))
		}
		candidates = []string{leaders[a.key]}
	}
	// a.one picks one candidate, or none if all of them are spared.
	chosen := a.one(candidates)
	if len(chosen) == 0 {
		return "", "", errNoTarget
	}
	node = chosen[0]
	ledKeys := english.List(keysOf[node])
	if n := len(keysOf[node]); n > maxKeysInMessage {
		ledKeys = fmt.Sprint(n, " keys")
	}
	return node, node + ", the leader of " + ledKeys + ",", nil
}

// nodesLeadingMostKeys returns the nodes that lead the highest number of keys, ignoring the nodes
// in spared. keysOf maps each node to the keys that it leads.
func nodesLeadingMostKeys(keysOf map[string][]string, spared []string) []string {
	nodes := without(slices.Sorted(maps.Keys(keysOf)), spared...)
	maxKeys := 0
	for _, node := range nodes {
		maxKeys = max(maxKeys, len(keysOf[node]))
	}
	return slices.DeleteFunc(nodes, func(node string) bool { return len(keysOf[node]) < maxKeys })
}

// anyLeadsKey reports whether one of the nodes is known to lead a key.
func (n *Nemesis) anyLeadsKey(nodes []string) bool {
	if n.KeyLeaders == nil {
		return false
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(n.KeyLeaders())), func(leader string) bool { return slices.Contains(nodes, leader) })
}

// addKeyLeaderFaults appends, for each fault at the cluster's leader, the same action at the leader
// of a key. For example, kill-leader adds kill-key-leader. It adds nothing if keys have no leaders.
func (s Settings) addKeyLeaderFaults(faults []Fault) []Fault {
	if s.Shape == nil || !s.Shape.KeyLeaders {
		return faults
	}
	return append(faults, xslices.Filter(Catalog(s), func(candidate Fault) bool {
		return candidate.target == AtKeyLeader &&
			slices.ContainsFunc(faults, func(f Fault) bool { return f.target == AtLeader && f.Action() == candidate.Action() })
	})...)
}

// shuffleFaultOrder returns the indexes of the faults in random order, for one round in which each
// is used once. Faults at the leader of a key come first, because they test the most if a short run
// has time for only one fault. ExpireStandbys comes last, because its length is derived from the
// failovers that the other faults cause.
func shuffleFaultOrder(faults []Fault, rng *rand.Rand) []int {
	var first, rest, last []int
	for _, i := range rng.Perm(len(faults)) {
		if faults[i].target == AtKeyLeader {
			first = append(first, i)
		} else if faults[i].action.expiresLeases {
			last = append(last, i)
		} else {
			rest = append(rest, i)
		}
	}
	return slices.Concat(first, rest, last)
}
