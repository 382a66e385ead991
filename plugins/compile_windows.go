package plugins

import "os/exec"

// On Windows, no node compiles plugins. Only `edgerelay plugins test` does, for the user's own module.

func limitProcess() error { return nil }

func hasLowMemoryLimit() bool { return false }

func startCompiler(child *exec.Cmd, _ int) error { return child.Start() }
