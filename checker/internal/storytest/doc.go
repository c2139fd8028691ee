// Package storytest has tests of stories about leaders and faults. They use only the checker's API. Some also need
// packages above the checker, which a test inside the checker would have to compile a second time.
package storytest
