package kafka

import (
	"encoding/binary"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestAReadConnectionSendsNothingThatCouldChangeTheCluster(t *testing.T) {
	cluster := pretend(t, 1)
	connection := NewReadConnection(newGate(t), cluster.bootstrap(0)[0], nil, time.Minute)
	defer connection.Close()
	asVoter := kmsg.NewPtrFetchRequest()
	asVoter.ReplicaID = 1
	asVoterInNewVersion := kmsg.NewPtrFetchRequest()
	asVoterInNewVersion.ReplicaState.ID = 1
	topics := []kmsg.MetadataRequestTopic{{Topic: new("t")}}
	for _, request := range []kmsg.Request{
		kmsg.NewPtrProduceRequest(), kmsg.NewPtrCreateTopicsRequest(), asVoter, asVoterInNewVersion, &kmsg.FetchSnapshotRequest{ReplicaID: 1},
		&kmsg.MetadataRequest{Version: 12, Topics: topics, AllowAutoTopicCreation: true}, &kmsg.MetadataRequest{Version: 3, Topics: topics},
		&kmsg.FindCoordinatorRequest{CoordinatorKey: "the topic of the offsets does not exist"},
	} {
		_, err := connection.Request(t.Context(), request)
		if err == nil || !strings.HasPrefix(err.Error(), "refused to send") {
			t.Errorf("%+v: %v", request, err)
		}
	}
	response, err := (&kmsg.MetadataRequest{Version: 12, Topics: topics}).RequestWith(t.Context(), connection)
	if err != nil || len(response.Topics) != 1 {
		t.Errorf("a request that only reads gets %+v and %v", response, err)
	}
}

func TestAResponseAboveTheLimitIsNamedWithItsSize(t *testing.T) {
	const size = 200 << 20
	for correlationID, isNamed := range map[uint32]bool{1: true, 0x2f312e31: false} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		t.Cleanup(func() { listener.Close() })
		go func() {
			for {
				conn, err := listener.Accept()
				if err != nil {
					return
				}
				_, _ = conn.Read(make([]byte, 1024)) // any request gets the same answer
				_, _ = conn.Write(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, size), correlationID))
				_, _ = io.Copy(io.Discard, conn) // until the client hangs up
				conn.Close()
			}
		}()
		connection := NewReadConnection(newGate(t), listener.Addr().String(), nil, time.Minute)
		_, err = connection.Versions(t.Context())
		must(t, connection.Close())
		if err == nil || strings.Contains(err.Error(), "has 200 MiB, and stalemate reads at most 128 MiB") != isNamed {
			t.Errorf("correlation id %x: %v", correlationID, err)
		}
	}
}
