package inprocess_test

import "fmt"

// must and check end a node with a panic, and so fail its run.
func must[T any](value T, err error) T {
	check(err == nil, err)
	return value
}

func check[T any](holds bool, found T) {
	if !holds {
		panic(fmt.Sprint("unexpected: ", found))
	}
}
