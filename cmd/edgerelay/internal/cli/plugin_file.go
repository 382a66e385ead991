package cli

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/plugins/typescript"
	"github.com/omnisales/edgerelay/relay/input/userinput"
)

// The media types of plugins.
const (
	wasmType   = "application/wasm"
	ScriptType = "text/javascript"
)

// PluginExtensions has the file extension for each media type of a plugin.
var PluginExtensions = map[string]string{wasmType: ".wasm", ScriptType: ".js"}

// PluginFile is a plugin as its author keeps it: a WebAssembly module or a script.
type PluginFile struct {
	Name      string // of the file, without its ending
	MediaType string
	Content   []byte
}

// NamesPluginFile reports whether a command's argument is a file. Plugin names contain no dots or slashes.
func NamesPluginFile(arg string) bool {
	return strings.ContainsAny(arg, "."+string(filepath.Separator))
}

// pluginEndings lists the endings of scripts and modules. Their case does not matter.
var pluginEndings = []string{".wasm", ".js", ".mjs", ".cjs", ".ts", ".mts", ".cts"}

// TrimPluginEnding returns the name of a file without the ending of a script or module.
func TrimPluginEnding(name string) string {
	if ending := filepath.Ext(name); slices.Contains(pluginEndings, strings.ToLower(ending)) {
		return strings.TrimSuffix(name, ending)
	}
	return name
}

// PluginNameOf returns the plugin's name for a file such as redact.wasm, or redact@3.wasm from plugins pull.
func PluginNameOf(path string) string {
	name, _, _ := strings.Cut(TrimPluginEnding(filepath.Base(path)), "@")
	return name
}

// ReadPluginFile reads a plugin. It turns TypeScript into JavaScript, and bundles a script with its imports.
func ReadPluginFile(path string) (*PluginFile, error) {
	content, err := userinput.Read(path)
	if err != nil {
		return nil, err
	}
	f := &PluginFile{Name: PluginNameOf(path), MediaType: wasmType, Content: content}
	switch strings.ToLower(filepath.Ext(path)) {
	case ".js", ".mjs", ".cjs", ".ts", ".mts", ".cts":
		f.MediaType = ScriptType
		f.Content, err = typescript.Compile(path, content)
	}
	return f, err
}
