package kafkameta

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// One defect usually shows in many differences. A broker that is cut off from the controller names old leaders, goes on
// leading, and leaves its followers out of sync. This file groups findings by the defect that explains them.

// Cause is one defect, with the findings that follow from it.
type Cause struct {
	Text        string   `json:"text"`                  // The defect, in words.
	Nodes       []string `json:"nodes,omitempty"`       // The nodes at fault. There are none if the defect is of the whole cluster.
	Explanation string   `json:"explanation,omitempty"` // What is known of its cause or its danger.
	Remedy      string   `json:"remedy,omitempty"`      // A tested remedy, or that no safe remedy is known.
	Effects     []string `json:"effects,omitempty"`     // The other findings that the defect explains.

	// Roots are the symptoms that show the defect itself, and Consequences are the symptoms that follow from it.
	Roots, Consequences []Symptom `json:"-"`
	// IsHazard means that the defect was found by itself, and not inferred from the way in which copies differ.
	IsHazard bool `json:"-"`
	// Examples are the first differences that the defect explains.
	Examples []Difference `json:"-"`

	// suspects are the copies that the defect makes wrong about topics or leaders. explainsAll is set if any may be.
	suspects    []Source
	explainsAll bool
}

const maxExamples = 20

// IsOfMetadata reports whether the defect makes brokers wrong about topics or leaders.
func (c *Cause) IsOfMetadata() bool { return c.explainsAll || c.suspects != nil }

// Suspects reports whether the defect may make one broker wrong about those.
func (c *Cause) Suspects(broker Source) bool {
	return c.explainsAll || slices.Contains(c.suspects, broker)
}

// Causes groups hazards and differences by defect. If several hazards explain differences, the first explains the others too.
// A cause of differences has NoSafeRemedy, since only the state of a live cluster can show that another one is safe.
func Causes(hazards []Hazard, differences []Difference) (causes []Cause) {
	root := -1
	for _, h := range hazards {
		if h.ExplainsDifferences && root >= 0 {
			causes[root].Effects = append(causes[root].Effects, h.Text)
			causes[root].Consequences = append(causes[root].Consequences, h.Symptoms()...)
			continue
		}
		if h.ExplainsDifferences {
			root = len(causes)
		}
		causes = append(causes, Cause{
			Text: h.Text, Nodes: h.Nodes, Explanation: h.Explanation, Remedy: cmp.Or(h.Remedy, NoSafeRemedy),
			Roots: h.Symptoms(), IsHazard: true, explainsAll: h.ExplainsDifferences,
		})
	}
	var explained, others []Difference
	for _, d := range differences {
		if root >= 0 && !d.IsUnapplied { // the controller has done its part for a value that a broker knows
			explained = append(explained, d)
		} else {
			others = append(others, d)
		}
	}
	if root >= 0 {
		causes[root].Effects = append(causes[root].Effects, Summaries(explained)...)
		causes[root].Consequences = addSymptoms(causes[root].Consequences, explained)
		causes[root].Examples = firstExamples(explained)
	}
	for _, found := range groupByDefect(others) {
		causes = append(causes, found.asCause())
	}
	return causes
}

func firstExamples(differences []Difference) []Difference {
	return slices.Clone(differences[:min(len(differences), maxExamples)])
}

// Explanations returns the explanations of some differences, each once. It leaves out the differences that one of the hazards explains.
func Explanations(differences []Difference, hazards ...Hazard) (texts []string) {
	for _, cause := range Causes(hazards, differences) {
		isOfHazard := slices.ContainsFunc(hazards, func(h Hazard) bool { return h.Text == cause.Text })
		if cause.Explanation != "" && !isOfHazard {
			texts = xslices.AppendNew(texts, cause.Explanation)
		}
	}
	return texts
}

// defect has the differences that have one cause. The roots show it, and the effects follow from those.
type defect struct {
	kind           defectKind
	roots, effects []Difference
	suspects       []Source
	topics         map[string]bool
	// isOfMetadata means that the suspects are wrong about topics or brokers. isOfAllBrokers means that no broker is right.
	isOfMetadata, isOfAllBrokers bool
}

// depth orders differences so that a cause comes before its effects.
func depth(d *Difference) int {
	switch {
	case d.Item.Field.IsSetting():
		return 1
	case d.Item.Field == FieldReplicaTopicID:
		return 2
	case d.Item.Field == FieldReplicaLog && !d.isStrayLog():
		return 3
	case d.Item.Field == FieldActingLeader:
		return 4
	case d.Item.Field.isOfReplica():
		return 5
	}
	return 0
}

