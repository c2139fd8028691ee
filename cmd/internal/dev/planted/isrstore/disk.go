package isrstore

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"os"

	"github.com/spf13/afero"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/host"
)

// journal is a file of lines, each a checksum and a record. It only grows. A disk error ends the process.
type journal[R any] struct{ file afero.File }

func sum(body []byte) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE(body)) }

// openJournal replays the records, drops a torn tail, and makes the rest durable.
func openJournal[R any](files afero.Fs, name string, replay func(R)) journal[R] {
	file, err := files.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	host.Must(err)
	data, err := io.ReadAll(file)
	host.Must(err)
	good := 0
	for {
		line, _, whole := bytes.Cut(data[good:], []byte("\n"))
		check, body, _ := bytes.Cut(line, []byte(" "))
		var record R
		if !whole || string(check) != sum(body) || json.Unmarshal(body, &record) != nil {
			break
		}
		replay(record)
		good += len(line) + 1
	}
	if good < len(data) {
		host.Must(file.Truncate(int64(good)))
	}
	host.Must(file.Sync())
	folder, err := files.Open(".")
	host.Must(err)
	host.Must(folder.Sync())
	folder.Close()
	return journal[R]{file}
}

func (j journal[R]) add(record R) {
	body, _ := json.Marshal(record)
	_, err := fmt.Fprintf(j.file, "%s %s\n", sum(body), body)
	host.Must(err)
	host.Must(j.file.Sync())
}
