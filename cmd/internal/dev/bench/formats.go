//go:build unix

package main

import (
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A format is a way to save a history. In line, each name in angle brackets stands for a part of a record.
type format struct {
	extension, head, line, separator, tail string
	// hasOperations says that a line is a whole operation, and not an event.
	hasOperations bool
	// renameClient, if it is not nil, returns the client of each line.
	renameClient func(client int) int
}

const ourLine = `{"time":<time>,"process":<client>,"type":"<type>","f":"<f>"<key field>,"value":<value><version field>}`

var (
	ourJSONL      = format{extension: ".jsonl", line: ourLine, tail: `{"end":true,"events":<count>}`}
	jsonArray     = format{head: "[", line: ourLine, separator: ",", tail: "]"}
	isoTimesJSONL = format{line: strings.Replace(ourLine, "<time>", `"<ISO time>"`, 1)}
	spacedJSONL   = format{line: `{"time": <time>, "process": <client>, "type": "<type>", "f": "<f>", "key": "k<key>", "value": <value as text>}`}
	jepsenEDN     = format{line: `{:time <time>, :process <client>, :type :<type>, :f :<f>, :value [<key> <value as EDN>]}`}
	jepsenText    = format{line: "<client>\t:<type>\t:<f>\t[<key> <value as EDN>]"}
	eventCSV      = format{head: "time,process,type,f,key,value\n", line: "<time>,<client>,<type>,<f>,<key>,<value>"}

	callsAndReturns = format{
		line: `{"id":<call>,"client_id":<client>,"kind":"<call or return>","op":"<f>","key":<key>,"value":<value>,"time_ns":<time>,"status":"ok"}`,
	}
	scriptJSONL = format{
		extension: ".jsonl", hasOperations: true,
		line: `{"client": <client>, "op": "<f>"<key field>, "input": <input>, "output": <output><version field>, ` +
			`"start_ns": <call>, "end_ns": <time>, "status": "<type>"}`,
	}
	scriptCSV = format{
		extension: ".csv", hasOperations: true,
		head: "client,op,key,value,start_ns,end_ns,status\n", line: "<client>,<f>,k<key>,<value>,<call>,<time>,<type>",
	}
	prefixedJSONL = format{hasOperations: true, line: "[pod/tester-<client>/app] <ISO time> " + scriptJSONL.line}
	logfmt        = format{
		hasOperations: true,
		line:          "level=INFO client=<client> op=<f> key=k<key> value=<value> start_ns=<call> end_ns=<time> status=<type>",
	}
	porcupineJSON = format{
		hasOperations: true, head: "[", separator: ",", tail: "]",
		line: `{"ClientId":<client>,"Input":{"Op":"<f>","Key":<key>,"Value":<input>},"Call":<call>,"Output":{"Value":<output>},"Return":<time>}`,
	}
)

// A record is an event of a client, and the invoke of its operation, which may be the same event.
type record struct {
	event, invoke *histories.Event
	client        int
}

// readRecords calls take for each event of a file in our format. The file must have only client events.
func readRecords(file string, take func(record)) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	invokes := map[int]*histories.Event{}
	_, err = histories.ReadEvents(f, histories.ReadOptions{}, func(e *histories.Event) error {
		event := *e
		client := e.Process.Client
		if e.Type == histories.Invoke {
			invokes[client] = &event
		}
		take(record{event: &event, invoke: invokes[client], client: client})
		return nil
	})
	return err
}

// convert saves a file that is in our format. fileOf returns the path of the file to which a record belongs.
func (f format) convert(file string, fileOf func(record) string) error {
	pieces := strings.Split(strings.ReplaceAll(f.line, ">", "<"), "<") // literal text and names take turns
	files := outputFiles{}
	counts := map[string]int{}
	err := readRecords(file, func(r record) {
		if f.hasOperations && r.event.Type == histories.Invoke {
			return
		}
		if f.renameClient != nil {
			r.client = f.renameClient(r.client)
		}
		path := fileOf(r)
		text := append(files[path], f.separator...)
		if counts[path] == 0 {
			text = []byte(f.head)
		}
		for n, piece := range pieces {
			if n%2 == 1 {
				piece = r.part(piece)
			}
			text = append(text, piece...)
		}
		files[path] = append(text, '\n')
		counts[path]++
	})
	if err != nil {
		return err
	}
	for path, count := range counts {
		files[path] = append(files[path], strings.Replace(f.tail, "<count>", strconv.Itoa(count), 1)...)
	}
	return files.save()
}

// part returns the text of a name in a format's line.
func (r record) part(name string) string {
	e := r.event
	switch name {
	case "time":
		return strconv.FormatInt(e.Time, 10)
	case "ISO time":
		return logStart.Add(time.Duration(e.Time)).Format(time.RFC3339Nano)
	case "call":
		return strconv.FormatInt(r.invoke.Time, 10)
	case "client":
		return strconv.Itoa(r.client)
	case "type":
		return e.Type.String()
	case "call or return":
		return choose(e.Type == histories.Invoke, "call", "return")
	case "f":
		return e.F
	case "key":
		return toJSON(e.Key)
	case "key field":
		return choose(e.Key.IsNil(), "", `,"key":`+toJSON(e.Key))
	case "version field":
		return choose(e.Version == histories.Version{}, "", `,"version":`+e.Version.String())
	case "value":
		return toJSON(e.Value)
	case "value as EDN":
		return e.Value.EDN()
	case "value as text":
		return choose(e.Value.IsNil(), "null", `"value-`+toJSON(e.Value)+`"`)
	case "input":
		return toJSON(r.invoke.Value)
	case "output":
		return choose(e.Value == r.invoke.Value && e.F != "txn", "null", toJSON(e.Value))
	}
	panic("a format has the unknown name " + name)
}

func choose(condition bool, ifTrue, ifFalse string) string {
	if condition {
		return ifTrue
	}
	return ifFalse
}

func toJSON(v histories.Value) string {
	text, _ := v.MarshalJSON() // it fails for no value that was read from JSON
	return string(text)
}
