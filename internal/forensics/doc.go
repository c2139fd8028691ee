// Package forensics judges what Kafka's nodes logged about an incident: the facts of
// package kafkalogs, from several files of several brokers.
//
// Most programs do not need it. Start with the command stalemate check.
//
// A divergence is shown without comparing the clocks of different machines, only by the order
// of lines within one node's files, and the epochs in them:
//
//   - a conflict: one leader epoch of a partition with two leaders, one
//     partition epoch with two ISRs, one epoch with two controllers, one offset
//     of the metadata log with two records, one zxid of ZooKeeper with two states, or
//     a broker that refuses the controller's topic id;
//   - a regress: a node went from a leader epoch back to an older one;
//   - a zombie: a node obeyed a controller of an older epoch after one of a
//     newer;
//   - a fork: no single order of changes explains what the brokers had when. One
//     had a change of one partition and not yet that of another, and another
//     broker the other way round. It is found as a cycle, and the shortest one is
//     reported;
//   - lost records: a log was truncated below its high watermark, or a leader began below it.
//
// Any of these is a divergence. Anything that one order explains is lag: nodes that were
// behind the newest known state when their log ends, and changes that were sent to a
// broker whose log never shows their receipt. Lag must end, and no records may be lost: see Concern for the
// findings that prevent a pass without being a divergence.
//
// A broker is judged only while it holds a role. A stop, a restart or a reassignment ends that, and
// life.go infers these from any line that shows one. ZooKeeper's servers are judged apart from Kafka,
// their roles before their data, and the worse answer counts.
//
// A deposed leader is shown by offsets: its log ended past the offset at which its successor began,
// and it then truncated that log. Clocks only say how long that lasted, after they are aligned by
// the changes that both brokers logged.
//
// A leader that cannot change the ISR because its state was replaced is behind, or was
// fenced if it got a newer state afterwards. Clusters with different ids are judged separately.
//
// Each saved answer of a broker, each transcript of ZooKeeper's shell and each dump of the metadata log is a
// copy of the cluster's metadata, and the newest states in the logs are one more. Package kafkameta
// compares them. Brokers' answers have no epochs, so a difference from them is undecided, unless a later
// round of output shows that it has ended or that it lasts. Only that compares the times of different files.
//
// How much a log shows depends on its log level and version: up to Kafka 2.5 brokers log
// each partition that they cache, later ones only how many; their roles are logged in all
// versions.
package forensics
