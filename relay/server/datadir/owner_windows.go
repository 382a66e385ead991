package datadir

import "os"

func ownedByUser(os.FileInfo) bool { return false }
