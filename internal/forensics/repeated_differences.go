package forensics

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// This file applies rounds.go to the differences between all copies, whenever they were read.

// caughtUp is a copy that disagreed with others on an item, and agrees in a later reading.
type caughtUp struct {
	item  kafkameta.Item
	early []itemReading
	late  itemReading
}

// applyRounds drops the differences that later readings have ended, and turns those that last into divergences. mayProve is
// false if some values may have been misread.
func (c *copyComparison) applyRounds(mayProve bool, hasConflict map[string]bool) {
	var remaining []kafkameta.Difference
	for _, d := range c.Differences {
		if d.Class == kafkameta.Divergent {
			remaining = append(remaining, d)
			continue
		}
		history := c.historyOf(&d)
		// Copies with different topic ids were not compared further, so that difference must stay.
		if current := history.current(); len(current) < len(d.Cells) && d.Item.Field != kafkameta.FieldTopicID {
			latest := differenceAmong(d.Item, current)
			if latest == nil {
				c.noteEndOfDifference(d.Item, history)
				continue
			}
			d = *latest
			c.reclassifyDifference(&d, hasConflict)
		}
		if d.Class == kafkameta.Undecided {
			c.decideByDuration(&d, history, mayProve)
		}
		if d.Class == kafkameta.Lag {
			lasted, _ := history.lasting()
			c.lastingLags[d.Item] = lasted >= MaxLag
		}
		remaining = append(remaining, d)
	}
	c.Differences = remaining
}

// historyOf returns the readings of the item of a difference.
func (c *copyComparison) historyOf(d *kafkameta.Difference) itemHistory {
	var readings []itemReading
	for _, cell := range d.Cells {
		held := c.bySource[cell.Source]
		line, _ := held.LineOf(d.Item)
		readings = append(readings, held.readingOf(cell.Value, line))
	}
	item := d.Item
	return itemHistory{seriesOf(readings), func(some []itemReading) bool { return differenceAmong(item, some) != nil }}
}

// differenceAmong compares one item in some copies, and returns nil if they agree.
func differenceAmong(item kafkameta.Item, readings []itemReading) *kafkameta.Difference {
	parts := xslices.ConvertAll(readings, func(r itemReading) *metadataCopy { return r.held.partAround(item) })
	differences := compareCopies(parts).Differences
	position := slices.IndexFunc(differences, func(d kafkameta.Difference) bool { return d.Item == item })
	if position < 0 {
		return nil
	}
	return &differences[position]
}

// partAround returns a copy with no more topics and partitions than the comparison of one item needs.
func (c *metadataCopy) partAround(item kafkameta.Item) *metadataCopy {
	part := &metadataCopy{listener: c.listener}
	part.Copy = *c.onlyBrokers()
	if item.Field == kafkameta.FieldBroker {
		return part
	}
	part.Topics = map[string]*kafkameta.Topic{item.Topic: nil}
	if topic := c.Topics[item.Topic]; topic != nil {
		small := kafkameta.Topic{ID: topic.ID, PartitionCount: topic.PartitionCount}
		if p := topic.Partition(item.Number); p != nil {
			small.Partitions = []kafkameta.Partition{*p}
		}
		part.Topics[item.Topic] = &small
	}
	return part
}

func (c *copyComparison) noteEndOfDifference(item kafkameta.Item, history itemHistory) {
	if early, late := history.lagging(); early != nil {
		c.caughtUp = append(c.caughtUp, caughtUp{item, early, late})
	}
}

// decideByDuration makes an undecided difference divergent, or records the advice on it.
func (c *copyComparison) decideByDuration(d *kafkameta.Difference, history itemHistory, mayProve bool) {
	limit := minLasting
	hasZooKeeper := slices.ContainsFunc(d.Cells, func(cell kafkameta.Cell) bool { return cell.Source.Kind == kafkameta.ZooKeeper })
	if d.Item.Field == kafkameta.FieldISR && hasZooKeeper {
		limit = kafkameta.MaxISRDelay
	}
	lasted, advice := history.judgeLasting(limit)
	if lasted == 0 {
		c.advice[d.Item] = advice
		return
	}
	excuse := c.harmlessCauseOf(d)
	if !mayProve {
		excuse = cmp.Or(excuse, "damaged lines may have changed what was read")
	}
	if excuse != "" {
		c.advice[d.Item] = fmt.Sprintf("the difference has lasted for %s, but %s", lasted, excuse)
		return
	}
	d.Class = kafkameta.Divergent
	d.Reason = lastingReason(lasted)
	d.For = lasted
	d.IsConfirmed = true
}

