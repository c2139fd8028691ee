package written_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// The table shares work between the writes of one value. This test compares it with the definitions, applied to each
// pair of a read and a write.
func TestTableOfWritesFollowsItsDefinitions(t *testing.T) {
	s := stores["repeated values and deletes"]
	ambiguousReads := 0
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 7))
		events, _ := s.play(random, false)
		nodeOfClient := random.Perm(len(events))
		for i := range events {
			events[i].Node = []string{"a", "b", "c"}[nodeOfClient[events[i].Process.Client]%3]
		}
		h, err := histories.FromEvents(events)
		if err != nil {
			t.Fatal(err)
		}
		initial := h.Data.Pack(s.start)
		index := written.NewIndex(h, recorded.RolesIn(h, nil, nil), s.kind, model.Spec{Fallback: initial, NilReads: model.NilAbsent})
		register := index.Register(0)

		for i, read := range index.Reads(0) {
			if state := register.StateOfRead(i); state != register.StateReadBy(read) || register.MissedBy(state) != register.Missed(read) {
				t.Fatalf("seed %d: the shared lookup of the read at %d gives another state", seed, read.Invoked)
			}
			candidates := register.Candidates(read)
			want := candidatesByDefinition(register, read)
			got := slices.DeleteFunc(slices.Collect(candidates.NewestFirst()), (*written.Write).IsInitial)
			slices.Reverse(got)
			if !slices.Equal(got, want) || candidates.MayBeInitial != (read.Datum == initial) {
				t.Fatalf("seed %d: the read at %d has the wrong candidates", seed, read.Invoked)
			}
			known := int32(-1)
			for _, write := range want {
				known = max(known, write.Known)
			}
			if candidates.Known() != known {
				t.Fatalf("seed %d: the candidates of the read at %d are known at %d, want %d", seed, read.Invoked, candidates.Known(), known)
			}
			if candidates.Len() > 1 {
				ambiguousReads++
			}
		}
		for _, entry := range index.Writes(0) {
			got := *register.WriteOf(entry.Operation)
			want := writeByDefinition(register, entry, index.Reads(0))
			if got.Known != want.Known || got.Shown != want.Shown || got.LastRead != want.LastRead {
				t.Fatalf("seed %d: the write at %d is %+v, want %+v", seed, entry.Invoked, got, want)
			}
		}
	}
	if ambiguousReads < 1000 {
		t.Errorf("only %d reads had several candidates", ambiguousReads)
	}
}

func candidatesByDefinition(register *written.Register, read written.Entry) (candidates []*written.Write) {
	writes := register.Writes()
	for i := range writes {
		if writes[i].Datum == read.Datum && writes[i].Invoked < read.Completed {
			candidates = append(candidates, &writes[i])
		}
	}
	return candidates
}

func writeByDefinition(register *written.Register, entry written.Entry, reads []written.Entry) written.Write {
	write := written.Write{Entry: entry, Begun: entry.Invoked, Known: histories.Open}
	if entry.Outcome == histories.Happened {
		write.Shown = entry.Operation
	}
	for _, read := range reads {
		if read.Datum != entry.Datum || read.Completed < entry.Invoked {
			continue
		}
		write.LastRead = read.Invoked
		if register.Candidates(read).Len() == 1 {
			write.Shown = written.FirstToComplete(write.Shown, read.Operation)
		}
	}
	if write.Shown != nil {
		write.Known = write.Shown.Completed
	}
	return write
}
