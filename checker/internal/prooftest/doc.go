// Package prooftest tests that the proof of every anomaly is true. It has only tests.
//
// Other tests compare verdicts with slow oracles. But a right verdict can come with a false proof, such as two lists
// that are said to contradict each other and do not. So these tests draw broken histories, and give each anomaly to a
// confirmer for its kind. A confirmer sees only the input of the check and the public anomaly, and uses no code of the checks.
//
// What happened must be in the witness. The rest of the history serves for what no witness can show, such as
// that nobody wrote a value. Confirmers also read the sentences, since these are what users read.
//
// The files draw_*_test.go make histories, and confirm_*_test.go have the confirmers. With -v, the test
// prints how often each kind arose, and an example of each sentence.
package prooftest
