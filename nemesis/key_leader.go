package nemesis

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/english"
	"github.com/stalemate-io/stalemate/systems"
)

// keyLeaderTarget is the leader of the key that the fault names, or else the node that leads most keys.
var keyLeaderTarget = target{name: AtKeyLeader}

// maxKeysInMessage is how many keys a sentence names.
const maxKeysInMessage = 4

func keyLeadersNeeded(s systems.Shape) error {
	if !s.KeyLeaders {
		return errors.New("the clients of this workload use no key that has a leader of its own")
	}
	return nil
}

// chooseKeyLeader chooses the leader of a key. who names it together with its keys.
func (a aim) chooseKeyLeader(ctx context.Context) (node, subject string, err error) {
	if a.keyLeaders == nil {
		return "", "", ErrNoLeader
	}
	var leaders map[string]string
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

// nodesLeadingMostKeys returns the nodes that lead most keys, apart from those that are spared.
func nodesLeadingMostKeys(keysOf map[string][]string, spared []string) []string {
	nodes := without(slices.Sorted(maps.Keys(keysOf)), spared...)
	maxKeys := 0
	for _, node := range nodes {
		maxKeys = max(maxKeys, len(keysOf[node]))
	}
	return slices.DeleteFunc(nodes, func(node string) bool { return len(keysOf[node]) < maxKeys })
}

// anyLeadsKey reports whether one of some nodes is known to lead a key.
func (n *Nemesis) anyLeadsKey(nodes []string) bool {
	if n.KeyLeaders == nil {
		return false
	}
	for _, leader := range n.KeyLeaders() {
		if slices.Contains(nodes, leader) {
			return true
		}
	}
	return false
}

// addKeyLeaderFaults adds, for each fault at the leader of the cluster, the same action at the leader of
// a key.
func (s Settings) addKeyLeaderFaults(faults []Fault) []Fault {
	if s.Shape == nil || !s.Shape.KeyLeaders {
		return faults
	}
	return append(faults, filterFaults(Catalog(s), func(candidate Fault) bool {
		return candidate.target == AtKeyLeader &&
			slices.ContainsFunc(faults, func(f Fault) bool { return f.target == AtLeader && f.Action() == candidate.Action() })
	})...)
}

// shuffleFaultOrder returns the order in which faults are used once each. Those at the leader of a key come first,
// since a short run that has time for one fault tests most with such a one.
func shuffleFaultOrder(faults []Fault, rng *rand.Rand) []int {
	var first, rest, last []int
	for _, i := range rng.Perm(len(faults)) {
		if faults[i].target == AtKeyLeader {
			first = append(first, i)
		} else if faults[i].action.expiresLeases { // whose length follows from the others
			last = append(last, i)
		} else {
			rest = append(rest, i)
		}
	}
	return slices.Concat(first, rest, last)
}
