package kafkacompare

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// passStatus is what is known after a pass. It does not change.
type passStatus struct {
	at    time.Duration
	phase Phase
	passCoverage
	differences []kafkameta.Difference
	hazards     []Hazard
	// openItems are the items that differ, or did when their copies were last read, and whether each is confirmed.
	openItems map[kafkameta.Item]bool
	// failures say why ZooKeeper or the log was not compared in this pass, and unreadBrokers which brokers were not.
	failures      []error
	unreadBrokers []kafkameta.Source
	stall         stallState
	// copies lists the copies that both this pass and the last full pass have read.
	copies []kafkameta.Source
	// needsFullPass is set if a copy or a phase has appeared that the last full pass did not cover.
	needsFullPass bool
}

// passCoverage is what the last full pass has compared.
type passCoverage struct {
	fullyRead  []kafkameta.Source
	partitions int
	fields     []kafkameta.Field
	// hidden says what the user may not read.
	hidden           []error
	deniedTopics     int
	unsettledTopics  []string
	lowVersions      []string
	skippedAddresses bool
	finishedAt       time.Time
}

func (s *passStatus) hasRead(source kafkameta.Source) bool { return slices.Contains(s.copies, source) }

func (s *passStatus) hasHazard(kind HazardKind) bool {
	return slices.ContainsFunc(s.hazards, func(h Hazard) bool { return h.Kind == kind })
}

// isPending reports whether something may still turn out to be wrong.
func (s *passStatus) isPending() bool {
	return s.stall == offsetMayStand || slices.ContainsFunc(s.differences, func(d kafkameta.Difference) bool { return !d.IsConfirmed })
}

// comparer does one pass after another.
type comparer struct {
	*copyReaders
	tracker kafkameta.Tracker
	stall   stallDetector
	// newestPartition is kept from the last full pass, because a partial pass reads few partitions.
	newestPartition partitionStamp
	last            passStatus
}

func newComparer(o Options) *comparer {
	return &comparer{copyReaders: newReaders(o), tracker: kafkameta.Tracker{MaxDelay: o.MaxDelay}}
}

// openScope returns the scope of a partial pass.
func (c *comparer) openScope() passScope {
	within := passScope{topics: map[string]bool{}, fields: map[kafkameta.Field]bool{}}
	for item := range c.last.openItems {
		within.fields[item.Field] = true
		if item.Topic != "" {
			within.topics[item.Topic] = true
		}
	}
	return within
}

// runPass reads and compares the copies once.
func (c *comparer) runPass(ctx context.Context, addresses map[int32]string, within passScope) *passStatus {
	return c.compare(ctx, c.read(ctx, addresses, within))
}

// compare is the second half of a pass.
func (c *comparer) compare(ctx context.Context, r *passData) *passStatus {
	within := r.scope
	s := passStatus{at: r.ended, phase: r.phase, passCoverage: c.last.passCoverage, unreadBrokers: r.brokers.unread}
	c.findHazards(ctx, r, &s)
	if s.stall == stalledOrFinalized {
		r.zooKeeper = nil
		r.zooKeeperErr = errors.New("the offset in /migration stands still, so the migration is finalized or has stalled; only the metadata log shows which (--controllers)")
	}
	s.failures = r.readFailures()
	observation := r.buildObservation(c.options)
	result := c.tracker.Next(observation, r.began, r.ended)
	s.differences = result.Differences
	s.openItems = c.tracker.OpenItems()
	var read []kafkameta.Source
	for _, held := range observation.Copies {
		read = append(read, held.Source)
	}
	if within.isFull {
		s.passCoverage = r.computeCoverage(result)
		s.fullyRead = slices.Clone(read)
	}
	isNew := func(source kafkameta.Source) bool { return !slices.Contains(s.fullyRead, source) }
	s.needsFullPass = !within.isFull && (s.phase != c.last.phase || slices.ContainsFunc(read, isNew))
	s.copies = slices.DeleteFunc(read, isNew)
	c.last = s
	return &s
}

func (c *comparer) findHazards(ctx context.Context, r *passData, s *passStatus) {
	z := r.zooKeeper
	if z == nil {
		c.stall.pause(r.ended)
		if r.zooKeeperErr != nil { // what was wrong may still be
			s.hazards = c.last.hazards
		}
		return
	}
	if r.scope.isFull || z.newestPartition.controllerEpoch > c.newestPartition.controllerEpoch {
		c.newestPartition = z.newestPartition
	}
	if r.phase.writesToBoth() {
		s.stall = c.stall.next(ctx, r, c.options.MaxDelay)
	} else {
		c.stall = stallDetector{}
	}
	if s.stall == stalledOrFinalized {
		return
	}
	found := []*Hazard{findLeftover(z, r.phase)}
	if s.stall == offsetStands {
		found = append(found, c.stall.stallHazard(r))
	}
	// The epoch is harmless after the migration is finalized. Without the log, only a moving offset rules that out.
	if r.phase != PhaseDualWrite || r.log != nil || s.stall != offsetMayStand || c.last.hasHazard(ControllerEpochAhead) {
		found = append(found, findEpochAhead(z, c.newestPartition, r.phase))
	}
	for _, hazard := range found {
		if hazard != nil {
			s.hazards = append(s.hazards, *hazard)
		}
	}
}

func (r *passData) computeCoverage(result kafkameta.Result) passCoverage {
	c := passCoverage{partitions: result.Compared[kafkameta.FieldLeader], skippedAddresses: result.SkippedAddresses, finishedAt: time.Now()}
	for _, field := range append(kafkameta.Fields(), kafkameta.ReplicaFields()...) {
		isReadSetting := r.zooKeeper != nil && r.log != nil && r.phase.writesToBoth() && slices.Contains(r.zooKeeper.SettingFields, field)
		if result.Compared[field] > 0 || isReadSetting {
			c.fields = append(c.fields, field)
		}
	}
	denied := slices.Sorted(maps.Keys(r.brokers.deniedTopics))
	c.deniedTopics = len(denied)
	if len(denied) > 0 {
		c.hidden = append(c.hidden, fmt.Errorf("this user may not describe %s, such as %s; grant the ACL Describe on all topics, or choose others with --topics",
			english.Count(len(denied), "topic"), denied[0]))
	}
	if r.zooKeeper == nil {
		return c
	}
	c.hidden = append(c.hidden, r.zooKeeper.hidden...)
	c.unsettledTopics = slices.Sorted(maps.Keys(r.zooKeeper.unsettledTopics))
	if r.log != nil && r.phase.writesToBoth() {
		c.lowVersions = findLowVersions(r.zooKeeper, r.log)
	}
	return c
}
