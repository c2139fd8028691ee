package kafka

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// encodeLog turns a text such as "0a 2b" into a segment. Each word is a batch of two records, with
// its first offset and a letter for its leader's epoch. A batch that ends in "!" is torn.
func encodeLog(text string) (segment []byte) {
	for word := range strings.FieldsSeq(text) {
		batch := kmsg.RecordBatch{
			FirstOffset: int64(word[0] - '0'), Length: batchHeaderSize - batchLengthEnd + 3, PartitionLeaderEpoch: int32(word[1]),
			Magic: 2, LastOffsetDelta: 1, Records: []byte("abc"),
		}
		segment = batch.AppendTo(segment)
		if strings.HasSuffix(word, "!") {
			segment = segment[:len(segment)-1]
		}
	}
	return segment
}

func TestWhatAMajorityOfControllersStoredIsCommitted(t *testing.T) {
	for _, test := range []struct {
		name            string
		disks           map[string]string
		want, wantError string
	}{
		{name: "one is ahead", disks: map[string]string{"c1": "0a 2a 4a", "c2": "0a 2a", "c3": "0a"}, want: "0a 2a"},
		{name: "the longest log is a deposed leader's", disks: map[string]string{"c1": "0a 2a 4a 6a", "c2": "0a 2b", "c3": "0a 2b"}, want: "0a 2b"},
		{name: "a torn batch", disks: map[string]string{"c1": "0a 2a", "c2": "0a 2a!", "c3": "0a"}, want: "0a"},
		{name: "all were replaced, and got snapshots", want: "0a 2a 4b 6c 8c", disks: map[string]string{
			"c1/former-1": "0a", "c1": "4b 6c 8c", "c2/former-1": "0a 2a 4b", "c2": "8c", "c3/former-1": "0a 2a 4b 6c", "c3": "",
		}},
		{name: "two disks of one controller are one vote", disks: map[string]string{"c1/former-1": "0a 2a", "c1": "0a 2a", "c2": "0a", "c3": "0a"}, want: "0a"},
		{name: "a hole", disks: map[string]string{"c1": "0a 2a 4a", "c2": "0a 4a", "c3": "0a"}, wantError: "what was committed at offset 2"},
		{name: "a missing disk", disks: map[string]string{"c1": "0a", "c2": "0a"}, wantError: "no metadata log of c3"},
	} {
		o := Options{Mode: KRaft, Dir: t.TempDir(), Controllers: 3}
		for disk, log := range test.disks {
			folder := filepath.Join(o.Dir, disk, metadataLogFolder)
			must(t, os.MkdirAll(folder, 0o755))
			must(t, os.WriteFile(filepath.Join(folder, "0.log"), encodeLog(log), 0o644))
		}
		got, err := committedMetadataLog(o)
		if (err != nil) != (test.wantError != "") || (err != nil && !strings.Contains(err.Error(), test.wantError)) {
			t.Errorf("%s: got the error %v, want %q", test.name, err, test.wantError)
		}
		if string(got) != string(encodeLog(test.want)) {
			t.Errorf("%s: got %x, want the batches %q", test.name, got, test.want)
		}
	}
}
