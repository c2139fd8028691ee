package kafka

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// admin is a franz-go client for administrative requests to the user's cluster, such as creating a
// topic. It routes each request to the broker that is responsible for it. The client is created on
// first use, and discarded after any failed request, so that the next request starts with new
// connections and fresh metadata.
type admin struct {
	seeds  []string // the bootstrap addresses
	access *Access  // the TLS and login settings

	mu     sync.Mutex
	client *kgo.Client
}

// adminIdleTimeout is shorter than the ten minutes after which brokers close an idle connection.
const adminIdleTimeout = 5 * time.Minute

// request sends one request, with up to two retries. Calls are serialized. The timeouts are
// lengthened for a cluster that was measured to be slow.
func (a *admin) request(ctx context.Context, q kmsg.Request) (_ kmsg.Response, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.client == nil {
		timeout := a.access.scaleTimeout(connectTimeout)
		a.client, err = kgo.NewClient(append(a.access.options(timeout), kgo.SeedBrokers(a.seeds...), kgo.ConnIdleTimeout(adminIdleTimeout),
			kgo.RequestTimeoutOverhead(timeout), kgo.RequestRetries(2), kgo.RetryTimeout(a.access.scaleTimeout(askTimeout)))...)
		if err != nil {
			return nil, err
		}
	}
	r, err := a.client.Request(ctx, q)
	if err != nil {
		a.client.Close()
		a.client = nil
	}
	return r, err
}

func (a *admin) close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.client != nil {
		a.client.Close()
		a.client = nil
	}
}
