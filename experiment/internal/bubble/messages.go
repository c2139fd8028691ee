package bubble

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/stalemate-io/stalemate/experiment/internal/place"
	"github.com/stalemate-io/stalemate/experiment/internal/place/virtual"
	"github.com/stalemate-io/stalemate/experiment/internal/place/virtual/memnet"
	"github.com/stalemate-io/stalemate/experiment/internal/seeded"
)

// messagesFile has a line for each message that a node has sent. Trials of a search do not write it.
const messagesFile = "messages.txt"

// messageLister returns an observer of the network that writes the lines of messagesFile.
func messageLister(w io.Writer) func(from, to memnet.Addr, data []byte) {
	began := time.Now()
	return func(from, to memnet.Addr, data []byte) {
		fmt.Fprintf(w, "%v after the start, %s sent %s %d bytes with the checksum %08x\n", seeded.Now().Sub(began), from, to, len(data), crc32.ChecksumIEEE(data))
	}
}

// recordMessages returns what records the messages of the run in a folder. save is called when the run ends.
func recordMessages(dir string, _ *virtual.Store, _ place.Needs) (observer memnet.Observer, save func() error) {
	list := new(bytes.Buffer)
	return messageLister(list), func() error { return os.WriteFile(filepath.Join(dir, messagesFile), list.Bytes(), 0o666) }
}
