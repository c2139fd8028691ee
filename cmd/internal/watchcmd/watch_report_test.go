package watchcmd

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/text/junit"
)

// verdictWithQuota is a failed watch in which a client id, which any user of Kafka can choose, tries to be markup.
func verdictWithQuota() watchVerdict {
	quota := kafkameta.Quota([]kafkameta.QuotaEntity{{Type: "client-id", Name: "<script>|x"}}, "rate\x1b[2J")
	log := kafkameta.NewLog(kafkameta.LiveLog.Name)
	log.Advance(9)
	zooKeeper := &kafkameta.Copy{
		Source: kafkameta.Source{Kind: kafkameta.ZooKeeper, Name: "ZooKeeper"}, NextOffset: 10,
		Settings: map[kafkameta.Item]string{quota: "1048576"}, SettingFields: kafkameta.SettingFields(),
	}
	differences := kafkameta.Compare(kafkameta.Observation{Copies: []*kafkameta.Copy{log.Copy(), zooKeeper}, Authority: log.Copy()}).Differences
	return watchVerdict{
		violations: kafkameta.Summaries(differences), notChecked: []string{"the records"},
		details: reports.WatchResult{Cluster: "c1", Phase: "hybrid", Rollback: []string{"would bring back the quota"}, Differences: differences},
	}
}

func writeWatchReport(t *testing.T, format string, v watchVerdict) []byte {
	t.Helper()
	var out bytes.Buffer
	if err := watchReports[format](&out, v.result()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestEveryReportOfAWatchHasTheTableAndKeepsTextAsText(t *testing.T) {
	t.Parallel()
	for _, format := range []string{"html", "junit", "markdown"} {
		report := string(writeWatchReport(t, format, verdictWithQuota()))
		for _, want := range []string{"FAIL", "1048576", "metadata log", "a rollback now would bring back the quota", "the records"} {
			if !strings.Contains(report, want) {
				t.Errorf("%s lacks %q:\n%s", format, want, report)
			}
		}
		if strings.Contains(report, "<script>") || strings.Contains(report, "\x1b") {
			t.Errorf("%s has a name that is not escaped:\n%s", format, report)
		}
	}
}

func TestTheJSONOfAWatch(t *testing.T) {
	t.Parallel()
	var got struct {
		Answer      string
		ExitCode    int `json:"exit_code"`
		Differences []struct {
			Field, Class string
			Values       []struct{ Copy, Value string }
		}
	}
	if err := json.Unmarshal(writeWatchReport(t, "json", verdictWithQuota()), &got); err != nil {
		t.Fatal(err)
	}
	if got.Answer != "violated" || got.ExitCode != cli.ExitViolated || len(got.Differences) != 1 {
		t.Fatalf("got %+v", got)
	}
	d := got.Differences[0]
	if d.Field != "quota" || d.Class != "divergent" || d.Values[1].Copy != "ZooKeeper" || d.Values[1].Value != "1048576" {
		t.Errorf("got %+v", d)
	}
}

func TestJUnitOfAWatchPassesOnlyIfTheWatchDoes(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		verdict          watchVerdict
		failures, errors int
	}{
		{watchVerdict{holds: []string{"all agree"}}, 0, 0},
		{watchVerdict{undecided: []string{"ZooKeeper was not compared"}}, 0, 1},
		{verdictWithQuota(), 1, 0},
	} {
		var got junit.Report
		err := xml.Unmarshal(writeWatchReport(t, "junit", test.verdict), &got)
		if err != nil || got.Tests != 1 || got.Failures != test.failures || got.Errors != test.errors {
			t.Errorf("%+v: got %+v and %v", test.verdict, got, err)
		}
	}
}

func TestEveryReportOfAWatchHasItsReservations(t *testing.T) {
	t.Parallel()
	reservations := []reports.WatchReservation{{Kind: "voter-gone", Text: "the quorum has no spare voter", Remedy: "Start it."}}
	open := watchVerdict{undecided: []string{reservations[0].Text}, details: reports.WatchResult{Reservations: reservations}}
	failure := verdictWithQuota()
	failure.details.Reservations = reservations
	for _, format := range []string{"html", "junit", "markdown"} {
		report := string(writeWatchReport(t, format, open))
		if !strings.Contains(report, "UNDECIDED") || !strings.Contains(report, "Remedy: Start it.") {
			t.Errorf("%s lacks the reservation:\n%s", format, report)
		}
		report = string(writeWatchReport(t, format, failure))
		if strings.Contains(report, "PASS") || !strings.Contains(report, "no spare voter") {
			t.Errorf("%s of a failure has the reservation wrong:\n%s", format, report)
		}
	}
}
