package codec

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestValuesThatABrokerHasCompressedAreRead(t *testing.T) {
	want := slices.Repeat([]int64{7, -8}, 50)
	for _, codec := range []kgo.CompressionCodec{kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()} {
		var batch kmsg.RecordBatch
		if err := batch.ReadFrom(AppendValues(nil, 0, 0, want)); err != nil {
			t.Fatal(err)
		}
		compressor, err := kgo.DefaultCompressor(codec)
		if err != nil {
			t.Fatal(err)
		}
		records, kind := compressor.Compress(new(bytes.Buffer), batch.Records)
		batch.Length += int32(len(records) - len(batch.Records))
		batch.Records = records
		batch.Attributes = int16(kind)
		encoded := batch.AppendTo(nil)
		binary.BigEndian.PutUint32(encoded[checksumAt:], crc32.Checksum(encoded[checksumAt+4:], castagnoli))
		if got, err := Values(encoded); kind == kgo.CodecNone || !slices.Equal(got, want) {
			t.Errorf("codec %d: got %v and %v", kind, got, err)
		}
	}
}
