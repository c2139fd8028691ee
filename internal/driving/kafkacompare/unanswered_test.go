package kafkacompare

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// This file tests one property. If a response is replaced by an error, a timeout, a throttled or an empty answer, a broken
// cluster never gets a pass that claims what is broken, and no alarm ends.

// replacement returns what is sent in place of a response.
type replacement func(kmsg.Response) (kmsg.Response, error)

func emptied(response kmsg.Response) reflect.Value {
	return reflect.New(reflect.TypeOf(response).Elem())
}

func withErrorCode(code *kerr.Error) replacement {
	return func(response kmsg.Response) (kmsg.Response, error) {
		if response.Key() == kmsg.ApiVersions.Int16() {
			return nil, code // as a real connection does
		}
		// The fakes share their data with their responses, so this changes a copy.
		response.SetVersion(response.MaxVersion())
		copied := emptied(response).Interface().(kmsg.Response)
		copied.SetVersion(response.MaxVersion())
		err := copied.ReadFrom(response.AppendTo(nil))
		setErrorCodes(reflect.ValueOf(copied).Elem(), code.Code)
		return copied, err
	}
}

// setErrorCodes sets the innermost error codes of a response, and reports whether it has any.
func setErrorCodes(v reflect.Value, code int16) (hasCode bool) {
	for i := 0; v.Kind() == reflect.Slice && i < v.Len(); i++ {
		hasCode = setErrorCodes(v.Index(i), code) || hasCode
	}
	if v.Kind() != reflect.Struct {
		return hasCode
	}
	// A partition's error in Metadata only adds to its state.
	for i := 0; i < v.NumField() && v.Type() != reflect.TypeFor[kmsg.MetadataResponseTopic](); i++ {
		hasCode = setErrorCodes(v.Field(i), code) || hasCode
	}
	if field := v.FieldByName("ErrorCode"); !hasCode && field.IsValid() {
		field.SetInt(int64(code))
		return true
	}
	return hasCode
}

var replacements = []struct {
	name    string
	replace replacement
}{
	{"an unknown error", withErrorCode(kerr.UnknownServerError)},
	{"a storage error", withErrorCode(kerr.KafkaStorageError)},
	{"a refusal", withErrorCode(kerr.TopicAuthorizationFailed)},
	{"a timeout", func(kmsg.Response) (kmsg.Response, error) { return nil, protocol.ErrTimeout }},
	{"an empty answer", func(response kmsg.Response) (kmsg.Response, error) {
		return emptied(response).Interface().(kmsg.Response), nil
	}},
	{"a throttled answer", func(response kmsg.Response) (kmsg.Response, error) {
		empty := emptied(response).Interface().(kmsg.Response)
		if throttled, canBe := empty.(kmsg.SetThrottleResponse); canBe {
			throttled.SetThrottle(5000)
		}
		return empty, nil
	}},
}

// tampering replaces the response with a number. If it lasts, it also replaces that node's later responses of the same kind.
type tampering struct {
	replace replacement
	number  int32
	lasts   bool
	// count is negative until the tampering begins.
	count  atomic.Int32
	target atomic.Value
}

type tamperedConnection struct {
	Connection
	address string
	*tampering
}

func (c tamperedConnection) pass(response kmsg.Response, err error) (kmsg.Response, error) {
	if err != nil || c.count.Load() < 0 {
		return response, err
	}
	kind := c.address + " " + kmsg.NameForKey(response.Key())
	isChosen := c.count.Add(1) == c.number
	if isChosen {
		c.target.Store(kind)
	}
	if isChosen || (c.lasts && c.target.Load() == kind) {
		return c.replace(response)
	}
	return response, nil
}

func (c tamperedConnection) Request(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	return c.pass(c.Connection.Request(ctx, request))
}

func (c tamperedConnection) Versions(ctx context.Context) (*kmsg.ApiVersionsResponse, error) {
	response, err := c.pass(c.Connection.Versions(ctx))
	if err != nil {
		return nil, err
	}
	return response.(*kmsg.ApiVersionsResponse), nil
}

// brokenCluster is a cluster with one defect. claim is what a pass must not say about it.
type brokenCluster struct {
	claim          string
	hasControllers bool
	breakIt        func(*fakeKRaft)
}

