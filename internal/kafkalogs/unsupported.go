package kafkalogs

import "strings"

// unsupportedAnswers recognizes tool output that says who leads, but that this package cannot
// parse. Skipping it silently could hide that there are two leaders. So the reader marks the file
// as not fully read, and advises the user what to collect instead.
var unsupportedAnswers = []struct {
	// start is the text with which a line of the output begins, possibly after a host's prefix.
	// marker, if not empty, must occur later in the same line.
	start, marker string
	advice        string
}{
	{"LeaderId:", "", insteadOfQuorum},
	{"NodeId", "LogEndOffset", insteadOfQuorum},
	{`"server_state"`, "", insteadOfAdminServer},
	{"{", `"server_state"`, insteadOfAdminServer},
	{`"leaderEpoch" :`, "", insteadOfMetadataShell},
	{`"leaderEpoch":`, "", insteadOfMetadataShell},
	{"{", `"leader_epoch"`, "the state of a partition is not read without its path; bring the line `get /brokers/topics/T/partitions/N/state` above it"},
	{"{", `"partitions":{"`, "the assignment of a topic is not read without its path; bring the line `get /brokers/topics/T` above it"},
	{`payload: {"type"`, `_RECORD"`, "records are not read without their offsets; run kafka-dump-log without --skip-record-metadata"},
	{"kafka_controller_", "activecontrollercount", "the metric ActiveControllerCount is not read; bring controller.log of each node instead"},
}

const (
	insteadOfQuorum        = "the output of kafka-metadata-quorum is not read; bring server.log and controller.log of each controller instead"
	insteadOfMetadataShell = "the output of kafka-metadata-shell is not read; bring the output of kafka-dump-log --cluster-metadata-decoder instead"
	insteadOfAdminServer   = "the JSON of ZooKeeper's AdminServer is not read; bring the output of srvr from each server instead"
)

// adviceOnUnsupported returns the advice for a line of unsupported output, or "" for any other
// line.
func adviceOnUnsupported(text string) string {
	for _, u := range unsupportedAnswers {
		prefix, rest, found := strings.Cut(text, u.start)
		if found && isHostPrefix(prefix) && strings.Contains(rest, u.marker) {
			return u.advice
		}
	}
	return ""
}

// isHostPrefix reports whether prefix is empty, or is one word and a separator, as pdsh, Docker
// Compose and grep put before a line.
func isHostPrefix(prefix string) bool {
	name := strings.TrimRight(prefix, " \t:|")
	return prefix == "" || (name != prefix && !strings.ContainsAny(name, ` "`))
}
