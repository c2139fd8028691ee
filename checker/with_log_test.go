package checker

import (
	"slices"
	"testing"
)

func TestALevelThatTheLogBreaksIsNotCalledHeld(t *testing.T) {
	for name, log := range map[string]*WithLog{
		"contradiction": {Kept: Violated, Anomalies: []Anomaly{{Kind: KindLogLost}}},
		"judgement":     {Kept: Violated, Judgement: &Verdict{WeakestBroken: []Level{Linearizable}}},
	} {
		v := &Verdict{Promise: Linearizable, Kept: Holds, StrongestHeld: []Level{Linearizable}, WithLog: log}
		if d := v.Decided(); len(d.StrongestHeld) > 0 || !slices.Equal(d.WeakestBroken, []Level{Linearizable}) {
			t.Errorf("%s: held %v, broken %v", name, d.StrongestHeld, d.WeakestBroken)
		}
	}
}
