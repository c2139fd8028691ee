package kafka

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestAnUpgradeIsNotCompleteUntilItIsFinalized(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u := &upgrade{installation: Installation{Version: "4.4.0"}, upgraded: map[string]bool{"b1": true, "c1": true}}
		expect := func(pending bool, description string) {
			t.Helper()
			if err := u.checkNotFinalizing(); (err != nil) != pending || !strings.HasSuffix(u.describe(2), description) {
				t.Errorf("got %v and %q, want pending=%v and %q", err, u.describe(2), pending, description)
			}
		}
		expect(false, "metadata.version was not raised")
		// The second attempt takes effect, but its response is lost.
		results := []error{errors.New("broker 1 does not support it"), context.DeadlineExceeded, nil}
		level := int16(30)
		u.mu.Lock()
		u.startFinalizing(t.Context(), func(context.Context) (featureChange, error) {
			change, err := featureChange{from: level, to: 33}, results[0]
			results = results[1:] // a fourth attempt would panic
			if len(results) == 1 {
				level = 33
			}
			return change, err
		})
		u.mu.Unlock()
		expect(true, "was not raised")
		time.Sleep(finalizeInterval * 5 / 2)
		expect(true, "was not raised")
		time.Sleep(time.Minute)
		expect(false, "2 of 2 nodes were upgraded to 4.4.0, and metadata.version was raised from 30 to 33")
		u.close()
	})
}

func TestAnUpgradeRaisesTheFeaturesThatItsReleaseHasByDefault(t *testing.T) {
	versions := &kmsg.ApiVersionsResponse{SupportedFeatures: []kmsg.ApiVersionsResponseSupportedFeature{
		{Name: "metadata.version", MaxVersion: 25}, {Name: "kraft.version", MaxVersion: 1}, {Name: "share.version", MaxVersion: 1}, {Name: "unused.version"},
		{Name: "eligible.leader.replicas.version", MaxVersion: 1},
	}}
	for release, want := range map[string]int{"4.0.1": 1, "4.1.0": 3, "4.3.1": 4} {
		if got := featuresOfRelease(versions, release); len(got) != want || got[0].MaxVersionLevel != 25 {
			t.Errorf("%s: got %+v, want %d features", release, got, want)
		}
	}
}

func TestOnlyAnEarlierMinorReleaseIsADowngrade(t *testing.T) {
	for to, isRefused := range map[string]bool{"3.9.2": true, "4.2.0": true, "4.3.0": false, "4.3.1": false, "4.10.0": false, "5": false} {
		if err := checkNoDowngrade("4.3.1", to); (err != nil) != isRefused {
			t.Errorf("from 4.3.1 to %s: got %v", to, err)
		}
	}
}

// endureUpgrade upgrades a cluster with a metadata log from Kafka 3 to Kafka 4, one node after the
// other.
func endureUpgrade(t *testing.T) {
	before, err := Find(t.Context(), ZooKeeper, "", "") // this version has both modes
	if err != nil {
		t.Fatal(err)
	}
	after, err := Find(t.Context(), KRaft, "", "")
	if err != nil {
		t.Fatal(err)
	}
	e := newEndurance(t, "upgrade")
	o := enduranceOptions(e, KRaft)
	o.Home = before.Libs
	o.UpgradeTo = after.Libs
	c, err := Launch(t.Context(), o)
	must(t, err)
	e.run(c, func() {
		e.chores("topic deleted and made again", 5, e.remake)
		e.settle()
		for _, id := range c.ids {
			r := e.ledger.begin("node upgraded from " + before.Version + " to " + after.Version)
			e.say("upgrade of %s", id)
			cause := &cause{broker: id.Number(), also: lagging}
			if id[0] == 'c' {
				cause.broker = anyBroker
			}
			e.ledger.because(cause)
			e.meanwhile(func() {
				must(t, c.Upgrade(t.Context(), string(id)))
				must(t, c.Start(t.Context(), string(id)))
				e.settle()
				e.wait(e.between(0, 5*time.Second))
			})
			e.ledger.over(cause)
			e.ledger.done(r)
		}
		r := e.ledger.begin("metadata.version raised")
		e.meanwhile(func() {
			must(t, systems.Await(t.Context(), c, "the upgrade to be finalized", c.upgrade.checkNotFinalizing))
		})
		e.settle()
		e.ledger.done(r)
	})
}
