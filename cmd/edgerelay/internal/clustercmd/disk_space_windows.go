package clustercmd

import "errors"

func diskSpace(string) (free, total uint64, err error) {
	return 0, 0, errors.New("remove this flag on Windows, where no node shares the disk")
}
