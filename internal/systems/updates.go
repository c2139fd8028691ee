package systems

// Updates describes how the brokers of a cluster learn what its controller has decided.
type Updates struct {
	// By is empty if the cluster has no such brokers.
	By UpdateMethod
	// WhyHidden says why the requests that carry updates cannot be told from others, if they cannot.
	WhyHidden string
}

// UpdateMethod says who sends the request that carries an update.
type UpdateMethod string

// The methods.
const (
	ByPush  UpdateMethod = "push"  // the controller, as in Kafka with ZooKeeper
	ByFetch UpdateMethod = "fetch" // the broker, as in KRaft
)