var brokenClusters = []brokenCluster{
	{"acting leaders", false, func(c *fakeKRaft) { c.b2().ledTopic = "orders" }},
	{"acting leaders", true, func(c *fakeKRaft) {
		c.setOrders(1, 4, []int32{1}, []int32{1})
		c.b2().ledTopic = "orders"
	}},
	{"acting leaders", false, (*fakeKRaft).deposeBroker1},
	{"acting leaders", true, (*fakeKRaft).deposeBroker1},
	{"topic ids on disk", false, func(c *fakeKRaft) { c.b2().hasOtherID = true }},
	{"replicas on disk", true, func(c *fakeKRaft) { c.b2().logs["old"] = 0 }},
	{"replicas on disk", false, func(c *fakeKRaft) { c.b2().logs = map[string]int64{} }},
	{"in-sync replicas", true, func(c *fakeKRaft) { c.setOrders(1, 4, []int32{1, 2}, []int32{1}) }},
	{"topics", false, func(c *fakeKRaft) { c.b2().addTopic("old") }},
	{"topics", true, func(c *fakeKRaft) { c.b2().topics[0].Partitions[0].LeaderEpoch-- }},
	{"broker configs", false, func(c *fakeKRaft) { c.setFetchers(c.b2()) }},
	{"topic configs", true, func(c *fakeKRaft) {
		c.setTopicConfig("retention.ms", "5", "5")
		c.b2().topicConfigs = nil
	}},
	{"ACLs", false, func(c *fakeKRaft) {
		c.b1().readers = []string{"alice"}
		c.b2().readers = []string{"alice", "bob"}
	}},
	{"quotas", false, func(c *fakeKRaft) {
		c.b1().quota = 1
		c.b2().quota = 2
	}},
	{"coordinators", false, func(c *fakeKRaft) {
		c.addOffsetsTopic()
		c.b1().offsetsPartitions = 1
	}},
	{"group coordinators", false, func(c *fakeKRaft) {
		c.addOffsetsTopic()
		c.b2().coordinatorError = kerr.NotCoordinator.Code
	}},
	{"voters", true, func(c *fakeKRaft) { c.cutOff = []*fakeBroker{c.b1(), c.b2()} }},
}

// start returns the cluster, whose connections all pass through a tampering.
func (b brokenCluster) start(t *testing.T, tamper *tampering) *fakeKRaft {
	c := newFakeKRaft(t, b.hasControllers)
	configure := c.configure
	c.configure = func(o *Options) {
		configure(o)
		o.MaxDelay = 2 * time.Second
		for _, connect := range []*func(string) Connection{&o.ConnectBroker, &o.ConnectController} {
			direct := *connect
			*connect = func(address string) Connection { return tamperedConnection{direct(address), address, tamper} }
		}
	}
	b.breakIt(c)
	for range minMissedRecords + 1 {
		c.tick()
	}
	return c
}

// responsesInTwoPasses is about how many responses a full pass and the next one get.
const responsesInTwoPasses = 45

// forEachTampering tries every broken cluster with every tampering, or with a sample of them in a quick run.
func forEachTampering(t *testing.T, test func(*testing.T, brokenCluster, *tampering)) {
	cases := len(brokenClusters) * len(replacements) * responsesInTwoPasses * 2
	const stride = 1009 // a prime, so that a few steps already reach all clusters and replacements
	for step := range scale.Count(t, cases) {
		n := step * stride % cases
		next := func(choices int) int {
			choice := n % choices
			n /= choices
			return choice
		}
		cluster := next(len(brokenClusters))
		kind := replacements[next(len(replacements))]
		tamper := &tampering{replace: kind.replace, number: int32(1 + next(responsesInTwoPasses)), lasts: next(2) == 1}
		synctest.Test(t, func(t *testing.T) {
			test(t, brokenClusters[cluster], tamper)
			if t.Failed() {
				t.Logf("cluster %d, with %s in place of response %d (%v), lasting: %t", cluster, kind.name, tamper.number, tamper.target.Load(), tamper.lasts)
			}
		})
	}
}

func TestEachBrokenClusterFailsWithoutTampering(t *testing.T) {
	for i, broken := range brokenClusters {
		inBubble(t, fmt.Sprint(i), func(t *testing.T) {
			c := broken.start(t, &tampering{})
			c.endsWhenReady = true
			c.expectOutcome(c.watchFor(80, c.tick), "FAIL")
		})
	}
}

func TestNoReplacedResponseLetsAWatchClaimWhatIsBroken(t *testing.T) {
	t.Parallel()
	forEachTampering(t, func(t *testing.T, broken brokenCluster, tamper *tampering) {
		c := broken.start(t, tamper)
		c.endsWhenReady = true
		v := c.watchFor(12, c.tick)
		if holds := describePass(v); c.watch.Err() == nil && v.Wrong == nil && v.Open == nil && strings.Contains(holds, broken.claim) {
			t.Errorf("PASS: %s", holds)
		}
	})
}

