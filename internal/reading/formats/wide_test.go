package formats

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// wideTable returns 300 linearizable operations with further columns, as rows or as events.
func wideTable(columns int, asEvents bool) string {
	var text strings.Builder
	text.WriteString(either(asEvents, "process,type,f,value", "client,op,key,value,start_ms,end_ms"))
	for column := range columns {
		fmt.Fprintf(&text, ",c%d", column)
	}
	for row := range 300 {
		var further strings.Builder
		for column := range columns {
			fmt.Fprintf(&further, ",%d", row*column%7)
		}
		function := either(row%2 == 0, "put", "get")
		if asEvents {
			fmt.Fprintf(&text, "\n0,invoke,%[1]s,%[2]d%[3]s\n0,ok,%[1]s,%[2]d%[3]s", function, row/2+1, &further)
		} else {
			fmt.Fprintf(&text, "\n%d,%s,k,%d,%d,%d%s", row%3, function, row/2+1, 10*row, 10*row+5, &further)
		}
	}
	return text.String()
}

func TestMemoryIsLinearInColumns(t *testing.T) {
	needs.Declare(t, needs.Long)
	allocated := func(text string) uint64 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		if _, err := read(convert.Options{}, text); err != nil {
			t.Fatal(err)
		}
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	for _, asEvents := range []bool{false, true} {
		narrow := allocated(wideTable(100, asEvents))
		wide := allocated(wideTable(900, asEvents))
		if wide > 15*narrow {
			t.Errorf("100 columns take %d bytes, and 900 take %d", narrow, wide)
		}
	}
}
