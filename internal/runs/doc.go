// Package runs stores runs in folders: what was tested and how (run.json), what the
// clients saw (history.jsonl), what the system itself recorded (log.jsonl) and the result
// (verdict.json). The folder alone is enough to judge a run again.
//
// Most programs do not need it: [github.com/stalemate-io/stalemate.Run] stores a run, and CheckFile there opens one.
//
// The folder is store/NAME/TIME, and also contains the nodes' logs. store/latest links to the
// newest one; on Windows only if the user may create links.
//
// The toys and Kafka, when they run as processes, first record what clients see in
// clients.jsonl. They write history.jsonl once they also know what the system committed.
// beginning.json has the start time of the history and exists from the start. With these files
// and the nodes' disks, a check can complete a run that was killed. The verdict says so, and a
// truncated history remains marked as truncated.
package runs
