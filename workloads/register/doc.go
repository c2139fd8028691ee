// Package register is the workload of registers: a few keys, each holding one number,
// that clients on every node write and read. Sets, counters and queues are tested in the
// same way (kind.go).
//
// It is not for import, and may change in any release. Programs start with [github.com/stalemate-io/stalemate.Run].
//
// A client uses one node and does one kind of operation there: it writes, or it reads
// along one path. So a read that hangs on one path of one node delays nothing else, and a
// node that is disconnected or was just resumed is queried continuously, which is when
// stale reads happen.
//
// Every value written is larger than those before it and is never reused, even after an
// unknown outcome, so that a value read identifies its write. Writers set a register in
// three ways:
//
//   - set: whatever is there. Recorded as f "write".
//   - conditional: only if the version is still the one the writer has just
//     seen; the value it replaces is not known. Recorded as f "write", with the
//     version compared with under "expect".
//   - cas: as before, but value and version have been read. Since a version has
//     one value, this compares values. Recorded as f "cas", value
//     [expected new].
//
// What a conditional writer reads beforehand is not recorded: leaving a read out of a
// history never makes it worse.
//
// The keys are created before the clients start, and recorded as the first writes, so
// that a history can be checked without further information. After the last fault the
// workload waits until all nodes agree, and reads every key on every node and path once more:
// these reads are marked "final", and follow the nemesis event "final-reads".
package register
