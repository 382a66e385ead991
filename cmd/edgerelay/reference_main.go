//go:build reference

package main

import (
	"log"
	"os"
)

// main writes the generated files. It replaces the main function of edgerelay, because no other package can import the
// tree of commands.
func main() {
	files, err := referenceFiles()
	if err != nil {
		log.Fatal(err)
	}

	for path, text := range files {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			log.Fatal(err)
		}
	}
}
