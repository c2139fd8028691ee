package histories_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/histories"
)

var key = histories.String("x")

// recordTwoWrites records a write of 1, a compare-and-set to 2 whose outcome complete records, and a read.
func recordTwoWrites(recorder *histories.Recorder, complete func(*histories.Pending), read int64) {
	writer := recorder.Client()
	writer.Invoke(histories.Event{F: "write", Key: key, Value: histories.Int(1)}).OK(histories.Event{Version: histories.At(1)})
	complete(writer.Invoke(histories.Event{F: "cas", Key: key, Value: histories.List(histories.Int(1), histories.Int(2))}))
	recorder.Client().Invoke(histories.Event{F: "read", Key: key}).OK(histories.Event{Value: histories.Int(read), Version: histories.At(read)})
}

func TestEachOutcomeCountsInMemoryAndInAFile(t *testing.T) {
	ok := func(p *histories.Pending) { p.OK(histories.Event{Version: histories.At(2)}) }
	fail := func(p *histories.Pending) { p.Fail(errors.New("refused")) }
	info := func(p *histories.Pending) { p.Info(errors.New("timeout")) }
	for _, c := range []struct {
		name     string
		complete func(*histories.Pending)
		read     int64
		want     stalemate.Answer
	}{
		{"a write that happened is read", ok, 2, stalemate.Holds},
		{"a write that happened is missed", ok, 1, stalemate.Violated},
		{"a write that failed is read", fail, 2, stalemate.Violated},
		{"a write that failed is not read", fail, 1, stalemate.Holds},
		{"an unknown write is read", info, 2, stalemate.Holds},
		{"an unknown write is not read", info, 1, stalemate.Holds},
	} {
		t.Run(c.name, func(t *testing.T) {
			inMemory := histories.NewRecorder(nil)
			recordTwoWrites(inMemory, c.complete, c.read)
			history, err := inMemory.History()
			if err != nil {
				t.Fatal(err)
			}
			if result, err := stalemate.Check(t.Context(), history, stalemate.Options{}); err != nil || result.Answer != c.want {
				t.Errorf("in memory: got %v and %v, want %s", result, err, c.want)
			}

			file, err := os.Create(filepath.Join(t.TempDir(), "history.jsonl"))
			if err != nil {
				t.Fatal(err)
			}
			toFile := histories.NewRecorder(file)
			recordTwoWrites(toFile, c.complete, c.read)
			if err := errors.Join(toFile.Close(), file.Close()); err != nil {
				t.Fatal(err)
			}
			if result, err := stalemate.CheckFile(t.Context(), file.Name(), stalemate.Options{}); err != nil || result.Answer != c.want {
				t.Errorf("in a file: got %v and %v, want %s", result, err, c.want)
			}
		})
	}
}

func TestANoteGivesAFailureItsCause(t *testing.T) {
	recorder := histories.NewRecorder(nil)
	client := recorder.Client()
	client.Invoke(histories.Event{F: "write", Value: histories.Int(1), Node: "n1"}).OK(histories.Event{})
	client.Invoke(histories.Event{F: "read", Node: "n2"}).OK(histories.Event{Value: histories.Int(1)})
	recorder.Note(histories.Event{F: "start-partition", Value: histories.List(histories.String("n2"))})
	client.Invoke(histories.Event{F: "write", Value: histories.Int(2), Node: "n1"}).OK(histories.Event{})
	client.Invoke(histories.Event{F: "read", Node: "n2"}).OK(histories.Event{Value: histories.Int(1)})
	history, err := recorder.History()
	if err != nil {
		t.Fatal(err)
	}
	result, err := stalemate.Check(t.Context(), history, stalemate.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if fault := result.Incidents[0].Fault; fault == nil || fault.Label() != "partition n2" {
		t.Errorf("the cause is %+v, want the partition of n2", fault)
	}
}
