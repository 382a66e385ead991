package cli

import (
	"io"
	"io/fs"
	"os"
	"runtime"
	"slices"
)

// IsStdout reports whether a path is - or another name of the standard output, such as /dev/stdout.
func (t *Terminal) IsStdout(path string) bool {
	if runtime.GOOS == "windows" { // there, os.SameFile takes all pipes and consoles for one file
		return path == "-"
	}

	info, _ := os.Stat(path)
	return path == "-" || os.SameFile(info, StatOutput(t.Out))
}

// StatOutput describes the file, pipe or device behind an output of a Terminal. It returns nil if there is none.
func StatOutput(w io.Writer) fs.FileInfo {
	file, ok := unescaped(w).(*os.File)
	if !ok {
		return nil
	}
	info, _ := file.Stat()
	return info
}

// attended reports whether a person is at all the streams. Some CI systems give a job a terminal that only its log
// reads, but they set the variable CI.
func attended(streams ...any) bool {
	isUnattended := func(stream any) bool { return !IsTerminal(stream) }
	return os.Getenv("CI") == "" && !slices.ContainsFunc(streams, isUnattended)
}
