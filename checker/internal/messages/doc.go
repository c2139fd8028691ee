// Package messages answers the question: was each message of a log or a queue delivered, once and in order?
//
// [Judge] receives a prepare.Input and the promise, and returns a findings.Path. Package logs finds the anomalies
// of logs, and messages.go describes them. queue.go follows the messages of queues.
package messages
