package etcd

import (
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/nemesis"
)

func TestPowerLoss(t *testing.T) {
	needs.Declare(t, needs.Servers)
	losePower(t, systems.Processes)
}

func TestContainedPowerLoss(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dockertest.Need(t)
	losePower(t, systems.Containers)
}

// losePower checks that a write survives a power loss only if etcd syncs.
func losePower(t *testing.T, place systems.Place) {
	ctx := t.Context()
	if err := errors.Join(NewSystem().Find(ctx, place, systems.NoHardware), places.FindDisks(ctx, place)); err != nil {
		t.Skip(err)
	}
	for setting, kept := range map[string]bool{"unsafe-no-fsync=false": true, "unsafe-no-fsync=true": false} {
		t.Run(setting, func(t *testing.T) {
			check := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			s := NewSystem()
			s.members, s.election, s.set = 1, 200*time.Millisecond, systems.Overrides(setting)
			c, err := s.launch(ctx, place, t.TempDir(), systems.Needs{Hardware: systems.Disks})
			check(err)
			defer c.Close()
			systems.FlushDisks(c, c.Nodes())
			call := func(path string) (keys int) {
				m := newMember("e1", c.ClientAddr("e1"), nil)
				defer m.close()
				var answer struct{ KVs []struct{} }
				check(m.call(ctx, path, map[string][]byte{"key": []byte("k")}, &answer))
				return len(answer.KVs)
			}
			call("kv/put")
			call("kv/put") // a single member of some versions answers before it has synced
			faults, err := nemesis.Parse("power-loss-all", nemesis.Settings{})
			check(err)
			d, err := faults[0].Plan(ctx, c, rand.New(rand.NewPCG(1, 1)))
			check(err)
			check(errors.Join(d.Begin(ctx), d.End(ctx)))
			if got := call("kv/range") == 1; got != kept {
				t.Errorf("the key was kept: %v, want %v", got, kept)
			}
		})
	}
}
