//go:build unix

package main

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// A userInterface is a way in which users hand a history to stalemate.
type userInterface struct {
	name string
	// save writes the input of a check, which may be a file or a folder.
	save func(from source, path string) error
	// flags are added to the command.
	flags []string
	// call checks the input through the Go API. It is nil if the command does that.
	call func(r row, path string) (callResult, error)
}

// A source is a sample of a workload, and the file into which the generator has written it.
type source struct {
	sample
	write generator
	file  string
}

var (
	ours     = userInterface{name: "ours", save: saveUnchanged}
	script   = userInterface{name: "script", save: scriptJSONL.saveAsFile}
	merged   = userInterface{name: "merged", save: scriptJSONL.saveByClient, flags: []string{"--merge"}}
	folder   = userInterface{name: "folder", save: inSmallHistories(saveUnchanged, ".jsonl")}
	goAPI    = userInterface{name: "Go", save: saveUnchanged, call: callWithRecorder}
	ownModel = userInterface{name: "own model", save: saveUnchanged, call: callWithOwnModel}
)

// commonInterfaces are measured for every model.
var commonInterfaces = []userInterface{ours, script, merged, folder, goAPI}

func (i userInterface) withFlags(flags ...string) userInterface {
	i.flags = slices.Concat(i.flags, flags)
	return i
}

// otherFormats are measured only for plain registers.
var otherFormats = []userInterface{
	{name: "CSV", save: scriptCSV.saveAsFile},
	{name: "merged CSV", save: scriptCSV.saveByClient, flags: []string{"--merge"}},
	{name: "folder of CSV", save: inSmallHistories(scriptCSV.saveAsFile, scriptCSV.extension)},
	{name: "CSV of events", save: eventCSV.saveAsFile},
	{name: "prefixed", save: prefixedJSONL.saveAsFile},
	{name: "logfmt", save: logfmt.saveAsFile},
	{name: "spaces and strings", save: spacedJSONL.saveAsFile},
	{name: "ISO times", save: isoTimesJSONL.saveAsFile},
	{name: "calls and returns", save: callsAndReturns.saveAsFile},
	{name: "JSON array", save: jsonArray.saveAsFile},
	{name: "porcupine's JSON", save: porcupineJSON.saveAsFile},
	{name: "EDN", save: jepsenEDN.saveAsFile},
	{name: "Jepsen's text", save: jepsenText.saveAsFile},
}

func saveUnchanged(from source, path string) error { return os.Link(from.file, path) }

func (f format) saveAsFile(from source, path string) error {
	return f.convert(from.file, func(record) string { return path })
}

// saveByClient gives each client its own file. A new client takes over after every 1,000 lines.
func (f format) saveByClient(from source, path string) error {
	const linesPerFile, maxClients = 1000, 100
	counts := map[int]int{}
	f.renameClient = func(client int) int {
		counts[client]++
		return client + maxClients*((counts[client]-1)/linesPerFile)
	}
	return f.convert(from.file, func(r record) string { return filepath.Join(path, fmt.Sprint("client-", r.client, f.extension)) })
}

// inSmallHistories returns a function that fills a folder with separate histories of 100 operations, which saveEach
// saves. If the sample is broken, the last history has the defect, and is longer.
func inSmallHistories(saveEach func(source, string) error, extension string) func(source, string) error {
	const smallSize = 100
	return func(from source, path string) error {
		if err := os.Mkdir(path, 0o777); err != nil {
			return err
		}
		random := from.newRandom()
		for left := from.Size; left > 0; {
			small := source{sample: sample{Size: smallSize, Seed: random.Uint64()}, file: from.file + ".small"}
			if from.Broken && left <= minSize {
				small.Size = minSize
				small.Broken = true
			}
			if err := from.write.toFile(small.file, small.sample); err != nil {
				return err
			}
			file := filepath.Join(path, fmt.Sprint("test-", left, extension))
			if err := cmp.Or(saveEach(small, file), os.Remove(small.file)); err != nil {
				return err
			}
			left -= small.Size
		}
		return nil
	}
}

// saveByBroker deals the lines of writeStateChangeLogs to the brokers' folders.
func saveByBroker(from source, path string) error {
	text, err := os.ReadFile(from.file)
	if err != nil {
		return err
	}
	files := outputFiles{}
	for n, line := range slices.Collect(bytes.Lines(text)) {
		name := filepath.Join(path, fmt.Sprint("broker-", 1+n%brokers), "state-change.log")
		files[name] = append(files[name], line...)
	}
	return files.save()
}

// outputFiles has the content of files by their paths.
type outputFiles map[string][]byte

func (files outputFiles) save() error {
	for path, content := range files {
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			return err
		}
		if err := os.WriteFile(path, content, 0o666); err != nil {
			return err
		}
	}
	return nil
}

func (write generator) toFile(name string, s sample) error {
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	out := bufio.NewWriterSize(f, 1<<16)
	return cmp.Or(write(out, s), out.Flush(), f.Close())
}
