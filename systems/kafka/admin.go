package kafka

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// admin sends each request to the broker that is in charge of it. It keeps its connections until a
// request fails, after which it forgets all that it knew of the cluster.
type admin struct {
	seeds  []string
	access *Access

	mu     sync.Mutex
	client *kgo.Client
}

// adminIdleTimeout is less than the ten minutes after which brokers close an idle connection.
const adminIdleTimeout = 5 * time.Minute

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
