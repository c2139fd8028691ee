package forensics

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// collectors put the name of a node or a file on a line.
var collectors = map[string]func(file, line string, number int) string{
	"Compose": func(file, line string, _ int) string { return path.Dir(file) + "  | " + line },
	"kubectl": func(file, line string, n int) string {
		return fmt.Sprintf("[pod/%s/kafka] 2027-01-01T10:00:00.%09dZ %s", path.Dir(file), n, line)
	},
	"syslog": func(file, line string, n int) string {
		return fmt.Sprintf("Jan  1 10:00:%02d %s kafka[812]: %s", n%60, path.Dir(file), line)
	},
	"grep": func(file, line string, n int) string { return fmt.Sprintf("%s:%d:%s", file, n, line) },
	"JSON": func(file, line string, _ int) string {
		return fmt.Sprintf(`{"host":%q,"message":%q}`, path.Dir(file), line)
	},
}

func unlabelled(_, line string, _ int) string { return line }

// merged puts all lines into one file, either file after file or by their times.
func merged(name string, logs []*log, byTime bool, label func(file, line string, number int) string) *log {
	type labelled struct{ time, text string }
	var all []labelled
	for _, l := range logs {
		for n, line := range l.lines {
			if time, _, found := strings.Cut(line, "]"); found {
				all = append(all, labelled{time, label(l.name, line, n)})
			}
		}
	}
	if byTime {
		slices.SortStableFunc(all, func(x, y labelled) int { return strings.Compare(x.time, y.time) })
	}
	out := file(name)
	for _, l := range all {
		out.lines = append(out.lines, l.text)
	}
	return out
}

// rotated cuts each file at random lines.
func rotated(random *rand.Rand, logs []*log) (parts []*log) {
	for _, l := range logs {
		for rest := l.lines; len(rest) > 0; {
			n := 1 + random.IntN(len(rest))
			parts = append(parts, &log{fmt.Sprintf("%s.%04d", l.name, len(parts)), rest[:n]})
			rest = rest[n:]
		}
	}
	return parts
}

func shuffled(random *rand.Rand, logs []*log) []*log {
	logs = slices.Clone(logs)
	random.Shuffle(len(logs), func(i, j int) { logs[i], logs[j] = logs[j], logs[i] })
	return logs
}

// randomSplit returns the same lines in other files, in which each still shows whose it is.
func randomSplit(random *rand.Rand, logs []*log) (how string, split []*log) {
	logs = shuffled(random, logs)
	byTime := random.IntN(2) == 0
	ways := append(slices.Sorted(maps.Keys(collectors)), "as written", "by node", "by node")
	switch how = ways[random.IntN(len(ways))]; how {
	case "as written":
		split = logs
	case "by node":
		byNode := map[string][]*log{}
		for _, l := range logs {
			byNode[path.Dir(l.name)] = append(byNode[path.Dir(l.name)], l)
		}
		for _, node := range slices.Sorted(maps.Keys(byNode)) {
			split = append(split, merged(node+".log", byNode[node], byTime, unlabelled))
		}
	default:
		split = []*log{merged("all.log", logs, byTime, collectors[how])}
	}
	if random.IntN(2) == 0 {
		how += ", rotated"
		split = rotated(random, split)
	}
	return fmt.Sprint(how, ", by time: ", byTime), shuffled(random, split)
}

// answerOf returns what must not depend on the files.
func answerOf(r *Report) string {
	var all []string
	for _, f := range r.Findings {
		if f.Kind != Fenced && f.Kind != Refused {
			all = append(all, f.Summary)
		}
	}
	slices.Sort(all)
	return r.Verdict + "\n" + strings.Join(append(all, r.Reservations...), "\n")
}

func allRecordings() []string {
	all := slices.Clone(recordedKafkas)
	for _, version := range slices.Sorted(maps.Keys(cutOffLeaders)) {
		all = append(all, "kafka-"+version)
	}
	return all
}

func TestHowLinesAreSplitIntoFilesChangesNoAnswer(t *testing.T) {
	recordings := allRecordings()
	for seed := range scale.Count(t, 1500) {
		random := rand.New(rand.NewPCG(uint64(seed), 0))
		recording := recordings[seed%len(recordings)]
		numbers := fmt.Sprint("1-", 2+random.IntN(8))
		logs := recordedRun(t, recording, phases(numbers))
		how, split := randomSplit(random, logs)
		if got, want := answerOf(judge(t, split...)), answerOf(judge(t, logs...)); got != want {
			t.Errorf("seed %d: %s, phases %s, %s:\n%s\nwant %s", seed, recording, numbers, how, got, want)
		}
	}
}

func TestALossIsToldIfLinesDoNotShowWhoseTheyAre(t *testing.T) {
	for _, recording := range allRecordings() {
		for _, numbers := range []string{"1-4", "1-9"} {
			logs := recordedRun(t, recording, phases(numbers))
			want := judge(t, logs...)
			for _, byTime := range []bool{false, true} {
				got := judge(t, merged("all.log", logs, byTime, unlabelled))
				if got.Counts[LostRecords] != want.Counts[LostRecords] || got.Divergences() != want.Divergences() || got.Counts[Deposed] > want.Counts[Deposed] {
					t.Errorf("%s, phases %s, by time: %v:\n%s\nwant %s", recording, numbers, byTime, answerOf(got), answerOf(want))
				}
			}
		}
	}
}
