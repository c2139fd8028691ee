package judge

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestTimeRunsOutBetweenTwoReadings(t *testing.T) {
	// The read of 0 is stale, and may also stand for no value.
	const log = "client,op,value,start_ms,end_ms\n1,write,0,0,1\n1,write,1,2,3\n1,read,0,4,5\n"
	text, err := histories.Decompress(strings.NewReader(log))
	if err != nil {
		t.Fatal(err)
	}
	read, err := formats.Read(convert.Options{}, split.Source{Name: "log", Text: text})
	if err != nil {
		t.Fatal(err)
	}
	subject := Subject{Name: "log"}
	if r := Files(t.Context(), subject, read, Options{}); r.Answer() != verdicts.Violated {
		t.Fatalf("with enough time, got %q and %v", r.Answer(), r.Err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	read.Again = func(mapping.Mapping) (convert.Result, error) {
		cancel()
		return convert.Result{}, ctx.Err()
	}
	if r := Files(ctx, subject, read, Options{}); !errors.Is(r.Err, ErrInterrupted) || strings.Contains(r.Err.Error(), "--timeout") {
		t.Errorf("got %q and %v", r.Answer(), r.Err)
	}
}
