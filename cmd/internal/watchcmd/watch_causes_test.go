package watchcmd

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
)

func TestEachDefectHasOneHeadline(t *testing.T) {
	noController := kafkameta.Causes([]kafkameta.Hazard{{Text: "there is no controller", ExplainsDifferences: true}}, nil)
	behind := watch.Finding{Kind: watch.Behind, Broker: 2, Count: 1}
	deposed := watch.Finding{Kind: watch.DeposedServes, Broker: 2, Count: 1}
	otherBehind := watch.Finding{Kind: watch.Behind, Broker: 3, Count: 1}
	misrouted := watch.Finding{Kind: watch.Misrouted, Broker: 4, AnsweredBy: 1}
	for _, test := range []struct {
		compared []kafkameta.Cause
		findings []watch.Finding
		want     string
	}{
		{nil, []watch.Finding{deposed, behind}, "FAIL, Effect, Note, Remedy"},
		{nil, []watch.Finding{deposed, behind, otherBehind}, "FAIL, Effect, Note, Remedy, FAIL, Remedy"},
		{noController, []watch.Finding{deposed, otherBehind}, "FAIL, Effect, Effect, Note, Remedy"},
		{noController, []watch.Finding{misrouted}, "FAIL, Remedy, FAIL, Note, Remedy"},
	} {
		var v watchVerdict
		v.setCauses(addFindings(test.compared, test.findings))
		result := v.result()
		if got := labelsOf(result); got != test.want || len(result.Reasons) != len(test.compared)+len(test.findings) {
			t.Errorf("got %q with the reasons %q, want %q", got, result.Reasons, test.want)
		}
	}
}

func TestAPassListsWhatWasCompared(t *testing.T) {
	v := watchVerdict{holds: []string{"they agree"}, compared: []string{"topics", "configs"}}
	v.details.Reservations = []reports.WatchReservation{{Text: "a replica catches up"}}
	if got := labelsOf(v.result()); got != "PASS, Compared, Compared, Also" {
		t.Errorf("got %q", got)
	}
	v.undecided = []string{"a broker does not answer"}
	if got := labelsOf(v.result()); got != "UNDECIDED, Also" {
		t.Errorf("got %q", got)
	}
}

func labelsOf(result *reports.WatchResult) string {
	var labels []string
	for _, headline := range result.Headlines() {
		labels = append(labels, headline.Label)
	}
	return strings.Join(labels, ", ")
}

func TestStoredAdviceIsNotPrintedAgain(t *testing.T) {
	var hazards []kafkameta.Hazard
	if err := json.Unmarshal([]byte(`[{"text": "there is no controller", "remedy": "Delete the znode."}]`), &hazards); err != nil {
		t.Fatal(err)
	}
	causes := kafkameta.Causes(hazards, nil)
	if causes[0].Remedy != kafkameta.NoSafeRemedy {
		t.Errorf("got %q", causes[0].Remedy)
	}
}
