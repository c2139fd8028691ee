package kafkameta

import (
	"cmp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// Class says what a difference means. In Go, the package's documentation defines the classes.
type Class string

// The classes.
const (
	Divergent Class = "divergent" // No delay explains the difference, or it has lasted too long.
	Undecided Class = "undecided" // Nothing shows which value is newer.
	Lag       Class = "lag"       // There is evidence that a copy holds an earlier value.
)

// Classes returns all classes, the most serious first.
func Classes() []Class { return []Class{Divergent, Undecided, Lag} }

func compareClasses(a, b Class) int {
	return cmp.Compare(slices.Index(Classes(), a), slices.Index(Classes(), b))
}

// Difference is an item on which copies disagree.
type Difference struct {
	Item Item
	// Cells are the values of all copies that have one.
	Cells []Cell
	// Reference is the copy with which the others were compared, and Differing are the copies that
	// disagree with it. Without an authority and without evidence of lag, either side may be right.
	Reference Source
	Differing []Source
	Class     Class
	// Reason says why the difference has its class.
	Reason string
	// For is how long a Tracker has seen the difference. IsConfirmed means that the difference has lasted too long for a
	// healthy cluster, or that a proof of divergence was seen twice.
	For         time.Duration
	IsConfirmed bool
	// IsCatchingUp means that the difference is an ISR whose missing replicas a Tracker has lately seen to copy records.
	IsCatchingUp bool
	// HasOtherLog means that a broker differs although it has applied as many records as the others, so they were other records.
	HasOtherLog bool
	// IsUnapplied means that a broker differs although its own metadata is right: see Copy.Unapplied.
	IsUnapplied bool
	// IsIgnored means that a broker lacks a broker config, although it has applied the record that has set the config.
	IsIgnored bool
	// Leader is the broker that the replicas should follow, in a difference of FieldShortISR.
	Leader Source

	deviations []deviation
	// witness is the broker whose assignment was taken as the Reference, if the brokers disagreed about it.
	witness Source
}

// Cell is a copy's value for an item.
type Cell struct {
	Source Source `json:"copy"`  // The name of the copy.
	Value  string `json:"value"` // Its value, in words.
}

// deviation is the value of one copy that disagrees with the reference.
type deviation struct {
	Cell
	cause deviationCause
	// progress changes while the copy works towards agreement, although its value stays the same.
	progress int64
	// isCaughtUp is set for the metadata of a broker that follows the metadata log, and is not behind in it.
	isCaughtUp bool
}

// classifyByWorstDeviation describes the difference by its most serious deviations.
func (d *Difference) classifyByWorstDeviation() {
	worst := slices.MinFunc(d.deviations, func(a, b deviation) int { return compareClasses(causes[a.cause].class, causes[b.cause].class) })
	d.Class = causes[worst.cause].class
	d.Reason = causes[worst.cause].reason
	d.IsUnapplied = worst.cause == notApplied || worst.cause == neverApplied
	d.IsIgnored = worst.cause == ignored
	d.Differing = nil
	for _, v := range d.deviations {
		if causes[v.cause].class == d.Class {
			d.Differing = append(d.Differing, v.Source)
		}
	}
}

// ValueIn returns the value of one copy, or "" if it has none.
func (d *Difference) ValueIn(source Source) string {
	return xslices.Find(d.Cells, func(c Cell) bool { return c.Source == source }).Value
}
