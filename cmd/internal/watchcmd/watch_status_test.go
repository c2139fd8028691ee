package watchcmd

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
)

// phase is what a watch sees for some seconds, with one round a second.
type phase struct {
	seconds         int
	hazards         []kafkameta.Hazard
	differences     []kafkameta.Difference
	findings        []watch.Finding
	unresolved      []kafkameta.Symptom
	awaitsRootCause bool
	obstacles       []string
	pending         []string
	isUnsettled     bool
}

// replayed is what a watch has told. Each event has its second, its kind and its key.
type replayed struct {
	events, lines []string
	last          *status
}

func replay(phases ...phase) (r replayed) {
	tracker := newStatusTracker(defaultPageAfter)
	second := 0
	for _, p := range phases {
		for range p.seconds {
			o := observation{at: time.Unix(int64(second), 0), cluster: "c", obstacles: p.obstacles, pending: p.pending, isSettled: !p.isUnsettled}
			o.verdict.undecided = p.obstacles
			o.verdict.setCauses(addFindings(kafkameta.Causes(p.hazards, p.differences), p.findings))
			o.diagnosis = diagnosis{causes: o.verdict.details.Causes, unresolved: p.unresolved, awaitsRootCause: p.awaitsRootCause}
			var changes statusChanges
			r.last, changes = tracker.next(o)
			var now step
			announcer{now: o.at}.announce(&now, changes.alarmChanges)
			for _, notice := range slices.Concat(now.notices, changes.notices) {
				r.events = append(r.events, fmt.Sprint(second, " ", notice.Event, " ", notice.Key))
			}
			r.lines = slices.Concat(r.lines, now.lines, changes.lines)
			second++
		}
	}
	return r
}

func (r replayed) metrics(t *testing.T) string {
	t.Helper()
	var text strings.Builder
	if err := r.last.writeMetrics(&text); err != nil {
		t.Fatal(err)
	}
	return text.String()
}

func brokerSource(id int) kafkameta.Source {
	return kafkameta.Source{Kind: kafkameta.Broker, Name: fmt.Sprint("broker ", id)}
}

// differenceOf returns a difference on which some of three brokers disagree with ZooKeeper.
func differenceOf(field kafkameta.Field, topic string, brokers ...int) kafkameta.Difference {
	d := kafkameta.Difference{
		Item: kafkameta.Item{Field: field, Topic: topic}, Class: kafkameta.Lag, IsConfirmed: true,
		Reference: kafkameta.Source{Kind: kafkameta.ZooKeeper, Name: "ZooKeeper"},
	}
	d.Cells = []kafkameta.Cell{{Source: d.Reference, Value: "new"}}
	for id := 1; id <= 3; id++ {
		cell := kafkameta.Cell{Source: brokerSource(id), Value: "new"}
		if slices.Contains(brokers, id) {
			cell.Value = "old"
			d.Differing = append(d.Differing, cell.Source)
		}
		d.Cells = append(d.Cells, cell)
	}
	return d
}

func outOfSyncBehindBroker3(followers ...int) kafkameta.Difference {
	d := differenceOf(kafkameta.FieldShortISR, "orders", followers...)
	d.Leader = brokerSource(3)
	return d
}

