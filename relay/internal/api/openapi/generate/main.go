// Generate writes the files that follow from the OpenAPI document. Its argument is the root of the repository.
//
// It imports none of the packages that it writes to, so it also runs while they don't compile.
package main

import (
	"fmt"
	"log"
	"os"
	"path/filepath"

	"github.com/omnisales/edgerelay/relay/internal/api/openapi"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: generate REPOSITORY")
	}

	files, err := generate()
	if err != nil {
		log.Fatal(err)
	}

	for name, text := range files {
		if err := os.WriteFile(filepath.Join(os.Args[1], name), []byte(text), 0o644); err != nil {
			log.Fatal(err)
		}
	}
}

// generate returns the generated files by their path in the repository.
func generate() (map[string]string, error) {
	doc, err := openapi.Source()
	if err != nil {
		return nil, err
	}

	clients, err := readClientModel(doc)
	if err != nil {
		return nil, fmt.Errorf("read the clients' types: %w", err)
	}

	schema, err := applySchema(doc)
	if err != nil {
		return nil, fmt.Errorf("derive the schema for apply: %w", err)
	}

	settings, err := openapi.Settings()
	if err != nil {
		return nil, err
	}
	files, err := writeSettings(settings)
	if err != nil {
		return nil, err
	}

	files["sdk/typescript/src/types.ts"] = typeScriptTypes(clients)
	files["sdk/typescript/src/routes.ts"] = typeScriptRoutes(clients)
	files["sdk/python/src/edgerelay/_types.py"] = pythonTypes(clients)
	files["sdk/python/src/edgerelay/_routes.py"] = pythonRoutes(clients)
	files["cmd/edgerelay/internal/applycmd/edgerelay.schema.json"] = schema
	return files, nil
}
