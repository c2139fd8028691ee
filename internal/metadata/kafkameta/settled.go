package kafkameta

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// Cluster is a running Kafka whose metadata can be compared at the end of a run.
type Cluster interface {
	// CompareMetadata reads the copies until they agree, or until each difference has lasted. It returns nil if ctx ends first.
	CompareMetadata(context.Context, SettledOptions) *Settled
}

// SettledOptions are what a run tells Cluster.CompareMetadata.
type SettledOptions struct {
	// Run is the run's name. In somebody else's cluster, the names of the run's topics contain it.
	Run string
	// MaxDelay is how long a difference may last, and HealedFor how long ago the last fault ended. See Tracker.
	MaxDelay, HealedFor time.Duration
	// Waiting, if it is not nil, is called with what keeps the comparison from ending, each time before it reads again.
	Waiting func(what string)
}

// Settled is the comparison of all metadata at the end of a run, as run.json and verdict.json keep it. It has no claim
// beyond its Copies. In Go, the methods that return a bool accept nil, which stands for a run without a comparison.
type Settled struct {
	Copies     []ComparedCopy `json:"copies"`     // The copies that were compared.
	Fields     []Field        `json:"fields"`     // The kinds of items that were compared.
	Partitions int            `json:"partitions"` // The number of partitions that were compared.
	// Differences lists the differences that lasted, in the order of a table. MoreDifferences counts
	// those beyond the first 200.
	Differences     []Difference `json:"differences,omitempty"`
	MoreDifferences int          `json:"more_differences,omitempty"`
	// Hazards lists what stayed wrong with the controllers, such as a voter that does not follow the log. They count as
	// differences.
	Hazards []Hazard `json:"hazards,omitempty"`
	// Controller says which controller was active and how many voters followed it, if that is known.
	Controller string `json:"controller,omitempty"`
	// Upgrade says how far an upgrade of the nodes has come, if the run had one.
	Upgrade string `json:"upgrade,omitempty"`
	// Gaps say what should have been compared and could not be, such as a broker that did not answer. They leave
	// a run undecided.
	Gaps []string `json:"gaps,omitempty"`
	// NotCompared names what is out of reach for this run, such as the ZooKeeper of a cluster that is known only by a broker.
	NotCompared []string `json:"not_compared,omitempty"`
}

// ComparedCopy is a copy of the metadata that was compared. In Go, it is a Source in a form that keeps its kind in JSON.
type ComparedCopy struct {
	Name string `json:"name"` // The name under which differences list the copy.
	Kind Kind   `json:"kind"`
}

var kindNames = []string{MetadataLog: "metadata-log", ZooKeeper: "zookeeper", Controller: "controller", Broker: "broker"}

// MarshalText returns the name of the kind.
func (k Kind) MarshalText() ([]byte, error) { return []byte(kindNames[k]), nil }

// UnmarshalText reads the name of a kind. One of a later release becomes 0.
func (k *Kind) UnmarshalText(name []byte) error {
	*k = Kind(max(0, slices.Index(kindNames, string(name))))
	return nil
}

// UnmarshalJSON gives the sources in the differences their kinds again, on which the table and the explanations depend.
func (s *Settled) UnmarshalJSON(text []byte) error {
	type withoutMethods Settled
	err := json.Unmarshal(text, (*withoutMethods)(s))
	if err != nil {
		return err
	}
	kinds := map[string]Kind{brokersMetadata.Name: brokersMetadata.Kind}
	for _, compared := range s.Copies {
		kinds[compared.Name] = compared.Kind
	}
	for i := range s.Differences {
		d := &s.Differences[i]
		if len(d.Differing) == 0 {
			return fmt.Errorf("the difference on the %s names no copy that differs", d.Item)
		}
		d.Reference.Kind = kinds[d.Reference.Name]
		d.Leader.Kind = kinds[d.Leader.Name]
		for j := range d.Cells {
			d.Cells[j].Source.Kind = kinds[d.Cells[j].Source.Name]
		}
		for j := range d.Differing {
			d.Differing[j].Kind = kinds[d.Differing[j].Name]
		}
	}
	return nil
}

// WithAliases returns a copy in which partitions have the names that the rest of a report uses. The keys of the map are
// like "orders-0".
func (s *Settled) WithAliases(aliases map[string]string) *Settled {
	if s == nil {
		return nil
	}
	named := *s
	named.Differences = slices.Clone(s.Differences)
	for i := range named.Differences {
		item := &named.Differences[i].Item
		if item.Field.isOfPartition() {
			item.Alias = aliases[item.nameSubject()]
		}
	}
	return &named
}

// Differs reports whether a difference lasted, between the copies or between the controllers.
func (s *Settled) Differs() bool { return s != nil && len(s.Differences)+len(s.Hazards) > 0 }

// HasGaps reports whether a difference may have been missed.
func (s *Settled) HasGaps() bool { return s != nil && len(s.Gaps) > 0 }

// Finding states the first hazard or else the first difference in plain words, and counts the other differences. Differs
// must be true. A hazard comes first because it usually causes the differences.
func (s *Settled) Finding() string {
	others := len(s.Differences) + s.MoreDifferences
	var text string
	if len(s.Hazards) > 0 {
		text = s.Hazards[0].Text
	} else {
		text = s.Differences[0].Finding()
		others--
	}
	if others > 0 {
		text += " (and " + english.Count(others, "more difference") + ")"
	}
	return text
}

// FindingKind names the kind of the Finding, which is the same in all runs that show one bug.
func (s *Settled) FindingKind() string {
	if len(s.Hazards) > 0 {
		return string(s.Hazards[0].Kind)
	}
	return string(s.Differences[0].Item.Field)
}

// Lasted returns for how long all differences were seen. There must be one.
func (s *Settled) Lasted() time.Duration {
	return slices.MinFunc(s.Differences, func(a, b Difference) int { return cmp.Compare(a.For, b.For) }).For
}

// CopyNames lists the copies, as in "ZooKeeper and 3 brokers".
func (s *Settled) CopyNames() string {
	return NameCopies(xslices.ConvertAll(s.Copies, func(c ComparedCopy) Source { return Source{c.Kind, c.Name} }))
}
