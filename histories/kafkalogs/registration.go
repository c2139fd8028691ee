package kafkalogs

import "strings"

// A broker registers with ZooKeeper or with KRaft's controller, and then keeps in contact. Otherwise the
// controller takes it for dead, gives its partitions to other brokers, and cannot tell it so.

func fillUnregistered(broker, why string, f *Fact) bool {
	f.Kind = Unregistered
	f.Node = number(leadingDigits(broker))
	f.Why = why
	return f.Node != Unknown
}

func parseRegistered(_ speaker, v []string, f *Fact) bool {
	f.Kind = Registered
	f.Node = number(v[0])
	return f.Node != Unknown
}

func parseSessionExpired(s speaker, _ []string, f *Fact) bool {
	f.Kind = Disconnected
	f.Why = "its session with ZooKeeper expired"
	return s.name == "ZooKeeperClient" || s.name == "ZooKeeperClient Kafka server" // the authorizer has another session
}

func parseControllerSessionExpired(s speaker, _ []string, f *Fact) bool {
	broker, isListener := strings.CutPrefix(s.name, "SessionExpirationListener on ")
	return isListener && parseReregistration(s, []string{broker}, f)
}

func parseHeartbeatFailed(s speaker, _ []string, f *Fact) bool {
	f.Kind = Disconnected
	f.Why = "its heartbeats did not reach the controller"
	return s.id != Unknown
}

func parseZooKeeperTimeout(_ speaker, _ []string, f *Fact) bool {
	f.Kind = Disconnected
	f.Why = "it did not hear from ZooKeeper"
	return true
}

// parseReregistration reads the only sign of an expired session that versions before 1.1 log themselves.
func parseReregistration(_ speaker, v []string, f *Fact) bool {
	f.Kind = Disconnected
	f.Node = number(v[0])
	f.Why = "its session with ZooKeeper expired"
	return f.Node != Unknown
}
