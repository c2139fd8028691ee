package runs

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Version is the version of run.json that this package writes. Package migrate upgrades earlier ones.
const Version = migrate.RunVersion

// Info is the content of run.json: everything that determined how a run went and how its
// history is to be judged, so that the folder alone is enough to judge it again.
type Info struct {
	// Version is the version of this format; Create and SetInfo set it.
	Version int `json:"version"`
	// Name is the name of the run, which is also the name of its parent folder.
	Name string `json:"name"`
	// System is what was tested (zookeeper, kraft, push, …) and Deployment where
	// it ran (sim, local, docker, connect).
	System     string `json:"system"`
	Deployment string `json:"deployment"`
	// Settings are all settings, by the name of their flag.
	Settings map[string]string `json:"settings,omitempty"`
	// Inherited has the values that the user's cluster gave to settings which no flag has set, by the name of their flag.
	Inherited map[string]string `json:"inherited,omitempty"`
	Seed      int64             `json:"seed"`
	// Versions of stalemate, of Go and of the system.
	Versions map[string]string `json:"versions,omitempty"`
	// Command is the command line.
	Command []string `json:"command,omitempty"`
	// Model names the checker's model of the data.
	Model string `json:"model,omitempty"`
	// Initial holds the initial values, by key; keys without one start as Nil.
	Initial []InitialValue `json:"initial,omitempty"`
	// Promises are the levels promised, by read path.
	Promises map[string]string `json:"promises,omitempty"`
	// Required is nil if only the promises were required.
	Required *Required `json:"required,omitempty"`
	// MaxStaleness is how old an answer may be, whatever the path promises; 0 for any age.
	MaxStaleness time.Duration `json:"max_staleness_ns,omitempty"`
	Started      time.Time     `json:"started"`
	// HistoryBegan is what this machine's clock showed at time 0 of the history. It is zero if that is not
	// known, as in the simulator.
	HistoryBegan time.Time `json:"history_began,omitzero"`
	// LoadBegan is the time in the history at which clients began to work. If it is 0, they began with the first operation.
	LoadBegan time.Duration `json:"load_began_ns"`
	// Ended is zero while the run is in progress, or if it was killed.
	Ended   time.Time `json:"ended,omitzero"`
	Outcome Outcome   `json:"outcome"`
	// Error explains why the run failed.
	Error string `json:"error,omitempty"`
	// Notes are warnings about requests that were not fulfilled, such as a rate that was not reached.
	Notes []histories.Note `json:"notes,omitempty"`
	// Activity counts elections, and the events that the servers log, such as snapshots.
	Activity     map[string]int `json:"activity,omitempty"`
	NotRestarted []NotRestarted `json:"not_restarted,omitempty"`
	Crashes      []Crash        `json:"crashes,omitempty"`
	// BrokenInvariant says when and how nodes in virtual time broke one. It is the first line of Error.
	BrokenInvariant string `json:"broken_invariant,omitempty"`
	// Tmpfs has the folders of each container that a kill empties, and that may hold its data.
	Tmpfs map[string][]string `json:"tmpfs,omitempty"`
	// Proxied is as in systems.Shape.
	Proxied bool `json:"proxied,omitempty"`
	// GuardsOff are the protections of a toy that were switched off, by a setting or by the trouble.
	GuardsOff []string `json:"guards_off,omitempty"`
	// Harmless counts the writes that the history has as failed, although nothing was wrong.
	Harmless Harmless `json:"harmless,omitzero"`
	// Topic is the one that the run created in somebody's Kafka.
	Topic string `json:"topic,omitempty"`
	// Brokers has the container or pod of each broker, by what the values of the history call it: kafka-1 for b1.
	Brokers map[string]string `json:"brokers,omitempty"`
	// SessionTimeout is the silence after which the cluster gives up a node, if that is known.
	SessionTimeout time.Duration `json:"session_timeout_ns,omitempty"`
	// Trouble is set at the end of a run that has played one with a moment.
	Trouble *Trouble `json:"trouble,omitempty"`
	// Metadata is the comparison with which a run of Kafka ends.
	Metadata *kafkameta.Settled `json:"metadata,omitempty"`
	// HoldsFaults is set if faults stayed in force for as long as Required needed to measure the overlaps of leaders.
	HoldsFaults bool `json:"holds_faults,omitempty"`
	// Repeats says whether the run repeats the faults that have missed their aim.
	Repeats Repeats `json:"repeats,omitempty"`
	// WritesInAnswers is set if the answer to a write in the history has what was written, whatever was requested.
	WritesInAnswers bool `json:"writes_in_answers,omitempty"`
	// LoggedWrites is how many writes the run has saved in its LogFile.
	LoggedWrites int `json:"logged_writes,omitempty"`
	// VerdictOutdated is set if the verdict in the run's folder must not be reused without a new check.
	VerdictOutdated bool `json:"verdict_outdated,omitempty"`
}

