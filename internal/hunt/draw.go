package hunt

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

func pickRandom[T any](rng *rand.Rand, from []T) T { return from[rng.IntN(len(from))] }

// Each recovery starts all nodes, and more nodes have no other crash points. So a trial that explores draws its
// settings a few times, in search of a small cluster and a workload that can be resumed.
const maxNodesToExplore, smallClusterAttempts = 3, 8

// generateTrial returns the nth trial of the seed, with a size. It depends on what the hunt has
// tried and measured so far. Unless anyLoad is set, the load is one that the system is known to take.
func (h *Hunt) generateTrial(ctx context.Context, seed int64, n int, limit scheduleSize, anyLoad bool) (t Trial, err error) {
	if h.Given != nil && h.compare != nil {
		return h.Given.withLaterSeed(n), nil
	}
	if h.Given != nil {
		return *h.Given, nil
	}
	rng := h.randOfTrial(seed, n)
	described := describeTarget(h.Target)
	if x, err := h.prepareExperiment(nil); err == nil && described.Name != "" { // the user's flags may rule choices out
		described = x.System.Describe()
	}
	for attempt := range 100 { // a cluster may be too small for the faults
		t.Flags = []Flag{{Name: "seed", Value: fmt.Sprint(rng.Uint32())}}
		t.Flags = append(t.Flags, h.pickFlags(rng, described.Choices)...)
		for _, f := range slices.Concat(t.Flags, h.Flags) {
			for _, w := range described.Workloads {
				if f == (Flag{Name: "workload", Value: w.Name}) {
					t.Flags = append(t.Flags, h.pickFlags(rng, w.Choices)...)
				}
			}
		}
		x, err := h.prepareExperiment(t.Flags)
		if err == nil && x.Adopts && needsOwnNodes(workloadOf(x)) && !h.isSetByUser(Flag{Name: "workload"}) {
			continue
		}
		if err == nil && x.Adopts { // its servers have their own settings
			t.Flags = slices.DeleteFunc(t.Flags, func(f Flag) bool {
				s, _ := lab.Find(x.Settings, f.Name)
				return s.Places != nil && !slices.Contains(s.Places, systems.Connected)
			})
			x, err = h.prepareExperiment(t.Flags)
		}
		if err == nil && anyLoad {
			t.Flags = append(t.Flags, h.chooseLoad(rng, x, described.Choices, h.disks && limit.explores)...)
			x, err = h.prepareExperiment(t.Flags)
		}
		if err == nil {
			err = x.Check()
		}
		if err != nil {
			return t, err
		}
		shape, err := h.shapeOf(ctx, x)
		if err != nil {
			return t, err
		}
		// The instances of an election keep it in their store, so faults of their disks would waste trials.
		h.findDisks.Do(func() { h.disks = x.Workload != systems.ElectionWorkload && x.HasDisks(ctx) })
		shape.FixedLeader = shape.FixedLeader || h.pace.fixedLeader()
		d := scheduleGenerator{disks: h.disks, syncs: h.disks && !h.isKindGivenUp(slowDisk), traits: h.traits, rng: rng, tried: h.tried, moves: h.moves}
		h.pace.setTimes(&d, x.System.Describe().Usual)
		if err := d.findFaults(x, shape, h.Faults, h.isKindGivenUp); err != nil {
			return t, err
		}
		if KeepsUsualFaults(h.Faults) {
			d.sparePower(workloadOf(x).Unsynced)
		}
		t.images, t.whyNoImages = d.imageRequest(workloadOf(x).Unsynced)
		if len(h.blamed) > 0 && rng.IntN(2) == 0 {
			d.avoidBlamedSort(h.blamed)
		}
		if limit.explores && t.images != nil && len(d.explorations()) > 0 {
			canResume := load.CanResume(workloadOf(x))
			if (shape.Nodes > maxNodesToExplore || !canResume) && attempt < smallClusterAttempts {
				continue
			}
			if !canResume {
				t.whyNoImages = "the workload " + x.Workload + " cannot go on in another run"
			}
			t.Faults = d.exploringSchedule(t.Flags)
			t.explores = true
			return t, nil
		}
		if len(d.possible) > 0 {
			t.Faults = d.generateSchedule(limit)
			if limit.isYoung && anyLoad {
				t.Flags = append(t.Flags, h.pickFlags(rng, d.firstStartFaults(x))...)
			}
			return t, nil
		}
	}
	return t, errors.New("none of the faults is possible in this cluster; see `stalemate help faults`")
}

func (h *Hunt) randOfTrial(seed int64, n int) *rand.Rand {
	name := fmt.Sprint("trial ", n)
	if h.state != nil && h.state.Round > 0 {
		name += fmt.Sprint(" of round ", h.state.Round)
	}
	return workloads.Rand(uint64(seed), name)
}

// maxIneffectiveFaults is after how many faults without effect their kind is given up, if none had one.
const maxIneffectiveFaults = 4

// isKindGivenUp reports whether a kind of fault has been given up.
func (h *Hunt) isKindGivenUp(kind string) bool {
	if h.state == nil {
		return false
	}
	k := h.state.Covered.Kinds[kind]
	return k.Effective == 0 && k.Idle >= maxIneffectiveFaults
}

// shapeOf returns the shape of an experiment's cluster. It looks at the user's containers only once.
func (h *Hunt) shapeOf(ctx context.Context, x lab.Experiment) (systems.Shape, error) {
	if h.containers != nil {
		shape := *h.containers
		shape.KeyLeaders = workloadOf(x).KeyLeaders
		return shape, nil
	}
	shape, err := x.Shape(ctx)
	if err == nil && x.Adopts {
		h.containers = &shape
	}
	return shape, err
}

// describeTarget returns the description of a built-in system. For an experiment file the description is empty, even
// if it uses the clients of such a system: the file decides its settings and promises.
func describeTarget(target string) systems.Description {
	if s := runcheck.Named(target); s != nil {
		return s.Describe()
	}
	return systems.Description{}
}

// workloadOf returns the workload of an experiment.
func workloadOf(x lab.Experiment) systems.Workload {
	return xslices.Find(x.System.Describe().Workloads, func(w systems.Workload) bool { return w.Name == x.Workload })
}

// needsOwnNodes reports whether a workload works only on nodes that the run starts.
func needsOwnNodes(w systems.Workload) bool {
	return w.Places != nil && !slices.Contains(w.Places, systems.Connected)
}

// pickFlags draws a flag for each choice.
func (h *Hunt) pickFlags(rng *rand.Rand, choices []systems.Choice) (flags []Flag) {
	for _, c := range choices {
		if f := (Flag{Name: c.Setting, Value: pickRandom(rng, c.Values)}); f.Value != "" && !h.isSetByUser(f) {
			flags = append(flags, f)
		}
	}
	return flags
}

// isSetByUser reports whether the user has decided what a flag would set. Read paths belong to a workload.
func (h *Hunt) isSetByUser(f Flag) bool {
	key, _, _ := strings.Cut(f.Value, "=")
	return slices.ContainsFunc(h.Flags, func(g Flag) bool {
		return (g.Name == f.Name && (f.Name != "set" || strings.HasPrefix(g.Value, key+"="))) || (g.Name == "read" && f.Name == "workload")
	})
}
