package kafkacompare

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

func TestAStoredConfigThatBrokersIgnore(t *testing.T) {
	const (
		finding = " the stored value of the config log.segment.bytes of all brokers"
		command = "kafka-configs.sh --bootstrap-server b1:9092 --alter --entity-type brokers "
		remedy  = "To delete what no broker uses, run: " + command + "--entity-default --delete-config log.segment.bytes"
	)
	for _, test := range []struct {
		name         string
		change       func(*fakeKRaft)
		want, remedy string
	}{
		{"all do", func(*fakeKRaft) {}, "FAIL: broker 1 and broker 2 ignore" + finding, remedy},
		{"and one more", func(c *fakeKRaft) { c.setConfig(4, "2", "advertised.listeners", "CLIENT://b2:9092") },
			"FAIL: broker 1 and broker 2 ignore" + finding, remedy + " && " + command + "--entity-name 2 --delete-config advertised.listeners"},
		{"an older one uses it", func(c *fakeKRaft) { c.b1().defaults = map[string]string{"log.segment.bytes": "500000"} },
			"FAIL: broker 2 ignores" + finding, kafkameta.NoSafeRemedy},
		{"one does not tell", func(c *fakeKRaft) { c.b1().mayNotDescribeConfigs = true }, "FAIL: broker 2 ignores" + finding, kafkameta.NoSafeRemedy},
		{"one is down", func(c *fakeKRaft) { c.b1().isDown = true }, "FAIL: broker 2 ignores" + finding, kafkameta.NoSafeRemedy},
		{"one has not read it", func(c *fakeKRaft) {
			c.b1().defaults = map[string]string{"log.segment.bytes": "500000"}
			c.cutOff = []*fakeBroker{c.b2()}
		}, "FAIL: broker 2 is behind the metadata log", kafkameta.NoSafeRemedy},
	} {
		inBubble(t, test.name, func(t *testing.T) {
			c := newFakeKRaft(t, true)
			c.setConfig(4, "", "log.segment.bytes", "500000")
			test.change(c)
			v := c.watchBriefly(c.tick)
			c.expectOutcome(v, test.want)
			if len(v.Causes) != 1 || v.Causes[0].Remedy != test.remedy {
				t.Errorf("got %+v, want the remedy %q", v.Causes, test.remedy)
			}
		})
	}
}

func TestAConfigThatBrokersCapByDesign(t *testing.T) {
	const name = "group.consumer.assignment.interval.ms"
	for used, want := range map[string]string{
		"5000": "PASS, with the note: by design, broker 2 caps the stored config " + name + " from 10000 to 5000, its group.consumer.max.assignment.interval.ms",
		"1000": "FAIL: divergent: broker 2 runs with 1000",
	} {
		for _, hasControllers := range []bool{true, false} {
			inBubble(t, fmt.Sprint(used, ", controllers: ", hasControllers), func(t *testing.T) {
				c := newFakeKRaft(t, hasControllers)
				c.setConfig(4, "", name, "10000")
				for _, broker := range c.brokers {
					broker.defaults = map[string]string{name: "10000"}
				}
				c.b2().runsWith = map[string]string{name: used}
				c.b2().static = map[string]string{strings.Replace(name, "assignment", "max.assignment", 1): "5000"}
				c.expectOutcome(c.watchBriefly(c.tick), want)
			})
		}
	}
}
