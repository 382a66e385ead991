package diskfs

import "github.com/cockroachdb/pebble/v2/vfs"

// GradualDeleteFS is not needed on Windows, where no node runs.
type GradualDeleteFS struct{ vfs.FS }
