// Package examples has the compiled plugins that the demo shows and the benchmarks measure. `make plugins` builds them.
package examples

import _ "embed" // for the modules

// Redact replaces the values of the fields that config.fields names. Its source is in sdk/rust/example.
//
//go:embed redact.wasm
var Redact []byte

// LargeOrders drops orders below config.min_total. Its source is in sdk/c/example.
//
//go:embed large_orders.wasm
var LargeOrders []byte

// SetField sets data.status. Its source is testdata/plugins/set_field.c.
//
//go:embed set_field.wasm
var SetField []byte
