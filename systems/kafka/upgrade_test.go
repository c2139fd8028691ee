package kafka

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/stalemate-io/stalemate/places"
	"github.com/stalemate-io/stalemate/systems/protocol"
)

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
	o, err := enduranceOptions(e, KRaft).withDefaults()
	must(t, err)
	c := &Cluster{options: o, at: map[protocol.ID]place{}, ids: append(o.ControllerIDs(), o.BrokerIDs()...), place: places.Here(), installation: before}
	if err := c.launch(t.Context()); err != nil {
		t.Fatal(err, c.Close())
	}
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
				must(t, c.upgrade(t.Context(), id, after))
				e.settle()
				e.wait(e.between(0, 5*time.Second))
			})
			e.ledger.over(cause)
			e.ledger.done(r)
		}
		r := e.ledger.begin("metadata.version raised")
		e.meanwhile(func() {
			r := newRequests(e.addresses(), nil, "admin")
			defer r.Close()
			v, err := (&broker{r, "b1", askTimeout}).versions(t.Context())
			must(t, err)
			for _, f := range v.SupportedFeatures {
				if f.Name == "metadata.version" {
					e.say("%s: %d", f.Name, f.MaxVersion)
					updated, err := e.admin.UpdateFeatures(t.Context(), false, kadm.FeatureUpdate{Feature: f.Name, MaxVersionLevel: f.MaxVersion, UpgradeType: 1})
					must(t, errors.Join(err, updated.Error()))
				}
			}
		})
		e.settle()
		e.ledger.done(r)
	})
}

// upgrade replaces the version that a node runs; its data stays.
func (c *Cluster) upgrade(ctx context.Context, id protocol.ID, to Installation) error {
	n, p := c.Members[string(id)], c.at[id]
	stopping, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	if err := n.Terminate(stopping); err != nil {
		return err
	}
	store, err := c.storeAddresses()
	if err != nil {
		return err
	}
	data, kept := filepath.Join(n.Dir, "data"), n.Dir+"-data"
	if err := os.Rename(data, kept); err != nil {
		return err
	}
	c.installation = to
	if err := n.Install(ctx, c.files(id, p, store), to.command("", javaArguments(c.options, to, p))); err != nil {
		return err
	}
	if err := os.RemoveAll(data); err != nil {
		return err
	}
	if err := os.Rename(kept, data); err != nil {
		return err
	}
	return c.Start(ctx, string(id))
}
