//go:build !linux

package main

import (
	"errors"
	"os"
)

func suspend(*os.Process) (resume func(), err error) {
	return nil, errors.New("suspending a node needs Linux")
}

// uncache does nothing, because it needs Linux.
func uncache(string) {}
