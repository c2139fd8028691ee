//go:build unix

package kafka

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/places"
)

func TestTheMetadataLogIsReadWithTheToolOfEitherRelease(t *testing.T) {
	// It stands for Java with one class.
	const java = `#!/bin/sh
case " $* " in *" $ONLY_CLASS "*) ;; *) echo "no such class" >&2; exit 1 ;; esac
cat <<'END'
baseOffset: 0 lastOffset: 1 count: 2 baseSequence: -1 partitionLeaderEpoch: 1 isControl: false
| offset: 0 CreateTime: 1700000000000 payload: {"type":"TOPIC_RECORD","data":{"name":"orders","topicId":"A"}}
| offset: 1 CreateTime: 1700000000000 payload: {"type":"PARTITION_RECORD","data":{"partitionId":0,"topicId":"A","leader":2,"leaderEpoch":0}}
END
`
	for class, exists := range map[string]bool{"org.apache.kafka.tools.DumpLogSegments": true, "kafka.tools.DumpLogSegments": true, "other": false} {
		dir := t.TempDir()
		r := Remains{Options: Options{Dir: dir}, Installation: Installation{Java: filepath.Join(dir, "java")}}
		must(t, os.WriteFile(r.Installation.Java, []byte(strings.Replace(java, "$ONLY_CLASS", class, 1)), 0o777))
		facts, err := r.dump(t.Context(), nil, places.Here())
		if (exists && (err != nil || len(facts) == 0 || facts[len(facts)-1].Offset != 1)) || (!exists && (err == nil || !strings.Contains(err.Error(), "no such class"))) {
			t.Errorf("with the class %s: got %v, %v", class, facts, err)
		}
	}
}
