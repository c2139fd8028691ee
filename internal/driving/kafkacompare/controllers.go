package kafkacompare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/background"
)

// This file finds the active controller of KRaft. It asks each controller for its own view, because a controller that is
// cut off may name any epoch, or believe that it still leads.

const (
	// probeTimeout limits a small request to a node that may be down, so that the node does not hold up a pass for long.
	probeTimeout = 5 * time.Second
	// fetchVersionWithLeaderAddress is the version of Fetch in Kafka 3.9, whose refusal has the address of the leader.
	fetchVersionWithLeaderAddress = 17
)

var errNotActive = errors.New("it is not the active controller")

// controller is the connection to one controller.
type controller struct {
	Connection
	address, clusterID string
}

// controllerView is what a controller says about the quorum.
type controllerView struct {
	controller
	supported *kmsg.ApiVersionsResponse
	// leader is the node that it names as the leader, in epoch. leaderAddress is empty before Kafka 3.9.
	leader, epoch int32
	leaderAddress string
	// err is nil if the controller itself serves the log as the leader, and errNotActive if it answers but does not.
	err error
}

// controllerFinder has the controllers that the user has named, and the last leader that was found elsewhere.
type controllerFinder struct {
	options Options
	named   []controller
	found   []controller
	// namedByBrokers has the leader's addresses as the brokers gave them in the previous pass.
	namedByBrokers []string
}

func newControllerFinder(o Options) *controllerFinder {
	f := &controllerFinder{options: o}
	f.named = f.connect(o.Controllers)
	return f
}

func (f *controllerFinder) connect(addresses []string) (controllers []controller) {
	for _, address := range addresses {
		controllers = append(controllers, controller{f.options.ConnectController(address), address, f.options.ClusterID})
	}
	return controllers
}

func (f *controllerFinder) close() { closeControllers(slices.Concat(f.named, f.found)) }

func closeControllers(controllers []controller) {
	for _, c := range controllers {
		_ = c.Close() // nothing was written that could be lost
	}
}

// poll returns the views of all known controllers. If none of them leads, it also asks the leader that they
// or the brokers name.
func (f *controllerFinder) poll(ctx context.Context) controllerViews {
	views := pollControllers(ctx, slices.Concat(f.named, f.found))
	if len(views.leaders()) > 0 {
		return views
	}
	addresses := slices.Clone(f.namedByBrokers)
	for _, view := range views {
		if view.leaderAddress != "" {
			addresses = append(addresses, view.leaderAddress)
		}
	}
	slices.Sort(addresses)
	addresses = slices.DeleteFunc(slices.Compact(addresses), func(address string) bool {
		return slices.ContainsFunc(views, func(view controllerView) bool { return view.address == address })
	})
	if len(addresses) == 0 {
		return views
	}
	closeControllers(f.found)
	f.found = f.connect(addresses)
	found := pollControllers(ctx, f.found)
	for i := range found {
		if isUnusable(found[i].err) { // the user has not named this address, so it is no mistake in the flags
			found[i].err = errors.New(found[i].err.Error())
		}
	}
	return append(views[:len(f.named)], found...)
}

type controllerViews []controllerView

func pollControllers(ctx context.Context, controllers []controller) controllerViews {
	ctx, cancel := context.WithTimeoutCause(ctx, probeTimeout, errNoAnswerInTime)
	defer cancel()
	return background.Map(controllers, func(c controller) controllerView {
		view := controllerView{controller: c}
		view.err = view.read(ctx)
		return view
	})
}

var errNoAnswerInTime = errors.New("no answer in time")

// read sends two fetches that return no record. A controller reveals its epoch by refusing a fetch in an older one. Only
// the leader accepts a fetch in that epoch.
func (v *controllerView) read(ctx context.Context) (err error) {
	v.supported, err = v.Versions(ctx)
	switch {
	case err != nil:
		return err
	case NewestVersion(v.supported, kmsg.FetchSnapshot) < 0:
		return unusableError{errors.New("this is not the listener of a KRaft controller; use the one that controller.listener.names names")}
	case NewestVersion(v.supported, kmsg.Fetch) < fetchVersion:
		return unusableError{errors.New("this controller is too old; reading the log needs Kafka 3.3 or later")}
	}
	version := min(NewestVersion(v.supported, kmsg.Fetch), fetchVersionWithLeaderAddress)
	response, err := v.fetch(ctx, version, fetchPosition{offset: math.MaxInt64})
	if err != nil {
		return err
	}
	current := response.Topics[0].Partitions[0].CurrentLeader
	v.leader = current.LeaderID
	v.epoch = max(0, current.LeaderEpoch)
	for _, node := range response.Brokers {
		if node.NodeID == v.leader {
			v.leaderAddress = joinAddress(node.Host, node.Port)
		}
	}
	response, err = v.fetch(ctx, fetchVersion, fetchPosition{leaderEpoch: v.epoch, offset: math.MaxInt64, lastEpoch: v.epoch})
	if err != nil {
		return err
	}
	return v.explainCode(response.Topics[0].Partitions[0].ErrorCode)
}

