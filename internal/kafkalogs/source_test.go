package kafkalogs

import (
	"archive/zip"
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

const wordingsFile = "testdata/wordings.tsv"

const wordingsHeading = `# The log statements of the classes of Kafka that concern leadership. See "make test-long PART=kafka/wordings".
# class, releases, digest of the statement, what it tells us, and a line with made-up values.
# A statement that says nothing for us has "-", and only its first words.
`

// prefixes has the classes, each with what it puts before its messages.
var prefixes = func() map[string]string {
	all := map[string]string{}
	for prefix, classes := range map[string]string{
		"[Partition t-0 broker=1] ": "Partition",
		"[Broker id=1] ":            "ReplicaManager MetadataCache ZkMetadataCache",
		"[ReplicaFetcher replicaId=1, leaderId=2, fetcherId=0] ": "AbstractFetcherThread ReplicaFetcherThread",
		"[ReplicaFetcherManager on broker 1] ":                   "AbstractFetcherManager",
		"[Log partition=t-0, dir=/d] ":                           "Log UnifiedLog LocalLog",
		"[LogLoader partition=t-0, dir=/d] ":                     "LogLoader",
		"[Controller id=1 epoch=3] ":                             "KafkaController PartitionStateMachine ReplicaStateMachine ControllerChannelManager",
		"[QuorumController id=1] ":                               "QuorumController ReplicationControlManager PartitionRegistration",
		"[RaftManager id=1] ":                                    "QuorumState",
		"[BrokerLifecycleManager id=1] ":                         "BrokerLifecycleManager",
		"[ZooKeeperClient Kafka server] ":                        "ZooKeeperClient",
		"[KafkaApi-1] ":                                          "KafkaApis",
		"":                                                       "PartitionChangeBuilder KafkaZkClient LogManager",
	} {
		for class := range strings.FieldsSeq(classes) {
			all[class] = prefix
		}
	}
	return all
}()

// told returns the kinds of the facts in a message of a class, or "-". No statement of Kafka may count as damaged.
func told(t *testing.T, class, message string) string {
	t.Helper()
	found, reading := facts(t, "[2026-02-03 09:00:00,000] INFO "+prefixes[class]+message+" (kafka."+class+")")
	if reading.Unread > 0 {
		t.Errorf("%s: taken for damaged: %s", class, message)
	}
	var kinds []string
	for _, f := range found {
		kinds = append(kinds, f.Kind.String())
	}
	return cmp.Or(strings.Join(slices.Compact(kinds), ", "), "-")
}

func TestEachWordingIsRead(t *testing.T) {
	table, err := os.ReadFile(wordingsFile)
	if err != nil {
		t.Fatal(err)
	}
	read := 0
	for row := range strings.Lines(strings.TrimPrefix(string(table), wordingsHeading)) {
		cells := strings.Split(strings.TrimSpace(row), "\t")
		if cells[3] == "-" {
			continue
		}
		read++
		if got := told(t, cells[0], cells[4]); got != cells[3] {
			t.Errorf("%s: %s, want %s", cells[4], got, cells[3])
		}
	}
	if read < len(rules) {
		t.Errorf("only %d statements for %d rules", read, len(rules))
	}
}

// wording is a statement, with the first and the last release that has it.
type wording struct{ class, message, first, last string }

// wordingsIn reads the jars with the sources of each release, in the folder named after it.
func wordingsIn(t *testing.T, folder string) map[string]*wording {
	t.Helper()
	jars, err := filepath.Glob(filepath.Join(folder, "*", "*.jar"))
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]*wording{}
	for _, jar := range jars {
		release := filepath.Base(filepath.Dir(jar))
		eachClass(t, jar, func(class, source string) {
			for _, pieces := range statementsIn(source) {
				key := class + " " + wordsOf(pieces)
				all[key] = cmp.Or(all[key], &wording{class: class, message: madeUpMessage(pieces), first: release})
				all[key].last = release
			}
		})
	}
	return all
}

func eachClass(t *testing.T, jar string, visit func(class, source string)) {
	t.Helper()
	files, err := zip.OpenReader(jar)
	if err != nil {
		t.Fatal(err)
	}
	defer files.Close()
	for _, file := range files.File {
		class, language, _ := strings.Cut(path.Base(file.Name), ".")
		isDead := class == "RaftMetadataCache" // its statements, in 2.8, are about requests that KRaft does not send
		if isDead || (language != "scala" && language != "java") {
			continue
		}
		source, err := fs.ReadFile(files, file.Name)
		if err != nil {
			t.Fatal(err)
		}
		visit(class, string(source))
	}
}

// TestWordingsAreThoseOfTheSource rewrites the table, and fails if that changes it. The statements of other classes
// are listed only if they are read.
func TestWordingsAreThoseOfTheSource(t *testing.T) {
	needs.Declare(t, needs.KafkaSources)
	folder := os.Getenv("KAFKA_SOURCES")
	if folder == "" {
		t.Skip("make test-long PART=kafka/wordings downloads the sources")
	}
	all := wordingsIn(t, folder)
	table := []byte(wordingsHeading)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		w := all[key]
		kinds := told(t, w.class, w.message)
		if _, isListed := prefixes[w.class]; !isListed && kinds == "-" {
			continue
		}
		if kinds == "-" {
			words := strings.Fields(w.message)
			w.message = strings.Join(words[:min(len(words), 4)], " ")
		}
		table = fmt.Appendf(table, "%s\t%s-%s\t%.3x\t%s\t%s\n", w.class, w.first, w.last, sha256.Sum256([]byte(key)), kinds, w.message)
	}
	if before, err := os.ReadFile(wordingsFile); err == nil && bytes.Equal(before, table) {
		return
	}
	if err := os.WriteFile(wordingsFile, table, 0o644); err != nil {
		t.Fatal(err)
	}
	t.Errorf("%s has changed: look up each new statement in the source, and add a rule if it tells of leadership", wordingsFile)
}
