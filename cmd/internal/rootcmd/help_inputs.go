package rootcmd

// inputsHelp is the text of "stalemate help inputs".
const inputsHelp = `"stalemate check" reads histories, runs, other folders and Kafka's logs.

A history may be JSONL, JSON or CSV, or come from Jepsen or Maelstrom, and may
be compressed with gzip or Zstandard. "-" reads standard input. The usual names
of fields are recognized, and --explain-input shows how they were understood.
See "stalemate help fields" and docs/check-a-history.md. For several histories,
check prints one line each, then the details of those that failed.

A run is a folder that "stalemate run" wrote. It records what was required, and
check judges it by that again. Flags such as --fail-on add to those requirements.
check changes its verdict.json only if that is missing, damaged or wrong.

Any other folder is searched for histories, runs and Kafka's logs. The output
says what was taken and what was left. In a folder of runs, check takes the
latest, with the model and the level that Jepsen or Maelstrom recorded.

Kafka's logs are the logs and dumps of its brokers and controllers:
state-change.log, controller.log, server.log, partition states from ZooKeeper,
and the output of kafka-dump-log --cluster-metadata-decoder and kafka-topics
--describe. Pass the files of all nodes together. The result lists replaced
leaders, dropped records, the epochs on which nodes disagreed, and updates that
never arrived. Likewise check compares what ZooKeeper's servers answered to
srvr. See docs/production.md#after-an-incident.`
