package histories

import (
	"regexp"
	"slices"
	"strings"
)

// The faults of other tools, such as Jepsen, and any others without the field "traits" do not declare their
// Traits (whether they kill, pause or disconnect their targets). This file guesses the traits from
// a fault's name, and finds the targets in the event's value. No other code infers anything from
// the name of a fault.

// wordInName matches the words of names such as kill-leader, kill_node, killNode and SIGKILL.
var wordInName = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+`)

// traitsByWord gives the traits that a word in a fault's name implies. Each entry lists
// alternatives, separated by spaces. They must match whole words of the name, after guessTraits has
// put it into lower case and joined its words with hyphens.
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

// traitGuessCache caches the results of guessTraits, which is slow. A history has many faults, but
// only a few different names.
type traitGuessCache map[string]Traits

func (g traitGuessCache) guess(name string) Traits {
	traits, isKnown := g[name]
	if !isKnown {
		traits = guessTraits(name)
		g[name] = traits
	}
	return traits
}

// killWithoutProcess matches names such as kill-session and kill-zk-connections. They contain
// "kill", but the target's process stays alive.
var killWithoutProcess = regexp.MustCompile(`-(session|connection|lease)s?-`)

// guessTraits returns the traits that the name of a fault suggests.
func guessTraits(name string) (t Traits) {
	// killNode becomes "-kill-node-", so that every word has a hyphen on both sides.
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
	// A name such as broker-cut says what is disconnected. "cut" alone is too vague, and a power cut
	// is no network fault.
	if strings.HasSuffix(name, "-cut-") && name != "-cut-" && name != "-power-cut-" {
		t |= Cuts
	}
	return t
}

// partitionsOneNode reports whether f is a network partition with exactly one target, which must
// then be the node that is cut off. With several targets we cannot tell: they may be either side of
// the partition, or the two ends of a broken link.
func partitionsOneNode(f Fault) bool {
	return len(f.Targets) == 1 && slices.Contains([]string{"partition", "network-partition", "partition-node", "partition-leader"}, f.Name)
}

// nodeName converts a string, keyword or number into a node's name. It returns false for other
// values.
func nodeName(v Value) (string, bool) {
	if name, ok := v.Name(); ok {
		return name, true
	}
	return numberAsName(v)
}

// nodeNames converts values into names of nodes, and returns nil if any value is not a name. It
// also returns nil for a mix of keywords and other values: in [:killed "n1"], :killed is a remark
// and not a node.
func nodeNames(values []Value) (names []string) {
	for _, v := range values {
		name, ok := nodeName(v)
		isMixed := (v.kind == KeywordKind) != (values[0].kind == KeywordKind)
		if !ok || isMixed {
			return nil
		}
		names = append(names, name)
	}
	return names
}

// parseTargets returns the nodes in the value of a fault's event. That is a list of nodes, or a map
// from nodes to results, such as {"n1" :killed}. A map with keywords as keys holds options, and so
// yields no targets.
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

// parseGrudge returns the grudge in the value of an event, or nil. A grudge is Jepsen's description
// of a network partition: it maps each node to the nodes whose packets it drops. Jepsen records it
// as [:isolated GRUDGE], and in early versions as the string "Cut off GRUDGE".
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

// isolatedNodes returns the sorted nodes that, in a grudge, drop the packets of more than half of
// all nodes. For example, if n1 and n2 are split from n3, n4 and n5, it returns n1 and n2. In
// Jepsen's ring and bridge partitions every node still hears a majority, so it returns none.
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
