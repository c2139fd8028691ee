package wire

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

const keyApiVersions = int16(kmsg.ApiVersions)

// service translates one kind of Kafka's requests, in a range of versions. ask translates a
// request into a message for the node, and answer the node's answer into a response.
type service struct {
	key, oldest, newest int16
	ask                 func(kmsg.Request) (node.Message, error)
	answer              func(c *Cluster, q kmsg.Request, a node.Message, r kmsg.Response) error
}

// services are the services of every node, except ApiVersions.
var services = []service{
	serveEach(3, 12, produced, answerProduced), // with record batches, and topics by name
	serveEach(4, 12, fetches, answerFetches),   // with topics by name
	serveEach(1, 7, offsetQuestions, answerOffsetQuestions),
	serveEach(0, 2, elections, answerElections),
	serveEach(0, 1, reassignments, answerReassignments),
	serve(0, 12, askMetadata, answerMetadata),
	serve(0, 1, askCluster, answerCluster),
	serve(0, 2, askQuorum, answerQuorum),
}

func serve[A any, Q kmsg.Request, R kmsg.Response](oldest, newest int16, ask func(Q) (node.Message, error), answer func(*Cluster, Q, *A, R) error) service {
	var none Q
	return service{
		none.Key(), oldest, newest,
		func(q kmsg.Request) (node.Message, error) { return ask(q.(Q)) },
		func(c *Cluster, q kmsg.Request, m node.Message, r kmsg.Response) error {
			a, ok := m.(*A)
			if !ok {
				return fmt.Errorf("%T: expected %T", m, a)
			}
			return answer(c, q.(Q), a, r.(R))
		},
	}
}

// serveEach returns a service that splits a request into one for each partition or value.
func serveEach[M, A any, Q kmsg.Request, R kmsg.Response](oldest, newest int16, split func(Q) ([]*M, error), join func(Q, []*A, R) error) service {
	ask := func(q Q) (node.Message, error) {
		parts, err := split(q)
		if err != nil {
			return nil, err
		}
		s := &Several{}
		if f, ok := any(q).(*kmsg.FetchRequest); ok {
			s.Wait = time.Duration(max(0, f.MaxWaitMillis)) * time.Millisecond
		}
		for _, p := range parts {
			s.Requests = append(s.Requests, p)
		}
		return s, nil
	}
	return serve(oldest, newest, ask, func(_ *Cluster, q Q, all *SeveralAnswers, r R) error {
		answers := make([]*A, len(all.Answers))
		for i, m := range all.Answers {
			var ok bool
			if answers[i], ok = m.(*A); !ok {
				return fmt.Errorf("%T among answers: expected %T", m, answers[i])
			}
		}
		return join(q, answers, r)
	})
}
