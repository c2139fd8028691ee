package zookeeper

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/places"
)

// txnLogFiles lists the log files of a server's data folder in the order in which
// they were written, according to their names.
func txnLogFiles(dataDir string) ([]string, error) {
	dir := filepath.Join(dataDir, "version-2")
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("transaction logs of a server: %w", err)
	}
	first := map[string]uint64{}
	var files []string
	for _, e := range entries {
		suffix, ok := strings.CutPrefix(e.Name(), "log.")
		if !ok {
			continue
		}
		zxid, err := strconv.ParseUint(suffix, 16, 64)
		if err != nil {
			continue // not a name that a server gives
		}
		path := filepath.Join(dir, e.Name())
		first[path] = zxid
		files = append(files, path)
	}
	slices.SortFunc(files, func(a, b string) int { return cmp.Compare(first[a], first[b]) })
	return files, nil
}

// readServerLog calls take with every transaction in a server's logs, in order. Like
// the server itself it continues with the next file after one that was not written
// completely. The logs of servers that it has replaced come first.
func readServerLog(dataDir string, take func(txn) error) error {
	files, err := txnLogFiles(dataDir)
	if err != nil {
		return err
	}
	beside, _ := os.ReadDir(filepath.Dir(dataDir))
	for _, e := range beside {
		if strings.HasPrefix(e.Name(), places.FormerPrefix) {
			former, err := txnLogFiles(filepath.Join(filepath.Dir(dataDir), e.Name()))
			if err != nil {
				return err
			}
			files = append(former, files...)
		}
	}
	for _, path := range files {
		if err := readTxnLogFile(path, take); err != nil {
			return err
		}
	}
	return nil
}

func readTxnLogFile(path string, take func(txn) error) (err error) {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if _, err := readTxnLog(f, take); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}
