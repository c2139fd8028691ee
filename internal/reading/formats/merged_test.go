package formats

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/split"
)

// Files with the same fields share an inference. A file with another header, or with other words, needs its own.
func TestMergedFilesGetTheAnswerOfTheirOperations(t *testing.T) {
	headers := []string{"client,op,key,value,start_ms,end_ms", "thread,action,k,val,begin_ms,finish_ms", "client,query,row_id,balance,start_ms,end_ms"}
	verbs := [][2]string{{"read", "write"}, {"get", "put"}, {"SELECT", "UPDATE"}}
	random := rand.New(rand.NewPCG(1, 2))
	for round := range 20 {
		isBroken := round%2 == 1
		files := make([]strings.Builder, 6)
		styles := make([]int, len(files))
		for i := range files {
			styles[i] = random.IntN(2)
			if round%4 < 2 {
				styles[i] = 2
			}
			fmt.Fprintln(&files[i], headers[styles[i]])
		}
		add := func(step, verb, value int) {
			client := random.IntN(len(files))
			fmt.Fprintf(&files[client], "%d,%s,%d,%d,%d,%d\n", client, verbs[styles[client]][verb], step/2%2+7, value, 10*step+10, 10*step+15)
		}
		const steps = 200
		for step := 0; step < steps; step += 2 {
			add(step, 1, 100+step)
			add(step+1, 0, 100+step)
		}
		if isBroken {
			add(steps, 0, 100)
		}
		var sources []split.Source
		for i := range files {
			text, err := histories.Decompress(strings.NewReader(files[i].String()))
			if err != nil {
				t.Fatal(err)
			}
			sources = append(sources, split.Source{Name: fmt.Sprint("file ", i), Text: text})
		}
		got, err := Read(convert.Options{}, sources...)
		if err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
		judged, _ := Checking(t.Context(), checker.Options{})(got.reading())
		if want := map[bool]Answer{false: passes, true: fails}[isBroken]; judged.Answer != want || len(got.History.Keys) != 2 {
			t.Errorf("round %d: got %s on %d keys, want %s on 2", round, judged.Answer, len(got.History.Keys), want)
		}
	}
}
