package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// listener is what the brokers of a cluster answer at one of their listeners.
type listener struct {
	advertised []string // of the brokers 1, 2 and so on
	config     map[string]string
	// metadata is the newest version of that request, and controller is set for the listener of one.
	metadata   int16
	controller bool
}

// open returns the address of a server with these answers.
func (l listener) open(t *testing.T) string {
	server, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { server.Close() })
	go serve(t, server, l.answer)
	return server.Addr().String()
}

func (l listener) answer(q kmsg.Request) kmsg.Response {
	switch q.(type) {
	case *kmsg.ApiVersionsRequest:
		a := kmsg.NewPtrApiVersionsResponse()
		keys := map[kmsg.Key]int16{kmsg.Metadata: cmp.Or(l.metadata, 12), kmsg.Produce: 9, kmsg.DescribeConfigs: 4, kmsg.ApiVersions: 3}
		if l.controller {
			delete(keys, kmsg.Produce)
		}
		for key, newest := range keys {
			a.ApiKeys = append(a.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(key), MaxVersion: newest})
		}
		return a
	case *kmsg.DescribeConfigsRequest:
		a := kmsg.NewPtrDescribeConfigsResponse()
		a.Resources = make([]kmsg.DescribeConfigsResponseResource, 1)
		for name, value := range l.config {
			a.Resources[0].Configs = append(a.Resources[0].Configs, kmsg.DescribeConfigsResponseResourceConfig{Name: name, Value: &value})
		}
		return a
	}
	a := kmsg.NewPtrMetadataResponse()
	for i, address := range l.advertised {
		host, number, _ := net.SplitHostPort(address)
		port, _ := strconv.Atoi(number)
		a.Brokers = append(a.Brokers, kmsg.MetadataResponseBroker{NodeID: int32(i + 1), Host: host, Port: int32(port)})
	}
	return a
}

// containers are k1 and k2, and any other whose name is a letter and a digit. Port 19092 is published for k1.
// found has where they are reached, by their names or by an advertised address.
type containers struct{ found map[string]string }

func (containers) HostAbilities() systems.HostAbilities {
	return systems.HostAbilities{}
}

func (containers) Nodes() []string                 { return []string{"k1", "k2"} }
func (c containers) ClientAddr(node string) string { return c.found[node] }

func (containers) Locate(address string) string {
	if address == "localhost:19092" {
		return "k1"
	}
	if host, _, _ := net.SplitHostPort(address); len(host) == 2 {
		return host
	}
	return ""
}

func (c containers) Reach(address string) (string, error) {
	if at := cmp.Or(c.found[address], c.found[c.Locate(address)]); at != "" {
		return at, nil
	}
	return "", errors.New("unreachable")
}

func TestOnlyAListenerThatLeadsToItsContainerIsUsed(t *testing.T) {
	for _, test := range []struct {
		listener
		want   string
		denied bool
	}{
		{listener{advertised: []string{"k1:9092", "k2:9092"}}, "", false},
		{listener{advertised: []string{"localhost:19092", "localhost:29092"}}, "", false},
		{listener{advertised: []string{"192.168.99.100:9092"}}, "advertises 192.168.99.100:9092, of which 0 lead to this container", false},
		{listener{advertised: []string{"localhost:19092", "localhost:19092"}}, "of which 2 lead to this container", false},
		{listener{}, "has not joined its cluster", false},
		{listener{controller: true}, "the listener of a controller", false},
		{listener{metadata: 9}, "expected 2.8 or later; use a newer image", true},
	} {
		k, address := NewExisting(), test.open(t)
		err := k.checkServesClients(t.Context(), address)
		if err == nil {
			err = k.checkListenerUsable(t.Context(), containers{map[string]string{"k1": address}}, "k1", address)
		}
		_, denied := errors.AsType[*systems.DeniedError](err)
		if (err == nil) != (test.want == "") || !strings.Contains(fmt.Sprint(err), test.want) || denied != test.denied {
			t.Errorf("%+v: got %v, want %q", test.listener, err, test.want)
		}
	}
}

