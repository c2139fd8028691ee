package kafkacompare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// Brokers go on naming a controller that has resigned or hangs. This file finds out whether it works, with a request that
// only reads: ListPartitionReassignments waits in the controller's queue of events, and only the active controller answers it.

const (
	// probeName is the topic that the request is about. It need not exist.
	probeName = coordinatorKeyPrefix + "probe"
	// fieldController stands for the request in the denials of a broker.
	fieldController = "controller"
	// nextRecordWait is twice the time after which an idle controller of KRaft appends a record.
	nextRecordWait = time.Second
)

// controllerProbe is what the requests have shown. Its zero value means that nothing is known.
type controllerProbe struct {
	// hazard is set if the cluster lacks one working controller, and description otherwise.
	hazard      *suspicion
	description string
	// omissions are the checks that the user can make possible, and note names one that this Kafka does not offer. err is any
	// other reason why a check was not made.
	omissions []omission
	note      string
	err       error
}

func (p controllerProbe) without(omitted omission) controllerProbe {
	p.omissions = append(p.omissions, omitted)
	return p
}

func (p controllerProbe) omits(allowance Allowance) bool {
	return slices.ContainsFunc(p.omissions, func(o omission) bool { return o.allowance == allowance })
}

func omitDeniedCheck(check string) omission {
	return omission{allowance: UncheckedController, check: check, reason: lacksDescribeOnCluster.Text, advice: "grant that ACL"}
}

// probeController needs the quorum of the pass. previousOffset is the highest offset that a broker had in the previous pass.
func (r *passData) probeController(ctx context.Context, o Options, zooKeeper *zooKeeperProbe, previousOffset int64) controllerProbe {
	if r.quorum != nil || r.brokers.hasKRaftBroker() {
		return r.probeKRaftController(ctx, previousOffset)
	}
	if r.phase.writesToBoth() { // a controller that does not work leaves the migration stalled
		return controllerProbe{}
	}
	brokers := xslices.Filter(r.brokers.sessions, (*brokerSession).obeysZooKeeperController)
	var probe controllerProbe
	// witness is the broker that must reach ZooKeeper.
	witness := xslices.Find(brokers, func(b *brokerSession) bool { return b.supported.ZkMigrationReady })
	switch {
	case witness != nil:
		probe = r.probeDuringMigration(ctx, witness)
	case len(brokers) > 0:
		probe, witness = r.probeNamedControllers(ctx, o, brokers)
	}
	// The comparison with ZooKeeper shows the controller's session too.
	needsOwnRead := o.ConnectZooKeeper == nil && o.ConnectWithoutLogin != nil
	if probe.description == "" || !needsOwnRead {
		return probe
	}
	return zooKeeper.check(ctx, o, witness, probe)
}

// obeysZooKeeperController tells Kafka with ZooKeeper from other products, in which the named controller may mean nothing.
func (b *brokerSession) obeysZooKeeperController() bool {
	return NewestVersion(b.supported, kmsg.LeaderAndISR) >= 0
}

// probeKRaftController tells an idle log from a controller that hangs. Raft has its own thread, which describes the quorum even then.
func (r *passData) probeKRaftController(ctx context.Context, previousOffset int64) controllerProbe {
	if errors.Is(r.quorumErr, errQuorumDenied) && !r.brokers.areAdvancing(ctx, previousOffset) {
		omitted := omitDeniedCheck("whether the controller works")
		omitted.isTemporary = true
		return controllerProbe{}.without(omitted)
	}
	if r.quorum == nil || previousOffset == 0 || r.brokers.highestOffset() != previousOffset {
		return controllerProbe{}
	}
	var err error
	if r.log != nil {
		err = listReassignments(ctx, r.activeController, r.activeController.supported)
	} else {
		err = listReassignmentsThrough(ctx, r.brokers.kraftBrokers())
	}
	if !reachedNoController(err) {
		return controllerProbe{description: r.describeController()}
	}
	name := fmt.Sprint("controller ", r.quorum.leader)
	return withoutController(name+" leads the quorum, but serves no request, and the metadata stands still", name)
}

