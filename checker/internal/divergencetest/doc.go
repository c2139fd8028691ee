// Package divergencetest confirms each statement of the stories of divergences, and each cell of their tables.
//
// Its tests draw small replicated stores with defects, and check their histories. An oracle then reads the stories as a
// user would, and compares them with the operations that were drawn. It shares no code with the checks. A sentence that
// it does not know fails the test, so a new sentence needs a row in sentences_test.go.
package divergencetest
