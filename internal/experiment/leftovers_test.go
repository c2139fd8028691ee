package experiment

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/redis"
	"github.com/stalemate-io/stalemate/internal/testing/accesstest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

func TestWhatARunLeavesIsNamedAndCleaned(t *testing.T) {
	needs.Declare(t, needs.Servers)
	program, _, err := redis.Software.Find(t.Context(), "")
	if err != nil {
		t.Skip(err)
	}
	at := accesstest.Addresses(t, 1)[0]
	accesstest.Start(t, at, local.Command{Path: program.Path, Env: program.Env(), Dir: t.TempDir(), Args: []string{"--bind", "127.0.0.1", "--port", accesstest.Port(at)}})
	operator, err := redigo.Dial("tcp", at)
	if err != nil {
		t.Fatal(err)
	}
	defer operator.Close()
	tell := func(command string, args ...string) string {
		answer, err := operator.Do(command, redigo.Args{}.AddFlat(args)...)
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf("%s", answer)
	}
	tell("SET", "theirs", "1")
	tell("ACL", "SETUSER", "default", "-del")

	x := New(redis.NewSystem())
	x.Place, x.Store, x.Read, x.Load, x.Timeout = systems.Connected, runtest.Store(t), "master", time.Second, time.Minute
	for _, s := range x.Settings() {
		if s.Name == "addr" {
			_ = s.Set(at)
		}
	}
	var said strings.Builder
	meanwhile := sync.OnceValue(func() error { return Clean(t.Context(), x.Store, &said) })
	r, err := Run(t.Context(), x, Watch{Say: func(text string) {
		if text == "connecting clients" {
			_ = meanwhile()
		}
	}})
	if err != nil {
		t.Fatal(err)
	}
	if err := meanwhile(); err != nil || strings.Count(said.String(), "still in progress") != 1 {
		t.Errorf("during the run: %q, %v", &said, err)
	}
	data := "the keys with the prefix stalemate-" + load.KeysName(r.Run) + ":"
	if !strings.Contains(fmt.Sprint(r.Verdict.Warnings()), data+" could not be removed") {
		t.Errorf("warnings: %q", r.Verdict.Warnings())
	}
	if err := Clean(t.Context(), x.Store, &said); err == nil || !strings.Contains(err.Error(), "NOPERM") {
		t.Errorf("without the permission: %v", err)
	}
	tell("ACL", "SETUSER", "default", "+del")
	if err := Clean(t.Context(), x.Store, &said); err != nil || !strings.Contains(said.String(), "removed "+data) {
		t.Errorf("with it: %q, %v", &said, err)
	}
	if _, err := os.Stat(r.Run.Path(load.LeftoverFile)); err == nil || tell("KEYS", "*") != "[theirs]" {
		t.Errorf("there remain %s, and the record: %v", tell("KEYS", "*"), err == nil)
	}
	for _, name := range []string{"", "*", "stalemate-", "theirs", "dno2peiv1xxe; drop"} {
		if err := RemoveData(t.Context(), x.System, name, io.Discard); !errors.As(err, new(*RefusedError)) {
			t.Errorf("the name %q: %v", name, err)
		}
	}
}
