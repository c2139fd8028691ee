// Package notify runs a user's command when the state of a watched cluster changes.
package notify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/local"
)

// Notice tells a user's command that something changed. The command receives the fields as
// environment variables, such as STALEMATE_EVENT, and all of it as JSON on standard input.
type Notice struct {
	Event Event `json:"event"`
	// Key is the same for an alarm and its end.
	Key string `json:"key"`
	// System is what is watched, such as kafka, and Cluster which one.
	System  string `json:"system"`
	Cluster string `json:"cluster"`
	// Text says in a sentence what changed. Chat services expect a field of this name.
	Text string `json:"text"`
	// Nodes are the nodes at fault. Explanation is what is known of the cause or its danger, and Remedy what is safe to do.
	Nodes       []string `json:"nodes,omitempty"`
	Explanation string   `json:"explanation,omitempty"`
	Remedy      string   `json:"remedy,omitempty"`
	// Effects are the other findings that the cause explains.
	Effects []string `json:"effects,omitempty"`
	// Proof is an example of what was seen.
	Proof string    `json:"proof,omitempty"`
	Time  time.Time `json:"time"`
	// Folder is the run in which the evidence is recorded.
	Folder string `json:"folder,omitempty"`
	// Details are everything known, in a form that depends on the system.
	Details any `json:"details,omitempty"`
}

// Event is what a user wants to know about.
type Event string

// The events.
const (
	Alarm    Event = "alarm"
	Unknown  Event = "unknown"  // nobody can tell the state
	Resolved Event = "resolved" // ends an alarm, and a time in which the state was unknown
)

const (
	shell = "/bin/sh"
	// timeout limits how long one command may run, and how long Close waits for all.
	timeout = 10 * time.Second
	// maxQueuedNotices is how many notices may wait for earlier ones.
	maxQueuedNotices = 100
)

var errSlow = errors.New("the command took too long and was killed")

// Notifier runs a command for each notice, one after the other, while the watch continues. A
// nil notifier does nothing.
type Notifier struct {
	command  string
	timeout  time.Duration
	complain func(text string) // called when a command fails, from another goroutine
	queue    chan Notice
	stop     context.CancelCauseFunc
	done     chan struct{}
}

// New returns a notifier that the caller has to close; nil if the command is empty.
func New(command string, complain func(text string)) (*Notifier, error) {
	if command == "" {
		return nil, nil
	}
	if _, err := exec.LookPath(shell); err != nil {
		return nil, fmt.Errorf("--notify needs a shell: %w", err)
	}
	// It must outlive an interrupt for a moment, to send what is waiting.
	ctx, stop := context.WithCancelCause(context.Background())
	n := &Notifier{command, timeout, complain, make(chan Notice, maxQueuedNotices), stop, make(chan struct{})}
	go n.deliverQueued(ctx)
	return n, nil
}

// Send runs the command soon. It never waits.
func (n *Notifier) Send(x Notice) {
	if n == nil {
		return
	}
	select {
	case n.queue <- x:
	default:
		n.reportFailure(x, fmt.Errorf("%d others are waiting", maxQueuedNotices))
	}
}

// Close waits until all commands have ended, or kills them after a while.
func (n *Notifier) Close() {
	if n == nil {
		return
	}
	close(n.queue)
	defer time.AfterFunc(n.timeout, func() { n.stop(errSlow) }).Stop()
	<-n.done
	n.stop(nil)
}

func (n *Notifier) deliverQueued(ctx context.Context) {
	defer close(n.done)
	for x := range n.queue {
		if err := n.run(ctx, x); err != nil {
			n.reportFailure(x, err)
		}
	}
}

func (n *Notifier) reportFailure(x Notice, err error) {
	n.complain(fmt.Sprintf("--notify failed for %q: %v", x.Text, err))
}

func (n *Notifier) run(ctx context.Context, x Notice) error {
	if ctx.Err() != nil {
		return errors.New("there was no time left")
	}
	ctx, cancel := context.WithTimeoutCause(ctx, n.timeout, errSlow)
	defer cancel()
	text, err := json.Marshal(x)
	if err != nil {
		return err
	}
	in, w, err := os.Pipe()
	if err != nil {
		return err
	}
	defer in.Close()
	go func() {
		_, _ = w.Write(append(text, '\n')) // the command need not read it
		w.Close()
	}()
	var out prefixBuffer
	err = local.Run(ctx, local.Command{Path: shell, Args: []string{"-c", n.command}, Env: append(os.Environ(), x.environment()...), In: in}, &out)
	if said, _, _ := strings.Cut(strings.TrimSpace(string(out.text)), "\n"); err != nil && said != "" {
		err = fmt.Errorf("%w: %s", err, said)
	}
	return err
}

func (x *Notice) environment() []string {
	return []string{
		"STALEMATE_EVENT=" + string(x.Event), "STALEMATE_KEY=" + x.Key, "STALEMATE_SYSTEM=" + x.System,
		"STALEMATE_CLUSTER=" + x.Cluster, "STALEMATE_TEXT=" + x.Text, "STALEMATE_PROOF=" + x.Proof,
		"STALEMATE_TIME=" + x.Time.Format(time.RFC3339), "STALEMATE_FOLDER=" + x.Folder,
		"STALEMATE_NODES=" + strings.Join(x.Nodes, ", "), "STALEMATE_EXPLANATION=" + x.Explanation, "STALEMATE_REMEDY=" + x.Remedy,
	}
}

// prefixBuffer keeps the first bytes that are written to it.
type prefixBuffer struct{ text []byte }

func (b *prefixBuffer) Write(p []byte) (int, error) {
	b.text = append(b.text, p[:min(len(p), 1000-len(b.text))]...)
	return len(p), nil
}
