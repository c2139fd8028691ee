package hunt

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// One bug shows in several ways. If a new leader lacks a write, clients may see that the write is lost,
// or only that no order explains their reads, or only a stale read before the key is written again.
// What these share is who was wrong. So symptoms with the same culprit are one finding.
// One bug may still count twice, for example if it also crashes a node.

// A Culprit is the kind of node that gave wrong answers.
type Culprit string

const (
	presentLeader Culprit = "the leader"
	deposedLeader Culprit = "a deposed leader"
	otherNode     Culprit = "another node"
)

// culpritOf returns who served most episodes on a read path, or on all if path is empty.
func culpritOf(v *verdicts.Verdict, path string, diverged bool) Culprit {
	episodes := map[Culprit]int{}
	for _, e := range v.Episodes {
		switch {
		case path != "" && path != verdicts.Together && e.Path != path:
		case e.DeposedLeader:
			episodes[deposedLeader]++
		case ledDuring(e, v.Leaders):
			episodes[presentLeader]++
		default:
			episodes[otherNode]++
		}
	}
	switch {
	case episodes[deposedLeader] > episodes[presentLeader]:
		return deposedLeader
	case episodes[presentLeader] > 0: // its followers are then wrong too
		return presentLeader
	case episodes[otherNode] > 0 && !diverged && len(v.Leaders) > 0:
		return otherNode
	}
	return ""
}

// unnoticedMS is for how long a new leader may answer reads before its writes show that it leads.
const unnoticedMS = 1000

// ledDuring reports whether the node of an episode may have been the leader at some time of it.
func ledDuring(e verdicts.Episode, terms []verdicts.Term) bool {
	if e.FromMS == nil || e.ToMS == nil {
		return false
	}
	for i, t := range terms {
		begun := t.EarliestMS == nil || *t.EarliestMS <= *e.ToMS+unnoticedMS
		over := i+1 < len(terms) && terms[i+1].FromMS != nil && *terms[i+1].FromMS < *e.FromMS
		if t.Node == e.Node && begun && !over {
			return true
		}
	}
	return false
}

// degrees are the symptoms that may differ only in how much clients happened to see, the worst first.
var degrees = []string{lostWrites, string(verdicts.KindInconsistentOffsets), divergence, "not " + string(verdicts.Linearizable)}

// sameCulprit reports whether nothing shows that two symptoms have different culprits.
func (s Symptom) sameCulprit(o Symptom) bool {
	return s.Culprit == o.Culprit || s.Culprit == "" || o.Culprit == ""
}

// isSameKindAs reports whether two symptoms are different degrees of the same.
func (s Symptom) isSameKindAs(o Symptom) bool {
	graded := func(s Symptom) bool { return slices.Contains(degrees, s.What) && s.Cause == "" && !s.Known }
	return graded(s) && graded(o) && s.What != o.What && s.sameCulprit(o) && (s.Paths == nil || o.Paths == nil || s.sharesPath(o))
}

// isWorseThan reports whether a symptom is a worse degree of another.
func (s Symptom) isWorseThan(o Symptom) bool {
	return s.isSameKindAs(o) && slices.Index(degrees, s.What) < slices.Index(degrees, o.What)
}

// shownBy reports whether a run with the symptom o shows s. A run has only its worst degree as a
// symptom, which includes the lesser ones.
func (s Symptom) shownBy(o Symptom) bool { return s.isRepeatedBy(o) || o.isWorseThan(s) }

// A Variant is another way in which a finding has shown. It keeps a run, since it may yet be another bug.
type Variant struct {
	Symptom
	Seen int    `json:"seen"`
	Run  string `json:"run"`
}

// add adds what a trial or a shard has found, and returns the finding to which it belongs. That is
// f itself if it is new, or worse than what was seen so far.
func (s *State) add(f *Finding) *Finding {
	owner := s.addOrJoin(f)
	if owner == f {
		s.chooseFolder(f)
	}
	return owner
}

// addOrJoin is like add, but may leave a new finding with the folder of another.
func (s *State) addOrJoin(f *Finding) *Finding {
	old := s.findingFor(f.Symptom)
	f.Number = 0
	if old != nil && (f.CrashAt != nil || old.CrashAt != nil) {
		alike := s.findingsLike(f)
		if i := slices.IndexFunc(alike, f.hasPointOf); i >= 0 {
			old = alike[i]
		} else if len(alike) < maxFindingsOfSymptom {
			s.Findings = append(s.Findings, f)
			return f
		}
	}
	if old != nil && old.sameCulprit(f.Symptom) {
		old.Seen += f.Seen
		old.addCrashesOf(f)
		old.addVariants(f.Variants...)
		return old
	}
	i := slices.IndexFunc(s.Findings, func(g *Finding) bool { return g.isSameKindAs(f.Symptom) })
	switch {
	case i >= 0 && old == nil && f.shouldReplace(s.Findings[i]):
		old = s.Findings[i]
		s.Findings[i] = f
		f.After = min(f.After, old.After)
		f.mergeVariants(old)
		return f
	case i >= 0:
		old = s.Findings[i]
	case old == nil:
		s.Findings = append(s.Findings, f)
		return f
	}
	old.mergeVariants(f)
	return old
}

// maxFindingsOfSymptom limits the findings that differ only in their crash points. A server that does not sync at all
// would otherwise have one for each point.
const maxFindingsOfSymptom = 4

// showsDamagedData reports whether a symptom proves that data is damaged or lost, unlike a stale read.
func (s Symptom) showsDamagedData() bool {
	return s.Diverged() || slices.Contains([]string{lostWrites, string(verdicts.KindConflict), string(verdicts.KindInconsistentOffsets)}, s.What)
}

// findingsLike returns the other findings whose symptom a finding repeats.
func (s *State) findingsLike(f *Finding) []*Finding {
	return xslices.Filter(s.Findings, func(g *Finding) bool { return g != f && g.isRepeatedBy(f.Symptom) && g.Cause == f.Cause })
}

// shouldReplace reports whether a finding is a worse degree of another, on which no work would be lost.
func (f *Finding) shouldReplace(old *Finding) bool {
	isUntouched := old.Shrinking == 0 && old.Repeats == 0 && old.FirstRun == ""
	return isUntouched && f.isWorseThan(old.Symptom)
}

func (f *Finding) mergeVariants(other *Finding) {
	f.addVariants(Variant{other.Symptom, other.Seen, other.Run})
	f.addVariants(other.Variants...)
}

func (f *Finding) addVariants(more ...Variant) {
	for _, v := range more {
		if i := f.indexOfVariant(v); i < 0 {
			f.Variants = append(f.Variants, v)
		} else {
			f.Variants[i].Seen += v.Seen
		}
	}
}

func (f *Finding) indexOfVariant(v Variant) int {
	return slices.IndexFunc(f.Variants, func(o Variant) bool {
		return o.What == v.What && slices.Equal(o.Paths, v.Paths) && o.sameCulprit(v.Symptom)
	})
}

func (v Variant) String() string {
	text := "Also seen in " + english.Count(v.Seen, "trial") + " as: " + v.Symptom.String()
	if v.Culprit != "" {
		text += ", at " + string(v.Culprit)
	}
	return text + "."
}
