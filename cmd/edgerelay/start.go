//go:build !reference

package main

import "os"

// main runs a command. With the build tag reference, the generator in reference_main.go takes its place.
func main() { os.Exit(run(os.Args[1:])) }