func TestEachCauseHasOneAlarm(t *testing.T) {
	type differences = []kafkameta.Difference
	deposed := []watch.Finding{{Kind: watch.DeposedServes, Broker: 3, Count: 1}, {Kind: watch.Behind, Broker: 3, Count: 1}}
	oldLeader := differenceOf(kafkameta.FieldLeader, "orders", 3)
	shortISR := outOfSyncBehindBroker3(1)
	staleACL := differenceOf(kafkameta.FieldACL, "", 2)
	allBehind := differenceOf(kafkameta.FieldLeader, "invoices", 1, 2, 3)
	noController := []kafkameta.Hazard{{Kind: "no-active-controller", ExplainsDifferences: true}}
	onBroker := func(id int) []kafkameta.Symptom {
		return []kafkameta.Symptom{{Kind: kafkameta.WrongMetadata, Node: brokerSource(id).Name}}
	}
	newKindOn := func(nodes ...string) []kafkameta.Hazard { return []kafkameta.Hazard{{Kind: "new-kind", Nodes: nodes}} }
	healthy := phase{seconds: 5}
	for name, test := range map[string]struct {
		phases []phase
		want   string
	}{
		"effects appear and end one by one": {[]phase{
			{seconds: 20, findings: deposed},
			{seconds: 200, findings: deposed, differences: differences{oldLeader}},
			{seconds: 20, findings: deposed, differences: differences{oldLeader, shortISR}},
			{seconds: 5, findings: deposed, differences: differences{shortISR}},
			{seconds: 5, differences: differences{shortISR}},
			healthy,
		}, "0 alarm broker-3, 250 resolved broker-3"},
		"an effect is confirmed before its cause": {[]phase{
			{seconds: 10, differences: differences{shortISR}},
			{seconds: 100, differences: differences{outOfSyncBehindBroker3(1, 2)}},
			healthy,
		}, "0 alarm short-isr-broker-1, 110 resolved short-isr-broker-1"},
		"an effect outlives its cause": {[]phase{
			{seconds: 10, differences: differences{oldLeader, shortISR}},
			{seconds: 100, differences: differences{shortISR}},
		}, "0 alarm broker-3, 55 alarm short-isr-broker-1, 55 resolved broker-3"},
		"two independent defects": {[]phase{
			{seconds: 10, differences: differences{oldLeader, staleACL}},
			{seconds: 10, differences: differences{staleACL}},
			healthy,
		}, "0 alarm broker-3, 0 alarm acl-broker-2, 10 resolved broker-3, 20 resolved acl-broker-2"},
		"an old alarm does not hide a worse defect of its broker": {[]phase{
			{seconds: 100, differences: differences{staleACL}},
			{seconds: 10, differences: differences{staleACL, differenceOf(kafkameta.FieldLeader, "orders", 2)}},
			healthy,
		}, "0 alarm acl-broker-2, 100 alarm broker-2, 110 resolved acl-broker-2, 110 resolved broker-2"},
		"nor the same defect of another broker": {[]phase{
			{seconds: 100, differences: differences{oldLeader}},
			{seconds: 10, differences: differences{differenceOf(kafkameta.FieldLeader, "orders", 2, 3)}},
			{seconds: 10, differences: differences{differenceOf(kafkameta.FieldLeader, "orders", 2)}},
		}, "0 alarm broker-3, 100 alarm broker-2, 110 resolved broker-3"},
		"nor the loss of the controller": {[]phase{
			{seconds: 10, findings: deposed},
			{seconds: 10, findings: deposed, hazards: noController},
			{seconds: 100, findings: deposed},
		}, "0 alarm broker-3, 10 alarm no-active-controller, 20 resolved no-active-controller"},
		"effects wait for a cause that is about to be confirmed": {[]phase{
			{seconds: 10, findings: deposed, awaitsRootCause: true},
			{seconds: 100, findings: deposed, hazards: noController},
			{seconds: 5, findings: deposed},
			healthy,
		}, "10 alarm no-active-controller, 115 resolved no-active-controller"},
		"other evidence for the loss of the controller": {[]phase{
			{seconds: 100, hazards: noController},
			{seconds: 100, hazards: []kafkameta.Hazard{{Kind: "no-active-controller", Nodes: []string{"broker 1"}, ExplainsDifferences: true}}},
			{seconds: 100, hazards: noController},
		}, "0 alarm no-active-controller"},
		"an effect does not wait for ever": {[]phase{{seconds: 100, findings: deposed, awaitsRootCause: true}}, "45 alarm broker-3"},
		"a defect that cannot be checked has not ended": {[]phase{
			{seconds: 10, differences: differences{oldLeader}},
			{seconds: 100, unresolved: onBroker(3)},
			{seconds: 10, differences: differences{oldLeader}},
			{seconds: 10, unresolved: onBroker(2)},
		}, "0 alarm broker-3, 120 resolved broker-3"},
		"neither has one of all brokers": {[]phase{
			{seconds: 10, differences: differences{allBehind}},
			{seconds: 100, unresolved: onBroker(2)},
			healthy,
		}, "0 alarm metadata, 110 resolved metadata"},
		"a hazard of a new kind, which spreads": {[]phase{
			{seconds: 100, hazards: newKindOn("broker 1")},
			{seconds: 10, hazards: newKindOn("broker 1", "controller 9")},
			healthy,
		}, "0 alarm new-kind-broker-1, 100 alarm new-kind-controller-9, 110 resolved new-kind-broker-1, 110 resolved new-kind-controller-9"},
	} {
		if got := strings.Join(replay(test.phases...).events, ", "); got != test.want {
			t.Errorf("%s:\ngot  %s\nwant %s", name, got, test.want)
		}
	}
}

