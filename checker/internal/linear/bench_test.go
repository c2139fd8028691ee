package linear

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// BenchmarkLinearizable times each engine on one register.
func BenchmarkLinearizable(b *testing.B) {
	cases := []struct {
		engine                      verdicts.Engine
		clients, operations, values int
		unknown                     int
		withCAS, stale              bool
	}{
		{verdicts.EngineFast, 5, 100_000, 0, 0, false, false},
		{verdicts.EngineFast, 5, 100_000, 0, 50, true, true},
		{verdicts.EngineFast, 100, 1_000_000, 0, 50, false, false},
		{verdicts.EngineFast, 20, 1_000_000, 0, 50, false, true},
		{verdicts.EngineFast, 20, 1_000_000, 0, 0, true, false},
		{verdicts.EngineFast, 5, 10_000_000, 0, 50, false, false},
		{verdicts.EngineWindowed, 5, 100_000, 5, 0, true, false},
		{verdicts.EngineWindowed, 5, 100_000, 5, 5, true, true},
		{verdicts.EngineWindowed, 5, 1_000_000, 5, 0, true, false},
		{verdicts.EngineWindowed, 16, 1_000, 5, 0, true, false},
		{verdicts.EngineWindowed, 16, 1_000, 0, 0, false, true},
		{verdicts.EnginePorcupine, 5, 10_000, 5, 0, true, false},
		{verdicts.EnginePorcupine, 5, 10_000, 0, 0, false, false},
	}
	for _, c := range cases {
		name := fmt.Sprintf("%s/clients=%d/ops=%d/values=%d/unknown=%d/cas=%v/stale=%v",
			c.engine, c.clients, c.operations, c.values, c.unknown, c.withCAS, c.stale)
		b.Run(name, func(b *testing.B) {
			h, ops := busyHistory(c.clients, c.operations, c.values, c.unknown, c.withCAS)
			want := Holds
			if c.stale && spoil(h) {
				want = Violated
			}
			keys := [][]int32{ops}
			s := model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}
			b.ReportAllocs()
			b.ResetTimer()
			for b.Loop() {
				r := Check(context.Background(), h, keys, s, Options{Engine: c.engine, Timeout: 30 * time.Second})
				if r.Answer != want && !(c.stale && c.values > 0) {
					b.Fatalf("%v %s %v", r.Answer, r.Reason, r.Err)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(c.operations), "ns/operation")
		})
	}
}
