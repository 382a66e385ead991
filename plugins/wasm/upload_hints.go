package wasm

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// newPluginHint tells users without a plugin how to create one.
const newPluginHint = "`edgerelay plugins new` begins a plugin"

// notWasm returns an error that describes a file which is not a WebAssembly module.
func notWasm(file []byte) error {
	text := bytes.TrimSpace(bytes.TrimPrefix(file, []byte("\xef\xbb\xbf")))
	is := func(prefix string) bool { return bytes.HasPrefix(text, []byte(prefix)) }
	kind := ""
	switch {
	case len(text) == 0:
		kind = "the file is empty"
	case is("\x00asm"):
		kind = "the module is WebAssembly of another version than 1, or damaged: build or copy it again"
	case is("(module") || is(";;") || is("(;"):
		kind = "the file is the text form of WebAssembly (.wat), not WebAssembly: convert it with wat2wasm"
	case is("PK\x03\x04"):
		kind = "the file is a ZIP archive, not WebAssembly: unpack it and upload the .wasm file"
	case is("\x1f\x8b"):
		kind = "the file is compressed with gzip, not WebAssembly: unpack it with gunzip"
	case is("AGFzbQ"):
		kind = "the file is base64 text, not WebAssembly: decode it with base64 -d"
	case is("<"):
		kind = "the file is an HTML or XML page, not WebAssembly: download the module itself"
	case is("\x7fELF") || is("MZ"):
		kind = "the file is a program for a computer, not WebAssembly: build it for the target wasm"
	case bytes.Contains(text, []byte("export default")) || bytes.Contains(text, []byte("module.exports")):
		kind = "the file is a script, not WebAssembly: give it the ending .js or .ts, or send JavaScript to the API as text/javascript"
	default:
		kind = "the file is not WebAssembly: " + newPluginHint
	}
	return errors.New(kind)
}

// foreignMarks are parts of the names of imports and exports that show for which other system a module was built.
var foreignMarks = []struct{ mark, system string }{
	{"__wbindgen", "was made for JavaScript (wasm-bindgen)"},
	{"wbg", "was made for JavaScript (wasm-bindgen)"},
	{"extism", "is a plugin for Extism"},
	{"emscripten", "was made for JavaScript (Emscripten)"},
	{"__cxa_", "was made for JavaScript (Emscripten)"},
	{"invoke_", "was made for JavaScript (Emscripten)"},
	{"__syscall_", "was made for JavaScript (Emscripten)"},
	{"gojs", "was made for JavaScript (Go with GOOS=js)"},
	{"proxy_on_", "is a filter for Envoy (Proxy-Wasm)"},
}

// foreign returns an error that names the system for which a module was built, or nil if the names don't show one.
func foreign(names ...string) error {
	for _, name := range names {
		for _, m := range foreignMarks {
			if strings.Contains(name, m.mark) {
				return fmt.Errorf("the module %s. Build it with an SDK of edgerelay: %s", m.system, newPluginHint)
			}
		}
	}
	return nil
}

// notProvided returns an error for an unknown import.
func notProvided(module, name string) error {
	if err := foreign(module, name); err != nil {
		return err
	}
	if module == "a" { // Emscripten shortens names
		return foreign("emscripten")
	}
	return fmt.Errorf("the module needs the function %.100q of %.100q, which edgerelay does not have. A plugin may import functions only from edgerelay and wasi_snapshot_preview1", name, module)
}

// Size formats a number of bytes for people, rounded up.
func Size(bytes int) string {
	unit, name := 1<<20, " MB"
	if bytes < unit {
		unit, name = 1<<10, " KB"
	}
	tenths := math.Ceil(float64(bytes) / float64(unit) * 10)
	return strconv.FormatFloat(tenths/10, 'f', -1, 64) + name
}
