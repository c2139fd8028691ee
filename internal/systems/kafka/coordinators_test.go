package kafka

import (
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// lone is a cluster of one broker.
type lone struct {
	factors     [2]string // of the topics for groups and transactions
	keepsTopics bool
	asked       [2]atomic.Bool // for such a coordinator
}

func (c *lone) start(t *testing.T, k *Existing) *existing {
	server, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { server.Close() })
	k.bootstrap = []string{server.Addr().String()}
	l := listener{advertised: k.bootstrap, config: map[string]string{groupCoordinator.factorSetting: c.factors[0], transactionCoordinator.factorSetting: c.factors[1]}}
	go serve(t, server, func(q kmsg.Request) kmsg.Response { return c.answer(l, q) })
	running, err := k.Start(t.Context(), systems.Connected, "", systems.Needs{})
	must(t, err)
	t.Cleanup(func() { running.Close() })
	return running.(*existing)
}

func (c *lone) answer(l listener, q kmsg.Request) kmsg.Response {
	switch q := q.(type) {
	case *kmsg.ApiVersionsRequest:
		a := l.answer(q).(*kmsg.ApiVersionsResponse)
		for _, key := range []kmsg.Key{kmsg.FindCoordinator, kmsg.CreateTopics, kmsg.DeleteTopics} {
			a.ApiKeys = append(a.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key.Int16(), MaxVersion: 3})
		}
		return a
	case *kmsg.MetadataRequest:
		a := l.answer(q).(*kmsg.MetadataResponse)
		a.ControllerID = 1
		return a
	case *kmsg.FindCoordinatorRequest:
		c.asked[q.CoordinatorType].Store(true)
		if c.factors[q.CoordinatorType] != "1" {
			return &kmsg.FindCoordinatorResponse{ErrorCode: kerr.CoordinatorNotAvailable.Code}
		}
	case *kmsg.DeleteTopicsRequest:
		if c.keepsTopics {
			return &kmsg.DeleteTopicsResponse{Topics: []kmsg.DeleteTopicsResponseTopic{{Topic: &q.TopicNames[0], ErrorCode: kerr.TopicDeletionDisabled.Code}}}
		}
	case *kmsg.DescribeConfigsRequest:
		return l.answer(q)
	}
	return q.ResponseKind()
}

func TestWhatAClusterIsTooSmallForIsLeftOut(t *testing.T) {
	for _, test := range []struct {
		factors            [2]string
		flag, transactions string
		said               string
	}{
		{[2]string{"1", "1"}, "", "true", ""},
		{[2]string{"1", "3"}, "false", "false", ""},
		{[2]string{"1", "3"}, "", "false", "transactions were not tested: the topic for transactions needs 3 brokers, and the cluster has 1; set transaction.state.log.replication.factor=1"},
		{[2]string{"1", "3"}, "true", "true", "--transactions true: the topic for transactions needs 3 brokers"},
		{[2]string{"3", "3"}, "", "false", "groups and transactions were not tested"},
	} {
		k := NewExisting()
		k.Messages.Transactions = test.flag
		c := &lone{factors: test.factors}
		e := c.start(t, k)
		topic := &ownTopic{cluster: e, logs: &logs{settings: e.options.Messages}}
		err := topic.awaitCoordinators(t.Context())
		said := topic.leftOut
		if err != nil {
			said = err.Error()
		}
		if !strings.HasPrefix(said, test.said) || (said == "") != (test.said == "") || topic.settings.Transactions != test.transactions {
			t.Errorf("%+v: got %q, and transactions are %s", test, said, topic.settings.Transactions)
		}
		if test.flag == "false" && c.asked[transactionCoordinator.keyType].Load() {
			t.Error("a coordinator of transactions was asked for, although they are off")
		}
	}
}

func TestATopicThatWillStayIsAnnounced(t *testing.T) {
	for _, keeps := range []bool{false, true} {
		remarks := (&lone{keepsTopics: keeps}).start(t, NewExisting()).Remarks()
		if strings.Contains(fmt.Sprint(remarks), "will stay") != keeps {
			t.Errorf("%v: got %q", keeps, remarks)
		}
	}
}
