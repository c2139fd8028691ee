package kafkacompare

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestEachCoordinatorIsAskedWhetherItWorks(t *testing.T) {
	const offsets, transactions = "__consumer_offsets", "__transaction_state"
	for _, test := range []struct {
		topic  string
		answer *kerr.Error
		want   string
	}{
		{offsets, kerr.NotCoordinator, "FAIL: broker 2 leads __consumer_offsets-1, but refuses to coordinate its groups"},
		{offsets, kerr.CoordinatorLoadInProgress, "FAIL: broker 2 is still loading __consumer_offsets-1 as its coordinator"},
		{transactions, kerr.CoordinatorNotAvailable, "FAIL: broker 2 leads __transaction_state-1, but refuses to coordinate its transactions"},
		{offsets, kerr.UnknownServerError, "UNDECIDED: the group coordinators of broker 2 were not checked"},
		{transactions, kerr.TransactionalIDAuthorizationFailed, passWithout + "the transaction coordinators of broker 2, because this user lacks the ACL Describe"},
	} {
		inBubble(t, test.answer.Message, func(t *testing.T) {
			c := newFakeCluster(t)
			c.configure = withoutZooKeeper
			c.addInternalTopic(test.topic)
			c.b2().coordinatorError = test.answer.Code
			c.expectOutcome(c.watchBriefly(nil), test.want)
		})
	}
}

func TestAPassClaimsOnlyTheCoordinatorsThatItHasAsked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(t)
		c.configure = withoutZooKeeper
		expectClaim := func(want bool) {
			t.Helper()
			v := c.watchFor(0, nil)
			c.expectOutcome(v, "PASS: ")
			if claims := describePass(v); strings.Contains(claims, "group coordinators") != want || strings.Contains(claims, "transaction") {
				t.Errorf("got %q", claims)
			}
		}
		expectClaim(false)
		c.addOffsetsTopic()
		expectClaim(true)
		// Brokers that count only the first partition rightly refuse the groups of the second.
		c.b1().offsetsPartitions = 1
		c.b2().offsetsPartitions = 1
		expectClaim(false)
	})
}

func TestCoordinatorsThatLoadOneAfterAnotherAreNoFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(t)
		c.configure = withoutZooKeeper
		c.addOffsetsTopic()
		c.b1().coordinatorError = kerr.CoordinatorLoadInProgress.Code
		passes := 0
		c.watchBriefly(func() {
			if passes++; passes%3 == 0 {
				c.b1().coordinatorError, c.b2().coordinatorError = c.b2().coordinatorError, c.b1().coordinatorError
			}
		})
		if wrong := c.watch.Verdict(true).Wrong; wrong != nil {
			t.Errorf("got %q", wrong)
		}
	})
}

func TestEachPartitionGetsAKey(t *testing.T) {
	for _, count := range []int{1, 2, 31, 50, 62, 961, 1000} {
		if got := len(keysOfPartitions(count)); got != count {
			t.Errorf("got %d keys for %d partitions", got, count)
		}
	}
}
