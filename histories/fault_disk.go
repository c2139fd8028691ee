package histories

import "encoding/json"

// DiskLoss is what a power loss did to the disk of one node.
type DiskLoss struct {
	Node string `json:"node"`
	// Dropped are the unsynced writes that were undone.
	Dropped FileCount `json:"dropped"`
	// Torn are those of the files that kept the first part of a write, and Bytes what they kept.
	Torn FileCount `json:"torn,omitzero"`
	// Reverted are the names whose creation, renaming or deletion was undone.
	Reverted FileCount `json:"reverted,omitzero"`
	// Ext4Keeps are those of the dropped files that had replaced another by a rename, or were
	// truncated to nothing and written again. POSIX allows that they lose their content, but by
	// default ext4 begins to write it at the rename, or when the file is closed (auto_da_alloc).
	Ext4Keeps FileCount `json:"ext4_keeps,omitzero"`
	// LeftEmpty are those of the dropped files that had only just got their first content, and kept
	// their names. On ext4, a new file loses its name too, unless the journal was committed meanwhile.
	LeftEmpty FileCount `json:"left_empty,omitzero"`
	// Spared is what survived although the node had not synced it.
	Spared []Spared `json:"spared,omitempty"`
}

// FileCount counts files, and some bytes in them.
type FileCount struct {
	Files int   `json:"files"`
	Bytes int64 `json:"bytes"`
	// Names are those of the first few files, within the node's data.
	Names []string `json:"names,omitempty"`
}

// Spared is what a power loss has spared for one reason.
type Spared struct {
	Reason SpareReason `json:"reason"`
	FileCount
}

// SpareReason is why a power loss has spared something that was not synced.
type SpareReason string

// The reasons.
const (
	SparedMmap        SpareReason = "mmap"        // it was written through a mapping
	SparedMsync       SpareReason = "msync"       // msync has synced another part of the file
	SparedSyncWrite   SpareReason = "o-sync"      // so has a write with O_SYNC or O_DSYNC, or one was under way
	SparedSyncfs      SpareReason = "syncfs"      // syncfs was called on what may be the same file system
	SparedOrder       SpareReason = "order"       // a later sync of something else has kept a name, as on ext4
	SparedAge         SpareReason = "age"         // a kernel would have written it back by now
	SparedLimit       SpareReason = "limit"       // too much was unsynced
	SparedUnreadable  SpareReason = "unreadable"  // the node's memory or the file could not be read
	SparedPermission  SpareReason = "permission"  // the file may not be opened
	SparedUnsupported SpareReason = "unsupported" // the call cannot be undone
)

// encodeDiskLosses returns losses as a field of an event.
func encodeDiskLosses(losses []DiskLoss) Value {
	text, _ := json.Marshal(losses) // they have only strings and numbers
	v, _ := ParseJSON(string(text))
	return v
}

// decodeDiskLosses is the inverse. A field of another form, which another tool may have written, has none.
func decodeDiskLosses(v Value) (losses []DiskLoss) {
	if v.IsNil() || json.Unmarshal(v.AppendJSON(nil), &losses) != nil {
		return nil
	}
	return losses
}