// leaders returns the controllers that claim to lead, each once. The one with the newest epoch comes first.
func (views controllerViews) leaders() (leaders controllerViews) {
	for _, view := range views {
		// One controller may have been asked under two names.
		isNew := !slices.ContainsFunc(leaders, func(other controllerView) bool { return other.leader == view.leader })
		if view.err == nil && isNew {
			leaders = append(leaders, view)
		}
	}
	slices.SortStableFunc(leaders, func(a, b controllerView) int { return cmp.Compare(b.epoch, a.epoch) })
	return leaders
}

// active returns the controller whose log counts, or why there is none.
func (views controllerViews) active() (*controllerView, error) {
	leaders := views.leaders()
	if len(leaders) == 1 {
		return &leaders[0], nil
	}
	if len(leaders) > 1 { // epochs would not tell, because each may lead a quorum of its own
		return nil, errors.New("several controllers claim to lead")
	}
	var failures []string
	for _, view := range views {
		if isUnusable(view.err) {
			return nil, fmt.Errorf("%s: %w", view.address, view.err)
		}
		failures = append(failures, fmt.Sprintf("%s: %v", view.address, view.err))
	}
	return nil, fmt.Errorf("no controller serves it (%s)", strings.Join(failures, "; "))
}

// unread returns the addresses of the controllers that have not told their view.
func (views controllerViews) unread() (addresses []string) {
	for _, view := range views {
		if view.err != nil && !errors.Is(view.err, errNotActive) {
			addresses = append(addresses, view.address)
		}
	}
	return addresses
}

// mayHideLeader reports whether a controller that may still be running has not told its view.
func (views controllerViews) mayHideLeader() bool {
	return slices.ContainsFunc(views, func(view controllerView) bool {
		return view.err != nil && !errors.Is(view.err, errNotActive) && !isRefused(view.err)
	})
}

// fetchPosition says where a fetch begins: at offset, after a record of lastEpoch. Only the leader of leaderEpoch serves it.
type fetchPosition struct {
	leaderEpoch int32
	offset      int64
	lastEpoch   int32
}

// fetch returns a response that has exactly one partition.
func (c controller) fetch(ctx context.Context, version int16, from fetchPosition) (*kmsg.FetchResponse, error) {
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.CurrentLeaderEpoch = from.leaderEpoch
	partition.FetchOffset = from.offset
	partition.LastFetchedEpoch = from.lastEpoch
	partition.PartitionMaxBytes = maxFetchBytes
	request := kmsg.NewPtrFetchRequest()
	request.Version = version
	request.ClusterID = &c.clusterID
	request.ReplicaID = asConsumer
	request.MaxBytes = maxFetchBytes
	request.Topics = []kmsg.FetchRequestTopic{{TopicID: metadataTopicID, Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	response, err := request.RequestWith(ctx, c)
	if err == nil {
		err = c.explainCode(response.ErrorCode)
	}
	if err != nil {
		return nil, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return nil, errors.New("its response to a fetch does not have one partition")
	}
	return response, nil
}

func (c controller) explainCode(code int16) error {
	switch code {
	case kerr.ClusterAuthorizationFailed.Code:
		return unusableError{errors.New("the controllers' login may not read the metadata log; it needs the ACL ClusterAction on the cluster")}
	case kerr.InconsistentClusterID.Code:
		return brokenStoreError{fmt.Errorf("this controller belongs to another cluster than the brokers, which are in %s", c.clusterID)}
	case kerr.NotLeaderForPartition.Code, kerr.UnknownLeaderEpoch.Code, kerr.FencedLeaderEpoch.Code:
		return errNotActive
	}
	return kerr.ErrorForCode(code)
}
