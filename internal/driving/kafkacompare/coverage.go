package kafkacompare

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// passCoverage is what the last full pass has compared.
type passCoverage struct {
	fullyRead  []kafkameta.Source
	partitions int
	// compared has the fields of which some check was made. See passStatus.claimableFields for those of which all were.
	compared []kafkameta.Field
	// hidden says what the user may not read.
	hidden       []error
	deniedTopics []string
	// lacksListing means that a broker has failed to list all its logs. Only another full pass can make up for that.
	lacksListing bool
	// hasUnappliedSettings means that a broker uses another config or coordinator than it would after a restart.
	hasUnappliedSettings bool
	usesKRaft            bool
	unsettledTopics      []string
	lowVersions          []string
	skippedAddresses     bool
	listener             string
	otherListeners       []string
	finishedAt           time.Time
}

func (r *passData) computeCoverage(result kafkameta.Result) passCoverage {
	c := passCoverage{
		partitions: result.Compared[kafkameta.FieldReplicas], skippedAddresses: result.SkippedAddresses, finishedAt: time.Now(),
		usesKRaft: r.brokers.hasKRaftBroker(), listener: result.Listener, otherListeners: result.OtherListeners,
	}
	c.compared = slices.DeleteFunc(kafkameta.AllFields(), func(field kafkameta.Field) bool { return result.Compared[field] == 0 })
	denied := slices.Sorted(maps.Keys(r.brokers.deniedTopics))
	c.deniedTopics = denied
	c.lacksListing = r.brokers.lacksListing()
	c.hasUnappliedSettings = slices.ContainsFunc(r.brokers.copies, func(held *kafkameta.Copy) bool { return len(held.Unapplied) > 0 })
	if len(denied) > 0 {
		c.hidden = append(c.hidden, fmt.Errorf("this user may not describe %s, such as %s; grant the ACL Describe on all topics, or choose others with --topics",
			english.Count(len(denied), "topic"), denied[0]))
	}
	if r.zooKeeper == nil {
		return c
	}
	c.unsettledTopics = slices.Sorted(maps.Keys(r.zooKeeper.unsettledTopics))
	if r.log != nil && r.phase.writesToBoth() {
		c.hidden = append(c.hidden, r.zooKeeper.hidden...) // what a rollback would lose depends on these
		c.lowVersions = findLowVersions(r.zooKeeper, r.log)
	}
	return c
}

// lacksListing reports whether a broker has failed to list its logs, in a way that may be over soon.
func (a *brokerAnswers) lacksListing() bool {
	return slices.ContainsFunc(a.copies, func(held *kafkameta.Copy) bool {
		return held.Reasons[kafkameta.Subject{Field: kafkameta.FieldReplicaLog}].IsTemporary
	})
}

// unknownChecks has all checks that are unknown as of the last pass that owed them.
type unknownChecks map[kafkameta.CheckGroup]unknownGroup

type unknownGroup struct {
	kafkameta.UnknownChecks
	// since is when these checks were first found to be unknown.
	since time.Duration
}

// after returns the account after a pass that has read some copies. What a partial pass has not asked them stays as it is.
func (u unknownChecks) after(r *passData, read []kafkameta.Source, found map[kafkameta.CheckGroup]kafkameta.UnknownChecks) unknownChecks {
	next := unknownChecks{}
	for group, old := range u {
		if !r.scope.covers(group.Subject) && slices.Contains(read, group.Source) && group.Field != wholeCopy {
			next[group] = old
		}
	}
	for _, unknown := range []map[kafkameta.CheckGroup]kafkameta.UnknownChecks{found, r.brokers.failures} {
		for group, checks := range unknown {
			since := r.ended
			if old, isOld := u[group]; isOld && old.Reason.Weight == checks.Reason.Weight {
				since = old.since
			}
			next[group] = unknownGroup{checks, since}
		}
	}
	return next
}

// isAbout reports whether a check of a copy is unknown.
func (u unknownChecks) isAbout(source kafkameta.Source) bool {
	for group := range u {
		if group.Source == source {
			return true
		}
	}
	return false
}

// deservesRetry reports whether the next pass should ask again, at a time. Later only full passes do.
func (g unknownGroup) deservesRetry(now time.Duration) bool {
	return g.Reason.IsTemporary && now-g.since < retryTimeout
}