// areAdvancing reports whether the brokers apply new records, which shows every login that the controller works. If the previous
// pass does not show that, it waits for the next record.
func (a *brokerAnswers) areAdvancing(ctx context.Context, previousOffset int64) bool {
	if previousOffset > 0 && a.highestOffset() > previousOffset {
		return true
	}
	brokers := a.kraftBrokers()
	if len(brokers) == 0 || !sleep.For(ctx, nextRecordWait) {
		return false
	}
	supported, err := brokers[0].Versions(ctx)
	return err == nil && supported.FinalizedFeaturesEpoch >= a.highestOffset()
}

// probeDuringMigration asks the controller that a broker with the migration flag names. Under KRaft's controller, that is a
// random broker, which passes the request on. So the brokers need not agree on it.
func (r *passData) probeDuringMigration(ctx context.Context, migrating *brokerSession) controllerProbe {
	if r.brokers.isUnread(migrating.controller) {
		return controllerProbe{}
	}
	err := errNotActive
	for _, broker := range r.brokers.sessions {
		if broker.id == migrating.controller {
			err = broker.probe(ctx)
		}
	}
	if reachedNoController(err) {
		return withoutController("none answers the brokers")
	}
	return controllerProbe{description: "a controller answers the brokers"}.withError("whether a controller works", err)
}

// probeNamedControllers asks each broker that some broker names as the controller. It also returns the one that acts as such.
func (r *passData) probeNamedControllers(ctx context.Context, o Options, brokers []*brokerSession) (controllerProbe, *brokerSession) {
	isNamed := func(id int32) bool {
		return slices.ContainsFunc(brokers, func(b *brokerSession) bool { return b.controller == id })
	}
	named := xslices.Filter(brokers, func(b *brokerSession) bool { return isNamed(b.id) })
	errs := background.Map(named, func(b *brokerSession) error { return b.probe(ctx) })
	var acting []*brokerSession
	var actingErr error
	for i, broker := range named {
		// Without an answer to the request, a broker that names itself is taken at its word.
		if errs[i] == nil || (!reachedNoController(errs[i]) && broker.controller == broker.id) {
			acting = append(acting, broker)
			actingErr = errs[i]
		}
	}
	switch {
	case len(acting) > 1:
		names := namesOfBrokers(acting)
		return withSeveralControllers("there is more than one active controller: "+english.List(names)+" claim that role", names), nil
	case len(acting) == 1:
		return checkAgreementOn(acting[0], o, brokers).withError("whether the controller works", actingErr), acting[0]
	case slices.ContainsFunc(brokers, func(b *brokerSession) bool { return r.brokers.isUnread(b.controller) }):
		return controllerProbe{}, nil
	case len(named) > 0:
		return withIdleController(named[0], errs[0]), nil
	}
	absent := slices.MaxFunc(brokers, func(a, b *brokerSession) int { return cmp.Compare(a.controller, b.controller) }).controller
	if absent < 0 {
		return withoutController("the brokers name none"), nil
	}
	return withoutController("the brokers name " + o.brokerSource(absent).Name + ", which they do not list as alive"), nil
}

// checkAgreementOn leaves out the brokers that the controller counts as dead. The differences show what is wrong with them.
func checkAgreementOn(active *brokerSession, o Options, brokers []*brokerSession) controllerProbe {
	dissenters := xslices.Filter(brokers, func(b *brokerSession) bool {
		_, isAlive := active.held.Brokers[b.id]
		return isAlive && b.controller != active.id
	})
	if len(dissenters) == 0 {
		return controllerProbe{description: active.held.Name + " is the controller"}
	}
	other := "none"
	if dissenters[0].controller >= 0 {
		other = o.brokerSource(dissenters[0].controller).Name
	}
	text := fmt.Sprintf("the brokers name different controllers: %s has that role, but %s names %s", active.held.Name, dissenters[0].held.Name, other)
	return withSeveralControllers(text, namesOfBrokers(dissenters))
}

