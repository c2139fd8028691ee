// Package drawing answers the question: what does porcupine's picture of a few operations look like?
//
// [Draw] receives a history and the operations of a proof, and returns porcupine's HTML page. It decides nothing.
package drawing
