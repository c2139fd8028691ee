package formats

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// A trueOperation is an operation on one register with its exact times. It takes effect at one instant between them.
type trueOperation struct {
	client, value      int
	isWrite            bool
	start, effect, end time.Duration
}

// generateLinearizable returns the operations of three clients, of which the first writes.
func generateLinearizable(random *rand.Rand, scale time.Duration) (all []trueOperation) {
	upToScale := func() time.Duration { return time.Duration(1 + random.Int64N(int64(scale))) }
	for client := range 3 {
		now := time.Duration(0)
		for i := range 12 {
			op := trueOperation{client: client, isWrite: client == 0, value: i + 1, start: now + upToScale()}
			op.effect = op.start + upToScale()
			op.end = op.effect + upToScale()
			now = op.end
			all = append(all, op)
		}
	}
	slices.SortFunc(all, func(a, b trueOperation) int { return int(a.effect - b.effect) })
	current := 0
	for i := range all {
		if all[i].isWrite {
			current = all[i].value
		}
		all[i].value = current
	}
	return all
}

// A logStyle is a way in which a script writes times and durations.
type logStyle struct {
	timeStep, durationStep time.Duration
	side                   timeline.StampedSide
	timeForm, durationForm int
}

func randomLogStyle(random *rand.Rand) logStyle {
	steps := []time.Duration{time.Second, time.Millisecond, time.Microsecond}
	return logStyle{steps[random.IntN(3)], steps[random.IntN(3)], timeline.StampedSide(random.IntN(3)), random.IntN(3), random.IntN(3)}
}

func (s logStyle) formatTime(since time.Duration) string {
	at := time.Unix(1772445600, 0).UTC().Add(since.Truncate(s.timeStep))
	fraction := map[time.Duration]string{time.Millisecond: ".000", time.Microsecond: ".000000"}[s.timeStep]
	switch s.timeForm {
	case 0:
		return at.Format("2006-01-02T15:04:05" + fraction + "Z")
	case 1:
		return fmt.Sprint(at.Unix()) + at.Format("05" + fraction)[2:]
	}
	return fmt.Sprint(at.UnixNano() / int64(s.timeStep))
}

// formatDuration returns the name of the column and the cell.
func (s logStyle) formatDuration(d time.Duration) (name, cell string) {
	d = d.Truncate(s.durationStep)
	switch s.durationForm {
	case 0:
		return "took", fmt.Sprint(int64(d/s.durationStep), vocab.UnitSymbols[s.durationStep])
	case 1:
		return "took_" + vocab.UnitSymbols[s.durationStep], fmt.Sprint(int64(d / s.durationStep))
	}
	decimals := map[time.Duration]int{time.Millisecond: 3, time.Microsecond: 6}[s.durationStep]
	return "took_s", fmt.Sprintf("%.*f", decimals, d.Seconds())
}

func (s logStyle) formatLog(operations []trueOperation) string {
	var header string
	var lines strings.Builder
	for _, op := range operations {
		name, took := s.formatDuration(op.end - op.start)
		header = []string{"start,end", "start," + name, "end," + name}[s.side]
		times := []string{s.formatTime(op.start) + "," + s.formatTime(op.end), s.formatTime(op.start) + "," + took, s.formatTime(op.end) + "," + took}[s.side]
		function := map[bool]string{true: "write", false: "read"}[op.isWrite]
		fmt.Fprintf(&lines, "%d,%s,%s,%s\n", op.client, function, strings.TrimPrefix(fmt.Sprint(op.value), "0"), times)
	}
	return "client,op,value," + header + "\n" + lines.String()
}

func TestRoundedLogsNeverFailFalsely(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for seed := range uint64(scale.Count(t, 300)) {
		random := rand.New(rand.NewPCG(seed, 127))
		healthy := generateLinearizable(random, []time.Duration{time.Millisecond, 40 * time.Millisecond, time.Second}[random.IntN(3)])
		styles := []logStyle{randomLogStyle(random), randomLogStyle(random), randomLogStyle(random)}[:1+random.IntN(3)]
		formatFiles := func(operations []trueOperation) (texts []string) {
			for i, style := range styles {
				isInOtherFile := func(op trueOperation) bool { return op.client%len(styles) != i }
				texts = append(texts, style.formatLog(slices.DeleteFunc(slices.Clone(operations), isInOtherFile)))
			}
			return texts
		}
		if texts := formatFiles(healthy); answer(t, convert.Options{}, texts...) == fails {
			t.Fatalf("seed %d: a linearizable history fails:\n%s", seed, texts)
		}
		const took = 1234567 * time.Nanosecond
		stale := append(healthy,
			trueOperation{client: 0, isWrite: true, value: 99, start: 100 * time.Second, end: 100*time.Second + took},
			trueOperation{client: 1, value: 1, start: 110 * time.Second, end: 110*time.Second + took})
		texts := formatFiles(stale)
		if got, err := answerAsCommand(t, convert.Options{}, 0, texts...); got != fails {
			t.Fatalf("seed %d: a read that is 10 s stale gets %s (%v):\n%s", seed, got, err, texts)
		}
	}
}

func TestDurationsAreKeptAsWritten(t *testing.T) {
	for _, side := range []string{"start", "end"} {
		for _, at := range []string{"2026-12-23T04:26:12Z", "2026-12-23T04:26:12.000Z", "2026-12-23T04:26:12.001Z", "1772445600"} {
			op := mustRead(t, convert.Options{}, "client,op,value,"+side+",took_ms\n0,write,1,"+at+",4.2\n").History.Operations[0]
			if took := time.Duration(op.Return - op.Call).Round(time.Microsecond); took != 4200*time.Microsecond {
				t.Errorf("%s %s: took %v", side, at, took)
			}
		}
	}
}

func TestDurationsInMergedFiles(t *testing.T) {
	const writes = "client,op,value,start,took\nw,write,1,2026-12-23T04:26:11.000Z,400ms\nw,write,2,2026-12-23T04:26:12.000Z,400ms\n"
	const oldRead = "client,op,value,start,took\nr,read,1,2026-12-23T04:26:12.%sZ,2ms\n"
	for name, test := range map[string]struct {
		first, second string
		want          Answer
	}{
		"a read during the write": {writes, fmt.Sprintf(oldRead, "200"), passes},
		"a read after the write":  {writes, fmt.Sprintf(oldRead, "500"), fails},
		"only the first file has units": {
			fmt.Sprintf(oldRead, "200"), strings.ReplaceAll(writes, "ms", ""), "REFUSED",
		},
		"a timeout has only its end": {
			"client,op,value,end_ms,took_ms\n0,write,1,5000,\n0,write,2,6000,3\n0,write,3,7000,3\n", "client,op,value,end_ms,took_ms\n1,read,1,1000,3\n", passes,
		},
	} {
		if got := answer(t, convert.Options{}, test.first, test.second); got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}
