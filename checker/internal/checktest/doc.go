// Package checktest helps the tests of the checker's packages to ask for whole verdicts.
//
// Its functions receive histories as short texts, call checker.Check, and return the verdict or compare it with
// what a [Case] expects. Only tests import it.
package checktest
