package main

import (
	"context"
	"errors"
	"fmt"
	"os"
)

// leftOutVariable names the file in which .ci/run collects what it could not test.
const leftOutVariable = "LEFT_OUT"

// noteLeftOut says that something was not compared, and why.
func noteLeftOut(line string) error {
	fmt.Println("left out:", line)
	name := os.Getenv(leftOutVariable)
	if name == "" {
		return nil
	}
	file, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o666)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(file, line)
	return errors.Join(err, file.Close())
}

// dropMissingReleases returns the releases whose commits are in this clone. A missing commit is an error, unless
// the caller collects what was left out.
func dropMissingReleases(ctx context.Context, wanted []release) (present []release, err error) {
	for _, r := range wanted {
		_, err := r.commitHash(ctx)
		if err == nil {
			present = append(present, r)
			continue
		}
		if ctx.Err() != nil || os.Getenv(leftOutVariable) == "" {
			return nil, fmt.Errorf("cannot find the commit %s. In a shallow clone, run git fetch --unshallow: %w", r.name, err)
		}
		if err := noteLeftOut("the comparison with the answers of " + r.name + ": this clone lacks that commit"); err != nil {
			return nil, err
		}
	}
	return present, nil
}
