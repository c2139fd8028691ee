package histories

import "strconv"

// Version is an order token that the system itself returned for what was written or read:
// a zxid, a znode version, a leader epoch, a log offset. Larger is newer within a key.
// The zero Version is unknown, which is not version 0.
type Version struct {
	n     int64
	known bool
}

// At returns the known version n, which must be at least 0. A history with a negative
// version is rejected: systems use -1 to mean that there is none.
func At(n int64) Version { return Version{n: n, known: true} }

// Get returns the version, and whether it is known.
func (v Version) Get() (n int64, known bool) { return v.n, v.known }

// String returns the number, or "unknown".
func (v Version) String() string {
	if !v.known {
		return "unknown"
	}
	return strconv.FormatInt(v.n, 10)
}

// orUnknown returns the version in the form used in Operation.
func (v Version) orUnknown() int64 {
	if !v.known {
		return UnknownVersion
	}
	return v.n
}
