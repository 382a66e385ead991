package plugincmd

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/typescript"
	"github.com/omnisales/edgerelay/relay/userinput"
)

const (
	wasmType   = "application/wasm"
	scriptType = "text/javascript"
)

// pluginFile is a plugin as its author keeps it: a WebAssembly module or a script.
type pluginFile struct {
	name      string // of the file, without its ending
	mediaType string
	content   []byte
}

// namesPluginFile reports whether a command's argument is a file. Plugin names contain no dots or slashes.
func namesPluginFile(arg string) bool {
	return strings.ContainsAny(arg, "."+string(filepath.Separator))
}

// pluginEndings lists the endings of scripts and modules. Their case does not matter.
var pluginEndings = []string{".wasm", ".js", ".mjs", ".cjs", ".ts", ".mts", ".cts"}

func trimPluginEnding(name string) string {
	if ending := filepath.Ext(name); slices.Contains(pluginEndings, strings.ToLower(ending)) {
		return strings.TrimSuffix(name, ending)
	}
	return name
}

// pluginNameOf returns the plugin's name for a file such as redact.wasm, or redact@3.wasm from plugins pull.
func pluginNameOf(path string) string {
	name, _, _ := strings.Cut(trimPluginEnding(filepath.Base(path)), "@")
	return name
}

// readPluginFile reads a plugin. It turns TypeScript into JavaScript.
func readPluginFile(path string) (*pluginFile, error) {
	content, err := userinput.Read(path)
	if err != nil {
		return nil, err
	}
	f := &pluginFile{name: pluginNameOf(path), mediaType: wasmType, content: content}
	switch strings.ToLower(filepath.Ext(path)) {
	case ".js", ".mjs", ".cjs":
		f.mediaType = scriptType
	case ".ts", ".mts", ".cts":
		f.mediaType = scriptType
		f.content, err = typescript.Strip(filepath.Base(path), content)
	}
	return f, err
}
