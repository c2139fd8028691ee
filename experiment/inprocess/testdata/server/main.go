// Command server is a store for one node, with the habits of real programs: flags, package variables and the default mux.
package main

import (
	"flag"
	"io"
	"log"
	"net/http"
	"os"
	"sync"
)

var (
	keep   = flag.String("keep", "file", "where the values are")
	habit  = flag.String("habit", "", "what else it does")
	join   = flag.String("join", "", "a URL that has to answer before the server starts")
	isTool = flag.Bool("tool", false, "exit after that")

	mu     sync.Mutex
	values = map[string][]byte{}

	savers = map[string]func(key string, value []byte){
		"variable": func(key string, value []byte) { values[key] = value },
		"unsynced": func(key string, value []byte) { check(os.WriteFile(key, value, 0o600)) },
		"file":     saveDurably,
	}
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func saveDurably(key string, value []byte) {
	f := must(os.Create(key + ".new"))
	defer f.Close()
	must(f.Write(value))
	check(f.Sync())
	check(os.Rename(f.Name(), key))
	dir := must(os.Open("."))
	defer dir.Close()
	check(dir.Sync())
}

func serve(w http.ResponseWriter, r *http.Request) {
	key := "key-" + r.FormValue("key")
	mu.Lock()
	defer mu.Unlock()
	if value := r.FormValue("value"); value != "" {
		savers[*keep](key, []byte(value))
	}
	value, found := values[key]
	if !found {
		value, _ = os.ReadFile(key)
	}
	io.WriteString(w, string(value))
}

func main() {
	log.SetFlags(0)
	flag.Parse()
	if *join != "" {
		log.Print("joined ", *join, ": ", must(http.Get(*join)).Status)
	}
	if *isTool {
		return
	}
	if *habit != "" {
		go habits[*habit]()
	}
	http.HandleFunc("/", serve)
	log.Fatal(http.ListenAndServe(os.Getenv("ADDRESS"), nil))
}
