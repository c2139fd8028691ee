package kafkalogs

import "strings"

// This file turns log messages into facts about a broker's registration. A Fact is one piece of
// information from one line. A broker registers with ZooKeeper or with KRaft's controller, and must
// then stay in contact. Otherwise the controller considers it dead and gives its partitions to
// other brokers, but cannot tell it so. The broker may then go on acting as a leader.
//
// The rules in messages.go call these functions. A rule has a pattern such as "registered broker *
// at path *". v has the texts that matched its stars, and the speaker is the component that logged
// the message. Each function fills in f, and reports whether the message gives a fact.

// fillUnregistered makes f say that a broker failed to register. broker begins with the broker's
// id.
func fillUnregistered(broker, why string, f *Fact) bool {
	f.Kind = Unregistered
	f.Node = number(leadingDigits(broker))
	f.Why = why
	return f.Node != Unknown
}

// parseRegistered handles the successful registration of the broker v[0].
func parseRegistered(_ speaker, v []string, f *Fact) bool {
	f.Kind = Registered
	f.Node = number(v[0])
	return f.Node != Unknown
}

// parseSessionExpired handles "Session expired." from the broker's own ZooKeeper client.
func parseSessionExpired(s speaker, _ []string, f *Fact) bool {
	f.Kind = Disconnected
	f.Why = "its session with ZooKeeper expired"
	return s.name == "ZooKeeperClient" || s.name == "ZooKeeperClient Kafka server" // not the authorizer's client, which has its own session
}

// parseControllerSessionExpired handles the message with which the controller code of a broker
// reports an expired session, up to Kafka 0.10.
func parseControllerSessionExpired(s speaker, _ []string, f *Fact) bool {
	broker, isListener := strings.CutPrefix(s.name, "SessionExpirationListener on ")
	return isListener && parseReregistration(s, []string{broker}, f)
}

// parseHeartbeatFailed handles a KRaft broker's failure to send a heartbeat.
func parseHeartbeatFailed(s speaker, _ []string, f *Fact) bool {
	f.Kind = Disconnected
	f.Why = "its heartbeats did not reach the controller"
	return s.id != Unknown
}

// parseZooKeeperTimeout handles "Client session timed out, have not heard from server".
func parseZooKeeperTimeout(_ speaker, _ []string, f *Fact) bool {
	f.Kind = Disconnected
	f.Why = "it did not hear from ZooKeeper"
	return true
}

// parseReregistration handles the message that the broker v[0] registers again. Before Kafka 1.1,
// that is the only sign of an expired session that the broker itself logs.
func parseReregistration(_ speaker, v []string, f *Fact) bool {
	f.Kind = Disconnected
	f.Node = number(v[0])
	f.Why = "its session with ZooKeeper expired"
	return f.Node != Unknown
}
