package hunt

import (
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

func TestSignsChangeTheUsualFaults(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the links of etcd's processes can be cut on Linux only")
	}
	x := experiment.New(experiment.Named("etcd"))
	for _, test := range []struct{ list, has, lacks, problem string }{
		{list: "-kill", has: "pause-all isolate-leader", lacks: "kill-leader kill-all kill-follower remove-node"},
		{list: " -kill-leader, -partition", has: "kill-all kill-node", lacks: "kill-leader isolate-node"},
		{list: "+remove,-bridge", has: "remove-leader kill-all", lacks: "bridge replace-node"},
		{list: "kill,-kill-node", has: "kill-leader", lacks: "kill-node pause-node"},
		{list: "-power-loss", has: "kill-all fill-disk-node", lacks: "power-loss-all torn-power-loss-node"},
		{list: "-power-loss-all", has: "power-loss-node torn-power-loss-node", lacks: "power-loss-all torn-power-loss-all"},
		{list: "-torn-power-loss", has: "power-loss-node", lacks: "torn-power-loss-node"},
		{list: "-kil", problem: `no fault "kil"`},
		{list: "kill,-", problem: "expected a fault"},
		{list: "+clock 2x", problem: "after clock-ahead-leader: expected a duration"},
	} {
		d := scheduleGenerator{disks: true}
		err := d.findFaults(prepared(t, x), systems.ShapeIn(x.System, x.Place), test.list, func(string) bool { return false })
		if (err == nil) != (test.problem == "") || (err != nil && !strings.Contains(err.Error(), test.problem)) {
			t.Errorf("%q: %v", test.list, err)
		}
		for name := range strings.FieldsSeq(test.has + " " + test.lacks) {
			has := slices.ContainsFunc(d.possible, func(f nemesis.Fault) bool { return f.Name() == name })
			if has != slices.Contains(strings.Fields(test.has), name) {
				t.Errorf("%q has %s: %v", test.list, name, has)
			}
		}
	}
}

func TestAnAmountReplacesThatOfAMove(t *testing.T) {
	move := func(d *scheduleGenerator) []Fault {
		return d.withAmounts(pickRandom(d.rng, []func() []Fault{d.faultDuringCatchUpMove, d.chainMove, d.nestedFaultsMove})())
	}
	drawsAll(t, "kill,slow-link 77ms", false, move, `slow-link 77ms follower-1\n`, `slow-link 77ms\n`)
}
