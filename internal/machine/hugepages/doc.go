// Package hugepages asks for large pages of memory. Checks go through the operations many times, jumping from one
// operation of a key to the next. With small pages, most of that time is spent on page faults and TLB misses.
package hugepages