func TestAResultThatStaysUndecidedIsAnnounced(t *testing.T) {
	down := func(seconds int, nodes ...string) phase { return phase{seconds: seconds, obstacles: nodes} }
	noController := []kafkameta.Hazard{{Kind: "no-active-controller"}}
	for name, test := range map[string]struct {
		phases []phase
		want   string
	}{
		"a rolling restart":                {[]phase{down(40, "1"), down(40, "2"), down(40, "3"), down(5)}, ""},
		"a broker that stays away":         {[]phase{down(30, "1", "2"), down(100, "2"), down(5)}, "45 unknown state, 130 resolved state"},
		"brokers that keep crashing":       {slices.Repeat([]phase{down(40, "1"), down(40, "2")}, 12), "900 unknown state"},
		"a broker that returns, but wrong": {[]phase{down(50, "3"), {seconds: 3, isUnsettled: true}, {seconds: 40, pending: []string{"behind"}}}, "45 unknown state"},
		"an obstacle that an alarm explains": {[]phase{
			{seconds: 55, obstacles: []string{"log"}, pending: []string{"no controller"}},
			{seconds: 1000, obstacles: []string{"log"}, hazards: noController},
			down(2, "log"),
			down(5),
		}, "55 alarm no-active-controller, 1055 resolved no-active-controller"},
		"and a later one": {[]phase{
			{seconds: 100, hazards: noController},
			{seconds: 100, obstacles: []string{"1"}, hazards: noController},
			{seconds: 5, hazards: noController},
		}, "0 alarm no-active-controller, 145 unknown state, 200 resolved state"},
	} {
		if got := strings.Join(replay(test.phases...).events, ", "); got != test.want {
			t.Errorf("%s:\ngot  %s\nwant %s", name, got, test.want)
		}
	}
}

func TestOnlyWhatWasSeenToBeHealthyIsReportedSo(t *testing.T) {
	for _, test := range []struct {
		phases  []phase
		answer  string
		hasSeen int
	}{
		{[]phase{{seconds: 100, isUnsettled: true}}, "undecided", 0},
		{[]phase{{seconds: 100, obstacles: []string{"broker 3 has no known address"}}}, "undecided", 0},
		{[]phase{{seconds: 1, hazards: []kafkameta.Hazard{{Kind: "one"}}, pending: []string{"another"}}}, "violated", 0},
		{[]phase{{seconds: 1, hazards: []kafkameta.Hazard{{Kind: "one"}}}}, "violated", 1},
		{[]phase{{seconds: 1}, {seconds: 100, isUnsettled: true}}, "holds", 1},
		{[]phase{{seconds: 1}, {seconds: 1, pending: []string{"behind"}}, {seconds: 1, isUnsettled: true}}, "undecided", 1},
	} {
		metrics := replay(test.phases...).metrics(t)
		hasAnswer := strings.Contains(metrics, fmt.Sprintf(`verdict{cluster="c",answer=%q} 1`, test.answer))
		if !hasAnswer || !strings.Contains(metrics, fmt.Sprint(`seen_everything{cluster="c"} `, test.hasSeen)) {
			t.Errorf("%+v:\n%s", test.phases, metrics)
		}
	}
}

func TestARemedyIsGivenOnlyWhileItIsConfirmed(t *testing.T) {
	hazard := kafkameta.Hazard{Kind: "new-kind", Nodes: []string{"broker 2"}, Text: "it is broken for 45s", Explanation: "It happens.", Remedy: "Restart broker 2."}
	broken := phase{seconds: 10, hazards: []kafkameta.Hazard{hazard}}
	metrics := replay(broken).metrics(t)
	for _, want := range []string{
		`alarm{cluster="c",event="alarm",key="new-kind-broker-2",kind="new-kind",nodes="broker 2"} 1`,
		`{cluster="c",key="new-kind-broker-2",summary="new kind on broker 2",explanation="It happens.",remedy="Restart broker 2."} 9`,
	} {
		if !strings.Contains(metrics, want) || strings.Contains(metrics, "45s") {
			t.Errorf("want %s and no age in:\n%s", want, metrics)
		}
	}
	r := replay(broken, phase{seconds: 10, unresolved: hazard.Symptoms()}, phase{seconds: 1, isUnsettled: true})
	want := []string{
		"ALARM: it is broken for 45s. It happens. Remedy: Restart broker 2.",
		"update: it is broken for 45s. It happens. Remedy: " + kafkameta.NoSafeRemedy,
		"resolved after 20s: new kind on broker 2",
	}
	if !slices.Equal(r.lines, want) || !strings.Contains(r.metrics(t), `nodes="broker 2"} 0`) {
		t.Errorf("got %q and\n%s", r.lines, r.metrics(t))
	}
}

func TestTheScreenAgreesWithTheAnswer(t *testing.T) {
	hazard := kafkameta.Hazard{Kind: "new-kind", Text: "it is broken"}
	broken := phase{seconds: 1, hazards: []kafkameta.Hazard{hazard}}
	for want, phases := range map[string][]phase{
		"PASS: ":                     {{seconds: 1}},
		"UNDECIDED: the copies have": {{seconds: 1, isUnsettled: true}},
		"UNDECIDED: it is behind":    {{seconds: 1, pending: []string{"it is behind"}}},
		"FAIL: it is broken\nRemedy": {broken, {seconds: 1, unresolved: hazard.Symptoms()}},
	} {
		if got := replay(phases...).last.screen(); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want it to begin with %q", got, want)
		}
	}
}
