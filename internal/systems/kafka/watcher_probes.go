package kafka

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/driving/kafkacompare"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
)

// This file has the requests that a Watcher sends only in some rounds.

// identityLifetime is how long a connection counts as checked. The check is repeated because it may have lacked evidence.
const identityLifetime = 10 * time.Minute

// checkIdentity returns an error if another broker has answered. An address can lead elsewhere only with a new connection.
func (b *watched) checkIdentity(ctx context.Context, a *watch.Answer, t *told, cluster string) (err error) {
	switch {
	case !t.isOfCluster(cluster):
		err = kafkacompare.MisroutedError{AnsweredBy: watch.None}
	case b.lastUsed == b.identified && time.Since(b.identifiedAt) < identityLifetime:
		return nil
	default:
		err = kafkacompare.CheckIdentity(ctx, b.gatedNode, a.Broker, t.supported, t.metadata)
	}
	// The metadata of a broker that hangs is needed most, and the hang prevents a pass. Nothing would for a broker that is
	// only slow, so its answer does not count. A request that is withheld prevents a pass too.
	mayHang := errors.Is(err, inflight.ErrWithheld) || b.hangs()
	if inflight.IsUnanswered(err) && mayHang {
		return nil
	}
	if err == nil {
		b.identified = b.lastUsed
		b.identifiedAt = time.Now()
	}
	if misrouted, isMisrouted := errors.AsType[kafkacompare.MisroutedError](err); isMisrouted {
		_ = b.lastUsed.Close() // only a new connection would show a repair
		a.AnsweredBy = misrouted.AnsweredBy
		// An address that the broker no longer advertises may rightly have passed to another one.
		a.IsMisrouted = b.isAdvertised
	}
	return err
}

// hangs reports whether a request has been stuck in the broker for longer than a round waits.
func (b *watched) hangs() bool {
	return slices.ContainsFunc(b.gate.Hangs(), func(hang inflight.Hang) bool { return hang.Node == b.address && hang.For > watchTimeout })
}

// addUnlistedTopics asks by name for those of some topics that a list of all topics lacks. That list silently leaves out the
// topics that the user may no longer describe, which would look as if they had been deleted.
func (b *gatedNode) addUnlistedTopics(ctx context.Context, t *told, names []string) error {
	unlisted := watch.Part{}
	for _, name := range names {
		unlisted[name] = true
	}
	for _, topic := range t.metadata.Topics {
		if topic.Topic != nil {
			delete(unlisted, *topic.Topic)
		}
	}
	if len(unlisted) == 0 {
		return nil
	}
	more, err := b.everything(ctx, unlisted)
	if err == nil {
		t.metadata.Topics = append(t.metadata.Topics, more.metadata.Topics...)
	}
	return err
}

// addRoles asks whether a broker still serves some partitions as their leader in an old epoch.
func (b *gatedNode) addRoles(ctx context.Context, a *watch.Answer, newestVersion int16, suspects []watch.Suspect) error {
	asked := map[kafkameta.PartitionName]watch.Suspect{}
	epochs := map[kafkameta.PartitionName]int32{}
	for _, s := range suspects {
		name := kafkameta.PartitionName{Topic: s.Topic, Index: s.Partition}
		asked[name] = s
		epochs[name] = s.Epoch
	}
	roles, err := kafkacompare.ReadRoles(ctx, b, newestVersion, epochs)
	if err != nil && !inflight.IsUnanswered(err) {
		return err
	}
	for name, suspect := range asked {
		if role, isAnswered := roles[name]; isAnswered && role.Err == nil {
			a.Roles = append(a.Roles, watch.Role{Suspect: suspect, Serves: role.Serves})
		} else {
			a.UnknownRoles = append(a.UnknownRoles, suspect)
		}
	}
	return nil
}

func joinHostPort(b kmsg.MetadataResponseBroker) string {
	return net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))
}
