package docker

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"

	"github.com/moby/moby/api/pkg/stdcopy"

	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

func TestASecretInTwoMessagesIsMasked(t *testing.T) {
	t.Parallel()
	var messages []byte
	add := func(stream stdcopy.StdType, text string) {
		stamped := "2026-01-02T03:04:05.000000006Z " + text
		messages = append(messages, byte(stream), 0, 0, 0)
		messages = binary.BigEndian.AppendUint32(messages, uint32(len(stamped)))
		messages = append(messages, stamped...)
	}
	add(stdcopy.Stdout, "login password=Zq9x")
	add(stdcopy.Stderr, "a warning\n")
	add(stdcopy.Stdout, "W7hunter2\n")
	add(stdcopy.Stdout, "no line end")
	var log strings.Builder
	err := new(logCopier).copyMessages(secrets.Writer{To: &log, Hide: secrets.Hide}, bytes.NewReader(messages))
	if want := "a warning\nlogin password=***\nno line end"; err != nil || log.String() != want {
		t.Errorf("expected %q, found %q and %v", want, log.String(), err)
	}
}
