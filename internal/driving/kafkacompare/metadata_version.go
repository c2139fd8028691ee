package kafkacompare

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// metadataVersion is a level of the feature metadata.version. A broker with ZooKeeper registers with the level of its
// inter.broker.protocol.version, and the controller refuses any other level than its own. It is 0 if it is not known.
type metadataVersion int16

// metadataVersionNames has the name of each level up to Kafka 3.9, the last release with ZooKeeper.
var metadataVersionNames = []string{
	1: "3.0-IV1", "3.1-IV0", "3.2-IV0", "3.3-IV0", "3.3-IV1", "3.3-IV2", "3.3-IV3", "3.4-IV0", "3.5-IV0", "3.5-IV1", "3.5-IV2",
	"3.6-IV0", "3.6-IV1", "3.6-IV2", "3.7-IV0", "3.7-IV1", "3.7-IV2", "3.7-IV3", "3.7-IV4", "3.8-IV0", "3.9-IV0",
}

const (
	// minVersionForMigration has the transactions without which a controller of Kafka 3.9 refuses to begin a migration.
	minVersionForMigration metadataVersion = 13
	// minVersionForSeveralFolders lets a broker with several log folders enable the migration.
	minVersionForSeveralFolders metadataVersion = 17
)

// parseProtocolVersion reads a text such as 3.7-IV2, or 3.7 and 3.7.1, which stand for the last level of that release. It
// returns 0 for a version that has no level, as before Kafka 3.0.
func parseProtocolVersion(text string) metadataVersion {
	if level := slices.Index(metadataVersionNames, text); level >= 0 {
		return metadataVersion(level)
	}
	major, rest, _ := strings.Cut(text, ".")
	minor, _, _ := strings.Cut(rest, ".")
	for level, name := range slices.Backward(metadataVersionNames) {
		if strings.HasPrefix(name, major+"."+minor+"-") {
			return metadataVersion(level)
		}
	}
	return 0
}

// finalizedMetadataVersion returns the version that a KRaft node uses.
func finalizedMetadataVersion(supported *kmsg.ApiVersionsResponse) metadataVersion {
	for _, feature := range supported.FinalizedFeatures {
		if feature.Name == "metadata.version" {
			return metadataVersion(feature.MaxVersionLevel)
		}
	}
	return 0
}

func (v metadataVersion) String() string {
	if v > 0 && int(v) < len(metadataVersionNames) {
		return metadataVersionNames[v]
	}
	return fmt.Sprint("level ", int16(v))
}
