package load

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/machine/journal"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file sees to it that a run leaves no data in a cluster that outlives it:
//
//  1. Before the run creates its keys or its topic, recordKeysAsLeftover writes their name to a journal, LeftoverFile.
//  2. At the end, removeRunData removes the data, and then the journal.
//  3. If that fails, or the run is killed, the journal remains. From it, stalemate clean can find the cluster and the data.

// Leftover is what a run creates in a cluster that somebody else runs. From before it is created
// until it is removed, it is recorded in a file of the run's folder, which the run has locked.
type Leftover struct {
	Version  int                 `json:"version"`  // see migrate.LeftoverVersion
	System   string              `json:"system"`   // the name of the system
	Settings map[string][]string `json:"settings"` // the values of its settings, with which to connect again
	Name     string              `json:"name"`     // the name of the run's keys: see KeysName
	Data     string              `json:"data"`     // the data as named for people: see systems.ClusterAbilities.DataOf
	Hosts
}

// UnmarshalJSON reads a record of any version.
func (l *Leftover) UnmarshalJSON(text []byte) error {
	text, err := migrate.UpgradeLeftover(text)
	if err != nil {
		return err
	}
	type withoutMethods Leftover
	return json.Unmarshal(text, (*withoutMethods)(l))
}

// Hosts says where to find the nodes again, if the system's settings have no addresses.
type Hosts struct {
	// Containers are ids.
	Containers []string `json:"containers,omitempty"`
	// Pods is a kubernetes.Choice.
	Pods json.RawMessage `json:"pods,omitempty"`
	// AreTemporary is true if the hosts and all their data are removed at the end of the run.
	AreTemporary bool `json:"-"`
}

// LeftoverFile is the file in a run's folder that holds its Leftover.
const LeftoverFile = "to-remove.json"

// readAndRemoveTimeout is how long a run has to read back all that it wrote and to remove it, and
// RemoveTimeout how long removing alone is tried.
const (
	readAndRemoveTimeout = time.Minute
	RemoveTimeout        = 10 * time.Second
)

// recordKeysAsLeftover returns the name of the run's keys, after it has recorded them as a leftover. It records
// nothing if the run has started the cluster itself, or if the system cannot name the data of a run.
func (e *Env) recordKeysAsLeftover() (name string, err error) {
	name = KeysName(e.Run)
	dataOf := e.Cluster.Can.DataOf
	if dataOf == nil || !e.Connected {
		return name, nil
	}
	l := Leftover{Version: migrate.LeftoverVersion, System: e.System.Describe().Name, Settings: e.settingsToReconnect(), Name: name, Data: dataOf(name)}
	if e.Hosts != nil {
		l.Hosts = *e.Hosts
	}
	e.leftover, err = journal.Create(e.Run.Path(LeftoverFile), &l)
	return name, err
}

// settingsToReconnect returns the value for Leftover.Settings.
func (e *Env) settingsToReconnect() map[string][]string {
	settings := map[string][]string{}
	for _, s := range e.System.Settings() {
		appliesWhenConnected := s.Places == nil || slices.Contains(s.Places, systems.Connected)
		if repeated, ok := s.To.(*systems.Repeated); ok {
			settings[s.Name] = repeated.Concealed()
		} else if s.String() != "" && appliesWhenConnected {
			settings[s.Name] = []string{s.String()}
		}
	}
	return settings
}

// removeRunData removes what the run has created in a cluster that outlives it. can has the abilities of that data,
// and used says whether any operation on it succeeded.
//
// Data that remains is no error of the run. It becomes a warning, as do the system's remarks about the data.
func (e *Env) removeRunData(can systems.DataAbilities, used bool) error {
	var warnings []verdicts.Note
	if can.Remarks != nil {
		warnings = folder.Notes(verdicts.CodeSystemRemark, can.Remarks()...)
	}
	var removeErr error
	if e.hasDataToRemove(can) {
		removeErr = RemoveKeys(e.Cluster, can.Remove, KeysName(e.Run), readAndRemoveTimeout, used)
	}
	journalErr := e.closeLeftover(removeErr == nil)
	if removeErr != nil {
		text := removeErr.Error()
		if cleanMayHelp := e.leftover != nil && !errors.Is(removeErr, errors.ErrUnsupported); cleanMayHelp {
			text += "; try again with: stalemate clean --store " + e.Store
		}
		e.Say("%v", text) // at once, since there may be no verdict to show the warning
		warnings = append(warnings, verdicts.Note{Code: verdicts.CodeLeftovers, Text: text})
	}
	return errors.Join(journalErr, folder.Warn(e.Run, warnings))
}

// hasDataToRemove reports whether the run has to remove its data itself. can has the abilities of that data.
func (e *Env) hasDataToRemove(can systems.DataAbilities) bool {
	if e.Hosts != nil && e.Hosts.AreTemporary {
		return false // the data goes with the hosts
	}
	return e.leftover != nil || (e.Connected && can.Remove != nil)
}

// closeLeftover deletes the run's journal, if it has one. Unless the data is gone, it leaves the file for stalemate clean.
func (e *Env) closeLeftover(isDataGone bool) error {
	switch {
	case e.leftover == nil:
		return nil
	case isDataGone:
		return e.leftover.Remove()
	}
	return e.leftover.Close()
}

// removeTopic is like removeRunData for the topic of brokers.
func (e *Env) removeTopic() error {
	can := e.Cluster.Can
	return e.removeRunData(systems.DataAbilities{Remarks: can.TopicRemarks, Remove: can.RemoveTopic}, true)
}

// RemoveKeys removes the keys of a run from a cluster. The error names what remains.
//
// It first calls remove, with which the keys remove themselves, and gives that the time patience. If remove fails or is
// nil, it lets the cluster remove the keys by their name. used says whether any operation on the keys succeeded.
func RemoveKeys(from systems.ClusterWithAbilities, remove func(context.Context) error, name string, patience time.Duration, used bool) (err error) {
	if remove != nil {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		if err = remove(ctx); err == nil {
			return nil
		}
	}
	data := "the keys with " + name + " in their names"
	if from.Can.RemoveData != nil {
		data = from.Can.DataOf(name)
		err = removeByName(from, name, err)
	}
	// If the server denies access and no operation ever succeeded, the keys could not be created either.
	wereNeverCreated := !used && errors.As(err, new(*systems.DeniedError))
	if err == nil || wereNeverCreated {
		return nil
	}
	return fmt.Errorf("%s could not be removed: %w", data, oneLine{err})
}

// removeByName retries the cluster's RemoveData for up to RemoveTimeout. It returns nil if an attempt succeeds, and
// otherwise the last error that the timeout did not cause, if there is one. earlierErr is the error of an attempt by
// other means, or nil.
func removeByName(from systems.ClusterWithAbilities, name string, earlierErr error) error {
	ctx, cancel := context.WithTimeout(context.Background(), RemoveTimeout)
	defer cancel()
	lastErr := earlierErr
	_ = systems.Await(ctx, from, "", func() error { // the system's own error says more than that of Await
		_, err := from.Can.RemoveData(ctx, name)
		wasCutShort := err != nil && ctx.Err() != nil
		if !wasCutShort || lastErr == nil {
			lastErr = err
		}
		return err
	})
	return lastErr
}

// oneLine is an error without line breaks.
type oneLine struct{ error }

func (e oneLine) Error() string { return strings.ReplaceAll(e.error.Error(), "\n", "; ") }
func (e oneLine) Unwrap() error { return e.error }
