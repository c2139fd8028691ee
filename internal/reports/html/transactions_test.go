package html

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
)

const writeSkew = `{:index 0, :type :invoke, :process 0, :f :txn, :value [[:r :other nil] [:r :x nil] [:append :y 1]]}
{:index 1, :type :invoke, :process 1, :f :txn, :value [[:r :y nil] [:append :x 1]]}
{:index 2, :type :ok, :process 0, :f :txn, :value [[:r :other []] [:r :x []] [:append :y 1]]}
{:index 3, :type :ok, :process 1, :f :txn, :value [[:r :y []] [:append :x 1]]}`

func TestThePageDrawsTheCycleOfTransactions(t *testing.T) {
	h, err := histories.ReadHistory(strings.NewReader(writeSkew), histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	v, err := checker.Check(t.Context(), h, checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var page bytes.Buffer
	if err := Write(&page, Input{Name: "skew", History: h, Verdict: v}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"Write skew", ">T1: read :x → [], append 1 to :y, 1 more step</text>", ">read :other -&gt; [], read :x -&gt; [], append 1 to :y</td>", `<section id="picture" hidden>`, "T1 read key :x before T2 appended 1", "T2 read key :y before T1 appended 1"} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("the page does not say %q", want)
		}
	}
}
