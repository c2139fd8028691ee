package divergencetest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestStoriesAboutLeaders(t *testing.T) {
	const (
		moved   = `c1 write t-0 b1/1 version=1; c1 write t-0 b2/2 version=2; start-kill c1; stop-kill c1;`
		nobody  = `final-reads; b1 read t-0 b1/1 version=1; b2 read t-0 b1/1 version=1; b3 read t-0 b1/1 version=1;`
		storeOK = `store-has t-0`
	)
	slowWrite := `0.5s..12s write t-0 b1/10 version=10;`
	for epoch := 1; epoch <= 9; epoch++ {
		slowWrite += fmt.Sprintf(`%ds write t-0 b2/%[1]d version=%[1]d;`, epoch)
	}
	for _, c := range []struct{ name, story, want, never string }{{
		name:  "no broker is blamed for a change that none got",
		story: moved + nobody + storeOK,
		want:  "no broker got the move of partition t-0 to broker b2",
		never: "b3 never caught up",
	}, {
		name:  "not even one that had a later change",
		story: moved + `c1 write t-1 b3/1 version=1; b3 read t-1 b3/1 version=1; b3 read t-0 b1/1 version=1;` + nobody,
		want:  "no broker got the move of partition t-0 to broker b2",
		never: "skipped",
	}, {
		name: "nor if a newer epoch heals it",
		story: moved + `c1 write t-1 b3/1 version=1; b3 read t-1 b3/1 version=1; b3 read t-0 b1/1 version=1
			b2 read t-0 b1/1 version=1; c1 write t-0 b1/3 version=3; b3 read t-0 b1/3 version=3`,
		want:  "no broker had got the move of partition t-0 to broker b2 by",
		never: "skipped",
	}, {
		name: "one broker is blamed if another had the change",
		story: moved + `c1 write t-1 b3/1 version=1; b3 read t-1 b3/1 version=1; b3 read t-0 b1/1 version=1
			b2 read t-0 b2/2 version=2`,
		want: "b3 skipped the move of partition t-0 to broker b2",
	}, {
		name:  "a broker that had the change for a while did get it",
		story: moved + `b2 read t-0 b2/2 version=2;` + nobody,
		never: "no broker got",
	}, {
		name:  "a broker without a final read may have got it",
		story: `b4 read t-0 nil;` + moved + nobody,
		never: "no broker got",
	}, {
		name:  "a change that the store lacks is lost",
		story: moved + nobody + `store-has t-0 except=[[t-0 b2/2]]`,
		want:  "the move of partition t-0 to broker b2 was acknowledged and then lost",
	}, {
		name: "a single broker gets over two leaders in one epoch",
		story: `write t-0 b1/11 version=11; b2 read t-0 b1/11 version=11; write t-0 b3/12 version=12
			b2 read t-0 b3/11 version=11; b2 read t-0 b3/12 version=12`,
		want: "b2 had moved on",
	}, {
		name:  "the newest write may have begun before many others",
		story: slowWrite + `10s b2 read t-0 b2/9 version=9; 11s b2 read t-0 b2/8 version=8; 15s b2 read t-0 b1/10 version=10`,
		want:  "written t-0: b1 leads (epoch 10)",
	}} {
		t.Run(c.name, func(t *testing.T) {
			v, err := checker.Check(t.Context(), script.History(t, c.story), checker.Options{Model: checker.Leadership, Promise: checker.OrderedLag})
			if err != nil {
				t.Fatal(err)
			}
			got := statementsOf(v)
			if !strings.Contains(got, c.want) || (c.never != "" && strings.Contains(got, c.never)) {
				t.Errorf("want %q and never %q in:\n%s", c.want, c.never, got)
			}
		})
	}
}
