package histories

import "encoding/json"

// DiskLoss describes what a simulated power loss did to the files of one node. The fault undoes
// changes that the node had not synced to disk. The history keeps this account, so that a report
// can say what was really lost, and what the fault had to leave in place.
type DiskLoss struct {
	Node string `json:"node"` // The node that lost power.
	// Dropped counts the files with unsynced writes that were undone.
	Dropped FileCount `json:"dropped"`
	// Torn counts the files that kept only the first part of a write, and the bytes that they kept.
	Torn FileCount `json:"torn,omitzero"`
	// Reverted counts the file names whose creation, renaming or deletion was undone.
	Reverted FileCount `json:"reverted,omitzero"`
	// Ext4Keeps counts the dropped files that were truncated to zero and written again, and are now
	// empty. By default (auto_da_alloc), ext4 starts writing such a file when it is closed. So it
	// leaves it empty only if the journal was committed before that.
	Ext4Keeps FileCount `json:"ext4_keeps,omitzero"`
	// LeftEmpty counts the dropped files that lost their first content, and still exist as empty
	// files. On ext4 a new file would lose its name too, unless the journal was committed in
	// between.
	LeftEmpty FileCount `json:"left_empty,omitzero"`
	// Spared lists, by reason, what survived although the node had not synced it.
	Spared []Spared `json:"spared,omitempty"`
}

// FileCount is a number of files, and the number of affected bytes in them.
type FileCount struct {
	Files int   `json:"files"` // The number of files.
	Bytes int64 `json:"bytes"` // The number of affected bytes in these files.
	// Names has the paths of the first few files, relative to the node's data.
	Names []string `json:"names,omitempty"`
}

// Spared counts the unsynced data that a power loss left in place for one reason.
type Spared struct {
	Reason SpareReason `json:"reason"`
	FileCount
}

// SpareReason is why a power loss has spared something that was not synced.
type SpareReason string

// The reasons for sparing unsynced data.
const (
	SparedMmap        SpareReason = "mmap"        // the data was written through a memory mapping
	SparedMsync       SpareReason = "msync"       // a call of msync has synced another part of the file
	SparedSyncWrite   SpareReason = "o-sync"      // a write with O_SYNC or O_DSYNC has synced another part, or was in progress
	SparedSyncfs      SpareReason = "syncfs"      // the node called syncfs on what may be the same file system
	SparedOrder       SpareReason = "order"       // a later sync or change of size has kept a name, as on ext4
	SparedReplace     SpareReason = "replace"     // the file replaced other content, so ext4 writes it without a sync
	SparedAge         SpareReason = "age"         // a kernel would have written the data back by now
	SparedLimit       SpareReason = "limit"       // there was too much unsynced data to undo
	SparedUnreadable  SpareReason = "unreadable"  // the node's memory or the file could not be read
	SparedPermission  SpareReason = "permission"  // the file may not be opened
	SparedUnsupported SpareReason = "unsupported" // the system call cannot be undone
)

// encodeDiskLosses converts losses into the value of an event's field "disks".
func encodeDiskLosses(losses []DiskLoss) Value {
	text, _ := json.Marshal(losses) // cannot fail, since there are only strings and numbers
	v, _ := parseJSON(string(text))
	return v
}

// decodeDiskLosses is the inverse of encodeDiskLosses. It returns nil for a value of any other
// form, since another tool may use a field of the same name.
func decodeDiskLosses(v Value) (losses []DiskLoss) {
	if v.IsNil() || json.Unmarshal(v.appendJSON(nil), &losses) != nil {
		return nil
	}
	return losses
}