// SettingsInForce returns the settings of a run, with the values that it inherited. It returns nil if i is nil.
func (i *Info) SettingsInForce() map[string]string {
	if i == nil {
		return nil
	}
	all := map[string]string{}
	maps.Copy(all, i.Settings)
	maps.Copy(all, i.Inherited)
	return all
}

// Trouble says whether a run has brought about the trouble that it played, such as write-then-crash.
type Trouble struct {
	Name string `json:"name"`
	// MomentCame is true if the history shows that the faults hit at the moment that makes the trouble.
	MomentCame bool `json:"moment_came"`
	// Text is a clause that says what happened at that moment, or what is missing.
	Text string `json:"text"`
}

// Harmless counts writes by why they are recorded as failed.
type Harmless struct {
	// Accepted asked for another leader of a partition, and the answer named no epoch. The history has
	// the change as a write of the system.
	Accepted int `json:"accepted,omitempty"`
	// Declined asked for the present leader or for a broker that could not lead, or asked another
	// node than the controller.
	Declined int `json:"declined,omitempty"`
	// Conflicts lost a race with another client, as a conditional write or a transaction does.
	Conflicts int `json:"conflicts,omitempty"`
}

// Crash is a server that ended by itself.
type Crash struct {
	Node string `json:"node"`
	// Fault is set if the server ended as it was restarted after that fault.
	Fault string `json:"fault,omitempty"`
	// Exit is how it ended, such as "exit status 2".
	Exit string `json:"exit,omitempty"`
	// Line is its panic or fatal line, or else its signal or last line. Like Exit, it is empty if
	// it is not known.
	Line string `json:"line,omitempty"`
}

// NotRestarted is a node that did not come back after a fault.
type NotRestarted struct {
	Node  string `json:"node"`
	Fault string `json:"fault"`
	Why   string `json:"why"`
	Log   string `json:"log,omitempty"` // its last lines
	// Ended is set if its process ended by itself. Otherwise it may only have been slow.
	Ended bool `json:"ended,omitempty"`
}

// Warn adds warnings to Notes.
func (i *Info) Warn(notes ...histories.Note) {
	i.Notes = slices.Concat(i.Notes, notes)
}

// HasNote reports whether Notes has a warning with this code.
func (i *Info) HasNote(code verdicts.Code) bool {
	return slices.ContainsFunc(i.Notes, func(n histories.Note) bool { return n.Code == code })
}

// EndedAtViolation reports whether the run left time unused, because it was certain to fail.
func (i *Info) EndedAtViolation() bool {
	return i.HasNote(verdicts.CodeStoppedEarly) || i.HasNote(verdicts.CodeEndedAtFailure)
}

// ReadOptions returns the options for reading the run's history.
func (i *Info) ReadOptions() histories.ReadOptions {
	return histories.ReadOptions{Format: histories.JSONL, Answered: i.WritesInAnswers, Literal: true}
}

// InitialValue is what a key held before the first operation.
type InitialValue struct {
	Key   histories.Value `json:"key"`
	Value histories.Value `json:"value"`
}

// Outcome is how far a run got; it does not judge the history.
type Outcome string

// The outcomes of runs.
const (
	Running     Outcome = "running" // also if the run was killed
	Finished    Outcome = "finished"
	Interrupted Outcome = "interrupted" // ended early, but properly
	Broken      Outcome = "failed"      // see Info.Error
)

// ParseInfo parses the content of run.json; errors are *histories.InputError and use name for the file. readFile reads
// another file in the run's folder, since upgrading a run may need its verdict.
func ParseInfo(text []byte, name string, readFile func(name string) ([]byte, error)) (Info, error) {
	text, err := migrate.UpgradeRun(text, func() ([]byte, error) { return readFile(VerdictFile) })
	if err != nil {
		return Info{}, &histories.InputError{File: name, Message: err.Error()}
	}
	var info Info
	if err := json.Unmarshal(text, &info); err != nil {
		return Info{}, &histories.InputError{File: name, Message: "expected the JSON of a run: " + err.Error()}
	}
	return info, nil
}
