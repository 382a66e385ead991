package typescript

import (
	"bytes"
	"encoding/json"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
)

// portableName returns the name of a file in a bundle. esbuild follows links, so its path to a file outside the
// script's folder may reveal the author's folders, and differ between machines. Such a file is named from its package
// on, or else from its own folder on.
//
// esbuild's PreserveSymlinks is not an alternative, because the packages of pnpm would not find their dependencies.
func (b *bundler) portableName(file string) string {
	hasPrefix := strings.Contains(file, ":") // a drive, the scheme of a URL, or esbuild's "(disabled):"
	if filepath.IsLocal(file) && !hasPrefix {
		return file
	}
	if at := strings.LastIndex(file, "node_modules/"); at >= 0 {
		return file[at:]
	}

	parts := strings.Split(file, "/")
	for n := len(parts) - 1; n > 0 && parts[n-1] != ".."; n-- {
		dir := filepath.Join(filepath.Dir(b.path), path.Join(parts[:n]...))
		if name := packageName(dir); name != "" {
			return path.Join(name, path.Join(parts[n:]...))
		}
	}
	return path.Join(parts[max(0, len(parts)-2):]...)
}

// packageName returns the name of the npm package in a folder, or "" if there is none.
func packageName(dir string) string {
	var manifest struct{ Name string }
	text, err := os.ReadFile(filepath.Join(dir, "package.json"))
	if err != nil || json.Unmarshal(text, &manifest) != nil {
		return ""
	}
	return manifest.Name
}

// renameModules gives portable names to the methods in which esbuild wraps modules, such as {"../a.js"(exports){…}}.
func (b *bundler) renameModules(bundle []byte, build metafile) []byte {
	for file := range build.Inputs {
		if name := b.portableName(file); name != file {
			bundle = bytes.ReplaceAll(bundle, []byte(strconv.Quote(file)+"("), []byte(strconv.Quote(name)+"("))
		}
	}
	return bundle
}
