package histories

import (
	"regexp"
	"slices"
	"strings"
)

// This file reads what the events of other tools, and of our earlier releases, say about a fault.
// No other code infers anything from the name of a fault.

// wordInName matches the words of names such as kill-leader, kill_node, killNode and SIGKILL.
var wordInName = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+`)

// traitsByWord match whole words of a name, which are in lower case and joined by hyphens.
var traitsByWord = []struct {
	words  string
	traits Traits
}{
	{"kill kills killed killer killing killall pkill sigkill", Restarts | Kills},
	{"power-loss", Restarts | Kills | CutsPower},
	{"torn-power-loss", Tears},
	{"wipe-disk", Restarts | Kills | Wipes},
	{"replace replaced", Restarts | Kills | Wipes | Removes},
	{"remove removed", Removes},
	{"upgrade upgraded", Restarts},
	{"pause paused pauser", Pauses},
	{"isolate isolated halves", Cuts},
}

// traitGuessCache remembers the results of guessTraits, which is slow. A history has many faults with few names.
type traitGuessCache map[string]Traits

func (g traitGuessCache) guess(name string) Traits {
	traits, isKnown := g[name]
	if !isKnown {
		traits = guessTraits(name)
		g[name] = traits
	}
	return traits
}

// killWithoutProcess matches names such as kill-session and kill-zk-connections, whose targets stay alive.
var killWithoutProcess = regexp.MustCompile(`-(session|connection|lease)s?-`)

// guessTraits returns the traits that the name of a fault suggests.
func guessTraits(name string) (t Traits) {
	name = "-" + strings.ToLower(strings.Join(wordInName.FindAllString(name, -1), "-")) + "-"
	for _, entry := range traitsByWord {
		for word := range strings.FieldsSeq(entry.words) {
			if strings.Contains(name, "-"+word+"-") {
				t |= entry.traits
			}
		}
	}
	if t == Restarts|Kills && killWithoutProcess.MatchString(name) {
		t = 0
	}
	if name != "-cut-" && name != "-power-cut-" && strings.HasSuffix(name, "-cut-") { // as in broker-cut
		t |= Cuts
	}
	return t
}

// partitionsOneNode reports whether a fault is a partition that names one node, which is then the one
// that is cut off. If it names several, they may be either side, or the ends of a link.
func partitionsOneNode(f Fault) bool {
	return len(f.Targets) == 1 && slices.Contains([]string{"partition", "network-partition", "partition-node", "partition-leader"}, f.Name)
}

// nodeName returns the name of a node, which may be a number or a keyword.
func nodeName(v Value) (string, bool) {
	if name, ok := v.Name(); ok {
		return name, true
	}
	return numberAsName(v)
}

// nodeNames returns nil unless each value names a node. Keywords do so only if all are keywords:
// in [:killed "n1"] the first is a remark.
func nodeNames(values []Value) (names []string) {
	for _, v := range values {
		name, ok := nodeName(v)
		if !ok || (v.kind == KeywordKind) != (values[0].kind == KeywordKind) {
			return nil
		}
		names = append(names, name)
	}
	return names
}

// parseTargets returns the nodes in a list, or in a map from nodes to results. A map with keywords as
// keys has options instead.
func parseTargets(v Value) []string {
	nodes, _ := v.Elements()
	results, _ := v.Pairs()
	for _, r := range results {
		if r.Key.kind == KeywordKind {
			return nil
		}
		nodes = append(nodes, r.Key)
	}
	return nodeNames(nodes)
}

// parseGrudge returns the partition that Jepsen records as [:isolated GRUDGE], or in early versions as
// "Cut off GRUDGE". A grudge maps each node to those that it does not hear.
func parseGrudge(v Value) (grudge []Pair) {
	if text, ok := v.AsString(); ok {
		if text, ok = strings.CutPrefix(text, "Cut off "); ok {
			v, _ = ParseEDN(text)
			grudge, _ = v.Pairs()
		}
	} else if parts, _ := v.Elements(); len(parts) == 2 {
		if name, _ := parts[0].Name(); name == "isolated" {
			grudge, _ = parts[1].Pairs()
		}
	}
	return grudge
}

// isolatedNodes returns the nodes that hear fewer than half of the nodes in a grudge, themselves
// included. In a ring or around a bridge there are none.
func isolatedNodes(grudge []Pair) (nodes []string) {
	all := map[string]bool{}
	numBlocked := map[string]int{}
	for _, p := range grudge {
		node, ok := nodeName(p.Key)
		others, _ := p.Value.Elements()
		names := nodeNames(others)
		if !ok || len(names) < len(others) {
			return nil
		}
		all[node] = true
		numBlocked[node] = len(names)
		for _, name := range names {
			all[name] = true
		}
	}
	for node, n := range numBlocked {
		if 2*n > len(all) {
			nodes = append(nodes, node)
		}
	}
	slices.Sort(nodes)
	return nodes
}
