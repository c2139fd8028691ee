package main

import (
	"io/fs"
	"path/filepath"
	"slices"
)

// The limits of the sample. With them, comparing two programs takes about a minute on two cores.
const (
	maxSampleFileSize       = 64 << 10
	maxSampleGeneratedFiles = 100
	sampleSeeds             = 1
	// maxSampleRowsPerFolder thins out the large collections of similar histories, such as transactions. The folders
	// that were written to catch mistakes are smaller, and so are the folders with Kafka's logs.
	maxSampleRowsPerFolder = 60
)

// sampleCases returns the cases of a quick comparison. The choice depends only on the corpus, and no
// result depends on the machine's speed: large files and rows with their own --timeout are left out, since they
// include all the long searches.
func sampleCases(rows []testCase, generatedFiles int) ([]testCase, error) {
	var quickRows []testCase
	for _, row := range rows {
		size, err := totalSize(filepath.Join(row.dir, row.args[0]))
		if err != nil {
			return nil, err
		}
		if size <= maxSampleFileSize && !row.hasOwnTimeout() {
			quickRows = append(quickRows, row)
		}
	}
	generated := generatedCases(min(generatedFiles, maxSampleGeneratedFiles))
	return slices.Concat(thinLargeFolders(quickRows), simulatedCases(sampleSeeds), generated), nil
}

// thinLargeFolders keeps at most maxSampleRowsPerFolder rows of each folder of the corpus, evenly spaced.
func thinLargeFolders(rows []testCase) (kept []testCase) {
	total := map[string]int{}
	for _, row := range rows {
		total[row.folder]++
	}
	seen := map[string]int{}
	for _, row := range rows {
		step := (total[row.folder] + maxSampleRowsPerFolder - 1) / maxSampleRowsPerFolder
		if seen[row.folder]%step == 0 {
			kept = append(kept, row)
		}
		seen[row.folder]++
	}
	return kept
}

// totalSize returns the size of a file, or of all files in a folder.
func totalSize(path string) (size int64, err error) {
	err = filepath.Walk(path, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			size += info.Size()
		}
		return err
	})
	return size, err
}
