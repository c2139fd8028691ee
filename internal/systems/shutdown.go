package systems

import (
	"fmt"
	"time"
)

// DefaultGracePeriod is how long a node may take to exit after SIGTERM before it is killed, unless its
// container or pod says otherwise. It is also the default of Kubernetes.
const DefaultGracePeriod = 30 * time.Second

// ShutdownTimeoutError reports a node that was killed because it still ran at the end of its grace period.
// The node is down, and can be started again like any other that was shut down.
type ShutdownTimeoutError struct {
	Node        string
	GracePeriod time.Duration
}

func (e *ShutdownTimeoutError) Error() string {
	return fmt.Sprintf("%s did not exit within %v after SIGTERM, and was killed", e.Node, e.GracePeriod)
}
