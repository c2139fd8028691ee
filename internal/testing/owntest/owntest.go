// Package owntest is a client of a small key-value store, for tests of experiment files.
// A test binary that calls Main becomes a node or a client where its arguments ask for
// that, so that the tests need no other program.
package owntest

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/toys/keyvalue"
)

// Program is how the commands of a file call the test binary.
const Program = "${STALEMATE_OWNTEST}"

// Main does what the arguments ask for and ends the process, if they ask for anything.
//
//	node PORT [PORT OF A FOLLOWER ...]
//	client HOW HOST:PORT
//	objects PORT
//	objects-client HOST:PORT
//
// Without that it returns, and the commands of files can call this binary.
func Main() {
	if len(os.Args) > 2 && os.Args[1] == "node" {
		fmt.Println(runServer(os.Args[2], os.Args[3:]))
		os.Exit(1)
	}
	if len(os.Args) > 3 && os.Args[1] == "client" {
		runClient(os.Args[2], os.Args[3])
		os.Exit(0)
	}
	if len(os.Args) > 2 && os.Args[1] == "objects" {
		fmt.Println(serveObjects(os.Args[2]))
		os.Exit(1)
	}
	if len(os.Args) > 2 && os.Args[1] == "objects-client" {
		fmt.Println(runRelayClient(os.Args[2]))
		os.Exit(1)
	}
	os.Setenv("STALEMATE_OWNTEST", os.Args[0])
}

// runServer runs a node of a keyvalue store. With the environment BUG=reorder it has that bug.
func runServer(port string, followers []string) error {
	o := keyvalue.Options{Host: "127.0.0.1", Reorder: os.Getenv("BUG") == "reorder"}
	for _, f := range followers {
		o.Followers = append(o.Followers, "127.0.0.1:"+f)
	}
	var err error
	if o.Port, err = strconv.Atoi(port); err != nil {
		return err
	}
	return keyvalue.Serve(context.Background(), o)
}

// runClient runs the client. how says what is wrong with it, "well" for nothing. One that is "echo" has no
// node, and answers at once.
func runClient(how, address string) {
	if how == "echo" {
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			fmt.Println(strings.Replace(lines.Text(), `"invoke"`, `"ok"`, 1))
		}
		return
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var op map[string]any
		if err := json.Unmarshal(lines.Bytes(), &op); err != nil {
			panic(err)
		}
		method, body := http.MethodGet, ""
		if op["f"] == "write" {
			method, body = http.MethodPut, fmt.Sprint(op["value"])
		}
		text, version, err := sendRequest(method, fmt.Sprintf("http://%s/%s", address, op["key"]), body)
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		op["type"] = "ok"
		if op["f"] == "read" && text != "" {
			op["value"] = json.Number(text)
			if how == "text" {
				op["value"] = text
			}
		}
		switch how {
		case "noisy":
			fmt.Println("connected, all is well")
		case "silent":
			continue
		case "no-id":
			delete(op, "id")
		case "no-value":
			delete(op, "value")
		case "crashing":
			// Writes of unknown outcome can hide the order, which versions show.
			op["version"] = json.Number(version)
			if id, _ := op["id"].(float64); id == 30 {
				fmt.Fprintln(os.Stderr, "out of luck")
				os.Exit(1)
			}
		case "refusing":
			op["type"], op["error"] = "fail", "read-only"
		}
		line, _ := json.Marshal(op)
		fmt.Println(string(line))
	}
}

// sendRequest returns the body and the version of an answer; the body is "" if there is no such key.
func sendRequest(method, url, body string) (text, version string, err error) {
	request, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return "", "", err
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", "", err
	}
	defer answer.Body.Close()
	read, err := io.ReadAll(answer.Body)
	if answer.StatusCode == http.StatusNotFound {
		read = nil
	}
	return string(read), answer.Header.Get("Version"), err
}
