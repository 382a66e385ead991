// Package javascript has the engine that runs plugins written in JavaScript, and the form in which their scripts are
// stored.
//
// The engine is an ordinary plugin, built from engine/. A script is stored as a script module: a small WebAssembly
// module without code, which holds the script and the SHA-256 of its engine. So the digest of a plugin version covers
// both, and a new engine in a new release of edgerelay never changes what an existing version returns.
package javascript

import (
	"bytes"
	"crypto/sha256"
	_ "embed"
	"encoding/binary"
	"errors"
	"sync"
	"unicode/utf8"
)

//go:embed engine.wasm
var engine []byte

// Notices has the licences of the engine and of the libraries in it.
//
//go:embed NOTICES.txt
var Notices string

// Engine returns the engine of this release. The caller must not change it.
func Engine() []byte { return engine }

// EngineSum returns the SHA-256 of Engine.
var EngineSum = sync.OnceValue(func() [sha256.Size]byte { return sha256.Sum256(engine) })

// A script module consists of these two custom sections, in this order.
const (
	moduleHeader  = "\x00asm\x01\x00\x00\x00"
	engineSection = "edgerelay.engine"
	scriptSection = "edgerelay.script"
)

// Pack returns the script module of a script for the engine of this release. An error is a sentence for the author of
// the script.
func Pack(script []byte) (module []byte, err error) {
	switch {
	case len(bytes.TrimSpace(script)) == 0:
		return nil, errors.New("the script is empty; start it with export default function transform(event, ctx)")
	case !utf8.Valid(script):
		return nil, errors.New("the script is not valid UTF-8; save the file as UTF-8")
	case bytes.IndexByte(script, 0) >= 0:
		return nil, errors.New("the script contains a NUL byte; send the JavaScript source as text")
	}
	sum := EngineSum()
	return pack(sum[:], script), nil
}

func pack(sum, script []byte) []byte {
	return appendSection(appendSection([]byte(moduleHeader), engineSection, sum), scriptSection, script)
}

// appendSection appends a custom section: 0, its size, the length of its name, its name, its content.
func appendSection(to []byte, name string, content []byte) []byte {
	to = binary.AppendUvarint(append(to, 0), uint64(1+len(name)+len(content)))
	return append(append(append(to, byte(len(name))), name...), content...)
}

// Unpack returns the script of a script module, and the SHA-256 of its engine. ok is false for any other module.
func Unpack(module []byte) (script []byte, engine [sha256.Size]byte, ok bool) {
	rest, ok := bytes.CutPrefix(module, []byte(moduleHeader))
	if !ok {
		return nil, engine, false
	}
	sum, rest, ok := cutSection(rest, engineSection)
	if !ok || copy(engine[:], sum) != len(sum) || len(sum) != len(engine) {
		return nil, engine, false
	}
	script, rest, ok = cutSection(rest, scriptSection)
	return script, engine, ok && len(rest) == 0
}

func cutSection(from []byte, name string) (content, rest []byte, ok bool) {
	if len(from) == 0 || from[0] != 0 {
		return nil, nil, false
	}
	size, n := binary.Uvarint(from[1:])
	if n <= 0 || size > uint64(len(from)-1-n) {
		return nil, nil, false
	}
	section, rest := from[1+n:][:size], from[1+n:][size:]
	content, ok = bytes.CutPrefix(section, append([]byte{byte(len(name))}, name...))
	return content, rest, ok
}
