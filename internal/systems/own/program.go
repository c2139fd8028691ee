package own

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/places/local"
)

// operation is what a client program receives, one JSON object per line:
//
//	{"id":1,"type":"invoke","f":"write","key":"s41-k0","value":7}
//
// and answer is what it sends back: the same with another type.
//
//	{"id":1,"type":"ok","f":"write","key":"s41-k0","value":7}
type operation struct {
	ID    int64           `json:"id"`
	Type  string          `json:"type"`
	F     string          `json:"f"`
	Key   string          `json:"key,omitempty"` // transactions have keys in their steps
	Value histories.Value `json:"value"`
	Path  string          `json:"path,omitempty"`
}

type answer struct {
	ID      *int64          `json:"id"`
	Type    string          `json:"type"`
	Value   histories.Value `json:"value"`
	Version *int64          `json:"version"`
	Node    string          `json:"node"`
	Error   histories.Value `json:"error"`
	silent  bool            // a program sent no value, not even null

	errorLike bool   // it looks like an error, whatever its type
	reply     *reply // if it came over HTTP
	rule      int    // the line of the rule that gave the reply its meaning, or 0
}

// errSilent reports an operation whose answer was no longer waited for.
var errSilent = errors.New("no answer within the operation's time")

// unsentError reports why an operation was never sent.
type unsentError struct{ error }

// endedError reports a client program that ended. The result of its last operation is
// unknown.
type endedError struct {
	exit error
	tail string // the last lines that it wrote
}

func (e *endedError) Error() string {
	switch {
	case e.tail != "":
		return "the client ended: " + crash.Line(e.tail, crash.Status(e.exit))
	case e.exit != nil:
		return "the client ended: " + e.exit.Error()
	}
	return "the client ended"
}

// lateTime is how long a program may take to send an answer that is no longer waited for,
// before it is ended and restarted.
var lateTime = 15 * time.Second

// program is a client program. It does one operation at a time, and is restarted after it
// has ended.
type program struct {
	command local.Command
	among   *clientProgramStats

	process *local.Process // nil while there is none
	in, out *os.File
	answers chan []byte // closed when the program has ended
	starts  int
	id      int64     // of the last operation
	late    time.Time // when waiting for its answer ended; zero if the answer came

	said
}

// start runs the program.
func (p *program) start() error {
	in, toProgram, err := os.Pipe()
	if err != nil {
		return err
	}
	defer in.Close()
	fromProgram, out, err := os.Pipe()
	if err != nil {
		return errors.Join(err, toProgram.Close())
	}
	defer out.Close()
	c := p.command
	c.In, c.Out = in, out
	if p.process, err = local.Start(c); err != nil {
		return errors.Join(err, toProgram.Close(), fromProgram.Close())
	}
	p.in, p.out, p.answers, p.late = toProgram, fromProgram, make(chan []byte, 16), time.Time{}
	go listen(fromProgram, p.answers, c.Log, c.Hide)
	return nil
}

// listen passes on the lines that are answers. Others go to the log.
func listen(from *os.File, answers chan<- []byte, log string, hide func(string) string) {
	defer close(answers)
	lines := bufio.NewReader(from)
	for {
		line, err := lines.ReadBytes('\n')
		if len(line) > 0 && line[0] == '{' {
			answers <- line
		} else if len(line) > 0 {
			if f, err := os.OpenFile(log, os.O_APPEND|os.O_WRONLY, 0); err == nil {
				_, _ = f.WriteString(hide(string(line)))
				f.Close()
			}
		}
		if err != nil {
			return
		}
	}
}

// identity changes with each start: the system sees a new program as a new client.
func (p *program) identity() string {
	if p.process != nil {
		select {
		case <-p.process.Done():
			_ = p.Close()
		default:
		}
	}
	return strconv.Itoa(p.starts)
}

// Close ends the program, after giving it time to end by itself.
func (p *program) Close() error {
	if p.process == nil {
		return nil
	}
	p.in.Close()
	if p.late.IsZero() || len(p.answers) > 0 { // otherwise it is busy, and does not notice
		select {
		case <-p.process.Done():
		case <-time.After(endTime):
		}
	}
	err := p.among.kill(p.process)
	p.out.Close()         // a process that left the program's group may keep it open
	for range p.answers { // until listen has ended
	}
	p.process = nil
	p.starts++
	return err
}

// endTime is how long a program may take to end after its input was closed.
const endTime = 300 * time.Millisecond

// ask makes the program do an operation.
func (p *program) ask(ctx context.Context, op operation) (a answer, err error) {
	if err := p.ready(ctx); err != nil {
		return a, unsentError{err}
	}
	p.id++
	op.ID, op.Type = p.id, "invoke"
	line, err := json.Marshal(op)
	if err != nil {
		return a, unsentError{err}
	}
	p.asked, p.answered = string(line), ""
	if _, err := p.in.Write(append(line, '\n')); err != nil {
		return a, unsentError{p.ended()} // a line this short is written completely, or not at all
	}
	a, err = p.answer(ctx)
	if errors.Is(err, errSilent) {
		p.late = time.Now()
	}
	return a, err
}

// ready waits until the program can receive an operation.
func (p *program) ready(ctx context.Context) error {
	if p.process == nil {
		return p.start()
	}
	if p.late.IsZero() {
		return nil
	}
	patience, cancel := context.WithDeadline(ctx, p.late.Add(lateTime))
	defer cancel()
	_, err := p.answer(patience)
	switch {
	case !errors.Is(err, errSilent):
		p.late = time.Time{}
		var ended *endedError
		if errors.As(err, &ended) {
			return err
		}
		return nil
	case ctx.Err() != nil:
		return errors.New("the client still waits for the answer to its last operation")
	}
	return errors.Join(fmt.Errorf("the client did not answer within %v and is restarted", lateTime), p.Close())
}

// answer waits for the answer to the last operation.
func (p *program) answer(ctx context.Context) (a answer, err error) {
	for {
		select {
		case line, ok := <-p.answers:
			if !ok {
				return a, p.ended()
			}
			a, p.answered = answer{}, strings.TrimSpace(string(line))
			if err := json.Unmarshal(line, &a); err != nil {
				return a, fmt.Errorf("the client answered %s, which is not the JSON object of an operation: %w", p.answered, err)
			}
			a.silent = !bytes.Contains(bytes.ToLower(line), []byte(`"value"`))
			a.errorLike = saysSomething(a.Error) || looksLikeError(a.Value)
			if a.ID == nil {
				return a, fmt.Errorf("the client answered %s without the id of the operation: send the operation back with its type changed", p.answered)
			}
			if *a.ID >= p.id {
				return a, nil
			}
		case <-ctx.Done():
			return a, errSilent
		}
	}
}

// tracedLines is how many lines of a program's output are kept: enough for an error with its stack.
const tracedLines = 100

// ended ends what is left of a program that ended, and returns how it ended.
func (p *program) ended() error {
	process := p.process
	err := p.Close()
	return errors.Join(&endedError{process.Err(), process.Tail(tracedLines)}, err)
}
