package main

/*
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

static int saves;

static void save(char *name, char *value) {
	int fd = open(name, O_WRONLY | O_TRUNC);
	dprintf(fd, "%s", value);
	close(fd);
	if (++saves == 1) fprintf(stderr, "the first save in C\n");
}

static void crash() { *(volatile int *)0 = 1; }
*/
import "C"

import (
	"log"
	"os"
	"time"
)

func init() {
	// Go's part is not synced, so a power loss must not put the file back to what Go has written.
	savers["c"] = func(key string, value []byte) {
		if _, err := os.Stat(key); err != nil {
			check(os.WriteFile(key, value, 0o600))
		}
		C.save(C.CString(key), C.CString(string(value)+" "))
		if age := time.Since(must(os.Stat(key)).ModTime()); age < 0 || age > time.Millisecond {
			log.Fatal("the file has changed ", age, " ago")
		}
	}
	habits["crash in C"] = afterRestart(func() { C.crash() })
}
