package forensics

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func leads(broker, epoch int, id string) string {
	if id != "" {
		id = " with topic id Some(" + id + ")"
	}
	return fmt.Sprintf("[Broker id=%d] Leader pay-0%s starts at leader epoch %d from offset 0 with high watermark 0. Previous leader epoch was %d.", broker, id, epoch, epoch-1)
}

const ownLayout = "[2025-03-04 TIME,100] INFO TEXT (state.change.logger)"

// written returns a log with one message a minute.
func written(layout string, messages ...string) *log {
	l := file("server.log")
	for i, m := range messages {
		l.lines = append(l.lines, strings.NewReplacer("TIME", fmt.Sprintf("09:%02d:00", i), "TEXT", m).Replace(layout))
	}
	return l
}

func TestEveryLayoutAndOrderGivesOneVerdict(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, layout := range []string{
		ownLayout, " " + ownLayout, "\x1b[36mkafka-1  |\x1b[0m " + ownLayout,
		"[pod/kafka-0/kafka] 2025-03-04T10:00:00.123456789Z " + ownLayout,
		"Mar 04 TIME host kafka-server-start.sh[812]: " + ownLayout,
		"2025-03-04 TIME,100 INFO TEXT (state.change.logger) [data-plane-kafka-request-handler-3]",
		"2025-03-04 TIME INFO  [kafka-0-metadata-loader] logger:66 - TEXT",
		"[2025-03-04 TIME,100] INFO [main] TEXT (state.change.logger)",
		`{"@timestamp":"2025-03-04TTIME.1+01:00","message":"TEXT"}`,
		`kafka-1 | {"log":"` + ownLayout + `\n","stream":"stdout"}`,
		`{"MESSAGE":"` + ownLayout + `"}`,
	} {
		for last, want := range map[string]string{leads(1, 7, ""): OneOrder, leads(2, 6, ""): Divergent} {
			l := written(layout, leads(1, 2, ""), leads(1, 3, ""), leads(1, 4, ""), leads(1, 5, ""), leads(1, 6, ""), last)
			rotated, reversed := slices.Collect(slices.Chunk(l.lines, 2)), slices.Clone(l.lines)
			random.Shuffle(len(rotated), func(i, j int) { rotated[i], rotated[j] = rotated[j], rotated[i] })
			slices.Reverse(reversed)
			for _, lines := range [][]string{l.lines, reversed, slices.Concat(rotated...), slices.Concat(l.lines, l.lines), {strings.Join(l.lines, "\r")}} {
				if r := judge(t, &log{"f", lines}); r.Verdict != want || r.Counts[Regress] > 0 {
					t.Errorf("%s %v, want %s, for\n%s", r.Verdict, r.Counts, want, strings.Join(lines, "\n"))
				}
			}
		}
	}
}

func TestWhatStartsOver(t *testing.T) {
	elected := func(node, epoch int) string {
		return fmt.Sprintf("[Controller id=%d] %[1]d successfully elected as the controller. Epoch incremented to %d and epoch zk version is now 1", node, epoch)
	}
	old := []string{elected(1, 1), elected(2, 2), leads(1, 4, ""), leads(1, 5, "")}
	for _, c := range []struct {
		name, want string
		messages   []string
	}{
		{"topic", OneOrder, []string{leads(1, 0, "A"), leads(1, 1, "A"), leads(2, 0, "B")}},
		{"conflict in the new topic", Divergent, []string{leads(1, 1, "A"), leads(1, 0, "B"), leads(2, 0, "B")}},
		{"same topic", Divergent, []string{leads(1, 1, "A"), leads(1, 0, "A")}},
		{"topic without ids", Undecided, []string{leads(1, 1, ""), leads(1, 0, "")}},
		{"cluster", OneOrder, slices.Concat(old, []string{elected(2, 1), leads(1, 1, "")})},
		{"conflict in the old cluster", Divergent, slices.Concat(old, []string{leads(2, 5, ""), elected(2, 1)})},
		{"cluster that never failed over", OneOrder, []string{elected(1, 1), leads(2, 1, ""), leads(2, 2, ""), elected(2, 1), leads(1, 1, "")}},
		{"same cluster", Divergent, slices.Concat(old, []string{elected(2, 3), leads(1, 1, "")})},
		{"damaged line", Undecided, slices.Concat(old, []string{leads(2, 5, "")[5:]})},
	} {
		if r := judge(t, written(ownLayout, c.messages...)); r.Verdict != c.want {
			t.Errorf("%s: %s %v, want %s", c.name, r.Verdict, r.Counts, c.want)
		}
	}
}

func TestAClockThatWasSetBackIsNoDivergence(t *testing.T) {
	l := written(ownLayout, leads(1, 5, ""), leads(1, 4, ""))
	slices.Reverse(l.lines)
	if r := judge(t, l); r.Verdict != Undecided {
		t.Errorf("%s %v", r.Verdict, r.Counts)
	}
}
