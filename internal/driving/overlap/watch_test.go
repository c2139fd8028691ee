package overlap

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// eventsAt returns the events of a script in one second. Each step is "SECOND NODE VERB". SECOND may be FROM-TO/EVERY.
func eventsAt(script string, second int) (events []histories.Event) {
	for step := range strings.SplitSeq(script, ";") {
		words := strings.Fields(step)
		if !includesSecond(words[0], second) {
			continue
		}
		node := words[1]
		fault := func(moment, name string, traits histories.Traits) histories.Event {
			return histories.Fault{Targets: []string{node}, Traits: traits, Declared: true}.Event(moment+"-"+name, nil)
		}
		e := map[string]histories.Event{
			"leads":   histories.Leads(node, histories.Version{}, histories.UnknownTime),
			"resigns": histories.Resigns(node, histories.UnknownTime),
			"works":   histories.Works(node, histories.Version{}, histories.UnknownTime),
			"answers": {Process: histories.Process{Client: 1}, Type: histories.OK, F: "read", Node: node},
			"refuses": {Process: histories.Process{Client: 1}, Type: histories.Fail, F: "read", Node: node},
			"cut":     fault("start", "isolate", histories.Cuts),
			"killed":  fault("start", "kill", histories.Kills|histories.Restarts),
			"paused":  fault("start", "pause", histories.Pauses),
			"wakes":   fault("stop", "pause", histories.Pauses),
		}[words[2]]
		e.Time = int64(time.Duration(second) * time.Second)
		events = append(events, e)
	}
	return events
}

func includesSecond(times string, second int) bool {
	var numbers []int
	for _, word := range strings.FieldsFunc(times, func(r rune) bool { return r == '-' || r == '/' }) {
		n, _ := strconv.Atoi(word)
		numbers = append(numbers, n)
	}
	if len(numbers) == 1 {
		return second == numbers[0]
	}
	return second >= numbers[0] && second <= numbers[1] && (second-numbers[0])%numbers[2] == 0
}

func TestAWaitLastsUntilTheOldLeaderStopsOrExceedsTheLimit(t *testing.T) {
	const (
		begin    = 6 // the second in which the wait begins
		cutOff   = "0 a leads; 1 a cut; 5 b leads; "
		eachMin  = "0 a leads; 0 a works; 1 a cut; 5 b leads; 5-999/60 b works"
		inBatch  = "0 a leads; 0 a works; 0 a works; 1 a cut; 5 b leads; 5-999/60 b works; 5-999/60 b works"
		longWait = 6 + 2 + 180
	)
	store := Goal{Limit: 10 * time.Second}
	byRole := Goal{Limit: 10 * time.Second, IsElection: true}
	byWork := Goal{ByWork: true, IsElection: true}
	for name, c := range map[string]struct {
		goal   Goal
		script string
		end    int
	}{
		"a store without a takeover":   {store, "0 a leads; 1 a cut", begin},
		"a store that goes on":         {store, cutOff + "0-99/1 a answers", 18},
		"a store that resigns":         {store, cutOff + "0-99/1 a answers; 9 a resigns", 9},
		"a store that refuses":         {store, cutOff + "0-8/1 a answers; 9-99/1 a refuses", 10},
		"a store that nobody asks":     {store, cutOff + "0 a answers", 18},
		"a store that is paused":       {store, "0 a leads; 1 a paused; 2-99/1 a refuses; 5 b leads", 18},
		"a store that is dead":         {store, "0 a leads; 1 a killed; 5 b leads", begin},
		"an instance that goes on":     {byRole, cutOff + "0 a works", 17},
		"an instance that resigns":     {byRole, cutOff + "8 a resigns", 8},
		"an instance that is paused":   {byRole, "0 a leads; 1 a paused; 5 b leads", begin},
		"an instance that has woken":   {byRole, "0 a leads; 1 a paused; 5 b leads; 6 a wakes", 18},
		"a standby that takes over":    {byRole, "0 a leads; 1 b cut; 5 b leads", 17},
		"a standby that gives up":      {byRole, "0 a leads; 1 b cut; 5 b leads; 7 b resigns", 7},
		"work without the role":        {byRole, cutOff + "4 a resigns; 0-99/1 a works; 5-99/1 b works", 17},
		"frequent work that stops":     {byWork, cutOff + "0-4/1 a works; 5-99/1 b works", 8},
		"a job each minute":            {byWork, eachMin + "; 60-999/60 a works", 60},
		"a skipped job":                {byWork, eachMin, 122},
		"a batch each minute":          {byWork, inBatch + "; 60-999/60 a works", 60},
		"a job that is too rare":       {byWork, "0 a leads; 0 a works; 1 a cut; 5 b leads; 5 b works", longWait},
		"a successor that works late":  {byWork, cutOff + "0-99/1 a works; 20-99/1 b works", 20},
		"work within a limit for work": {Goal{Limit: time.Minute, ByWork: true, IsElection: true}, eachMin + "; 60-999/60 a works", 120},
	} {
		watch := NewWatch(c.goal)
		var wait Wait
		second := 0
		for ; second < 1000; second++ {
			for _, e := range eventsAt(c.script, second) {
				watch.Observe(e)
			}
			now := time.Duration(second) * time.Second
			if second == begin {
				wait = watch.BeginWait(now)
			}
			if second >= begin && wait.Pending(now) == "" {
				if again := watch.BeginWait(now).Pending(now); again != "" {
					t.Errorf("%s: a second wait waits for %s again", name, again)
				}
				break
			}
		}
		if second != c.end {
			t.Errorf("%s: the wait ended at %d s, want %d s", name, second, c.end)
		}
	}
}

func TestTheGoalComesFromFlagsAndPolicy(t *testing.T) {
	const text = "version: 1\nmax-overlap:\n  \"*\": 5s\n  etcd: 1s\nby-work: true\n"
	required := &runs.Required{MaxOverlap: 2 * time.Second, Policy: "policy.yaml", PolicyText: text}
	for system, limit := range map[string]time.Duration{"etcd": 2 * time.Second, "zookeeper": 5 * time.Second} {
		if got := GoalOf(required, system, false); got != (Goal{Limit: limit, ByWork: true}) {
			t.Errorf("%s: got %+v", system, got)
		}
	}
	if GoalOf(nil, "etcd", true).IsSet() || GoalOf(&runs.Required{ByWork: true}, "etcd", false).IsSet() {
		t.Error("a run without a requirement on overlaps has a goal")
	}
}
