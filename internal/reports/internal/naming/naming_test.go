package naming

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestAProofNamesPartitionsAsStoriesDo(t *testing.T) {
	v := verdicttest.OfHistory(verdicts.HistoryResult{KeyNames: map[string]string{"t-1": "the first", "t-12": "the twelfth"}})
	v.Warn(verdicts.CodeLeadersAsSeen, "")
	a := &verdicts.Anomaly{
		Text:    "t-12 after t-1",
		Cycle:   []verdicts.Link{{Text: "k1 read t-1=k2/2"}},
		Witness: []verdicts.Witness{{F: "write", Key: "t-12", CallMS: new(0.0)}, {F: "read", Key: "u", Node: "k1", CallMS: new(0.0)}},
	}
	shown := Anomaly(v, a)
	if shown.Text != "the twelfth after the first" || shown.Cycle[0].Text != "k1 read the first=k2/2" {
		t.Errorf("got the texts %q and %q", shown.Text, shown.Cycle[0].Text)
	}
	if write, read := shown.Witness[0], shown.Witness[1]; write.Key != "the twelfth" || write.CallMS != nil || read.Key != "u" || read.CallMS == nil {
		t.Errorf("got the operations %+v", shown.Witness)
	}
	if a.Witness[0].Key != "t-12" || a.Cycle[0].Text != "k1 read t-1=k2/2" {
		t.Errorf("the verdict was changed: %+v", a)
	}
}