func TestTheRosterHasBrokersAndWhatKeepsTheirMetadata(t *testing.T) {
	brokers := []string{"broker 1 k1 true", "broker 2 k2 true"}
	for _, test := range []struct {
		config map[string]string
		want   []string
	}{
		{map[string]string{"zookeeper.connect": "z1:2182, z2/kafka/a"}, []string{"the ZooKeeper server z1 false", "the ZooKeeper server z2 false"}},
		{map[string]string{"process.roles": "broker", "controller.quorum.voters": "2@alias:9093, 7@c7:9093"}, []string{"controller 2 k2 false", "controller 7 c7 false"}},
	} {
		// The first node was found at a listener that does not lead to the second.
		site := containers{map[string]string{
			"k1": listener{advertised: []string{"localhost:19092", "localhost:29092"}, config: test.config}.open(t),
			"k2": listener{advertised: []string{"k1:9092", "k2:9092"}, config: test.config}.open(t),
		}}
		site.found["k1:9092"] = site.found["k2"]
		roster, err := NewExisting().listMembers(t.Context(), site)
		var got []string
		for _, m := range roster {
			got = append(got, fmt.Sprint(m.Name, " ", cmp.Or(m.Container, site.Locate(m.Addresses[0])), " ", m.Node))
		}
		if want := slices.Concat(brokers, test.want); err != nil || !slices.Equal(got, want) {
			t.Errorf("got %q (%v), want %q", got, err, want)
		}
	}
}

func TestRolesAreOrderedOnlyWithinAPartition(t *testing.T) {
	leaders, _, _ := brokerWorkloads()
	for _, path := range leaders.Paths {
		if path.Promise != "ordered-lag" || path.OrderedPerKey != (path.Name == "role") {
			t.Errorf("got %+v", path)
		}
	}
}

func TestWhichSettingsEncryptPushes(t *testing.T) {
	const protocols = "IN:SASL_SSL, out:PLAINTEXT,SSL:PLAINTEXT"
	for _, test := range []struct {
		config map[string]string
		want   bool
	}{
		{nil, false},
		{map[string]string{"security.inter.broker.protocol": "SSL"}, true},
		{map[string]string{"inter.broker.listener.name": "in", "security.inter.broker.protocol": "PLAINTEXT", "listener.security.protocol.map": protocols}, true},
		{map[string]string{"inter.broker.listener.name": "IN", "control.plane.listener.name": "OUT", "listener.security.protocol.map": protocols}, false},
		{map[string]string{"inter.broker.listener.name": "SSL", "listener.security.protocol.map": protocols}, false},
	} {
		if got := encryptsPushes(test.config); got != test.want {
			t.Errorf("%v: got %v", test.config, got)
		}
	}
}

// unreadable are containers whose files cannot be read.
type unreadable struct{ systems.Adopted }

func (unreadable) ReadFile(context.Context, string, string) ([]byte, error) {
	return nil, fs.ErrPermission
}

func TestWithoutFilesABrokerNamesTheController(t *testing.T) {
	reporting := func(code int16) func(kmsg.Request) kmsg.Response {
		return func(kmsg.Request) kmsg.Response {
			partitions := []kmsg.DescribeQuorumResponseTopicPartition{{LeaderID: 7, LeaderEpoch: 4}}
			return &kmsg.DescribeQuorumResponse{ErrorCode: code, Topics: []kmsg.DescribeQuorumResponseTopic{{Partitions: partitions}}}
		}
	}
	q := &adoptedQuorum{quorumStateFiles: map[string]string{"k1": "state"}, adopted: &adopted{
		existing: &existing{at: brokersThat(t, reporting(kerr.RequestTimedOut.Code), reporting(0))},
		Adopted:  unreadable{}, containers: map[int32]string{7: "c7"},
	}}
	if _, _, err := q.Reign(t.Context()); !errors.Is(err, kerr.RequestTimedOut) {
		t.Errorf("the first broker: %v", err)
	}
	if leader, epoch, err := q.Reign(t.Context()); leader != "c7" || epoch != 4 {
		t.Errorf("the second broker: %s in epoch %d, %v", leader, epoch, err)
	}
}
