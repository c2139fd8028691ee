package rolelines

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// An application may elect a leader for each of its shards. We track only one role for each instance,
// so we would then report overlaps that are none, and miss real ones. This file detects such
// applications. The evidence is two lines that claim the lead at the same time, and differ in a word:
//
//	a1: 10:00:01 became leader of orders in term 4
//	a1: 10:00:02 became leader of billing in term 5
//
// Times and terms differ too. But only the name of a shard comes up again when another instance takes
// over.

var (
	wordPattern = regexp.MustCompile(`[\pL\pN]+(?:[-_.:/][\pL\pN]+)*`)
	// timePattern matches a word that is a date or a time of day, as in 2026-03-02, 10:00:01,
	// 1772445601.5 or klog's I0302.
	timePattern = regexp.MustCompile(`\d:\d\d|\d{4}[-/]\d\d|^\d{10}|^[IWE]\d{4}$`)
	// shardPattern matches a phrase that says outright what it names.
	shardPattern = regexp.MustCompile(`(?i)\b(shard|partition)(_?id)?[\W_]*[\pL\pN]+([-_.]\d+)?$`)
)

// maxLabels limits the words and pairs that a shardWatch keeps, in case an instance keeps printing
// new ones.
const maxLabels = 256

// label is a word of a line that may name a shard. phrase is the text from the word before it to its
// own end.
type label struct{ word, phrase, line string }

// shardWatch looks at the lines of all instances.
type shardWatch struct {
	mu sync.Mutex
	// inForce has the words of the first line by which each instance leads now.
	inForce map[string][]label
	// rivals are the pairs of words in which two such lines differed.
	rivals [][2]label
	// ledBy maps a word to the instances that printed it in a line that matched leads. resigned has
	// the words that later appeared in a line that matched resigns.
	ledBy    map[string][]string
	resigned map[string]bool
	// hasBegun is set once faults may come, after which two leaders are no sign of shards.
	hasBegun bool
}

func newShardWatch() *shardWatch {
	return &shardWatch{inForce: map[string][]label{}, ledBy: map[string][]string{}, resigned: map[string]bool{}}
}

// labelsIn returns the words of a line, except for times and the instance's own name.
func labelsIn(line, instance string) (labels []label) {
	before := 0
	for _, at := range wordPattern.FindAllStringIndex(line, -1) {
		word := line[at[0]:at[1]]
		if word == instance || timePattern.MatchString(word) {
			before = at[1]
			continue
		}
		labels = append(labels, label{word, strings.TrimSpace(line[before:at[1]]), line})
		before = at[0]
	}
	return labels
}

// add notes a line in which an instance took or gave up the lead.
func (w *shardWatch) add(instance string, kind systems.RoleSignKind, line string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	labels := labelsIn(line, instance)
	if kind == systems.Following {
		delete(w.inForce, instance)
		for _, l := range labels {
			if w.ledBy[l.word] != nil {
				w.resigned[l.word] = true
			}
		}
		return
	}
	for _, l := range labels {
		if leaders := w.ledBy[l.word]; !slices.Contains(leaders, instance) && (leaders != nil || len(w.ledBy) < maxLabels) {
			w.ledBy[l.word] = append(leaders, instance)
		}
	}
	for _, leader := range slices.Sorted(maps.Keys(w.inForce)) {
		if leader == instance || !w.hasBegun {
			w.addRivals(w.inForce[leader], labels)
		}
	}
	if w.inForce[instance] == nil {
		w.inForce[instance] = labels
	}
}

// addRivals notes the words in which two lines differ, if the lines have the same number of words.
func (w *shardWatch) addRivals(earlier, later []label) {
	if len(earlier) != len(later) {
		return
	}
	for i := range earlier {
		if earlier[i].word != later[i].word && len(w.rivals) < maxLabels {
			w.rivals = append(w.rivals, [2]label{earlier[i], later[i]})
		}
	}
}

func (w *shardWatch) endProcess(instance string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.inForce, instance)
}

func (w *shardWatch) beginRun() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.hasBegun = true
}

// shards returns two labels that may be the names of shards, or nil. areLikely is set if the lines
// call them shards or partitions, or if one label has moved to another instance and was named when it
// was given up. Otherwise they may be the numbers of heartbeats, which each instance counts anew.
func (w *shardWatch) shards() (two []label, areLikely bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	hasMoved := func(l label) bool { return len(w.ledBy[l.word]) > 1 }
	for _, pair := range w.rivals {
		isCalledShard := shardPattern.MatchString(pair[0].phrase)
		wasHandedOver := slices.ContainsFunc(pair[:], func(l label) bool { return hasMoved(l) && w.resigned[l.word] })
		areNames := !strings.ContainsAny(pair[0].word+pair[1].word, "0123456789")
		switch {
		case isCalledShard, wasHandedOver && (areNames || (w.resigned[pair[0].word] && w.resigned[pair[1].word])):
			return pair[:], true
		case two == nil && slices.ContainsFunc(pair[:], hasMoved):
			two = pair[:]
		}
	}
	return two, false
}

// shardAdvice says how to test the first of two shards alone.
func (p Patterns) shardAdvice(two []label) string {
	leads := p.Leads
	if strings.Contains(leads, "|") {
		leads = "(?:" + leads + ")"
	}
	for _, text := range []string{two[0].phrase, two[0].word} {
		shard := `\b` + regexp.QuoteMeta(text) + `\b`
		for _, pattern := range []string{leads + ".*" + shard, shard + ".*" + leads} {
			narrowed, err := regexp.Compile(withName(pattern, `\S+`))
			if err == nil && narrowed.MatchString(two[0].line) && !narrowed.MatchString(two[1].line) {
				return fmt.Sprintf("Test one shard at a time: write leads: '%s', and narrow resigns and works likewise", strings.ReplaceAll(pattern, "'", "''"))
			}
		}
	}
	return fmt.Sprintf("Test one shard at a time: let leads, resigns and works match only lines with %q", two[0].phrase)
}