func groupByDefect(differences []Difference) (defects []*defect) {
	sorted := bySeriousness(differences)
	slices.SortStableFunc(sorted, func(a, b Difference) int { return cmp.Compare(depth(&a), depth(&b)) })
	for _, d := range sorted {
		kind := d.defectKind()
		hasSameRoot := func(known *defect) bool { return known.kind == kind && known.overlaps(&d) }
		if i := slices.IndexFunc(defects, func(known *defect) bool { return known.explains(&d) && !hasSameRoot(known) }); i >= 0 {
			defects[i].effects = append(defects[i].effects, d)
			continue
		}
		i := slices.IndexFunc(defects, hasSameRoot)
		if i < 0 {
			i = len(defects)
			defects = append(defects, &defect{kind: kind, topics: map[string]bool{}, isOfMetadata: depth(&d) == 0, isOfAllBrokers: d.allBrokersDiffer()})
		}
		defects[i].addRoot(d)
	}
	return defects
}

func (f *defect) addRoot(d Difference) {
	f.roots = append(f.roots, d)
	f.topics[d.Item.Topic] = true
	for _, source := range d.Differing {
		f.suspects = xslices.AppendNew(f.suspects, source)
	}
}

func (f *defect) isSuspect(source Source) bool { return slices.Contains(f.suspects, source) }

// overlaps reports whether a difference is about one of the defect's suspects, or about the same leader.
func (f *defect) overlaps(d *Difference) bool {
	return slices.ContainsFunc(d.Differing, f.isSuspect) || (d.Leader.Name != "" && d.Leader == f.roots[0].Leader)
}

// explains reports whether a difference is likely to end with the defect.
func (f *defect) explains(d *Difference) bool {
	if d.IsUnapplied || d.Item.Field == FieldReplicaTopicID || f.roots[0].Item.Field.IsSetting() {
		return false
	}
	// A broker that lacks the controller's updates may be wrong on any topic. Other defects concern only their own topics.
	isInReach := (f.isOfMetadata && !f.isOfAllBrokers) || f.topics[d.Item.Topic]
	isBySuspects := !slices.ContainsFunc(d.Differing, func(source Source) bool { return !f.isSuspect(source) })
	isByLeader := d.Leader.Name != "" && f.roots[0].Item.Field != FieldShortISR && f.isSuspect(d.Leader)
	return isInReach && (isBySuspects || isByLeader)
}

func (f *defect) asCause() Cause {
	slices.SortFunc(f.suspects, compareSources)
	sentences := append(Summaries(f.roots), Summaries(f.effects)...)
	cause := Cause{Text: sentences[0], Explanation: explanations[f.kind], Remedy: NoSafeRemedy, Effects: sentences[1:]}
	cause.Roots = addSymptoms(nil, f.roots)
	cause.Consequences = addSymptoms(nil, f.effects)
	cause.Examples = firstExamples(append(firstExamples(f.roots), firstExamples(f.effects)...))
	cause.Nodes = xslices.ConvertAll(f.suspects, func(s Source) string { return s.Name })
	// What all brokers have wrong is the fault of none of them.
	if f.isOfMetadata && f.isOfAllBrokers && len(f.suspects) > 1 {
		cause.blame("")
	}
	if f.isOfMetadata || f.roots[0].Item.Field == FieldActingLeader {
		cause.suspects = f.suspects
		cause.explainsAll = f.kind == tie
	}
	// One leader that nobody reaches is more likely than several followers that fail at once.
	leader := f.roots[0].Leader
	hasOneLeader := leader.Name != "" && !slices.ContainsFunc(f.roots, func(d Difference) bool { return d.Leader != leader })
	if hasOneLeader && len(f.suspects) > 1 {
		cause.Text = "divergent: " + nameSources(f.suspects) + " copy no records from their leader, " + leader.Name
		cause.Effects = sentences
		cause.blame(leader.Name)
	}
	return cause
}

// blame puts another node in the place of the nodes that differ, whose symptoms become consequences. "" blames no node.
func (c *Cause) blame(node string) {
	c.Nodes = nil
	if node != "" {
		c.Nodes = []string{node}
	}
	c.Consequences = append(c.Consequences, c.Roots...)
	c.Roots = []Symptom{{Kind: c.Roots[0].Kind, Node: node}}
}
