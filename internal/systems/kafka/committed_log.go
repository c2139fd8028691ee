package kafka

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/stalemate-io/stalemate/internal/places"
)

// This file finds the committed part of the KRaft metadata log on the disks of stopped controllers.
//
// No single disk need have all of it. A controller that was replaced may have received a snapshot
// in place of the early records, which are then only on the disk that it had before. So the logs
// are merged before they are decoded, since a record means nothing without the earlier ones.

// metadataLogFolder is the path of the metadata log in a node's folder.
const metadataLogFolder = "data/__cluster_metadata-0"

// The positions in the header of a record batch.
const (
	batchLengthAt          = 8
	batchLengthEnd         = 12 // the length counts the bytes from here on
	batchLastOffsetDeltaAt = 23
	batchHeaderSize        = 61
)

// rawBatch is a record batch as it is on disk. Every controller stores the leader's bytes unchanged.
type rawBatch string

func (b rawBatch) firstOffset() int64 {
	return int64(binary.BigEndian.Uint64([]byte(b[:batchLengthAt])))
}

func (b rawBatch) nextOffset() int64 {
	return b.firstOffset() + int64(binary.BigEndian.Uint32([]byte(b[batchLastOffsetDeltaAt:][:4]))) + 1
}

// splitBatches returns the batches of a log segment, without an incomplete one at its end.
func splitBatches(segment []byte) (batches []rawBatch) {
	for len(segment) >= batchHeaderSize {
		size := batchLengthEnd + int64(binary.BigEndian.Uint32(segment[batchLengthAt:]))
		if size < batchHeaderSize || size > int64(len(segment)) {
			break
		}
		batches = append(batches, rawBatch(segment[:size]))
		segment = segment[size:]
	}
	return batches
}

// readControllerBatches returns the batches that a controller has on its disk, or had on a former one.
func readControllerBatches(dir string) (map[rawBatch]bool, error) {
	folder := os.DirFS(dir)
	segments := path.Join(metadataLogFolder, "*.log")
	current, _ := fs.Glob(folder, segments) // the patterns are valid
	former, _ := fs.Glob(folder, path.Join(places.FormerPrefix+"*", segments))
	if len(current)+len(former) == 0 {
		return nil, fmt.Errorf("no metadata log of %s (%s in %s)", filepath.Base(dir), segments, dir)
	}
	batches := map[rawBatch]bool{}
	for _, name := range slices.Concat(current, former) {
		segment, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return nil, err
		}
		for _, batch := range splitBatches(segment) {
			batches[batch] = true
		}
	}
	return batches, nil
}

// committedMetadataLog returns one log segment with the batches that a majority of the controllers have stored.
func committedMetadataLog(o Options) ([]byte, error) {
	controllers := o.ControllerIDs()
	holders := map[rawBatch]int{}
	for _, id := range controllers {
		batches, err := readControllerBatches(filepath.Join(o.Dir, string(id)))
		if err != nil {
			return nil, err
		}
		for batch := range batches {
			holders[batch]++
		}
	}
	var committed []rawBatch
	for batch, count := range holders {
		if count > len(controllers)/2 {
			committed = append(committed, batch)
		}
	}
	slices.SortFunc(committed, func(a, b rawBatch) int { return cmp.Compare(a.firstOffset(), b.firstOffset()) })
	var log bytes.Buffer
	for i, batch := range committed {
		if i > 0 && batch.firstOffset() != committed[i-1].nextOffset() {
			return nil, fmt.Errorf("metadata log: the disks of the controllers do not show what was committed at offset %d",
				min(batch.firstOffset(), committed[i-1].nextOffset()))
		}
		log.WriteString(string(batch))
	}
	return log.Bytes(), nil
}