// withIdleController describes a broker that is named as the controller, by the error of its request.
func withIdleController(broker *brokerSession, err error) controllerProbe {
	name := broker.held.Name
	if !errors.Is(err, errNoAnswerInTime) {
		return withoutController("the brokers name "+name+", which does not act as the controller", name)
	}
	probe := withoutController(name+" has that role, but serves no request", name)
	probe.hazard.Explanation = "The controller's thread is blocked, most often because ZooKeeper does not answer. --zookeeper shows whether it does."
	probe.hazard.hasJustBegun = !errors.Is(err, inflight.ErrHeldBack)
	return probe
}

// withError returns the probe after the request for one check has ended with an error, which may be nil.
func (p controllerProbe) withError(check string, err error) controllerProbe {
	switch {
	case err == nil, p.hazard != nil:
	case isDenial(err):
		return p.without(omitDeniedCheck(check))
	case isAnyOf(err, errUnsupported, kerr.UnsupportedVersion, kerr.InvalidRequest, kerr.PolicyViolation):
		p.note = check + ", because this Kafka cannot tell"
	default:
		return controllerProbe{err: fmt.Errorf("%s was not checked: %w", check, err)}
	}
	return p
}

func withoutController(evidence string, nodes ...string) controllerProbe {
	hazard := Hazard{Kind: NoActiveController, Text: "there is no working controller: " + evidence, Nodes: nodes}
	return controllerProbe{hazard: &suspicion{Hazard: hazard, canTell: (*passData).showsWhetherControllerWorks}}
}

func withSeveralControllers(text string, nodes []string) controllerProbe {
	hazard := Hazard{Kind: SeveralActiveControllers, Text: text, Nodes: nodes}
	return controllerProbe{hazard: &suspicion{Hazard: hazard, canTell: (*passData).showsWhetherControllerWorks}}
}

func (r *passData) showsWhetherControllerWorks() bool {
	hasMovedToKRaft := r.phase.writesToBoth() && !r.brokers.hasKRaftBroker()
	probeHasResult := r.probe.hazard != nil || r.probe.description != ""
	return probeHasResult || r.brokersAdvance || hasMovedToKRaft
}

func namesOfBrokers(brokers []*brokerSession) []string {
	return xslices.ConvertAll(brokers, func(b *brokerSession) string { return b.held.Name })
}

// probe lists the reassignments, unless the broker has lately denied that. It needs the ACL Describe on the cluster.
func (b *brokerSession) probe(ctx context.Context) error {
	if b.wasDenied(fieldController, "") {
		return kerr.ClusterAuthorizationFailed
	}
	err := listReassignments(ctx, b, b.supported)
	if isDenial(err) {
		b.denials[kafkameta.Subject{Field: fieldController}] = lacksDescribeOnCluster
	}
	return err
}

// listReassignmentsThrough asks several brokers at once, because one of them may be cut off.
func listReassignmentsThrough(ctx context.Context, brokers []*brokerSession) error {
	brokers = brokers[:min(len(brokers), maxBrokersAskedForQuorum)]
	errs := background.Map(brokers, func(b *brokerSession) error { return b.probe(ctx) })
	if slices.Contains(errs, nil) {
		return nil
	}
	return errs[0]
}

// listReassignments returns errNoAnswerInTime or errNotActive if the request has reached no working controller.
func listReassignments(ctx context.Context, node Connection, supported *kmsg.ApiVersionsResponse) error {
	if NewestVersion(supported, kmsg.ListPartitionReassignments) < 0 {
		return errUnsupported
	}
	request := kmsg.NewPtrListPartitionReassignmentsRequest()
	// KRaft would answer about an empty list without its queue of events.
	request.Topics = []kmsg.ListPartitionReassignmentsRequestTopic{{Topic: probeName, Partitions: []int32{0}}}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	response, err := request.RequestWith(ctx, node)
	switch {
	case err != nil && (ctx.Err() != nil || inflight.IsUnanswered(err)):
		return errors.Join(errNoAnswerInTime, err)
	case err != nil:
		return err
	case response.ErrorCode == kerr.NotController.Code, response.ErrorCode == kerr.RequestTimedOut.Code:
		return errNotActive
	}
	return kerr.ErrorForCode(response.ErrorCode)
}
