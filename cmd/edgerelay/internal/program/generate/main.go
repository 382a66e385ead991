// Command generate writes the files that follow from the commands and flags: two pages of the manual, the sample
// configuration, and the chart's list of settings.
package main

import (
	"log"
	"os"
)

// repository is the path from package program, where go generate runs this command.
const repository = "../../../../"

func main() {
	files, err := referenceFiles()
	if err != nil {
		log.Fatal(err)
	}

	for path, text := range files {
		if err := os.WriteFile(repository+path, []byte(text), 0o644); err != nil {
			log.Fatal(err)
		}
	}
}