func lastingReason(lasted time.Duration) string {
	return fmt.Sprintf("the difference has lasted for %s, longer than Kafka needs to pass on a change", lasted)
}

// harmlessCauseOf says why a healthy cluster may have a difference for any time, or returns "".
func (c *copyComparison) harmlessCauseOf(d *kafkameta.Difference) string {
	var inBrokers, inZooKeeper []string
	for _, cell := range d.Cells {
		switch cell.Source.Kind {
		case kafkameta.Broker:
			inBrokers = append(inBrokers, cell.Value)
		case kafkameta.ZooKeeper:
			inZooKeeper = append(inZooKeeper, cell.Value)
		default: // logs are not read in rounds
		}
	}
	isMissingInBroker := slices.Contains(inBrokers, kafkameta.Missing)
	isMissingInZooKeeper := slices.Contains(inZooKeeper, kafkameta.Missing)
	mayBeHidden := isMissingInBroker && (slices.Contains(inZooKeeper, kafkameta.Exists) || len(answersByListener(c.copies)) > 1)
	hasControllerZnode := slices.ContainsFunc(c.copies, func(held *metadataCopy) bool {
		return held.Kind == kafkameta.ZooKeeper && held.Controller != kafkameta.Unknown
	})
	switch {
	case inZooKeeper != nil && isMigrating(c.copies):
		return "ZooKeeper is no longer updated once its migration to KRaft has been finalized"
	case d.Item.Field == kafkameta.FieldTopic && mayBeHidden:
		return "brokers also leave out a topic that is being deleted, or that the user may not describe"
	case d.Item.Field != kafkameta.FieldBroker:
		return ""
	case mayBeHidden:
		return "an answer also leaves out the brokers that lack its listener. Add `get /brokers/ids/N` from ZooKeeper's shell, and ask through one listener"
	case isMissingInZooKeeper && !hasControllerZnode:
		return "during a migration, brokers of KRaft do not register in ZooKeeper. Add `get /controller` from its shell"
	case inZooKeeper != nil && !isMissingInZooKeeper && !isMissingInBroker:
		return "a proxy may have rewritten the addresses"
	}
	return ""
}

func isMigrating(copies []*metadataCopy) bool {
	return slices.ContainsFunc(copies, func(held *metadataCopy) bool { return held.IsMigrating })
}

// reportCaughtUp adds a finding for each partition, topic or broker on which a copy was only late.
func (a *analysis) reportCaughtUp(c *copyComparison) {
	isReported := map[logfact.Subject]bool{}
	for _, lag := range c.caughtUp {
		subject := subjectOf(lag.item)
		if isReported[subject] {
			continue
		}
		isReported[subject] = true
		owner := lag.late.held.series.server
		if lag.late.held.Kind == kafkameta.ZooKeeper {
			owner = "ZooKeeper at " + owner
		}
		summary := fmt.Sprintf("%s was behind (%s), and agrees in a later round", owner, lag.item)
		if span := overlapOfRuns(lag.early, lag.early); span > 0 {
			summary = fmt.Sprintf("%s was behind (%s) in rounds that are %s apart, and agrees in a later one", owner, lag.item, span)
		}
		f := newFinding(Behind, partitionOf(lag.item), summary).withDetails(": first %s, then %s", lag.early[0].value, lag.late.value)
		for _, r := range []itemReading{lag.early[0], lag.late} {
			if q, found := r.held.quoteOf(lag.item); found {
				f.Lines = append(f.Lines, q)
			}
		}
		a.findings = append(a.findings, f)
	}
}
