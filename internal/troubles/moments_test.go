package troubles

import (
	"cmp"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// fact is a part of a history. Times are in seconds, and all is about the partition t-0.
type fact struct {
	events []histories.Event
	faults []Fault
}

func at(seconds int) time.Duration { return time.Duration(seconds) * time.Second }

func fault(e Effect, node string, from, to int) fact {
	return fact{faults: []Fault{{Effect: e, Node: node, From: at(from), To: at(to)}}}
}

func leads(node string, when int) fact {
	e := histories.Leads(node, histories.At(int64(when)), histories.UnknownTime)
	e.Time = int64(at(when))
	return fact{events: []histories.Event{e}}
}

func operation(invoke, end histories.Event, from, to int) fact {
	invoke.Type = histories.Invoke
	invoke.Time = int64(at(from))
	end.Time = int64(at(to))
	return fact{events: []histories.Event{invoke, end}}
}

func inEpoch(epoch int32) histories.Event {
	return histories.Event{Type: histories.OK, Value: leadership.Value(1, epoch)}
}

func elect(target int32) histories.Event {
	return leadership.Move(protocol.Partition{Topic: "t"}, leadership.Elect, target)
}

func commits(epoch int32, when int) fact { return operation(elect(1), inEpoch(epoch), when, when) }

func says(broker string, path protocol.ReadPath, epoch int32, when int) fact {
	return operation(histories.Event{F: "read", Key: histories.String("t-0"), Node: broker, Path: string(path)}, inEpoch(epoch), when, when)
}

func confirm(trouble string, facts []fact) (came bool, text string) {
	var all fact
	for client, f := range facts {
		all.faults = append(all.faults, f.faults...)
		for _, e := range f.events {
			if e.Process.IsClient() {
				e.Process.Client = client
			}
			all.events = append(all.events, e)
		}
	}
	slices.SortStableFunc(all.events, func(a, b histories.Event) int { return cmp.Compare(a.Time, b.Time) })
	t, _ := Named(trouble)
	found := t.Confirm(all.events, all.faults, "")
	return found.MomentCame, found.Text
}

func TestAMomentNeedsEachOfItsFacts(t *testing.T) {
	const cache = protocol.ReadBroker
	start := []fact{leads("c1", 0), commits(1, 1), says("b1", cache, 1, 1), says("b2", cache, 1, 1)}
	accepted := histories.Event{Type: histories.Fail, Error: leadership.Accepted}
	unanswered := histories.Event{Type: histories.Fail}
	for _, test := range []struct {
		trouble, want string
		needed        []fact
		spoilers      map[string]fact
	}{
		{
			WriteThenCrash, "the controller c1 died at 5.0 s, and no broker had epoch 2 of t-0, which it had committed",
			[]fact{commits(2, 3), fault(Killed, "c1", 5, 9), says("b1", cache, 1, 6), says("b2", cache, 1, 6)},
			map[string]fact{
				"a broker had it, and went back":  says("b2", cache, 2, 4),
				"a broker had it among its roles": says("b2", protocol.ReadRole, 2, 4),
				"a broker was not asked again":    says("b3", cache, 1, 4),
				"c1 was no longer the controller": leads("c2", 4),
			},
		},
		{
			WriteThenCrash, "the controller c1 died at 5.0 s, and no other broker had epoch 2 of t-0, which it had committed",
			[]fact{operation(elect(2), accepted, 3, 3), fault(Killed, "c1", 5, 9), says("b1", cache, 1, 6), says("b2", cache, 1, 6), says("c1", cache, 2, 4)},
			nil,
		},
		{
			LostPush, "updates for b2 were lost from 2.0 s on, and it lacked epoch 2 of t-0",
			[]fact{fault(UpdatesLost, "b2", 2, 6), commits(2, 3), says("b2", cache, 1, 5)},
			map[string]fact{"the update had arrived": says("b2", cache, 2, 4)},
		},
		{
			ReorderedPush, "an update for b2 was held until 6.0 s, when it already had epoch 3 of t-0",
			[]fact{fault(UpdatesHeld, "b2", 2, 6), commits(2, 3), commits(3, 4), says("b2", cache, 3, 5)},
			nil,
		},
		{
			ReorderedPush, "an update for b2 was held, and it had gone back from epoch 3 to epoch 2 of t-0 by 8.0 s",
			[]fact{fault(UpdatesHeld, "b2", 2, 6), says("b2", cache, 3, 7), says("b2", cache, 2, 8)},
			map[string]fact{"b2 was restarted": fault(Killed, "b2", 6, 7)},
		},
		{
			FailoverSkew, "a request to move the leader of t-0 was waiting when c2 replaced c1 at 6.0 s, and c1 came back at 8.0 s",
			[]fact{fault(CannotCommit, "c1", 2, 8), operation(elect(2), unanswered, 4, 20), leads("c2", 6)},
			map[string]fact{
				"the successor changed the partition first": commits(2, 7),
				"c1 was busy with a needless request":       operation(elect(1), unanswered, 3, 20),
			},
		},
		{
			ZombieController, "the replaced controller c1 could reach b2 again at 9.0 s, which had epoch 2 of t-0 from c2 by then",
			[]fact{fault(UpdatesLost, "b2", 2, 9), fault(CannotCommit, "c1", 3, 10), leads("c2", 6), commits(2, 7), says("b2", cache, 2, 8)},
			map[string]fact{"c1 was dead": fault(Killed, "c1", 8, 12)},
		},
		{
			CutOffLeader, "c1 was cut off at 3.0 s, and its successor c2 committed epoch 2 of t-0 meanwhile",
			[]fact{fault(CutOff, "c1", 3, 9), leads("c2", 6), commits(2, 7)},
			map[string]fact{"c1 was no longer the controller": leads("c3", 2)},
		},
	} {
		t.Run(test.trouble, func(t *testing.T) {
			whole := slices.Concat(start, test.needed)
			for _, trouble := range NamesOfMetadata() {
				if came, text := confirm(trouble, whole); came != (trouble == test.trouble) || (came && text != test.want) {
					t.Errorf("%s: %s", trouble, text)
				}
			}
			for i := range test.needed {
				if _, text := confirm(test.trouble, slices.Concat(start, test.needed[:i], test.needed[i+1:])); text == test.want {
					t.Errorf("it came without fact %d", i)
				}
			}
			for _, why := range slices.Sorted(maps.Keys(test.spoilers)) {
				if came, text := confirm(test.trouble, append(slices.Clip(whole), test.spoilers[why])); came {
					t.Errorf("%s, and yet %s", why, text)
				}
			}
		})
	}
}