func TestNoReplacedResponseLetsARunClaimWhatIsBroken(t *testing.T) {
	t.Parallel()
	forEachTampering(t, func(t *testing.T, broken brokenCluster, tamper *tampering) {
		c := broken.start(t, tamper)
		cluster := Cluster{Options: c.options(), Gate: inflight.New(), Brokers: map[int32]string{1: "b1:9092", 2: "b2:9092"}}
		cluster.OwnTopics = func(string) bool { return true }
		// A comparison that is still waiting after a while has not passed.
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		settled := CompareSettled(ctx, cluster, kafkameta.SettledOptions{MaxDelay: time.Second, Waiting: func(string) { c.tick() }})
		if settled == nil || settled.Differs() || settled.HasGaps() {
			return
		}
		isClaimed := func(field kafkameta.Field) bool {
			return broken.claim == field.Plural()
		}
		if slices.ContainsFunc(settled.Fields, isClaimed) || (broken.claim == "voters" && settled.NotCompared == nil) {
			t.Errorf("PASS with %v, without %v", settled.Fields, settled.NotCompared)
		}
	})
}

func TestNoReplacedResponseEndsAnAlarm(t *testing.T) {
	t.Parallel()
	forEachTampering(t, func(t *testing.T, broken brokenCluster, tamper *tampering) {
		tamper.count.Store(-1)
		c := broken.start(t, tamper)
		var roots []kafkameta.Symptom
		for len(roots) == 0 {
			c.watchFor(0, c.tick)
			time.Sleep(20 * time.Second) // a short ISR takes more than a minute
			roots = c.rootSymptoms()
		}
		tamper.count.Store(0)
		hasSameKind := func(s kafkameta.Symptom) bool {
			return s.Kind == roots[0].Kind && (s == roots[0] || roots[0].Node == "")
		}
		for _, seconds := range []int{0, 1, 1} {
			c.watchFor(seconds, c.tick)
			if !slices.ContainsFunc(c.remainingSymptoms(), hasSameKind) {
				t.Errorf("%v has ended: %s", roots, c.describeSymptoms())
			}
		}
	})
}

func TestAnAlarmEndsOnceItsDefectIsGone(t *testing.T) {
	for i, broken := range brokenClusters {
		inBubble(t, fmt.Sprint(i), func(t *testing.T) {
			c := broken.start(t, &tampering{})
			c.watchFor(70, c.tick)
			healthy := newFakeKRaft(t, broken.hasControllers)
			// The log goes on, with records that undo the defect.
			*c.b1(), *c.b2() = *healthy.b1(), *healthy.b2()
			c.cutOff = nil
			c.roster = Roster{}
			c.register(1, "b1", false)
			c.setOrders(1, 9, []int32{1, 2}, []int32{1, 2})
			c.setFetchers()
			c.setTopicConfig("retention.ms", "5", "5")
			c.watchFor(1, c.tick)
			c.expectOutcome(c.watchFor(1, c.tick), "PASS: ")
			if remaining := c.remainingSymptoms(); len(remaining) > 0 {
				t.Errorf("still open: %v", remaining)
			}
		})
	}
}

func TestACheckThatKeepsFailingIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tamper := &tampering{replace: func(kmsg.Response) (kmsg.Response, error) { return nil, protocol.ErrTimeout }, lasts: true}
		tamper.target.Store("b2:9092 DescribeLogDirs")
		c := brokenCluster{breakIt: func(*fakeKRaft) {}}.start(t, tamper)
		c.expectOutcome(c.watchFor(20, c.tick), "UNDECIDED: the replicas on disk of 1 topic in broker 2 were not checked, because the request failed")
		var metrics strings.Builder
		err := c.watch.WriteMetrics(&metrics)
		gaps := c.watch.Present().Gaps
		if err != nil || len(gaps) != 1 || !strings.Contains(metrics.String(), `comparison_complete{cluster="cluster-1"} 0`) {
			t.Errorf("got %+v and %v, with the metrics\n%s", gaps, err, &metrics)
		}
	})
}

func TestAWatchDoesNotPassWithoutARequestThatWasWithheld(t *testing.T) {
	for _, key := range []kmsg.Key{kmsg.ListOffsets, kmsg.Fetch, kmsg.DescribeLogDirs, kmsg.DescribeConfigs, kmsg.DescribeACLs} {
		inBubble(t, key.Name(), func(t *testing.T) {
			c := newFakeCluster(t)
			c.b1().withheld = []kmsg.Key{key}
			c.expectOutcome(c.watchFor(60, nil), "UNDECIDED: ")
		})
	}
}
